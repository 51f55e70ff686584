#ifndef LICTOR_VIA_CONSUL_INTERNAL_H
#define LICTOR_VIA_CONSUL_INTERNAL_H

// Requests for Consul's servers become calls of their RPC (via_consul.c) by a table
// (table.c); the answers are printed by answer.c, rows.c and
// state.c.

#include "control/api/request/context.h"
#include "control/api/request/render.h"
#include "control/wire/consul_codec/args.h"

// The answer to a call, to be printed.
struct via_consul_reply {
        struct api *api;
        struct http_request *request;
        struct pack_slice body;
        struct arena arena;
        const char *name;         // from the path
        const char *peer;         // that exported the rows being printed; "" for local ones
        struct consul_meta *meta; // NULL where there is none
};

// A call that answers requests to an endpoint.
struct via_consul_read {
        http_handler handler; // the endpoint's
        const char *method;
        size_t name_offset; // of the query's member for the path's name; 0: there is none
        void (*print)(struct via_consul_reply *reply); // replies
        const char *missing; // refusal of a path without a name; NULL: it may lack
        const char *ending;  // only for names with this ending, which is cut off; NULL: for all
        bool connect;
        bool takes_peer; // other endpoints ignore ?peer
        bool plain;      // the answer has no index, so that the call does not block
};

// The call that answers a request. returns  false when there is none.
bool via_consul_find(const struct api *api, const struct http_request *request,
                     struct via_consul_read *out);

// A member of the body; empty when it is missing or nil.
struct pack_slice via_consul_member(struct via_consul_reply *reply, const char *name);
// Set the headers of an answer with an index.
void via_consul_reply_meta(struct http_request *request, const struct consul_meta *meta);
// Reply that the answer cannot be read.
void via_consul_refuse(struct via_consul_reply *reply, struct json_writer *take_json);
// Write a msgpack value as JSON. returns  0 or -EBADMSG.
int via_consul_write_value(struct json_writer *w, struct pack_slice value);

// Writes the next item of a list. returns  0 or -EBADMSG.
typedef int (*via_consul_item_fn)(struct via_consul_reply *reply, struct msgpack_reader *r,
                                  struct json_writer *w);
// Reply with a list.
void via_consul_print_items(struct via_consul_reply *reply, struct pack_slice list,
                            via_consul_item_fn item);
// Write a list's items into an open array. returns  0 or -EBADMSG.
int via_consul_write_each(struct via_consul_reply *reply, struct pack_slice list,
                          via_consul_item_fn item, struct json_writer *w);
// A text in a map, "" when it is missing.
const char *via_consul_text(struct arena *arena, struct pack_slice map, const char *name);
// Whether a list is empty.
bool via_consul_is_empty(struct pack_slice list);

// answer.c: answers that need no records.
void via_consul_print_value(struct via_consul_reply *reply);     // the whole body
void via_consul_print_list(struct via_consul_reply *reply);      // likewise, a list
void via_consul_print_services(struct via_consul_reply *reply);  // names and their tags
void via_consul_print_keys(struct via_consul_reply *reply);      // of the key/value store
void via_consul_print_queries(struct via_consul_reply *reply);   // definitions
void via_consul_print_autopilot(struct via_consul_reply *reply); // its settings
// rows.c: answers with rows of the catalog.
void via_consul_print_nodes(struct via_consul_reply *reply);
void via_consul_print_checks(struct via_consul_reply *reply);
void via_consul_print_instances(struct via_consul_reply *reply);
void via_consul_print_service_nodes(struct via_consul_reply *reply);
void via_consul_print_node(struct via_consul_reply *reply);
void via_consul_print_node_services(struct via_consul_reply *reply);
void via_consul_print_executed(struct via_consul_reply *reply);
// Write the members "Services" and "Checks" of a node's dump. returns  0 or -EBADMSG.
int via_consul_write_node_parts(struct via_consul_reply *reply, struct pack_slice dump,
                                struct json_writer *w);
// ui.c: the lists of the web interface.
void via_consul_print_ui_nodes(struct via_consul_reply *reply);
void via_consul_print_ui_node(struct via_consul_reply *reply);
void via_consul_print_ui_services(struct via_consul_reply *reply);
void via_consul_print_ui_topology(struct via_consul_reply *reply);
// state.c: answers with keys, sessions and coordinates.
void via_consul_print_key(struct via_consul_reply *reply);
void via_consul_print_sessions(struct via_consul_reply *reply);
void via_consul_print_renewed(struct via_consul_reply *reply);
void via_consul_print_coordinates(struct via_consul_reply *reply);
// autopilot.c
void via_consul_print_server_health(struct via_consul_reply *reply);
void via_consul_print_autopilot_state(struct via_consul_reply *reply);

// snapshot.c: save or restore a snapshot, by the request's method.
void via_consul_snapshot(const struct api *api, struct http_request *request);

// grpc.c: serve a request that is a call of gRPC. returns  false if it is none.
bool via_consul_grpc(struct api *api, struct http_request *request);

#endif
