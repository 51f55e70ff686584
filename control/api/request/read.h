#ifndef LICTOR_REQUEST_READ_H
#define LICTOR_REQUEST_READ_H

// Reads: answered at once, or with ?index or ?hash when what they show changes (blocking.c), and
// what their other parameters ask for (read.c).

#include <uv.h>

#include "control/api/request/acl/require.h"
#include "control/api/request/render.h"
#include "control/state/query/options.h"
#include "control/state/store/store.h"

struct http_request;
struct api_query;

#define API_WATCHES_MAX 4

// One read. Lives on the stack unless it blocks.
struct api_read {
        struct api *api;
        struct http_request *request;
        const struct api_query *query;
        const char *name; // what the path names; may be ""
        struct filter *filter;
        bool merges; // ?merge-central-config, where the query has it
        uint64_t min_index;
        const char *hash;  // ?hash, "" without
        uint64_t restores; // of the store, when the read began
        uv_timer_t timer;
        struct watch_hub *hub;
        struct watch watches[API_WATCHES_MAX];
        unsigned watch_count;
        watch_fn touched; // called by its watches, with the read as their arg; NULL: they answer
};

// An endpoint's way to read.
struct api_query {
        uint64_t (*index)(const struct store *store, const char *name);
        void (*write)(const struct api_read *read, struct json_writer *w);
        const char *const *selectors; // fields a filter may name; NULL: no filter
        // Adds watches, made by api_next_watch(), for all that `index` depends on. NULL: any row of
        // any table.
        void (*watch)(struct api_read *read);
        // For the agent's own state, which has hashes instead of indexes: whether the read's hash
        // or index is out of date. Its watches go to local_watches().
        bool (*has_changed)(const struct api_read *read);
        // Gives the whole answer, perhaps by api_reply_read(). NULL: api_reply_read().
        void (*reply)(const struct api_read *read);
        bool shows_consistency; // in a header, as Consul does for the catalog and for queries
        bool may_merge;         // its items are services, to which central defaults can be added
        // Asks for the right to the name, before the read blocks and again before it is answered.
        // returns  false when it has refused. May be NULL.
        bool (*permits)(const struct api_read *read);
};

// Answer a read, or refuse it for its parameters. @name  what the path names, or "".
void api_read(struct api *api, struct http_request *request, const struct api_query *query,
              const char *name);
// Likewise, with the name at the path's end; @missing  the refusal without one.
void api_read_named(struct api *api, struct http_request *request, const struct api_query *query,
                    const char *missing);
// Answer with what the query writes; and only the headers of that, with the read's index.
void api_reply_read(const struct api_read *read);
void api_reply_index(const struct api_read *read);
// For api_query.permits: service:read for the name. The second refuses without saying what is
// missing, as Consul does for the proxies and gateways that lead to a service.
bool api_permits_service(const struct api_read *read);
bool api_permits_destination(const struct api_read *read);
// One more watch of the read, API_WATCHES_MAX at most; to be added to a hub at once.
struct watch *api_next_watch(struct api_read *read);
// Seed the jitter of waits, when the API starts.
void api_read_start(struct api *api);

// Indexes and watches for api_query: of tables, and of the node or service that the read names.
// Health is nodes, services and checks, the catalog the former two.
uint64_t api_index_nodes(const struct store *store, const char *name);
uint64_t api_index_services(const struct store *store, const char *name);
uint64_t api_index_catalog(const struct store *store, const char *name);
uint64_t api_index_checks(const struct store *store, const char *name);
uint64_t api_index_health(const struct store *store, const char *name);
void api_watch_nodes(struct api_read *read);
void api_watch_services(struct api_read *read);
void api_watch_catalog(struct api_read *read);
void api_watch_checks(struct api_read *read);
void api_watch_health(struct api_read *read);
void api_watch_node(struct api_read *read);
void api_watch_service(struct api_read *read);

// Write an item of a list, or of a map with a key, unless the read's filter leaves it out.
void api_write_item(const struct api_read *read, struct json_writer *w, const char *key,
                    api_item_fn write, const void *item);

// Checks of parameters; false when the request has been refused. api_check_read() does the first
// three, as api_read() does. api_wait_ms() is how long a blocking query waits, with jitter.
bool api_check_consistency(struct http_request *request);
bool api_check_wait(struct http_request *request);
bool api_check_datacenter(const struct api *api, struct http_request *request);
bool api_check_read(struct api *api, struct http_request *request);
uint64_t api_wait_ms(struct api *api, int64_t asked_ns);
bool api_compile_filter(struct http_request *request, const char *const *selectors,
                        struct filter **out);

// After the last row: if the filter could not be evaluated, refuses, frees @w and returns false.
bool api_check_filtered(struct http_request *request, const struct filter *filter,
                        struct json_writer *w);

// A parameter's first value; "" without one.
const char *api_param(const struct http_request *request, const char *key);
// The request's options, parsed when it was dispatched. Borrowed until the answer.
const struct query_options *api_options(const struct http_request *request);
// Whether a node has all pairs of ?node-meta, and a service all of ?tag.
bool api_matches_node_meta(const struct http_request *request, const struct catalog_node *node);
bool api_node_matches(const struct api_read *read, const char *node_name);
bool api_matches_tags(const struct http_request *request, const struct catalog_service *service);

#endif
