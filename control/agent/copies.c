#include "control/agent/copies.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/agent/acl/caller.h"
#include "control/cluster/feed/feed_filter.h"
#include "control/state/acl/methods/model.h"

/* Sets of rights with a copy; an empty one takes some 40 KiB. */
#define COPIES_MAX 256u
/* A copy without names ends after this long, and so does one that the servers refuse. */
#define IDLE_MS 60000u

struct copies {
        struct agent *agent;
        struct copy main, nodes; // the second has no store unless the first is a part
        void (*synced)(void *agent);
        // Their stores are used again, not freed: answers and threads may still refer to one.
        struct copy *by_rights[COPIES_MAX];
        unsigned count;
        bool is_stopped;
        uv_timer_t timer;
};

static struct feed_client_state state_of(const struct copy *copy)
{
        struct feed_client_state state;

        feed_client_state(copy->feed_client, &state);
        return state;
}

// --- Following.

static const char *token_of(void *arg)
{
        const struct copy *copy = arg;

        if (copy->secret != NULL)
                return copy->secret;
        return acl_relay_secret(copy->copies->agent,
                                copy == &copy->copies->main ? OWN_TOKEN_DNS : OWN_TOKEN_AGENT);
}

static void on_synced(void *arg)
{
        const struct copy *copy = arg;

        copy->copies->synced(copy->copies->agent);
}

static void on_acls_changed(void *arg, uint64_t index)
{
        const struct agent *agent = ((struct copy *)arg)->copies->agent;

        if (acl_enforced(agent))
                acl_resolver_announce(agent->acl_resolver, index);
}

static void on_doubted(void *arg)
{
        const struct copy *copy = arg;
        struct copy_reader *reader;

        LIST_FOREACH(reader, &copy->readers, entry)
        reader->doubted(reader->arg);
}

static bool follow(struct copy *copy, enum feed_extent extent)
{
        struct agent *agent = copy->copies->agent;
        const struct feed_client_options options = {
            .loop = &agent->loop,
            .log = agent->log,
            .relay = agent->relay,
            .store = copy->store,
            .extent = extent,
            .rights = copy->identity != NULL ? feed_filter_rights(copy->identity) : 0,
            .arg = copy,
            .synced = copy == &copy->copies->main ? on_synced : NULL,
            .token = token_of,
            .acls_changed = on_acls_changed,
            .doubted = on_doubted};

        copy->feed_client = feed_client_create(&options);
        return copy->feed_client != NULL;
}

static void end_copy(struct copy *copy)
{
        feed_client_destroy(copy->feed_client);
        acl_identity_release(copy->identity);
        free(copy->secret);
        copy->feed_client = NULL;
        copy->identity = NULL;
        copy->secret = NULL;
}

static void on_timer(uv_timer_t *timer)
{
        struct copies *copies = timer->data;

        for (unsigned i = 0; i < copies->count; i++) {
                struct copy *copy = copies->by_rights[i];

                if (copy->feed_client != NULL && LIST_EMPTY(&copy->readers) &&
                    uv_now(timer->loop) - copy->used_ms > IDLE_MS &&
                    (state_of(copy).name_count == 0 || state_of(copy).is_refused))
                        end_copy(copy);
        }
}

// --- Which copy serves a caller.

// The caller's rights are compiled here, so this agent's default policy must be the servers'.
static bool agrees_on_acls(const struct agent *agent, uint64_t flags)
{
        return ((flags & FEED_HAS_ACLS) != 0) == acl_enforced(agent) &&
               ((flags & FEED_DEFAULT_ALLOWS) != 0) ==
                   acl_resolver_default_allows(agent->acl_resolver);
}

static bool main_serves(const struct copies *copies, const char *service)
{
        const struct feed_client_state state = state_of(&copies->main);

        return (state.flags & FEED_SEES_ALL) && agrees_on_acls(copies->agent, state.flags) &&
               !state.is_refused && (!state.is_part || service != NULL);
}

bool copies_may_serve(const struct copies *copies, const char *service)
{
        struct feed_client_state state;

        if (copies == NULL || copies->is_stopped)
                return false;
        if (main_serves(copies, service))
                return true;
        state = state_of(&copies->main);
        return service != NULL && acl_enforced(copies->agent) &&
               (!state.following || agrees_on_acls(copies->agent, state.flags));
}

bool copy_serves(const struct copy *copy, const struct acl_identity *identity, const char *service)
{
        if (copy->copies->is_stopped)
                return false;
        if (copy == &copy->copies->main)
                return main_serves(copy->copies, service);
        return copy->feed_client != NULL && service != NULL &&
               acl_same_rights(copy->identity, identity);
}

// One that has ended, a new one, or else the one without readers that was used longest ago.
static struct copy *find_place(struct copies *copies)
{
        struct copy *oldest = NULL, *copy;

        for (unsigned i = 0; i < copies->count; i++) {
                copy = copies->by_rights[i];
                if (copy->feed_client == NULL)
                        return copy;
                if (LIST_EMPTY(&copy->readers) &&
                    (oldest == NULL || copy->used_ms < oldest->used_ms))
                        oldest = copy;
        }
        copy = copies->count < COPIES_MAX ? malloc(sizeof(*copy)) : NULL;
        if (copy == NULL)
                return oldest;
        *copy = (struct copy){.store = store_create(), .copies = copies};
        store_seed_watches(copy->store, uv_hrtime());
        return copies->by_rights[copies->count++] = copy;
}

struct copy *copies_find(struct copies *copies, const struct acl_identity *identity,
                         const char *secret, const char *service)
{
        struct copy *copy;

        if (copy_serves(&copies->main, identity, service))
                return &copies->main;
        if (identity == NULL || !copies_may_serve(copies, service))
                return NULL;
        for (unsigned i = 0; i < copies->count; i++) {
                if (copy_serves(copies->by_rights[i], identity, service))
                        return copies->by_rights[i];
        }
        copy = find_place(copies);
        if (copy == NULL)
                return NULL;
        end_copy(copy);
        copy->identity = acl_identity_hold(identity);
        copy->secret = acl_copy_secret(secret);
        return follow(copy, FEED_PART_ONLY) ? copy : NULL;
}

struct copy *copies_find_any(struct copies *copies, const char *service)
{
        if (copy_serves(&copies->main, NULL, service))
                return &copies->main;
        for (unsigned i = 0; service != NULL && i < copies->count; i++) {
                struct copy *copy = copies->by_rights[i];

                if (copy->feed_client != NULL &&
                    feed_client_has_service(copy->feed_client, service))
                        return copy;
        }
        return NULL;
}

void copy_offer_token(struct copy *copy, const char *secret)
{
        if (copy->secret == NULL || !state_of(copy).is_refused ||
            acl_secrets_equal(copy->secret, secret))
                return;
        free(copy->secret);
        copy->secret = acl_copy_secret(secret);
        feed_client_restart(copy->feed_client);
}

void copy_add_reader(struct copy *copy, struct copy_reader *reader)
{
        LIST_INSERT_HEAD(&copy->readers, reader, entry);
}

void copy_remove_reader(struct copy *copy, struct copy_reader *reader)
{
        copy->used_ms = uv_now(&copy->copies->agent->loop);
        LIST_REMOVE(reader, entry);
}

// --- A main copy that is a part.

bool copies_are_partial(const struct agent *agent)
{
        const struct copies *copies = agent->copies;

        return copies != NULL && !copies->is_stopped &&
               !consul_servers_in_use(agent->consul_servers) && state_of(&copies->main).is_part;
}

struct store *copies_node_store(const struct agent *agent)
{
        return agent->copies != NULL && agent->copies->nodes.store != NULL
                   ? agent->copies->nodes.store
                   : agent->store;
}

// Never released: these are this node and those of its alias checks.
void copies_want_node(struct copies *copies, const char *node)
{
        if (copies != NULL && copies->nodes.feed_client != NULL)
                (void)feed_client_want(copies->nodes.feed_client, FEED_NODE, node);
}

// --- Life.

int copies_start(struct agent *agent, void (*synced)(void *agent))
{
        const bool is_part = agent->config->cluster.copies_on_demand;
        struct copies *copies = agent->copies = malloc(sizeof(*copies));

        if (copies == NULL)
                return -ENOMEM;
        *copies =
            (struct copies){.agent = agent,
                            .main = {.store = agent->store, .copies = copies},
                            .nodes = {.store = is_part ? store_create() : NULL, .copies = copies},
                            .synced = synced};
        uv_timer_init(&agent->loop, &copies->timer);
        copies->timer.data = copies;
        uv_timer_start(&copies->timer, on_timer, IDLE_MS, IDLE_MS);
        if (!follow(&copies->main, is_part ? FEED_PART_OR_WHOLE : FEED_WHOLE))
                return -ENOMEM;
        agent->feed_client = copies->main.feed_client;
        if (!is_part)
                return 0;
        if (!follow(&copies->nodes, FEED_PART_ONLY))
                return -ENOMEM;
        copies_want_node(copies, agent->config->node_name);
        // The name servers of the zone.
        (void)feed_client_want(agent->feed_client, FEED_SERVICE, "consul");
        return 0;
}

void copies_wake(struct copies *copies)
{
        if (copies == NULL || copies->is_stopped)
                return;
        feed_client_wake(copies->main.feed_client);
        if (copies->nodes.feed_client != NULL)
                feed_client_wake(copies->nodes.feed_client);
}

void copies_restart(struct copies *copies, enum own_token which)
{
        struct copy *copy;

        if (copies == NULL || copies->is_stopped)
                return;
        copy = which == OWN_TOKEN_DNS ? &copies->main : &copies->nodes;
        if (copy->feed_client != NULL)
                feed_client_restart(copy->feed_client);
}

// Names go with their copy, so readers that outlast this must not release theirs.
void copies_stop(struct copies *copies)
{
        if (copies == NULL)
                return;
        copies->is_stopped = true;
        for (unsigned i = 0; i < copies->count; i++)
                end_copy(copies->by_rights[i]);
        end_copy(&copies->nodes);
        end_copy(&copies->main);
        uv_close((uv_handle_t *)&copies->timer, NULL);
}

void copies_free(struct copies *take_copies)
{
        if (take_copies == NULL)
                return;
        for (unsigned i = 0; i < take_copies->count; i++) {
                store_destroy(take_copies->by_rights[i]->store);
                free(take_copies->by_rights[i]);
        }
        store_destroy(take_copies->nodes.store);
        free(take_copies);
}
