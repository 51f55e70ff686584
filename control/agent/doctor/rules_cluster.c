// Findings about the agent's files, who reaches its API, and its servers.

#include <string.h>

#include "control/agent/doctor/doctor_internal.h"

#define MANUAL "/usr/share/doc/lictor/docs/"

// Only the data is the agent's own. It must not be able to rewrite its settings, and the folders of
// certificates may be shared with other programs.
static void advise_access(struct doctor_report *report, const char *path)
{
        const struct doctor_facts *facts = report->facts;
        const char *user = *facts->user != '\0' ? facts->user : "AGENT_USER";

        if (strcmp(path, facts->data_dir) == 0)
                doctor_fix(report, "sudo chown -R %s '%s'", user, path);
        else
                doctor_fix(report,
                           "sudo chgrp \"$(id -gn %s)\" '%s' && sudo chmod g+rX '%s'  # if it "
                           "exists; for the folders above it, see: namei -l",
                           user, path, path);
}

static void judge_files(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;
        const char *user = *facts->user != '\0' ? facts->user : "the agent's user";
        bool are_readable = true;

        report->topic = "files";
        for (size_t i = 0; i < facts->file_count; i++) {
                const struct doctor_file *file = &facts->files[i];

                if (*file->problem == '\0')
                        continue;
                are_readable = false;
                doctor_find(report, DOCTOR_FAILURE, "The agent %s. It would not start%s. See %s",
                            file->problem, facts->is_running ? " again" : "",
                            MANUAL "troubleshooting.md");
                advise_access(report, file->path);
        }
        if (are_readable && facts->file_count > 0)
                doctor_find(report, DOCTOR_OK, "Settings, certificates and data are open to %s.",
                            user);
}

static void judge_browsers(struct doctor_report *report)
{
        if (!report->facts->is_rebindable)
                return;
        report->topic = "HTTP";
        doctor_find(report, DOCTOR_NOTE,
                    "Any web page that a browser with access to this agent opens can use the API, "
                    "by DNS rebinding. List the names by which clients address the agent; IP "
                    "addresses always pass.");
        doctor_fix_setting(report, "allowed-hosts",
                           "http_config { allowed_hosts = [\"localhost\"] }");
}

static void judge_leader(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;

        report->topic = "cluster";
        if (facts->has_leader) {
                doctor_find(report, DOCTOR_OK, "There is a leader.");
        } else if (facts->server_count > 0 && facts->servers_alive <= facts->server_count / 2) {
                doctor_find(report, DOCTOR_FAILURE,
                            "The majority is lost: %u of %u servers can be reached. Writes fail, "
                            "and DNS answers grow old. Start the others; if they are gone for "
                            "good, see %s",
                            facts->servers_alive, facts->server_count, MANUAL "backup.md");
                doctor_fix(report, "lictor operator raft list-peers -stale  # and: lictor members");
        } else if (facts->is_running && !facts->is_copy_refused) {
                doctor_find(report, DOCTOR_FAILURE,
                            "No leader is known: writes fail, and DNS answers grow old. For a new "
                            "cluster see %s, and for one that has lost servers %s",
                            MANUAL "clusters.md", MANUAL "backup.md");
                doctor_fix(report, "lictor members  # start the failed servers; if none is listed: "
                                   "lictor join SERVER");
        }
}

void doctor_rules_cluster(struct doctor_report *report)
{
        judge_files(report);
        judge_browsers(report);
        judge_leader(report);
}
