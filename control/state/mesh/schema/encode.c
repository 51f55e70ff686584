#include <math.h>
#include <stdlib.h>

#include "control/base/bytes/memory.h"
#include "control/base/text/base64.h"
#include "control/base/text/duration.h"
#include "control/state/mesh/schema/schema_internal.h"

// An object whose members are yet to be written.
struct job {
        const struct shape_field *shape;
        const json_t *in;
        json_t *out; // a reference
};

struct encoder {
        bool for_wire;
        struct job *jobs;
        size_t job_count, job_capacity;
};

static json_t *add_job(struct encoder *e, const struct shape_field *shape, const json_t *in)
{
        json_t *out = json_object();

        ARRAY_RESERVE(e->jobs, e->job_count, e->job_capacity);
        e->jobs[e->job_count++] = (struct job){shape, in, json_incref(out)};
        return out;
}

static json_t *binary_bytes(const json_t *in)
{
        uint8_t *bytes = memory_get(json_string_length(in));
        size_t bad_at;
        long len = base64_decode(json_string_value(in), json_string_length(in), bytes, &bad_at);
        json_t *out = json_stringn_nocheck((const char *)bytes, len > 0 ? (size_t)len : 0);

        free(bytes);
        return out;
}

static json_t *encode_item(struct encoder *e, const struct shape_field *field, json_t *in)
{
        char text[DURATION_TEXT_MAX];

        if (field->type == SHAPE_OBJECT)
                return add_job(e, field->shape, in);
        if (e->for_wire && field->type == SHAPE_TIME)
                return shape_binary_time(in);
        if (e->for_wire && field->type == SHAPE_BYTES)
                return binary_bytes(in);
        if (!e->for_wire && (field->flags & SHAPE_AS_TEXT))
                return json_string(duration_format(json_integer_value(in), text));
        // Weights have two decimals, which the single precision of Consul's wire blurs.
        if (field->type == SHAPE_FLOAT)
                return json_real(round(json_number_value(in) * 100) / 100);
        return json_incref(in);
}

static json_t *encode_member(struct encoder *e, const struct shape_field *field, json_t *in)
{
        json_t *out, *item;
        const char *key;

        if (field->flags & SHAPE_LIST) {
                out = json_array();
                for (size_t i = 0; (item = json_array_get(in, i)) != NULL; i++)
                        json_array_append_new(out, encode_item(e, field, item));
        } else if (field->flags & SHAPE_MAP) {
                out = json_object();
                json_object_foreach(in, key, item)
                {
                        json_object_set_new(out, key, encode_item(e, field, item));
                }
        } else {
                out = encode_item(e, field, in);
        }
        return out;
}

static json_t *zero_of(struct encoder *e, const struct shape_field *field)
{
        if (field->flags & (SHAPE_LIST | SHAPE_MAP | SHAPE_OPTIONAL))
                return json_null();
        if (field->type == SHAPE_OBJECT)
                return add_job(e, field->shape, NULL);
        if (field->type == SHAPE_TEXT)
                return json_string("");
        return field->type == SHAPE_BOOL ? json_false() : json_integer(0);
}

static json_t *encode(const struct shape_field *shape, const json_t *sparse, bool for_wire)
{
        struct encoder e = {.for_wire = for_wire};
        json_t *out = add_job(&e, shape, sparse);

        for (size_t i = 0; i < e.job_count; i++) {
                const struct job job = e.jobs[i];

                for (const struct shape_field *field = job.shape; field->name != NULL; field++) {
                        json_t *in = json_object_get(job.in, field->name);

                        if (in != NULL)
                                json_object_set_new(job.out, field->name,
                                                    encode_member(&e, field, in));
                        else if (!for_wire && (field->flags & SHAPE_SHOWN))
                                json_object_set_new(job.out, field->name, zero_of(&e, field));
                }
                json_decref(job.out);
        }
        free(e.jobs);
        return out;
}

json_t *shape_show(const struct shape_field *shape, const json_t *sparse)
{
        return encode(shape, sparse, false);
}

json_t *shape_to_wire(const struct shape_field *shape, const json_t *sparse)
{
        return encode(shape, sparse, true);
}
