#ifndef LICTOR_DNS_ANSWER_READY_H
#define LICTOR_DNS_ANSWER_READY_H

/** Answers that an entry holds ready (enum dns_ready): one copy, and their checksum is known. */

#include <assert.h>

#include "dataplane/dns/dns_query.h"
#include "dataplane/packet/checksum.h"

/** The flags of every ready answer, as they lie in a message. */
static inline uint16_t dns_ready_flags(const struct dns_zone *zone)
{
        return checksum_word(zone->answer_flags | DNS_FLAG_AA);
}

/*
 * Copies one record (A) or two (SRV and address) without a branch, which would often be
 * mispredicted and cost more than copying too much. A single record is copied four times, because
 * the bytes behind it may not be in the cache.
 */
static inline void dns_ready_copy(uint8_t *to, const uint8_t *from, size_t ready, size_t length)
{
        const size_t step = 16 * ready;

        memcpy(to, from, 16);
        memcpy(to + 16, from + step, 16);
        memcpy(to + 32, from + 2 * step, 16);
        memcpy(to + 48, from + 3 * step, 16);
        for (size_t i = DNS_READY_COPY; __builtin_expect(i < length, 0); i += 16)
                memcpy(to + i, from + i, 16);
}

/* Write records and header. returns  by how much they raise the message's sum. */
__attribute__((always_inline)) static inline uint64_t
dns_ready_write(uint8_t *data, size_t end, const struct dns_payload *payload, size_t ready,
                uint16_t answer_flags)
{
        static_assert(DNS_READY_A == 0 && DNS_READY_SRV == 1, "the number of additional records");
        const size_t second = payload->ready_second[ready];
        const uint16_t asked_flags = checksum_load(data + 2);
        const uint16_t flags =
            (asked_flags & checksum_word(DNS_FLAG_RD | DNS_FLAG_CD)) | answer_flags;
        const uint16_t owner = checksum_word(
            (uint16_t)(DNS_POINTER_QUESTION + ready * (end + DNS_SRV_TARGET - DNS_HEADER_LENGTH)));
        const uint64_t records = payload->ready_sum[ready] + checksum_move(owner * ready, second);

        dns_ready_copy(data + end, dns_payload_at(payload, payload->ready_at[ready]), ready,
                       payload->ready_length[ready]);
        // Without a second record (second is 0) this writes the first's owner again.
        checksum_store(data + end + second, owner);
        checksum_store(data + 2, flags);
        data[7] = 1;
        data[11] = (uint8_t)ready;
        return checksum_move(records, end) + (uint16_t)~asked_flags + flags +
               checksum_word(1) * (1 + ready);
}

/** dns_ready_write for a question with an EDNS record; ours follows the records. */
uint64_t dns_ready_write_edns(const struct dns_message *message, size_t end,
                              const struct dns_payload *payload, size_t ready,
                              uint16_t answer_flags);

/**
 * Answer a query over UDP with a ready answer; sets sum_change.
 * @end      of its only question. Anything behind it is an EDNS record that needs no options back.
 * @ready    enum dns_ready.
 * @answer_flags  dns_ready_flags().
 * returns  false, with nothing written, when there is none or too little room.
 */
__attribute__((always_inline)) static inline bool
dns_answer_ready(struct dns_message *message, size_t end, const struct dns_payload *payload,
                 size_t ready, uint16_t answer_flags)
{
        size_t length = end + payload->ready_length[ready];
        uint64_t sum;

        // With less room records are left out, or the copy would pass the buffer's end.
        if (length == end || length + DNS_OPT_LENGTH > DNS_UDP_PLAIN_MAX ||
            length + DNS_READY_COPY > message->capacity)
                return false;
        if (__builtin_expect(message->length == end, 1)) {
                sum = dns_ready_write(message->data, end, payload, ready, answer_flags);
        } else {
                sum = dns_ready_write_edns(message, end, payload, ready, answer_flags);
                length += DNS_OPT_LENGTH;
        }
        message->sum_change = checksum_fold(sum);
        message->length = (uint16_t)length;
        message->rcode = DNS_NOERROR;
        message->verdict = DNS_ANSWERED;
        return true;
}

#endif
