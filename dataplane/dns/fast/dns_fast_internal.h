#ifndef LICTOR_FAST_DNS_FAST_INTERNAL_H
#define LICTOR_FAST_DNS_FAST_INTERNAL_H

#include "dataplane/dns/dns_answer.h"
#include "dataplane/dns/fast/dns_fast.h"
#include "dataplane/dns/parse/dns_plain.h"
#include "dataplane/packet/checksum.h"

/* A loop over a burst. Inlined into one function, the loops would compete for registers. */
#define DNS_STAGE __attribute__((noinline))

/* One message between the stages. */
struct fast_question {
        alignas(LICTOR_CACHE_LINE) union {
                const struct svc_bucket *bucket; /* at first */
                const struct svc_entry *entry;   /* then a candidate, and when sorted the key's */
        };
        const struct dns_payload *payload; /* when sorted */
        struct dns_plain plain;
};
static_assert(offsetof(struct fast_question, plain.key) + SVC_SHORT_KEY == LICTOR_CACHE_LINE,
              "a question with a short key takes one line");

struct fast_burst {
        const struct dns_env *env;
        const struct svc_directory *directory;
        struct dns_message *messages;
        uint64_t *hashes;
        uint32_t sets[DNS_SHAPE_COUNT];
        uint32_t with_edns;
        uint32_t with_subset;          /* the client sees only some instances */
        uint16_t answer_flags;         /* as they lie in a message */
        uint16_t views[SVC_BURST_MAX]; /* only where answers depend on the client */
        struct fast_question questions[SVC_BURST_MAX];
};

/** Look up a set of questions, and add each to the set of its shape, or answer it. */
void fast_sort(struct fast_burst *b, uint32_t set);

/** Likewise, but with the tags of each client's view. */
void fast_sort_by_client(struct fast_burst *b, uint32_t set);

/** Answer the questions of a set that are for further zones. returns  those. */
uint32_t fast_answer_zones(struct fast_burst *b, uint32_t set);

/*
 * Each of these takes the set of a shape. It answers the messages, or moves them to the set of a
 * shape that comes later.
 */
void fast_write_no_data(struct fast_burst *b);
void fast_write_no_name(struct fast_burst *b);
void fast_write_one_a(struct fast_burst *b);
void fast_write_some_a(struct fast_burst *b);
void fast_write_addresses(struct fast_burst *b);
void fast_write_one_srv(struct fast_burst *b);
void fast_write_srv(struct fast_burst *b);

/** Prefetch the records of a shape, which are written when others have been. */
void fast_prefetch_addresses(const struct fast_burst *b);
void fast_prefetch_srv(const struct fast_burst *b);

/** Draw @count records of a list as the general path does, from the client's subset. */
void fast_choose(const struct fast_burst *b, size_t i, struct dns_subset_list list, uint32_t count,
                 uint32_t picks[]);

static inline uint32_t fast_least(uint32_t a, uint32_t b)
{
        return a < b ? a : b;
}

/** Copy whole vectors: less than DNS_PAYLOAD_SLACK bytes too many are read and written. */
static inline void fast_copy(uint8_t *to, const uint8_t *from, size_t length)
{
        size_t at = 0;

        do
                dns_vector_store(to + at, dns_vector_load(from + at));
        while ((at += DNS_VECTOR_BYTES) < length);
}

/** How many of @total records the client of a message sees. */
static inline uint32_t fast_seen(const struct fast_burst *b, size_t i, uint32_t total)
{
        if (__builtin_expect((b->with_subset >> i & 1) == 0, 1))
                return total;
        return fast_least(total, b->env->policy->views[b->views[i]].subset);
}

/** The most records of an answer section. */
static inline uint32_t fast_answer_max(const struct dns_zone *zone, const struct dns_plain *plain)
{
        return zone->udp_answer_limit | -(uint32_t)(plain->udp_size > DNS_UDP_PLAIN_MAX);
}

/** Bytes for records, between the question and the EDNS record. */
static inline uint32_t fast_room(const struct dns_message *message, const struct dns_plain *plain)
{
        const uint32_t size =
            plain->udp_size > DNS_UDP_PLAIN_MAX ? plain->udp_size : DNS_UDP_PLAIN_MAX;

        return fast_least(size, message->capacity) - plain->end - plain->edns_length;
}

/** The flag TC as it lies in a message, if it is due. */
static inline uint16_t fast_truncation(const struct dns_zone *zone, bool is_cut)
{
        return (uint16_t)(checksum_word(DNS_FLAG_TC) * (is_cut & zone->enable_truncate));
}

/* Of an answer; the flags as they lie in a message. */
struct fast_header {
        uint16_t flags;
        uint8_t rcode;
        uint32_t answers, authority, additional;
};

/**
 * Write the header and, behind the records, the EDNS record. Without EDNS that is written too, and
 * cut off: it needs its room all the same.
 */
__attribute__((always_inline)) static inline void fast_close(struct dns_message *message,
                                                             const struct dns_plain *plain,
                                                             uint8_t *records_end,
                                                             struct fast_header header)
{
        static const uint8_t edns[DNS_OPT_LENGTH] = {[2] = DNS_TYPE_OPT};
        uint8_t *data = message->data;
        const uint16_t echoed = checksum_load(data + 2) & checksum_word(DNS_FLAG_RD | DNS_FLAG_CD);
        const size_t edns_length = plain->edns_length;

        static_assert(DNS_OPT_LENGTH % 2 == 1, "the length's lowest bit counts the record");
        memcpy(records_end, edns, sizeof(edns));
        store_be16(records_end + DNS_OPT_UDP_SIZE, plain->udp_size);
        checksum_store(data + 2, echoed | header.flags | checksum_word(header.rcode));
        store_be16(data + 6, (uint16_t)header.answers);
        store_be32(data + 8, header.authority << 16 | (header.additional + (edns_length & 1)));
        message->length = (uint16_t)((size_t)(records_end - data) + edns_length);
        message->verdict = DNS_ANSWERED;
        message->rcode = header.rcode;
}

/**
 * For sum_change of an answer with one record, before anything is written:
 * what fast_close() will add, but for the count of glue, less the query's EDNS record.
 */
static inline uint64_t fast_closing_sum(const struct dns_message *message,
                                        const struct dns_plain *plain, size_t records_length,
                                        uint16_t flags)
{
        const uint16_t asked = checksum_load(message->data + 2);
        const uint64_t sum = (uint64_t)(uint16_t)~asked + checksum_word(1) +
                             ((asked & checksum_word(DNS_FLAG_RD | DNS_FLAG_CD)) | flags);
        const uint8_t *size = message->data + plain->end + DNS_OPT_UDP_SIZE;
        const size_t length = (size_t)message->length - plain->end - DNS_OPT_UDP_SIZE;
        uint64_t change;

        if (plain->edns_length == 0)
                return sum;
        // From the size on, a record without options is one word.
        change = ~(length == 8 ? load_u64(size) : checksum_add_long(0, size, length));
        change =
            (change >> 32) + (uint32_t)change + checksum_move(checksum_load(size), records_length);
        if (records_length % 2 != 0)
                change += (uint16_t)~checksum_word(DNS_TYPE_OPT) +
                          checksum_move(checksum_word(DNS_TYPE_OPT), 1);
        return sum + checksum_move(change, (size_t)plain->end + DNS_OPT_UDP_SIZE);
}

#endif
