#include "control/state/acl/authorizer.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "control/base/bytes/memory.h"

#define NO_RULE UINT32_MAX

// The rules are sorted by resource and name, a prefix rule before the exact one. Every prefix rule
// that covers a name also covers the last rule at or before that name, so a lookup is a binary
// search followed by a climb through the parents.
struct acl_authorizer {
        unsigned references;
        struct acl_rules rules;
        uint64_t hash;                          // of what acl_authorizer_equal() compares
        uint32_t *parents;                      // of each rule: the longest prefix rule covering it
        uint32_t first[ACL_RESOURCE_COUNT + 1]; // of each resource
};

struct candidate {
        struct acl_rule rule;
        bool is_implied; // an intention rule derived from a service rule; a stated one beats it
};

static bool starts_with(const char *name, const char *prefix)
{
        return strncmp(name, prefix, strlen(prefix)) == 0;
}

static int compare_subjects(const struct acl_rule *a, const struct acl_rule *b)
{
        int order = (int)a->resource - (int)b->resource;

        if (order == 0)
                order = strcmp(a->name, b->name);
        return order != 0 ? order : (int)b->is_prefix - (int)a->is_prefix;
}

// Among candidates for one subject, the winner comes first.
static int compare_candidates(const void *left, const void *right)
{
        const struct candidate *a = left, *b = right;
        int order = compare_subjects(&a->rule, &b->rule);

        if (order == 0)
                order = (int)a->is_implied - (int)b->is_implied;
        if (order == 0)
                order = (int)b->rule.access - (int)a->rule.access;
        return order != 0 ? order : strcmp(a->rule.source, b->rule.source);
}

static void merge(const struct acl_rules *rules, struct acl_rules *out)
{
        struct candidate *all = memory_get_zeroed(2 * rules->count + 1, sizeof(*all));
        size_t count = 0;

        for (size_t i = 0; i < rules->count; i++) {
                struct acl_rule rule = rules->items[i];

                all[count++].rule = rule;
                if (rule.resource != ACL_SERVICE)
                        continue;
                rule.resource = ACL_INTENTION;
                rule.access = rule.access == ACL_DENY ? ACL_DENY : ACL_READ;
                all[count++] = (struct candidate){rule, true};
        }
        qsort(all, count, sizeof(*all), compare_candidates);
        for (size_t i = 0; i < count; i++) {
                if (i == 0 || compare_subjects(&all[i - 1].rule, &all[i].rule) != 0)
                        acl_rules_add(out, &all[i].rule);
        }
        free(all);
}

// From rule @at upwards, the first prefix rule that covers a name.
static uint32_t climb(const struct acl_authorizer *a, uint32_t at, const char *name)
{
        const struct acl_rule *rules = a->rules.items;

        while (at != NO_RULE && !(rules[at].is_prefix && starts_with(name, rules[at].name)))
                at = a->parents[at];
        return at;
}

static uint64_t add_to_hash(uint64_t hash, const struct acl_rule *rule)
{
        return XXH3_64bits_withSeed(rule->name, strlen(rule->name),
                                    hash + ((uint64_t)rule->resource << 16) +
                                        ((uint64_t)rule->access << 8) + rule->is_prefix);
}

uint64_t acl_authorizer_hash(const struct acl_authorizer *authorizer)
{
        return authorizer != NULL ? authorizer->hash : 0;
}

struct acl_authorizer *acl_authorizer_compile(const struct acl_rules *rules)
{
        struct acl_authorizer *a = memory_get_zeroed(1, sizeof(*a));
        uint32_t at = 0;

        a->references = 1;
        merge(rules, &a->rules);
        a->parents = memory_get_zeroed(a->rules.count + 1, sizeof(*a->parents));
        for (enum acl_resource resource = 0; resource < ACL_RESOURCE_COUNT; resource++) {
                uint32_t previous = NO_RULE;

                while (at < a->rules.count && a->rules.items[at].resource == resource) {
                        a->hash = add_to_hash(a->hash, &a->rules.items[at]);
                        a->parents[at] = climb(a, previous, a->rules.items[at].name);
                        previous = at++;
                }
                a->first[resource + 1] = at;
        }
        return a;
}

struct acl_authorizer *acl_authorizer_hold(struct acl_authorizer *authorizer)
{
        if (authorizer != NULL)
                authorizer->references++;
        return authorizer;
}

void acl_authorizer_release(struct acl_authorizer *take_authorizer)
{
        if (take_authorizer == NULL || --take_authorizer->references > 0)
                return;
        acl_rules_fini(&take_authorizer->rules);
        free(take_authorizer->parents);
        free(take_authorizer);
}

bool acl_authorizer_equal(const struct acl_authorizer *a, const struct acl_authorizer *b)
{
        if (a == b || a == NULL || b == NULL || a->rules.count != b->rules.count)
                return a == b;
        for (size_t i = 0; i < a->rules.count; i++) {
                const struct acl_rule *x = &a->rules.items[i], *y = &b->rules.items[i];

                if (x->access != y->access || compare_subjects(x, y) != 0)
                        return false;
        }
        return true;
}

// The last rule whose name, cut to @length bytes, is not greater than @name.
static uint32_t floor_of(const struct acl_authorizer *a, enum acl_resource resource,
                         const char *name, size_t length)
{
        uint32_t low, high;

        if (a == NULL)
                return NO_RULE;
        for (low = a->first[resource], high = a->first[resource + 1]; low < high;) {
                uint32_t middle = low + (high - low) / 2;

                if (strncmp(a->rules.items[middle].name, name, length) <= 0)
                        low = middle + 1;
                else
                        high = middle;
        }
        return low > a->first[resource] ? low - 1 : NO_RULE;
}

static const struct acl_rule *match(const struct acl_authorizer *a, enum acl_resource resource,
                                    const char *name, bool takes_exact)
{
        uint32_t at = floor_of(a, resource, name, strlen(name) + 1);

        if (at != NO_RULE && !(takes_exact && strcmp(a->rules.items[at].name, name) == 0))
                at = climb(a, at, name);
        return at != NO_RULE ? &a->rules.items[at] : NULL;
}

const struct acl_rule *acl_authorizer_match(const struct acl_authorizer *authorizer,
                                            enum acl_resource resource, const char *name)
{
        return match(authorizer, resource, name, true);
}

const struct acl_rule *acl_authorizer_match_prefix(const struct acl_authorizer *authorizer,
                                                   enum acl_resource resource, const char *name)
{
        return match(authorizer, resource, name, false);
}

const struct acl_rule *acl_authorizer_below(const struct acl_authorizer *authorizer,
                                            enum acl_resource resource, const char *prefix,
                                            size_t *count)
{
        uint32_t last = floor_of(authorizer, resource, prefix, strlen(prefix)), begin;

        *count = 0;
        if (last == NO_RULE)
                return NULL;
        begin = last + 1;
        while (begin > authorizer->first[resource] &&
               starts_with(authorizer->rules.items[begin - 1].name, prefix))
                begin--;
        *count = last + 1 - begin;
        return &authorizer->rules.items[begin];
}
