#include "control/state/fsm/report_order.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "control/base/bytes/memory.h"

#define SETS 16384u
#define WAYS 4u
// An epoch is the term, followed by this many bits that count the epochs handed out.
#define COUNT_BITS 36

struct latest {
        uint64_t node;
        struct report_stamp stamp;
};

struct report_fence {
        uint64_t last_epoch;
        struct fence_set {
                struct latest ways[WAYS];
                uint64_t evicted_epoch; // a node without a way needs a later one
        } sets[SETS];
};

static uint64_t get_be64(const uint8_t *at)
{
        return XXH64_hashFromCanonical((const XXH64_canonical_t *)at);
}

static void put_be64(uint8_t *at, uint64_t value)
{
        XXH64_canonicalFromHash((XXH64_canonical_t *)at, value);
}

static uint64_t node_hash(const struct command *command)
{
        const char *name =
            command->type == COMMAND_REGISTER ? command->reg.node.name : command->dereg.node;

        return XXH3_64bits(name, strlen(name));
}

static struct latest read_stamp(const uint8_t stamp[REPORT_STAMP_LEN])
{
        return (struct latest){get_be64(stamp), {get_be64(stamp + 8), get_be64(stamp + 16)}};
}

void report_stamp_encode(const struct command *command, struct byte_buffer *out, size_t start)
{
        uint8_t stamp[REPORT_STAMP_LEN];

        put_be64(stamp, node_hash(command));
        put_be64(stamp + 8, command->stamp.epoch);
        put_be64(stamp + 16, command->stamp.number);
        byte_buffer_append(out, stamp, sizeof(stamp));
        out->bytes[start] = REPORT_MARK;
}

int report_stamp_decode(const uint8_t stamp[REPORT_STAMP_LEN], struct command *command)
{
        const struct latest report = read_stamp(stamp);

        command->stamp = report.stamp;
        return report.node == node_hash(command) && report.stamp.number != 0 ? 0 : -EBADMSG;
}

void report_strip(const uint8_t *bytes, size_t len, struct byte_buffer *out)
{
        const uint8_t version = command_version_needed(&(struct command){.type = bytes[1]});

        byte_buffer_append(out, &version, 1);
        byte_buffer_append(out, bytes + 1, len - 1 - REPORT_STAMP_LEN);
}

struct report_fence *report_fence_create(void)
{
        return memory_get_zeroed(1, sizeof(struct report_fence));
}

void report_fence_destroy(struct report_fence *take_fence)
{
        free(take_fence);
}

static bool is_later(struct report_stamp a, struct report_stamp b)
{
        return a.epoch > b.epoch || (a.epoch == b.epoch && a.number > b.number);
}

static bool note(struct fence_set *set, const struct latest *report)
{
        struct latest *oldest = set->ways;

        for (struct latest *way = set->ways; way < set->ways + WAYS; way++) {
                if (way->node == report->node) {
                        if (!is_later(report->stamp, way->stamp))
                                return false;
                        *way = *report;
                        return true;
                }
                if (way->stamp.epoch < oldest->stamp.epoch)
                        oldest = way;
        }
        if (report->stamp.epoch <= set->evicted_epoch)
                return false;
        if (oldest->stamp.epoch > set->evicted_epoch)
                set->evicted_epoch = oldest->stamp.epoch;
        *oldest = *report;
        return true;
}

uint64_t report_fence_pass(struct report_fence *fence, uint64_t term, const uint8_t *bytes,
                           size_t len)
{
        const struct latest report = read_stamp(bytes + len - REPORT_STAMP_LEN);
        const uint64_t term_begins = term << COUNT_BITS;

        if (fence->last_epoch < term_begins)
                fence->last_epoch = term_begins;
        if (report.stamp.epoch > term_begins && report.stamp.epoch <= fence->last_epoch &&
            note(&fence->sets[report.node % SETS], &report))
                return 0;
        return ++fence->last_epoch;
}
