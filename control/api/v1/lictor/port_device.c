// A port's device in GET /v1/lictor/workers.

#include <stdio.h>

#include "control/api/v1/lictor/lictor_internal.h"
#include "dataplane/port/ethdev/device/cards.h"
#include "dataplane/port/ethdev/eal.h"
#include "dataplane/runtime/placement.h"

static void put_statistics(struct runtime *runtime, size_t index, struct json_writer *w)
{
        struct ethdev_statistic statistics[ETHDEV_STATISTIC_MAX];
        const unsigned count = runtime_port_statistics(runtime, index, statistics);

        json_writer_key(w, "Statistics");
        json_writer_begin_object(w);
        for (unsigned i = 0; i < count; i++)
                json_writer_put_uint(w, statistics[i].name, statistics[i].value);
        json_writer_end_object(w);
}

static void put_counters(const struct runtime_port_status *port, struct json_writer *w)
{
        json_writer_put_uint(w, "Faults", port->device.faults);
        json_writer_put_string(w, "LastFault", ethdev_fault_name(port->device.last_fault));
        json_writer_put_uint(w, "Solicited", port->solicited);
        json_writer_key(w, "Received");
        json_writer_begin_array(w);
        for (unsigned i = 0; i < port->device.queue_count; i++)
                json_writer_uint(w, port->device.received[i]);
        json_writer_end_array(w);
        json_writer_key(w, "Drops");
        json_writer_begin_object(w);
        for (unsigned i = 0; i < PORT_LOSS_COUNT; i++)
                json_writer_put_uint(w, port_loss_name(i), port->device.lost[i]);
        json_writer_end_object(w);
}

void api_lictor_put_device(struct runtime *runtime, size_t index,
                           const struct runtime_port_status *port, bool with_statistics,
                           struct json_writer *w)
{
        const struct ethdev_status *device = &port->device;
        const struct card *card = card_of_driver(device->driver);
        struct port_placement placement = {0};

        (void)placement_of_port(runtime, index, &placement);
        json_writer_key(w, "Device");
        json_writer_begin_object(w);
        json_writer_put_string(w, "Card", card != NULL ? card->name : "");
        json_writer_put_string(w, "DPDK", eal_version());
        json_writer_put_string(w, "Firmware", device->firmware);
        json_writer_put_string(w, "IOVAMode", eal_iova_mode());
        json_writer_put_uint(w, "SpeedMbps", device->speed_mbps);
        json_writer_put_uint(w, "MTU", port->mtu);
        json_writer_put_uint(w, "Queues", placement.queue_count);
        json_writer_put_uint(w, "RxRing", device->rx_ring);
        json_writer_put_uint(w, "TxRing", device->tx_ring);
        json_writer_put_bool(w, "RxChecksum", device->has_rx_checksum);
        json_writer_put_bool(w, "TxChecksum", device->has_tx_checksum);
        json_writer_put_bool(w, "FastFree", device->has_fast_free);
        json_writer_put_bool(w, "Isolated", device->is_isolated);
        json_writer_put_string(w, "FilterProblem", port->filter_problem);
        put_counters(port, w);
        if (with_statistics)
                put_statistics(runtime, index, w);
        json_writer_end_object(w);
}
