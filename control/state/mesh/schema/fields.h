#ifndef LICTOR_MESH_SCHEMA_FIELDS_H
#define LICTOR_MESH_SCHEMA_FIELDS_H

/** The notation of shapes' tables. */

#include "control/state/mesh/schema/schema.h"

#define SHAPE(name, ...) const struct shape_field name[] = {__VA_ARGS__, {0}}

#define FIELD(key, kind, ...)                                                                      \
        {                                                                                          \
                .name = (key), .type = SHAPE_##kind, .flags = __VA_ARGS__                          \
        }

#define TEXT(key)              FIELD(key, TEXT, 0)
#define SHOWN_TEXT(key)        FIELD(key, TEXT, SHAPE_SHOWN)
#define TEXTS(key)             FIELD(key, TEXT, SHAPE_LIST)
#define SHOWN_TEXTS(key)       FIELD(key, TEXT, SHAPE_LIST | SHAPE_SHOWN)
#define TEXT_MAP(key)          FIELD(key, TEXT, SHAPE_MAP)
#define FLAG(key)              FIELD(key, BOOL, 0)
#define SHOWN_FLAG(key)        FIELD(key, BOOL, SHAPE_SHOWN)
#define NUMBER(key)            FIELD(key, INT, 0)
#define SHOWN_NUMBER(key)      FIELD(key, INT, SHAPE_SHOWN)
#define COUNT(key)             FIELD(key, UINT32, 0)
#define DURATION(key)          FIELD(key, DURATION, 0)
#define TIMEOUT(key)           FIELD(key, DURATION, SHAPE_AS_TEXT)
#define OBJECT(key, of)        FIELD(key, OBJECT, SHAPE_SHOWN, .shape = (of))
#define OPTION(key, of)        FIELD(key, OBJECT, SHAPE_OPTIONAL, .shape = (of))
#define OBJECTS(key, of)       FIELD(key, OBJECT, SHAPE_LIST, .shape = (of))
#define SHOWN_OBJECTS(key, of) FIELD(key, OBJECT, SHAPE_LIST | SHAPE_SHOWN, .shape = (of))
#define OBJECT_MAP(key, of)    FIELD(key, OBJECT, SHAPE_MAP, .shape = (of))

#define INDEX_FIELDS                                                                               \
        FIELD("CreateIndex", UINT64, SHAPE_SHOWN), FIELD("ModifyIndex", UINT64, SHAPE_SHOWN)

#endif
