#ifndef LICTOR_LICTOR_CATALOG_H
#define LICTOR_LICTOR_CATALOG_H

/** A read of the catalog's summaries: from the store (catalog.c), or from Consul's servers. */

#include "control/api/v1/lictor/lictor_internal.h"

/* What a reader has seen. It is sent with each answer, so the agent keeps nothing of readers. */
struct catalog_cursor {
        uint64_t epoch;    /* of the ring, the restores and the rights; 0 among Consul's servers */
        uint64_t position; /* in the ring; for one name and among Consul's servers, an index */
        uint64_t pause_ms; /* before the next answer */
        bool has_leader;
};

struct catalog_read {
        struct api *api;
        struct http_request *request;
        enum summary_kind kind;
        const char *name; /* NULL: the list */
        bool has_cursor;
        struct catalog_cursor seen;
        uint64_t restore_count;
        uint64_t deadline_ms;
        uint64_t begun_ns; /* catalog_cpu_ns() when work on the answer began */
        uv_timer_t timer;
        struct consul_client_call *call;
};

/** The processor time that this thread has used. */
uint64_t catalog_cpu_ns(void);

/** Answer from a store that holds what Consul's servers have sent. */
void catalog_reply(const struct catalog_read *read, struct summary_view *view,
                   struct catalog_cursor now);
void catalog_read_end(struct catalog_read *take_read);

/** Ask Consul's servers with the request's token, answer, and end the read. */
void catalog_ask_consul(struct catalog_read *take_read);

#endif
