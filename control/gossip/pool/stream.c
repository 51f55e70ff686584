#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/base/msgpack/wire_struct.h"
#include "control/gossip/pool/pool_internal.h"
#include "control/wire/socket/connection.h"

/* A connection for one exchange: what is asked and what is answered are one message each. */
enum purpose { PURPOSE_ANSWER, PURPOSE_PUSH_PULL, PURPOSE_PING };

struct stream {
        struct pool *pool;
        struct stream *next, **link;
        struct connection *connection;
        struct sockaddr_storage peer;
        enum purpose purpose;
        bool join;
        uint32_t sequence;
        pool_joined_fn done;
        void *done_arg;
        bool closing, answered;
        struct byte_buffer in, scratch[2];
};

static void on_closed(void *arg)
{
        struct stream *t = arg;
        struct pool *pool = t->pool;

        if (t->purpose == PURPOSE_ANSWER)
                pool->streams_in--;
        byte_buffer_fini(&t->in);
        byte_buffer_fini(&t->scratch[0]);
        byte_buffer_fini(&t->scratch[1]);
        free(t);
        pool_handle_closed(pool);
}

/* Ends the exchange, and tells who wanted it how it ended. */
static void end(struct stream *t, int status, const char *why)
{
        if (t->closing)
                return;
        t->closing = true;
        *t->link = t->next;
        if (t->next)
                t->next->link = t->link;
        if (t->done)
                t->done(t->done_arg, status, why);
        connection_close(t->connection);
}

static int send_message(struct stream *t, const struct byte_buffer *message)
{
        struct pack_slice slice = {message->bytes, (uint32_t)message->len};
        struct byte_buffer out = BYTE_BUFFER_INIT;
        uint8_t nonce[KEYRING_NONCE_BYTES];
        int ret = pool_nonce(nonce);

        if (ret == 0 && encryption_put_stream(&t->pool->encryption, nonce, slice, &out) < 0)
                ret = -EIO;
        if (ret == 0) {
                t->pool->counters.bytes_out += out.len;
                connection_write(t->connection, out.bytes, out.len);
        }
        byte_buffer_fini(&out);
        return ret;
}

static int send_state(struct stream *t, bool join)
{
        struct byte_buffer message = BYTE_BUFFER_INIT;
        int ret;

        serf_put_state(t->pool->serf, join, &message);
        t->pool->counters.state_bytes_out = message.len;
        ret = send_message(t, &message);
        byte_buffer_fini(&message);
        return ret;
}

static int answer_ping(struct stream *t, struct pack_slice body)
{
        struct msgpack_reader r = pack_reader_of(body);
        struct byte_buffer message = BYTE_BUFFER_INIT;
        struct gossip_ping ping;
        int ret = gossip_get_ping(&r, &ping);

        if (ret == 0 && ping.node.length > 0 &&
            !pack_slice_equal(ping.node, serf_self(t->pool->serf)->name))
                ret = -ENOENT;
        if (ret == 0) {
                gossip_put_ack(&message, &(struct gossip_ack){.sequence = ping.sequence});
                ret = send_message(t, &message);
        }
        byte_buffer_fini(&message);
        return ret;
}

static int deliver_user_message(struct stream *t, struct pack_slice body)
{
        static const struct wire_field fields[] = {{"UserMsgLen", WIRE_U32, 0}};
        struct msgpack_reader r = pack_reader_of(body);
        struct swim_address from;
        uint32_t length = 0;

        if (wire_get(&r, fields, 1, NULL, &length) < 0 ||
            pool_address_from((const struct sockaddr *)&t->peer, &from) < 0)
                return -EBADMSG;
        serf_receive(t->pool->serf, &from, GOSSIP_USER, (struct pack_slice){r.at, length},
                     pool_now_us(t->pool));
        end(t, 0, "");
        return 0;
}

static bool is_join(struct pack_slice body)
{
        struct msgpack_reader r = pack_reader_of(body);
        struct gossip_push_pull head;

        return gossip_get_push_pull(&r, &head) == 0 && head.join;
}

/* Takes over what the other side knows. A group that may not be joined ends the exchange. */
static int merge(struct stream *t, struct pack_slice body)
{
        int ret = serf_merge_state(t->pool->serf, body, pool_now_us(t->pool));

        t->pool->counters.state_bytes_in = body.length + 1u; // with its type
        if (ret != -EPERM)
                return ret;
        if (t->purpose == PURPOSE_ANSWER)
                pool_refuse_group(t->pool, (const struct sockaddr *)&t->peer);
        end(t, -EPERM, t->pool->group_fault);
        return 0;
}

/* The other side asked. */
static int answer(struct stream *t, uint8_t type, struct pack_slice body)
{
        int ret;

        t->answered = true;
        connection_wake(t->connection);
        switch (type) {
        case GOSSIP_PUSH_PULL:
                // Ours as it was before theirs, as both do it.
                ret = send_state(t, is_join(body));
                return ret < 0 ? ret : merge(t, body);
        case GOSSIP_PING:
                return answer_ping(t, body);
        case GOSSIP_USER:
                return deliver_user_message(t, body);
        default:
                return -EBADMSG;
        }
}

static int take_error(struct stream *t, struct pack_slice body)
{
        struct msgpack_reader r = pack_reader_of(body);
        struct pack_slice text;
        char why[256];

        if (gossip_get_error(&r, &text) < 0)
                return -EBADMSG;
        snprintf(why, sizeof(why), "remote error: %.*s",
                 (int)(text.length < 200 ? text.length : 200), (const char *)text.bytes);
        end(t, -EREMOTEIO, why);
        return 0;
}

/* The other side answered us. */
static int take_answer(struct stream *t, uint8_t type, struct pack_slice body)
{
        struct msgpack_reader r = pack_reader_of(body);
        uint64_t now_us = pool_now_us(t->pool), refused = t->pool->members_refused;
        struct gossip_ack ack;
        int ret;

        if (type == GOSSIP_ERROR)
                return take_error(t, body);
        if (t->purpose == PURPOSE_PUSH_PULL && type == GOSSIP_PUSH_PULL) {
                ret = merge(t, body);
                if (ret == 0 && t->join && t->pool->members_refused > refused)
                        end(t, -EPERM, "members there cannot be members here");
                if (ret == 0 && t->join && !t->closing)
                        serf_announce_join(t->pool->serf, now_us);
        } else if (t->purpose == PURPOSE_PING && type == GOSSIP_ACK) {
                ret = gossip_get_ack(&r, &ack);
                if (ret == 0 && ack.sequence == t->sequence)
                        serf_stream_acked(t->pool->serf, t->sequence, now_us);
        } else {
                ret = -EBADMSG;
        }
        if (ret == 0)
                end(t, 0, "");
        return ret;
}

static const char *why_refused(int error)
{
        switch (error) {
        case -EACCES:
                return "encryption is on at one side only";
        case -E2BIG:
                return "message too large";
        case -ENOENT:
                return "ping for another node";
        default:
                return "damaged message";
        }
}

static void on_received(void *arg, const uint8_t *bytes, size_t len)
{
        struct stream *t = arg;
        struct pool *pool = t->pool;
        struct pack_slice message, body;
        int ret;

        pool->counters.bytes_in += len;
        byte_buffer_append(&t->in, bytes, len);
        ret = encryption_open_stream(&pool->encryption,
                                     (struct pack_slice){t->in.bytes, (uint32_t)t->in.len},
                                     t->scratch, &message);
        if (ret == 0)
                return;
        connection_pause(t->connection, true);
        if (ret > 0) {
                body = (struct pack_slice){message.bytes + 1, message.length - 1};
                ret = t->purpose == PURPOSE_ANSWER ? answer(t, message.bytes[0], body)
                                                   : take_answer(t, message.bytes[0], body);
        }
        if (ret < 0) {
                pool_refuse(pool, ret, (const struct sockaddr *)&t->peer);
                end(t, ret, why_refused(ret));
        }
        pool_changed(pool);
}

static void on_connected(void *arg)
{
        struct stream *t = arg;
        const int ret =
            t->purpose == PURPOSE_PUSH_PULL ? send_state(t, t->join) : send_message(t, &t->in);

        t->in.len = 0;
        if (ret < 0)
                end(t, ret, uv_strerror(ret));
}

static void on_flush(void *arg)
{
        struct stream *t = arg;

        if (t->answered && connection_backlog(t->connection) == 0)
                end(t, 0, "");
}

static void on_ended(void *arg, int error, const char *text)
{
        end(arg, error, error == UV_EOF ? "EOF" : text);
}

/* Begins an exchange. returns  NULL without memory; the connection is closed then. */
static struct stream *create(struct pool *pool, enum purpose purpose,
                             struct connection *take_connection, const struct sockaddr *peer)
{
        struct stream *t = calloc(1, sizeof(*t));
        const struct connection_events events = {.arg = t,
                                                 .connected = on_connected,
                                                 .received = on_received,
                                                 .flush = on_flush,
                                                 .ended = on_ended,
                                                 .closed = on_closed};

        if (t == NULL) {
                connection_close(take_connection);
                return NULL;
        }
        t->pool = pool;
        t->purpose = purpose;
        t->connection = take_connection;
        memcpy(&t->peer, peer,
               peer->sa_family == AF_INET6 ? sizeof(struct sockaddr_in6)
                                           : sizeof(struct sockaddr_in));
        pool->open_handles++;
        pool->streams_in += purpose == PURPOSE_ANSWER;
        t->next = pool->streams;
        t->link = &pool->streams;
        if (t->next)
                t->next->link = &t->next;
        pool->streams = t;
        connection_set_events(take_connection, &events);
        connection_set_deadline(take_connection, pool->options.stream_timeout_ms);
        return t;
}

static bool admits(struct pool *pool, const struct sockaddr *peer)
{
        struct swim_address from;

        if (pool_address_from(peer, &from) < 0 || !pool_allows(pool, &from)) {
                pool_refuse(pool, -EPERM, peer);
                return false;
        }
        pool->counters.refused_streams += pool->streams_in >= STREAMS_IN_MAX;
        return pool->streams_in < STREAMS_IN_MAX;
}

void pool_stream_accept(void *arg, int take_fd, const struct sockaddr_storage *peer)
{
        struct pool *pool = arg;
        uv_tcp_t *tcp;

        pool->counters.streams_in++;
        if (!admits(pool, (const struct sockaddr *)peer)) {
                close(take_fd);
                return;
        }
        tcp = listener_wrap(pool->options.loop, take_fd);
        if (tcp != NULL)
                (void)create(pool, PURPOSE_ANSWER,
                             connection_adopt(tcp, &(struct connection_events){0}),
                             (const struct sockaddr *)peer);
}

static int connect_to(struct pool *pool, enum purpose purpose, const struct sockaddr *address,
                      struct stream **out)
{
        struct connection *connection;
        const int ret =
            connection_open(pool->options.loop, &(struct connection_target){.address = address},
                            &(struct connection_events){0}, &connection);

        pool->counters.streams_out++;
        if (ret < 0)
                return ret;
        *out = create(pool, purpose, connection, address);
        return *out != NULL ? 0 : -ENOMEM;
}

int pool_stream_push_pull(struct pool *pool, const struct sockaddr *address, bool join,
                          pool_joined_fn done, void *arg)
{
        struct stream *t;
        const int ret = connect_to(pool, PURPOSE_PUSH_PULL, address, &t);

        if (ret < 0)
                return ret;
        t->join = join;
        t->done = done;
        t->done_arg = arg;
        return 0;
}

void pool_stream_ping(struct pool *pool, const struct swim_address *to, struct pack_slice ping,
                      uint32_t sequence)
{
        struct sockaddr_storage address;
        struct stream *t;

        pool_address_to(to, &address);
        if (connect_to(pool, PURPOSE_PING, (const struct sockaddr *)&address, &t) < 0)
                return;
        t->sequence = sequence;
        byte_buffer_append(&t->in, ping.bytes, ping.length);
}

void pool_streams_close(struct pool *pool)
{
        while (pool->streams)
                end(pool->streams, -ECANCELED, "the agent is shutting down");
}
