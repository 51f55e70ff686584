#ifndef LICTOR_REQUEST_RENDER_H
#define LICTOR_REQUEST_RENDER_H

/**
 * Records as JSON, in Consul's form, and the fields of that JSON that filters may name.
 *
 * context  any thread, but for the functions that take the API.
 */

#include <stdbool.h>

#include "control/base/filter/filter.h"
#include "control/base/json/json_writer.h"

struct api;
struct arena;
struct catalog_service;
struct coordinate;
struct filter;
struct kv_record;
struct locality;
struct node_record;
struct record;
struct service_address_map;
struct service_record;
struct store;
struct text_list;
struct text_map;

/* What writers know of the agent. */
struct api_view {
        const struct store *store;
        const char *node_name, *datacenter;
};

/** Have a view's texts copied. */
void api_view_keep(struct api_view *view, struct arena *arena);

/** Writes one record as JSON. */
typedef void (*api_item_fn)(const struct api_view *view, struct json_writer *w, const void *item);

/** Each writes a record of its own kind: a node_record, service_record or check_record. */
void api_write_node(const struct api_view *view, struct json_writer *w, const void *node_record);
void api_write_service(const struct api_view *view, struct json_writer *w,
                       const void *service_record);
void api_write_check(const struct api_view *view, struct json_writer *w, const void *check_record);
/** Likewise, but without tags null instead of an empty list. */
void api_write_kept_service(const struct api_view *view, struct json_writer *w, const void *record);
void api_write_kept_check(const struct api_view *view, struct json_writer *w, const void *record);
/** A service_record with its node in one flat object, or in an object with node and checks. */
void api_write_service_node(const struct api_view *view, struct json_writer *w, const void *item);
void api_write_instance(const struct api_view *view, struct json_writer *w,
                        const void *service_record);
void api_write_kept_instance(const struct api_view *view, struct json_writer *w,
                             const void *record);
/** As api_write_service_node(); the node may be NULL. */
void api_write_flat_instance(const struct api_view *view, struct json_writer *w,
                             const struct node_record *node, const struct service_record *record);

/** A key, a session_record, and a coordinate, alone or with its node. */
void api_write_kv(struct json_writer *w, const struct kv_record *row, bool with_value);
void api_write_session(const struct api_view *view, struct json_writer *w,
                       const void *session_record);
void api_write_coordinate(struct json_writer *w, const struct coordinate *at);
void api_write_coordinate_of(struct json_writer *w, const char *node, const char *segment,
                             const struct coordinate *at);

/** A service of this agent as its own listings show it; @hash  its ContentHash, or NULL. */
void api_write_agent_service(const struct api_view *view, struct json_writer *w,
                             const struct catalog_service *service, const char *hash);
/** This agent as a member, and a group of figures for each of its gossip pools. */
void api_write_self(const struct api *api, struct json_writer *w);
void api_write_gossip_stats(const struct api *api, struct json_writer *w);

/** A whole document; NULL stands for a lack of memory. */
void api_write_value(struct json_writer *w, json_t *take_value);

/** Members of records. @null  whether an empty map is shown as null. */
void api_put_list(struct json_writer *w, const char *key, const struct text_list *list);
void api_put_map(struct json_writer *w, const char *key, const struct text_map *map, bool null);
void api_put_weights(struct json_writer *w, const char *key, const struct catalog_service *service);
void api_put_service_addresses(struct json_writer *w, const char *key,
                               const struct service_address_map *map);
void api_put_indexes(struct json_writer *w, const struct record *head);
/** JSON text, @otherwise for ""; or a proxy's settings, with those that Consul always shows. */
void api_put_json(struct json_writer *w, const char *key, const char *json, const char *otherwise);
void api_put_proxy(struct json_writer *w, const char *key, const char *json);

/* Fields that a filter may name, as filter_compile() takes them. */
// Write a locality, or nothing without one: answers are then what they were before there were any.
void api_put_locality(struct json_writer *w, const char *key, const struct locality *locality);

extern const char *const api_node_selectors[];
extern const char *const api_service_selectors[];
extern const char *const api_check_selectors[];
extern const char *const api_service_node_selectors[];
extern const char *const api_health_selectors[];
extern const char *const ui_node_selectors[];

/** A random UUID as text; false when the system has no random numbers. */
bool api_make_uuid(char out[37]);

#endif
