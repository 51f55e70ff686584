#include "dataplane/port/kernel/hugepages.h"

#include <stdlib.h>
#include <string.h>

#define USUAL_MB      512ul
#define USUAL_PAGE_KB 2048ul

// The value of "-m 512", "-m512", "--socket-mem=256,256" or "--numa-mem 256"; NULL: none such.
static const char *memory_value(const char *const arguments[], size_t count, size_t index)
{
        static const char *const names[] = {"--socket-mem", "--numa-mem", "--memory-size", "-m"};

        for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
                const size_t length = strlen(names[i]);
                const char *rest = arguments[index] + length;

                if (strncmp(arguments[index], names[i], length) != 0)
                        continue;
                if (*rest == '\0')
                        return index + 1 < count ? arguments[index + 1] : NULL;
                return rest + (*rest == '=');
        }
        return NULL;
}

unsigned long hugepages_asked_mb(const char *const arguments[], size_t count)
{
        unsigned long sum = 0;

        for (size_t i = 0; i < count; i++) {
                const char *value = memory_value(arguments, count, i);

                while (value != NULL) {
                        sum += strtoul(value, NULL, 10);
                        value = strchr(value, ',');
                        value += value != NULL;
                }
        }
        return sum > 0 ? sum : USUAL_MB;
}

static unsigned long field(const char *meminfo, const char *name, unsigned long fallback)
{
        const char *at = strstr(meminfo, name);

        return at == NULL ? fallback : strtoul(at + strlen(name), NULL, 10);
}

unsigned long hugepages_to_reserve(const char *meminfo, unsigned long megabytes)
{
        const unsigned long total = field(meminfo, "HugePages_Total:", 0);
        const unsigned long free = field(meminfo, "HugePages_Free:", 0);
        const unsigned long page_kb = field(meminfo, "Hugepagesize:", USUAL_PAGE_KB);
        const unsigned long wanted = (megabytes * 1024 + page_kb - 1) / page_kb;

        // Enough were free and did not do, as when they are another processor's: so many more.
        return total + (wanted > free ? wanted - free : wanted);
}
