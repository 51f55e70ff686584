#include "dataplane/capture/record.h"

#include <assert.h>
#include <errno.h>

#include "lictor/bytes.h"

// Numbers are big-endian.
struct packet_head {
        uint8_t length[2], cut_length[2], message_offset[2], message_length[2];
};

struct head {
        uint8_t asked_ns[8], ended_ns[8], weight[4];
        uint8_t worker, path, has_frames, ip_version;
        uint8_t client[16], server[16], client_port[2], server_port[2];
        struct packet_head query, answer;
        char drop_reason[CAPTURE_REASON_SIZE];
};
static_assert(sizeof(struct head) == CAPTURE_HEAD_SIZE, "no padding");

static void store_time(uint8_t *at, uint64_t time_ns)
{
        store_be32(at, (uint32_t)(time_ns >> 32));
        store_be32(at + 4, (uint32_t)time_ns);
}

static uint64_t load_time(const uint8_t *at)
{
        return (uint64_t)load_be32(at) << 32 | load_be32(at + 4);
}

static void encode_packet(const struct capture_packet *packet, struct packet_head *head)
{
        store_be16(head->length, packet->length);
        store_be16(head->cut_length, packet->cut_length);
        store_be16(head->message_offset, packet->message_offset);
        store_be16(head->message_length, packet->message_length);
}

void capture_head_encode(const struct capture_record *record, uint8_t head[CAPTURE_HEAD_SIZE])
{
        struct head *h = (struct head *)head;

        *h = (struct head){.worker = record->worker,
                           .path = record->path,
                           .has_frames = record->has_frames,
                           .ip_version = record->flow.ip_version};
        store_time(h->asked_ns, record->asked_ns);
        store_time(h->ended_ns, record->ended_ns);
        store_be32(h->weight, record->weight);
        memcpy(h->client, record->flow.client.address, sizeof(h->client));
        memcpy(h->server, record->flow.server.address, sizeof(h->server));
        store_be16(h->client_port, record->flow.client.port);
        store_be16(h->server_port, record->flow.server.port);
        encode_packet(&record->query, &h->query);
        encode_packet(&record->answer, &h->answer);
        if (record->drop_reason == NULL)
                return;
        for (size_t i = 0; i < CAPTURE_REASON_SIZE - 1 && record->drop_reason[i] != '\0'; i++)
                h->drop_reason[i] = record->drop_reason[i];
}

size_t capture_head_size(const uint8_t head[CAPTURE_HEAD_SIZE])
{
        const struct head *h = (const struct head *)head;

        return sizeof(*h) + load_be16(h->query.length) + load_be16(h->answer.length);
}

uint64_t capture_head_time(const uint8_t head[CAPTURE_HEAD_SIZE])
{
        return load_time(((const struct head *)head)->ended_ns);
}

static bool decode_packet(const struct packet_head *head, const uint8_t *bytes,
                          struct capture_packet *out)
{
        *out = (struct capture_packet){.bytes = bytes,
                                       .length = load_be16(head->length),
                                       .cut_length = load_be16(head->cut_length),
                                       .message_offset = load_be16(head->message_offset),
                                       .message_length = load_be16(head->message_length)};
        return out->message_offset + out->message_length <= out->length;
}

// Reasons are printed as they are.
static bool is_word(const char reason[CAPTURE_REASON_SIZE])
{
        return reason[CAPTURE_REASON_SIZE - 1] == '\0' &&
               reason[strspn(reason, "abcdefghijklmnopqrstuvwxyz0123456789_")] == '\0';
}

int capture_record_decode(const uint8_t *bytes, size_t length, struct capture_record *out)
{
        const struct head *h = (const struct head *)bytes;

        if (length < sizeof(*h) || length < capture_head_size(bytes))
                return 0;
        *out = (struct capture_record){
            .asked_ns = load_time(h->asked_ns),
            .ended_ns = load_time(h->ended_ns),
            .weight = load_be32(h->weight),
            .worker = h->worker,
            .path = h->path,
            .has_frames = h->has_frames != 0,
            .flow = {.client.port = load_be16(h->client_port),
                     .server.port = load_be16(h->server_port),
                     .ip_version = h->ip_version},
            .drop_reason = h->drop_reason[0] != '\0' ? h->drop_reason : NULL,
        };
        memcpy(out->flow.client.address, h->client, sizeof(h->client));
        memcpy(out->flow.server.address, h->server, sizeof(h->server));
        if (h->path > CAPTURE_LOSS || !is_word(h->drop_reason) ||
            !decode_packet(&h->query, bytes + sizeof(*h), &out->query) ||
            !decode_packet(&h->answer, out->query.bytes + out->query.length, &out->answer))
                return -EBADMSG;
        return (int)capture_head_size(bytes);
}
