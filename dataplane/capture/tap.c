#include "dataplane/capture/tap.h"

#include "dataplane/capture/dissect.h"
#include "lictor/random.h"

// A survey halves its share of packets with each step of unread bytes, about 60 questions.
#define SURVEY_STEP         8192u
#define SURVEY_HALVINGS_MAX 24u
#define SURVEY_MESSAGE_MAX  (DNS_HEADER_LENGTH + DNS_NAME_MAX + 4)

static uint64_t unread(const struct capture_tap *tap)
{
        return atomic_load_explicit(&tap->written, memory_order_acquire) -
               atomic_load_explicit(&tap->read, memory_order_acquire);
}

static size_t before_wrap(uint64_t position, size_t length)
{
        const size_t room = CAPTURE_RING_SIZE - position % CAPTURE_RING_SIZE;

        return length < room ? length : room;
}

static uint64_t copy_in(struct capture_tap *tap, uint64_t position, const uint8_t *bytes,
                        size_t length)
{
        const size_t first = before_wrap(position, length);

        if (first > 0)
                memcpy(tap->ring + position % CAPTURE_RING_SIZE, bytes, first);
        if (first < length)
                memcpy(tap->ring, bytes + first, length - first);
        return position + length;
}

static void peek(const struct capture_tap *tap, uint8_t *out, size_t length)
{
        const uint64_t position = atomic_load_explicit(&tap->read, memory_order_relaxed);
        const size_t first = before_wrap(position, length);

        memcpy(out, tap->ring + position % CAPTURE_RING_SIZE, first);
        memcpy(out + first, tap->ring, length - first);
}

uint32_t capture_tap_pick(struct capture_tap *tap, unsigned count)
{
        tap->weight = tap->options->one_in;
        if (tap->options->is_survey) {
                const uint64_t steps = unread(tap) / SURVEY_STEP;

                tap->weight = 1u << (steps < SURVEY_HALVINGS_MAX ? steps : SURVEY_HALVINGS_MAX);
        }
        // A stride from a random start gives each packet the same chance by one draw a burst.
        tap->picked = 0;
        for (uint64_t i = (random_next(&tap->random) >> 32) * tap->weight >> 32; i < count;
             i += tap->weight)
                tap->picked |= 1u << i;
        return tap->picked;
}

static void put(struct capture_tap *tap, struct capture_record record)
{
        uint64_t position = atomic_load_explicit(&tap->written, memory_order_relaxed);
        uint8_t head[CAPTURE_HEAD_SIZE];

        if (unread(tap) + sizeof(head) + record.query.length + record.answer.length >
            CAPTURE_RING_SIZE) {
                const uint64_t lost = atomic_load_explicit(&tap->lost, memory_order_relaxed);

                atomic_store_explicit(&tap->lost, lost + 1, memory_order_relaxed);
                return;
        }
        record.weight = tap->weight;
        capture_head_encode(&record, head);
        position = copy_in(tap, position, head, sizeof(head));
        position = copy_in(tap, position, record.query.bytes, record.query.length);
        position = copy_in(tap, position, record.answer.bytes, record.answer.length);
        atomic_store_explicit(&tap->written, position, memory_order_release);
}

static void put_question(struct capture_tap *tap, const struct capture_record *record)
{
        const uint16_t length = record->query.message_length;
        const struct capture_packet query =
            capture_bare_message(dissect_message(&record->query),
                                 length < SURVEY_MESSAGE_MAX ? length : SURVEY_MESSAGE_MAX);

        if (length > 0)
                put(tap, (struct capture_record){
                             .ended_ns = record->asked_ns, .flow = record->flow, .query = query});
}

void capture_tap_offer(struct capture_tap *tap, const struct capture_record *record)
{
        if (tap->options->is_survey)
                put_question(tap, record);
        else if (capture_filter_matches(&tap->options->filter, record))
                put(tap, *record);
}

uint64_t capture_tap_next_ns(const struct capture_tap *tap)
{
        uint8_t head[CAPTURE_HEAD_SIZE];

        if (unread(tap) == 0)
                return UINT64_MAX;
        peek(tap, head, sizeof(head));
        return capture_head_time(head);
}

size_t capture_tap_take(struct capture_tap *tap, uint8_t *out, size_t size)
{
        size_t length;

        if (unread(tap) == 0 || size < CAPTURE_HEAD_SIZE)
                return 0;
        peek(tap, out, CAPTURE_HEAD_SIZE);
        length = capture_head_size(out);
        if (length > size)
                return 0;
        peek(tap, out, length);
        atomic_fetch_add_explicit(&tap->read, length, memory_order_release);
        return length;
}
