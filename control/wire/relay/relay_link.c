#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/wire/relay/relay_internal.h"
#include "control/wire/server_port/dial.h"

#define CONNECT_TIMEOUT_MS 3000u
#define IDLE_MS            60000u
/* A server that is silent while calls wait is pinged after PING_MS and dropped after SILENT_MS. */
#define PING_MS   2000u
#define SILENT_MS 6000u

// The link is off the list before its calls are tried again: they may need a new one to this
// server.
static void drop(struct relay_link *take_link, const char *what, enum relay_error error)
{
        struct relay *relay = take_link->relay;
        struct relay_link **at = &relay->links;
        bool in_use = !TAILQ_EMPTY(&take_link->calls);
        struct relay_call *call;
        uint64_t suppressed;

        while (*at != take_link)
                at = &(*at)->next;
        *at = take_link->next;
        if (take_link->stream != NULL)
                relay->options.transport->close(take_link->stream);
        if (take_link->connecting != NULL)
                connection_close(take_link->connecting);
        if (in_use && !relay->closing) {
                relay_server_failed(relay, take_link->address);
                if (relay->options.log != NULL &&
                    log_limit_allow(&relay->complaints, uv_now(relay->options.loop), &suppressed))
                        log_warn(relay->options.log, "client",
                                 "RPC failed to server: server_addr=%s error=\"%s\" others=%llu",
                                 take_link->address, what, (unsigned long long)suppressed);
        }
        while ((call = TAILQ_FIRST(&take_link->calls)) != NULL)
                relay_call_failed(call, error);
        free(take_link);
}

void relay_link_drop(struct relay_link *take_link, const char *what)
{
        drop(take_link, what, RELAY_LOST);
}

static void on_message(void *arg, enum relay_kind kind, uint64_t id, const uint8_t *bytes,
                       size_t len)
{
        struct relay_link *link = arg;

        link->active_ms = link->used_ms = uv_now(link->relay->options.loop);
        link->pinged = link->is_unproven = false;
        if (!relay_take_message(link->relay, kind, id, bytes, len, link->address))
                relay_link_drop(link, "it violates the protocol");
}

// In TLS 1.3 the client's handshake is over before the server has judged its certificate.
static void on_ended(void *arg, const char *what)
{
        struct relay_link *link = arg;

        if (what[0] == '\0' && link->is_unproven)
                drop(link, RELAY_SHUT_OUT_TEXT, RELAY_SHUT_OUT);
        else
                relay_link_drop(link, what[0] != '\0' ? what : "EOF");
}

static int send_call(struct relay_link *link, struct relay_call *call)
{
        int ret = link->relay->options.transport->send(link->stream, (enum relay_kind)call->kind,
                                                       call->node.id, call->bytes, call->len);

        call->sent = call->sent || ret == 0;
        return ret;
}

static void on_connected(void *arg)
{
        struct relay_link *link = arg;
        struct connection *connection = link->connecting;
        const struct relay_stream_events events = {.arg = link,
                                                   .message = on_message,
                                                   .ended = on_ended,
                                                   .message_max = RELAY_ANSWER_MAX,
                                                   .partial_max = RELAY_ANSWER_MAX};
        struct relay_call *call = TAILQ_FIRST(&link->calls);
        int ret = 0;

        link->connecting = NULL;
        link->active_ms = uv_now(link->relay->options.loop);
        link->is_unproven = tls_stream_session((uv_stream_t *)connection_tcp(connection)) != NULL;
        link->stream = link->relay->options.transport->create(connection, &events);
        if (link->stream == NULL)
                ret = -ENOMEM;
        for (; ret == 0 && call != NULL; call = TAILQ_NEXT(call, entry))
                ret = send_call(link, call);
        if (ret < 0)
                relay_link_drop(link, strerror(-ret));
}

static void on_not_connected(void *arg, int error, const char *text)
{
        (void)error;
        relay_link_drop(arg, text);
}

static struct relay_link *find_link(struct relay *relay, const char *address,
                                    const char *datacenter)
{
        struct relay_link *link = relay->links;

        while (link != NULL &&
               (strcmp(link->address, address) != 0 || strcmp(link->datacenter, datacenter) != 0))
                link = link->next;
        return link;
}

static struct relay_link *make_link(struct relay *relay, const char *address,
                                    const char *datacenter)
{
        const size_t size = strlen(datacenter) + 1;
        struct relay_link *link = calloc(1, sizeof(*link) + size);
        const struct connection_events events = {
            .arg = link, .connected = on_connected, .ended = on_not_connected};
        struct connection_security security = {.tls = relay->options.tls,
                                               .is_anonymous = relay->options.is_anonymous};

        if (link == NULL)
                return NULL;
        link->relay = relay;
        snprintf(link->address, sizeof(link->address), "%s", address);
        TAILQ_INIT(&link->calls);
        link->active_ms = link->used_ms = uv_now(relay->options.loop);
        security.datacenter = memcpy(link->datacenter, datacenter, size);
        link->connecting = dial_start(relay->options.loop, address, &security, &events);
        if (link->connecting == NULL) {
                free(link);
                return NULL;
        }
        link->next = relay->links;
        relay->links = link;
        return link;
}

int relay_link_put(struct relay *relay, const char *address, struct relay_call *call)
{
        const char *datacenter =
            relay->options.crosses_datacenters && strcmp(call->area->datacenter, RELAY_LEADER) != 0
                ? call->area->datacenter
                : "";
        struct relay_link *link = find_link(relay, address, datacenter);
        int ret;

        if (link == NULL)
                link = make_link(relay, address, datacenter);
        if (link == NULL)
                return -ENOTCONN;
        ret = link->stream != NULL ? send_call(link, call) : 0;
        if (ret < 0)
                return ret;
        call->link = link;
        relay_call_move(call, &link->calls);
        return 0;
}

void relay_hurry(struct relay *relay, const char *address, uint64_t within_ms)
{
        const struct relay_link *link = find_link(relay, address, "");
        uint64_t until_ms = uv_now(relay->options.loop) + within_ms;
        struct relay_call *call;

        if (link == NULL)
                return;
        TAILQ_FOREACH(call, &link->calls, entry)
        {
                if (call->deadline.slot == 0 || call->deadline.at_ms > until_ms)
                        timer_heap_set(&relay->deadlines, &call->deadline, until_ms);
        }
}

// A connection that breaks now is reported by an event.
static void send_for(struct relay_call *call, enum relay_kind kind, const void *bytes, size_t len)
{
        const struct relay_link *link = call->link;

        if (link != NULL && link->stream != NULL && call->sent)
                call->relay->options.transport->send(link->stream, kind, call->node.id, bytes, len);
}

void relay_more(struct relay_call *call, uint32_t dealt_with)
{
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        relay_more_encode(dealt_with, &bytes);
        send_for(call, RELAY_MORE, bytes.bytes, bytes.len);
        byte_buffer_fini(&bytes);
}

void relay_note(struct relay_call *call, const void *bytes, size_t len)
{
        send_for(call, RELAY_NOTE, bytes, len);
}

void relay_avoid_server(const struct relay_call *call)
{
        if (call->link != NULL)
                rotation_fail(&call->area->rotation, call->link->address,
                              uv_now(call->relay->options.loop));
}

// --- The protocol between Lictor's agents.

static void *create_own(struct connection *take_connection,
                        const struct relay_stream_events *events)
{
        struct relay_stream *stream =
            relay_stream_create(take_connection, &relay_own_framing, events);

        if (stream != NULL)
                relay_stream_begin(stream);
        return stream;
}

static int send_own(void *stream, enum relay_kind kind, uint64_t id, const void *bytes, size_t len)
{
        return relay_stream_send(stream, kind, id, bytes, len);
}

static void cancel_own(void *stream, uint64_t id)
{
        if (relay_stream_withdraw(stream, id))
                return;
        relay_stream_cancel(stream, id);
        relay_stream_send(stream, RELAY_CANCEL, id, NULL, 0);
}

static void close_own(void *take_stream)
{
        relay_stream_close(take_stream);
}

const struct relay_transport relay_own_transport = {create_own, send_own, cancel_own, close_own};

// --- Time.

static const char *verdict(struct relay_link *link, uint64_t now_ms)
{
        uint64_t silent_ms = now_ms - link->active_ms;

        if (link->connecting != NULL)
                return silent_ms > CONNECT_TIMEOUT_MS ? "connecting takes too long" : NULL;
        if (TAILQ_EMPTY(&link->calls)) {
                link->active_ms = now_ms;
                return now_ms - link->used_ms > IDLE_MS ? "" : NULL;
        }
        // Without pings calls wait until their own deadlines.
        if (silent_ms > PING_MS && !link->pinged)
                link->pinged =
                    link->relay->options.transport->send(link->stream, RELAY_PING, 0, NULL, 0) == 0;
        return silent_ms > SILENT_MS && link->pinged ? "it does not answer" : NULL;
}

void relay_link_tick(struct relay *relay, uint64_t now_ms)
{
        struct relay_link *link = relay->links;

        while (link != NULL) {
                const char *what = verdict(link, now_ms); // NOLINT(clang-analyzer-unix.Malloc)

                if (what == NULL) {
                        link = link->next;
                        continue;
                }
                relay_link_drop(link, what);
                // Its calls may have made links.
                link = relay->links;
        }
}
