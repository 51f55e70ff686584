#include "control/agent/dns/misses.h"

#include <stdlib.h>

#include "control/agent/copies.h"
#include "control/dns/publisher/publisher.h"

// Questions for one name wait for the same rows.
struct miss {
        struct feed_client *feed_client;
        struct part_name *name;
        struct feed_wait wait;
        void (*done)(void *arg, bool has_rows);
        void *arg;
};

static enum dns_extent extent_of(void *arg)
{
        const struct agent *agent = arg;
        struct feed_client_state state;

        if (agent->stopping)
                return DNS_PART_CUT_OFF;
        if (!copies_are_partial(agent))
                return DNS_WHOLE;
        feed_client_state(agent->feed_client, &state);
        return state.following ? DNS_PART : DNS_PART_CUT_OFF;
}

static void cancel(void *take_miss)
{
        struct miss *miss = take_miss;

        feed_wait_cancel(&miss->wait);
        feed_client_release(miss->feed_client, miss->name);
        free(miss);
}

static void on_waited(void *arg, const char *error)
{
        const struct miss miss = *(struct miss *)arg;

        cancel(arg);
        miss.done(miss.arg, error == NULL);
}

static void *fetch(void *arg, const struct publisher_name *wanted, bool *has_rows,
                   void (*done)(void *done_arg, bool has_rows), void *done_arg)
{
        const struct agent *agent = arg;
        struct feed_client_state state;
        struct part_name *name;
        struct miss *miss = NULL;

        *has_rows = false;
        if (agent->stopping)
                return NULL;
        feed_client_state(agent->feed_client, &state);
        name = feed_client_want(agent->feed_client,
                                wanted->kind == PUBLISHER_NODE ? FEED_HOST : FEED_SERVICE,
                                wanted->name);
        *has_rows = name != NULL && name->has_rows;
        if (name != NULL && !name->has_rows && state.is_asked)
                miss = malloc(sizeof(*miss));
        if (miss == NULL) {
                feed_client_release(agent->feed_client, name);
                return NULL;
        }
        *miss = (struct miss){agent->feed_client,
                              name,
                              {.name = name, .done = on_waited, .arg = miss},
                              done,
                              done_arg};
        feed_client_await(agent->feed_client, &miss->wait);
        return miss;
}

void dns_misses_of(struct agent *agent, struct dns_misses *out)
{
        *out = agent->config->cluster.copies_on_demand
                   ? (struct dns_misses){agent, extent_of, fetch, cancel}
                   : (struct dns_misses){0};
}
