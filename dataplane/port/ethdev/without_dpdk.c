// In the place of every file that calls DPDK, in a build without it. EAL never starts and no port
// opens, so nobody can hold a port or an mbuf to pass to the functions that abort.

#include <errno.h>
#include <stdlib.h>

#include "dataplane/port/ethdev/eal.h"
#include "dataplane/port/ethdev/ethdev_queue.h"
#include "dataplane/port/ethdev/port_ethdev.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"
// NOLINTBEGIN(misc-unused-parameters)

const char *eal_why_absent(void)
{
        return "this program was built without DPDK (LICTOR_DPDK=OFF)";
}

int eal_start(const char *const arguments[], size_t count, const struct port_error *error)
{
        return port_fail(error, -ENOTSUP, "dataplane: %s", eal_why_absent());
}

int eal_start_beside(const char *const arguments[], size_t count, const char *iova_mode,
                     const struct port_error *error)
{
        return eal_start(arguments, count, error);
}

int eal_start_for(const char *const arguments[], size_t count, const char *const devices[],
                  size_t device_count, const struct port_error *error)
{
        return eal_start(arguments, count, error);
}

void eal_run_timers(void)
{
}

const char *eal_version(void)
{
        return "";
}

bool eal_has_driver(const char *name)
{
        return false;
}

bool eal_take_line(struct eal_line *out)
{
        return false;
}

void eal_on_last_words(eal_line_writer write, void *arg)
{
}

int eal_enter_thread(void)
{
        return -ENOTSUP;
}

void eal_leave_thread(void)
{
}

const char *eal_iova_mode(void)
{
        return "";
}

int ethdev_port_open(const struct ethdev_config *config, struct ethdev_port **out,
                     const struct port_error *error)
{
        return eal_start(NULL, 0, error);
}

void ethdev_port_close(struct ethdev_port *take_port)
{
}

enum announce_link ethdev_port_link(const struct ethdev_port *port)
{
        abort();
}

int ethdev_port_reopen(struct ethdev_port *port, const struct port_error *error)
{
        abort();
}

unsigned ethdev_port_queue_count(const struct ethdev_port *port)
{
        abort();
}

struct port_queue *ethdev_port_queue(struct ethdev_port *port, unsigned index)
{
        abort();
}

const uint8_t *ethdev_port_mac(const struct ethdev_port *port)
{
        abort();
}

uint16_t ethdev_port_mtu(const struct ethdev_port *port)
{
        abort();
}

const char *ethdev_port_driver(const struct ethdev_port *port)
{
        abort();
}

void ethdev_port_status(const struct ethdev_port *port, struct ethdev_status *out)
{
        abort();
}

unsigned ethdev_port_statistics(const struct ethdev_port *port,
                                struct ethdev_statistic out[ETHDEV_STATISTIC_MAX])
{
        abort();
}

bool ethdev_port_lacks_filters(const struct ethdev_port *port)
{
        abort();
}

int ethdev_port_set_filters(struct ethdev_port *port, const struct ethdev_destination wanted[],
                            size_t count, const struct port_error *error)
{
        abort();
}

unsigned ethdev_port_keep(struct ethdev_port *port, uint64_t now_ms)
{
        abort();
}

bool ethdev_port_has_neighbours(const struct ethdev_port *port)
{
        abort();
}

enum ethdev_rss ethdev_port_rss(const struct ethdev_port *port)
{
        abort();
}

int ethdev_port_starved_node(const struct ethdev_port *port)
{
        abort();
}

int ethdev_port_join_vlans(struct ethdev_port *port, const struct trunk *trunk,
                           const struct port_error *error)
{
        abort();
}

void ethdev_random_mac(uint8_t mac[6])
{
        abort();
}

void ethdev_complete_checksum(struct rte_mbuf *m)
{
        abort();
}

// NOLINTEND(misc-unused-parameters)
