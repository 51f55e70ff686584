// Callbacks run on DPDK's interrupt thread, which must not close a device, and may still run while
// a port is being freed. So they only set bits, in a table that is as global as DPDK's ports are.

#include "dataplane/port/ethdev/device/ethdev_events.h"

#include <rte_ethdev.h>
#include <stdatomic.h>

#include "dataplane/port/ethdev/dpdk_versions.h"
#include "lictor/bytes.h"

#define BIT(event) (1u << RTE_ETH_EVENT_##event)

static atomic_uint events[RTE_MAX_ETHPORTS];

static int on_port_event(uint16_t id, enum rte_eth_event_type event, void *arg, void *detail)
{
        (void)arg;
        (void)detail;
        atomic_fetch_or(&events[id], 1u << event);
        if (event == RTE_ETH_EVENT_RECOVERY_SUCCESS || event == RTE_ETH_EVENT_RECOVERY_FAILED)
                atomic_fetch_and(&events[id], ~BIT(ERR_RECOVERING));
        return 0;
}

// vfio-pci asks for its device back, and whoever unbinds or unplugs it waits until then.
static void on_device_event(const char *name, enum rte_dev_event_type event, void *arg)
{
        uint16_t id;

        (void)arg;
        if (event == RTE_DEV_EVENT_REMOVE && rte_eth_dev_get_port_by_name(name, &id) == 0)
                atomic_fetch_or(&events[id], BIT(INTR_RMV));
}

int ethdev_events_watch(uint16_t id)
{
        static const enum rte_eth_event_type watched[] = {
            RTE_ETH_EVENT_INTR_RESET, RTE_ETH_EVENT_INTR_RMV, RTE_ETH_EVENT_ERR_RECOVERING,
            RTE_ETH_EVENT_RECOVERY_SUCCESS, RTE_ETH_EVENT_RECOVERY_FAILED};
        static atomic_flag watches_devices = ATOMIC_FLAG_INIT;
        int ret = 0;

        atomic_store(&events[id], 0);
        if (!atomic_flag_test_and_set(&watches_devices))
                ret = dpdk_watch_devices(on_device_event);
        // DPDK keeps a callback when its port closes, and does not add the same one twice.
        for (size_t i = 0; i < ARRAY_LEN(watched) && ret == 0; i++)
                ret = rte_eth_dev_callback_register(id, watched[i], on_port_event, NULL);
        return ret;
}

enum ethdev_fault ethdev_events_fault(uint16_t id)
{
        const unsigned seen = atomic_load(&events[id]);

        if ((seen & BIT(RECOVERY_FAILED)) != 0)
                return ETHDEV_FAULT_RECOVERY_FAILED;
        if ((seen & BIT(INTR_RMV)) != 0)
                return ETHDEV_FAULT_REMOVED;
        return (seen & (BIT(INTR_RESET) | BIT(ERR_RECOVERING))) == BIT(INTR_RESET)
                   ? ETHDEV_FAULT_RESET
                   : ETHDEV_FAULT_NONE;
}

bool ethdev_events_is_recovering(uint16_t id)
{
        return (atomic_load(&events[id]) & BIT(ERR_RECOVERING)) != 0;
}

bool ethdev_events_take_recovery(uint16_t id)
{
        return (atomic_fetch_and(&events[id], ~BIT(RECOVERY_SUCCESS)) & BIT(RECOVERY_SUCCESS)) != 0;
}
