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
