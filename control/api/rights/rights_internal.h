#ifndef CONTROL_API_RIGHTS_RIGHTS_INTERNAL_H
#define CONTROL_API_RIGHTS_RIGHTS_INTERNAL_H

#include "control/api/rights/rights.h"

// Attached to every HTTP request when ACLs are on.
struct api_caller {
        struct acl_identity *identity; // acl_nobody() until the secret is resolved
        bool is_marked;                // the answer has the header about filtered results
        char secret[];
};

#endif
