#ifndef LICTOR_JSON_SCHEMA_FIELDS_H
#define LICTOR_JSON_SCHEMA_FIELDS_H

/** The notation of schemas. Its short names are for files with tables, not for headers. */

#include "control/base/json/json_schema.h"

#define SCHEMA(name, ...) const struct schema_field name[] = {__VA_ARGS__, END}

/* The flags may be followed by further members: FIELD("Peer", TEXT, 0, .alias = "PeerName"). */
// clang-format off
#define FIELD(key, kind, ...) {.name = (key), .type = SCHEMA_##kind, .flags = __VA_ARGS__}
#define END                   {0}
// clang-format on

#define TEXT(key)              FIELD(key, TEXT, 0)
#define SHOWN_TEXT(key)        FIELD(key, TEXT, SCHEMA_SHOWN)
#define TEXTS(key)             FIELD(key, TEXT, SCHEMA_LIST)
#define SHOWN_TEXTS(key)       FIELD(key, TEXT, SCHEMA_LIST | SCHEMA_SHOWN)
#define TEXT_MAP(key)          FIELD(key, TEXT, SCHEMA_MAP)
#define FLAG(key)              FIELD(key, BOOL, 0)
#define SHOWN_FLAG(key)        FIELD(key, BOOL, SCHEMA_SHOWN)
#define NUMBER(key)            FIELD(key, INT, 0)
#define SHOWN_NUMBER(key)      FIELD(key, INT, SCHEMA_SHOWN)
#define COUNT(key)             FIELD(key, UINT32, 0)
#define FLOAT(key)             FIELD(key, FLOAT, 0)
#define DURATION(key)          FIELD(key, DURATION, 0)
#define TIMEOUT(key)           FIELD(key, DURATION, SCHEMA_AS_TEXT)
#define ANY(key)               FIELD(key, ANY, 0)
#define IGNORED(key)           FIELD(key, ANY, SCHEMA_IGNORED)
#define OBJECT(key, of)        FIELD(key, OBJECT, SCHEMA_SHOWN, .fields = (of))
#define OPTION(key, of)        FIELD(key, OBJECT, SCHEMA_OPTIONAL, .fields = (of))
#define OBJECTS(key, of)       FIELD(key, OBJECT, SCHEMA_LIST, .fields = (of))
#define SHOWN_OBJECTS(key, of) FIELD(key, OBJECT, SCHEMA_LIST | SCHEMA_SHOWN, .fields = (of))
#define OBJECT_MAP(key, of)    FIELD(key, OBJECT, SCHEMA_MAP, .fields = (of))

#define INDEX_FIELDS                                                                               \
        FIELD("CreateIndex", UINT64, SCHEMA_SHOWN), FIELD("ModifyIndex", UINT64, SCHEMA_SHOWN)

#endif
