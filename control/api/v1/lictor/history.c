#include "control/api/v1/lictor/history.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "dataplane/capture/dissect.h"
#include "dataplane/dns/dns_types.h"
#include "lictor/bytes.h"

#define AT(counter)       offsetof(struct runtime_counters, counter)
#define ITEM(counters, i) (AT(counters) + (i) * sizeof(uint64_t))

struct history_worker {
        char name[sizeof(((struct runtime_worker_info *)NULL)->name)];
        struct runtime_counters samples[HISTORY_SAMPLES];
};

// The samples first to last of one worker or of the slow path, being written.
struct window {
        const struct history *history;
        const void *samples;
        size_t sample_size;
        uint64_t first, last;
        bool is_total; // write the last value, not rates
        struct json_writer *w;
};

static struct history_worker *take_worker(struct history *history,
                                          const struct runtime_worker_info *info)
{
        struct history_worker *worker;

        for (unsigned i = 0; i < history->worker_count; i++) {
                worker = history->workers[i];
                if (worker != NULL && strcmp(worker->name, info->name) == 0) {
                        history->workers[i] = NULL;
                        return worker;
                }
        }
        worker = memory_get(sizeof(*worker));
        memcpy(worker->name, info->name, sizeof(worker->name));
        for (unsigned i = 0; i < HISTORY_SAMPLES; i++)
                worker->samples[i] = info->counters;
        return worker;
}

void history_fini(struct history *history)
{
        while (history->worker_count > 0)
                free(history->workers[--history->worker_count]);
}

void history_add(struct history *history, const struct runtime_worker_info workers[],
                 unsigned count, uint64_t now_ms)
{
        const size_t slot = history->sample_count++ % HISTORY_SAMPLES;
        struct history_worker *present[RUNTIME_WORKER_MAX] = {NULL};

        for (unsigned i = 0; i < count; i++) {
                present[i] = take_worker(history, &workers[i]);
                present[i]->samples[slot] = workers[i].counters;
        }
        history_fini(history);
        memcpy(history->workers, present, sizeof(present));
        history->worker_count = count;
        history->at_ms[slot] = now_ms;
}

void history_add_slow(struct history *history, const uint64_t counts[DNS_SLOW_REASON_COUNT])
{
        memcpy(history->slow[(history->sample_count - 1) % HISTORY_SAMPLES], counts,
               sizeof(history->slow[0]));
}

static uint64_t value_at(const struct window *window, uint64_t sample, size_t offset)
{
        uint64_t value;

        memcpy(&value,
               (const char *)window->samples + sample % HISTORY_SAMPLES * window->sample_size +
                   offset,
               sizeof(value));
        return value;
}

// A counter falls when its port or worker has been replaced.
static uint64_t growth_after(const struct window *window, uint64_t sample, size_t offset)
{
        uint64_t before = value_at(window, sample, offset),
                 after = value_at(window, sample + 1, offset);

        return after > before ? after - before : 0;
}

static void put_counter(const struct window *window, const char *key, size_t offset)
{
        const uint64_t *at_ms = window->history->at_ms;

        json_writer_key(window->w, key);
        if (window->is_total) {
                json_writer_uint(window->w, value_at(window, window->last, offset));
                return;
        }
        json_writer_begin_array(window->w);
        for (uint64_t i = window->first; i < window->last; i++) {
                uint64_t ms = at_ms[(i + 1) % HISTORY_SAMPLES] - at_ms[i % HISTORY_SAMPLES];
                uint64_t growth = growth_after(window, i, offset);
                uint64_t rate = ms > 0 ? (growth * 1000 + ms / 2) / ms : growth;

                // A single drop shows even in a sample that came late.
                json_writer_uint(window->w, rate == 0 && growth > 0 ? 1 : rate);
        }
        json_writer_end_array(window->w);
}

static void put_if_counted(const struct window *window, const char *key, size_t offset)
{
        if (value_at(window, window->last, offset) !=
            (window->is_total ? 0 : value_at(window, window->first, offset)))
                put_counter(window, key, offset);
}

static void put_drops(const struct window *window)
{
        json_writer_key(window->w, "Drops");
        json_writer_begin_object(window->w);
        for (unsigned i = DNS_DROP_SHORT; i < DNS_VERDICT_COUNT; i++)
                put_if_counted(window, dissect_drop_name(i), ITEM(dns_dropped, i));
        for (unsigned i = FRAME_DROP_SHORT; i < FRAME_VERDICT_COUNT; i++) {
                char key[64];

                snprintf(key, sizeof(key), "frame_%s", frame_verdict_name((enum frame_verdict)i));
                put_if_counted(window, key, ITEM(frames, i));
        }
        put_if_counted(window, "slow_path_full", AT(punt_dropped_full));
        put_if_counted(window, "slow_path_late", AT(punt_dropped_late));
        put_if_counted(window, "receive_failed", AT(receive_dropped));
        put_if_counted(window, "send_failed", AT(send_dropped));
        for (unsigned i = 0; i < PORT_LOSS_COUNT; i++)
                put_if_counted(window, port_loss_name(i), ITEM(card_dropped, i));
        put_if_counted(window, "kernel_interface_full", AT(exception_dropped));
        json_writer_end_object(window->w);
}

static void put_types(const struct window *window)
{
        static const char *const names[COUNTED_TYPE_COUNT] = {"A",   "AAAA",  "SRV",  "PTR",
                                                              "TXT", "NAPTR", "other"};

        json_writer_key(window->w, "Types");
        json_writer_begin_object(window->w);
        for (unsigned i = 0; i < COUNTED_TYPE_COUNT; i++)
                put_if_counted(window, names[i], ITEM(asked_by_type, i));
        json_writer_end_object(window->w);
}

static void put_counters(const struct window *window)
{
        char rcode[DNS_MNEMONIC_SIZE];

        put_counter(window, "Received", AT(received));
        put_counter(window, "Answered", AT(answered));
        put_counter(window, "Slow", AT(punted));
        json_writer_key(window->w, "Rcodes");
        json_writer_begin_object(window->w);
        for (unsigned i = 0; i < ARRAY_LEN(((struct runtime_counters *)NULL)->answered_by_rcode);
             i++)
                put_if_counted(window, dns_rcode_label((uint16_t)i, rcode),
                               ITEM(answered_by_rcode, i));
        json_writer_end_object(window->w);
        put_types(window);
        put_drops(window);
}

static void put_busy(const struct window *window)
{
        json_writer_key(window->w, "Busy");
        json_writer_begin_array(window->w);
        for (uint64_t i = window->first; i < window->last; i++) {
                uint64_t total = growth_after(window, i, AT(total_cycles));
                uint64_t parts =
                    total > 0 ? growth_after(window, i, AT(busy_cycles)) * 10000 / total : 0;

                json_writer_double(window->w, parts < 10000 ? (double)parts / 10000 : 1);
        }
        json_writer_end_array(window->w);
}

static struct window last_seconds(const struct history *history, unsigned seconds,
                                  const void *samples, size_t sample_size, struct json_writer *w)
{
        const uint64_t last = history->sample_count > 0 ? history->sample_count - 1 : 0;

        return (struct window){.history = history,
                               .samples = samples,
                               .sample_size = sample_size,
                               .first = last > seconds ? last - seconds : 0,
                               .last = last,
                               .w = w};
}

void history_write_slow(const struct history *history, unsigned seconds, struct json_writer *w)
{
        static const char *const names[DNS_SLOW_REASON_COUNT] = {
            "recursor", "other_datacenter", "prepared_query", "mesh", "stale", "alias"};
        const struct window window =
            last_seconds(history, seconds, history->slow, sizeof(history->slow[0]), w);

        json_writer_begin_object(w);
        for (unsigned i = 0; i < DNS_SLOW_REASON_COUNT; i++)
                put_if_counted(&window, names[i], i * sizeof(uint64_t));
        json_writer_end_object(w);
}

void history_write(const struct history *history, unsigned seconds, struct json_writer *w)
{
        json_writer_begin_array(w);
        for (unsigned i = 0; i < history->worker_count; i++) {
                const struct history_worker *worker = history->workers[i];
                struct window window =
                    last_seconds(history, seconds, worker->samples, sizeof(worker->samples[0]), w);

                json_writer_begin_object(w);
                json_writer_put_string(w, "Name", worker->name);
                put_counters(&window);
                put_busy(&window);
                window.is_total = true;
                json_writer_key(w, "Totals");
                json_writer_begin_object(w);
                put_counters(&window);
                json_writer_end_object(w);
                json_writer_end_object(w);
        }
        json_writer_end_array(w);
}
