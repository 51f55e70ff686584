#include <criterion/criterion.h>

#include "bench/counted/ledger.h"

static struct ledger ledger;

static int64_t answer(uint32_t client, uint16_t id)
{
        uint64_t number;

        return ledger_note_answer(&ledger, (struct ledger_tag){client, id}, &number)
                   ? (int64_t)number
                   : -1;
}

Test(ledger, an_answer_counts_once_and_names_its_question)
{
        ledger_init(&ledger, 3);
        ledger_note_sent(&ledger, 5);
        cr_expect_eq(answer(1, 1), 4);
        cr_expect_eq(answer(1, 1), -1, "a duplicate");
        cr_expect_eq(answer(0, 0), 0);
        cr_expect_eq(answer(2, 1), -1, "not asked yet");
        cr_expect_eq(answer(3, 0), -1, "no such client");
        cr_expect_eq(answer(UINT32_MAX, UINT16_MAX), -1);
        cr_expect_eq(ledger.answered, 2);
}

Test(ledger, a_late_answer_does_not_count_for_the_next_trial)
{
        ledger_init(&ledger, 1);
        ledger_note_sent(&ledger, 2);
        ledger_begin(&ledger);
        ledger_note_sent(&ledger, 1);
        cr_expect_eq(answer(0, 1), -1);
        cr_expect_eq(answer(0, 2), 0);
}

Test(ledger, numbers_go_on_when_ids_wrap)
{
        ledger_init(&ledger, 2);
        ledger_note_sent(&ledger, 2 * 65536 + 1);
        cr_expect_eq(answer(0, 0), 2 * 65536);
        cr_expect_eq(answer(1, 65535), 2 * 65536 - 1);
        cr_expect_eq(answer(1, 0), 1);
}

Test(ledger, the_most_clients_fit)
{
        ledger_init(&ledger, LEDGER_CLIENT_MAX);
        cr_expect_leq((uint64_t)ledger.id_count * LEDGER_CLIENT_MAX, LEDGER_SLOT_MAX);
        ledger_note_sent(&ledger, 1);
        cr_expect_eq(answer(0, UINT16_MAX), -1);
}

Test(ledger, percentiles_are_never_too_low_and_at_most_a_64th_too_high)
{
        static const double shares[] = {0.001, 0.5, 0.99, 0.999};

        cr_expect_eq(ledger_percentile_ns(&ledger, 0.5), 0);
        for (uint64_t i = 1; i <= 1000; i++, ledger.answered++)
                ledger_note_latency(&ledger, i * i * 37);
        for (size_t i = 0; i < sizeof(shares) / sizeof(shares[0]); i++) {
                const uint64_t rank = (uint64_t)(shares[i] * 1000 + 0.5), exact = rank * rank * 37;

                cr_expect_geq(ledger_percentile_ns(&ledger, shares[i]), exact);
                cr_expect_leq(ledger_percentile_ns(&ledger, shares[i]), exact + exact / 64);
        }
        cr_expect_eq(ledger_percentile_ns(&ledger, 1), 37000000);
        ledger_note_latency(&ledger, UINT64_MAX);
        cr_expect_eq(ledger.buckets[LEDGER_BUCKET_COUNT - 1], 1);
}
