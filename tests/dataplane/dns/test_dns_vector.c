// Whichever form of dns_vector.h is compiled, against the same operations byte by byte.

#include <criterion/criterion.h>

#include "dataplane/dns/dns_vector.h"
#include "lictor/random.h"

static void expect_bytes(dns_vector v, const uint8_t expected[DNS_VECTOR_BYTES], const char *what)
{
        uint8_t bytes[DNS_VECTOR_BYTES];

        dns_vector_store(bytes, v);
        cr_assert_arr_eq(bytes, expected, sizeof(bytes), "%s", what);
}

Test(dns_vector, only_capitals_are_lowered_in_every_place)
{
        for (unsigned first = 0; first <= UINT8_MAX; first++) {
                uint8_t given[DNS_VECTOR_BYTES], lowered[DNS_VECTOR_BYTES];

                for (unsigned i = 0; i < DNS_VECTOR_BYTES; i++) {
                        const uint8_t c = (uint8_t)(first + 37 * i);

                        given[i] = c;
                        lowered[i] = c >= 'A' && c <= 'Z' ? (uint8_t)(c - 'A' + 'a') : c;
                }
                expect_bytes(dns_vector_lower(dns_vector_load(given)), lowered, "lower");
        }
}

Test(dns_vector, any_one_bit_is_not_zero)
{
        uint8_t bytes[DNS_VECTOR_BYTES] = {0};

        cr_expect(dns_vector_is_zero(dns_vector_load(bytes)));
        for (unsigned bit = 0; bit < 8 * DNS_VECTOR_BYTES; bit++) {
                bytes[bit / 8] = (uint8_t)(1u << bit % 8);
                cr_expect_not(dns_vector_is_zero(dns_vector_load(bytes)), "bit %u", bit);
                bytes[bit / 8] = 0;
        }
}

Test(dns_vector, logic_is_bitwise_at_any_alignment)
{
        uint8_t a[2 * DNS_VECTOR_BYTES], b[2 * DNS_VECTOR_BYTES];
        uint8_t both[sizeof(a)], either[sizeof(a)], one[sizeof(a)];
        uint64_t random = 1;

        for (size_t i = 0; i < sizeof(a); i++) {
                a[i] = (uint8_t)random_next(&random);
                b[i] = (uint8_t)random_next(&random);
                both[i] = a[i] & b[i];
                either[i] = a[i] | b[i];
                one[i] = a[i] ^ b[i];
        }
        for (size_t at = 0; at <= DNS_VECTOR_BYTES; at++) {
                const dns_vector x = dns_vector_load(a + at), y = dns_vector_load(b + at);

                expect_bytes(dns_vector_and(x, y), both + at, "and");
                expect_bytes(dns_vector_or(x, y), either + at, "or");
                expect_bytes(dns_vector_xor(x, y), one + at, "xor");
        }
}
