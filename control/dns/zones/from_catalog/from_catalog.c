#include "control/dns/zones/from_catalog/from_catalog.h"

#include <stdlib.h>

#include "control/base/bytes/memory.h"
#include "control/base/log/log.h"
#include "control/dns/publisher/publisher.h"
#include "control/dns/zones/from_catalog/claims.h"
#include "control/dns/zones/from_catalog/rule.h"
#include "control/state/acl/visible.h"

#define TAG_PREFIX  "naptr:"
#define META_KEY    "naptr"
#define META_PREFIX "naptr-"
#define SEARCH_MAX  32768u // rules and records
#define LOGGED_MAX  4u     // refusals of one instance
#define SHOWN_MAX   160    // characters of a refused rule

// An instance that has rules.
struct claimant {
        const struct service_record *record; // referenced
        const struct node_record *node;      // likewise
        uint16_t weight;
        bool is_healthy;
        size_t refused_count;
        size_t claim_count;
        struct claim *claims[];
};

struct catalog_zones {
        const struct zones_options *options;
        struct btree *claimants; // by instance key
        struct claims claims;
        size_t refused_count;
};

// Walk the rules in tags and metadata. @position  0 at first. returns  NULL at the end.
static const char *next_rule(const struct catalog_service *service, size_t *position)
{
        while (*position < service->tags.count) {
                const char *tag = service->tags.items[(*position)++];

                if (strncmp(tag, TAG_PREFIX, strlen(TAG_PREFIX)) == 0)
                        return tag + strlen(TAG_PREFIX);
        }
        while (*position - service->tags.count < service->meta.count) {
                const struct text_pair *pair =
                    &service->meta.pairs[(*position)++ - service->tags.count];

                if (strcmp(pair->key, META_KEY) == 0 ||
                    strncmp(pair->key, META_PREFIX, strlen(META_PREFIX)) == 0)
                        return pair->value;
        }
        return NULL;
}

static bool has_rules(const struct service_record *record)
{
        size_t position = 0;

        return record != NULL && next_rule(&record->service, &position) != NULL;
}

static int shown_length(const char *text)
{
        int length = 0;

        while (length < SHOWN_MAX && text[length] >= ' ' && text[length] != '"')
                length++;
        return length;
}

// The rules of unhealthy instances are read too, so that mistakes show at registration.
static struct claimant *claimant_create(struct catalog_zones *r,
                                        const struct service_record *record, bool logs)
{
        struct rule_job job = {.set = r->claims.set, .service = &record->service};
        const bool is_healthy = publisher_describe(r->options->publisher, record, &job.instance);
        size_t position = 0, refused_count = 0, count;
        struct claimant *claimant;
        const char *text;

        while ((text = next_rule(job.service, &position)) != NULL)
                if (rule_apply(&job, text) < 0 && ++refused_count <= LOGGED_MAX && logs)
                        log_warn(
                            r->options->log, "agent.dns",
                            "Refused a NAPTR rule: node=%s service=%s error=\"%s\" rule=\"%.*s\"",
                            job.service->node, job.service->id, job.error, shown_length(text),
                            text);
        count = is_healthy ? job.records.count : 0;
        claimant = memory_get(sizeof(*claimant) + count * sizeof(struct claim *));
        *claimant = (struct claimant){.record = record,
                                      .node = store_node_get(r->options->store, job.service->node),
                                      .weight = job.instance.weight,
                                      .is_healthy = is_healthy,
                                      .refused_count = refused_count,
                                      .claim_count = count};
        record_take(&record->head);
        record_take(&claimant->node->head);
        for (size_t i = 0; i < count; i++)
                claimant->claims[i] = claims_take(&r->claims, &job.records.items[i]);
        record_list_fini(&job.records);
        r->refused_count += refused_count;
        return claimant;
}

static void claimant_free(void *take_claimant)
{
        struct claimant *claimant = take_claimant;

        record_release(&claimant->record->head);
        record_release(&claimant->node->head);
        free(claimant);
}

// A batch may name an instance several times, and a reload names them all.
static bool is_current(const struct catalog_zones *r, const struct claimant *claimant)
{
        struct lictor_instance instance;

        return publisher_describe(r->options->publisher, claimant->record, &instance) ==
                   claimant->is_healthy &&
               instance.weight == claimant->weight &&
               store_node_get(r->options->store, instance.node) == claimant->node;
}

// New claims are taken before the old are released, so that unchanged names are not written.
static void on_instance(void *arg, const struct service_record *noted)
{
        struct catalog_zones *r = arg;
        const struct service_record *now;
        struct claimant *old;

        if (!has_rules(noted))
                return;
        old = btree_get(r->claimants, noted->instance_key, noted->instance_key_len);
        now = store_service_get(r->options->store, noted->service.node, noted->service.id);
        if (has_rules(now) && acl_sees(publisher_identity(r->options->publisher), &now->head)) {
                const bool is_known = old != NULL && old->record == now;

                if (is_known && is_current(r, old))
                        return;
                btree_set(r->claimants, now->instance_key, now->instance_key_len,
                          claimant_create(r, now, !is_known || old->refused_count == 0));
        } else {
                btree_remove(r->claimants, noted->instance_key, noted->instance_key_len);
        }
        if (old == NULL)
                return;
        while (old->claim_count > 0)
                claims_release(&r->claims, old->claims[--old->claim_count]);
        r->refused_count -= old->refused_count;
        claimant_free(old);
}

static void on_commit(void *arg)
{
        struct catalog_zones *r = arg;
        const size_t before = r->claims.incomplete_count;

        claims_publish(&r->claims);
        if (r->claims.incomplete_count > before)
                log_warn(r->options->log, "agent.dns",
                         "Left out registered records that do not fit a message: names=%zu",
                         r->claims.incomplete_count);
}

struct catalog_zones *catalog_zones_create(const struct zones_options *options,
                                           struct zone_set *set)
{
        struct catalog_zones *r = memory_get_zeroed(1, sizeof(*r));

        r->options = options;
        r->claimants = btree_create();
        claims_init(&r->claims, set);
        publisher_observe(options->publisher,
                          (struct publisher_observer){on_instance, on_commit, r});
        return r;
}

void catalog_zones_destroy(struct catalog_zones *catalog_zones)
{
        if (catalog_zones == NULL)
                return;
        publisher_observe(catalog_zones->options->publisher, (struct publisher_observer){0});
        btree_strip(catalog_zones->claimants, claimant_free, SIZE_MAX);
        btree_destroy(catalog_zones->claimants);
        claims_fini(&catalog_zones->claims);
        free(catalog_zones);
}

void catalog_zones_count(const struct catalog_zones *catalog_zones, struct zones_stats *stats)
{
        stats->registered_records = btree_count(catalog_zones->claims.records);
        stats->refused_rules = catalog_zones->refused_count;
        stats->incomplete_names = catalog_zones->claims.incomplete_count;
}

// @owner  an auth_key().
static bool covers(const struct zones_search *search, const uint8_t *owner)
{
        const struct auth_zone *zone = search->zone;
        const uint8_t *labels = owner + AUTH_LAYER_BYTES, *name = search->name;
        const uint8_t *apex = name + auth_name_below(name, &zone->apex);
        ptrdiff_t length = (ptrdiff_t)auth_name_length(labels) - 1;

        if (load_be16(owner) != zone->layers[zone->static_count])
                return false;
        if (labels[0] == 1 && labels[1] == '*' && apex - name > length - 2) {
                labels += 2;
                length -= 2;
                while (apex - name > length)
                        name += *name + 1;
        }
        return apex - name == length && memcmp(name, labels, (size_t)length) == 0;
}

// returns  the rules and records that it took.
static size_t search_instance(const struct catalog_zones *r, const struct service_record *instance,
                              const struct zones_search *search)
{
        struct rule_job job = {.set = r->claims.set, .service = &instance->service};
        size_t position = 0, rule_count = 0;
        const char *text;

        (void)publisher_describe(r->options->publisher, instance, &job.instance);
        for (; (text = next_rule(job.service, &position)) != NULL; rule_count++)
                if (rule_apply(&job, text) < 0)
                        search->refused(search->arg, instance, job.error);
        for (size_t i = 0; i < job.records.count; i++) {
                const struct btree_entry *item = &job.records.items[i];
                const struct auth_record record = record_unpack(item->key, item->key_len, 0);

                if ((record.type == search->type || search->type == DNS_TYPE_ANY) &&
                    covers(search, item->key))
                        search->found(search->arg, instance, &record);
        }
        record_list_fini(&job.records);
        return rule_count + job.attempts;
}

bool catalog_zones_search(const struct catalog_zones *catalog_zones,
                          const struct zones_search *search)
{
        const struct claimant *claimant;
        struct btree_cursor cursor;
        size_t work = 0;

        btree_seek(catalog_zones->claimants, NULL, 0, &cursor);
        while ((claimant = btree_cursor_next(&cursor, NULL, NULL)) != NULL && work < SEARCH_MAX) {
                // Claimants lag behind the store while the publisher puts changes off.
                const struct service_record *now =
                    store_service_get(catalog_zones->options->store, claimant->record->service.node,
                                      claimant->record->service.id);

                if (now != NULL)
                        work += search_instance(catalog_zones, now, search);
        }
        return claimant == NULL;
}
