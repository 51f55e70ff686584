// dnstap.proto's messages in a unidirectional Frame Stream.

#include "control/base/protobuf/protobuf.h"
#include "control/cli/capture/format.h"
#include "lictor/bytes.h"
#include "lictor/units.h"

#define CONTENT_TYPE "protobuf:dnstap.Dnstap"

enum { FSTRM_ESCAPE = 0, FSTRM_CONTENT_TYPE = 1, FSTRM_START = 2, FSTRM_STOP = 3 };
enum { DNSTAP_IDENTITY = 1, DNSTAP_EXTRA = 3, DNSTAP_MESSAGE = 14, DNSTAP_TYPE = 15 };
enum { TYPE_MESSAGE = 1, CLIENT_QUERY = 5, CLIENT_RESPONSE = 6 };
enum { FAMILY_INET = 1, FAMILY_INET6 = 2, PROTOCOL_UDP = 1, PROTOCOL_TCP = 2 };

// Fields of Message. Nanoseconds follow their seconds.
enum {
        MESSAGE_TYPE = 1,
        SOCKET_FAMILY,
        SOCKET_PROTOCOL,
        QUERY_ADDRESS,
        RESPONSE_ADDRESS,
        QUERY_PORT,
        RESPONSE_PORT,
        QUERY_TIME,
        QUERY_MESSAGE = 10,
        RESPONSE_TIME = 12,
        RESPONSE_MESSAGE = 14,
};

static void write_word(FILE *file, size_t value)
{
        uint8_t bytes[4];

        store_be32(bytes, (uint32_t)value);
        fwrite(bytes, sizeof(bytes), 1, file);
}

static void write_control(FILE *file, unsigned type, size_t fields_length)
{
        write_word(file, FSTRM_ESCAPE);
        write_word(file, 4 + fields_length);
        write_word(file, type);
}

static void write_start(struct capture_output *out)
{
        write_control(out->file, FSTRM_START, 8 + strlen(CONTENT_TYPE));
        write_word(out->file, FSTRM_CONTENT_TYPE);
        write_word(out->file, strlen(CONTENT_TYPE));
        fputs(CONTENT_TYPE, out->file);
}

static void write_stop(struct capture_output *out)
{
        write_control(out->file, FSTRM_STOP, 0);
}

static void put_time(struct byte_buffer *b, uint32_t number, uint64_t time_ns)
{
        uint8_t fraction[5] = {(uint8_t)((number + 1) << 3 | PB_FIXED32)};

        for (unsigned i = 0; i < 4; i++)
                fraction[1 + i] = (uint8_t)(time_ns % NS_PER_S >> 8 * i);
        pb_put_any_uint(b, number, time_ns / NS_PER_S);
        byte_buffer_append(b, fraction, sizeof(fraction));
}

static void write_message(struct capture_output *out, const struct capture_record *r,
                          bool is_answer)
{
        const struct capture_packet *packet = is_answer ? &r->answer : &r->query;
        const bool is_ipv4 = r->flow.ip_version == 4;
        struct byte_buffer b = BYTE_BUFFER_INIT;
        char note[FORMAT_NOTE_SIZE];
        size_t begun;

        if (packet->message_length == 0)
                return;
        pb_put_text(&b, DNSTAP_IDENTITY, out->node);
        pb_put_text(&b, DNSTAP_EXTRA, format_note(out, r, note));
        begun = pb_begin(&b, DNSTAP_MESSAGE);
        pb_put_uint(&b, MESSAGE_TYPE, is_answer ? CLIENT_RESPONSE : CLIENT_QUERY);
        pb_put_uint(&b, SOCKET_FAMILY, is_ipv4 ? FAMILY_INET : FAMILY_INET6);
        pb_put_uint(&b, SOCKET_PROTOCOL, r->path == CAPTURE_TCP ? PROTOCOL_TCP : PROTOCOL_UDP);
        pb_put_bytes(&b, QUERY_ADDRESS, r->flow.client.address, is_ipv4 ? 4 : 16);
        pb_put_bytes(&b, RESPONSE_ADDRESS, r->flow.server.address, is_ipv4 ? 4 : 16);
        pb_put_any_uint(&b, QUERY_PORT, r->flow.client.port);
        pb_put_any_uint(&b, RESPONSE_PORT, r->flow.server.port);
        put_time(&b, QUERY_TIME, r->asked_ns);
        if (is_answer)
                put_time(&b, RESPONSE_TIME, r->ended_ns);
        pb_put_bytes(&b, is_answer ? RESPONSE_MESSAGE : QUERY_MESSAGE, dissect_message(packet),
                     packet->message_length);
        pb_end(&b, begun);
        pb_put_uint(&b, DNSTAP_TYPE, TYPE_MESSAGE);
        write_word(out->file, b.len);
        fwrite(b.bytes, 1, b.len, out->file);
        byte_buffer_fini(&b);
}

static void write_messages(struct capture_output *out, const struct capture_record *record)
{
        write_message(out, record, false);
        write_message(out, record, true);
}

const struct capture_format format_dnstap = {"dnstap", write_start, write_messages, write_stop};
