#ifndef LICTOR_CONFIG_SCHEMA_MACROS_H
#define LICTOR_CONFIG_SCHEMA_MACROS_H

/* Shorthands for the tables of keys. */

#include "control/base/json/schema_fields.h"
#include "control/config/internal.h"

#define UINT(key, bits)       FIELD(key, UINT##bits, 0)
#define ANY_MAP(key, flags)   FIELD(key, ANY, SCHEMA_MAP | (flags))
#define ANY_OBJECTS(key)      FIELD(key, OBJECT, SCHEMA_LIST)
#define LATER(key, kind)      FIELD(key, kind, SCHEMA_LATER)
#define LATER_OBJECT(key, of) FIELD(key, OBJECT, SCHEMA_LATER, .fields = (of))

/*
 * What a reload does with a key, at most one block deep; they follow the flags in FIELD().
 * RELOADS applies it, and exchanges the members that are listed: see struct key_member.
 */
// clang-format off
#define RELOADS(...)            .binding = (const struct key_member[]){__VA_ARGS__, {0}}
#define NO_MEMBER               {0}
#define SWAPPED_BY(function)    {.swap = (function)}
#define MEMBER_AT(name)         .offset = offsetof(struct config, name),                           \
                                .size = sizeof(((struct config *)NULL)->name)
#define MEMBER(name)            {MEMBER_AT(name)}
#define FILLED(name, otherwise) {MEMBER_AT(name), .is_filled = true, .fallback = (otherwise)}
// clang-format on

/* A reloadable key with a single value. */
#define RELOADABLE(key, kind, ...) FIELD(key, kind, 0, RELOADS(__VA_ARGS__))

/* The keys of blocks with little or no effect. */
extern const struct schema_field schema_segment[];
extern const struct schema_field schema_auto_encrypt[];
extern const struct schema_field schema_connect[];
extern const struct schema_field schema_consul[];
extern const struct schema_field schema_config_entry[];
extern const struct schema_field schema_audit[];
extern const struct schema_field schema_auto_config[];
extern const struct schema_field schema_provider_token[];
extern const struct schema_field schema_ui_proxy[];
extern const struct schema_field schema_tls[];
extern const struct schema_field schema_raft_logstore[];
extern const struct schema_field schema_reporting[];
extern const struct schema_field schema_cloud[];
extern const struct schema_field schema_locality[];
extern const struct schema_field schema_peering[];
extern const struct schema_field schema_xds[];

#endif
