#include <netinet/in.h>
#include <string.h>
#include <strings.h>

#include "control/agent/limits/request_limits.h"
#include "control/api/request/acl/acl_internal.h"
#include "control/api/request/context.h"
#include "control/state/acl/visible.h"
#include "control/wire/http/http.h"

#define BEARER "Bearer "

bool api_is_from_loopback(const struct http_request *request)
{
        const struct sockaddr *peer = http_request_peer(request);
        const struct in6_addr *v6;

        if (peer == NULL)
                return false;
        if (peer->sa_family == AF_INET)
                return ntohl(((const struct sockaddr_in *)peer)->sin_addr.s_addr) >> 24 ==
                       IN_LOOPBACKNET;
        if (peer->sa_family != AF_INET6)
                return peer->sa_family == AF_UNIX;
        v6 = &((const struct sockaddr_in6 *)peer)->sin6_addr;
        return IN6_IS_ADDR_LOOPBACK(v6) ||
               (IN6_IS_ADDR_V4MAPPED(v6) && v6->s6_addr[12] == IN_LOOPBACKNET);
}

const char *api_sent_secret(const struct http_request *request)
{
        const char *secret = http_request_param(request, "token");

        if (secret == NULL || *secret == '\0')
                secret = http_request_header(request, "X-Consul-Token");
        if (secret != NULL && *secret != '\0')
                return secret;
        secret = http_request_header(request, "Authorization");
        if (secret == NULL || strncasecmp(secret, BEARER, strlen(BEARER)) != 0)
                return "";
        secret += strlen(BEARER);
        return secret + strspn(secret, " ");
}

const char *api_secret(const struct api *api, const struct http_request *request)
{
        const struct api_caller *caller = api_caller_of(request);
        const char *secret;

        if (caller != NULL)
                return caller->secret;
        secret = api_sent_secret(request);
        // The default token is for this agent's own clients, never for what others pass on.
        if (*secret != '\0' || http_request_origin(request) != NULL ||
            http_request_hops(request) > 0)
                return secret;
        return acl_own_secret(api->agent, OWN_TOKEN_DEFAULT);
}

const struct acl_identity *api_identity(const struct http_request *request)
{
        const struct api_caller *caller = api_caller_of(request);

        return caller != NULL ? caller->identity : NULL;
}

void api_reply_error(struct http_request *request, const struct error *error)
{
        http_reply_text(request, error_http_status(error), "%s", error->text);
}

bool api_require(struct http_request *request, enum acl_resource resource, enum acl_access access,
                 const char *name)
{
        struct error error;

        if (acl_require(api_identity(request), resource, access, name, &error))
                return true;
        api_reply_error(request, &error);
        return false;
}

void api_mark_filtered(struct http_request *request)
{
        struct api_caller *caller = api_caller_of(request);

        // Without a token, the header would reveal that something hidden exists.
        if (caller == NULL || caller->is_marked || caller->is_anonymous)
                return;
        caller->is_marked = true;
        http_reply_header(request, "X-Consul-Results-Filtered-By-ACLs", "true");
}

bool api_may_list(struct http_request *request, enum acl_resource resource, const char *name)
{
        if (acl_allows(api_identity(request), resource, ACL_READ, name))
                return true;
        api_mark_filtered(request);
        return false;
}

bool api_sees(struct http_request *request, const struct record *record)
{
        const struct api_caller *caller = api_caller_of(request);

        if (caller == NULL || acl_sees(caller->identity, record))
                return true;
        api_mark_filtered(request);
        return false;
}

bool api_is_barred(const struct http_request *request, enum acl_resource resource)
{
        return !acl_allows_any(api_identity(request), resource, ACL_READ);
}

bool api_list_is_settled(const struct http_request *request, bool is_barred)
{
        const struct api_caller *caller = api_caller_of(request);

        return is_barred && (caller->is_marked || caller->is_anonymous);
}

bool api_is_marked_filtered(const struct http_request *request)
{
        const struct api_caller *caller = api_caller_of(request);

        return caller != NULL && caller->is_marked;
}
