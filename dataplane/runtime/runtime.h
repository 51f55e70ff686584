#ifndef LICTOR_RUNTIME_H
#define LICTOR_RUNTIME_H

/**
 * The running data plane of an agent: EAL, ports, worker threads, counters and the slow path.
 *
 * Started, stopped and asked by the control thread only. Workers read the data plane given at
 * start; the control thread goes on publishing into it.
 */

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "dataplane/dns/dns_burst.h"
#include "dataplane/packet/frame.h"
#include "dataplane/port/ethdev/port_ethdev.h"
#include "dataplane/worker/slow_path.h"
#include "dataplane/worker/worker_counters.h"
#include "lictor/dataplane.h"

#define RUNTIME_LCORE_MAX  64u
#define RUNTIME_PORT_MAX   16u
#define RUNTIME_LISTEN_MAX 8u
#define RUNTIME_WORKER_MAX (RUNTIME_LCORE_MAX + RUNTIME_LISTEN_MAX)

/* RUNTIME_AUTO: sockets, and AF_XDP in front of them on the interfaces that allow it. */
enum runtime_driver { RUNTIME_SOCKET, RUNTIME_DPDK, RUNTIME_AUTO };
enum runtime_idle { RUNTIME_IDLE_ADAPTIVE, RUNTIME_IDLE_POLL };

#define RUNTIME_MTU_MIN     576u
#define RUNTIME_MTU_DEFAULT 1500u
#define RUNTIME_MTU_MAX     9216u

/* A further, tagged network of a port. */
struct runtime_vlan_config {
        uint16_t id;
        uint16_t mtu; /* 0: the port's */
        const char *const *addresses;
        size_t address_count;
        const char *gateway, *gateway6;
        const char *exception; /* NULL: named after the port's, if that has one; "": none */
};

/* One DPDK port. Strings are borrowed for runtime_start. */
struct runtime_port_config {
        const char *device;           /* devargs of a vdev, or a PCI address */
        const char *mac;              /* NULL: the port's own */
        const char *const *addresses; /* "10.99.0.2/24", "fd00::2/64" */
        size_t address_count;
        const char *gateway;   /* NULL or an address; the kernel interface's default route */
        unsigned queue_count;  /* receive queues, spread over the lcores */
        const char *exception; /* NULL or the name of a kernel interface to make */
        const char *gateway6;  /* NULL, or IPv6's beside IPv4's */
        uint16_t mtu;          /* 0: the device's */
        uint16_t vlan;         /* of the addresses above; 0: untagged */
        const struct runtime_vlan_config *vlans; /* NULL, and no vlan: any tags are answered */
        size_t vlan_count;
        struct bond_config bond;
        struct ethdev_tuning tuning;
};

struct runtime_config {
        enum runtime_driver driver;
        enum runtime_idle idle;
        unsigned max_idle_wake_us; /* 0: the default, and no interrupts from DPDK's drivers */
        uint16_t dns_port;
        const char *const *eal_arguments;
        size_t eal_argument_count;
        const unsigned *lcores; /* CPUs that poll */
        size_t lcore_count;
        bool has_auto_lcores;   /* runtime_start chooses them instead */
        bool lcores_share_cpus; /* a CPU may be listed repeatedly, to test many lcores on few */
        const struct runtime_port_config *ports;
        size_t port_count;
        const struct sockaddr_storage *listen; /* kernel UDP sockets, with every driver */
        size_t listen_count;
        unsigned socket_worker_count; /* threads per listen address; SO_REUSEPORT spreads */
        struct guard_settings guard;
};

struct runtime;

/**
 * Start everything, or nothing.
 * @error  on failure one line that says what is wrong and how to mend it.
 * returns  0 or a negative errno.
 */
int runtime_start(const struct runtime_config *config, struct lictor_dataplane *dp,
                  struct runtime **out, char *error, size_t error_size);

/** Stop the workers, close the ports, free everything. */
void runtime_stop(struct runtime *take_rt);

/** Replace the guard's settings. returns  0, or -ENOMEM with the old ones in force. */
int runtime_set_guard(struct runtime *rt, const struct guard_settings *settings);

/** The control thread's guard, ready for use until the next call here; NULL when it is off. */
struct guard *runtime_guard(struct runtime *rt);

/*
 * Slow path. A punted query is borrowed by the control thread between take and reply; the newest
 * comes first, and what is older than RUNTIME_SLOW_DEADLINE_MS is dropped and counted.
 */

/** A descriptor that polls readable while punted queries wait. Owned by the runtime. */
int runtime_slow_fd(const struct runtime *rt);

/** Take up to n punted queries. returns how many. */
unsigned runtime_slow_take(struct runtime *rt, struct runtime_slow_query *out[], unsigned n);

/** Give a query back: sent when its verdict is DNS_ANSWERED, otherwise dropped and counted. */
void runtime_slow_reply(struct runtime *rt, struct runtime_slow_query *take_query);

struct runtime_worker_info {
        char name[80]; /* "lcore0", "udp 127.0.0.1:8600 #0" */
        struct runtime_counters counters;
};

/** A listener's address, with the port the kernel chose for port 0. returns 0 or -EINVAL. */
int runtime_listen_address(const struct runtime *rt, size_t listen_index,
                           struct sockaddr_storage *out);

/**
 * Which driver serves a port: DPDK's name of its own, "lictor_vhost" or "lictor_memif".
 * @index  of the configuration. returns  NULL from the number of ports on.
 */
const char *runtime_port_driver(const struct runtime *rt, size_t index);

/* How RUNTIME_AUTO chose to serve an interface at the start. */
struct runtime_choice {
        char interface[16];    /* "": there was none to choose for */
        unsigned worker_count; /* of AF_XDP; 0: sockets serve it */
        char reason[160];      /* why sockets do */
        int error;             /* the negative errno behind that reason, or 0 */
};

/** returns  NULL from the number of choices on. */
const struct runtime_choice *runtime_choice(const struct runtime *rt, size_t index);

/* The history of a port since the start. */
struct runtime_port_status {
        char name[64];            /* of its device, as "net_vhost0" */
        bool is_up;               /* its link, or its peer */
        bool is_contested;        /* another station claims an address of its */
        uint64_t losses;          /* times it was up no more */
        uint64_t reopened;        /* devices that went away and were opened anew */
        uint64_t kernel_reopened; /* likewise its kernel interface */
        unsigned member_count;    /* of a bond */
        unsigned active_members;  /* a bit for each that has traffic */
        char claim[96];           /* the latest: "address=10.99.0.2 mac=02:00:00:00:00:09" */
        char problem[512];        /* why a device cannot be opened anew; "" */
        char filter_problem[256]; /* why some of its frames may not reach it; "" */
        uint8_t mac[6];
        uint16_t mtu;
        uint64_t solicited;          /* frames for solicited-node groups that it did not answer */
        struct ethdev_status device; /* all zero with Lictor's own drivers */
};

/** @index  of the configuration. returns  false from the number of ports on. */
bool runtime_port_status(struct runtime *rt, size_t index, struct runtime_port_status *out);

/** Its driver's extended statistics, a few seconds old. returns  how many. */
unsigned runtime_port_statistics(struct runtime *rt, size_t index,
                                 struct ethdev_statistic out[ETHDEV_STATISTIC_MAX]);

/*
 * What handlers serve has to be made known, so that cards and switches deliver it.
 */

#define RUNTIME_UDP_PORT_MAX 4u

/** Replace the addresses that ports have beside their own. returns  0 or -ENOMEM. */
int runtime_set_bound_addresses(struct runtime *rt, const struct ethdev_destination addresses[],
                                size_t count);

/** Add a UDP port beside that of DNS, one of at most RUNTIME_UDP_PORT_MAX. */
void runtime_add_udp_port(struct runtime *rt, uint16_t udp_port);

/** The worker of an lcore, to be given handlers. returns  NULL from the number of lcores on. */
struct worker *runtime_lcore(const struct runtime *rt, size_t index);

/** Copy every worker's counters. returns  how many workers, at most n. */
unsigned runtime_counters_read(const struct runtime *rt, struct runtime_worker_info out[],
                               unsigned n);

#endif
