#ifndef LICTOR_AUTH_METHODS_JWT_CLAIMS_H
#define LICTOR_AUTH_METHODS_JWT_CLAIMS_H

/** The claims of a JWT whose signature holds, judged by the auth method's configuration. Pure. */

#include "control/state/acl/auth_methods/auth_type.h"

/**
 * Check issuer, times and audience, and map the claims to the attempt's fields.
 * @discovered  the keys come from OIDC discovery, whose rules for ID tokens apply.
 */
enum auth_step jwt_judge_claims(struct auth_attempt *attempt, const json_t *claims,
                                bool discovered);

#endif
