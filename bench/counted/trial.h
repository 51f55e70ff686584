#ifndef LICTOR_BENCH_TRIAL_H
#define LICTOR_BENCH_TRIAL_H

/** One trial: questions at a steady rate, whether or not answers come, and an account of each. */

#include <signal.h>

#include "bench/counted/heartbeats.h"

struct trial_plan {
        double rate; /* questions a second */
        double seconds;
        double catch_up_rate; /* at which it makes up for a delay; at least the rate */
        double window;        /* above 0: it waits while so many questions are open */
        double beat_rate;
        double patience_s; /* after the last question or answer, the missing answers are lost */
};

struct generator {
        struct transport *transport;
        struct capture questions;
        struct heartbeats *heartbeats; /* or NULL */
        size_t next_question;
        bool naps; /* between its turns, to share a processor */
        volatile sig_atomic_t must_stop;
        struct ledger ledger;
};

/** Run a trial, and print its result as a line of JSON. bench/trials.py explains the fields. */
void trial_run(struct generator *g, const struct trial_plan *plan);

#endif
