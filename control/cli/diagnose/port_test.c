#include "control/cli/diagnose/port_test.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/cli/common/fetch.h"
#include "control/cli/diagnose/output.h"
#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/runtime/runtime.h"

// The agent reads a card's counters every second, and its extended statistics every other.
#define SETTLING_US 2300000u

struct trial {
        const json_t *port;           // after the traffic
        const json_t *before, *after; // its device
        const char *name;
        json_t *findings;
};

// @fix  NULL for a level of "ok".
__attribute__((format(printf, 5, 6))) static void find(const struct trial *t, const char *topic,
                                                       const char *level, const char *fix,
                                                       const char *format, ...)
{
        va_list arguments;

        va_start(arguments, format);
        json_array_append_new(t->findings, json_pack("{s:s, s:s, s:s, s:o*, s:s*}", "Port", t->name,
                                                     "Topic", topic, "Level", level, "Text",
                                                     json_vsprintf(format, arguments), "Fix", fix));
        va_end(arguments);
}

static long long number(const json_t *object, const char *key)
{
        return json_integer_value(json_object_get(object, key));
}

static long long queue_growth(const struct trial *t, size_t queue)
{
        return json_integer_value(json_array_get(json_object_get(t->after, "Received"), queue)) -
               json_integer_value(json_array_get(json_object_get(t->before, "Received"), queue));
}

static bool judge_link(const struct trial *t)
{
        const char *problem = json_text(t->port, "Problem");

        if (!json_is_true(json_object_get(t->port, "Up"))) {
                find(t, "link", "failure",
                     "lictor monitor  # connect its cable, and see it recover", "%s is down: %s.",
                     t->name, *problem != '\0' ? problem : "it has no link or peer");
                return false;
        }
        if (number(t->after, "SpeedMbps") > 0)
                find(t, "link", "ok", NULL, "%s is up at %lld Mbit/s.", t->name,
                     number(t->after, "SpeedMbps"));
        else
                find(t, "link", "ok", NULL, "%s is up.", t->name);
        if (number(t->after, "Faults") > 0)
                find(t, "link",
                     number(t->after, "Faults") > number(t->before, "Faults") ? "failure" : "note",
                     "journalctl -u lictor --grep dataplane",
                     "Faults of its device so far: %lld, the last of them %s.",
                     number(t->after, "Faults"), json_text(t->after, "LastFault"));
        if (*json_text(t->after, "FilterProblem") != '\0')
                find(t, "filters", "failure", "lictor doctor -port  # once that is done",
                     "It may not get all its frames: %s.", json_text(t->after, "FilterProblem"));
        return true;
}

// returns  false when the answers have not come from the port.
static bool judge_queues(const struct trial *t, unsigned answered)
{
        const size_t count = json_array_size(json_object_get(t->after, "Received"));
        long long sum = 0, least = queue_growth(t, 0), most = 0;

        for (size_t i = 0; i < count; i++) {
                const long long n = queue_growth(t, i);

                sum += n;
                least = n < least ? n : least;
                most = n > most ? n : most;
        }
        // Lictor's own drivers do not count by queue.
        if (count == 0 || answered == 0)
                return true;
        if (sum < answered) {
                find(t, "queues", "failure",
                     "lictor doctor -port -http-addr=AGENT:8500  # on a neighbour",
                     "The answers did not come from the port, which got only %lld frames. Run the "
                     "test "
                     "on another host.",
                     sum);
                return false;
        }
        find(t, "queues", "ok", NULL,
             "It has %zu, with %lld descriptors to receive and %lld to send.", count,
             number(t->after, "RxRing"), number(t->after, "TxRing"));
        if (count > 1 && least == 0)
                find(t, "RSS", "warning", "journalctl -u lictor --grep 'Placed queues'",
                     "One client's questions leave some queue empty, and the fullest got %lld of "
                     "%lld. "
                     "The card does not spread by UDP ports.",
                     most, sum);
        else if (count > 1)
                find(t, "RSS", "ok", NULL, "Each queue got %lld to %lld of %lld frames.", least,
                     most, sum);
        return true;
}

static void judge_family(const struct trial *t, const char *family,
                         const struct port_traffic *traffic)
{
        const bool is_offloaded = json_is_true(json_object_get(t->after, "TxChecksum"));

        if (*traffic->address == '\0') {
                find(t, family, "note", "ip route get ADDRESS",
                     "Not tested: the port has no such address that this host has a route to.");
                return;
        }
        if (traffic->answered == 0 || traffic->answered < traffic->asked)
                find(t, family, "failure",
                     "lictor capture  # if answers leave: nstat | grep CsumErrors here",
                     "%s %s. Questions or answers are lost, or have wrong checksums.",
                     traffic->address,
                     traffic->answered == 0 ? "does not answer" : "answers only some questions");
        else
                find(t, family, "ok", NULL,
                     "%s answered all %u questions, with checksums made by %s.", traffic->address,
                     traffic->asked, is_offloaded ? "the card" : "lcores");
        if (traffic->large_size == 0)
                return;
        if (!traffic->is_large_answered)
                find(t, "MTU", "failure",
                     "tracepath ADDRESS  # then raise the MTU of the switch or the PF",
                     "%s packets of %u bytes do not arrive.", family, traffic->large_size);
        else if (traffic->large_size < number(t->after, "MTU"))
                find(t, "MTU", "note", "sudo ip link set INTERFACE mtu MTU  # on this host",
                     "%s packets of %u bytes arrive. This host cannot send the port's %lld.",
                     family, traffic->large_size, number(t->after, "MTU"));
        else
                find(t, "MTU", "ok", NULL, "%s packets of %u bytes arrive.", family,
                     traffic->large_size);
}

static void judge_multicast(const struct trial *t, const struct port_traffic *ipv6)
{
        if (*ipv6->address == '\0')
                return;
        if (json_is_true(json_object_get(t->after, "Isolated")))
                find(t, "multicast", "ok", NULL, "The kernel gets it, and answers ARP and NDP.");
        else if (ipv6->multicast_sent == 0)
                find(t, "multicast", "note",
                     "lictor doctor -port -http-addr=AGENT:8500  # on a neighbour",
                     "Not tested: this host is not in the subnet of %s.", ipv6->address);
        else if (number(t->after, "Solicited") > number(t->before, "Solicited"))
                find(t, "multicast", "ok", NULL, "The solicited-node group of %s arrives.",
                     ipv6->address);
        else
                find(
                    t, "multicast", "failure",
                    "sudo ip link set PF vf N trust on  # for a VF; else check the switch's MLD "
                    "snooping",
                    "The solicited-node group of %s does not arrive, so neighbours cannot find it.",
                    ipv6->address);
}

static void judge_drops(const struct trial *t)
{
        bool has_any = false;
        const char *reason;
        json_t *total;

        json_object_foreach(json_object_get(t->after, "Drops"), reason, total)
        {
                const long long grown =
                    json_integer_value(total) - number(json_object_get(t->before, "Drops"), reason);

                if (json_integer_value(total) == 0)
                        continue;
                has_any = true;
                find(t, "drops", grown > 0 ? "warning" : "note",
                     "lictor top  # for full rings add lcores, or raise rx_ring",
                     "%s: %lld since the start, %lld of them during the test.", reason,
                     (long long)json_integer_value(total), grown);
        }
        if (!has_any)
                find(t, "drops", "ok", NULL, "The device has counted none.");
}

void port_test_judge(const json_t *before, const json_t *after,
                     const struct port_traffic traffic[2], json_t *findings)
{
        const struct trial t = {after, json_object_get(before, "Device"),
                                json_object_get(after, "Device"), json_text(after, "Name"),
                                findings};

        if (!judge_link(&t) || !judge_queues(&t, traffic[0].answered + traffic[1].answered))
                return;
        if (*traffic[0].address == '\0' && *traffic[1].address == '\0') {
                find(&t, "route", "failure",
                     "lictor doctor -port -http-addr=AGENT:8500  # on a neighbour",
                     "This host has no route to any address of the port.");
                return;
        }
        judge_family(&t, "IPv4", &traffic[0]);
        judge_family(&t, "IPv6", &traffic[1]);
        judge_multicast(&t, &traffic[1]);
        judge_drops(&t);
}

static json_t *fetch_from(const struct client_options *client, const char *path)
{
        return fetch_json(client, &(struct fetch){.path = path, .what = "Error asking the agent"});
}

static bool is_chosen(const json_t *port, const char *name)
{
        char wanted[DEVICE_NAME_MAX], own[DEVICE_NAME_MAX];

        return json_object_get(port, "Device") != NULL &&
               (*name == '\0' || strcmp(device_bus_name(name, wanted),
                                        device_bus_name(json_text(port, "Name"), own)) == 0);
}

// returns  false after reporting a failure.
static bool test_ports(const struct client_options *client, const char *name, const char *domain,
                       const json_t *ports, json_t *report)
{
        struct port_traffic traffic[RUNTIME_PORT_MAX][2];
        bool has_any = false;
        json_t *after;

        for (size_t i = 0; i < RUNTIME_PORT_MAX; i++) {
                if (!is_chosen(json_array_get(ports, i), name))
                        continue;
                has_any = true;
                port_traffic_send(json_array_get(ports, i), domain, AF_INET, &traffic[i][0]);
                port_traffic_send(json_array_get(ports, i), domain, AF_INET6, &traffic[i][1]);
        }
        if (!has_any) {
                fprintf(stderr, "The agent has no %sDPDK port to test, or is of an older release\n",
                        *name != '\0' ? "such " : "");
                return false;
        }
        usleep(SETTLING_US);
        after = fetch_from(client, "/v1/lictor/workers?seconds=0&statistics");
        if (after == NULL)
                return false;
        for (size_t i = 0; i < RUNTIME_PORT_MAX; i++) {
                json_t *port = json_array_get(json_object_get(after, "Ports"), i);

                if (!is_chosen(json_array_get(ports, i), name))
                        continue;
                port_test_judge(json_array_get(ports, i), port, traffic[i],
                                json_object_get(report, "Findings"));
                json_array_append(json_object_get(report, "Ports"), port);
        }
        json_decref(after);
        return true;
}

json_t *port_test_run(const struct client_options *client, const char *name)
{
        json_t *dns = fetch_from(client, "/v1/lictor/dns"), *report = NULL;
        json_t *before = dns != NULL ? fetch_from(client, "/v1/lictor/workers?seconds=0") : NULL;

        if (before != NULL)
                report = json_pack("{s:s, s:b, s:[], s:[]}", "Node", json_text(before, "Node"),
                                   "Running", true, "Findings", "Ports");
        if (report != NULL && !test_ports(client, name, json_text(dns, "Domain"),
                                          json_object_get(before, "Ports"), report)) {
                json_decref(report);
                report = NULL;
        }
        json_decref(before);
        json_decref(dns);
        return report;
}

void port_test_print_facts(const json_t *report)
{
        const json_t *ports = json_object_get(report, "Ports");

        for (size_t i = 0; i < json_array_size(ports); i++) {
                const json_t *port = json_array_get(ports, i);
                char *facts = json_dumps(json_object_get(port, "Device"), 0);

                putchar('\n');
                output_line("For a bug report on %s (%s):", json_text(port, "Name"),
                            json_text(port, "Driver"));
                output_folded("  ", facts != NULL ? facts : "");
                free(facts);
        }
}
