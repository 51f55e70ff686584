#include <criterion/criterion.h>
#include <stdio.h>
#include <stdlib.h>

#include "control/base/text/uri.h"
#include "control/state/query/options.h"
#include "lictor/bytes.h"

#define PRINT_IF(condition, ...) (void)((condition) && fprintf(out, __VA_ARGS__))

// The options that are set, each followed by a blank. returns  memory to be freed.
static char *describe(const struct query_options *o)
{
        char *text;
        size_t len;
        FILE *out = open_memstream(&text, &len);

        PRINT_IF(*o->datacenter, "dc=%s ", o->datacenter);
        PRINT_IF(o->stale, "stale ");
        PRINT_IF(o->consistent, "consistent ");
        PRINT_IF(o->cached, "cached ");
        PRINT_IF(o->max_stale_ns, "max_stale=%lld ", (long long)o->max_stale_ns);
        PRINT_IF(o->has_index && !o->bad_index, "index=%llu ", (unsigned long long)o->min_index);
        PRINT_IF(o->max_wait_ns, "wait=%lld ", (long long)o->max_wait_ns);
        PRINT_IF(*o->hash, "hash=%s ", o->hash);
        PRINT_IF(*o->filter, "filter=%s ", o->filter);
        PRINT_IF(*o->near, "near=%s ", o->near);
        PRINT_IF(*o->peer, "peer=%s ", o->peer);
        PRINT_IF(*o->separator, "separator=%s ", o->separator);
        PRINT_IF(o->segment, "segment=%s ", o->segment);
        for (uint32_t i = 0; i < o->tags.count; i++)
                PRINT_IF(o->tag_filter, "[%s] ", o->tags.items[i]);
        for (uint32_t i = 0; i < o->node_meta.count; i++)
                fprintf(out, "{%s|%s} ", o->node_meta.pairs[i].key, o->node_meta.pairs[i].value);
        PRINT_IF(o->passing, "passing ");
        PRINT_IF(o->merge_central, "merge ");
        PRINT_IF(o->bad_max_stale, "!max_stale=%s ", o->bad_max_stale);
        PRINT_IF(o->bad_wait, "!wait ");
        PRINT_IF(o->bad_index, "!index ");
        PRINT_IF(o->bad_passing, "!passing ");
        fclose(out);
        return text;
}

Test(query_options, a_url_is_parsed_as_consul_parses_it)
{
        static const struct {
                const char *target, *options;
        } cases[] = {
            {"/", ""},
            {"/?pretty&indexes=1&=x", ""},
            {"/?dc=a&dc=b", "dc=a "},
            {"/?dc=a&datacenter=b", "dc=b "},
            {"/?datacenter=&dc=a", "dc=a "},
            {"/?stale=false&consistent&cached", "stale consistent cached "},
            {"/?max_stale=1ms", "stale max_stale=1000000 "},
            {"/?max_stale=0s", ""},
            {"/?max_stale=-1ns", "max_stale=-1 "},
            {"/?max_stale=", ""},
            {"/?max_stale=soon", "!max_stale=soon "},
            {"/?index=18446744073709551615&wait=2s", "index=18446744073709551615 wait=2000000000 "},
            {"/?index=18446744073709551616", "!index "},
            {"/?index=&wait=", "index=0 "},
            {"/?index=-1&wait=5", "!wait !index "},
            {"/?hash=h&filter=f&near=_agent&peer=p", "hash=h filter=f near=_agent peer=p "},
            {"/?seperator=a", "separator=a "},
            {"/?seperator=a&separator=", ""},
            {"/?segment", "segment= "},
            {"/?tag=b&x&tag=&tag=a", "[b] [] [a] "},
            {"/?node-meta=a:b:c&tag=t&node-meta=k&node-meta=:v", "[t] {a|b:c} {k|} {|v} "},
            {"/?passing", "passing "},
            {"/?passing=T", "passing "},
            {"/?passing=False", ""},
            {"/?passing=yes", "passing !passing "},
            {"/?merge-central-config", "merge "},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct query_options options;
                struct uri uri;
                void *lists;
                char *text;

                cr_assert_eq(uri_parse(cases[i].target, &uri), URI_OK);
                lists = query_options_parse(&uri, &options);
                text = describe(&options);
                cr_expect_str_eq(text, cases[i].options, "%s: %s", cases[i].target, text);
                free(text);
                free(lists);
                uri_fini(&uri);
        }
}

Test(query_options, a_store_older_than_max_stale_is_not_read_stale)
{
        static const struct {
                struct query_options options;
                uint64_t last_contact_ms;
                enum server_consistency consistency;
                const char *name;
        } cases[] = {
            {{.max_stale_ns = 5000000}, 0, SERVER_READ_DEFAULT, "leader"},
            {{.consistent = true, .stale = true}, 0, SERVER_READ_CONSISTENT, "consistent"},
            {{.stale = true}, UINT64_MAX, SERVER_READ_STALE, "stale"},
            {{.stale = true, .max_stale_ns = -1}, UINT64_MAX, SERVER_READ_STALE, "stale"},
            {{.stale = true, .max_stale_ns = 5000000}, 5, SERVER_READ_STALE, "stale"},
            {{.stale = true, .max_stale_ns = 5000000}, 6, SERVER_READ_DEFAULT, "stale"},
            {{.stale = true, .max_stale_ns = 1}, 1, SERVER_READ_DEFAULT, "stale"},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                cr_expect_eq(consistency_of(&cases[i].options, cases[i].last_contact_ms),
                             cases[i].consistency, "case %zu", i);
                cr_expect_str_eq(query_consistency_name(&cases[i].options), cases[i].name);
        }
}
