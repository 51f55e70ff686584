#include "control/api/request/answer/writing.h"

#include <stdio.h>
#include <string.h>

#include "control/wire/http/http.h"

void api_writing_put_bytes(struct api_writing *writing, const char *content_type, const void *bytes,
                           size_t len)
{
        json_writer_fini(&writing->w);
        json_writer_init(&writing->w, false);
        json_writer_raw(&writing->w, bytes, len);
        writing->outcome.content_type = content_type;
}

void api_writing_fail(struct api_writing *writing, unsigned status, const char *text)
{
        api_writing_put_bytes(writing, HTTP_TEXT, text, strlen(text));
        writing->outcome.status = status;
        writing->outcome.has_failed = true;
}

void api_writing_run(struct api_writing *writing, void (*write)(struct api_writing *writing),
                     const struct store *store)
{
        const struct read *read = &writing->read;
        struct api_outcome *outcome = &writing->outcome;

        writing->view.store = writing->read.store = store;
        outcome->status = 200;
        outcome->content_type = HTTP_JSON;
        json_writer_init(&writing->w, writing->is_pretty);
        read_select(read, &writing->found);
        writing->is_settled |= read->kind->select != NULL;
        outcome->is_empty = writing->found.count == 0;
        if (filter_failure(read->filter) == NULL && work_meter_add(store_meter(store), 0))
                write(writing);
        outcome->is_filtered |= writing->found.is_filtered;
        selection_fini(&writing->found);
        if (filter_failure(read->filter) != NULL) {
                char text[FILTER_ERROR_MAX];

                snprintf(text, sizeof(text), FILTER_FAILED_TEXT "%s", filter_failure(read->filter));
                api_writing_fail(writing, 500, text);
        } else if (writing->w.failed) {
                api_writing_fail(writing, 500, "out of memory");
        } else if (outcome->status != 404 || writing->w.len > 0) {
                json_writer_finish(&writing->w);
        }
}

bool api_writing_is_settled(const struct api_writing *writing)
{
        const struct acl_identity *identity = writing->read.identity;

        // Writers that select by themselves do so in the catalog.
        return writing->is_settled || writing->found.is_filtered || !writing->read.tells_filtered ||
               (acl_allows_all(identity, ACL_NODE, ACL_READ, "") &&
                acl_allows_all(identity, ACL_SERVICE, ACL_READ, ""));
}
