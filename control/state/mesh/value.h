#ifndef CONTROL_STATE_MESH_VALUE_H
#define CONTROL_STATE_MESH_VALUE_H

/**
 * Access to the JSON values that the mesh's modules exchange, and their errors. Values are sparse
 * (json_schema.h): an absent member, also of a NULL object, reads as zero. Pure.
 */

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "control/base/bytes/error.h"
#include "control/base/json/json_schema.h"
#include "control/base/json/json_text.h"

/** Set the error; put a prefix before the one that is set. returns  false. */
bool mesh_fail(struct error *error, const char *format, ...) __attribute__((format(printf, 2, 3)));
bool mesh_fail_with(struct error *error, const struct error *cause);
bool mesh_fail_within(struct error *error, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/** Add one of several faults; make them one error, "2 errors occurred: ...". returns  true for
 * none. */
void mesh_add_fault(struct error *error, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
bool mesh_sum_up(struct error *error);

/** Whether a member is present, and no empty list. */
bool mesh_has(const json_t *object, const char *name);
/** How many of the members are. @names  separated by blanks, as @words below. */
unsigned mesh_count(const json_t *object, const char *names);
/** Whether a text is one of the words; whether a member is. */
bool mesh_is_among(const char *text, const char *words);
bool mesh_is(const json_t *object, const char *name, const char *words);
/** Whether a list has this text. */
bool mesh_list_has(const json_t *list, const char *text);

/** A member as a number, as a text with a default, and the item of a list or NULL. All borrowed. */
json_int_t mesh_int(const json_t *object, const char *name);
const char *mesh_text_or(const json_t *object, const char *name, const char *fallback);
json_t *mesh_at(const json_t *object, const char *name, size_t index);

/** A new string, in which invalid UTF-8 is replaced. */
json_t *mesh_string(const char *text);
/** Set a member, unless the text is empty or the container has nothing in it. */
void mesh_put_text(json_t *object, const char *name, const char *text);
void mesh_put_filled(json_t *object, const char *name, json_t *take_container);
/** Share those of the named members that are present with another object. */
void mesh_share(json_t *to, const json_t *from, const char *names);
/** Add a text to a set, which is an object. returns  whether it is new there. */
bool mesh_set_add(json_t *set, const char *text);
/** The index of the first item of a list that repeats an earlier one in the named members, or in
 * all for NULL; else SIZE_MAX. */
size_t mesh_find_repeat(const json_t *list, const char *names);

/** Sort a list. @compare  gets pointers to json_t pointers. returns  a new list. */
json_t *mesh_sorted(json_t *take_list, int (*compare)(const void *, const void *));

struct json_writer;

/** Write a value with Go's numbers and escapes; what is too deep for the writer as null. */
void mesh_write(struct json_writer *w, json_t *value);

/** 64-bit FNV-1 of bytes, and of a value's JSON text with sorted keys. */
uint64_t mesh_hash_bytes(const void *bytes, size_t len);
uint64_t mesh_hash(const json_t *value);

#endif
