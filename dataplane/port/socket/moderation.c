#include "dataplane/port/socket/moderation.h"

#define WINDOW_NS  8000000u
#define GAP_MAX_NS 20000u // between messages on average: 50,000 a second
#define DEPTH_MIN  33u
// A worker that finds so many is behind, and the next batch gathers while it answers.
#define BACKLOG_COUNT 96u

static uint32_t choose_pause_ns(const struct moderation *m, uint64_t window_ns)
{
        const uint64_t gap_ns = window_ns / m->message_count;
        uint64_t pause_ns;

        if (gap_ns < m->gap_min_ns || gap_ns > GAP_MAX_NS || m->depth < DEPTH_MIN)
                return 0;
        // Clients that wait for answers spend a quarter of their questions meanwhile, and go on.
        pause_ns = gap_ns * m->depth / 4;
        return pause_ns < MODERATION_PAUSE_MAX_NS ? (uint32_t)pause_ns : MODERATION_PAUSE_MAX_NS;
}

uint32_t moderation_step(struct moderation *m, uint64_t now_ns, unsigned batch_count)
{
        const uint64_t window_ns = now_ns - m->window_start_ns;

        m->message_count += batch_count;
        if (window_ns >= WINDOW_NS) {
                const uint64_t decay = window_ns / WINDOW_NS;

                m->pause_ns = choose_pause_ns(m, window_ns);
                m->depth = decay < m->depth ? m->depth - (uint32_t)decay : 0;
                m->window_start_ns = now_ns;
                m->message_count = 0;
        }
        if (batch_count > m->depth)
                m->depth = batch_count;
        return batch_count < BACKLOG_COUNT ? m->pause_ns : 0;
}
