// Keys and entries of the zones' table.

#include <assert.h>

#include "dataplane/dns/auth/auth_internal.h"

// The layer whose entries are zones, by apex and view. Views go by name, as a reload renumbers
// them and does not replace policy and zones in the same instant.
#define ZONE_LAYER UINT16_MAX
static_assert(AUTH_KEY_MAX + sizeof(((struct dns_view *)NULL)->name) - 1 <= SVC_KEY_MAX,
              "a zone's key fits the table's limit");

unsigned auth_name_length(const uint8_t *name)
{
        unsigned at = 0;

        while (name[at] != 0)
                at += name[at] + 1u;
        return at + 1;
}

unsigned auth_name_depth(const uint8_t *name)
{
        unsigned depth = 0;

        for (; *name != 0; name += *name + 1u)
                depth++;
        return depth;
}

int auth_name_below(const uint8_t *name, const struct dns_name *apex)
{
        const int below = (int)auth_name_length(name) - apex->length;
        int at = 0;

        while (at < below)
                at += name[at] + 1;
        return at == below && memcmp(name + at, apex->wire, apex->length) == 0 ? below : -1;
}

uint16_t auth_key(uint8_t *key, uint16_t layer, const uint8_t *labels, size_t length)
{
        store_be16(key, layer);
        memcpy(key + AUTH_LAYER_BYTES, labels, length);
        key[AUTH_LAYER_BYTES + length] = 0;
        return (uint16_t)(AUTH_LAYER_BYTES + length + 1);
}

uint16_t auth_key_parent(uint8_t *key, uint16_t length)
{
        uint8_t *labels = key + AUTH_LAYER_BYTES;
        const unsigned first = labels[0] + 1u;

        if (labels[0] == 0)
                return 0;
        memmove(labels, labels + first, length - AUTH_LAYER_BYTES - first);
        return (uint16_t)(length - first);
}

static struct svc_key hashed(const uint8_t *key, size_t length)
{
        return (struct svc_key){key, (uint16_t)length, svc_key_hash(key, length)};
}

const struct svc_entry *auth_entry(const struct auth *auth, const uint8_t *key, size_t length)
{
        const struct svc_key wanted = hashed(key, length);

        return svc_lookup_probe(svc_lookup_begin(auth->table), &wanted);
}

bool auth_has(const struct auth *auth, const uint8_t *key, uint16_t key_length)
{
        return auth_entry(auth, key, key_length) != NULL;
}

static size_t zone_key(uint8_t key[SVC_KEY_MAX], const uint8_t *apex, size_t apex_length,
                       const char *view)
{
        size_t length = auth_key(key, ZONE_LAYER, apex, apex_length - 1);

        while (*view != '\0')
                key[length++] = (uint8_t)*view++;
        return length;
}

int auth_add_zone(struct auth *auth, const struct auth_zone *zone, const char *view)
{
        uint8_t bytes[SVC_KEY_MAX];
        const struct svc_key key =
            hashed(bytes, zone_key(bytes, zone->apex.wire, zone->apex.length, view));
        struct svc_entry *entry;
        const int ret = svc_table_new_entry(auth->table, &key, sizeof(*zone), &entry);

        if (ret < 0)
                return ret;
        memcpy((uint8_t *)entry + entry->payload_offset, zone, sizeof(*zone));
        auth->apex_depths |= auth_depth_bit(auth_name_depth(zone->apex.wire));
        auth->apex_lengths |= auth_depth_bit(zone->apex.length);
        return svc_table_put(auth->table, entry);
}

void auth_name_split(struct auth_name *name, const uint8_t *wire)
{
        size_t depth = 0, at = 0;

        for (; wire[at] != 0; at += wire[at] + 1u)
                name->at[depth++] = (uint8_t)at;
        name->at[depth] = (uint8_t)at;
        name->wire = wire;
        name->length = (uint8_t)(at + 1);
        name->depth = (uint8_t)depth;
}

// Not inlined, so that a name in the zone of the one before it needs no room for a key.
__attribute__((noinline)) static const struct auth_zone *
find_zone(const struct auth *auth, const uint8_t *apex, size_t length, const char *view)
{
        uint8_t key[SVC_KEY_MAX];
        const struct svc_entry *entry = auth_entry(auth, key, zone_key(key, apex, length, view));

        if (entry == NULL && *view != '\0')
                entry = auth_entry(auth, key, zone_key(key, apex, length, ""));
        return entry != NULL ? (const struct auth_zone *)svc_entry_payload(entry) : NULL;
}

// The most labels, up to @depth, that an apex may have; 0: none has so few.
static unsigned next_apex_depth(const struct auth *auth, unsigned depth)
{
        // Depths from 64 on share their bits with others.
        return depth >= 64 ? depth
                           : 63u - (unsigned)__builtin_clzll(
                                       (auth->apex_depths & UINT64_MAX >> (63 - depth)) | 1);
}

const struct auth_zone *auth_zone_around(const struct auth *auth, const struct auth_name *name,
                                         const char *view, const struct auth_zone *near)
{
        for (unsigned depth = next_apex_depth(auth, name->depth); depth > 0;
             depth = next_apex_depth(auth, depth - 1)) {
                const uint8_t *apex = name->wire + name->at[name->depth - depth];
                const size_t length = (size_t)(name->wire + name->length - apex);
                const struct auth_zone *zone;

                if ((auth->apex_lengths & auth_depth_bit((unsigned)length)) == 0)
                        continue;
                if (near != NULL && near->apex.length == length &&
                    svc_bytes_equal(near->apex.wire, apex, length))
                        return near;
                zone = find_zone(auth, apex, length, view);
                if (zone != NULL)
                        return zone;
        }
        return NULL;
}

const struct auth_zone *auth_zone_of(const struct auth *auth, const uint8_t *name, const char *view)
{
        struct auth_name split;

        auth_name_split(&split, name);
        return auth_zone_around(auth, &split, view, NULL);
}

static size_t padded(size_t size)
{
        return (size + 3) & ~(size_t)3;
}

static size_t head_size(size_t count)
{
        return sizeof(struct auth_rrset) + (count + 1) * sizeof(uint16_t);
}

static void write_rrset(struct auth_rrset *rrset, const struct auth_record records[], size_t count)
{
        *rrset = (struct auth_rrset){UINT32_MAX, records[0].type, (uint16_t)count};
        rrset->at[0] = (uint16_t)head_size(count);
        for (size_t i = 0; i < count; i++) {
                memcpy((uint8_t *)rrset + rrset->at[i], records[i].data, records[i].length);
                rrset->at[i + 1] = (uint16_t)(rrset->at[i] + records[i].length);
                if (records[i].ttl_s < rrset->ttl_s)
                        rrset->ttl_s = records[i].ttl_s;
        }
}

// @payload  NULL to measure it. returns  its size.
static size_t write_payload(uint8_t *payload, const struct auth_record records[], size_t count)
{
        size_t size = 0, end;

        for (size_t first = 0; first < count; first = end) {
                size_t data = 0;

                for (end = first; end < count && records[end].type == records[first].type; end++)
                        data += records[end].length;
                assert(data + (end - first) * DNS_RECORD_DATA <= AUTH_RRSET_BYTES_MAX);
                if (payload != NULL)
                        write_rrset((struct auth_rrset *)(payload + size), records + first,
                                    end - first);
                size += padded(head_size(end - first) + data);
        }
        return size;
}

int auth_set(struct auth *auth, const uint8_t *key, uint16_t key_length,
             const struct auth_record records[], size_t count)
{
        const struct svc_key name = hashed(key, key_length);
        struct svc_entry *entry;
        const int ret =
            svc_table_new_entry(auth->table, &name, write_payload(NULL, records, count), &entry);

        if (ret < 0)
                return ret;
        write_payload((uint8_t *)entry + entry->payload_offset, records, count);
        return svc_table_put(auth->table, entry);
}

void auth_remove(struct auth *auth, const uint8_t *key, uint16_t key_length)
{
        const struct svc_key name = hashed(key, key_length);

        svc_table_remove(auth->table, &name);
}

const struct auth_rrset *auth_rrset_of(const struct svc_entry *node, uint16_t type)
{
        if (node == NULL)
                return NULL;
        for (size_t at = node->payload_offset; at < node->size;) {
                const struct auth_rrset *rrset =
                    (const struct auth_rrset *)((const uint8_t *)node + at);

                if (rrset->type == type || type == DNS_TYPE_ANY)
                        return rrset;
                at += padded(rrset->at[rrset->count]);
        }
        return NULL;
}
