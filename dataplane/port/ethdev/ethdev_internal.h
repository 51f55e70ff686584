#ifndef LICTOR_ETHDEV_INTERNAL_H
#define LICTOR_ETHDEV_INTERNAL_H

/* What the files of an ethdev port share: the port, and the opening of its device. */

#include <rte_spinlock.h>

#include "dataplane/packet/trunk.h"
#include "dataplane/port/ethdev/device/cards.h"
#include "dataplane/port/ethdev/device_backing.h"
#include "dataplane/port/ethdev/ethdev_queue.h"
#include "dataplane/port/ethdev/port_ethdev.h"
#include "dataplane/port/handover/devices.h"
#include "dataplane/port/kernel/interface_watch.h"
#include "dataplane/port/rx_interrupt.h"

#define ETHDEV_DEVICE_MAX 512u

struct ethdev_interrupt {
        struct rx_interrupt base;
        rte_spinlock_t *lock; /* the port's */
};

/* The state of ethdev_health.c. */
struct ethdev_health {
        enum ethdev_fault fault; /* that has yet to be mended */
        uint64_t sample_ms;      /* of the next sample */
        /* As last read. */
        uint64_t totals[PORT_LOSS_COUNT], departed;
        struct ethdev_progress progress[ETHDEV_QUEUE_MAX];
        bool was_down;          /* its link, on a card that resets with it */
        bool counts_departures; /* as the device has been seen to */
        /* Samples since there was progress. */
        unsigned unsent, starved[ETHDEV_QUEUE_MAX], blocked[ETHDEV_QUEUE_MAX];
        bool has_received[ETHDEV_QUEUE_MAX]; /* since the device was opened */
};

struct ethdev_rule {
        struct ethdev_destination destination;
        struct rte_flow *flow; /* NULL: refused */
};

struct ethdev_port {
        struct ethdev_config config; /* device and mac are the port's own */
        char device[ETHDEV_DEVICE_MAX];
        struct device_backing backing;
        struct interface_watch interface; /* with BACKING_INTERFACE and BACKING_TAP */
        struct bond *bond;                /* NULL: a single device */
        const struct card *card;          /* NULL: a virtual device, or a card that is not known */
        struct ethdev_status status;      /* but for what its queues count */
        struct ethdev_health health;
        struct ethdev_rule *rules;
        size_t rule_count;
        bool has_filters;
        unsigned active_members; /* of a bond, when it was last kept */
        uint16_t id;
        uint16_t mtu;
        uint8_t mac[6];
        bool fills_checksums;
        bool is_open;
        bool is_started;
        bool joins_vlans;
        bool has_joined[TRUNK_ID_COUNT];
        unsigned openings;    /* that succeeded */
        unsigned patience_ms; /* with BACKING_PEER, for the next connection */
        uint16_t pool_id;     /* in the names of its pools */
        uint16_t pool_generations;
        uint16_t queue_count;
        enum ethdev_rss rss;
        int starved_node;
        struct handover_device handover;
        int tap_signal; /* by which net_tap learns of frames; 0: none */
        int nodes[ETHDEV_QUEUE_MAX];
        rte_spinlock_t interrupt_lock;
        struct ethdev_interrupt interrupts[ETHDEV_QUEUE_MAX];
        struct rte_mempool *pools[ETHDEV_QUEUE_MAX];
        struct ethdev_queue queues[ETHDEV_QUEUE_MAX];
};

/**
 * Probe, configure and start the device; its queues are attached to it.
 * returns  0, or a negative errno with the error line written and the device closed.
 */
int ethdev_device_open(struct ethdev_port *p, const struct port_error *error);

/** Fine for one that is not open. No worker uses it any more. */
void ethdev_device_close(struct ethdev_port *p);

/** Stop it and have its driver reset it, or else close it; ethdev_device_open() follows. */
void ethdev_device_reset(struct ethdev_port *p);

/** Begin to watch a device that has just started, and look after it; this sets health.fault. */
void ethdev_health_begin(struct ethdev_port *p);
void ethdev_health_check(struct ethdev_port *p, uint64_t now_ms);

/** Whether the device runs and may be configured. */
bool ethdev_is_usable(const struct ethdev_port *p);

/** Leave a bifurcated card's traffic to the kernel. Before the device is configured. */
int ethdev_filters_isolate(struct ethdev_port *p, const struct port_error *error);

/** Remove the flow rules, and have ethdev_port_lacks_filters() ask for new filters. */
void ethdev_filters_forget(struct ethdev_port *p);

/** Give each queue a pool, once the sizes of the rings are known. returns 0 or a negative errno. */
int ethdev_pools_provide(struct ethdev_port *p);

/** Free the buffers of all openings. */
void ethdev_pools_free(struct ethdev_port *p);

/** Whether a started device raises receive interrupts that cannot be switched off under load. */
bool ethdev_interrupts_are_stuck(const struct ethdev_port *p);

/** Give attached queues the interrupts of their device, if it has any. */
void ethdev_interrupts_connect(struct ethdev_port *p);
void ethdev_interrupts_free(struct ethdev_port *p);

/** Find a device, or have EAL open it. returns  0, or a negative errno with the error line. */
int ethdev_probe(const char *device, uint16_t *id, const struct port_error *error);

/** Close a stopped device, so that it can be probed again. */
void ethdev_remove(uint16_t id);

/** Asked before probing anew, as a driver that fails to open a device may keep some memory. */
bool ethdev_backing_is_back(const char *device, const struct device_backing *backing);

struct rte_eth_dev_info;

/**
 * Suit the devargs to the configured MTU before the first probe, and set p->mtu after it.
 * returns  0, or a negative errno with the error line written.
 */
int ethdev_mtu_prepare(struct ethdev_port *p, const struct port_error *error);
int ethdev_mtu_choose(struct ethdev_port *p, const struct rte_eth_dev_info *info,
                      const struct port_error *error);

/** Tell a card whose queues are set up its MTU. returns  0, or a negative errno with the line. */
int ethdev_mtu_apply(struct ethdev_port *p, const struct port_error *error);

/** Whether a device receives only the VLANs in its filter. */
bool ethdev_must_join_vlans(const struct rte_eth_dev_info *info);

/** The room that the driver needs in an mbuf. */
unsigned ethdev_mtu_buffer_bytes(const struct ethdev_port *p);

/** The MTU to configure the driver with. */
uint16_t ethdev_mtu_of_driver(const struct ethdev_port *p);

/** The first ethdev_device_open(), which takes the device from a predecessor that has it. */
int ethdev_inherit_or_open(struct ethdev_port *p, const struct port_error *error);

/** Whether it is a TAP interface that an upgrade passes on as it is. */
bool ethdev_passes_tap(const struct ethdev_port *p);

/** Take the device from the workers and close it, if it is open. */
void ethdev_port_release(struct ethdev_port *port);

#endif
