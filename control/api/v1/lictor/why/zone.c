// A name in one of dns_config.zones: static, or asked for by the rules of instances.

#include <string.h>

#include "control/api/v1/lictor/why/why.h"
#include "control/dns/zones/zones.h"
#include "control/state/acl/visible.h"
#include "dataplane/dns/auth/auth.h"

#define REFUSALS_MAX 3u

struct claimants {
        struct why_report *report;
        const struct service_record *latest; // not written yet
        bool has_answer;                     // a record of that one is in the answer
        unsigned refusal_count;
};

static void flush(struct claimants *claimants)
{
        if (claimants->latest != NULL)
                why_add_claimant(claimants->report, claimants->latest, claimants->has_answer);
        claimants->has_answer = false;
}

static void on_found(void *arg, const struct service_record *instance,
                     const struct auth_record *record)
{
        struct claimants *claimants = arg;
        const struct why *why = claimants->report->why;

        if (!acl_sees(why->identity, &instance->head)) {
                claimants->report->is_filtered = true;
                return;
        }
        if (instance != claimants->latest)
                flush(claimants);
        claimants->latest = instance;
        // The data of NAPTR, SRV and address records is never compressed.
        if (memmem(why->buffer, why->job.message.length, record->data, record->length) != NULL)
                claimants->has_answer = true;
}

static void on_refused(void *arg, const struct service_record *instance, const char *error)
{
        struct claimants *claimants = arg;

        if (acl_sees(claimants->report->why->identity, &instance->head) &&
            claimants->refusal_count++ < REFUSALS_MAX)
                why_note(claimants->report,
                         "A rule of %s on %s, perhaps for this name, is refused: %s.",
                         instance->service.id, instance->service.node, error);
}

void why_search_zone(struct why_report *report)
{
        const struct dns_env *env = &report->env;
        const char *view = env->client.view != 0 ? env->policy->views[env->client.view].name : "";
        struct claimants claimants = {.report = report};
        struct dns_name name = report->why->wire_name;
        struct zones_search search = {NULL,       name.wire, report->why->type,
                                      &claimants, on_found,  on_refused};
        const char *apex;

        dns_name_lower(&name);
        // A reload may have removed the zone while the question waited.
        search.zone = env->auth != NULL ? auth_zone_of(env->auth, name.wire, view) : NULL;
        if (search.zone == NULL)
                return;
        // A label begins at the same offset in text as its length does on the wire.
        apex = search.zone->apex.length > 1
                   ? report->why->name + auth_name_below(name.wire, &search.zone->apex)
                   : ".";
        if (!search.zone->has_registrations ||
            auth_is_static(env->auth, search.zone, name.wire, search.type)) {
                why_note(report, "The static records of the zone %s decide; no check affects them.",
                         apex);
                return;
        }
        why_note(report, "The zone %s leaves the name to the naptr rules of healthy instances.",
                 apex);
        if (!zones_search(report->agent->zones, &search))
                why_note(
                    report,
                    "There are too many rules to read at once: instances may be missing here.");
        flush(&claimants);
}
