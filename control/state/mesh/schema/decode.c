#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/arena.h"
#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/state/mesh/schema/schema_internal.h"

#define PATH_SIZE 200

// An object whose members are yet to be decoded.
struct job {
        const struct shape_field *shape;
        const json_t *in;
        json_t *out; // a reference
        const char *path;
};

struct decoder {
        enum shape_source source;
        struct job *jobs;
        size_t job_count, job_capacity;
        struct arena paths;
        struct error unknown; // keys, all of which are reported
        struct error *error;  // of the first value
};

// Letter case and underscores do not count: "max_failures" is MaxFailures.
static bool is_key_of(const char *key, const char *name)
{
        for (; name != NULL; key++) {
                if (*key == '_')
                        continue;
                if (text_lower_byte((uint8_t)*key) != text_lower_byte((uint8_t)*name))
                        break;
                if (*name++ == '\0')
                        return true;
        }
        return false;
}

static json_t *add_job(struct decoder *d, const struct shape_field *shape, const json_t *in,
                       const char *path)
{
        json_t *out;

        // HCL's blocks come as lists of one.
        if (json_is_array(in) && json_array_size(in) <= 1)
                in = json_array_get(in, 0);
        if (in != NULL && !json_is_object(in) && !json_is_null(in)) {
                mesh_fail(d->error, "'%s' expected a map, got '%s'", path,
                          json_is_array(in) ? "slice" : shape_go_type(in));
                return NULL;
        }
        out = json_object();
        ARRAY_RESERVE(d->jobs, d->job_count, d->job_capacity);
        d->jobs[d->job_count++] =
            (struct job){shape, in, json_incref(out), arena_text(&d->paths, path, strlen(path))};
        return out;
}

static json_t *decode_item(struct decoder *d, const struct shape_field *field, const json_t *in,
                           const char *path)
{
        if (field->type == SHAPE_OBJECT)
                return add_job(d, field->shape, in, path);
        return shape_convert(field, in, path, d->source == SHAPE_FROM_WIRE, d->error);
}

// A single value stands for a list of it.
static const json_t *item_at(const json_t *list, size_t index)
{
        if (json_is_array(list))
                return json_array_get(list, index);
        return index == 0 ? list : NULL;
}

static json_t *decode_list(struct decoder *d, const struct shape_field *field, const json_t *in,
                           const char *path)
{
        json_t *out = json_array();
        char inner[PATH_SIZE];
        const json_t *item;

        for (size_t i = 0; (item = item_at(in, i)) != NULL; i++) {
                snprintf(inner, sizeof(inner), "%.160s[%zu]", path, i);
                if (json_array_append_new(out, decode_item(d, field, item, inner)) < 0) {
                        json_decref(out);
                        return NULL;
                }
        }
        return out;
}

static bool decode_pairs(struct decoder *d, const struct shape_field *field, const json_t *in,
                         const char *path, json_t *out)
{
        char inner[PATH_SIZE];
        const char *key;
        json_t *value;

        if (!json_is_object(in))
                return mesh_fail(d->error, "'%s' expected a map, got '%s'", path,
                                 shape_go_type(in));
        json_object_foreach((json_t *)in, key, value)
        {
                snprintf(inner, sizeof(inner), "%.120s[%.70s]", path, key);
                if (json_object_set_new(out, key, decode_item(d, field, value, inner)) < 0)
                        return false;
        }
        return true;
}

// Repeated blocks of HCL are parts of one map.
static json_t *decode_map(struct decoder *d, const struct shape_field *field, const json_t *in,
                          const char *path)
{
        json_t *out = json_object();
        const json_t *part;

        for (size_t i = 0; (part = item_at(in, i)) != NULL; i++) {
                if (!decode_pairs(d, field, part, path, out)) {
                        json_decref(out);
                        return NULL;
                }
        }
        return out;
}

static void note_unknown(struct decoder *d, const char *key, const char *path)
{
        static const char suffix[] = "namespace";
        size_t len = strlen(key), suffix_len = sizeof(suffix) - 1;
        bool is_namespace = len >= suffix_len && text_equal_fold(key + len - suffix_len, suffix);

        if (d->source == SHAPE_FROM_USER)
                mesh_add_fault(&d->unknown, "invalid config key \"%s\"%s", path,
                               is_namespace ? ", namespaces are a consul enterprise feature" : "");
        else if (d->source == SHAPE_FROM_BODY && d->unknown.text[0] == '\0')
                mesh_fail(&d->unknown, "json: unknown field \"%s\"", key);
}

static bool decode_members(struct decoder *d, struct job job)
{
        char path[PATH_SIZE];
        const char *key;
        json_t *value, *out;

        json_object_foreach((json_t *)job.in, key, value)
        {
                const struct shape_field *field = job.shape;

                while (field->name != NULL && !is_key_of(key, field->name) &&
                       !is_key_of(key, field->alias))
                        field++;
                snprintf(path, sizeof(path), "%.120s%s%.70s", job.path,
                         *job.path != '\0' ? "." : "", field->name != NULL ? field->name : key);
                if (field->name == NULL)
                        note_unknown(d, key, path);
                if (field->name == NULL || json_is_null(value) || (field->flags & SHAPE_IGNORED))
                        continue;
                if (field->flags & SHAPE_LIST)
                        out = decode_list(d, field, value, path);
                else if (field->flags & SHAPE_MAP)
                        out = decode_map(d, field, value, path);
                else
                        out = decode_item(d, field, value, path);
                if (json_object_set_new(job.out, field->name, out) < 0)
                        return false;
        }
        return true;
}

static void drop_zeroes(const struct job *job)
{
        for (const struct shape_field *field = job->shape; field->name != NULL; field++) {
                // The API tells an empty list or map from none, which it shows as null.
                bool keeps_zero =
                    (field->flags & SHAPE_OPTIONAL) ||
                    ((field->flags & SHAPE_SHOWN) && (field->flags & (SHAPE_LIST | SHAPE_MAP)));

                if (keeps_zero || !mesh_is_zero(json_object_get(job->out, field->name)))
                        continue;
                if (field->fallback != NULL)
                        mesh_put_text(job->out, field->name, field->fallback);
                else
                        json_object_del(job->out, field->name);
        }
}

json_t *shape_decode(const struct shape_field *shape, const json_t *in, enum shape_source source,
                     struct error *error)
{
        struct decoder d = {.source = source, .error = error};
        json_t *out = add_job(&d, shape, in, "");
        bool ok = out != NULL;

        for (size_t i = 0; ok && i < d.job_count; i++)
                ok = decode_members(&d, d.jobs[i]);
        // Inner objects first, as an outer one may become empty by them.
        for (size_t i = d.job_count; i-- > 0;) {
                drop_zeroes(&d.jobs[i]);
                json_decref(d.jobs[i].out);
        }
        free(d.jobs);
        arena_fini(&d.paths);
        mesh_sum_up(&d.unknown);
        if (ok && d.unknown.text[0] == '\0')
                return out;
        if (ok)
                *error = d.unknown;
        else
                mesh_fail_within(error, "1 error(s) decoding:\n\n* ");
        json_decref(out);
        return NULL;
}
