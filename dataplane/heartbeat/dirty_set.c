#include "dataplane/heartbeat/dirty_set.h"

#include "lictor/bytes.h"

bool dirty_set_add(struct dirty_set *set, uint32_t number)
{
        const uint32_t word = number / 64;

        // The thread that sets a word's first bit announces the word.
        if (atomic_fetch_or(&set->words[word], UINT64_C(1) << number % 64) != 0)
                return false;
        atomic_fetch_or(&set->summary[word / 64], UINT64_C(1) << word % 64);
        return !atomic_exchange(&set->is_signalled, true);
}

static uint32_t pop_bit(uint64_t *bits)
{
        const uint32_t lowest = (uint32_t)__builtin_ctzll(*bits);

        *bits &= *bits - 1;
        return lowest;
}

unsigned dirty_set_take(struct dirty_set *set, uint32_t out[], unsigned n)
{
        unsigned count = 0;

        while (count < n) {
                if (set->word_bits != 0) {
                        out[count++] = set->word_index * 64 + pop_bit(&set->word_bits);
                } else if (set->summary_bits != 0) {
                        set->word_index = set->summary_index * 64 + pop_bit(&set->summary_bits);
                        set->word_bits = atomic_exchange(&set->words[set->word_index], 0);
                } else if (set->summary_index > 0) {
                        _Atomic uint64_t *summary = &set->summary[--set->summary_index];

                        if (atomic_load(summary) != 0)
                                set->summary_bits = atomic_exchange(summary, 0);
                } else if (atomic_exchange(&set->is_signalled, false)) {
                        set->summary_index = ARRAY_LEN(set->summary);
                } else {
                        break;
                }
        }
        return count;
}
