#ifndef LICTOR_VIA_CONSUL_INTERNAL_H
#define LICTOR_VIA_CONSUL_INTERNAL_H

// Requests for Consul's servers become calls of their RPC (upstream.c) by a table
// (upstream_table.c); the answers are printed by upstream_answer.c, upstream_rows.c and
// upstream_state.c.

#include "control/api/request/context.h"
#include "control/api/request/render.h"
#include "control/wire/consul_codec/args.h"

// The answer to a call, to be printed.
struct upstream_reply {
        struct api *api;
        struct http_request *request;
        struct pack_slice body;
        struct arena arena;
        const char *name;         // from the path
        const char *peer;         // that exported the rows being printed; "" for local ones
        struct consul_meta *meta; // NULL where there is none
};

// A call that answers requests to an endpoint.
struct upstream_read {
        http_handler handler; // the endpoint's
        const char *method;
        size_t name_offset; // of the query's member for the path's name, or UPSTREAM_NO_NAME
        void (*print)(struct upstream_reply *reply); // replies
        const char *missing; // refusal of a path without a name; NULL: it may lack
        const char *param;   // only for requests with this parameter; NULL: for all
        const char *ending;  // only for names with this ending, which is cut off; NULL: for all
        bool connect;
        bool takes_peer; // other endpoints ignore ?peer
        bool plain;      // the answer has no index, so that the call does not block
};

#define UPSTREAM_NO_NAME SIZE_MAX

// The call that answers a request; NULL when there is none.
const struct upstream_read *upstream_find(const struct http_request *request);

// A member of the body; empty when it is missing or nil.
struct pack_slice upstream_member(struct upstream_reply *reply, const char *name);
// Set the headers of an answer with an index.
void upstream_reply_meta(struct http_request *request, const struct consul_meta *meta);
// Reply that the answer cannot be read.
void upstream_refuse(struct upstream_reply *reply, struct json_writer *take_json);
// Write a msgpack value as JSON. returns  0 or -EBADMSG.
int upstream_write_value(struct json_writer *w, struct pack_slice value);

// Writes the next item of a list. returns  0 or -EBADMSG.
typedef int (*upstream_item_fn)(struct upstream_reply *reply, struct msgpack_reader *r,
                                struct json_writer *w);
// Reply with a list.
void upstream_print_items(struct upstream_reply *reply, struct pack_slice list,
                          upstream_item_fn item);
// Write a list's items into an open array. returns  0 or -EBADMSG.
int upstream_write_each(struct upstream_reply *reply, struct pack_slice list, upstream_item_fn item,
                        struct json_writer *w);
// A text in a map, "" when it is missing.
const char *upstream_text(struct arena *arena, struct pack_slice map, const char *name);
// Whether a list is empty.
bool upstream_is_empty(struct pack_slice list);

// upstream_answer.c: answers that need no records.
void upstream_print_value(struct upstream_reply *reply);     // the whole body
void upstream_print_list(struct upstream_reply *reply);      // likewise, a list
void upstream_print_services(struct upstream_reply *reply);  // names and their tags
void upstream_print_keys(struct upstream_reply *reply);      // of the key/value store
void upstream_print_queries(struct upstream_reply *reply);   // definitions
void upstream_print_autopilot(struct upstream_reply *reply); // its settings
// upstream_rows.c: answers with rows of the catalog.
void upstream_print_nodes(struct upstream_reply *reply);
void upstream_print_checks(struct upstream_reply *reply);
void upstream_print_instances(struct upstream_reply *reply);
void upstream_print_service_nodes(struct upstream_reply *reply);
void upstream_print_node(struct upstream_reply *reply);
void upstream_print_node_services(struct upstream_reply *reply);
void upstream_print_executed(struct upstream_reply *reply);
// Write the members "Services" and "Checks" of a node's dump. returns  0 or -EBADMSG.
int upstream_write_node_parts(struct upstream_reply *reply, struct pack_slice dump,
                              struct json_writer *w);
// upstream_ui.c: the lists of the web interface.
void upstream_print_ui_nodes(struct upstream_reply *reply);
void upstream_print_ui_node(struct upstream_reply *reply);
void upstream_print_ui_services(struct upstream_reply *reply);
void upstream_print_ui_topology(struct upstream_reply *reply);
// upstream_state.c: answers with keys, sessions and coordinates.
void upstream_print_key(struct upstream_reply *reply);
void upstream_print_sessions(struct upstream_reply *reply);
void upstream_print_renewed(struct upstream_reply *reply);
void upstream_print_coordinates(struct upstream_reply *reply);
void upstream_print_coordinate(struct upstream_reply *reply);
// upstream_autopilot.c
void upstream_print_server_health(struct upstream_reply *reply);
void upstream_print_autopilot_state(struct upstream_reply *reply);

// upstream_snapshot.c: save or restore a snapshot, by the request's method.
void upstream_snapshot(const struct api *api, struct http_request *request);

// upstream_grpc.c: serve a request that is a call of gRPC. returns  false if it is none.
bool upstream_grpc(struct api *api, struct http_request *request);

#endif
