// From a zone's list of records to the table's entries.

#include <stdlib.h>

#include "control/base/bytes/ascii.h"
#include "control/base/bytes/memory.h"
#include "control/dns/zones/zone_set.h"

// The records of one name.
struct node {
        struct auth_record *records;
        size_t count, capacity;
        size_t rrset_bytes; // of the last type
};

// returns  why a record cannot stand beside the one before it, or NULL.
static const char *node_add(struct node *node, struct auth_record record)
{
        struct auth_record *last = node->count > 0 ? &node->records[node->count - 1] : NULL;

        if (last == NULL || last->type != record.type) {
                node->rrset_bytes = 0;
        } else if (last->length == record.length &&
                   memcmp(last->data, record.data, record.length) == 0) {
                last->ttl_s = record.ttl_s < last->ttl_s ? record.ttl_s : last->ttl_s;
                return NULL;
        } else if (record.type == DNS_TYPE_SOA) {
                return "a zone has one SOA record";
        }
        if (last != NULL && (last->type == DNS_TYPE_CNAME || record.type == DNS_TYPE_CNAME))
                return "a name with a CNAME has no other records";
        node->rrset_bytes += DNS_RECORD_DATA + record.length;
        if (node->rrset_bytes > AUTH_RRSET_BYTES_MAX)
                return "the records of one name and type do not fit a message";
        ARRAY_RESERVE(node->records, node->count, node->capacity);
        node->records[node->count++] = record;
        return NULL;
}

static int set_with_ancestors(struct auth *auth, const uint8_t *owner, uint16_t length,
                              const struct node *node)
{
        int ret = auth_set(auth, owner, length, node->records, node->count);
        uint8_t key[AUTH_KEY_MAX];

        memcpy(key, owner, length);
        while (ret == 0 && (length = auth_key_parent(key, length)) > 0 &&
               !auth_has(auth, key, length))
                ret = auth_set(auth, key, length, NULL, 0);
        return ret;
}

static int compile_sorted(struct zone_load *load, struct node *node)
{
        const struct record_list *list = &load->records;

        for (size_t i = 0; i < list->count; i++) {
                const struct btree_entry *item = &list->items[i];
                const struct record_source *source = item->value;
                const uint16_t length = record_owner_length(item->key);
                const char *fault =
                    node_add(node, record_unpack(item->key, item->key_len, source->ttl_s));

                if (fault != NULL) {
                        const struct record_source *other = item[-1].value;

                        return error_set(load->error, load->error_size, "%s:%u: %s; see also %s:%u",
                                         source->file, source->line, fault, other->file,
                                         other->line);
                }
                if (i + 1 < list->count && item[1].key_len > length &&
                    memcmp(item[1].key, item->key, length) == 0)
                        continue;
                if (set_with_ancestors(&load->set->auth, item->key, length, node) < 0)
                        return error_set(load->error, load->error_size, "out of memory");
                load->set->record_count += node->count;
                node->count = 0;
        }
        return 0;
}

int zone_compile(struct zone_load *load)
{
        struct node node = {0};
        int ret;

        if (load->records.count > 1)
                btree_entries_sort(load->records.items, load->records.count);
        ret = compile_sorted(load, &node);
        free(node.records);
        return ret;
}
