// Receive interrupts of DPDK's drivers. No capability flag tells of them: they have to be tried.

#include <rte_ethdev.h>

#include "dataplane/port/ethdev/ethdev_internal.h"

// net_tap has no switch: its descriptors are readable whenever they hold a frame.
static bool set_tap(struct port_queue *q, bool on)
{
        (void)on;
        return rx_interrupt_is_connected(q->interrupt);
}

static bool set_device(struct port_queue *q, bool on)
{
        struct ethdev_interrupt *interrupt = (struct ethdev_interrupt *)q->interrupt;
        const struct ethdev_queue *e = (const struct ethdev_queue *)q;
        int ret;

        if (!rx_interrupt_is_connected(&interrupt->base))
                return false;
        // Some drivers keep the masks of all queues in one register.
        rte_spinlock_lock(interrupt->lock);
        ret = on ? rte_eth_dev_rx_intr_enable(e->port_id, e->queue_id)
                 : rte_eth_dev_rx_intr_disable(e->port_id, e->queue_id);
        rte_spinlock_unlock(interrupt->lock);
        return ret == 0;
}

bool ethdev_interrupts_are_stuck(const struct ethdev_port *p)
{
        return p->backing.kind != BACKING_TAP && rte_eth_dev_rx_intr_ctl_q_get_fd(p->id, 0) >= 0 &&
               rte_eth_dev_rx_intr_disable(p->id, 0) == -ENOTSUP;
}

void ethdev_interrupts_connect(struct ethdev_port *p)
{
        rx_interrupt_switch *set = p->backing.kind == BACKING_TAP ? set_tap : set_device;

        for (uint16_t i = 0; i < p->queue_count; i++) {
                struct ethdev_interrupt *interrupt = &p->interrupts[i];
                const int fd =
                    p->config.interrupts ? rte_eth_dev_rx_intr_ctl_q_get_fd(p->id, i) : -1;

                if (p->openings == 0 && fd >= 0 && rx_interrupt_init(&interrupt->base, set) == 0) {
                        interrupt->lock = &p->interrupt_lock;
                        p->queues[i].base.interrupt = &interrupt->base;
                }
                // Some devices start with interrupts on, and a busy worker would leave them so.
                if (fd >= 0) {
                        rte_spinlock_lock(&p->interrupt_lock);
                        (void)rte_eth_dev_rx_intr_disable(p->id, i);
                        rte_spinlock_unlock(&p->interrupt_lock);
                }
                rx_interrupt_connect(&interrupt->base, fd);
        }
}

void ethdev_interrupts_free(struct ethdev_port *p)
{
        for (unsigned i = 0; i < ETHDEV_QUEUE_MAX; i++)
                rx_interrupt_fini(&p->interrupts[i].base);
}
