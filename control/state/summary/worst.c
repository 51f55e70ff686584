// Which check explains a row, and its brief form.

#include <string.h>

#include "control/state/summary/summary_internal.h"

#define LINE_BYTES_MAX 160u

enum store_health summary_health(const struct check_record *check)
{
        enum store_health health =
            check != NULL ? store_health_of(check->check.status) : STORE_PASSING;

        return health == STORE_HEALTH_OTHER ? STORE_WARNING : health;
}

const char *summary_status(const struct check_record *check)
{
        enum store_health health = summary_health(check);

        if (health == STORE_PASSING)
                return "passing";
        return health == STORE_CRITICAL ? "critical" : "warning";
}

static bool is_own(enum summary_kind kind, const struct check_record *check)
{
        return (*check->check.service_id == '\0') == (kind == SUMMARY_NODES);
}

const struct check_record *summary_worse(enum summary_kind kind, const struct check_record *a,
                                         const struct check_record *b)
{
        if (a == NULL || b == NULL)
                return a != NULL ? a : b;
        if (summary_health(a) != summary_health(b))
                return summary_health(a) > summary_health(b) ? a : b;
        if (is_own(kind, a) != is_own(kind, b))
                return is_own(kind, a) ? a : b;
        return a->since_ms <= b->since_ms ? a : b;
}

const struct check_record *summary_worst(const struct store *store, const char *node,
                                         const char *service_id)
{
        const struct check_record *check, *worst = NULL;
        struct store_iter it;

        store_checks_of_instance(store, node, service_id, &it);
        while ((check = store_next_check(&it)) != NULL) {
                if (summary_health(check) != STORE_PASSING)
                        worst = summary_worse(SUMMARY_SERVICES, worst, check);
        }
        return worst;
}

static void write_first_line(struct json_writer *w, const char *text)
{
        size_t len;

        text += strspn(text, " \t\r\n");
        len = strcspn(text, "\r\n");
        if (len > LINE_BYTES_MAX) {
                // Cut between two UTF-8 characters.
                len = LINE_BYTES_MAX;
                while (len > 0 && (text[len] & 0xc0) == 0x80)
                        len--;
        }
        json_writer_string_len(w, text, len);
}

void summary_write_brief_check(struct json_writer *w, const struct check_record *record)
{
        const struct catalog_check *check = &record->check;

        json_writer_begin_object(w);
        json_writer_put_string(w, "Status", summary_status(record));
        json_writer_put_string(w, "CheckID", check->id);
        json_writer_put_string(w, "Name", check->name);
        json_writer_key(w, "Output");
        // Maintenance has its reason in the notes.
        write_first_line(w, *check->output != '\0' ? check->output : check->notes);
        json_writer_put_string(w, "Node", check->node);
        summary_put_text(w, "Service", check->service_name);
        summary_put_count(w, "Since", record->since_ms);
        json_writer_end_object(w);
}
