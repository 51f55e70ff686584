#include "control/dns/zones/from_catalog/claims.h"

#include <stdlib.h>

#include "control/base/bytes/memory.h"

struct claim {
        size_t holders;
        size_t length;
        uint8_t bytes[];
};

struct claimed_name {
        long record_count; // at and below it
        bool is_changed;
        bool is_incomplete;
        uint16_t length;
        uint8_t key[];
};

void claims_init(struct claims *claims, struct zone_set *set)
{
        *claims = (struct claims){.set = set, .records = btree_create(), .names = btree_create()};
}

void claims_fini(struct claims *claims)
{
        btree_strip(claims->records, free, SIZE_MAX);
        btree_destroy(claims->records);
        btree_strip(claims->names, free, SIZE_MAX);
        btree_destroy(claims->names);
        free(claims->changed);
        free(claims->gathered);
}

static void note_change(struct claims *claims, struct claimed_name *name)
{
        if (name->is_changed)
                return;
        name->is_changed = true;
        ARRAY_RESERVE(claims->changed, claims->changed_count, claims->changed_capacity);
        claims->changed[claims->changed_count++] = name;
}

// Count a record that comes or goes at its owner and all ancestors.
static void count_record(struct claims *claims, const struct claim *claim, int change)
{
        const uint16_t owner_length = record_owner_length(claim->bytes);
        uint8_t key[AUTH_KEY_MAX];

        memcpy(key, claim->bytes, owner_length);
        for (uint16_t length = owner_length; length > 0; length = auth_key_parent(key, length)) {
                struct claimed_name *name = btree_get(claims->names, key, length);

                if (name == NULL) {
                        name = memory_get_zeroed(1, sizeof(*name) + length);
                        name->length = length;
                        memcpy(name->key, key, length);
                        btree_set(claims->names, name->key, length, name);
                        note_change(claims, name);
                }
                name->record_count += change;
                if (length == owner_length || name->record_count == 0)
                        note_change(claims, name);
        }
}

struct claim *claims_take(struct claims *claims, const struct btree_entry *record)
{
        struct claim *claim = btree_get(claims->records, record->key, record->key_len);

        if (claim == NULL) {
                claim = memory_get_zeroed(1, sizeof(*claim) + record->key_len);
                claim->length = record->key_len;
                memcpy(claim->bytes, record->key, claim->length);
                btree_set(claims->records, claim->bytes, claim->length, claim);
                count_record(claims, claim, 1);
        }
        claim->holders++;
        return claim;
}

void claims_release(struct claims *claims, struct claim *take_claim)
{
        if (--take_claim->holders > 0)
                return;
        count_record(claims, take_claim, -1);
        free(btree_remove(claims->records, take_claim->bytes, take_claim->length));
}

// Gather a name's records; of too many of a type, the best-ranked. returns  whether that is all.
static bool gather(struct claims *claims, const struct claimed_name *name)
{
        const uint32_t ttl_s = claims->set->zones[load_be16(name->key)].ttl_s;
        struct btree_cursor cursor;
        const struct claim *claim;
        bool is_all = true;
        uint16_t type = 0;
        size_t bytes = 0;

        claims->gathered_count = 0;
        btree_seek_prefix(claims->records, name->key, name->length, &cursor);
        while ((claim = btree_cursor_next(&cursor, NULL, NULL)) != NULL) {
                const struct auth_record record = record_unpack(claim->bytes, claim->length, ttl_s);

                bytes = (record.type == type ? bytes : 0) + DNS_RECORD_DATA + record.length;
                type = record.type;
                if (bytes > AUTH_RRSET_BYTES_MAX) {
                        is_all = false;
                        continue;
                }
                ARRAY_RESERVE(claims->gathered, claims->gathered_count, claims->gathered_capacity);
                claims->gathered[claims->gathered_count++] = record;
        }
        return is_all;
}

void claims_publish(struct claims *claims)
{
        struct auth *auth = &claims->set->auth;

        for (size_t i = 0; i < claims->changed_count; i++) {
                struct claimed_name *name = claims->changed[i];

                claims->incomplete_count -= name->is_incomplete;
                if (name->record_count == 0) {
                        auth_remove(auth, name->key, name->length);
                        free(btree_remove(claims->names, name->key, name->length));
                        continue;
                }
                name->is_changed = false;
                name->is_incomplete = !gather(claims, name);
                if (auth_set(auth, name->key, name->length, claims->gathered,
                             claims->gathered_count) < 0)
                        name->is_incomplete = true;
                claims->incomplete_count += name->is_incomplete;
        }
        claims->changed_count = 0;
        svc_table_commit(auth->table);
}
