#ifndef LICTOR_CAPTURE_RECORD_H
#define LICTOR_CAPTURE_RECORD_H

/**
 * One query with its answer, or with the reason why it got none. Encoded, a record is a head and
 * the bytes of both packets, in a ring and on the way to `lictor capture` alike. Pure.
 */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CAPTURE_FORMAT      1 /* the version of the encoding */
#define CAPTURE_HEAD_SIZE   100u
#define CAPTURE_RECORD_MAX  (CAPTURE_HEAD_SIZE + 2u * UINT16_MAX)
#define CAPTURE_REASON_SIZE 24u

/* A CAPTURE_LOSS record has no packets: its weight counts records for which a ring had no room. */
enum capture_path { CAPTURE_FAST, CAPTURE_SLOW, CAPTURE_TCP, CAPTURE_LOSS };

struct capture_endpoint {
        uint8_t address[16]; /* IPv4 uses the first four */
        uint16_t port;
};

struct capture_flow {
        struct capture_endpoint client, server;
        uint8_t ip_version; /* 0: a frame that is not IP */
};

/* An Ethernet frame or a bare DNS message, as has_frames says. */
struct capture_packet {
        const uint8_t *bytes; /* borrowed */
        uint16_t length;
        uint16_t cut_length; /* bytes beyond these that were not kept */
        uint16_t message_offset;
        uint16_t message_length;
};

struct capture_record {
        uint64_t asked_ns, ended_ns; /* Unix time */
        uint32_t weight;             /* how many queries a sample stands for */
        uint8_t worker;              /* its index; unused with TCP */
        uint8_t path;                /* enum capture_path */
        bool has_frames;
        struct capture_flow flow;
        struct capture_packet query, answer;
        const char *drop_reason; /* borrowed; NULL: not dropped */
};

static inline struct capture_packet capture_bare_message(const uint8_t *bytes, uint16_t length)
{
        return (struct capture_packet){.bytes = bytes, .length = length, .message_length = length};
}

/** Write the head, which the query's and the answer's bytes follow. */
void capture_head_encode(const struct capture_record *record, uint8_t head[CAPTURE_HEAD_SIZE]);

/** Of an encoded record: its size with the head, and its ended_ns. */
size_t capture_head_size(const uint8_t head[CAPTURE_HEAD_SIZE]);
uint64_t capture_head_time(const uint8_t head[CAPTURE_HEAD_SIZE]);

/**
 * Read the first record of any bytes. @out  points into them.
 * returns  its size; 0 while it is incomplete; -EBADMSG.
 */
int capture_record_decode(const uint8_t *bytes, size_t length, struct capture_record *out);

#endif
