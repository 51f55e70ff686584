#ifndef LICTOR_API_V1_AGENT_LISTING_H
#define LICTOR_API_V1_AGENT_LISTING_H

// Reads of many of this agent's own services and checks. Those have no snapshot, so references to
// their records are gathered, some in each turn, and the answer is written from these.

#include "control/api/request/read.h"

struct listed_rows {
        const struct record **records; // by ID
        size_t count, capacity;
};

// What api_writing.given is.
struct agent_listing {
        struct listed_rows services, checks;
        bool wants_text;
};

struct listing_query {
        struct api_query query; // is_own, and its release is agent_listing_release
        // Which rows are gathered, for the name at the path's end. NULL: none of that kind.
        bool (*takes_service)(const struct catalog_service *service, const char *name);
        bool (*takes_check)(const struct catalog_check *check, const char *name);
};

// Gather the rows, then answer.
void agent_listing_start(struct api *api, struct http_request *request,
                         const struct listing_query *query, bool wants_text);
void agent_listing_release(void *take_listing);

#endif
