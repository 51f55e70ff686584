#include <errno.h>
#include <string.h>
#include <strings.h>

#include "control/cluster/ca/ca_internal.h"

int ca_requested_identity(const json_t *names, struct spiffe_id *out, struct error *error)
{
        const json_t *uris = json_object_get(names, "URIs");
        const char *uri = json_string_value(json_array_get(uris, 0));

        *out = (struct spiffe_id){0};
        if (json_array_size(uris) != 1)
                return error_format(error, "CSR SAN contains an invalid number of URIs: %zu",
                                    json_array_size(uris));
        if (json_array_size(json_object_get(names, "Emails")) > 0)
                return error_format(error, "CSR SAN does not allow specifying email addresses");
        if (strncmp(uri, "spiffe:", 7) != 0)
                return error_format(error, "SPIFFE ID must have 'spiffe' scheme");
        if (!spiffe_parse(uri, out))
                return error_format(error, "SPIFFE ID is not in the expected format: %.300s", uri);
        if (strcmp(out->partition, "default") != 0 || strcmp(out->name_space, "default") != 0)
                return error_format(error,
                                    "Namespaces and partitions are a Consul Enterprise feature");
        return 0;
}

// Whether a DNS name matches server.DC.DOMAIN. Agents with automatic certificates trust this
// authority for RPC, so the holder of such a leaf would pass for a server.
static bool names_a_server(const char *name, const char *domain)
{
        size_t first = strcspn(name, "."), len = strlen(domain);
        const char *rest = name[first] == '.' ? strchr(name + first + 1, '.') : NULL;

        if (len > 0 && domain[len - 1] == '.')
                len--;
        if (rest == NULL || strncasecmp(rest + 1, domain, len) != 0 ||
            rest[1 + len + strspn(rest + 1 + len, ".")] != '\0')
                return false;
        if (memchr(name, '*', first) != NULL)
                return strncasecmp(name + first, ".ingress.", 9) != 0;
        return strncasecmp(name, "server.", 7) == 0;
}

static int check_leaf(const struct spiffe_id *id, const char *trust_domain,
                      const struct ca_request *request, struct error *error)
{
        const json_t *name;
        size_t i;

        if (id->kind == SPIFFE_AUTHORITY)
                return error_format(
                    error, "SPIFFE ID in CSR must be a service, mesh-gateway, or agent ID");
        if (strcmp(id->datacenter, request->datacenter) != 0)
                return error_format(error,
                                    "SPIFFE ID in CSR from a different datacenter: %s, we are %s",
                                    id->datacenter, request->datacenter);
        // A new agent cannot know the trust domain yet.
        if (id->kind != SPIFFE_AGENT && strcasecmp(id->host, trust_domain) != 0)
                return error_format(error,
                                    "SPIFFE ID in CSR from a different trust domain: %s, we are %s",
                                    id->host, trust_domain);
        json_array_foreach(json_object_get(request->names, "DNSNames"), i, name)
        {
                if (names_a_server(json_string_value(name), request->domain))
                        return error_format(error,
                                            "CSR SAN does not allow the name of a server: %.200s",
                                            json_string_value(name));
        }
        return 0;
}

// Completes an order with the issuer and the period, and signs.
static json_t *issue(const json_t *state, struct pki_order *order, int64_t now_s,
                     struct error *error)
{
        struct ca_settings settings;
        struct pki_facts issuer;

        order->issuer = json_text(state, "SigningCert");
        order->issuer_key = json_text(state, "SigningKey");
        if (ca_settings_of(state, &settings, error) < 0)
                return NULL;
        if (pki_inspect(order->issuer, &issuer) && issuer.not_after_s <= now_s) {
                error_format(error, "the CA's signing certificate has expired");
                return NULL;
        }
        order->not_before_s = now_s - CA_BACKDATED_S;
        order->not_after_s =
            order->not_before_s +
            (order->role == PKI_LEAF ? settings.leaf_ttl_s : settings.intermediate_ttl_s);
        return pki_issue(order, error);
}

// Appends the way to the roots, nearest first. Some verifiers refuse a chain with an expired link
// that they do not need, so a cross-signed root is left out when it would expire before the leaf.
static int append_chain(const json_t *state, json_t *leaf, int64_t not_after_s)
{
        const json_t *chain = json_object_get(ca_active_root(state), "IntermediateCerts");
        int ret = 0;

        for (size_t i = json_array_size(chain); ret == 0 && i-- > 0;) {
                const json_t *link = json_array_get(chain, i);
                struct pki_facts facts;

                if (json_is_string(link) && pki_inspect(json_string_value(link), &facts) &&
                    (facts.not_after_s >= not_after_s ||
                     json_equal(link, json_object_get(state, "SigningCert"))))
                        ret = ca_append_pem(leaf, json_string_value(link));
        }
        return ret;
}

static json_t *describe_leaf(const json_t *state, json_t *leaf, const struct spiffe_id *id,
                             const char *uri)
{
        static const struct {
                const char *name, *uri;
        } members[] = {[SPIFFE_SERVICE] = {"Service", "ServiceURI"},
                       [SPIFFE_AGENT] = {"Agent", "AgentURI"},
                       [SPIFFE_SERVER] = {"Kind", "ServerURI"},
                       [SPIFFE_GATEWAY] = {"Kind", "KindURI"}};
        struct pki_facts facts;

        if (!pki_inspect(json_string_value(leaf), &facts) ||
            append_chain(state, leaf, facts.not_after_s) < 0)
                return NULL;
        return json_pack(
            "{ss sO ss ss}", "SerialNumber", facts.serial, "CertPEM", leaf, members[id->kind].name,
            id->kind == SPIFFE_GATEWAY ? "mesh-gateway" : id->name, members[id->kind].uri, uri);
}

json_t *ca_sign_leaf(const json_t *state, const struct ca_request *request, struct error *error)
{
        struct pki_order order = {.role = PKI_LEAF, .subject = request->csr};
        char domain[SPIFFE_PART_SIZE], uri[SPIFFE_URI_SIZE];
        json_t *names, *leaf, *issued;
        struct spiffe_id id;

        error_format(error, "SPIFFE ID in CSR cannot be encoded");
        if (ca_requested_identity(request->names, &id, error) < 0 ||
            check_leaf(&id, ca_trust_domain(state, domain), request, error) < 0 ||
            !spiffe_format(id.kind, domain, id.datacenter, id.name, uri))
                return NULL;
        order.names = names = json_pack("{s[s] sO* sO*}", "URIs", uri, "DNSNames",
                                        json_object_get(request->names, "DNSNames"), "IPAddresses",
                                        json_object_get(request->names, "IPAddresses"));
        leaf = issue(state, &order, request->now_s, error);
        issued = leaf != NULL ? describe_leaf(state, leaf, &id, uri) : NULL;
        json_decref(leaf);
        json_decref(names);
        return issued;
}

json_t *ca_sign_intermediate(const json_t *state, const struct ca_request *request,
                             struct error *error)
{
        char domain[SPIFFE_PART_SIZE], name[CA_COMMON_NAME_SIZE];
        struct pki_order order = {.role = PKI_INTERMEDIATE,
                                  .subject = request->csr,
                                  .common_name = ca_common_name(state, "sec", name)};
        json_t *names, *certificate;
        struct spiffe_id id;

        if (ca_requested_identity(request->names, &id, error) < 0)
                return NULL;
        ca_trust_domain(state, domain);
        if (id.kind != SPIFFE_AUTHORITY || strcasecmp(id.host, domain) != 0) {
                error_format(error, "incoming CSR domain \"%s\" is not valid for our domain \"%s\"",
                             id.host, domain);
                return NULL;
        }
        order.names = names = ca_own_names(state);
        certificate = issue(state, &order, request->now_s, error);
        json_decref(names);
        return certificate;
}
