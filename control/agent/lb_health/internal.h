#ifndef LICTOR_LB_HEALTH_INTERNAL_H
#define LICTOR_LB_HEALTH_INTERNAL_H

/* The parts of health_answers.h. Each begins zeroed, and its memory outlives its closed handles. */

#include <sys/queue.h>

#include "control/agent/agent.h"
#include "control/agent/lb_health/health_answers.h"
#include "control/wire/socket/listener.h"
#include "dataplane/bfd/speaker.h"
#include "dataplane/packet/announce_timer.h"

#define HEALTH_CACHE_SETS 1024u
#define HEALTH_CACHE_WAYS 4u

/* Keeps a source's drained names equal to the keys below lictor/drain/, and makes it ready. */
struct drain_keys {
        struct agent *agent;
        struct health_source *source;
        uv_timer_t timer;
        struct watch watch;    /* on a server */
        struct http_call *ask; /* on a client, as the rest */
        uint64_t index;
        bool is_failing;
};

void drain_keys_start(struct drain_keys *keys, struct agent *agent, struct health_source *source);
/** The keys as ?keys lists them. */
json_t *drain_keys_list(const struct drain_keys *keys);
void drain_keys_set(struct drain_keys *keys, const json_t *list);
void drain_keys_freeze(struct drain_keys *keys);
void drain_keys_stop(struct drain_keys *keys);

/* The kernel's sockets of ports.health. */
struct health_listener {
        const struct health_source *source;
        struct listener *sockets;
        uv_timer_t timer;
        TAILQ_HEAD(connection_queue, health_connection) connections; /* the oldest first */
        size_t connection_count;
        struct health_view *cache[HEALTH_CACHE_SETS][HEALTH_CACHE_WAYS]; /* the latest used first */
        struct health_listener_stats stats;
};

/** To be stopped even after a failure. returns  0, or a negative errno with the error written. */
int health_listener_start(struct health_listener *listener, struct agent *agent,
                          const struct health_source *source, char *error, size_t error_size);
void health_listener_stop(struct health_listener *listener);

/* Keeps the lcores' table in step with dataplane.reflect and with the health of its services. */
struct bound_addresses {
        struct agent *agent;
        struct reflector *reflector; /* NULL until an address is bound */
        struct reflect_table *table; /* the reflector's */
        struct health_view **views;  /* one for each binding */
        size_t count;
        size_t next;   /* the view to read next */
        size_t unread; /* views left in the present pass */
        uv_timer_t timer;
        struct announce_timer presences[RUNTIME_PORT_MAX];
};

/** Also makes itself the source's `changed`, until it stops. */
void bound_addresses_start(struct bound_addresses *bound, struct agent *agent,
                           struct health_source *source);
/** Bind what the agent's settings say. returns  0, or a negative errno with nothing changed. */
int bound_addresses_configure(struct bound_addresses *bound, const struct health_source *source);
void bound_addresses_stop(struct bound_addresses *bound, struct health_source *source);

/* Why a BFD session is held Down. */
enum bfd_hold {
        BFD_HOLD_NONE,
        BFD_HOLD_LEAVING,
        BFD_HOLD_REOPENING,
        BFD_HOLD_MAINTENANCE,
        BFD_HOLD_DRAINED,
        BFD_HOLD_UNREADY,
        BFD_HOLD_STALE,
        BFD_HOLD_UNHEALTHY,
};

/* A BFD session's service, and what the log has last told of the session. */
struct bfd_binding {
        struct health_view *service; /* NULL: none */
        uint32_t discriminator;
        enum bfd_hold hold;
        bool is_up;
        uint64_t falls;
};

/* Keeps the speaker's sessions in step with dataplane.bfd and with the agent's health. */
struct bfd_sessions {
        struct agent *agent;
        const struct health_source *source;
        struct bfd_speaker *speaker; /* NULL until a session is configured */
        struct bfd_binding bindings[BFD_SESSION_MAX];
        size_t count;
        uv_timer_t timer;
        bool is_in_maintenance, is_stale;
        enum bfd_hold withdrawal; /* of all sessions */
        uint64_t withdrawn_ms;
        uint64_t routed_ms; /* when a router may last have had a session up; 0: never */
};

void bfd_sessions_start(struct bfd_sessions *sessions, struct agent *agent,
                        const struct health_source *source);
/** Run what the settings say. returns  0, or a negative errno with the error and nothing changed.
 */
int bfd_sessions_configure(struct bfd_sessions *sessions, char *error, size_t error_size);
void bfd_sessions_stop(struct bfd_sessions *sessions);

struct health_answers {
        struct health_source source;
        struct drain_keys drain_keys;
        struct bound_addresses bound;
        struct bfd_sessions bfd;
        struct health_listener listener;
};

#endif
