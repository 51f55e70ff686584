#include <criterion/criterion.h>

#include "dataplane/port/kernel/hugepages.h"
#include "lictor/bytes.h"

#define MEMINFO(total, free, size)                                                                 \
        "MemTotal:       16318480 kB\nHugePages_Total:   " total "\nHugePages_Free:    " free      \
        "\nHugePages_Rsvd:        0\nHugePages_Surp:        0\nHugepagesize:       " size " kB\n"

Test(hugepages, advice_adds_what_is_missing_and_never_shrinks_the_pool)
{
        static const struct {
                const char *meminfo;
                unsigned long megabytes, pages;
        } cases[] = {
            {MEMINFO("0", "0", "2048"), 512, 256},
            {MEMINFO("1024", "0", "2048"), 512, 1280},
            {MEMINFO("1024", "100", "2048"), 512, 1180},
            {MEMINFO("1024", "1024", "2048"), 512, 1280},
            {MEMINFO("4", "0", "1048576"), 512, 5},
            {MEMINFO("0", "0", "2048"), 3, 2},
            {"", 512, 256},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++)
                cr_expect_eq(hugepages_to_reserve(cases[i].meminfo, cases[i].megabytes),
                             cases[i].pages, "case %zu: %lu", i,
                             hugepages_to_reserve(cases[i].meminfo, cases[i].megabytes));
}

Test(hugepages, arguments_say_how_much_is_asked_for)
{
        static const struct {
                const char *arguments[3];
                unsigned long megabytes;
        } cases[] = {
            {{"--no-pci", "-m", "1024"}, 1024},
            {{"--no-pci", "-m64", "--no-shconf"}, 64},
            {{"--socket-mem=256,512", "--no-pci", "--no-shconf"}, 768},
            {{"--no-pci", "--socket-mem", "128"}, 128},
            {{"--numa-mem=64,32", "--no-pci", "--no-shconf"}, 96},
            {{"--no-pci", "--memory-size", "64"}, 64},
            {{"--no-pci", "--no-shconf", "-m"}, 512},
            {{"--no-pci", "--no-shconf", "--no-telemetry"}, 512},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++)
                cr_expect_eq(hugepages_asked_mb(cases[i].arguments, 3), cases[i].megabytes,
                             "case %zu", i);
}
