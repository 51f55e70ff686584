#include "control/state/query/options.h"

#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/base/text/duration.h"
#include "control/base/text/strconv.h"
#include "control/base/text/uri.h"

enum param {
        INDEX,
        WAIT,
        STALE,
        PASSING,
        TAG,
        DC,
        DATACENTER,
        CONSISTENT,
        CACHED,
        MAX_STALE,
        HASH,
        FILTER,
        NEAR,
        PEER,
        NODE_META,
        SEPARATOR,
        SEPERATOR, // Consul's first spelling
        SEGMENT,
        MERGE_CENTRAL,
        PARAM_COUNT
};

static const char *const keys[PARAM_COUNT] = {
    [INDEX] = "index",
    [WAIT] = "wait",
    [STALE] = "stale",
    [PASSING] = "passing",
    [TAG] = "tag",
    [DC] = "dc",
    [DATACENTER] = "datacenter",
    [CONSISTENT] = "consistent",
    [CACHED] = "cached",
    [MAX_STALE] = "max_stale",
    [HASH] = "hash",
    [FILTER] = "filter",
    [NEAR] = "near",
    [PEER] = "peer",
    [NODE_META] = "node-meta",
    [SEPARATOR] = "separator",
    [SEPERATOR] = "seperator",
    [SEGMENT] = "segment",
    [MERGE_CENTRAL] = "merge-central-config",
};

static enum param param_of(const char *key)
{
        enum param param = 0;

        while (param < PARAM_COUNT && (*key != *keys[param] || strcmp(key, keys[param]) != 0))
                param++;
        return param;
}

static const char *or_empty(const char *text)
{
        return text != NULL ? text : "";
}

// returns  false for a text that is neither empty nor a duration.
static bool parse_duration(const char *text, int64_t *out_ns)
{
        if (*text == '\0' || duration_parse(text, out_ns) == 0)
                return true;
        *out_ns = 0;
        return false;
}

// One block holds the pairs, the tags, and the keys of the pairs, which are written "key:value".
static void *parse_lists(const struct uri *uri, struct query_options *out)
{
        size_t size = uri->param_count * (sizeof(struct text_pair) + sizeof(char *));
        struct text_pair *pairs;
        const char **tags;
        char *texts;

        for (size_t i = 0; i < uri->param_count; i++) {
                if (param_of(uri->params[i].key) == NODE_META)
                        size += strcspn(uri->params[i].value, ":") + 1;
        }
        out->node_meta.pairs = pairs = memory_get(size);
        out->tags.items = tags = (const char **)(pairs + uri->param_count);
        texts = (char *)(tags + uri->param_count);
        for (size_t i = 0; i < uri->param_count; i++) {
                const enum param param = param_of(uri->params[i].key);
                const char *value = uri->params[i].value;

                if (param == TAG) {
                        tags[out->tags.count++] = value;
                } else if (param == NODE_META) {
                        size_t len = strcspn(value, ":");

                        memcpy(texts, value, len);
                        texts[len] = '\0';
                        pairs[out->node_meta.count++] =
                            (struct text_pair){texts, value + len + (value[len] == ':')};
                        texts += len + 1;
                }
        }
        return pairs;
}

void *query_options_parse(const struct uri *uri, struct query_options *out)
{
        const char *given[PARAM_COUNT + 1] = {NULL}; // the last is for other parameters

        *out = (struct query_options)QUERY_OPTIONS_INIT;
        if (uri->param_count == 0)
                return NULL;
        for (size_t i = uri->param_count; i > 0; i--)
                given[param_of(uri->params[i - 1].key)] = uri->params[i - 1].value;

        out->datacenter = or_empty(given[*or_empty(given[DATACENTER]) != '\0' ? DATACENTER : DC]);
        if (!parse_duration(or_empty(given[MAX_STALE]), &out->max_stale_ns))
                out->bad_max_stale = given[MAX_STALE];
        out->stale = given[STALE] != NULL || out->max_stale_ns > 0;
        out->consistent = given[CONSISTENT] != NULL;
        out->cached = given[CACHED] != NULL;

        out->has_index = given[INDEX] != NULL;
        out->bad_index =
            *or_empty(given[INDEX]) != '\0' && go_parse_uint(given[INDEX], &out->min_index) != NULL;
        out->bad_wait = !parse_duration(or_empty(given[WAIT]), &out->max_wait_ns);
        out->hash = or_empty(given[HASH]);

        out->filter = or_empty(given[FILTER]);
        out->near = or_empty(given[NEAR]);
        out->peer = or_empty(given[PEER]);
        out->separator = or_empty(given[given[SEPARATOR] != NULL ? SEPARATOR : SEPERATOR]);
        out->segment = given[SEGMENT];
        out->bad_passing =
            *or_empty(given[PASSING]) != '\0' && !go_parse_bool(given[PASSING], &out->passing);
        if (given[PASSING] != NULL && (*given[PASSING] == '\0' || out->bad_passing))
                out->passing = true;
        out->merge_central = given[MERGE_CENTRAL] != NULL;
        out->tag_filter = given[TAG] != NULL;
        return given[TAG] != NULL || given[NODE_META] != NULL ? parse_lists(uri, out) : NULL;
}

enum server_consistency consistency_of(const struct query_options *options,
                                       uint64_t last_contact_ms)
{
        if (options->consistent)
                return SERVER_READ_CONSISTENT;
        if (!options->stale || (options->max_stale_ns > 0 &&
                                last_contact_ms > (uint64_t)options->max_stale_ns / 1000000))
                return SERVER_READ_DEFAULT;
        return SERVER_READ_STALE;
}

const char *query_consistency_name(const struct query_options *options)
{
        if (options->consistent)
                return "consistent";
        return options->stale ? "stale" : "leader";
}
