#include "control/base/text/nearest.h"

#include <stdint.h>
#include <string.h>

#include "control/base/bytes/ascii.h"

#define COMPARED_MAX 64u
#define PREFIX_MIN   3u

static int lesser(int a, int b)
{
        return a < b ? a : b;
}

// Optimal string alignment: insertions, deletions, substitutions and swaps of neighbours.
static size_t edit_distance(const char *a, size_t a_length, const char *b, size_t b_length)
{
        uint8_t d[COMPARED_MAX + 1][COMPARED_MAX + 1] = {{0}};

        for (size_t j = 1; j <= b_length; j++)
                d[0][j] = (uint8_t)j;
        for (size_t i = 1; i <= a_length; i++) {
                d[i][0] = (uint8_t)i;
                for (size_t j = 1; j <= b_length; j++) {
                        int least = d[i - 1][j - 1] +
                                    (text_lower_byte((uint8_t)a[i - 1]) != (uint8_t)b[j - 1]);

                        least = lesser(least, d[i - 1][j] + 1);
                        least = lesser(least, d[i][j - 1] + 1);
                        if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                                least = lesser(least, d[i - 2][j - 2] + 1);
                        d[i][j] = (uint8_t)least;
                }
        }
        return d[a_length][b_length];
}

bool nearest_offer(struct nearest *nearest, const char *name)
{
        const size_t length = nearest->length, name_length = strlen(name);
        size_t distance;
        bool is_prefix;

        if (length > COMPARED_MAX || name_length > COMPARED_MAX)
                return false;
        distance = edit_distance(nearest->typed, length, name, name_length);
        is_prefix = length >= PREFIX_MIN && strncmp(name, nearest->typed, length) == 0;
        if ((!is_prefix && distance > (length + 1) / 3) ||
            (nearest->name != NULL && distance >= nearest->distance))
                return false;
        nearest->name = name;
        nearest->distance = distance;
        return true;
}
