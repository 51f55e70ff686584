#ifndef CONTROL_STATE_QUERY_OPTIONS_H
#define CONTROL_STATE_QUERY_OPTIONS_H

/**
 * The options of a read: where it is served, how fresh its state must be, how long it blocks, and
 * which rows it wants. They are parsed once, from a URL here and from the arguments of Consul's RPC
 * in control/wire/consul_codec/args.h. Pure.
 */

#include "control/state/records/records.h"

struct uri;

/* Texts are borrowed, and "" when they are not given. */
struct query_options {
        const char *datacenter; /* "": this one */

        bool stale; /* ?stale, or ?max_stale with a time */
        bool consistent;
        bool cached;
        int64_t max_stale_ns; /* 0 or less: a stale state may have any age */

        uint64_t min_index;  /* the read blocks until its index is larger; 0: it does not block */
        int64_t max_wait_ns; /* 0 or less: default_query_time */
        const char *hash;    /* instead of an index, for the agent's own state */
        bool has_index;      /* the URL has ?index, with whatever value */

        const char *filter;
        const char *near;      /* a node, or "_agent" */
        const char *peer;      /* a cluster whose exports are wanted instead */
        const char *separator; /* keys are listed up to it */
        const char *segment;   /* of coordinates; NULL: any */
        const char *service_address, *service_kind;
        struct text_list tags;
        struct text_map node_meta; /* in the order given */
        bool tag_filter;           /* whether the tags select instances */
        bool use_service_kind;
        bool passing;
        bool connect, ingress; /* the proxies, or the gateways, that lead to the service */
        bool merge_central;

        /* Values of a URL that cannot be parsed. Each endpoint refuses those that it uses. */
        const char *bad_max_stale; /* the value, or NULL */
        bool bad_wait, bad_index, bad_passing;
};

#define QUERY_OPTIONS_INIT                                                                         \
        {                                                                                          \
                .datacenter = "", .hash = "", .filter = "", .near = "", .peer = "",                \
                .separator = "", .service_address = "", .service_kind = "",                        \
        }

/**
 * Parse the parameters of a URL. Of a repeated one the first counts, except for tag and node-meta.
 * returns  the memory of those two lists, to be freed after the options' last use; may be NULL.
 */
void *query_options_parse(const struct uri *uri, struct query_options *out);

/* How fresh a server's store must be before it is read. */
enum server_consistency { SERVER_READ_DEFAULT, SERVER_READ_CONSISTENT, SERVER_READ_STALE };

/**
 * The consistency of a read. A store older than max_stale will not do, so the leader is asked.
 * @last_contact_ms  since the server heard from the leader.
 */
enum server_consistency consistency_of(const struct query_options *options,
                                       uint64_t last_contact_ms);

/** What was asked for, as X-Consul-Effective-Consistency has it: "leader", "stale", "consistent".
 */
const char *query_consistency_name(const struct query_options *options);

#endif
