#ifndef LICTOR_NODE_QUANTILES_H
#define LICTOR_NODE_QUANTILES_H

/**
 * Durations in fixed memory: totals since the start, and for quantiles a uniform sample (Vitter's
 * algorithm R) of each of the last two windows of time. Pure.
 */

#include <stdint.h>
#include <time.h>

#include "lictor/random.h"

#define SUMMARY_WINDOW_S 10
#define SUMMARY_SLOTS    64u

struct summary_sample {
        float ms;
        uint32_t position; /* in its window, from 0 */
};

struct summary_window {
        time_t number;
        uint64_t count_before; /* the summary's, when the window began */
        uint32_t count;
        struct summary_sample samples[SUMMARY_SLOTS];
};

/* Zeroed: empty. */
struct summary {
        uint64_t count;
        double sum_ms, min_ms, max_ms, sum_of_squares;
        struct summary_window windows[2];
};

static inline void summary_add(struct summary *summary, double ms, time_t now_s)
{
        struct summary_window *window = &summary->windows[now_s / SUMMARY_WINDOW_S & 1];
        uint64_t seed = summary->count, slot;

        if (window->number != now_s / SUMMARY_WINDOW_S) {
                window->number = now_s / SUMMARY_WINDOW_S;
                window->count_before = summary->count;
                window->count = 0;
        }
        slot = window->count < SUMMARY_SLOTS ? window->count
                                             : random_next(&seed) % (window->count + UINT64_C(1));
        if (slot < SUMMARY_SLOTS)
                window->samples[slot] = (struct summary_sample){(float)ms, window->count};
        window->count++;
        if (summary->count++ == 0 || ms < summary->min_ms)
                summary->min_ms = ms;
        if (ms > summary->max_ms)
                summary->max_ms = ms;
        summary->sum_ms += ms;
        summary->sum_of_squares += ms * ms;
}

#endif
