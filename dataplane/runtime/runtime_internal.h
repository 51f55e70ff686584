#ifndef LICTOR_RUNTIME_INTERNAL_H
#define LICTOR_RUNTIME_INTERNAL_H

/** Shared by the runtime's own files. */

#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "dataplane/port/handover/devices.h"
#include "dataplane/port/port_error.h"
#include "dataplane/port/xdp/xdp_interface.h"
#include "dataplane/runtime/placement.h"
#include "dataplane/runtime/runtime.h"
#include "dataplane/worker/worker.h"

/** Check a configuration without opening anything. @cpus  those this process may run on. */
int runtime_config_check(const struct runtime_config *config, const cpu_set_t *cpus,
                         const struct port_error *error);

/* Interrupts a socket worker's receive; ignored by default. */
#define RUNTIME_WAKE_SIGNAL SIGURG

struct runtime_worker {
        struct worker *worker;
        struct port_queue *socket; /* the kernel socket it owns, or NULL */
        char name[80];
        int cpu;     /* -1: wherever the scheduler likes */
        bool is_eal; /* needs an EAL lcore id of its own for mempool caches */
        bool is_running;
        pthread_t thread;
        int entered; /* 0 or the error of entering EAL; valid after ready */
        sem_t ready;
        struct multicast_listener *listener; /* of an lcore */
};

struct dpdk_port;

/* The thread that looks after ports: it may wait for devices, as the control thread must not. */
struct runtime_port_recovery {
        pthread_t thread;
        bool is_running;
        pthread_mutex_t lock; /* of what follows and of the ports' status */
        pthread_cond_t wake;
        struct network_change *changes; /* that wait, the oldest first */
        struct ethdev_destination *bound;
        size_t bound_count;
        uint16_t udp_ports[RUNTIME_UDP_PORT_MAX]; /* 0: unused */
        unsigned generation;                      /* of these three */
        bool must_stop;
        bool has_ended;
};

struct runtime_xdp {
        unsigned choice_count;
        struct runtime_choice choices[RUNTIME_PORT_MAX];
        unsigned port_count;
        struct xdp_port *ports[RUNTIME_PORT_MAX];
        struct handover_device handover;
        struct interface_monitor *monitor; /* NULL without ports */
};

struct runtime {
        struct lictor_dataplane *dp;
        int slow_fd;
        unsigned worker_count;
        struct runtime_worker workers[RUNTIME_WORKER_MAX];
        size_t listen_count;
        struct xdp_listener listeners[RUNTIME_LISTEN_MAX];
        struct runtime_xdp xdp;
        unsigned port_count;
        struct dpdk_port *ports[RUNTIME_PORT_MAX];
        struct runtime_port_recovery port_recovery;
        struct guard_seed guard_seed;
        struct handover_device cookie_secret;
        struct guard_rules *guard_rules; /* NULL: no guard */
        struct guard *guard;             /* the control thread's */
        struct capture *captures;        /* a list */
        bool has_moved;                  /* threads were taken off the polling CPUs */
        cpu_set_t cpus_before;
        struct placement placement;
};

/**
 * Add a worker without queues, to be started by runtime_threads_start.
 * @buffer_size  of its slow path's items.
 */
int runtime_worker_add(struct runtime *rt, const struct runtime_config *config, size_t buffer_size,
                       struct runtime_worker **out);

/** Add a worker for one datagram queue that blocks, which it borrows. */
int runtime_datagram_worker_add(struct runtime *rt, const struct runtime_config *config,
                                struct port_queue *queue, struct runtime_worker **out);

/** Start every worker's thread; on failure those started are left for runtime_threads_stop. */
int runtime_threads_start(struct runtime *rt, const struct port_error *error);
void runtime_threads_stop(struct runtime *rt);

/** Initialise EAL, open the configured ports and give their queues to workers. */
int runtime_dpdk_open(struct runtime *rt, const struct runtime_config *config,
                      const struct port_error *error);
void runtime_dpdk_close(struct runtime *rt);

/** Put AF_XDP in front of the listeners wherever that works, and note the choices. */
int runtime_xdp_open(struct runtime *rt, const struct runtime_config *config,
                     const struct port_error *error);
void runtime_xdp_close(struct runtime *rt);

/** Look after the ports from now on: announce addresses, open anew what went away. */
int runtime_port_recovery_start(struct runtime *rt, const struct port_error *error);

/** returns  false when a driver does not return from a port, which then must be left alone. */
bool runtime_port_recovery_stop(struct runtime *rt);

/**
 * Bring a port's filters and multicast groups up to date. context  the recovery thread.
 * @may_retry  what has failed before.
 */
void runtime_keep_destinations(struct runtime *rt, struct dpdk_port *p, bool may_retry);

/** Leave open captures to their owners. context  no worker runs. */
void runtime_captures_detach(struct runtime *rt);

/** Take a predecessor's secret into guard_seed, and enlist it for a successor. */
void runtime_inherit_cookie_secret(struct runtime *rt);

/** Register the calling thread with EAL. returns 0 or a negative errno. */
int runtime_eal_enter(void);
void runtime_eal_leave(void);

/**
 * Move all threads of the process off the polling CPUs, which those they start inherit, and back to
 * where the calling thread could run before. context  no worker runs.
 */
void runtime_leave_polling_cpus(struct runtime *rt, const struct runtime_config *config);
void runtime_restore_cpus(struct runtime *rt);

/** Set the affinity of every thread of the process. */
void runtime_move_threads(const cpu_set_t *cpus);

#endif
