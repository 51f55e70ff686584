// Cycles an answer with no I/O: the everyday mix, its kinds of questions one by one, and the
// easiest question among more and more names.
//
//     kinds [-n NAMES] [-r ROW] [LIBRARY [OTHER]]
//
// It asks through the public interface, so it measures the shared library of any release; two of
// them take turns. -n limits the largest table, and -r keeps the rows that contain a text. Writes
// one JSON object a line on standard output, and what a person wants to see on standard error.

#include <dlfcn.h>
#include <err.h>
#include <unistd.h>

#include "bench/micro/questions.h"
#include "bench/mix.h"
#include "dataplane/dns/dns_wire.h"
#include "lictor/answer.h"

// As many buffers as a port keeps in flight; before each question are 42 bytes of other headers.
enum { BUFFERS = 256, MESSAGE_AT = BUFFER_HEADROOM + 42, CAPACITY = 1472 };
enum { TURNS = 6, WARMING_SLICES = 20, TIMED_SLICES = 60, SERVICES_OF_A_SIZE = 1000 };

struct library {
        __typeof__(lictor_dataplane_create) *create;
        __typeof__(lictor_dataplane_destroy) *destroy;
        __typeof__(lictor_service_set) *set;
        __typeof__(lictor_commit) *commit;
        __typeof__(lictor_table_stats) *stats;
        __typeof__(lictor_answer) *answer;
        struct lictor_dataplane *dp;
        struct slices slices;
        uint64_t random;
        size_t asked; // questions of the mix
};

// Questions for services of one size, or the mix.
struct row {
        const char *name;
        unsigned size; // instances of each service; 0: there are no such services
        uint16_t type;
        bool has_edns;
        uint64_t names; // 0: SERVICES_OF_A_SIZE
        const struct mix *mix;
};

static const struct row kinds[] = {
    {"A of 1", 1, .type = TYPE_A},
    {"A of 1, EDNS", 1, .type = TYPE_A, .has_edns = true},
    {"a miss", 0, .type = TYPE_A},
    {"AAAA without data", 3, .type = DNS_TYPE_AAAA},
    {"A of 3", 3, .type = TYPE_A},
    {"A of 10", 10, .type = TYPE_A},
    {"A of 10, EDNS", 10, .type = TYPE_A, .has_edns = true},
    {"A of 100, EDNS", 100, .type = TYPE_A, .has_edns = true},
    {"SRV of 1", 1, .type = TYPE_SRV},
    {"SRV of 3", 3, .type = TYPE_SRV},
    {"SRV of 10, EDNS", 10, .type = TYPE_SRV, .has_edns = true},
    {"SRV of 100, EDNS", 100, .type = TYPE_SRV, .has_edns = true},
};

static struct library libraries[2];
static size_t library_count;
static const char *only = "";
static double per_ns;

static void *symbol_of(void *handle, const char *name)
{
        void *symbol = handle == NULL ? NULL : dlsym(handle, name);

        if (symbol == NULL)
                errx(1, "%s", dlerror());
        return symbol;
}

static void open_library(const char *path)
{
        void *handle = dlopen(path, RTLD_NOW | RTLD_LOCAL);
        struct library *l = &libraries[library_count++];

        l->create = symbol_of(handle, "lictor_dataplane_create");
        l->destroy = symbol_of(handle, "lictor_dataplane_destroy");
        l->set = symbol_of(handle, "lictor_service_set");
        l->commit = symbol_of(handle, "lictor_commit");
        l->stats = symbol_of(handle, "lictor_table_stats");
        l->answer = symbol_of(handle, "lictor_answer");
}

// Give each library an empty table, with the settings that an agent has by default.
static void start_afresh(void)
{
        static const struct lictor_zone zone = {.domain = "consul",
                                                .datacenter = "dc1",
                                                .soa = {3600, 600, 86400, 0},
                                                .udp_answer_limit = 3,
                                                .node_meta_txt = true};

        for (struct library *l = libraries; l < libraries + library_count; l++) {
                l->destroy(l->dp);
                if (l->create(&zone, &l->dp) < 0)
                        die("lictor_dataplane_create");
        }
}

// This thread alone reads and writes, so it need not be a registered reader.
static void publish(const struct lictor_service *service, uint64_t number)
{
        for (struct library *l = libraries; l < libraries + library_count; l++) {
                if (l->set(l->dp, service) < 0)
                        die("lictor_service_set");
                if (number % 1024 == 0)
                        l->commit(l->dp);
        }
}

// @meta_count  2 for the nodes of agents, or 0.
static void publish_numbered(uint64_t number, unsigned size, size_t meta_count)
{
        static const struct lictor_meta meta[] = {{"consul-network-segment", ""},
                                                  {"consul-version", "1.16.4"}};
        static struct lictor_instance instances[MIX_INSTANCES_MAX];
        static char nodes[NODES][16];
        uint8_t label[32] = {0};

        for (unsigned i = 0; i < size; i++) {
                const unsigned node = (unsigned)((number * size + i) % NODES);
                const struct lictor_address address = {
                    4, {10, 1, (uint8_t)(node >> 8), (uint8_t)node}};

                if (nodes[node][0] == '\0')
                        snprintf(nodes[node], sizeof(nodes[node]), "node-%04u", node);
                instances[i] =
                    (struct lictor_instance){nodes[node], address, .any = address, .port = 80,
                                             .weight = 1, meta,    meta_count};
        }
        put_label(label, number);
        publish(&(struct lictor_service){.name = (const char *)label + 1,
                                         .instances = instances,
                                         .instance_count = size},
                number);
}

// returns  the response code that is due.
static uint8_t put_asked(struct library *l, const struct row *row, struct lictor_message *message)
{
        static const uint8_t edns[DNS_OPT_LENGTH] = {0, 0, DNS_TYPE_OPT, 1232 >> 8, 1232 & 255};
        const uint64_t drawn = random_next(&l->random);
        const uint64_t number =
            row->names != 0 ? drawn % row->names
                            : (uint64_t)row->size * SERVICES_OF_A_SIZE + drawn % SERVICES_OF_A_SIZE;

        if (row->mix != NULL) {
                const struct mix_question *q =
                    &row->mix->questions[l->asked++ % row->mix->question_count];

                memcpy(message->data, q->message, message->length = q->length);
                return q->kind == MIX_MISS ? DNS_NXDOMAIN : DNS_NOERROR;
        }
        message->length = put_question(message->data, number, row->type, (uint16_t)drawn);
        if (row->has_edns) {
                memcpy(message->data + message->length, edns, sizeof(edns));
                message->length += sizeof(edns);
                message->data[11] = 1;
        }
        return row->size == 0 ? DNS_NXDOMAIN : DNS_NOERROR;
}

// Fresh questions are written into the buffers, as a port would; only the answering is timed.
static uint64_t time_slice(struct library *l, const struct row *row)
{
        static _Alignas(LICTOR_CACHE_LINE) uint8_t buffers[BUFFERS][BUFFER_STRIDE];
        static struct lictor_message messages[BUFFERS];
        uint8_t rcodes[BUFFERS];
        uint64_t cycles;
        size_t answered;

        for (size_t i = 0; i < BUFFERS; i++) {
                messages[i] =
                    (struct lictor_message){buffers[i] + MESSAGE_AT, .capacity = CAPACITY};
                rcodes[i] = put_asked(l, row, &messages[i]);
        }
        cycles = cycles_now();
        answered = l->answer(l->dp, LICTOR_UDP, &l->random, 1700000000, messages, BUFFERS);
        cycles = cycles_now() - cycles;
        // The figures would say nothing if answers were wrong: each has records, or else the SOA.
        for (size_t i = 0; i < BUFFERS; i++)
                if (answered != BUFFERS || (messages[i].data[3] & 15) != rcodes[i] ||
                    (messages[i].data[7] != 0) == (messages[i].data[9] != 0))
                        die(row->name);
        return cycles;
}

static double bytes_a_name(const struct library *l)
{
        struct lictor_table_stats stats;

        l->stats(l->dp, &stats);
        return (double)stats.memory_bytes / (double)stats.entry_count;
}

static void measure(const struct row *row)
{
        // The mix is asked whole, and so are many of a large table's names.
        const size_t timed = row->mix != NULL  ? MIX_QUESTION_COUNT / BUFFERS / TURNS + 1
                             : row->names != 0 ? 4 * TIMED_SLICES
                                               : TIMED_SLICES;
        const size_t warming = timed > TIMED_SLICES ? timed : WARMING_SLICES;
        double cycles[ARRAY_LEN(libraries)] = {0};

        for (size_t turn = 0; turn < TURNS * library_count; turn++) {
                struct library *l = &libraries[turn % library_count];

                for (size_t slice = 0; slice < warming; slice++)
                        time_slice(l, row);
                for (size_t slice = 0; slice < timed; slice++)
                        slices_add(&l->slices, time_slice(l, row));
        }
        for (size_t i = 0; i < library_count; i++)
                cycles[i] = slices_result(&libraries[i].slices, BUFFERS).median;
        printf("{\"bench\":\"kinds\",\"case\":\"%s\",\"cycles\":%.1f,\"per_second\":%.0f,"
               "\"table_bytes_per_name\":%.1f}\n",
               row->name, cycles[0], 1e9 * per_ns / cycles[0], bytes_a_name(&libraries[0]));
        fflush(stdout);
        fprintf(stderr, "%-36s %7.1f cycles %6.1f M/s", row->name, cycles[0],
                1e3 * per_ns / cycles[0]);
        if (library_count > 1)
                fprintf(stderr, "; other %7.1f cycles, %5.2f times; memory %.2f of the other's",
                        cycles[1], cycles[1] / cycles[0],
                        bytes_a_name(&libraries[0]) / bytes_a_name(&libraries[1]));
        fputc('\n', stderr);
}

static void measure_mix(void)
{
        struct row row = {.name = "the everyday mix"};

        if (strstr(row.name, only) == NULL)
                return;
        row.mix = mix_load(MIX_SERVICE_COUNT, MIX_QUESTION_COUNT);
        start_afresh();
        for (uint32_t number = 0; number < row.mix->service_count; number++) {
                struct lictor_instance instances[MIX_INSTANCES_MAX];
                const struct lictor_service service = mix_service(row.mix, number, instances);

                publish(&service, number);
        }
        measure(&row);
}

static void measure_kinds(void)
{
        bool is_published[MIX_INSTANCES_MAX + 1] = {false};

        start_afresh();
        for (const struct row *row = kinds; row < kinds + ARRAY_LEN(kinds); row++) {
                // A miss needs a table, too.
                const unsigned size = row->size == 0 ? 1 : row->size;

                if (strstr(row->name, only) == NULL)
                        continue;
                for (uint64_t i = 0; i < SERVICES_OF_A_SIZE && !is_published[size]; i++)
                        publish_numbered((uint64_t)size * SERVICES_OF_A_SIZE + i, size, 2);
                is_published[size] = true;
                measure(row);
        }
}

static void measure_easiest(uint64_t names_max)
{
        static const struct row rows[] = {
            {"the easiest question, 1 k names", 1, TYPE_A, .names = 1000},
            {"the easiest question, 100 k names", 1, TYPE_A, .names = 100000},
            {"the easiest question, 1 M names", 1, TYPE_A, .names = 1000000},
            {"the easiest question, 10 M names", 1, TYPE_A, .names = 10000000},
        };
        uint64_t names = 0;

        start_afresh();
        for (const struct row *row = rows; row < rows + ARRAY_LEN(rows); row++) {
                if (row->names > names_max || strstr(row->name, only) == NULL)
                        continue;
                for (; names < row->names; names++)
                        publish_numbered(names, 1, 0);
                measure(row);
        }
}

int main(int argc, char **argv)
{
        uint64_t names_max = UINT64_MAX;
        int option;

        while ((option = getopt(argc, argv, "n:r:")) == 'n' || option == 'r') {
                if (option == 'n')
                        names_max = strtoull(optarg, NULL, 10);
                else
                        only = optarg;
        }
        if (option != -1 || argc - optind > (int)ARRAY_LEN(libraries))
                errx(2, "usage: kinds [-n NAMES] [-r ROW] [LIBRARY [OTHER]]");
        open_library(optind < argc ? argv[optind] : OWN_LIBRARY);
        if (optind + 1 < argc)
                open_library(argv[optind + 1]);
        per_ns = cycles_per_ns();
        measure_mix();
        measure_kinds();
        measure_easiest(names_max);
        for (struct library *l = libraries; l < libraries + library_count; l++)
                l->destroy(l->dp);
        return 0;
}
