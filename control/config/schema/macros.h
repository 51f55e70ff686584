#ifndef LICTOR_CONFIG_SCHEMA_MACROS_H
#define LICTOR_CONFIG_SCHEMA_MACROS_H

/* Shorthands for the tables of keys. */

#include "control/config/internal.h"

#define FIELD(...)                                                                                 \
        {                                                                                          \
                __VA_ARGS__                                                                        \
        }
#define STRING(key)               FIELD(key, SCHEMA_STRING, 0, NULL)
#define INT(key)                  FIELD(key, SCHEMA_INT, 0, NULL)
#define FLOAT(key)                FIELD(key, SCHEMA_FLOAT, 0, NULL)
#define BOOL(key)                 FIELD(key, SCHEMA_BOOL, 0, NULL)
#define UINT(key, bits)           FIELD(key, SCHEMA_UINT##bits, 0, NULL)
#define DURATION(key)             FIELD(key, SCHEMA_DURATION, 0, NULL)
#define STRINGS(key)              FIELD(key, SCHEMA_STRINGS, 0, NULL)
#define MAP(key)                  FIELD(key, SCHEMA_MAP, 0, NULL)
#define ANY(key)                  FIELD(key, SCHEMA_ANY, 0, NULL)
#define ANY_LIST(key)             FIELD(key, SCHEMA_ANY_LIST, 0, NULL)
#define OBJECT(key, fields)       FIELD(key, SCHEMA_OBJECT, 0, fields)
#define OBJECTS(key, fields)      FIELD(key, SCHEMA_OBJECTS, 0, fields)
#define LATER(key, kind)          FIELD(key, SCHEMA_##kind, SCHEMA_LATER, NULL)
#define LATER_OBJECT(key, fields) FIELD(key, SCHEMA_OBJECT, SCHEMA_LATER, fields)
#define END                       FIELD(NULL, SCHEMA_END, 0, NULL)

/* The keys of a check and of a service. */
extern const struct schema_field schema_check[];
extern const struct schema_field schema_service[];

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
