// Lists and batches. They read the store alone, so that long ones can be made in a thread.
// A cluster may have a token for each of its pods, and parsing all takes long.
// Two arguments of Lictor's own avoid it: "Brief" asks for IDs and modify indexes only, and "Text"
// for the tokens as one JSON text, which is spliced from the stored ones.

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/byte_buffer.h"
#include "control/state/acl/methods/request_internal.h"
#include "control/state/acl/methods/templates.h"
#include "lictor/bytes.h"

#define LINK "{\"ID\":\"" // cannot be part of a JSON string

static const struct link_filter {
        const char *argument, *list, *member;
} filters[] = {
    {"Policy", "Policies", "ID"},
    {"Role", "Roles", "ID"},
    {"ServiceName", "ServiceIdentities", "ServiceName"},
};

struct listing {
        struct acl_request *request;
        const struct link_filter *filter; // or NULL
        const char *wanted; // by the filter; in lower case, as IDs and service names are stored
        const char *method;
        bool local, global, is_brief, as_text, hides_secrets;
        json_t *items;
        json_t *names[ACL_KIND_COUNT]; // of the policies and roles met so far, by ID; null: none
        struct byte_buffer text;
};

static void put(struct byte_buffer *out, const char *text)
{
        byte_buffer_append(out, text, strlen(text));
}

static const char *name_of(void *arg, enum acl_kind kind, const char *id)
{
        struct listing *l = arg;

        if (l->names[kind] == NULL)
                l->names[kind] = json_object();
        if (json_object_get(l->names[kind], id) == NULL) {
                const struct document_record *row =
                    store_document_get(l->request->store, acl_kinds[kind].document, id);
                json_t *value = row != NULL ? acl_parse(row) : NULL;

                json_object_set(l->names[kind], id,
                                value != NULL ? json_object_get(value, "Name") : json_null());
                json_decref(value);
        }
        return json_string_value(json_object_get(l->names[kind], id));
}

static void forget_names(struct listing *l)
{
        for (size_t i = 0; i < ARRAY_LEN(l->names); i++)
                json_decref(l->names[i]);
}

// The text of acl_show(). returns  false, with a part of it written, if a link is dead.
static bool splice(struct listing *l, const struct document_record *row, struct byte_buffer *out)
{
        const char *rest = row->document.json, *roles = strstr(rest, ",\"Roles\":["), *link;
        char id[UUID_SIZE], indexes[80];

        while ((link = strstr(rest, LINK)) != NULL) {
                const char *name;

                snprintf(id, sizeof(id), "%.36s", link + strlen(LINK));
                name = name_of(l, roles != NULL && link > roles ? ACL_ROLES : ACL_POLICIES, id);
                if (name == NULL || strpbrk(name, "\"\\") != NULL)
                        return false;
                link += strlen(LINK) + strlen(id);
                byte_buffer_append(out, rest, (size_t)(link - rest));
                put(out, "\",\"Name\":\"");
                put(out, name);
                rest = link;
        }
        if (*rest == '\0')
                return false;
        byte_buffer_append(out, rest, strlen(rest) - 1);
        snprintf(indexes, sizeof(indexes),
                 ",\"CreateIndex\":%" PRIu64 ",\"ModifyIndex\":%" PRIu64 "},",
                 row->head.create_index, row->head.modify_index);
        put(out, indexes);
        return true;
}

static int put_piece(const char *bytes, size_t length, void *out)
{
        byte_buffer_append(out, bytes, length);
        return 0;
}

static bool passes_filter(const struct listing *l, const json_t *value)
{
        const json_t *item;
        size_t i;

        if (l->filter == NULL || acl_list_find(json_object_get(value, l->filter->list),
                                               l->filter->member, l->wanted) != NULL)
                return true;
        json_array_foreach(json_object_get(value, "TemplatedPolicies"), i, item)
        {
                if (strcmp(json_text(item, "TemplateName"), "builtin/service") == 0 &&
                    strcmp(acl_template_variable(item), l->wanted) == 0)
                        return strcmp(l->filter->member, "ServiceName") == 0;
        }
        return false;
}

static void add_parsed(struct listing *l, const struct document_record *row)
{
        json_t *value = acl_show_row(row, name_of, l);

        json_object_del(value, "Rules");
        json_object_del(value, "Config");
        if (l->hides_secrets)
                acl_set_text(value, "SecretID", ACL_HIDDEN_SECRET);
        if (passes_filter(l, value)) {
                if (!l->as_text)
                        json_array_append(l->items, value);
                else if (json_dump_callback(value, put_piece, &l->text, JSON_COMPACT) == 0)
                        put(&l->text, ",");
        }
        json_decref(value);
}

// Most documents are not parsed for this: within a string the quotes would be escaped.
static bool is_listed(const struct listing *l, const struct document_record *row)
{
        const char *text = row->document.json;
        uint64_t expiry_ms;
        bool has_method;
        json_t *value;

        if (strstr(text, l->wanted) == NULL ||
            (l->local != l->global && l->local != (strstr(text, ",\"Local\":true") != NULL)))
                return false;
        if (*l->method == '\0' && strstr(text, "\"ExpirationTime\":") == NULL)
                return true;
        value = acl_parse(row);
        expiry_ms = acl_expiry_ms(value);
        has_method =
            *l->method == '\0' || text_equal_fold(l->method, json_text(value, "AuthMethod"));
        json_decref(value);
        return has_method && (expiry_ms == 0 || expiry_ms > acl_now_ms(l->request));
}

static void add(struct listing *l, const struct document_record *row)
{
        size_t before = l->text.len;

        if (!is_listed(l, row))
                return;
        if (l->is_brief) {
                json_array_append_new(l->items,
                                      json_pack("{sssI}", acl_kinds[l->request->method->kind].id,
                                                row->document.name, "ModifyIndex",
                                                (json_int_t)row->head.modify_index));
        } else if (!l->as_text || l->hides_secrets || l->filter != NULL ||
                   !splice(l, row, &l->text)) {
                l->text.len = before;
                add_parsed(l, row);
        }
}

static enum acl_outcome choose_filter(struct listing *l)
{
        struct acl_request *r = l->request;

        for (size_t i = 0; i < ARRAY_LEN(filters); i++) {
                const char *wanted = json_text(r->args, filters[i].argument);
                char *lower = arena_get(&r->arena, strlen(wanted) + 1);

                if (*wanted == '\0')
                        continue;
                if (l->filter != NULL || *l->method != '\0')
                        return acl_fail(r, "can only filter by one of policy, role, serviceName, "
                                           "or methodName at a time");
                text_put_lower((uint8_t *)lower, wanted);
                l->filter = &filters[i];
                l->wanted = lower;
        }
        return l->filter != NULL && strcmp(l->filter->member, "ID") == 0
                   ? acl_check_lookup(r, l->wanted)
                   : ACL_DONE;
}

enum acl_outcome acl_read_list(struct acl_request *r)
{
        enum acl_kind kind = r->method->kind;
        struct listing l = {
            .request = r,
            .wanted = "",
            .method = json_text(r->args, "AuthMethod"),
            .local = json_schema_bool(r->args, "IncludeLocal"),
            .global = json_schema_bool(r->args, "IncludeGlobal"),
            .is_brief = json_schema_bool(r->args, "Brief"),
            .as_text = kind == ACL_TOKENS && json_schema_bool(r->args, "Text"),
            .hides_secrets = acl_hides_secrets(r),
        };
        const struct document_record *row;
        struct store_iter it;
        json_t *answer;

        if (choose_filter(&l) != ACL_DONE)
                return ACL_FAILED;
        l.items = json_array();
        put(&l.text, "[");
        store_documents(r->store, acl_kinds[kind].document, &it);
        while ((row = store_next_document(&it)) != NULL)
                add(&l, row);
        forget_names(&l);
        l.text.len -= l.text.len > 1; // the last comma
        put(&l.text, "]");
        answer =
            json_pack("{soso}", acl_kinds[kind].many, l.items, "Text",
                      json_stringn_nocheck((const char *)l.text.bytes, l.as_text ? l.text.len : 0));
        byte_buffer_fini(&l.text);
        return acl_answer(r, answer);
}

enum acl_outcome acl_read_batch(struct acl_request *r)
{
        const struct acl_kind_info *info = &acl_kinds[r->method->kind];
        const json_t *ids = json_object_get(r->args, info->ids_arg);
        struct listing l = {.request = r, .hides_secrets = acl_hides_secrets(r)};
        json_t *values = json_array(), *seen = json_object();

        for (size_t i = 0; i < json_array_size(ids); i++) {
                const char *id = json_string_value(json_array_get(ids, i));
                const struct document_record *row =
                    id != NULL ? store_document_get(r->store, info->document, id) : NULL;
                json_t *value;

                if (!work_meter_add(store_meter(r->store),
                                    1 + (row != NULL ? strlen(row->document.json) / 1024 : 0)))
                        break;
                if (row == NULL || json_object_get(seen, row->document.name) != NULL)
                        continue;
                json_object_set_new(seen, row->document.name, json_true());
                value = acl_show_row(row, name_of, &l);
                if (l.hides_secrets)
                        acl_set_text(value, "SecretID", ACL_HIDDEN_SECRET);
                json_array_append_new(values, value);
        }
        json_decref(seen);
        forget_names(&l);
        return acl_answer(r, json_pack("{sosb}", info->many, values, "Redacted", l.hides_secrets));
}
