#include "dataplane/dns/dns_answer_ready.h"

// Inline, it would take the registers of the loop that answers questions without EDNS.
__attribute__((noinline)) uint64_t dns_ready_write_edns(const struct dns_message *message,
                                                        size_t end,
                                                        const struct dns_payload *payload,
                                                        size_t ready, uint16_t answer_flags)
{
        uint8_t *data = message->data;
        const size_t at = end + payload->ready_length[ready];
        const uint16_t udp_size = checksum_load(data + end + DNS_OPT_UDP_SIZE);
        const uint16_t theirs =
            checksum_fold(checksum_add_long(0, data + end, message->length - end));
        const uint64_t sum = dns_ready_write(data, end, payload, ready, answer_flags);

        data[11] = (uint8_t)(ready + 1);
        memset(data + at, 0, DNS_OPT_LENGTH);
        store_be16(data + at + 1, DNS_TYPE_OPT);
        checksum_store(data + at + DNS_OPT_UDP_SIZE, udp_size);
        return sum + checksum_move((uint16_t)~theirs, end) +
               checksum_move((uint64_t)checksum_word(DNS_TYPE_OPT) + udp_size, at + 1);
}
