// Answers of A and AAAA records.

#include "dataplane/dns/fast/dns_fast_internal.h"

// Records of the longest answer here, which no packet of Ethernet's usual size can hold.
#define PICKS_MAX 256u

DNS_STAGE void fast_prefetch_addresses(const struct fast_burst *b)
{
        // Three lines hold a dozen records. Computed, as a loop's end would be mispredicted.
        DNS_FOR_EACH(i, b->sets[DNS_SHAPE_SOME_A]) {
                const struct dns_payload *payload = b->questions[i].payload;
                const uint8_t *records = (const uint8_t *)(payload + 1);
                const uint32_t last = payload->a_count * DNS_RECORD_A_LENGTH - 1;

                for (uint32_t line = 1; line <= 3; line++)
                        __builtin_prefetch(records + fast_least(last, line * LICTOR_CACHE_LINE));
        }
        DNS_FOR_EACH(i, b->sets[DNS_SHAPE_ADDRESSES]) {
                const uint8_t *lists = (const uint8_t *)dns_payload_lists(b->questions[i].payload);

                __builtin_prefetch(lists);
                __builtin_prefetch(lists + LICTOR_CACHE_LINE);
        }
}

DNS_STAGE void fast_write_one_a(struct fast_burst *restrict b)
{
        const struct fast_header header = {b->answer_flags, .answers = 1};

        DNS_FOR_EACH(i, b->sets[DNS_SHAPE_ONE_A]) {
                const struct dns_payload *payload = b->questions[i].payload;
                // Copies, which no store into the message makes the compiler read again. Questions
                // without EDNS were answered while they were sorted.
                const struct dns_plain plain = {.end = b->questions[i].plain.end,
                                                .udp_size = b->questions[i].plain.udp_size,
                                                .edns_length = DNS_OPT_LENGTH};
                struct dns_message *message = &b->messages[i];
                uint8_t *to = message->data + plain.end;

                message->sum_change = checksum_fold(
                    fast_closing_sum(message, &plain, DNS_RECORD_A_LENGTH, header.flags) +
                    checksum_move(payload->a_sum, plain.end));
                memcpy(to, payload + 1, DNS_RECORD_A_LENGTH);
                fast_close(message, &plain, to + DNS_RECORD_A_LENGTH, header);
        }
}

// Up to three records, which is what clients without EDNS get; more are left to the next shape.
DNS_STAGE void fast_write_some_a(struct fast_burst *restrict b)
{
        const struct dns_zone *zone = b->env->zone;
        const struct dns_random first = *b->env->random;
        uint32_t others = b->sets[DNS_SHAPE_SOME_A] & b->with_subset;
        uint8_t counts[SVC_BURST_MAX];

        DNS_FOR_EACH(i, b->sets[DNS_SHAPE_SOME_A]) {
                const struct fast_question *q = &b->questions[i];

                counts[i] =
                    (uint8_t)fast_least(fast_least(q->payload->a_count, zone->a_record_limit),
                                        fast_answer_max(zone, &q->plain));
                others |= (uint32_t)(counts[i] > 3) << i;
        }
        b->sets[DNS_SHAPE_ADDRESSES] |= others;
        DNS_FOR_EACH(i, b->sets[DNS_SHAPE_SOME_A] ^ others) {
                const struct fast_question *q = &b->questions[i];
                const uint8_t *records = (const uint8_t *)(q->payload + 1);
                const uint32_t total = q->payload->a_count, count = counts[i];
                const bool is_cut = count < fast_least(total, zone->a_record_limit);
                struct dns_random random = dns_random_of_message(first, i);
                uint8_t *to = b->messages[i].data + q->plain.end;
                uint32_t picks[3];

                dns_choose_three(&random, total, picks);
                for (size_t k = 0; k < ARRAY_LEN(picks); k++)
                        memcpy(to + k * DNS_RECORD_A_LENGTH,
                               records + (size_t)picks[k] * DNS_RECORD_A_LENGTH,
                               DNS_RECORD_A_LENGTH);
                fast_close(&b->messages[i], &q->plain, to + (size_t)count * DNS_RECORD_A_LENGTH,
                           (struct fast_header){b->answer_flags | fast_truncation(zone, is_cut),
                                                .answers = count});
        }
}

// Compiled for each length of records. returns  false when the answer is left to the general path.
__attribute__((always_inline)) static inline bool write_list(struct fast_burst *b, size_t i,
                                                             struct dns_subset_list list)
{
        const struct dns_zone *zone = b->env->zone;
        const struct dns_plain *plain = &b->questions[i].plain;
        struct dns_message *message = &b->messages[i];
        const uint32_t wanted = fast_least(fast_seen(b, i, list.count), zone->a_record_limit);
        const uint32_t count = fast_least(fast_least(wanted, fast_answer_max(zone, plain)),
                                          fast_room(message, plain) / list.length);
        uint8_t *to = message->data + plain->end;
        uint32_t picks[PICKS_MAX];

        if (count > PICKS_MAX)
                return false;
        fast_choose(b, i, list, count, picks);
#pragma GCC unroll 4
        for (uint32_t k = 0; k < count; k++, to += list.length)
                memcpy(to, dns_list_record(list.at, list.paged, picks[k], list.length),
                       list.length);
        fast_close(message, plain, to,
                   (struct fast_header){b->answer_flags | fast_truncation(zone, count < wanted),
                                        .answers = count});
        return true;
}

static_assert(DNS_PLAIN_END_MAX + DNS_UDP_ANSWERS_MAX * DNS_RECORD_AAAA_LENGTH + DNS_OPT_LENGTH <=
                  DNS_PLAIN_CAPACITY,
              "without EDNS there is room to close an answer");

static struct dns_subset_list a_list_of(const struct dns_payload *payload)
{
        const struct dns_lists *lists = dns_payload_lists(payload);

        // The head spares a visit to the entry's far end.
        if (payload->a_count != 0)
                return (struct dns_subset_list){(const uint8_t *)(payload + 1), payload->a_count,
                                                DNS_RECORD_A_LENGTH, false};
        return (struct dns_subset_list){dns_payload_at(payload, lists->a_at), lists->a_count,
                                        DNS_RECORD_A_LENGTH, dns_payload_is_paged(payload)};
}

static struct dns_subset_list aaaa_list_of(const struct dns_payload *payload)
{
        const struct dns_lists *lists = dns_payload_lists(payload);

        return (struct dns_subset_list){dns_payload_at(payload, lists->aaaa_at), lists->aaaa_count,
                                        DNS_RECORD_AAAA_LENGTH, dns_payload_is_paged(payload)};
}

DNS_STAGE void fast_write_addresses(struct fast_burst *b)
{
        DNS_FOR_EACH(i, b->sets[DNS_SHAPE_ADDRESSES]) {
                const struct fast_question *q = &b->questions[i];

                if (q->plain.ask == DNS_ASK_A ? !write_list(b, i, a_list_of(q->payload))
                                              : !write_list(b, i, aaaa_list_of(q->payload)))
                        b->sets[DNS_SHAPE_GENERAL] |= 1u << i;
        }
}
