// Any frame to a bound address: never out of bounds, unchanged unless answered, never amplified
// without a cookie, and never the start of an exchange with a second reflector.
//
// Input: one byte of settings (the bits below, then the health), then the frame.

#include <stdlib.h>
#include <string.h>

#include "dataplane/packet/checksum.h"
#include "dataplane/reflect/reflect.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { HAS_ROOM = 1, GOOD_CHECKSUMS = 2, HEALTH_SHIFT = 2 };
enum { ROOM = 100, FRAME_MAX = 2000, NDP_OPTION = 8 };

// The reflector at 10.99.0.STATION and fd00::STATION.
static enum reflect_verdict reflect_at(uint8_t station, uint8_t settings, uint8_t *frame,
                                       uint16_t *length, uint16_t capacity)
{
        const struct reflect_binding bindings[] = {
            {{10, 99, 0, station}, 4, 0, 81, 80, 82, 7, 9},
            {{0xfd, [15] = station}, 6, 0, 81, 80, 82, 7, 9}};
        const struct reflect_health health = {
            (uint8_t)((settings >> HEALTH_SHIFT) % REFLECT_STATE_COUNT), 100};
        const struct frame_checksums checksums = {
            .udp = (settings & GOOD_CHECKSUMS) != 0 ? FRAME_CHECKSUM_GOOD : FRAME_CHECKSUM_UNKNOWN};
        const struct frame_host host = {.mac = {2, [5] = station}, .mtu = 1500};
        const uint8_t key[LICTOR_SIPHASH_KEY_SIZE] = {station};
        struct reflect_table *table = reflect_table_create(bindings, 2);
        enum reflect_verdict verdict;

        reflect_table_set_health(table, 0, health);
        reflect_table_set_health(table, 1, health);
        verdict = reflect_frame(&(struct reflect_env){table, &host, key, 0}, frame, length,
                                capacity, checksums);
        free(table);
        return verdict;
}

static bool needs_cookie(enum reflect_verdict verdict)
{
        return verdict == REFLECT_ANSWER_HTTP || verdict == REFLECT_ANSWER_AGENT ||
               verdict == REFLECT_ANSWER_CLOSE;
}

static bool keeps_the_rules(uint8_t settings, const uint8_t *probe, uint16_t probe_length,
                            uint8_t *frame, uint16_t capacity)
{
        uint16_t length = probe_length;
        enum reflect_verdict verdict;

        memcpy(frame, probe, length);
        verdict = reflect_at(2, settings, frame, &length, capacity);
        if (!reflect_is_answer(verdict))
                return length == probe_length && memcmp(frame, probe, length) == 0;
        if (needs_cookie(verdict))
                return length <= capacity;
        if (length > probe_length + (verdict == REFLECT_ANSWER_NEIGHBOUR ? NDP_OPTION : 0))
                return false;
        verdict = reflect_at(1, settings & (uint8_t)~GOOD_CHECKSUMS, frame, &length, capacity);
        return !reflect_is_answer(verdict) && verdict != REFLECT_DROP_BAD_CHECKSUM;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        uint8_t probe[FRAME_MAX] = {0}, *ip = probe + 14, *frame;
        uint16_t length, capacity;

        if (size < 2 || size > FRAME_MAX)
                return 0;
        length = (uint16_t)(size - 1);
        capacity = (uint16_t)(length + ((data[0] & HAS_ROOM) != 0 ? ROOM : 0));
        memcpy(probe, data + 1, length);
        if ((data[0] & GOOD_CHECKSUMS) != 0 && ip[0] == 0x45) {
                checksum_store(ip + 10, 0);
                checksum_store(ip + 10, (uint16_t)~checksum_fold(checksum_ipv4_header(ip)));
        }
        frame = malloc(capacity);
        if (frame == NULL || !keeps_the_rules(data[0], probe, length, frame, capacity))
                abort();
        free(frame);
        return 0;
}
