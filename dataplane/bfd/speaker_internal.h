#ifndef LICTOR_BFD_SPEAKER_INTERNAL_H
#define LICTOR_BFD_SPEAKER_INTERNAL_H

/*
 * A lane is a thread's part in BFD: an lcore's, or that of the sockets' thread. One lane owns each
 * session. RSS may deliver its packets to another, which makes every check and passes on only those
 * that are good: a flood of bad ones never reaches the owner.
 */

#include <pthread.h>
#include <stdatomic.h>

#include "dataplane/bfd/speaker.h"
#include "dataplane/port/handover/devices.h"
#include "dataplane/runtime/runtime.h"
#include "dataplane/table/svc_reader.h"
#include "dataplane/worker/handler.h"

/* RFC 5881 4 and 5. The traffic class is that of network control, CS6. */
#define BFD_HOP_LIMIT         255u
#define BFD_TRAFFIC_CLASS     0xc0u
#define BFD_SOURCE_PORT_FIRST 49152u
#define BFD_SOURCE_PORT_COUNT 16384u

#define BFD_INBOX_SIZE 8u

struct bfd_delivery {
        struct bfd_packet packet;
        uint64_t mac; /* its sender's, in the first six bytes; 0 on sockets */
};

/* A session. It outlives the tables that name it. */
struct bfd_peer {
        /* Constant once it is published. */
        struct frame_link link;
        char interface[IF_NAMESIZE];
        uint32_t scope; /* its index, or 0 */
        uint32_t discriminator;
        uint16_t source_port;
        uint8_t port_index;
        int listener, sender; /* -1 on lcores; peers with one local address share the listener */
        struct bfd_lane *owner;
        const struct worker_unit *unit; /* the owner's way to the port */

        atomic_uchar hold;    /* the control thread writes it */
        _Atomic uint64_t mac; /* the router's; 0: unknown */

        /* From other lanes to the owner. Whoever finds another one posting drops its packet. */
        atomic_bool is_posting;
        atomic_uint posted, taken;
        struct bfd_delivery inbox[BFD_INBOX_SIZE];

        /* The owner writes these, and others read them. */
        _Alignas(LICTOR_CACHE_LINE) struct bfd_status status;
        struct bfd_window window;
        uint64_t falls, sent, detection_us;

        /* The owner's alone. */
        _Alignas(LICTOR_CACHE_LINE) struct bfd_session session;
        uint64_t overloads;    /* of all lanes, when the detection time began */
        uint64_t retry_us;     /* after a packet could not be sent */
        uint64_t solicit_us;   /* when the router's MAC may be asked for again */
        uint32_t socket_drops; /* the kernel's count, as last read */
};

struct bfd_entry {
        struct bfd_peer *peer;
        struct bfd_timing timing;
        struct bfd_auth auth;
        bool reads_listener; /* one of those that share it does */
        bool is_continued;   /* the next table has the peer, too; for the control thread */
};

/* Published under RCU. */
struct bfd_table {
        struct rcu_head head;
        size_t count;
        struct bfd_entry entries[];
};

struct bfd_lane {
        _Alignas(LICTOR_CACHE_LINE) struct handler handler;
        struct bfd_speaker *speaker;
        struct worker *worker; /* NULL: the sockets' thread */
        /** returns  whether the packet has left, or could not however soon it was tried again. */
        bool (*send)(struct bfd_peer *peer, const uint8_t *payload, size_t length, uint64_t now_us);
        uint64_t received; /* the worker's counter at the last turn */
        uint64_t turn_cycles;
        unsigned turns, full_turns;
        _Alignas(LICTOR_CACHE_LINE) uint64_t overloads; /* times it may have lost packets */
        _Alignas(LICTOR_CACHE_LINE) uint64_t counts[BFD_VERDICT_COUNT];
};

struct bfd_speaker {
        struct bfd_table *_Atomic table;
        atomic_bool is_stretched;
        size_t lane_count;
        struct handover_device handover;
        bool uses_sockets; /* and so the members below */
        bool has_thread;
        atomic_bool must_stop;
        int wake_fd;
        pthread_t thread;
        struct bfd_lane lanes[RUNTIME_LCORE_MAX];
};

/* A UDP datagram to BFD_PORT. */
struct bfd_arrival {
        struct frame_link link;
        uint32_t scope;
        unsigned hop_limit;
        uint64_t mac;
        const uint8_t *payload;
        size_t length;
};

static inline struct bfd_table *bfd_table_of(const struct bfd_speaker *speaker)
{
        return atomic_load_explicit(&speaker->table, memory_order_acquire);
}

static inline struct bfd_status bfd_status_of(const struct bfd_peer *peer)
{
        struct bfd_status status;

        __atomic_load(&peer->status, &status, __ATOMIC_RELAXED);
        return status;
}

/* speaker_lane.c. context  the lane's thread, a registered reader; but for the first two. */
uint64_t bfd_now_us(void);
bool bfd_peer_has_link(const struct bfd_peer *peer, const struct frame_link *link, uint32_t scope);
/** Check and count a datagram, and get it to its session. */
enum bfd_verdict bfd_lane_receive(struct bfd_lane *lane, const struct bfd_arrival *arrival);
/** Run the lane's sessions. returns  when that is due again, or BFD_NEVER. */
uint64_t bfd_lane_run(struct bfd_lane *lane, uint64_t now_us);
/** Let other threads see the session as it is now. context  its owner, or before it has one. */
void bfd_peer_publish(struct bfd_peer *peer, bool is_stretched);

/* speaker_lcore.c */
void bfd_lcores_start(struct bfd_speaker *speaker, struct runtime *rt);
/** Give a new peer its owner. returns  false if no lcore serves its port. */
bool bfd_lcores_assign(struct bfd_speaker *speaker, struct bfd_peer *peer);

/* speaker_socket.c. Those that return an int return 0 or a negative errno. */
int bfd_sockets_start(struct bfd_speaker *speaker);
void bfd_sockets_stop(struct bfd_speaker *speaker);
void bfd_sockets_wake(const struct bfd_speaker *speaker);
/** Find the interface, and the local address unless the link has one. */
int bfd_sockets_route(const char *interface, struct frame_link *link, uint32_t *scope,
                      const struct port_error *error);
/** Open those of the peer's sockets that it lacks; the sender on its source port or a later one. */
int bfd_sockets_open(struct bfd_peer *peer, const struct port_error *error);

/* speaker_handover.c */
void bfd_handover_enlist(struct bfd_speaker *speaker);
/** Give a new peer the session, source port and sockets of a predecessor's, as far as there are. */
void bfd_handover_inherit(struct bfd_peer *peer, bool uses_sockets);

#endif
