#ifndef LICTOR_AUTH_METHODS_AWS_H
#define LICTOR_AUTH_METHODS_AWS_H

/** The formats of the auth method `aws-iam`: signed requests, ARNs, and STS's response. Pure. */

#include "control/state/acl/auth_methods/auth_type.h"
#include "control/state/acl/auth_methods/aws_xml.h"

#define AWS_SERVER_ID_HEADER "X-Consul-IAM-ServerID"
#define AWS_ENTITY_HEADER    "X-Consul-IAM-GetEntity-" /* Method, URL, Headers, Body */

/**
 * Unpack and vet the requests that the caller has signed: sts:GetCallerIdentity, and with
 * EnableIAMEntityDetails iam:GetRole or iam:GetUser.
 * returns  a new array of them in the form of auth_attempt.request, or NULL and @error.
 */
json_t *aws_requests_of(const json_t *config, const char *bearer, struct error *error);

struct aws_principal {
        char partition[32], account[32];
        char name[256]; /* without path and session */
        bool is_user;   /* otherwise a role */
};

/** Read the ARN of a user, role or assumed role. returns  whether it is one. */
bool aws_principal_parse(const char *arn, struct aws_principal *out);

/** The result in a response to sts:GetCallerIdentity, with Arn and UserId; NULL without one. */
const struct aws_element *aws_caller_identity(const char *xml, struct arena *arena);

#endif
