#include <criterion/criterion.h>

#include "dataplane/cpus/cpu_text.h"
#include "dataplane/cpus/queue_spread.h"
#include "lictor/bytes.h"

#define ANY CPU_ANY_NODE

// Cores 0-3 are node 0 and 4-7 node 1; CPUs n and n + 8 are siblings.
static struct cpu_topology two_sockets(const char *allowed, uint32_t quota_milli)
{
        struct cpu_topology t = {.quota_milli = quota_milli};

        (void)cpu_list_parse(allowed, &t.allowed);
        for (unsigned cpu = 0; cpu < CPU_MAX; cpu++) {
                t.core[cpu] = cpu % 8;
                t.node[cpu] = t.core[cpu] / 4;
        }
        return t;
}

static const struct {
        const char *what, *allowed;
        uint32_t quota_milli;
        struct cpu_demand ports[2];
        const char *lcores, *control;
        enum cpu_limit limit;
} plans[] = {
    {"no CPU", "", 0, {{1, ANY}}, "", "", CPU_LIMIT_QUEUES},
    {"no queue", "0-1", 0, {{0, ANY}}, "", "0-1", CPU_LIMIT_QUEUES},
    {"one CPU is shared", "5", 0, {{2, ANY}}, "5", "5", CPU_LIMIT_SET},
    {"one stays free", "0-3", 0, {{8, ANY}}, "1-3", "0", CPU_LIMIT_SET},
    {"one for each queue", "0-3", 0, {{1, ANY}, {1, ANY}}, "2-3", "0-1", CPU_LIMIT_QUEUES},
    {"a pod of one core", "2,10", 2000, {{1, 0}}, "10", "2", CPU_LIMIT_QUEUES},
    {"siblings stay idle", "0-2,8-10", 0, {{2, ANY}}, "9-10", "0,8", CPU_LIMIT_QUEUES},
    {"whole cores first", "0-1,8-9", 0, {{2, ANY}}, "8-9", "0-1", CPU_LIMIT_QUEUES},
    {"then siblings", "0-1,8-9", 0, {{3, ANY}}, "1,8-9", "0", CPU_LIMIT_QUEUES},
    {"a quota rounds down", "0-3", 3999, {{4, ANY}}, "2-3", "0-1", CPU_LIMIT_QUOTA},
    {"a tiny quota", "0-3", 1, {{4, ANY}}, "3", "0-2", CPU_LIMIT_QUOTA},
    {"the port's node", "0-7", 0, {{4, 0}}, "0-3", "4-7", CPU_LIMIT_QUEUES},
    {"node before core", "0,4-5,8", 0, {{2, 0}}, "0,8", "4-5", CPU_LIMIT_QUEUES},
    {"each port's node", "0-7", 3000, {{4, 0}, {4, 1}}, "3,7", "0-2,4-6", CPU_LIMIT_QUOTA},
    {"no CPU on the node", "0-1", 0, {{1, 1}}, "1", "0", CPU_LIMIT_QUEUES},
};

Test(cpu_plan, follows_set_quota_siblings_and_nodes)
{
        for (size_t i = 0; i < ARRAY_LEN(plans); i++) {
                const struct cpu_topology t = two_sockets(plans[i].allowed, plans[i].quota_milli);
                struct cpu_mask lcores = {0};
                struct cpu_plan plan;
                char text[64];

                cpu_plan_make(&t, plans[i].ports, 2, CPU_LCORE_MAX, &plan);
                for (unsigned k = 0; k < plan.lcore_count; k++)
                        lcores.has[plan.lcores[k]] = true;
                cr_expect_eq(cpu_mask_count(&lcores), plan.lcore_count, "%s", plans[i].what);
                cr_expect_str_eq(cpu_list_format(&lcores, text, sizeof(text)), plans[i].lcores,
                                 "%s: %s", plans[i].what, text);
                cr_expect_str_eq(cpu_list_format(&plan.control, text, sizeof(text)),
                                 plans[i].control, "%s: %s", plans[i].what, text);
                cr_expect_eq(plan.limit, plans[i].limit, "%s", plans[i].what);
        }
}

Test(cpu_plan, stops_at_the_most_lcores)
{
        const struct cpu_topology t = two_sockets("0-1023", 0);
        struct cpu_plan plan;

        for (unsigned queues = CPU_LCORE_MAX - 1; queues <= CPU_LCORE_MAX + 1; queues++) {
                cpu_plan_make(&t, &(struct cpu_demand){queues, ANY}, 1, CPU_LCORE_MAX, &plan);
                cr_expect_eq(plan.lcore_count, queues < CPU_LCORE_MAX ? queues : CPU_LCORE_MAX);
        }
}

Test(queue_spread, deals_evenly_and_by_node)
{
        // A digit for the node of each lcore and each queue, and for the lcore each queue gets.
        static const struct {
                const char *lcores, *queues, *dealt;
                unsigned expected;
        } cases[] = {
            {"000", "0000000", "0120120", 7}, {"01", "----", "0101", 4},
            {"01", "1100", "1100", 4},        {"01", "1111", "1100", 4},
            {"001", "0000", "0102", 4},       {"01", "111111", "100101", 2},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct queue_spread s = {.queue_count = cases[i].expected};
                char dealt[16] = "";

                for (const char *node = cases[i].lcores; *node != '\0'; node++)
                        s.nodes[s.lcore_count++] = *node - '0';
                for (size_t q = 0; cases[i].queues[q] != '\0'; q++) {
                        const int node = cases[i].queues[q] == '-' ? ANY : cases[i].queues[q] - '0';

                        dealt[q] = (char)('0' + queue_spread_next(&s, node));
                }
                cr_expect_str_eq(dealt, cases[i].dealt, "case %zu: %s", i, dealt);
        }
}

Test(cpu_text, malformed_lists_are_refused)
{
        static const char *const lists[] = {
            "", "\n", "1-", "3-1", "1,,2", "-1", "1 2", "1024", "0-99999999999999999999"};
        struct cpu_mask mask;

        for (size_t i = 0; i < ARRAY_LEN(lists); i++)
                cr_expect_not(cpu_list_parse(lists[i], &mask), "%s", lists[i]);
}
