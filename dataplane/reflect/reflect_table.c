#include <assert.h>
#include <stdlib.h>

#include "dataplane/packet/trunk.h"
#include "dataplane/reflect/reflect_internal.h"

#define SLOT_BITS  14u
#define SLOT_COUNT (1u << SLOT_BITS)

static_assert(SLOT_COUNT >= 4 * REFLECT_BINDING_MAX, "linear probing soon meets an empty slot");

struct reflect_table {
        size_t count;
        uint16_t slots[SLOT_COUNT]; /* an entry's index plus one; 0: empty */
        struct reflect_entry entries[];
};

// The hash needs no key: only the operator chooses what is inserted.
static size_t first_slot(uint8_t ip_version, const uint8_t *address)
{
        const uint32_t golden_ratio = 0x9e3779b1;
        uint32_t hash = load_be32(address) * golden_ratio;

        for (size_t at = 4; ip_version == 6 && at < 16; at += 4)
                hash = (hash ^ load_be32(address + at)) * golden_ratio;
        return hash >> (32 - SLOT_BITS);
}

struct reflect_table *reflect_table_create(const struct reflect_binding bindings[], size_t count)
{
        struct reflect_table *table = calloc(1, sizeof(*table) + count * sizeof(table->entries[0]));

        assert(count <= REFLECT_BINDING_MAX);
        if (table == NULL)
                return NULL;
        table->count = count;
        for (size_t i = 0; i < count; i++) {
                size_t slot = first_slot(bindings[i].ip_version, bindings[i].address);

                while (table->slots[slot] != 0)
                        slot = (slot + 1) % SLOT_COUNT;
                table->slots[slot] = (uint16_t)(i + 1);
                table->entries[i].binding = bindings[i];
        }
        return table;
}

void reflect_table_set_health(struct reflect_table *table, size_t index,
                              struct reflect_health health)
{
        atomic_store_explicit(&table->entries[index].health, health, memory_order_relaxed);
}

const struct reflect_entry *reflect_table_find(const struct reflect_table *table,
                                               uint8_t ip_version, const uint8_t *address)
{
        for (size_t slot = first_slot(ip_version, address); table->slots[slot] != 0;
             slot = (slot + 1) % SLOT_COUNT) {
                const struct reflect_entry *entry = &table->entries[table->slots[slot] - 1];
                const uint8_t *bound = entry->binding.address;

                if (entry->binding.ip_version == ip_version &&
                    (ip_version == 4 ? memcmp(bound, address, 4) == 0
                                     : memcmp(bound, address, 16) == 0))
                        return entry;
        }
        return NULL;
}

struct frame_host reflect_host(const struct frame_host *port, const struct reflect_binding *binding)
{
        struct frame_host host = {.mtu = port->mtu,
                                  .vlan = binding->vlan,
                                  .ipv4_count = binding->ip_version == 4,
                                  .ipv6_count = binding->ip_version == 6};

        memcpy(host.mac, port->mac, sizeof(host.mac));
        memcpy(host.ipv4[0], binding->address, sizeof(host.ipv4[0]));
        memcpy(host.ipv6[0], binding->address, sizeof(host.ipv6[0]));
        return host;
}

unsigned reflect_announce(const struct reflect_table *table, size_t index,
                          const struct frame_host *host,
                          struct frame_announcement out[FRAME_ANNOUNCEMENT_MAX])
{
        struct frame_host bound;

        if (index >= table->count)
                return 0;
        bound = reflect_host(host, &table->entries[index].binding);
        if (host->trunk != NULL ? host->trunk->places[bound.vlan] == 0 : bound.vlan != 0)
                return 0;
        return frame_announce(&bound, out);
}

size_t reflect_table_count(const struct reflect_table *table)
{
        return table->count;
}
