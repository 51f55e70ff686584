#include "control/base/msgpack/wire_struct.h"
#include "control/gossip/serf/serf_internal.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <string.h>

#define PREFIX "_serf_"

struct key_request {
        struct pack_slice key;
};

static const struct wire_field request_fields[] = {
    WIRE_FIELD(struct key_request, key, "Key", WIRE_BYTES),
};

struct key_answer {
        bool result;
        const char *message;
        bool list;
};

static void put_base64(struct byte_buffer *b, const struct keyring_key *key)
{
        gnutls_datum_t bytes = {(unsigned char *)key->bytes, key->length}, text;

        if (gnutls_base64_encode2(&bytes, &text) < 0) {
                pack_put_text(b, "");
                return;
        }
        pack_put_raw(b, (struct pack_slice){text.data, text.size});
        gnutls_free(text.data);
}

static void respond(struct serf *s, const struct serf_query *query, const struct key_answer *a)
{
        const struct keyring *ring = s->options.keyring;
        struct byte_buffer b = BYTE_BUFFER_INIT;
        uint8_t type = SERF_KEY_RESPONSE;
        unsigned count = a->list && ring ? ring->key_count : 0;

        byte_buffer_append(&b, &type, 1);
        pack_put_map(&b, 4);
        pack_put_text(&b, "Result");
        pack_put_bool(&b, a->result);
        pack_put_text(&b, "Message");
        pack_put_text(&b, a->message);
        pack_put_text(&b, "Keys");
        pack_put_array(&b, count);
        for (unsigned i = 0; i < count; i++)
                put_base64(&b, &ring->keys[i]);
        pack_put_text(&b, "PrimaryKey");
        if (count > 0)
                put_base64(&b, &ring->keys[0]);
        else
                pack_put_text(&b, "");
        (void)serf_respond(s, query, serf_slice_of(&b), s->now_us);
        byte_buffer_fini(&b);
}

static const char *why_not(int error)
{
        switch (error) {
        case -ENOENT:
                return "requested key is not in the keyring";
        case -EBUSY:
                return "removing the primary key is not allowed";
        case -ENOSPC:
                return "the keyring is full: remove an old key first";
        case -EINVAL:
                return "key size must be 16, 24 or 32 bytes";
        case -EAGAIN:
                return "too many changes of the keyring are waiting for the disk";
        default:
                return "the keyring could not be saved";
        }
}

static void end_change(struct serf *s, int result)
{
        struct key_change *first = &s->key_changes[0];
        const struct key_answer answer = {.result = result == 0,
                                          .message = result == 0 ? "" : why_not(result)};

        if (result == 0)
                *s->options.keyring = s->next_ring;
        first->query.source_node.bytes = first->source_node;
        respond(s, &first->query, &answer);
        memmove(s->key_changes, s->key_changes + 1, --s->key_change_count * sizeof(*first));
}

// One at a time, since each change builds on the ring that the one before has stored.
static void run_changes(struct serf *s)
{
        while (s->key_change_count > 0) {
                int ret;

                s->next_ring = *s->options.keyring;
                ret = s->key_changes[0].apply(&s->next_ring, &s->key_changes[0].key);
                if (ret == 0 && s->hooks.keys_changed != NULL)
                        ret = s->hooks.keys_changed(s->hooks.arg, &s->next_ring);
                if (ret == -EINPROGRESS)
                        return;
                end_change(s, ret);
        }
}

void serf_keys_stored(struct serf *s, int result, uint64_t now_us)
{
        s->now_us = now_us;
        // The disk's ENOSPC and ENOENT must not be taken for the ring's.
        end_change(s, result < 0 ? -EIO : 0);
        run_changes(s);
}

static int queue_change(struct serf *s, const struct serf_query *query, key_change_fn apply)
{
        struct msgpack_reader r = {query->payload.bytes + 1,
                                   query->payload.bytes + query->payload.length};
        struct key_change change = {.query = *query, .apply = apply};
        struct key_request request = {0};

        if (query->payload.length < 1 || query->payload.bytes[0] != SERF_KEY_REQUEST ||
            query->source_node.length > sizeof(change.source_node) ||
            wire_get(&r, request_fields, 1, NULL, &request) < 0 ||
            keyring_key_make(request.key.bytes, request.key.length, &change.key) < 0)
                return -EINVAL;
        if (s->key_change_count == KEY_CHANGE_MAX)
                return -EAGAIN;
        if (query->source_node.length > 0)
                memcpy(change.source_node, query->source_node.bytes, query->source_node.length);
        change.query.name = change.query.payload = (struct pack_slice){0};
        s->key_changes[s->key_change_count++] = change;
        if (s->key_change_count == 1)
                run_changes(s);
        return 0;
}

static void answer_keys(struct serf *s, const struct serf_query *query, key_change_fn change)
{
        struct key_answer answer = {.message = ""};

        if (s->options.keyring == NULL || s->options.keyring->key_count == 0) {
                answer.message = "keyring is empty (encryption not enabled)";
        } else if (change == NULL) {
                answer.result = answer.list = true;
        } else {
                int ret = queue_change(s, query, change);

                if (ret == 0)
                        return;
                answer.message = why_not(ret);
        }
        respond(s, query, &answer);
}

bool serf_answer_internal(struct serf *s, const struct serf_query *query)
{
        static const struct {
                const char *name;
                key_change_fn change; /* NULL: only list */
        } commands[] = {
            {PREFIX "install-key", keyring_install},
            {PREFIX "use-key", keyring_use},
            {PREFIX "remove-key", keyring_remove},
            {PREFIX "list-keys", NULL},
        };

        if (query->name.length < strlen(PREFIX) ||
            memcmp(query->name.bytes, PREFIX, strlen(PREFIX)) != 0)
                return false;
        for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
                if (pack_slice_equal(query->name, pack_slice_of(commands[i].name)))
                        answer_keys(s, query, commands[i].change);
        // A ping is answered by its acknowledgement; other internal names are for others.
        return true;
}
