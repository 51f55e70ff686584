#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "control/wire/http/http_internal.h"
#include "control/wire/http/precheck.h"
#include "lictor/units.h"

#define HEAD_ROOM 2048u
#define BODY_ROOM 65536u
// As Go does, heads may be a little longer than the limit says.
#define HEAD_SLOP 4096u
// A head has this part of the idle time to arrive. So has a body, and a millisecond for so many of
// its bytes.
#define DEADLINE_DIVISOR  4u
#define BODY_BYTES_PER_MS 4u

static const struct http_refusal too_slow = {408, "408 Request Timeout"};

static uint64_t deadline_ms(const struct http_connection *connection)
{
        return (uint64_t)connection->server->config.idle_timeout_s * 1000 / DEADLINE_DIVISOR;
}

// Of a head only the first bytes are a sign of life, so that active_ms tells when it began.
static bool is_sign_of_life(const struct http_connection *connection, size_t len)
{
        if (connection->phase != HTTP_READS_HEAD)
                return connection->phase != HTTP_DROPS;
        return connection->in_len == len &&
               (len > 2 || (connection->in[0] != '\r' && connection->in[0] != '\n'));
}

static bool is_head_late(const struct http_connection *connection)
{
        // Signs of life are noted once a second.
        return !connection->may_read && uv_now(connection->server->loop) - connection->active_ms >
                                            deadline_ms(connection) + 1000;
}

static bool is_body_late(const struct http_connection *connection)
{
        const struct http_request *request = connection->request;

        return !connection->may_read &&
               (uv_hrtime() - request->begun_ns) / NS_PER_MS >
                   deadline_ms(connection) +
                       (request->body_len + connection->dropped) / BODY_BYTES_PER_MS;
}

// Makes room behind what is there. returns  false without memory.
static bool reserve(struct http_connection *connection)
{
        size_t wanted = connection->phase == HTTP_READS_HEAD ? HEAD_ROOM : BODY_ROOM;
        char *grown;

        if (connection->in_at > 0) {
                connection->in_len -= connection->in_at;
                memmove(connection->in, connection->in + connection->in_at, connection->in_len);
                connection->in_at = 0;
        }
        if (connection->in_len == connection->in_capacity && wanted <= connection->in_capacity)
                wanted = 2 * connection->in_capacity;
        if (wanted <= connection->in_capacity)
                return true;
        grown = realloc(connection->in, wanted);
        if (grown == NULL)
                return false;
        connection->in = grown;
        connection->in_capacity = wanted;
        return true;
}

// returns  false when nothing has come.
static bool receive(struct http_connection *connection)
{
        size_t room;
        ssize_t len;

        if (!connection->may_read)
                return false;
        if (!reserve(connection)) {
                connection->phase = HTTP_ENDED;
                return false;
        }
        room = connection->in_capacity - connection->in_len;
        if (connection->tls != NULL)
                len = tls_socket_receive(connection->tls, connection->fd,
                                         connection->in + connection->in_len, room);
        else
                len = recv(connection->fd, connection->in + connection->in_len, room, MSG_DONTWAIT);
        if (len < 0 && (errno == EAGAIN || errno == EINTR)) {
                connection->may_read = false;
                return false;
        }
        if (len <= 0) {
                connection->phase = HTTP_ENDED;
                return false;
        }
        connection->in_len += (size_t)len;
        connection->may_read =
            connection->tls != NULL ? tls_session_has_input(connection->tls) : (size_t)len == room;
        if (is_sign_of_life(connection, (size_t)len))
                http_connection_touch(connection);
        return true;
}

// Gives back memory that an idle connection need not hold.
static void release(struct http_connection *connection)
{
        if (connection->in_at < connection->in_len || connection->in_capacity <= HEAD_ROOM)
                return;
        free(connection->in);
        connection->in = NULL;
        connection->in_at = connection->in_len = connection->in_capacity = 0;
}

static bool refuse(struct http_connection *connection, struct http_refusal refusal)
{
        http_send_refusal(connection, refusal);
        return true;
}

static bool refuse_long_head(struct http_connection *connection, const char *text, size_t len)
{
        static const struct http_refusal line = {414, "414 URI Too Long"},
                                         fields = {431, "431 Request Header Fields Too Large"};

        return refuse(connection, memchr(text, '\n', len) == NULL ? line : fields);
}

static bool begin_request(struct http_connection *connection, const char *text, size_t len)
{
        struct http_request *request = http_request_make(connection->server, text, len);
        struct http_refusal refusal;
        struct http_head head;

        connection->in_at += len;
        connection->scanned = 0;
        if (request == NULL) {
                connection->phase = HTTP_ENDED;
                return false;
        }
        refusal = http_head_parse(request->text, len, &head);
        if (refusal.status != 0) {
                http_request_destroy(request);
                return refuse(connection, refusal);
        }
        request->connection = connection;
        connection->request = request;
        connection->closes = head.closes;
        connection->is_old = head.is_old;
        connection->is_chunked = head.is_chunked;
        connection->chunks = (struct http_chunks){0};
        connection->body_left = head.body_len;
        connection->dropped = 0;
        connection->has_unread = !http_request_begin(request, &head);
        connection->phase = connection->has_unread ? HTTP_WAITS : HTTP_READS_BODY;
        if (connection->has_unread || (!head.is_chunked && head.body_len == 0))
                return true;
        request->expects_continue = head.expects_continue;
        if (!request->is_answered && request->body_limit > HTTP_MEMORY_BODY_MAX &&
            connection->server->precheck != NULL)
                request->screening = HTTP_PRECHECK_DUE;
        else if (head.expects_continue)
                http_send_continue(connection);
        return true;
}

bool http_receive_head(struct http_connection *connection)
{
        const size_t limit = connection->server->config.header_limit + HEAD_SLOP;
        const char *text;
        size_t len, end;

        // Empty lines before a request are passed over (RFC 9112, 2.2).
        while (connection->scanned == 0 && connection->in_at < connection->in_len &&
               (connection->in[connection->in_at] == '\r' ||
                connection->in[connection->in_at] == '\n'))
                connection->in_at++;
        release(connection);
        if (connection->in_at == connection->in_len)
                return receive(connection);
        text = connection->in + connection->in_at;
        len = connection->in_len - connection->in_at;
        // A client that speaks TLS waits for an answer, and may never send the end of a line.
        if (!http_head_may_begin(text, len))
                return refuse(connection, (struct http_refusal){400, "400 Bad Request"});
        end = http_head_end(text, len, &connection->scanned);
        if (end > limit || (end == 0 && len > limit))
                return refuse_long_head(connection, text, limit);
        if (end == 0 && is_head_late(connection))
                return refuse(connection, too_slow);
        return end > 0 ? begin_request(connection, text, end) : receive(connection);
}

void http_precheck_set(struct http_server *server, http_handler precheck)
{
        server->precheck = precheck;
}

void http_precheck_pass(struct http_request *request)
{
        request->screening = HTTP_PRECHECK_PASSED;
        http_request_resume(request);
}

// returns  false while the application has not decided.
static bool precheck_request(struct http_connection *connection)
{
        struct http_request *request = connection->request;

        if (request->screening == HTTP_PRECHECK_DUE) {
                request->screening = HTTP_PRECHECK_ASKED;
                connection->server->precheck(request, connection->server->config.app);
        }
        if (request->screening == HTTP_PRECHECK_ASKED && !request->is_answered) {
                http_request_suspend(request);
                return false;
        }
        request->screening = HTTP_PRECHECK_NONE;
        request->drain = request->is_answered;
        connection->has_unread = request->is_answered && (request->expects_continue ||
                                                          connection->body_left > HTTP_DRAIN_MAX);
        if (connection->has_unread)
                connection->phase = HTTP_WAITS;
        else if (request->expects_continue)
                http_send_continue(connection);
        return true;
}

static void on_spooled(void *arg)
{
        http_request_resume(arg);
}

static void refuse_spooling(struct http_request *request, int error)
{
        request->drain = true;
        http_reply_text(request, 500, "cannot keep the request's body: %s", strerror(-error));
}

static void open_spool(struct http_request *request)
{
        const char *dir = request->server->config.spool_dir;

        request->spool = malloc(sizeof(*request->spool));
        if (request->spool == NULL ||
            spool_open_async(request->spool, request->server->loop, dir != NULL ? dir : "",
                             on_spooled, request) < 0)
                refuse_spooling(request, -ENOMEM);
}

// Suspends the request while the disk is behind. Nothing is read then, which slows the client.
static bool waits_for_spool(struct http_request *request, bool is_complete)
{
        int ret;

        if (request->is_answered) {
                request->drain = true; // it may have been cancelled while it was suspended
                return false;
        }
        ret = is_complete ? spool_finish(request->spool) : 0;
        if (ret == -EINPROGRESS || spool_is_backed_up(request->spool))
                http_request_suspend(request);
        else if (ret < 0)
                refuse_spooling(request, ret);
        return request->suspended;
}

// Hands on a piece of the body. returns  how many bytes were used, or -EINVAL for a broken chunk.
static long take_piece(struct http_connection *connection, const char *data, size_t len)
{
        const char *piece = data;
        size_t piece_len;
        long used;

        if (connection->is_chunked) {
                used = http_chunks_read(&connection->chunks, data, len, &piece, &piece_len);
        } else {
                piece_len = connection->body_left < len ? (size_t)connection->body_left : len;
                connection->body_left -= piece_len;
                used = (long)piece_len;
        }
        if (used < 0 || piece_len == 0)
                return used;
        if (connection->request->drain)
                connection->dropped += piece_len;
        else if (connection->request->body_limit > HTTP_MEMORY_BODY_MAX &&
                 connection->request->spool == NULL)
                open_spool(connection->request);
        http_request_take_body(connection->request, piece, piece_len);
        return used;
}

static bool refuse_body(struct http_connection *connection, struct http_refusal refusal)
{
        http_request_destroy(connection->request);
        connection->request = NULL;
        return refuse(connection, refusal);
}

bool http_receive_body(struct http_connection *connection)
{
        static const struct http_refusal malformed = {400, "400 Bad Request: malformed chunk"};
        const bool is_complete =
            connection->is_chunked ? connection->chunks.is_done : connection->body_left == 0;
        long used;

        if (connection->request->screening != HTTP_PRECHECK_NONE)
                return precheck_request(connection);
        if (connection->request->spool != NULL && waits_for_spool(connection->request, is_complete))
                return false;
        if (is_complete) {
                connection->phase = HTTP_WAITS;
                http_request_end(connection->request);
                return true;
        }
        if (connection->in_at == connection->in_len)
                return is_body_late(connection) ? refuse_body(connection, too_slow)
                                                : receive(connection);
        used = take_piece(connection, connection->in + connection->in_at,
                          connection->in_len - connection->in_at);
        if (used < 0)
                return refuse_body(connection, malformed);
        connection->in_at += (size_t)used;
        if (connection->dropped > HTTP_DRAIN_MAX) {
                // A refused body that may have no end: its client gets the answer now.
                connection->dropped = 0;
                connection->has_unread = true;
                connection->phase = HTTP_WAITS;
        }
        return true;
}

bool http_receive_dropped(struct http_connection *connection)
{
        connection->dropped += connection->in_len - connection->in_at;
        connection->in_at = connection->in_len = 0;
        if (connection->dropped <= HTTP_DRAIN_MAX)
                return receive(connection);
        connection->phase = HTTP_ENDED;
        return false;
}
