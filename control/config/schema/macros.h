#ifndef LICTOR_CONFIG_SCHEMA_MACROS_H
#define LICTOR_CONFIG_SCHEMA_MACROS_H

/*
 * Shorthands for the tables of keys.
 *
 * The comment above a key is its entry in docs/reference/configuration.md: a sentence, and then
 * what applies of the following. Older names and LATER keys need none.
 *
 *   Default: `"5s"`.          in backticks a value as in HCL, which a test holds to the real one;
 *                             or words. Without it, a flag is false and any other key is unset
 *   Default in BLOCK: `4`.    in a table that several blocks share
 *   Only in `BLOCK`.          likewise
 *   Reload: yes.              or no, where RELOADS below does not tell
 *
 * "No effect: REASON." in place of the sentence lists the key among those without effect.
 */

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

/* listeners.c */
extern const struct schema_field schema_addresses[];
extern const struct schema_field schema_ports[];
extern const struct schema_field schema_unix_sockets[];
extern const struct schema_field schema_http[];
extern const struct schema_field schema_ui[];
extern const struct schema_field schema_limits[];

/* cluster.c */
extern const struct schema_field schema_autopilot[];
extern const struct schema_field schema_performance[];
extern const struct schema_field schema_gossip[];
extern const struct schema_field schema_locality[];
extern const struct schema_field schema_peering[];
extern const struct schema_field schema_follow[];

/* dns.c */
extern const struct schema_field schema_dns[];

/* dataplane.c */
extern const struct schema_field schema_dataplane[];

/* security.c */
extern const struct schema_field schema_acl[];
extern const struct schema_field schema_tls[];
extern const struct schema_field schema_auto_encrypt[];
extern const struct schema_field schema_auto_config[];
extern const struct schema_field schema_connect[];
extern const struct schema_field schema_config_entry[];

/* telemetry.c */
extern const struct schema_field schema_telemetry[];

/* features.c */
extern const struct schema_field schema_cache[];
extern const struct schema_field schema_rpc[];
extern const struct schema_field schema_segment[];
extern const struct schema_field schema_audit[];
extern const struct schema_field schema_provider_token[];
extern const struct schema_field schema_ui_proxy[];
extern const struct schema_field schema_consul[];
extern const struct schema_field schema_raft_logstore[];
extern const struct schema_field schema_reporting[];
extern const struct schema_field schema_cloud[];
extern const struct schema_field schema_xds[];

#endif
