#ifndef LICTOR_REQUEST_ACL_INTERNAL_H
#define LICTOR_REQUEST_ACL_INTERNAL_H

#include "control/agent/acl/caller.h"
#include "control/api/request/acl/check_token.h"
#include "control/state/query/options.h"
#include "control/wire/http/http.h"

// Attached to every HTTP request. With ACLs off it has only the options.
struct api_caller {
        struct query_options options;
        void *option_lists;
        struct api *api;
        struct api_copy_slot copy_read; // at a client, unless a server is to answer
        struct acl_identity *identity;  // acl_nobody() until the secret is resolved
        bool is_marked;                 // the answer has the header about filtered results
        bool is_anonymous;
        bool has_assumed; // the secret is that of api_assume_token()
        char *secret;
        struct acl_lookup lookup;
        void (*done)(void *arg, bool is_admitted); // of api_readmit()
        void *arg;
};

// The caller whose token is checked; NULL with ACLs off.
static inline struct api_caller *api_caller_of(const struct http_request *request)
{
        struct api_caller *caller = http_request_attached(request);

        return caller != NULL && caller->secret != NULL ? caller : NULL;
}

#endif
