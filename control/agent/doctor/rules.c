#include "control/agent/doctor/doctor_internal.h"

json_t *doctor_apply_rules(const struct doctor_facts *facts)
{
        struct doctor_report report = {.facts = facts, .findings = json_array()};

        doctor_rules_dataplane(&report);
        doctor_rules_host(&report);
        doctor_rules_network(&report);
        doctor_rules_cluster(&report);
        return json_pack("{s:s, s:b, s:s, s:I, s:o}", "Node", facts->node, "Running",
                         facts->is_running, "Rung", report.io_mode, "ExpectedRate",
                         (json_int_t)report.rate, "Findings", report.findings);
}
