// An answer's EDNS record: client subnet (RFC 7871), NSID (RFC 5001), extended errors (RFC 8914),
// and the index and age of the table.

#include "dataplane/dns/dns_reply.h"

#define ORIGIN_TEXT_MAX (sizeof("index=18446744073709551615 age=4294967295s") - 1)

enum info_code {
        OTHER = 0,
        STALE_ANSWER = 3,
        NOT_READY = 14,
        STALE_NXDOMAIN = 19,
        NOT_AUTHORITATIVE = 20,
        NOT_SUPPORTED = 21,
        NO_REACHABLE_AUTHORITY = 22
};

struct reason {
        enum info_code code;
        uint32_t length; // 0: there is nothing to explain
        const char *text;
};

#define REASON(code, text) ((struct reason){code, sizeof(text) - 1, text})

// Begin an option. returns  where its data goes; NULL when it does not fit.
static uint8_t *add_option(struct dns_reply *reply, uint16_t code, uint32_t length)
{
        uint8_t *to = reply->data + reply->at;

        if (reply->at + DNS_OPTION_HEADER + length > reply->limit + reply->edns_length)
                return NULL;
        store_be16(to, code);
        store_be16(to + 2, (uint16_t)length);
        reply->at += DNS_OPTION_HEADER + length;
        return to + DNS_OPTION_HEADER;
}

static void add_text(struct dns_reply *reply, uint16_t code, const char *text, uint32_t length)
{
        uint8_t *to = add_option(reply, code, length);

        if (to != NULL)
                memcpy(to, text, length);
}

static void add_subnet(struct dns_reply *reply, enum dns_rcode rcode)
{
        const struct dns_query *query = reply->query;
        const struct dns_ecs *ecs = &query->ecs;
        // As in Consul, a prepared query's answer always counts as depending on the subnet.
        const bool is_scoped =
            reply->env->client.by_ecs ||
            (query->action == DNS_LOOK_UP && query->kind == DNS_KIND_QUERY && rcode == DNS_NOERROR);
        uint8_t *to = add_option(reply, DNS_OPTION_ECS, 4u + ecs->length);

        if (to == NULL)
                return;
        store_be16(to, ecs->family);
        to[2] = ecs->prefix;
        to[3] = is_scoped ? ecs->prefix : 0;
        memcpy(to + 4, ecs->address, ecs->length);
}

// Write a name and a number in front of @end. returns  their beginning.
static char *prepend_field(char *end, const char *name, uint64_t number)
{
        do
                *--end = (char)('0' + number % 10);
        while ((number /= 10) != 0);
        for (size_t i = strlen(name); i > 0; i--)
                *--end = name[i - 1];
        return end;
}

// As text, which dig shows of an option that it does not know.
static void add_origin(struct dns_reply *reply)
{
        char text[ORIGIN_TEXT_MAX], *const end = text + sizeof(text), *at = end;

        *--at = 's';
        at = prepend_field(at, " age=", reply->env->origin.age_s);
        at = prepend_field(at, "index=", reply->env->origin.index);
        add_text(reply, DNS_OPTION_ORIGIN, at, (uint32_t)(end - at));
}

static struct reason why_failed(const struct dns_env *env, bool is_for_recursors)
{
        if (env->when_stale == DNS_STALE_FAIL)
                return REASON(NO_REACHABLE_AUTHORITY, "the catalog is stale and no leader answers");
        if (env->unreached)
                return REASON(NO_REACHABLE_AUTHORITY, "the datacenter's servers do not answer");
        if (is_for_recursors && env->zone->recursion)
                return REASON(NO_REACHABLE_AUTHORITY, "no recursor answers");
        if (env->zone->unready)
                return REASON(NOT_READY, "the agent cannot read the catalog yet");
        if (is_for_recursors)
                return REASON(NOT_AUTHORITATIVE, "unknown address, and no recursors");
        return (struct reason){0};
}

// What the token may not see is explained like what is not there.
static struct reason why_missing(const struct dns_env *env, const struct dns_query *query)
{
        const struct dns_view *view = dns_policy_selector(env->policy, &env->client, query);

        if (query->action == DNS_SAY_ELSEWHERE)
                return REASON(OTHER, "unknown datacenter");
        if (query->action == DNS_SAY_NXDOMAIN)
                return REASON(OTHER, "not a name like NAME.service, .node or .query");
        if (query->action != DNS_LOOK_UP)
                return (struct reason){0};
        if (view != NULL && view->strict)
                return REASON(OTHER, "no healthy instance in the client's view");
        switch (query->kind) {
        case DNS_KIND_SERVICE:
                return REASON(OTHER, "no healthy instance");
        case DNS_KIND_QUERY:
                return REASON(OTHER, "no such query, or no healthy instance");
        case DNS_KIND_NODE:
                return REASON(OTHER, "no such node");
        default:
                return (struct reason){0};
        }
}

static struct reason why_stale(enum dns_rcode rcode)
{
        return REASON(rcode == DNS_NXDOMAIN ? STALE_NXDOMAIN : STALE_ANSWER,
                      "no contact with a leader");
}

static struct reason explain_zone(const struct dns_env *env, enum dns_rcode rcode, bool by_catalog)
{
        if (rcode == DNS_SERVFAIL)
                return why_failed(env, false);
        if (rcode == DNS_REFUSED)
                return REASON(NOT_SUPPORTED, "only class IN");
        if (rcode == DNS_NOTIMP)
                return REASON(NOT_SUPPORTED, "no zone transfers");
        if (by_catalog && env->origin.age_s > DNS_STALE_AGE_S)
                return why_stale(rcode);
        if (by_catalog && rcode == DNS_NXDOMAIN)
                return REASON(OTHER, "no healthy instance has this name");
        return (struct reason){0};
}

static struct reason explain(const struct dns_env *env, const struct dns_query *query,
                             enum dns_rcode rcode)
{
        if (rcode == DNS_SERVFAIL)
                return why_failed(env, dns_is_outside_catalog(query));
        if (rcode == DNS_REFUSED)
                return REASON(NOT_AUTHORITATIVE, "another domain, and no recursors");
        if (rcode == DNS_NOTIMP)
                return REASON(NOT_SUPPORTED, "no zone transfers");
        if (query->action == DNS_LOOK_UP && env->origin.age_s > DNS_STALE_AGE_S)
                return why_stale(rcode);
        return rcode == DNS_NXDOMAIN ? why_missing(env, query) : (struct reason){0};
}

static void add_error(struct dns_reply *reply, struct reason reason)
{
        uint8_t *to =
            reason.length > 0 ? add_option(reply, DNS_OPTION_ERROR, 2 + reason.length) : NULL;

        if (to == NULL)
                return;
        store_be16(to, (uint16_t)reason.code);
        memcpy(to + 2, reason.text, reason.length);
}

static bool tells_nsid(const struct dns_env *env, const struct dns_query *query)
{
        return (query->asked & DNS_ASKED_NSID) != 0 && env->policy != NULL &&
               env->policy->nsid_length > 0;
}

static bool tells_origin(const struct dns_env *env, const struct dns_query *query)
{
        return (query->asked & DNS_ASKED_ORIGIN) != 0 && env->origin.index != 0;
}

uint32_t dns_reply_asked_length(const struct dns_env *env, const struct dns_query *query)
{
        return (tells_nsid(env, query) ? DNS_OPTION_HEADER + env->policy->nsid_length : 0) +
               (tells_origin(env, query) ? DNS_OPTION_HEADER + (uint32_t)ORIGIN_TEXT_MAX : 0);
}

static inline void write_record(struct dns_reply *reply, enum dns_rcode rcode, struct reason reason)
{
        const struct dns_query *query = reply->query;
        const struct dns_env *env = reply->env;
        const uint32_t options_at = reply->at + DNS_OPT_LENGTH;
        uint8_t *record = reply->data + reply->at;

        memset(record, 0, DNS_OPT_LENGTH);
        store_be16(record + 1, DNS_TYPE_OPT);
        store_be16(record + DNS_OPT_UDP_SIZE, query->udp_size);
        reply->at = options_at;
        if (query->has_ecs)
                add_subnet(reply, rcode);
        if (tells_nsid(env, query))
                add_text(reply, DNS_OPTION_NSID, env->policy->nsid, env->policy->nsid_length);
        if (tells_origin(env, query))
                add_origin(reply);
        add_error(reply, reason);
        store_be16(record + DNS_OPT_LENGTH - 2, (uint16_t)(reply->at - options_at));
        reply->counts[DNS_ADDITIONAL]++;
}

void dns_reply_edns(struct dns_reply *reply, enum dns_rcode rcode)
{
        write_record(reply, rcode,
                     dns_tells_errors(reply->env) ? explain(reply->env, reply->query, rcode)
                                                  : (struct reason){0});
}

void dns_reply_zone_edns(struct dns_reply *reply, enum dns_rcode rcode, bool by_catalog)
{
        if (reply->edns_length == 0 || !dns_tells_errors(reply->env))
                return;
        write_record(reply, rcode, explain_zone(reply->env, rcode, by_catalog));
        reply->edns_length = 0;
}
