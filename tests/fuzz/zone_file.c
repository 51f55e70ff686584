// Any text as a master file; if it loads, its names are asked for.

#include "control/dns/zones/zonefile/zonefile.h"
#include "tests/control/dns/zones/fixture.h"

#define RECORDS_MAX 1000u

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        static const struct dns_name origin = {6, "\4test"};
        static struct zonefile m;
        char error[FIXTURE_ERROR_MAX], *text;
        enum zonefile_entry entry;
        struct zone_set *set;
        unsigned count = 0;

        zonefile_open(&m, (const char *)data, size, &origin, 0);
        while ((entry = zonefile_next(&m)) == ZONEFILE_RECORD && count < RECORDS_MAX)
                count++;
        // A text that includes files or generates too much is not loaded.
        if (entry != ZONEFILE_END)
                return 0;
        text = strndup((const char *)data, size);
        set = fixture_load(text, error);
        zonefile_open(&m, text, strlen(text), &origin, 0);
        while (set != NULL && zonefile_next(&m) == ZONEFILE_RECORD) {
                struct dns_name below = {2, "\1x"};

                fixture_ask(set, (struct lictor_zone){0}, m.owner.wire, m.record.type,
                            (unsigned)(size % 600));
                fixture_ask(set, (struct lictor_zone){.disable_compression = true}, m.owner.wire,
                            DNS_TYPE_A, 500);
                if (dns_name_append_wire(&below, m.owner.wire, m.owner.length) == 0)
                        fixture_ask(set, (struct lictor_zone){0}, below.wire, DNS_TYPE_ANY, 500);
        }
        zone_set_destroy(set);
        free(text);
        return 0;
}
