#include <stdarg.h>

#include "control/agent/doctor/doctor_internal.h"

void doctor_find(struct doctor_report *report, enum doctor_level level, const char *format, ...)
{
        static const char *const levels[] = {"ok", "note", "warning", "failure"};
        va_list arguments;

        va_start(arguments, format);
        json_array_append_new(report->findings,
                              json_pack("{s:s, s:s, s:o*}", "Topic", report->topic, "Level",
                                        levels[level], "Text", json_vsprintf(format, arguments)));
        va_end(arguments);
}

void doctor_fix(struct doctor_report *report, const char *format, ...)
{
        json_t *latest = json_array_get(report->findings, json_array_size(report->findings) - 1);
        va_list arguments;

        va_start(arguments, format);
        json_object_set_new(latest, "Fix", json_vsprintf(format, arguments));
        va_end(arguments);
}

void doctor_fix_setting(struct doctor_report *report, const char *name, const char *format, ...)
{
        const struct doctor_facts *facts = report->facts;
        const char *restart =
            facts->is_service ? " && sudo systemctl restart lictor" : "  # then restart the agent";
        va_list arguments;
        char hcl[512];

        va_start(arguments, format);
        vsnprintf(hcl, sizeof(hcl), format, arguments);
        va_end(arguments);
        // The last file of a folder wins.
        if (*facts->config_dir != '\0')
                doctor_fix(report, "echo '%s' | sudo tee '%s/zz-%s.hcl'%s", hcl, facts->config_dir,
                           name, facts->is_running ? restart : "");
        else
                doctor_fix(report, "lictor agent ... -hcl '%s'", hcl);
}

// Capabilities on the file would go to every user who may run it.
void doctor_fix_ambient(struct doctor_report *report, const char *capabilities)
{
        doctor_fix(report,
                   "sudo setpriv --reuid=USER --regid=GROUP --init-groups --inh-caps=%s "
                   "--ambient-caps=%s '%s' agent ...  # in a unit: AmbientCapabilities=",
                   capabilities, capabilities, report->facts->program);
}

void doctor_fix_capabilities(struct doctor_report *report)
{
        if (report->facts->is_service)
                doctor_fix(report, "sudo install -D -m 644 -t /etc/systemd/system/lictor.service.d "
                                   "/usr/share/lictor/af_xdp.conf && sudo systemctl daemon-reload "
                                   "&& sudo systemctl restart lictor");
        else
                doctor_fix_ambient(report, "+bpf,+net_admin,+net_raw,+ipc_lock,+net_bind_service");
}
