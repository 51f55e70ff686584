// The keys of ACLs, TLS and the mesh.

#include "control/config/schema/macros.h"

static const struct schema_field acl_token_fields[] = {
    TEXT("master"),
    // A secret that becomes a token with all rights, in place of `lictor acl bootstrap`. It is read
    // when a server becomes leader.
    TEXT("initial_management"),
    TEXT("agent_master"),
    // A secret for this agent's own endpoints that works while no server answers.
    TEXT("agent_recovery"),
    // The token with which a secondary datacenter copies from the primary.
    TEXT("replication"),
    // The token with which the agent registers its node. Default: the `default` token.
    TEXT("agent"),
    // The token of requests that bring none. Default: the anonymous token.
    TEXT("default"),
    // The token for services and checks in files that name none. Default: the `default` token.
    TEXT("config_file_service_registration"),
    // The token whose rights decide what DNS and the health port show. Default: the `default`
    // token.
    TEXT("dns"),
    OBJECTS("managed_service_provider", schema_provider_token),
    END,
};

static const struct schema_field initial_token_fields[] = {
    // The secret of a token for DNS, a random UUID.
    TEXT("dns"),
    // The secrets of the agents' tokens by node name; each gets that node's identity.
    TEXT_MAP("nodes"),
    END,
};

const struct schema_field schema_acl[] = {
    // Turns ACLs on.
    FLAG("enabled"),
    LATER("disabled_ttl", TEXT),
    // What holds for a token that no server can confirm: `allow`, `deny`, or its cached rights with
    // `extend-cache` and `async-cache`. Default: `"extend-cache"`.
    TEXT("down_policy"),
    // What holds where no rule matches: `allow` or `deny`. Default: `"allow"`.
    TEXT("default_policy"),
    // Listing keys needs the right `list` for their prefix.
    FLAG("enable_key_list_policy"),
    // Saves the tokens of `lictor acl set-agent-token` in `data_dir`.
    FLAG("enable_token_persistence"),
    // A secondary datacenter copies tokens as well, and can have local ones.
    FLAG("enable_token_replication"),
    // Tokens that the first leader creates together with `initial_management`. `lictor cluster
    // create` writes them.
    OBJECT("initial_tokens", initial_token_fields),
    // How long policies from Consul's servers are cached. Default: `"30s"`.
    DURATION("policy_ttl"),
    // How long roles from Consul's servers are cached. Default: `"30s"`.
    DURATION("role_ttl"),
    // How long tokens from Consul's servers are cached. Default: `"30s"`.
    DURATION("token_ttl"),
    FLAG("msp_disable_bootstrap"),
    // The secrets of [the agent's own tokens](../acl.md#the-agents-own-tokens).
    FIELD("tokens", OBJECT, 0, .fields = acl_token_fields, RELOADS(MEMBER(acl.tokens))),
    END,
};

static const struct schema_field tls_protocol_fields[] = {
    // A PEM file of the authorities that are trusted.
    TEXT("ca_file"),
    // A folder of authorities' certificates in PEM; it counts only without `ca_file`.
    TEXT("ca_path"),
    // The agent's certificate, in PEM.
    TEXT("cert_file"),
    // The key of the certificate in `cert_file`, in PEM.
    TEXT("key_file"),
    // The oldest version, from `TLSv1_0` to `TLSv1_3`. Default: `"TLSv1_2"`.
    TEXT("tls_min_version"),
    // The suites for versions below 1.3, by their IANA names, separated by commas. Default: all ten
    // that are supported.
    TEXT("tls_cipher_suites"),
    // Callers need a certificate, and the server port refuses plain text.
    FLAG("verify_incoming"),
    // Connections to servers use TLS. Only in `tls.defaults`, `tls.internal_rpc`, `tls.https`.
    FLAG("verify_outgoing"),
    // Servers need the name `server.DATACENTER.DOMAIN`, and with `verify_incoming` so does whoever
    // speaks Raft. Only in `tls.internal_rpc`.
    FLAG("verify_server_hostname"),
    // Serves gRPC with the certificate of `auto_encrypt` or `auto_config`. Only in `tls.grpc`.
    FLAG("use_auto_cert"),
    END,
};

const struct schema_field schema_tls[] = {
    // What the other three blocks leave out.
    OBJECT("defaults", tls_protocol_fields),
    // TLS on the server port. A key that is left out has its value in `tls.defaults`.
    OBJECT("internal_rpc", tls_protocol_fields),
    // TLS on `ports.https`. A key that is left out has its value in `tls.defaults`.
    OBJECT("https", tls_protocol_fields),
    // TLS on `ports.grpc_tls`. A key that is left out has its value in `tls.defaults`.
    OBJECT("grpc", tls_protocol_fields),
    END,
};

const struct schema_field schema_auto_encrypt[] = {
    // This client asks the servers for a certificate.
    FLAG("tls"),
    // Further DNS names for that certificate.
    TEXTS("dns_san"),
    // Further IP addresses for that certificate.
    TEXTS("ip_san"),
    // This server gives clients certificates. It needs one itself.
    FLAG("allow_tls"),
    END,
};

static const struct schema_field authorizer_fields[] = {
    // Filter expressions that the mapped claims must pass, in which `${node}` is the client's name.
    TEXTS("claim_assertions"),
    // No effect: a JWT can be used again until it expires.
    FLAG("allow_reuse"),
    // The signature algorithms that are accepted.
    TEXTS("jwt_supported_algs"),
    // The JWT's `aud` must have one of these.
    TEXTS("bound_audiences"),
    // Claims, and the names under which assertions see them below `value`.
    TEXT_MAP("claim_mappings"),
    // As `claim_mappings`, for claims that are lists, below `list`.
    TEXT_MAP("list_claim_mappings"),
    // An OpenID provider that names the keys.
    TEXT("oidc_discovery_url"),
    // The authority of that provider's HTTPS, in PEM. Default: the host's.
    TEXT("oidc_discovery_ca_cert"),
    // The URL of a set of keys.
    TEXT("jwks_url"),
    // The authority of that URL's HTTPS, in PEM. Default: the host's.
    TEXT("jwks_ca_cert"),
    // Public keys in PEM. Give either these or one of the URLs.
    TEXTS("jwt_validation_pub_keys"),
    // The JWT's `iss` must be this.
    TEXT("bound_issuer"),
    // The lifetime of a JWT that has no `exp`. Default: 150 s.
    TEXT("expiration_leeway"),
    // How long before its expiry a JWT without `nbf` and `iat` is valid. Default: 150 s.
    TEXT("not_before_leeway"),
    // The tolerance for all times in a JWT. Default: 60 s.
    TEXT("clock_skew_leeway"),
    END,
};

static const struct schema_field authorization_fields[] = {
    // This server configures clients that show a valid JWT.
    FLAG("enabled"),
    // How those JWTs are verified.
    OBJECT("static", authorizer_fields),
    END,
};

const struct schema_field schema_auto_config[] = {
    // This client asks the servers for its settings before it starts.
    FLAG("enabled"),
    // The JWT that it shows; `CONSUL_INTRO_TOKEN` wins.
    TEXT("intro_token"),
    // A file that holds that JWT.
    TEXT("intro_token_file"),
    // The servers to ask.
    TEXTS("server_addresses"),
    // Further DNS names for its certificate.
    TEXTS("dns_sans"),
    // Further IP addresses for its certificate.
    TEXTS("ip_sans"),
    // The servers' side of `auto_config`.
    OBJECT("authorization", authorization_fields),
    END,
};

const struct schema_field schema_connect[] = {
    // Turns the mesh on. Set expressly, it also makes the certificate authority at once. Default:
    // `true`.
    FLAG("enabled"),
    // The kind of certificate authority; only `consul`, the built-in one, issues certificates.
    // Default: `"consul"`.
    TEXT("ca_provider"),
    // The [settings](../mesh.md#the-certificate-authority) of a new authority, such as
    // `leaf_cert_ttl`.
    ANY_MAP("ca_config", 0),
    // No effect: Lictor has no gateways.
    FLAG("enable_mesh_gateway_wan_federation"),
    // The time over which leaves are renewed after a new root. It is meant for tests. Default: 10 s
    // at most.
    TEXT("test_ca_leaf_root_change_spread"),
    END,
};

const struct schema_field schema_config_entry[] = {
    // Entries that each new leader of the primary datacenter creates if they are missing.
    ANY_OBJECTS("bootstrap"),
    END,
};
