#include "control/base/pattern/pattern.h"
#include "control/gossip/serf/serf_internal.h"
#include "control/gossip/serf/tags.h"

#define EXPRESSION_MAX 1024u

// As in Serf, a node that cannot evaluate an expression does not answer: gossip has no error reply.
static bool matches(struct pack_slice expression, struct pack_slice text,
                    struct pattern_budget *budget)
{
        char error[PATTERN_ERROR_MAX];
        struct pattern *pattern;
        int found;

        if (expression.length > EXPRESSION_MAX ||
            pattern_compile((const char *)expression.bytes, expression.length, budget, &pattern,
                            error) < 0)
                return false;
        found = pattern_match(pattern, (const char *)text.bytes, text.length, budget, NULL, 0);
        pattern_destroy(pattern);
        return found > 0;
}

static bool is_named(const struct serf *s, struct serf_filter *filter)
{
        struct pack_slice name;

        for (uint32_t i = 0; i < filter->node_count; i++)
                if (pack_get_raw(&filter->nodes, &name) == 0 &&
                    pack_slice_equal(name, s->self->member.name))
                        return true;
        return false;
}

static bool has_tag(const struct serf *s, const struct serf_filter *filter,
                    struct pattern_budget *budget)
{
        struct pack_slice value = {0};
        struct tag_reader reader;
        struct tag tag;

        if (tags_open(s->self->member.meta, &reader) < 0)
                return false;
        while (tags_next(&reader, &tag))
                if (pack_slice_equal(tag.name, filter->tag))
                        value = tag.value;
        return matches(filter->expression, value, budget);
}

bool serf_is_meant(const struct serf *s, struct pack_slice filters)
{
        struct pattern_budget budget = PATTERN_BUDGET(PATTERN_MESSAGE_STEPS);
        struct serf_filter_reader reader;
        struct serf_filter filter;
        int ret = serf_filters_open(filters, &reader);

        while (ret == 0 && (ret = serf_filter_next(&reader, &filter)) == 1) {
                bool fits = filter.kind == SERF_FILTER_NODES ? is_named(s, &filter)
                                                             : has_tag(s, &filter, &budget);

                if (!fits)
                        return false;
                ret = 0;
        }
        return ret == 0;
}
