// Any query and any answer through the guard: it stays inside the buffer, takes no cookie for valid
// that it has not signed, and admits a burst as it does a single query. The first byte is the
// query's length.

#include <stdlib.h>

#include "dataplane/guard/guard.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool admit_both_ways(struct guard *g, struct dns_message *message,
                            struct guard_ticket *ticket)
{
        const struct flat_address client = {1, g->now_ns};
        struct dns_message twin = *message;
        struct guard_tickets tickets;
        bool is_admitted;

        twin.data = memcpy(malloc(twin.capacity), message->data, twin.capacity);
        is_admitted = guard_admit(g, message, client, DNS_UDP, ticket);
        if (guard_admit_burst(g, &twin, &client, &tickets, 1) == is_admitted ||
            twin.length != message->length || twin.capacity != message->capacity ||
            memcmp(twin.data, message->data, twin.length) != 0 ||
            tickets.forgeable_lengths[0] != ticket->forgeable_length ||
            guard_tickets_get(&tickets, 0).cookie.limit != ticket->cookie.limit)
                abort();
        free(twin.data);
        return is_admitted;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        static const struct guard_settings settings = {
            .response_rate = 1, .slip = 1, .amplification = 2, .cookies = true};
        static struct guard g;
        struct dns_message message = {0};
        struct guard_ticket ticket;
        size_t answer_length;

        if (size < 2 || size > 4096 || data[0] == 0 || data[0] >= size)
                return 0;
        if (g.rules == NULL)
                g.rules =
                    guard_rules_compile(&settings, &(struct guard_seed){.secret = "a secret"});
        // The fuzzer learns what is compared: each run has a source of its own.
        g.now_ns += size % 2 * BUCKET_DEPTH_NS + 1;
        answer_length = size - 1 - data[0];
        message.length = data[0];
        message.capacity = (uint16_t)(size - 1);
        message.data = memcpy(malloc(size - 1), data + 1, size - 1);
        if (admit_both_ways(&g, &message, &ticket) && answer_length >= DNS_HEADER_LENGTH &&
            answer_length <= message.capacity) {
                memcpy(message.data, data + 1 + data[0], answer_length);
                message.length = (uint16_t)answer_length;
        }
        if (message.length >= DNS_HEADER_LENGTH)
                guard_release(&g, &message, &ticket, 0);
        if (ticket.forgeable_length != data[0] || message.length >= size)
                abort();
        free(message.data);
        return 0;
}
