#include "control/agent/agent.h"
#include "control/agent/lb_health/bfd_sessions.h"
#include "control/agent/lb_health/health_answers.h"
#include "control/start/metrics/metric_list.h"
#include "dataplane/bfd/speaker.h"
#include "dataplane/reflect/reflector.h"

static void add_answered(struct metric_list *list, const char *kind, const uint64_t counts[])
{
        for (unsigned state = 0; state < REFLECT_STATE_COUNT; state++) {
                struct metric *metric = metric_add(
                    list, METRIC_COUNTER, "lictor.health.port.answered",
                    "Probes answered on the health port, by kind (http or agent) and state.",
                    counts[state]);

                metric_label(metric, "kind", kind);
                metric_label(metric, "state", reflect_state_name(state));
        }
}

static void add_refused(struct metric_list *list, const char *reason, uint64_t count)
{
        metric_label(metric_add(list, METRIC_COUNTER, "lictor.health.port.refused",
                                "Connections to the health port without a valid probe, by reason.",
                                count),
                     "reason", reason);
}

static void add_listener(struct metric_list *list, const struct health_listener_stats *stats)
{
        if (stats == NULL)
                return;
        add_answered(list, "http", stats->http);
        add_answered(list, "agent", stats->agent);
        for (unsigned status = PROBE_VALID + 1; status < PROBE_STATUS_COUNT; status++)
                add_refused(list, probe_status_name(status), stats->refused[status]);
        add_refused(list, "timed_out", stats->timed_out);
        add_refused(list, "evicted", stats->evicted);
}

static void add_reflector(struct metric_list *list, const struct reflector *reflector)
{
        for (unsigned verdict = 0; reflector != NULL && verdict < REFLECT_UNBOUND; verdict++) {
                const uint64_t count = reflector_count(reflector, verdict);

                if (reflect_is_answer(verdict))
                        metric_label(
                            metric_add(list, METRIC_COUNTER, "lictor.dataplane.reflect.answered",
                                       "Frames answered on bound addresses, by kind of probe.",
                                       count),
                            "kind", reflect_verdict_name(verdict));
                else
                        metric_label(metric_add(list, METRIC_COUNTER,
                                                "lictor.dataplane.reflect.dropped",
                                                "Frames to bound addresses left unanswered, by "
                                                "reason; no_reply_due counts ACKs and resets.",
                                                count),
                                     "reason", reflect_verdict_name(verdict));
        }
}

static void label_session(struct metric *metric, const struct bfd_report *r)
{
        const struct frame_link *link = &r->link;
        char text[INET6_ADDRSTRLEN];

        metric_label(metric, "router", bfd_address_text(link, link->remote, text));
        metric_label(metric, "local", bfd_address_text(link, link->local, text));
        snprintf(text, sizeof(text), "%u", link->vlan);
        if (link->vlan != 0)
                metric_label(metric, "vlan", text);
        if (*r->interface != '\0')
                metric_label(metric, "interface", r->interface);
}

static void add_bfd_session(struct metric_list *list, const struct bfd_report *r)
{
        label_session(
            metric_add(
                list, METRIC_GAUGE, "lictor.bfd.up",
                "1 while a BFD session is up; by router, local address, and any vlan or interface.",
                r->status.state == BFD_UP),
            r);
        label_session(metric_add(list, METRIC_GAUGE, "lictor.bfd.diagnostic",
                                 "Why a BFD session is not up, as RFC 5880 numbers it; by session.",
                                 r->status.diagnostic),
                      r);
        label_session(
            metric_add(
                list, METRIC_GAUGE, "lictor.bfd.detection_time_ms",
                "The silence after which a router counts as gone, or 0 while it is; by session.",
                r->status.is_heard ? r->detection_us / 1000 : 0),
            r);
        label_session(metric_add(list, METRIC_COUNTER, "lictor.bfd.falls",
                                 "Times a BFD session has gone down; by session.", r->falls),
                      r);
        label_session(metric_add(list, METRIC_COUNTER, "lictor.bfd.sent",
                                 "BFD packets sent to a router; by session.", r->sent),
                      r);
}

static void add_bfd(struct metric_list *list, const struct bfd_speaker *speaker)
{
        struct bfd_report report;

        if (speaker == NULL)
                return;
        for (size_t i = 0; bfd_speaker_report(speaker, i, &report); i++)
                add_bfd_session(list, &report);
        metric_add(list, METRIC_COUNTER, "lictor.bfd.accepted",
                   "BFD packets that passed all checks.", bfd_speaker_count(speaker, BFD_ACCEPTED));
        for (unsigned verdict = BFD_ACCEPTED + 1; verdict < BFD_VERDICT_COUNT; verdict++)
                metric_label(metric_add(list, METRIC_COUNTER, "lictor.bfd.dropped",
                                        "BFD packets that changed no session, by reason.",
                                        bfd_speaker_count(speaker, verdict)),
                             "reason", bfd_verdict_name(verdict));
}

void metrics_add_answers(struct metric_list *list, const struct agent *agent)
{
        if (agent->health_answers == NULL)
                return;
        add_listener(list, health_answers_stats(agent->health_answers));
        add_reflector(list, health_answers_reflector(agent->health_answers));
        add_bfd(list, bfd_sessions_speaker(agent));
}
