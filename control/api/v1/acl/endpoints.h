#ifndef LICTOR_V1_ACL_ENDPOINTS_H
#define LICTOR_V1_ACL_ENDPOINTS_H

// The handlers of /v1/acl/ and /v1/agent/token/, and of the methods ACL.* of Consul's RPC.

#include "control/api/v1/handlers.h"

struct consul_call;

// objects.c: read, write or delete by the request's method; lists; reads by name.
api_handler api_acl_object, api_acl_list, api_acl_by_name, api_acl_token_self;
// actions.c
api_handler api_acl_bootstrap, api_acl_login, api_acl_logout, api_acl_replication;
api_handler api_acl_authorize, api_acl_templates, api_agent_token;

/** Serve any method ACL.*, whichever datacenter it names. */
void consul_acl(struct consul_call *call);

#endif
