#ifndef LICTOR_REQUEST_WRITING_H
#define LICTOR_REQUEST_WRITING_H

// The writing of a read's body (api_query.write). It may run in any thread and more than once, and
// its walks may end early; so it uses nothing but this structure, and changes nothing else.

#include "control/api/reads/selection.h"
#include "control/api/request/render.h"

// What the answer's head says.
struct api_outcome {
        unsigned status;
        const char *content_type; // a literal
        bool has_failed;          // the body is an error's text, and the head says no more
        bool is_filtered;         // by ACLs
        bool is_empty;            // no row was selected
        unsigned detail;          // from the writer, for api_query.head
        uint64_t index;
};

struct api_writing {
        struct api_view view;
        struct read read;
        const void *given;      // api_read.given
        bool is_pretty, is_raw; // ?pretty, ?raw
        bool is_on_loop;
        struct selection found; // by the read's kind; notes what ACLs hide from other writers
        struct json_writer w;
        struct api_outcome outcome;
        // The outcome is final, so that a long body may be sent while it is written. For rows that
        // the kind selects it is from the start.
        bool is_settled;
};

// Count a row that no walk has, by its @len bytes. returns  false when the writer is to stop.
static inline bool api_writing_goes_on(const struct api_writing *writing, size_t len)
{
        return work_meter_add(store_meter(writing->view.store), 1 + len / 1024);
}

// Answer with bytes instead of what has been written; with an error's text.
void api_writing_put_bytes(struct api_writing *writing, const char *content_type, const void *bytes,
                           size_t len);
void api_writing_fail(struct api_writing *writing, unsigned status, const char *text);

// Select and write from the start. The caller frees writing->w.
void api_writing_run(struct api_writing *writing, void (*write)(struct api_writing *writing),
                     const struct store *store);
// Whether nothing that is still to be written can change the outcome.
bool api_writing_is_settled(const struct api_writing *writing);

#endif
