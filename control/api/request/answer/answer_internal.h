#ifndef LICTOR_REQUEST_ANSWER_INTERNAL_H
#define LICTOR_REQUEST_ANSWER_INTERNAL_H

#include "control/api/request/read.h"
#include "control/api/request/service_counts.h"

// An answer by HTTP.
struct api_answer {
        struct shared_answer shared;
        struct api_outcome outcome;
        struct http_body *body;    // NULL: it has none
        struct http_answer *whole; // with its head, for api_answer_recall(); or NULL
        struct service_tally tally;
        struct answer_job *job; // that makes it or streams it; or NULL
};

// --- answer.c

struct api_answer *api_answer_create(void);
// Take the outcome and the body of a writing. returns  the body's length.
size_t api_answer_take(struct api_answer *answer, struct api_writing *writing);
// Add the headers of an outcome. returns  false when api_query.head has taken the request over.
bool api_answer_head(const struct api_read *read, const struct api_outcome *outcome,
                     struct service_tally *tally);
void api_answer_send(const struct api_read *read, struct api_answer *answer);

// --- answer_job.c

// Have a thread make an answer. It takes the read's filter and what the read was given.
void answer_job_start(struct api_answer *answer, struct api_read *read,
                      const struct api_writing *writing);
// Have a copy of the read wait for that answer.
void answer_job_join(struct api_answer *answer, const struct api_read *read);
void answer_job_abandon(struct shared_answer *answer);
void answer_job_destroy(struct answer_job *take_job);

#endif
