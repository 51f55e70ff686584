// Any text as a registration's rule: what it may claim is answered, and static names stay.

#include "tests/control/dns/zones/fixture.h"

#define CLAIMED_MAX 16u

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static unsigned count_answers(const struct zone_set *set, const void *name, uint16_t type)
{
        return fixture_ask(set, (struct lictor_zone){0}, name, type, 20000).answers;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        char error[FIXTURE_ERROR_MAX], *text = strndup((const char *)data, size);
        struct zone_set *set = fixture_load("a TXT x\n*.w TXT x\nc NS a", error);
        struct rule_job job = fixture_job(set);
        struct claims claims;

        claims_init(&claims, set);
        rule_apply(&job, text);
        for (size_t i = 0; i < job.records.count && i < CLAIMED_MAX; i++) {
                const struct btree_entry *item = &job.records.items[i];

                claims_take(&claims, item);
                claims_publish(&claims);
                if (count_answers(set, fixture_owner(item).wire,
                                  record_unpack(item->key, item->key_len, 0).type) == 0)
                        abort();
        }
        if (count_answers(set, "\1a\4test", DNS_TYPE_A) != 0 ||
            count_answers(set, "\1a\1w\4test", DNS_TYPE_TXT) != 1)
                abort();
        claims_fini(&claims);
        record_list_fini(&job.records);
        zone_set_destroy(set);
        free(text);
        return 0;
}
