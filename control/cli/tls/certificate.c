#include <arpa/inet.h>
#include <errno.h>
#include <time.h>

#include "control/cli/tls/tls.h"

// For machines whose clocks are a little behind.
#define BACKDATED_S 60
#define DAY_S       86400

bool tls_is_address(const char *text)
{
        unsigned char bytes[16];

        return inet_pton(AF_INET, text, bytes) == 1 || inet_pton(AF_INET6, text, bytes) == 1;
}

// returns  NULL without memory.
static json_t *list_of(const char *const texts[], size_t count)
{
        json_t *list = json_array();

        for (size_t i = 0; i < count; i++) {
                if (json_array_append_new(list, json_string_nocheck(texts[i])) < 0) {
                        json_decref(list);
                        return NULL;
                }
        }
        return list;
}

int tls_make(const struct tls_wanted *wanted, const struct tls_pair *issuer, struct tls_pair *out,
             struct error *error)
{
        const int64_t now_s = time(NULL);
        json_t *names =
            json_pack("{soso}", "DNSNames", list_of(wanted->dns_names, wanted->dns_name_count),
                      "IPAddresses", list_of(wanted->addresses, wanted->address_count));
        struct pki_order order = {.role = wanted->role,
                                  .common_name = wanted->common_name,
                                  .names = names,
                                  .not_before_s = now_s - BACKDATED_S,
                                  .not_after_s = now_s + wanted->days * DAY_S};

        *out = (struct tls_pair){0};
        if (names == NULL)
                error_format(error, "out of memory");
        else
                out->key = pki_key_create("ec", 256, error);
        if (out->key != NULL) {
                order.subject_key = json_string_value(out->key);
                order.issuer = issuer != NULL ? json_string_value(issuer->certificate) : NULL;
                order.issuer_key = json_string_value(issuer != NULL ? issuer->key : out->key);
                out->certificate = pki_issue(&order, error);
        }
        json_decref(names);
        return out->certificate != NULL ? 0 : -EINVAL;
}

void tls_pair_fini(struct tls_pair *pair)
{
        json_decref(pair->certificate);
        json_decref(pair->key);
}
