// Answering from further zones with no I/O, and what having them costs the catalog's names.
// Writes one JSON object a line. The argument is how many ENUM numbers there are, up to a million.

#include "bench/micro/questions.h"
#include "dataplane/dns/auth/auth.h"

#define EPC   "\3epc\6mnc001\6mcc001\0133gppnetwork\3org"
#define SRV   "\13_x-3gpp-pgw\11_x-s5-gtp\3ims\3apn"
#define HOST  "\5topon\2s5\3gw1\4node"
#define SOA   "\0\0ssssrrrrrrrreeee\0\0\1"
#define ROUTE "\0\1\0\1\1u\7E2U+sip\033!^.*$!sip:user@example.org!"
// The literal's final zero is the data's last byte.
#define RECORD(type, text) ((struct auth_record){(const uint8_t *)(text), 10, sizeof(text), type})

enum { SLICES = 2000, BUFFERS = 256, SERVICES = 1000, NUMBERS_MAX = 1000000, LABELS_SIZE = 24 };
enum { ENUM_LAYER, EPC_LAYER };
enum kind { SERVICE, SERVICE_MISS, NUMBER, RANGE, CHAIN };

struct bench {
        struct auth auth;
        struct dns_env env;
        struct dns_random random;
        uint64_t numbers, draw;
        struct dns_message messages[BUFFERS];
        _Alignas(64) uint8_t buffers[BUFFERS * BUFFER_STRIDE];
};

static void set_name(struct auth *auth, uint16_t layer, const char *labels,
                     struct auth_record record)
{
        uint8_t key[AUTH_KEY_MAX];
        uint16_t length = auth_key(key, layer, (const uint8_t *)labels, strlen(labels));

        for (size_t count = 1; length > 0 && !auth_has(auth, key, length); count = 0) {
                if (auth_set(auth, key, length, &record, count) < 0)
                        die("auth_set");
                length = auth_key_parent(key, length);
        }
}

static void add_zone(struct auth *auth, uint16_t layer, const char *apex)
{
        struct auth_zone zone = {.layers = {layer}, .static_count = 1};

        if (dns_name_from_text(&zone.apex, apex) < 0 || auth_add_zone(auth, &zone, "") < 0)
                die("auth_add_zone");
        set_name(auth, layer, "", RECORD(DNS_TYPE_SOA, SOA));
}

// The labels of +1 555 and seven digits.
static const char *spell(char labels[LABELS_SIZE], uint64_t number)
{
        char *to = labels;

        for (number += 15550000000; number > 0; number /= 10) {
                *to++ = 1;
                *to++ = (char)('0' + number % 10);
        }
        *to = '\0';
        return labels;
}

static void fill(struct bench *b)
{
        char labels[LABELS_SIZE];

        add_zone(&b->auth, ENUM_LAYER, "e164.arpa");
        for (uint64_t number = 0; number < b->numbers; number++)
                set_name(&b->auth, ENUM_LAYER, spell(labels, number),
                         RECORD(DNS_TYPE_NAPTR, ROUTE));
        set_name(&b->auth, ENUM_LAYER, "\1*\0015\0015\0015\0011", RECORD(DNS_TYPE_NAPTR, ROUTE));
        add_zone(&b->auth, EPC_LAYER, "epc.mnc001.mcc001.3gppnetwork.org");
        set_name(&b->auth, EPC_LAYER, "\3ims\3apn",
                 RECORD(DNS_TYPE_NAPTR, "\0\1\0\1\1s\23x-3gpp-pgw:x-s5-gtp\0" SRV EPC));
        set_name(&b->auth, EPC_LAYER, SRV, RECORD(DNS_TYPE_SRV, "\0\1\0\1\10\113" HOST EPC));
        set_name(&b->auth, EPC_LAYER, HOST, RECORD(DNS_TYPE_A, "\12\1\1"));
}

static uint16_t put_asked(struct bench *b, uint8_t *data, enum kind kind)
{
        const uint64_t drawn = random_next(&b->draw);
        const uint16_t length =
            put_question(data, drawn % SERVICES + (kind == SERVICE ? 0 : SERVICES), TYPE_A, 0);
        char labels[LABELS_SIZE], *name = (char *)data + DNS_HEADER_LENGTH;
        size_t end;

        if (kind <= SERVICE_MISS)
                return length;
        if (kind == CHAIN)
                snprintf(name, DNS_NAME_MAX, "\3ims\3apn" EPC);
        else
                snprintf(name, DNS_NAME_MAX, "%s\4e164\4arpa",
                         spell(labels, drawn % b->numbers + (kind == RANGE ? NUMBERS_MAX : 0)));
        end = DNS_HEADER_LENGTH + strlen(name) + 1;
        store_be32(data + end, (uint32_t)DNS_TYPE_NAPTR << 16 | DNS_CLASS_IN);
        return (uint16_t)(end + 4);
}

static void measure(struct bench *b, const char *name, enum kind kind, const struct auth *auth)
{
        static struct slices slices;
        struct cycles result;

        b->env.auth = auth;
        for (unsigned slice = 0; slice < SLICES; slice++) {
                uint64_t start;

                for (size_t i = 0; i < BUFFERS; i++) {
                        uint8_t *data = b->buffers + i * BUFFER_STRIDE + BUFFER_HEADROOM;

                        b->messages[i] = (struct dns_message){
                            .data = data, .length = put_asked(b, data, kind), .capacity = 1500};
                }
                start = cycles_now();
                for (size_t i = 0; i < BUFFERS; i += SVC_BURST_MAX)
                        dns_respond_burst(&b->env, &b->messages[i], SVC_BURST_MAX);
                slices_add(&slices, cycles_now() - start);
                if (b->messages[0].data[7] != (kind != SERVICE_MISS) ||
                    b->messages[0].data[11] != (kind == CHAIN ? 2 : 0))
                        die(name);
        }
        result = slices_result(&slices, BUFFERS);
        printf("{\"bench\":\"zones\",\"case\":\"%s\",\"numbers\":%" PRIu64
               ",\"cycles\":%.1f,\"cycles_p05\":%.1f}\n",
               name, b->numbers, result.median, result.p05);
}

int main(int argc, char **argv)
{
        static const struct lictor_zone catalog = {
            .domain = "consul", .datacenter = "dc1", .udp_answer_limit = 3};
        static struct bench b;
        struct svc_table *table = NULL;
        struct dns_zone *zone;

        b.numbers = argc > 1 ? strtoull(argv[1], NULL, 10) : NUMBERS_MAX;
        if (b.numbers == 0 || b.numbers > NUMBERS_MAX)
                die("reading the count of numbers");
        svc_reader_register();
        if (dns_zone_create(&catalog, &zone) < 0 || svc_table_create(0, &table) < 0 ||
            svc_table_create(0, &b.auth.table) < 0)
                die("creating the tables");
        add_services(table, zone, 0, SERVICES);
        fill(&b);
        b.env = (struct dns_env){.zone = zone, .table = table, .random = &b.random};
        measure(&b, "service_without_zones", SERVICE, NULL);
        measure(&b, "service", SERVICE, &b.auth);
        measure(&b, "service_miss_without_zones", SERVICE_MISS, NULL);
        measure(&b, "service_miss", SERVICE_MISS, &b.auth);
        measure(&b, "enum_number", NUMBER, &b.auth);
        measure(&b, "enum_range", RANGE, &b.auth);
        measure(&b, "naptr_srv_a", CHAIN, &b.auth);
        svc_table_destroy(b.auth.table);
        svc_table_destroy(table);
        dns_zone_destroy(zone);
        svc_reader_unregister();
        return 0;
}
