#include "dataplane/cpus/cpu_text.h"

#include <stdio.h>
#include <string.h>

#define DIGITS_MAX 15u // a thousand times such a number fits 64 bits

static bool take_number(const char **text, uint64_t *out)
{
        const size_t digits = strspn(*text, "0123456789");

        if (digits == 0 || digits > DIGITS_MAX)
                return false;
        *out = 0;
        for (size_t i = 0; i < digits; i++)
                *out = *out * 10 + (uint64_t)(*(*text)++ - '0');
        return true;
}

static bool take_char(const char **text, char wanted)
{
        if (**text != wanted)
                return false;
        (*text)++;
        return true;
}

bool cpu_list_parse(const char *text, struct cpu_mask *out)
{
        *out = (struct cpu_mask){0};
        do {
                uint64_t first, last;

                if (!take_number(&text, &first))
                        return false;
                last = first;
                if (take_char(&text, '-') && (!take_number(&text, &last) || last < first))
                        return false;
                for (uint64_t cpu = first; cpu <= last && cpu < CPU_MAX; cpu++)
                        out->has[cpu] = true;
        } while (take_char(&text, ','));
        return (*text == '\0' || *text == '\n') && cpu_mask_count(out) > 0;
}

const char *cpu_list_format(const struct cpu_mask *mask, char *out, size_t size)
{
        size_t used = 0;

        out[0] = '\0';
        for (unsigned cpu = 0; cpu < CPU_MAX && used < size; cpu++) {
                if (!mask->has[cpu])
                        continue;
                if (cpu == 0 || !mask->has[cpu - 1])
                        used += (size_t)snprintf(out + used, size - used, "%s%u",
                                                 used > 0 ? "," : "", cpu);
                else if (cpu + 1 == CPU_MAX || !mask->has[cpu + 1])
                        used += (size_t)snprintf(out + used, size - used, "-%u", cpu);
        }
        return out;
}

uint32_t cpu_quota_parse(const char *text)
{
        uint64_t quota, period, milli;

        if (!take_number(&text, &quota))
                return 0;
        text += strspn(text, " \n");
        if (!take_number(&text, &period) || period == 0)
                return 0;
        milli = (quota * 1000 + period - 1) / period;
        return milli > UINT32_MAX ? UINT32_MAX : (uint32_t)milli;
}

// A line is "ID:CONTROLLER,CONTROLLER:PATH". returns  its path if it names the controller, or NULL.
static const char *path_in_line(const char *line, const char *controller)
{
        bool is_named = false;
        uint64_t id;

        if (!take_number(&line, &id) || !take_char(&line, ':'))
                return NULL;
        do {
                const size_t length = strcspn(line, ",:\n");

                is_named |= length == strlen(controller) && memcmp(line, controller, length) == 0;
                line += length;
        } while (take_char(&line, ','));
        return is_named && take_char(&line, ':') ? line : NULL;
}

bool cpu_cgroup_find(const char *text, const char *controller, char *path, size_t size)
{
        do {
                const char *found = path_in_line(text, controller);

                text += strcspn(text, "\n");
                if (found != NULL)
                        return (size_t)snprintf(path, size, "%.*s", (int)(text - found), found) <
                               size;
        } while (take_char(&text, '\n'));
        return false;
}
