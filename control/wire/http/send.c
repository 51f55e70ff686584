#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <time.h>

#include "control/base/text/strconv.h"
#include "control/wire/http/http_internal.h"

// How much of a stream is read at once, and the room around it for the marks of a chunk.
#define STREAM_BLOCK_LEN 65536u
#define CHUNK_HEAD_ROOM  16u
#define CHUNK_ROOM       (CHUNK_HEAD_ROOM + STREAM_BLOCK_LEN + 2)
// The status line and the headers that are made here.
#define HEAD_ROOM 256u
// Room for a usual head stays with the connection.
#define OUT_KEPT_MAX 1024u
// Up to this size, copying an answer's parts together costs less than sendmsg() gathering them.
#define JOINED_MAX 8192u
// Of a body in one system call, which copies them.
#define SENT_MAX ((size_t)256 << 10)

static const char *reason(unsigned status)
{
        static const struct {
                unsigned status;
                const char *text;
        } reasons[] = {
            {204, "No Content"},
            {301, "Moved Permanently"},
            {304, "Not Modified"},
            {307, "Temporary Redirect"},
            {400, "Bad Request"},
            {401, "Unauthorized"},
            {403, "Forbidden"},
            {404, "Not Found"},
            {405, "Method Not Allowed"},
            {409, "Conflict"},
            {412, "Precondition Failed"},
            {413, "Request Entity Too Large"},
            {415, "Unsupported Media Type"},
            {429, "Too Many Requests"},
            {500, "Internal Server Error"},
            {501, "Not Implemented"},
            {502, "Bad Gateway"},
            {503, "Service Unavailable"},
            {504, "Gateway Timeout"},
        };

        for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++) {
                if (reasons[i].status == status)
                        return reasons[i].text;
        }
        return "Unknown";
}

static bool reserve(struct http_connection *connection, size_t size)
{
        char *out;

        connection->out_at = connection->out_len = 0;
        if (size <= connection->out_capacity)
                return true;
        out = realloc(connection->out, size);
        if (out == NULL)
                return false;
        connection->out = out;
        connection->out_capacity = size;
        return true;
}

static void put(struct http_connection *connection, const char *text, size_t len)
{
        memcpy(connection->out + connection->out_len, text, len);
        connection->out_len += len;
}

static void put_text(struct http_connection *connection, const char *text)
{
        put(connection, text, strlen(text));
}

static void put_number(struct http_connection *connection, uint64_t number)
{
        connection->out_len =
            (size_t)(go_put_uint(connection->out + connection->out_len, number) - connection->out);
}

static void put_date(struct http_connection *connection)
{
        struct http_server *server = connection->server;
        const time_t now = time(NULL);
        struct tm parts;

        // The C library's names of days and months are English unless a program asks for others.
        if (server->date_s != now)
                strftime(server->date, sizeof(server->date), "Date: %a, %d %b %Y %H:%M:%S GMT\r\n",
                         gmtime_r(&now, &parts));
        server->date_s = now;
        put_text(connection, server->date);
}

static bool has_no_body(const struct http_request *request, unsigned status)
{
        return request->method == HTTP_HEAD || status == 204 || status == 304;
}

static void put_status(struct http_connection *connection, unsigned status)
{
        if (status == 200) {
                put_text(connection, "HTTP/1.1 200 OK\r\n");
                return;
        }
        put_text(connection, "HTTP/1.1 ");
        put_number(connection, status);
        put_text(connection, " ");
        put_text(connection, reason(status));
        put_text(connection, "\r\n");
}

static void put_head(struct http_connection *connection, const struct http_answer *answer,
                     bool is_gzip)
{
        put_status(connection, answer->status);
        put_date(connection);
        put(connection, answer->headers, answer->headers_len);
        if (is_gzip)
                put_text(connection, "Content-Encoding: gzip\r\n");
        if (answer->read == NULL && answer->status != 204 && answer->status != 304) {
                put_text(connection, "Content-Length: ");
                put_number(connection, connection->body_len);
                put_text(connection, "\r\n");
        } else if (answer->read != NULL && !connection->is_old) {
                put_text(connection, "Transfer-Encoding: chunked\r\n");
        }
        if (connection->closes)
                put_text(connection, "Connection: close\r\n");
        else if (connection->is_old)
                put_text(connection, "Connection: keep-alive\r\n");
        put_text(connection, "\r\n");
}

// returns  false when its form in gzip must be waited for.
static bool choose_body(struct http_connection *connection, bool *is_gzip)
{
        struct http_request *request = connection->request;
        struct http_body *body = request->answer->body;

        *is_gzip = body != NULL && request->takes_gzip && !request->answer->is_encoded &&
                   !request->is_cut_short && !request->server->stopping;
        if (*is_gzip && !http_compress(request, body))
                return false;
        *is_gzip = *is_gzip && body->packed != NULL;
        connection->body = body == NULL ? NULL : *is_gzip ? body->packed : body->data;
        connection->body_len = body == NULL ? 0 : *is_gzip ? body->packed_len : body->len;
        return true;
}

bool http_send_begin(struct http_connection *connection)
{
        struct http_request *request = connection->request;
        const struct http_answer *answer = request->answer;
        bool is_gzip = false;

        if (!request->is_answered || (answer != NULL && !choose_body(connection, &is_gzip)))
                return false;
        if (answer == NULL || !reserve(connection, answer->headers_len + HEAD_ROOM)) {
                connection->phase = HTTP_ENDED;
                return false;
        }
        // The end of a stream without chunks is the connection's.
        connection->closes = connection->closes || connection->has_unread ||
                             connection->server->draining ||
                             (answer->read != NULL && connection->is_old);
        connection->was_answered = true;
        put_head(connection, answer, is_gzip);
        http_reply_tell(request);
        connection->body_at = 0;
        connection->has_body = !has_no_body(request, answer->status);
        connection->is_last = answer->read == NULL || !connection->has_body;
        connection->phase = HTTP_SENDS;
        return true;
}

void http_send_refusal(struct http_connection *connection, struct http_refusal refusal)
{
        const size_t len = strlen(refusal.text);

        connection->closes = connection->has_unread = connection->is_last = true;
        connection->has_body = false;
        connection->phase = HTTP_ENDED;
        if (!reserve(connection, HEAD_ROOM + 2 * len))
                return;
        connection->phase = HTTP_SENDS;
        connection->out_len = (size_t)snprintf(
            connection->out, connection->out_capacity,
            "HTTP/1.1 %.*s\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: %zu\r\n"
            "Connection: close\r\n\r\n%s",
            (int)strcspn(refusal.text, ":"), refusal.text, len, refusal.text);
}

void http_send_continue(const struct http_connection *connection)
{
        static const char text[] = "HTTP/1.1 100 Continue\r\n\r\n";

        // Clients go on without it after a while.
        if (connection->tls == NULL)
                (void)!send(connection->fd, text, sizeof(text) - 1, MSG_DONTWAIT | MSG_NOSIGNAL);
        else if (tls_session_write(connection->tls, text, sizeof(text) - 1) == 0)
                (void)tls_socket_flush(connection->tls, connection->fd);
}

// Reads the next part of a body that is made while it is sent. returns  false when it must be
// waited for, or broke off.
static bool read_stream(struct http_connection *connection)
{
        struct http_request *request = connection->request;
        const struct http_answer *answer = request->answer;
        char head[CHUNK_HEAD_ROOM] = "";
        size_t head_len = 0;
        long len = -1;

        // A cancelled one was woken only to be ended.
        if (!request->is_cancelled && reserve(connection, CHUNK_ROOM))
                len =
                    answer->read(answer->arg, connection->out + CHUNK_HEAD_ROOM, STREAM_BLOCK_LEN);
        if (len == HTTP_STREAM_WAIT) {
                http_request_suspend(request);
                return false;
        }
        if (len < 0) {
                connection->phase = HTTP_ENDED;
                return false;
        }
        connection->is_last = len == 0;
        if (!connection->is_old)
                head_len = (size_t)snprintf(head, sizeof(head), "%lx\r\n", (unsigned long)len);
        connection->out_at = CHUNK_HEAD_ROOM - head_len;
        connection->out_len = CHUNK_HEAD_ROOM + (size_t)len;
        memcpy(connection->out + connection->out_at, head, head_len);
        if (!connection->is_old)
                put_text(connection, "\r\n");
        return true;
}

static void finish(struct http_connection *connection)
{
        const bool has_more = connection->in_at < connection->in_len;

        if (connection->request != NULL)
                http_request_destroy(connection->request);
        connection->request = NULL;
        if (connection->out_capacity > OUT_KEPT_MAX) {
                free(connection->out);
                connection->out = NULL;
                connection->out_capacity = 0;
        }
        if (!connection->closes) {
                connection->phase = HTTP_READS_HEAD;
        } else if (connection->has_unread || has_more) {
                if (connection->tls != NULL)
                        tls_socket_end(connection->tls, connection->fd);
                // With unread bytes the kernel would reset the connection, and the answer be lost.
                shutdown(connection->fd, SHUT_WR);
                connection->phase = HTTP_DROPS;
                connection->may_read = true;
        } else {
                connection->phase = HTTP_ENDED;
        }
}

static ssize_t send_parts(int fd, struct iovec parts[2])
{
        const struct msghdr message = {.msg_iov = parts, .msg_iovlen = 2};
        const size_t len = parts[0].iov_len + parts[1].iov_len;
        const int flags = MSG_DONTWAIT | MSG_NOSIGNAL;
        char joined[JOINED_MAX];

        if (parts[1].iov_len == 0)
                return send(fd, parts[0].iov_base, len, flags);
        if (len > sizeof(joined))
                return sendmsg(fd, &message, flags);
        memcpy(joined, parts[0].iov_base, parts[0].iov_len);
        memcpy(joined + parts[0].iov_len, parts[1].iov_base, parts[1].iov_len);
        return send(fd, joined, len, flags);
}

bool http_send_more(struct http_connection *connection)
{
        const size_t body_left =
            connection->has_body ? connection->body_len - connection->body_at : 0;
        const size_t out_left = connection->out_len - connection->out_at;
        struct iovec parts[2] = {{connection->out + connection->out_at, out_left}};
        size_t from_out;
        ssize_t sent;

        if (out_left + body_left == 0) {
                if (!connection->is_last)
                        return read_stream(connection);
                finish(connection);
                return true;
        }
        if (body_left > 0)
                parts[1] = (struct iovec){(char *)connection->body + connection->body_at,
                                          body_left < SENT_MAX ? body_left : SENT_MAX};
        sent = connection->tls != NULL ? tls_socket_send(connection->tls, connection->fd, parts, 2)
                                       : send_parts(connection->fd, parts);
        if (sent < 0) {
                if (errno != EAGAIN && errno != EINTR)
                        connection->phase = HTTP_ENDED;
                return false;
        }
        from_out = (size_t)sent < out_left ? (size_t)sent : out_left;
        connection->sent_len += (size_t)sent;
        connection->out_at += from_out;
        connection->body_at += (size_t)sent - from_out;
        http_connection_touch(connection);
        return true;
}
