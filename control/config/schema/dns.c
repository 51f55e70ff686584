// The keys of dns_config.

#include "control/config/schema/macros.h"

static const struct schema_field soa_fields[] = {
    // The refresh interval. Default: `3600`.
    UINT("refresh", 32),
    // The retry interval. Default: `600`.
    UINT("retry", 32),
    // The expiry time. Default: `86400`.
    UINT("expire", 32),
    // The TTL of negative answers. Default: `0`.
    UINT("min_ttl", 32),
    END,
};

static const struct schema_field view_fields[] = {
    // The name by which zones refer to the view.
    TEXT("name"),
    // The prefixes of its clients; all views together have at most 65,536.
    TEXTS("subnets"),
    // Up to four tags. The first that a healthy instance has selects the instances.
    TEXTS("tags"),
    // Without such an instance the answer is NXDOMAIN, instead of all instances.
    FLAG("strict"),
    // The size of subsets in this view. Default: as `dns_config.subset`.
    NUMBER("subset"),
    END,
};

static const struct schema_field zone_fields[] = {
    // The apex, outside `domain` and `alt_domain`. A reverse zone hides the catalog's PTR records
    // in its range.
    TEXT("name"),
    // A master file.
    TEXT("file"),
    // Further lines of a master file.
    TEXTS("records"),
    // The services that may add names: exact names, `prefix*` or `*`. Default: nobody.
    TEXTS("services"),
    // Serves the zone only to the clients of this view.
    TEXT("view"),
    // `standard` (RFC 4592), or `longest_prefix` for number ranges. Default: `"standard"`.
    TEXT("wildcards"),
    // The TTL of registered records and of those without one. With `services` it also bounds
    // negative answers. Default: `"10s"`.
    DURATION("ttl"),
    // Only instances with one of these tags add names. Default: all.
    TEXTS("tags"),
    END,
};

const struct schema_field schema_dns[] = {
    // Answers from the agent's copy of the catalog without confirming it with the leader. Default:
    // `true`.
    FLAG("allow_stale"),
    // The most A or AAAA records in an answer, also over TCP; 0 is no limit. Default: `0`.
    NUMBER("a_record_limit"),
    // Writes names in answers without compression.
    FLAG("disable_compression"),
    // Sets the TC flag when a UDP answer leaves instances out, so that clients turn to TCP.
    FLAG("enable_truncate"),
    // A copy of the catalog that is older gives SERVFAIL. Default: `"87600h"`.
    DURATION("max_stale"),
    // The TTL of nodes' records. Default: `"0s"`.
    DURATION("node_ttl"),
    // Leaves out instances with a warning, too.
    FLAG("only_passing"),
    // The order in which `recursors` are tried: `sequential` or `random`. Default: `"sequential"`.
    TEXT("recursor_strategy"),
    // How long one recursor may take. Default: `"2s"`.
    DURATION("recursor_timeout"),
    // TTLs by a service's name, `prefix*` or `*`. The exact name wins, then the longest prefix.
    // Default: a TTL of 0.
    FIELD("service_ttl", DURATION, SCHEMA_MAP),
    // The most records in a UDP answer without EDNS, up to 8. Default: `3`.
    NUMBER("udp_answer_limit"),
    // Adds nodes' metadata as TXT records to the additional section. Default: `true`.
    FLAG("enable_additional_node_meta_txt"),
    // The times of the SOA record, in seconds.
    OBJECT("soa", soa_fields),
    // Caches the answers of prepared queries that have failed over.
    FLAG("use_cache"),
    // The age up to which those are used; 0 means the limit of 10 s. Default: `"0s"`.
    DURATION("cache_max_age"),
    FLAG("prefer_namespace"),
    // Up to 4,096 [views](../views.md).
    OBJECTS("views", view_fields),
    // Each client sees only so many instances of a service, at most 32; 0 shows all. Default: `0`.
    NUMBER("subset"),
    // Prefixes of resolvers whose client subnet option (RFC 7871) counts instead of their address.
    TEXTS("client_subnet_from"),
    // The text for `dig +nsid` (RFC 5001), up to 64 bytes.
    TEXT("nsid"),
    // Gives reasons to queries with EDNS (RFC 8914).
    FLAG("extended_errors"),
    // Further [zones](../zones.md).
    OBJECTS("zones", zone_fields),
    END,
};
