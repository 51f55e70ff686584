// Findings about name resolution, MTUs, ports and tokens.

#include <errno.h>
#include <inttypes.h>
#include <netdb.h>

#include "control/agent/acl/agent_identity.h"
#include "control/agent/doctor/doctor_internal.h"

#define LOOKUP_SLOW_MS 1000u
#define GOSSIP_BYTES   1400u // of UDP payload
#define DNS_MTU_MIN    1280u // for the 1232 bytes that resolvers allow
#define RESOLVED_STUB  "127.0.0.53"

static void fix_forwarding(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;
        char own[INET6_ADDRSTRLEN];
        const unsigned port = doctor_split_address(&facts->dns.addresses[0], own);
        const char *host = doctor_listens_on(own, "127.0.0.1") ? "127.0.0.1" : own;
        const bool is_ipv6 = strchr(host, ':') != NULL;

        if (strcmp(facts->name_server, RESOLVED_STUB) == 0)
                doctor_fix(report,
                           "printf '[Resolve]\\nDNS=%s%s%s:%u\\nDomains=~%s\\n' | sudo install -D "
                           "-m 644 /dev/stdin /etc/systemd/resolved.conf.d/lictor.conf && sudo "
                           "systemctl restart systemd-resolved",
                           is_ipv6 ? "[" : "", host, is_ipv6 ? "]" : "", port, facts->domain);
        else
                doctor_fix(report,
                           "echo 'server=/%s/%s#%u' | sudo tee /etc/dnsmasq.d/lictor && sudo "
                           "systemctl restart dnsmasq  # with dnsmasq in resolv.conf",
                           facts->domain, host, port);
}

static void judge_resolver(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;
        char own[INET6_ADDRSTRLEN];

        for (size_t i = 0; i < facts->dns.count; i++) {
                if (doctor_split_address(&facts->dns.addresses[i], own) == 53 &&
                    doctor_listens_on(own, facts->name_server)) {
                        doctor_find(report, DOCTOR_OK, "/etc/resolv.conf leads to the agent.");
                        return;
                }
        }
        if (*facts->forwarder_file != '\0') {
                doctor_find(report, DOCTOR_OK, "%s has a rule for .%s.", facts->forwarder_file,
                            facts->domain);
        } else if (facts->dns.count > 0) {
                doctor_find(
                    report, DOCTOR_NOTE,
                    "Programs here ask %s, and no local resolver forwards .%s to the agent.",
                    *facts->name_server != '\0' ? facts->name_server : "127.0.0.1", facts->domain);
                fix_forwarding(report);
        }
}

static void judge_names(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;

        report->topic = "names";
        judge_resolver(report);
        if (facts->is_own_recursor) {
                doctor_find(report, DOCTOR_FAILURE,
                            "The agent is its own recursor, so questions for other domains loop.");
                doctor_fix(report, "lictor agent ... -recursor=ANOTHER_NAME_SERVER  # in place of "
                                   "that entry of recursors");
        }
        for (const struct doctor_host *host = facts->hosts; host < facts->hosts + facts->host_count;
             host++) {
                const bool is_slow = host->lookup_ms >= LOOKUP_SLOW_MS;

                if (host->error != 0)
                        doctor_find(report, DOCTOR_WARNING, "%s does not resolve: %s.", host->name,
                                    gai_strerror(host->error));
                else
                        doctor_find(report, is_slow ? DOCTOR_WARNING : DOCTOR_OK,
                                    "%s resolves in %" PRIu64 " ms.", host->name, host->lookup_ms);
                if (host->error != 0 || is_slow)
                        doctor_fix(report,
                                   "echo 'ADDRESS %s' | sudo tee -a /etc/hosts  # or mend "
                                   "/etc/resolv.conf",
                                   host->name);
        }
}

static void judge_mtu(struct doctor_report *report, const struct doctor_interface *interface,
                      unsigned needed, const char *traffic)
{
        if (interface->mtu >= needed) {
                doctor_find(report, DOCTOR_OK, "%s has %u, enough for %s.", interface->name,
                            interface->mtu, traffic);
        } else if (interface->mtu > 0) {
                doctor_find(report, DOCTOR_WARNING, "%s has %u; below %u, %s is sent in fragments.",
                            interface->name, interface->mtu, needed, traffic);
                doctor_fix(report, "sudo ip link set dev %s mtu %u  # if its network carries that",
                           interface->name, needed);
        }
}

static void judge_device_mtu(struct doctor_report *report, const struct doctor_device *device)
{
        if (device->member > 0 || device->mtu == 0 || device->mtu >= DNS_MTU_MIN)
                return;
        doctor_find(report, DOCTOR_WARNING,
                    "dataplane.ports[%u] has %u; below %u, more answers are cut short.",
                    device->port, device->mtu, DNS_MTU_MIN);
        doctor_fix(report, "sudoedit SETTINGS_FILE  # raise its mtu, if its network carries that");
}

static void judge_listener(struct doctor_report *report, const struct doctor_listener *listener)
{
        char host[INET6_ADDRSTRLEN];
        const unsigned port = doctor_split_address(&listener->address, host);

        if (listener->error == EADDRINUSE) {
                doctor_find(
                    report, DOCTOR_FAILURE,
                    "Port %u (%s) on %s is in use; `sudo ss -lntup sport = :%u` says by whom.",
                    port, listener->name, host, port);
                if (listener->free_port != 0)
                        doctor_fix_setting(report, listener->name, "ports { %s = %u }",
                                           listener->name, listener->free_port);
                else
                        doctor_fix_setting(report, listener->name, "ports { %s = ANOTHER_PORT }",
                                           listener->name);
                return;
        }
        doctor_find(report, DOCTOR_FAILURE, "Cannot listen on port %u (%s) of %s: %s.", port,
                    listener->name, host, strerror(listener->error));
        if (listener->error == EACCES)
                doctor_fix_ambient(report, "+net_bind_service");
        else
                doctor_fix(report, "ip -brief address  # put one of these in the place of %s",
                           host);
}

static bool binds_everywhere(const struct doctor_facts *facts, const char *name)
{
        for (size_t i = 0; i < facts->listener_count; i++) {
                if (facts->listeners[i].error != 0 && strcmp(facts->listeners[i].name, name) == 0)
                        return false;
        }
        return true;
}

static void judge_ports(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;
        char list[DOCTOR_LISTENERS_MAX * sizeof(", serf_lan 65535")], host[INET6_ADDRSTRLEN];
        const char *previous = "";
        size_t len = 0;

        report->topic = "ports";
        for (size_t i = 0; i < facts->listener_count; i++) {
                const struct doctor_listener *listener = &facts->listeners[i];

                if (listener->error != 0)
                        judge_listener(report, listener);
                else if (strcmp(listener->name, previous) != 0 &&
                         binds_everywhere(facts, listener->name))
                        len += (size_t)snprintf(list + len, sizeof(list) - len, ", %s %u",
                                                listener->name,
                                                doctor_split_address(&listener->address, host));
                previous = listener->name;
        }
        if (len > 0)
                doctor_find(report, DOCTOR_OK, "%s:%s.", facts->is_running ? "The agent's" : "Free",
                            list + 1);
}

static void judge_tokens(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;

        report->topic = "ACL";
        if (facts->dns_token == DOCTOR_TOKEN_INVALID) {
                doctor_find(report, DOCTOR_FAILURE,
                            "The token of DNS is not valid, so questions fail.");
                doctor_fix(report, AGENT_IDENTITY_DNS_ADVICE);
        } else if (facts->dns_token == DOCTOR_TOKEN_WEAK &&
                   facts->dns.count + facts->device_count > 0) {
                doctor_find(
                    report, DOCTOR_WARNING,
                    "The token of DNS may read no node or no service, so no service resolves.");
                doctor_fix(report, AGENT_IDENTITY_DNS_ADVICE);
        }
        if (facts->agent_token == DOCTOR_TOKEN_INVALID || facts->agent_token == DOCTOR_TOKEN_WEAK) {
                doctor_find(
                    report, DOCTOR_WARNING,
                    "The agent token %s, so this node is not kept up to date in the catalog.",
                    facts->agent_token == DOCTOR_TOKEN_WEAK ? "lacks node:write" : "is not valid");
                doctor_fix(report,
                           "lictor acl token create -node-identity '%s:%s'; lictor acl "
                           "set-agent-token agent SECRET",
                           facts->node, facts->datacenter);
        } else if (facts->agent_token == DOCTOR_TOKEN_GOOD &&
                   facts->dns_token == DOCTOR_TOKEN_GOOD) {
                doctor_find(report, DOCTOR_OK, "The agent token and the token of DNS work.");
        }
}

void doctor_rules_network(struct doctor_report *report)
{
        const struct doctor_facts *facts = report->facts;
        const unsigned header_bytes = strchr(facts->advertised, ':') != NULL ? 48 : 28;

        judge_names(report);
        report->topic = "MTU";
        judge_mtu(report, &facts->gossip, GOSSIP_BYTES + header_bytes, "gossip");
        for (size_t i = 0; i < facts->interface_count; i++)
                judge_mtu(report, &facts->interfaces[i], DNS_MTU_MIN, "DNS");
        for (size_t i = 0; i < facts->device_count; i++)
                judge_device_mtu(report, &facts->devices[i]);
        judge_ports(report);
        judge_tokens(report);
}
