#ifndef LICTOR_REQUEST_FROM_COPY_H
#define LICTOR_REQUEST_FROM_COPY_H

// Reads of the catalog and of health that a client answers from a copy (agent/copies.h). Before its
// handler runs, and again before a read that has blocked is answered, the copy must be proven to
// give what a server would. Otherwise the request goes to a server, with what is left of its wait.

#include <stdbool.h>
#include <stdint.h>

struct api;
struct blocking_query;
struct http_request;
struct store;

// On a client: take a request of this datacenter. returns  false when it is one for a server.
bool api_try_copy(struct api *api, struct http_request *request);

// These take any request.

// The store that its handler reads.
struct store *api_store_of(const struct api *api, const struct http_request *request);
// Its read has begun to block.
void api_copy_note_blocking(struct http_request *request, struct blocking_query *query);
// api_readmit() and api_readmit_cancel() for a read. With false it may have been passed on.
void api_copy_readmit(struct http_request *request, void (*done)(void *arg, bool is_admitted),
                      void *arg);
void api_copy_readmit_cancel(struct http_request *request);

// What the headers of an answer say of its copy.
struct api_copy_facts {
        bool known_leader;
        bool hides_rows; // which the caller may not read either
        bool is_cut_off; // from the servers
        uint64_t age_ms;
};

// returns  NULL unless it is answered from one.
const struct api_copy_facts *api_copy_facts_of(const struct http_request *request);

#endif
