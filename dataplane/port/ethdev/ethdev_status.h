#ifndef LICTOR_ETHDEV_STATUS_H
#define LICTOR_ETHDEV_STATUS_H

/** What can be set on a DPDK port's device, and what it tells of itself. */

#include <stdbool.h>
#include <stdint.h>

#include "dataplane/port/port_loss.h"

#define ETHDEV_QUEUE_MAX     64u
#define ETHDEV_RING_MIN      64u
#define ETHDEV_RING_DEFAULT  1024u
#define ETHDEV_RING_MAX      16384u
#define ETHDEV_STATISTIC_MAX 256u

/* All zero: the defaults, which keep the drivers on their vector paths. */
struct ethdev_tuning {
        uint16_t rx_ring, tx_ring; /* descriptors, a power of two */
        bool without_rx_checksum;
        bool with_tx_checksum;
        bool without_fast_free;
        bool without_isolation; /* of a bifurcated card: take all frames from the kernel */
};

/* Why a device has to be opened anew. */
enum ethdev_fault {
        ETHDEV_FAULT_NONE,
        ETHDEV_FAULT_RESET, /* its driver asks for one, as a VF's does after its PF had one */
        ETHDEV_FAULT_RX_STALLED,
        ETHDEV_FAULT_TX_STALLED,
        ETHDEV_FAULT_REMOVED,
        ETHDEV_FAULT_RECOVERY_FAILED,
};

static inline const char *ethdev_fault_name(enum ethdev_fault fault)
{
        static const char *const names[] = {"none",       "reset",   "rx_stalled",
                                            "tx_stalled", "removed", "recovery_failed"};

        return names[fault];
}

struct ethdev_status {
        char driver[32], firmware[64];
        uint32_t speed_mbps; /* 0: not known */
        uint16_t queue_count, rx_ring, tx_ring;
        bool has_rx_checksum, has_tx_checksum, has_fast_free;
        bool is_card; /* no virtual device */
        bool is_isolated;
        enum ethdev_fault last_fault;
        uint64_t faults;
        uint64_t lost[PORT_LOSS_COUNT];
        uint64_t received[ETHDEV_QUEUE_MAX];
};

/* One of the driver's extended statistics. It begins anew when the device is reset. */
struct ethdev_statistic {
        char name[48];
        uint64_t value;
};

#endif
