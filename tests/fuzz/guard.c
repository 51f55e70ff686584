// Any query and any answer through the guard, singly and as a burst: it stays inside the buffer,
// and takes no cookie for valid that it has not signed. The first byte is the query's length.

#include <stdlib.h>

#include "dataplane/guard/guard.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void pass(struct guard *g, const uint8_t *data, size_t size, bool is_burst)
{
        // The fuzzer learns what is compared: each run has a source of its own.
        const struct flat_address client = {1, g->now_ns += size % 2 * BUCKET_DEPTH_NS + 1};
        const size_t answer_length = size - 1 - data[0];
        struct dns_message message = {.data = memcpy(malloc(size - 1), data + 1, size - 1),
                                      .length = data[0],
                                      .capacity = (uint16_t)(size - 1)};
        struct guard_tickets tickets;
        struct guard_ticket ticket;
        const bool is_admitted = is_burst
                                     ? guard_admit_burst(g, &message, &client, &tickets, 1) == 0
                                     : guard_admit(g, &message, client, DNS_UDP, &ticket);

        if (is_admitted && answer_length >= DNS_HEADER_LENGTH &&
            answer_length <= message.capacity) {
                memcpy(message.data, data + 1 + data[0], answer_length);
                message.length = (uint16_t)answer_length;
        } else if (is_admitted) {
                message.verdict = DNS_PUNT;
        }
        if (is_burst) {
                guard_release_burst(g, &message, &tickets, (uint64_t[]){0}, 1);
                ticket = guard_tickets_get(&tickets, 0);
        } else {
                guard_release(g, &message, &ticket, 0);
        }
        if (ticket.forgeable_length != data[0] || message.length >= size)
                abort();
        free(message.data);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        static const struct guard_settings settings = {
            .response_rate = 1, .slip = 1, .amplification = 2, .cookies = true};
        static struct guard g;

        if (size < 2 || size > 4096 || data[0] == 0 || data[0] >= size)
                return 0;
        if (g.rules == NULL)
                g.rules =
                    guard_rules_compile(&settings, &(struct guard_seed){.secret = "a secret"});
        pass(&g, data, size, false);
        pass(&g, data, size, true);
        return 0;
}
