// What one change costs from the log's entry to the table that workers answer from, by the number
// of instances the service has. Writes one JSON object a line on standard output, and what a person
// wants to see on standard error.
//
//     changes [INSTANCES...]
//
// Each instance has a node, an address, two tags and a check of its own. "replay" is a log of
// changed ports, as a server applies it when it starts: DNS gets them in batches. "key" says what
// an entry costs that DNS does not care about.

#include "bench/micro/cycles.h"
#include "control/base/bytes/byte_buffer.h"
#include "control/dns/publisher/publisher.h"
#include "control/state/fsm/fsm.h"
#include "lictor/bytes.h"
#include <malloc.h>
#include <unistd.h>

enum { CHANGES = 4000, CHANGES_MAX_MS = 4000, REPLAYED = 16384 };

struct bench {
        struct store *store;
        struct fsm *fsm;
        struct lictor_dataplane *dp;
        struct publisher *publisher;
        struct byte_buffer bytes;
        uint64_t index;
        unsigned instances;
        double per_ns;
};

static struct slices slices;

static size_t rss_bytes(void)
{
        FILE *file = fopen("/proc/self/statm", "re");
        long pages = 0;

        if (file == NULL || fscanf(file, "%*d %ld", &pages) != 1)
                pages = 0;
        if (file != NULL)
                fclose(file);
        return (size_t)pages * (size_t)sysconf(_SC_PAGESIZE);
}

static void apply(struct bench *b, const struct command *command)
{
        struct fsm_result result;
        uint64_t start;

        b->bytes.len = 0;
        if (command_encode(command, &b->bytes) < 0)
                exit(1);
        start = cycles_now();
        fsm_apply(b->fsm, ++b->index, b->bytes.bytes, b->bytes.len, &result);
        slices_add(&slices, cycles_now() - start);
        if (!fsm_result_ok(&result)) {
                fprintf(stderr, "changes: %s\n", result.error.text);
                exit(1);
        }
        fsm_result_fini(&result);
}

static void put_instance(struct bench *b, unsigned i, unsigned version, const char *status)
{
        static const char *const tags[] = {"primary", "v1"};
        struct command command = {.type = COMMAND_REGISTER};
        struct catalog_check check = CATALOG_CHECK_INIT;
        char node[32], address[24];

        snprintf(node, sizeof(node), "node-%06u", i);
        snprintf(address, sizeof(address), "10.%u.%u.%u", i >> 16 & 255, i >> 8 & 255, i & 255);
        command.reg.node = (struct catalog_node)CATALOG_NODE_INIT;
        command.reg.node.name = node;
        command.reg.node.address = address;
        command.reg.has_service = true;
        command.reg.service = (struct catalog_service)CATALOG_SERVICE_INIT;
        command.reg.service.node = node;
        command.reg.service.id = command.reg.service.name = "web";
        command.reg.service.port = (int32_t)(1024 + version % 60000);
        command.reg.service.tags = (struct text_list){tags, ARRAY_LEN(tags)};
        command.reg.service.weight_passing = command.reg.service.weight_warning = 1;
        check.node = node;
        check.id = check.name = "alive";
        check.service_id = "web";
        check.status = status;
        command.reg.checks = &check;
        command.reg.check_count = 1;
        apply(b, &command);
}

static void change_port(struct bench *b, unsigned turn)
{
        put_instance(b, turn * 7919u % b->instances, turn + 1, "passing");
}

// Out with one turn and back with the next.
static void change_health(struct bench *b, unsigned turn)
{
        put_instance(b, turn / 2 * 7919u % b->instances, 0, turn % 2 == 0 ? "critical" : "passing");
}

static void write_key(struct bench *b, unsigned turn)
{
        struct command command = {.type = COMMAND_KV};
        char key[32];

        snprintf(key, sizeof(key), "apps/%06u", turn * 7919u % b->instances);
        command.kv = (struct txn_op){.kind = TXN_KV, .verb = TXN_SET, .kv = KV_ENTRY_INIT};
        command.kv.kv.key = key;
        command.kv.kv.value = (const uint8_t *)&turn;
        command.kv.kv.value_len = sizeof(turn);
        apply(b, &command);
}

static void measure(struct bench *b, const char *what, void (*change)(struct bench *, unsigned))
{
        const uint64_t start_ns = clock_now_ns();
        struct cycles each;

        slices.count = 0;
        for (unsigned turn = 0; turn < CHANGES; turn++) {
                change(b, turn);
                if ((clock_now_ns() - start_ns) / 1000000 > CHANGES_MAX_MS)
                        break;
        }
        each = slices_result(&slices, 1);
        printf("{\"bench\":\"change\",\"instances\":%u,\"case\":\"%s\",\"us\":%.2f,"
               "\"us_p05\":%.2f}\n",
               b->instances, what, each.median / b->per_ns / 1e3, each.p05 / b->per_ns / 1e3);
        fprintf(stderr, "%7u instances  %-6s %9.2f us (p05 %.2f)\n", b->instances, what,
                each.median / b->per_ns / 1e3, each.p05 / b->per_ns / 1e3);
}

// Of this thread, so that other programs do not count.
static double cpu_us(void)
{
        struct timespec now;

        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
        return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

// Each of many entries and their publication; their making is not counted apart, as it is short.
static void replay(struct bench *b)
{
        double us = cpu_us();

        store_announce_more(b->store, true);
        for (unsigned turn = 0; turn < REPLAYED; turn++)
                put_instance(b, turn * 7919u % b->instances, REPLAYED + turn, "passing");
        store_announce_more(b->store, false);
        publisher_flush(b->publisher);
        us = (cpu_us() - us) / (double)REPLAYED;
        printf("{\"bench\":\"change\",\"instances\":%u,\"case\":\"replay\",\"us\":%.2f}\n",
               b->instances, us);
        fprintf(stderr, "%7u instances  replay %9.2f us\n", b->instances, us);
}

// Of the catalog, what the publisher keeps, and the table.
static void print_memory(unsigned instances, size_t bytes)
{
        printf("{\"bench\":\"change_memory\",\"instances\":%u,\"bytes_each\":%zu}\n", instances,
               bytes / instances);
        fprintf(stderr, "%7u instances  %zu bytes each\n", instances, bytes / instances);
}

static void run(unsigned instances, double per_ns)
{
        static const struct publisher_config config = {
            .zone = {
                .domain = "consul", .datacenter = "dc1", .udp_answer_limit = 3, .unready = true}};
        struct bench b = {.store = store_create(), .instances = instances, .per_ns = per_ns};
        const size_t before = rss_bytes();

        b.fsm = fsm_create(b.store);
        if (lictor_dataplane_create(&config.zone, &b.dp) < 0 ||
            publisher_create(b.store, b.dp, &config, &b.publisher) < 0)
                exit(1);
        publisher_hold(b.publisher);
        for (unsigned i = 0; i < instances; i++)
                put_instance(&b, i, 0, "passing");
        publisher_release(b.publisher);
        print_memory(instances, rss_bytes() - before);
        replay(&b);
        publisher_set_ready(b.publisher);
        measure(&b, "port", change_port);
        measure(&b, "health", change_health);
        measure(&b, "key", write_key);
        publisher_destroy(b.publisher);
        lictor_dataplane_destroy(b.dp);
        fsm_destroy(b.fsm);
        store_destroy(b.store);
        byte_buffer_fini(&b.bytes);
        malloc_trim(0);
}

int main(int argc, char **argv)
{
        static const unsigned sizes[] = {1, 30, 60, 500, 10000, 100000};
        const double per_ns = cycles_per_ns();

        for (int i = 1; i < argc; i++)
                run((unsigned)strtoul(argv[i], NULL, 10) + (argv[i][0] == '0'), per_ns);
        for (size_t i = 0; argc == 1 && i < ARRAY_LEN(sizes); i++)
                run(sizes[i], per_ns);
        return 0;
}
