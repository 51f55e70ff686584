#ifndef CONTROL_API_RIGHTS_RIGHTS_INTERNAL_H
#define CONTROL_API_RIGHTS_RIGHTS_INTERNAL_H

#include "control/agent/rights/rights.h"
#include "control/api/rights/rights.h"

// Attached to every HTTP request when ACLs are on.
struct api_caller {
        struct api *api;
        struct acl_identity *identity; // acl_nobody() until the secret is resolved
        bool is_marked;                // the answer has the header about filtered results
        bool is_anonymous;
        bool has_assumed; // the secret is that of api_assume_token()
        char *secret;
        struct rights_lookup lookup;
        void (*done)(void *arg, bool is_admitted); // of api_readmit()
        void *arg;
};

#endif
