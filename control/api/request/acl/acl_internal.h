#ifndef LICTOR_REQUEST_ACL_INTERNAL_H
#define LICTOR_REQUEST_ACL_INTERNAL_H

#include "control/agent/acl/caller.h"
#include "control/api/request/acl/require.h"

// Attached to every HTTP request when ACLs are on.
struct api_caller {
        struct api *api;
        struct acl_identity *identity; // acl_nobody() until the secret is resolved
        bool is_marked;                // the answer has the header about filtered results
        bool is_anonymous;
        bool has_assumed; // the secret is that of api_assume_token()
        char *secret;
        struct acl_lookup lookup;
        void (*done)(void *arg, bool is_admitted); // of api_readmit()
        void *arg;
};

#endif
