#include <ctype.h>
#include <stdint.h>
#include <string.h>
#include <sys/param.h>

#include "control/cli/cli.h"
#include "control/cli/hints/hints.h"

#define COMPARED_MAX 64u
#define PREFIX_MIN   3u

// Optimal string alignment: insertions, deletions, substitutions and swaps of neighbours.
static size_t edit_distance(const char *a, size_t a_length, const char *b, size_t b_length)
{
        uint8_t d[COMPARED_MAX + 1][COMPARED_MAX + 1] = {{0}};

        for (size_t j = 1; j <= b_length; j++)
                d[0][j] = (uint8_t)j;
        for (size_t i = 1; i <= a_length; i++) {
                d[i][0] = (uint8_t)i;
                for (size_t j = 1; j <= b_length; j++) {
                        int least = d[i - 1][j - 1] + (tolower((uint8_t)a[i - 1]) != b[j - 1]);

                        least = MIN(least, d[i - 1][j] + 1);
                        least = MIN(least, d[i][j - 1] + 1);
                        if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                                least = MIN(least, d[i - 2][j - 2] + 1);
                        d[i][j] = (uint8_t)least;
                }
        }
        return d[a_length][b_length];
}

const char *hint_nearest_flag(const struct flag_set *set, const char *typed, size_t length)
{
        const char *nearest = NULL;
        size_t least = SIZE_MAX;

        for (size_t i = 0; length <= COMPARED_MAX && i < set->flag_count; i++) {
                const char *name = set->flags[i].name;
                size_t distance = edit_distance(typed, length, name, strnlen(name, COMPARED_MAX));
                bool is_prefix = length >= PREFIX_MIN && strncmp(name, typed, length) == 0;

                if (distance < least && (is_prefix || distance <= (length + 1) / 3)) {
                        nearest = name;
                        least = distance;
                }
        }
        return nearest;
}
