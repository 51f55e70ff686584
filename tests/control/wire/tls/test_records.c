// A server's session after its handshake, against a client that is GnuTLS alone.

#include <criterion/criterion.h>
#include <errno.h>

#include "connected.h"
#include "lictor/bytes.h"

#define ONLY(cipher) "NORMAL:-CIPHER-ALL:+" cipher

static struct connected pair;
static uint8_t message[3 * TLS_RECORD_MAX], got[2 * sizeof(message)];

static void fill_message(void)
{
        for (size_t i = 0; i < sizeof(message); i++)
                message[i] = (uint8_t)(i % 251);
}

TestSuite(records, .init = fill_message);

static void client_sends(size_t len)
{
        for (size_t at = 0; at < len;) {
                const long sent = gnutls_record_send(pair.client, message + at, len - at);

                cr_assert_gt(sent, 0);
                at += (size_t)sent;
        }
}

// returns  how many bytes it has put in got[], or the error.
static long server_reads(size_t piece, size_t room)
{
        long total = 0;

        while (connected_deliver(&pair, piece)) {
                while (tls_session_has_input(pair.server)) {
                        const long len = tls_session_read(pair.server, got + total, room);

                        if (len == -EPROTO)
                                return len;
                        total += len > 0 ? len : 0;
                }
        }
        return total;
}

static void echo(size_t len, size_t piece, size_t room)
{
        size_t at = 0;

        client_sends(len);
        cr_assert_eq(server_reads(piece, room), (long)len);
        cr_assert_eq(tls_session_write(pair.server, got, len), 0);
        memset(got, 0xff, len);
        while (tls_queue_len(&pair.server->output) > 0) {
                const long ret = gnutls_record_recv(pair.client, got + at, TLS_RECORD_MAX);

                cr_assert(ret > 0 || ret == GNUTLS_E_AGAIN, "%s", gnutls_strerror((int)ret));
                at += ret > 0 ? (size_t)ret : 0;
        }
        cr_assert_eq(at, len);
        cr_assert_arr_eq(got, message, len);
}

static void open_and_use(void)
{
        connected_open(&pair, "NORMAL", 0);
        echo(100, SIZE_MAX, 200);
}

Test(records, data_arrives_however_it_is_cut_and_read)
{
        static const struct {
                const char *priority;
                size_t record_max;
        } rows[] = {
            {ONLY("AES-128-GCM"), 0},   {ONLY("AES-256-GCM"), 0}, {ONLY("CHACHA20-POLY1305"), 0},
            {"NORMAL:-VERS-TLS1.3", 0}, {"NORMAL", 512},          {"NORMAL", TLS_RECORD_MAX - 1},
        };
        static const size_t sizes[] = {
            1, 99, 100, TLS_RECORD_MAX, TLS_RECORD_MAX + 1, sizeof(message)};
        const size_t n = ARRAY_LEN(sizes);

        for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
                connected_open(&pair, rows[i].priority, rows[i].record_max);
                for (size_t k = 0; k < n * n; k++)
                        echo(sizes[k / n], sizes[(k + k / n) % n], sizes[k % n]);
                connected_close(&pair);
        }
}

Test(records, data_flows_after_a_key_update)
{
        for (unsigned flags = 0; flags <= GNUTLS_KU_PEER; flags++) {
                open_and_use();
                cr_assert_eq(gnutls_session_key_update(pair.client, flags), 0);
                echo(100, 7, 3);
                connected_close(&pair);
        }
}

Test(records, padding_is_no_data)
{
        open_and_use();
        cr_assert_eq(gnutls_record_send2(pair.client, message, 24, 50, 0), 24);
        cr_expect_eq(server_reads(SIZE_MAX, 200), 24);
        echo(100, SIZE_MAX, 200);
        connected_close(&pair);
}

Test(records, either_side_closes)
{
        open_and_use();
        tls_session_end(pair.server);
        cr_expect_eq(gnutls_record_recv(pair.client, got, 200), 0);
        connected_close(&pair);
        open_and_use();
        cr_assert_eq(gnutls_bye(pair.client, GNUTLS_SHUT_WR), 0);
        connected_deliver(&pair, SIZE_MAX);
        cr_expect_eq(tls_session_read(pair.server, got, 200), 0);
        connected_close(&pair);
}

Test(records, a_changed_record_is_refused)
{
        // Length, data, content type, tag.
        static const size_t places[] = {4, 5, 7, 8, 23};

        for (size_t i = 0; i < ARRAY_LEN(places); i++) {
                open_and_use();
                client_sends(2);
                pair.sent.buffer.bytes[places[i]] ^= 1;
                client_sends(2);
                cr_expect_eq(server_reads(SIZE_MAX, 200), -EPROTO, "byte %zu", places[i]);
                connected_close(&pair);
        }
}

Test(records, a_repeated_record_is_refused)
{
        uint8_t record[2 + 22]; // with header, content type and tag

        open_and_use();
        client_sends(2);
        memcpy(record, tls_queue_front(&pair.sent), sizeof(record));
        cr_expect_eq(server_reads(SIZE_MAX, 200), 2);
        tls_queue_add(&pair.sent, record, sizeof(record));
        cr_expect_eq(server_reads(SIZE_MAX, 200), -EPROTO);
        connected_close(&pair);
}

Test(records, input_that_always_ends_inside_a_record_does_not_pile_up)
{
        open_and_use();
        for (unsigned i = 0; i < 1000; i++) {
                client_sends(100);
                connected_deliver(&pair, tls_queue_len(&pair.sent) - 1);
                cr_assert_eq(tls_session_read(pair.server, got, 200), i > 0 ? 100 : -EAGAIN);
        }
        cr_expect_leq(pair.server->input.buffer.capacity, TLS_QUEUE_KEPT_MAX);
        connected_close(&pair);
}
