#include "control/api/request/service_counts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "control/agent/metric.h"
#include "control/api/reads/reads.h"
#include "control/base/bytes/id_table.h"
#include "control/base/bytes/memory.h"

#define OTHER      "(other)"
#define LABEL_SIZE sizeof(((struct metric_label *)NULL)->value)

enum service_endpoint {
        ENDPOINT_CATALOG_SERVICE,
        ENDPOINT_CATALOG_CONNECT,
        ENDPOINT_HEALTH_SERVICE,
        ENDPOINT_HEALTH_CONNECT
};

// clang-format off
#define NAMES(prefix)                                                                              \
        {{METRIC_COUNTER, prefix ".query", "Reads of a service's instances, by service."},         \
         {METRIC_COUNTER, prefix ".query-tags", "Such reads with a tag, by service and tag."},     \
         {METRIC_COUNTER, prefix ".not-found", "Such reads that gave no instance, by service."}}
// clang-format on

static const struct metric_name names[][SERVICE_COUNTERS] = {
    [ENDPOINT_CATALOG_SERVICE] = NAMES("consul.catalog.service"),
    [ENDPOINT_CATALOG_CONNECT] = NAMES("consul.catalog.connect"),
    [ENDPOINT_HEALTH_SERVICE] = NAMES("consul.health.service"),
    [ENDPOINT_HEALTH_CONNECT] = NAMES("consul.health.connect"),
};

// Separate, so that invented names and tags leave room for real services. The answer picks the
// quota, not the catalog: a series must not tell of a service that ACLs hid from the reader.
enum quota { QUOTA_FOUND, QUOTA_TAGS, QUOTA_EMPTY, QUOTA_COUNT };

static const unsigned series_max[QUOTA_COUNT] = {1024, 256, 256};

// Hashed as bytes: it has no padding, and zeros follow the texts.
struct series_key {
        uint8_t endpoint, counter;
        char service[LABEL_SIZE], tag[LABEL_SIZE];
};

struct series {
        struct id_node node; // by the key's hash
        struct series *next;
        uint64_t count;
        struct series_key key;
};

struct service_counts {
        struct id_table table;
        struct series *first;
        unsigned used[QUOTA_COUNT];
};

struct service_counts *service_counts_create(void)
{
        struct service_counts *counts = memory_get_zeroed(1, sizeof(*counts));

        id_table_init(&counts->table);
        return counts;
}

void service_counts_destroy(struct service_counts *take_counts)
{
        id_table_fini(&take_counts->table);
        for (struct series *series = take_counts->first, *next; series != NULL; series = next) {
                next = series->next;
                free(series);
        }
        free(take_counts);
}

// Done before the lookup: invalid UTF-8, or two series that print alike, would fail a whole scrape.
static void set_label(char label[LABEL_SIZE], const char *text)
{
        const size_t length = strlen(text), suffix_size = sizeof("~01234567");

        memset(label, 0, LABEL_SIZE);
        for (size_t i = 0; i < LABEL_SIZE - 1 && text[i] != '\0'; i++)
                label[i] = (char)(text[i] >= ' ' && text[i] <= '~' ? text[i] : '_');
        if (length >= LABEL_SIZE)
                snprintf(label + LABEL_SIZE - suffix_size, suffix_size, "~%08x",
                         (unsigned)XXH3_64bits(text, length));
}

static uint64_t hash_of(const struct series_key *key)
{
        return XXH3_64bits(key, sizeof(*key));
}

static uint64_t *find_or_add(struct service_counts *counts, struct series_key key, enum quota quota)
{
        struct series *series = (struct series *)id_table_find(&counts->table, hash_of(&key));

        if (series == NULL && counts->used[quota] >= series_max[quota]) {
                set_label(key.service, OTHER);
                set_label(key.tag, key.counter == SERVICE_QUERY_TAGS ? OTHER : "");
                series = (struct series *)id_table_find(&counts->table, hash_of(&key));
        }
        if (series == NULL) {
                series = memory_get_zeroed(1, sizeof(*series));
                *series =
                    (struct series){.node.id = hash_of(&key), .next = counts->first, .key = key};
                id_table_add(&counts->table, &series->node);
                counts->first = series;
                counts->used[quota]++;
        }
        return &series->count;
}

void service_tally_add(const struct service_tally *tally)
{
        for (size_t i = 0; i < SERVICE_COUNTERS; i++)
                if (tally->counters[i] != NULL)
                        (*tally->counters[i])++;
}

static struct service_tally count_answer(struct service_counts *counts,
                                         enum service_endpoint endpoint, const char *service,
                                         const char *tag, bool is_empty)
{
        struct series_key key = {.endpoint = (uint8_t)endpoint, .counter = SERVICE_QUERY};
        struct service_tally tally = {0};

        set_label(key.service, service);
        tally.counters[key.counter] =
            find_or_add(counts, key, is_empty ? QUOTA_EMPTY : QUOTA_FOUND);
        if (is_empty) {
                key.counter = SERVICE_NOT_FOUND;
                tally.counters[key.counter] = find_or_add(counts, key, QUOTA_EMPTY);
        }
        if (tag != NULL) {
                key.counter = SERVICE_QUERY_TAGS;
                set_label(key.tag, tag);
                tally.counters[key.counter] =
                    find_or_add(counts, key, is_empty ? QUOTA_EMPTY : QUOTA_TAGS);
        }
        service_tally_add(&tally);
        return tally;
}

struct service_tally service_counts_add(struct service_counts *counts, const struct read *read,
                                        bool is_empty)
{
        const struct query_options *options = &read->options;
        enum service_endpoint endpoint =
            options->connect ? ENDPOINT_CATALOG_CONNECT : ENDPOINT_CATALOG_SERVICE;
        const char *last = NULL;

        if (read->kind->rows == ROWS_INSTANCES)
                endpoint = options->connect ? ENDPOINT_HEALTH_CONNECT : ENDPOINT_HEALTH_SERVICE;
        // Consul repeats the label for each of the sorted tags, and in a map of labels the last one
        // stays.
        for (uint32_t i = 0; i < options->tags.count; i++) {
                if (last == NULL || strcmp(options->tags.items[i], last) > 0)
                        last = options->tags.items[i];
        }
        return count_answer(counts, endpoint, read->name, last, is_empty);
}

void service_counts_report(const struct service_counts *counts,
                           void (*add)(void *arg, const struct metric *metric), void *arg)
{
        struct metric metric = {.kind = METRIC_COUNTER,
                                .labels = {{.name = "service"}, {.name = "tag"}}};

        for (const struct series *series = counts->first; series != NULL; series = series->next) {
                const struct series_key *key = &series->key;

                metric.name = names[key->endpoint][key->counter].name;
                metric.help = names[key->endpoint][key->counter].help;
                metric.value = (double)series->count;
                metric.label_count = key->counter == SERVICE_QUERY_TAGS ? 2 : 1;
                memcpy(metric.labels[0].value, key->service, LABEL_SIZE);
                memcpy(metric.labels[1].value, key->tag, LABEL_SIZE);
                add(arg, &metric);
        }
}
