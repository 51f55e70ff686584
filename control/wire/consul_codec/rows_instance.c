#include "control/wire/consul_codec/rows.h"

// Lists, and instances: a service with its node and the checks of both.

#define LIST_HEAD_SIZE 5 // array 32

size_t consul_begin_list(struct byte_buffer *b, const char *name)
{
        pack_put_text(b, name);
        byte_buffer_append(b, "\xdd\0\0\0\0", LIST_HEAD_SIZE);
        return b->len - LIST_HEAD_SIZE;
}

void consul_end_list(struct byte_buffer *b, size_t at, uint32_t count)
{
        for (unsigned i = 0; i < 4; i++)
                b->bytes[at + 1 + i] = (uint8_t)(count >> (24 - 8 * i));
}

void consul_put_instance(struct byte_buffer *b, const struct store *store,
                         const struct service_record *record)
{
        const char *const owners[] = {"", record->service.id};
        const struct check_record *check;
        struct store_iter it;
        uint32_t count = 0;
        size_t at;

        pack_put_map(b, 3);
        wire_put_name(b, "Node");
        consul_put_node(b, store_node_get(store, record->service.node));
        wire_put_name(b, "Service");
        consul_put_service(b, record);
        at = consul_begin_list(b, "Checks");
        for (unsigned i = 0; i < 2; i++) {
                store_checks_of_instance(store, record->service.node, owners[i], &it);
                for (; (check = store_next_check(&it)) != NULL; count++)
                        consul_put_check(b, check);
        }
        consul_end_list(b, at, count);
}
