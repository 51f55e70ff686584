// Any text as a CPU list, a quota and a list of cgroups. A CPU list survives being written again.

#include <stdlib.h>
#include <string.h>

#include "dataplane/cpus/cpu_text.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        char *text = calloc(size + 1, 1), list[5 * CPU_MAX], small[8];
        struct cpu_mask mask, again;

        if (size > 0)
                memcpy(text, data, size);
        if (cpu_list_parse(text, &mask) &&
            (!cpu_list_parse(cpu_list_format(&mask, list, sizeof(list)), &again) ||
             memcmp(&mask, &again, sizeof(mask)) != 0))
                abort();
        (void)cpu_list_format(&mask, small, sizeof(small));
        (void)cpu_quota_parse(text);
        (void)cpu_cgroup_find(text, "cpu", small, sizeof(small));
        (void)cpu_cgroup_find(text, "", small, sizeof(small));
        free(text);
        return 0;
}
