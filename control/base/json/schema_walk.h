#ifndef LICTOR_JSON_SCHEMA_WALK_H
#define LICTOR_JSON_SCHEMA_WALK_H

/** The walk of a value along its schema, for those who implement a dialect. */

#include "control/base/json/json_schema.h"

/* Of objects within objects. Only a schema that contains itself lets a value get there. */
#define SCHEMA_DEPTH_MAX 64
#define SCHEMA_PATH_MAX  512
#define SCHEMA_NAME_SIZE 128

/* A value and the way to it. */
struct schema_place {
        const struct schema_place *outer; /* NULL at the root */
        const struct schema_field *field;
        const json_t *value;
        unsigned form;   /* what of the field's SCHEMA_MAP and SCHEMA_LIST is yet to be opened */
        unsigned depth;  /* objects around it */
        bool is_loose;   /* underscores in keys do not count */
        const char *key; /* in a map */
        size_t index;    /* in a list */
};

struct schema_walk;

struct schema_dialect {
        /**
         * Convert a value to its form: an object for a map and for an object, an array for a list,
         * whose members the walk then converts in turn; else to its type.
         * returns  a new reference; null to leave it out, unless it is SCHEMA_ANY; NULL on failure.
         */
        json_t *(*convert)(struct schema_walk *walk, const struct schema_place *place);
        /** Take note of a key that an object's schema has not. returns  false to fail the walk. */
        bool (*unknown)(struct schema_walk *walk, const struct schema_place *object,
                        const char *key);
        /** Complete a converted object; may be NULL. */
        void (*finish)(const struct schema_field *fields, json_t *object);
        unsigned hidden;     /* fields with one of these flags are unknown */
        unsigned unchecked;  /* fields with one of these are taken as given */
        bool is_snake_case;  /* the result and paths have names in snake case */
        bool stops_at_fault; /* the rest of an object with a fault is skipped */
};

/* The first member of a dialect's own state. */
struct schema_walk {
        const struct schema_dialect *dialect;
        bool keeps_nulls; /* as members of objects */
        bool has_failed;
        bool is_stopped;
};

/**
 * Convert a value. The walk goes on after a fault, so that a dialect can report all or choose one.
 * @root     its field says what @root->value is to be.
 * returns   a new reference; NULL after a fault or, if the dialect has seen none, without memory.
 */
json_t *schema_walk(struct schema_walk *walk, const struct schema_place *root);

/** "TLSSkipVerify" is "tls_skip_verify", "H2PingUseTLS" is "h2ping_use_tls". returns  @out. */
const char *schema_snake_case(const char *name, char out[SCHEMA_NAME_SIZE]);

/** Write the path of a place, "a.b[2].c", and of its member @key unless NULL. returns  @out. */
const char *schema_path(const struct schema_walk *walk, const struct schema_place *place,
                        const char *key, char out[SCHEMA_PATH_MAX]);

/**
 * Add a text to a list of lists, by depth: notes are reported from the outside in.
 * @notes    NULL at first; released by the caller.
 * returns   false without memory.
 */
bool schema_note(json_t **notes, unsigned depth, const char *text);
/** Join such lists. returns  a new reference. */
json_t *schema_notes_in_order(const json_t *notes);

#endif
