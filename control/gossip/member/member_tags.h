#ifndef CONTROL_GOSSIP_MEMBER_MEMBER_TAGS_H
#define CONTROL_GOSSIP_MEMBER_MEMBER_TAGS_H

/** The properties of agents in Serf's tags, as Consul 1.16 has them. Pure. */

#include "control/gossip/serf/tags.h"

#define MEMBER_TEXT_MAX 256u

enum member_role {
        MEMBER_STRANGER, /* speaks Serf, but is no agent: no role, or another */
        MEMBER_CLIENT,
        MEMBER_SERVER,
};

/* The revision in the build tag, which tells Lictor's agents from Consul's. */
#define MEMBER_BUILD_REVISION "lictor"

/* Texts are NUL-terminated, "" when the tag is missing. */
struct member_info {
        enum member_role role;
        char datacenter[MEMBER_TEXT_MAX];
        char segment[64];
        char node_id[37]; /* "" unless it is a UUID's text */
        char build[64];   /* "1.10.12:revision" */
        uint16_t port;    /* of a server; 0: missing or invalid */
        uint16_t wan_join_port;
        uint16_t grpc_port, grpc_tls_port; /* of a server; 0: closed */
        uint32_t expect;
        bool bootstrap;
        bool use_tls;
        bool acls;
        bool nonvoter;
        char raft_version[8];
        uint32_t command_version;      /* the newest command a server reads; 0: it does not say */
        uint64_t reconnect_timeout_ms; /* how long it is kept after it failed; 0: the default */
};

/** Append a member's tags as memberlist's meta. @wan  for the WAN pool. */
void member_tags_put(const struct member_info *info, bool wan, struct byte_buffer *out);

/** Read tags; damaged and overlong ones count as missing. */
void member_tags_get(struct pack_slice meta, struct member_info *out);

/** Whether a member is Lictor's, by its build tag; otherwise it is Consul's. */
bool member_is_ours(const struct member_info *info);

/** The version in a build tag, "1.10.12", without what follows. @out  size bytes. */
void member_build_version(const struct member_info *info, char *out, size_t size);

#endif
