#include "dataplane/dns/dns_subset.h"

#include <assert.h>
#include <string.h>
#ifdef __x86_64__
#include <immintrin.h>
#endif

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "lictor/random.h"

static_assert(sizeof(struct dns_block) != DNS_RECORD_A_LENGTH &&
                  sizeof(struct dns_block) != DNS_RECORD_AAAA_LENGTH,
              "the length tells blocks from addresses");

// The lowest scores so far, ascending. A score is a coarse part of 16 bits, which vectors compute,
// above 32 that break ties.
struct ranking {
        uint16_t low_factor, high_factor, offset;
        int16_t bar; // records with a coarse score above it are out
        uint32_t tie_factor;
        uint32_t count, size;
        int64_t scores[DNS_SUBSET_MAX + 1];
        uint32_t indexes[DNS_SUBSET_MAX + 1];
};

static uint64_t hash_block(const struct dns_block *block)
{
        // An SRV record's port stands before its target.
        const unsigned from =
            block->target == DNS_SRV_TARGET ? DNS_SRV_TARGET - 2 : DNS_RECORD_DATA;

        return XXH3_64bits(dns_block_wire(block) + from, block->record_length - from);
}

void dns_subset_hash(const uint8_t *first, uint32_t count, uint32_t length,
                     struct dns_page_hashes *out)
{
        memset(out, 0, sizeof(*out));
        for (uint32_t i = 0; i < count; i++, first += length) {
                const uint64_t hash =
                    length == sizeof(struct dns_block)
                        ? hash_block((const void *)first)
                        : XXH3_64bits(first + DNS_RECORD_DATA, length - DNS_RECORD_DATA);

                out->low[i] = (uint16_t)hash;
                out->high[i] = (uint16_t)(hash >> 16);
        }
}

static inline void rank(struct ranking *r, int16_t coarse, uint32_t hash, uint32_t index)
{
        const uint32_t fine = hash * r->tie_factor;
        const int64_t score = coarse * (INT64_C(1) << 32) + fine;
        uint32_t at = r->count;

        for (; at > 0 && r->scores[at - 1] > score; at--) {
                r->scores[at] = r->scores[at - 1];
                r->indexes[at] = r->indexes[at - 1];
        }
        r->scores[at] = score;
        r->indexes[at] = index;
        r->count += r->count < r->size;
        if (r->count == r->size)
                r->bar = (int16_t)(r->scores[r->size - 1] >> 32);
}

static inline int16_t coarse_score(const struct ranking *r, const struct dns_page_hashes *hashes,
                                   unsigned i)
{
        return (int16_t)((uint32_t)hashes->low[i] * r->low_factor +
                         (uint32_t)hashes->high[i] * r->high_factor + r->offset);
}

// @first  the index of the page's first record.
static inline void rank_record(struct ranking *r, const struct dns_page_hashes *hashes, unsigned i,
                               uint32_t first)
{
        const int16_t coarse = coarse_score(r, hashes, i);

        if (coarse <= r->bar)
                rank(r, coarse, (uint32_t)hashes->high[i] << 16 | hashes->low[i], first + i);
}

static void rank_page(struct ranking *r, const struct dns_page_hashes *hashes, uint32_t count,
                      uint32_t first)
{
        int16_t lowest = INT16_MAX;

        for (unsigned i = 0; i < DNS_PAGE_RECORDS; i++)
                if (coarse_score(r, hashes, i) < lowest)
                        lowest = coarse_score(r, hashes, i);
        for (unsigned i = 0; i < count && lowest <= r->bar; i++)
                rank_record(r, hashes, i, first);
}

#ifdef __x86_64__
// Pages whose passing records are noted before any is ranked, so that no branch depends on a page.
#define PAGES_SIFTED 256u

// The same for a list in pages with AVX2, where a page is two vectors and tells which records pass.
__attribute__((target("avx2"))) static void
rank_pages_widely(struct ranking *r, const struct dns_subset_list *list, uint32_t first)
{
        const __m256i low_factor = _mm256_set1_epi16((int16_t)r->low_factor);
        const __m256i high_factor = _mm256_set1_epi16((int16_t)r->high_factor);
        const __m256i offset = _mm256_set1_epi16((int16_t)r->offset);
        const struct dns_page_hashes *const *pages = (const void *)list->at;
        const size_t page_count = (list->count + DNS_PAGE_RECORDS - 1) / DNS_PAGE_RECORDS;

        for (size_t page = 0; page < page_count;) {
                const size_t end =
                    page_count - page < PAGES_SIFTED ? page_count : page + PAGES_SIFTED;
                const __m256i bar = _mm256_set1_epi16(r->bar);
                uint32_t numbers[PAGES_SIFTED], are_out[PAGES_SIFTED];
                size_t count = 0;

#pragma GCC unroll 2
                for (; page < end; page++) {
                        const __m256i *low = (const __m256i *)pages[page]->low;
                        const __m256i *high = (const __m256i *)pages[page]->high;
                        __m256i halves[2];
                        uint32_t mask;

                        for (size_t i = 0; i < 2; i++)
                                halves[i] = _mm256_cmpgt_epi16(
                                    _mm256_add_epi16(
                                        _mm256_add_epi16(
                                            _mm256_mullo_epi16(_mm256_loadu_si256(low + i),
                                                               low_factor),
                                            offset),
                                        _mm256_mullo_epi16(_mm256_loadu_si256(high + i),
                                                           high_factor)),
                                    bar);
                        mask = (uint32_t)_mm256_movemask_epi8(
                            _mm256_packs_epi16(halves[0], halves[1]));
                        numbers[count] = (uint32_t)page;
                        are_out[count] = mask;
                        count += mask != UINT32_MAX;
                }
                for (size_t k = 0; k < count; k++)
                        for (uint32_t passing = ~are_out[k]; passing != 0; passing &= passing - 1) {
                                // Packing has exchanged a page's second and third quarter.
                                const unsigned bit = (unsigned)__builtin_ctz(passing);
                                const unsigned i = (bit & 7) | (bit & 8) << 1 | (bit & 16) >> 1;
                                const uint32_t at = numbers[k] * DNS_PAGE_RECORDS;

                                if (at + i < list->count)
                                        rank_record(r, pages[numbers[k]], i, first + at);
                        }
        }
}
#endif

static void rank_list(struct ranking *r, const struct dns_subset_list *list, uint32_t first)
{
#ifdef __x86_64__
        if (list->paged && __builtin_cpu_supports("avx2")) {
                rank_pages_widely(r, list, first);
                return;
        }
#endif
        for (uint32_t at = 0; at < list->count; at += DNS_PAGE_RECORDS) {
                const uint32_t count =
                    list->count - at < DNS_PAGE_RECORDS ? list->count - at : DNS_PAGE_RECORDS;
                struct dns_page_hashes computed;

                if (!list->paged)
                        dns_subset_hash(list->at + (size_t)at * list->length, count, list->length,
                                        &computed);
                rank_page(r, list->paged ? dns_page_of(list->at, at) : &computed, count,
                          first + at);
        }
}

static void rank_all(struct ranking *r, const struct dns_subset_list lists[2], int32_t bar)
{
        r->count = 0;
        r->bar = (int16_t)(bar < INT16_MAX ? bar : INT16_MAX);
        rank_list(r, &lists[0], 0);
        rank_list(r, &lists[1], lists[0].count);
}

void dns_subset_map(const struct dns_client *client, const struct dns_subset_list lists[2],
                    uint32_t count, uint32_t picks[])
{
        uint64_t state = random_next(&(uint64_t){client->address.high}) ^ client->address.low;
        const uint64_t drawn = random_next(&state);
        const uint32_t expected = 2u * client->subset + 2;
        struct ranking r;

        // Field by field, as clearing the scores would cost as much as a short list.
        r.low_factor = (uint16_t)(drawn | 1);
        r.high_factor = (uint16_t)(drawn >> 16 | 1);
        r.offset = (uint16_t)(drawn >> 32);
        r.tie_factor = (uint32_t)random_next(&state) | 1;
        r.size = client->subset;
        r.count = 0;
        assert(r.size <= lists[0].count + lists[1].count);
        // Starting with a bar that twice the set is expected to pass saves most insertions. For two
        // clients in a hundred at most it is too low.
        for (int32_t range = 1 + (int32_t)((expected << 16) / (lists[0].count + lists[1].count));
             r.count < r.size; range *= 4)
                rank_all(&r, lists, INT16_MIN + range);
        for (uint32_t i = 0; i < count; i++)
                picks[i] = r.indexes[picks[i]];
}
