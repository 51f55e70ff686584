#include "control/cluster/server/bootstrap/hello.h"

#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

#include "control/cluster/server/bootstrap/hello_internal.h"

#define TICK_MS     100u
#define COMPLAIN_MS 60000u

void hello_exchange_release(struct hello_exchange *hello_exchange)
{
        if (--hello_exchange->reference_count > 0)
                return;
        if (hello_exchange->closed != NULL)
                hello_exchange->closed(hello_exchange->closed_arg);
        free(hello_exchange);
}

void hello_exchange_complain(struct hello_exchange *hello_exchange, const char *text)
{
        uint64_t now_ms = uv_now(hello_exchange->options.loop);
        uint64_t digest = XXH3_64bits(text, strlen(text));
        struct refusal *oldest = &hello_exchange->refusals[0];

        for (size_t i = 0; i < REFUSAL_MAX; i++) {
                struct refusal *refusal = &hello_exchange->refusals[i];

                if (refusal->digest == digest && refusal->until_ms > now_ms)
                        return;
                if (refusal->until_ms < oldest->until_ms)
                        oldest = refusal;
        }
        *oldest = (struct refusal){digest, now_ms + COMPLAIN_MS};
        log_error(hello_exchange->options.log, "server", "%s", text);
}

void hello_exchange_encode(struct hello_exchange *hello_exchange, struct byte_buffer *out)
{
        struct hello *said = calloc(1, sizeof(*said));

        if (said == NULL)
                return;
        said->own = hello_exchange->members[0].info;
        said->founder_count =
            hello_exchange->options.founders(hello_exchange->options.arg, said->founders);
        hello_encode(said, out);
        free(said);
}

static void tell(struct hello_exchange *hello_exchange, size_t i)
{
        const struct server_member member = hello_exchange->members[i];

        hello_exchange->options.event(hello_exchange->options.arg, &member);
}

static void set_life(struct hello_exchange *hello_exchange, size_t i, enum server_life life)
{
        static const char *const words[] = {"joined", "left", "failed"};
        struct server_member *member = &hello_exchange->members[i];

        if (member->life == life)
                return;
        member->life = life;
        member->since_ms = uv_now(hello_exchange->options.loop);
        log_info(hello_exchange->options.log, "server", "server %s: name=%s address=%s",
                 words[life], member->info.name, member->info.address);
        tell(hello_exchange, i);
}

static void remove_member(struct hello_exchange *hello_exchange, size_t i)
{
        hello_exchange->member_count--;
        memmove(&hello_exchange->members[i], &hello_exchange->members[i + 1],
                (hello_exchange->member_count - i) * sizeof(hello_exchange->members[0]));
}

static size_t find_member(const struct hello_exchange *hello_exchange, const char *node_id)
{
        size_t i = 0;

        while (i < hello_exchange->member_count &&
               strcmp(hello_exchange->members[i].info.node_id, node_id) != 0)
                i++;
        return i;
}

// Make room for a server by forgetting a dead one.
static bool make_room(struct hello_exchange *hello_exchange)
{
        if (hello_exchange->member_count < SERVER_KNOWN_MAX)
                return true;
        for (size_t i = 1; i < hello_exchange->member_count; i++) {
                if (hello_exchange->members[i].life != SERVER_ALIVE) {
                        remove_member(hello_exchange, i);
                        return true;
                }
        }
        return false;
}

// A new server replaces a dead one of the same name. That one stays in the list until there is no
// room for it, as the leader removes servers that left from the Raft configuration.
static void retire_name(struct hello_exchange *hello_exchange, const struct server_info *info)
{
        for (size_t i = 1; i < hello_exchange->member_count; i++) {
                const struct server_info *known = &hello_exchange->members[i].info;

                if (strcmp(known->name, info->name) == 0 &&
                    strcmp(known->node_id, info->node_id) != 0)
                        set_life(hello_exchange, i, SERVER_LEFT);
        }
}

static bool same_info(const struct server_info *a, const struct server_info *b)
{
        return strcmp(a->name, b->name) == 0 && strcmp(a->node_id, b->node_id) == 0 &&
               strcmp(a->address, b->address) == 0 && strcmp(a->datacenter, b->datacenter) == 0 &&
               strcmp(a->version, b->version) == 0 && a->expect == b->expect &&
               a->bootstrap == b->bootstrap && a->empty == b->empty && a->leader == b->leader &&
               a->serf_port == b->serf_port && a->cluster_id == b->cluster_id &&
               a->candidates == b->candidates;
}

static void update_member(struct hello_exchange *hello_exchange, const struct hello *said)
{
        size_t i = find_member(hello_exchange, said->own.node_id);
        struct server_member *member = &hello_exchange->members[i];
        bool changed;

        if (i == hello_exchange->member_count) {
                hello_exchange->member_count++;
                // set_life below reports that it joined.
                *member = (struct server_member){.life = SERVER_FAILED};
        }
        changed = !same_info(&member->info, &said->own);
        member->info = said->own;
        if (member->life != SERVER_ALIVE)
                set_life(hello_exchange, i, SERVER_ALIVE);
        else if (changed)
                tell(hello_exchange, i);
}

// Gossip decides who is alive: a server unknown to it, or known with another address, has to wait.
static bool is_seen(const struct hello_exchange *hello_exchange, const struct server_info *info)
{
        for (size_t i = 0; i < hello_exchange->sighting_count; i++) {
                const struct server_sighting *sighting = &hello_exchange->sightings[i];

                if (sighting->life == SERVER_ALIVE &&
                    strcmp(sighting->node_id, info->node_id) == 0 &&
                    strcmp(sighting->address, info->address) == 0)
                        return true;
        }
        return false;
}

bool hello_exchange_learn(struct hello_exchange *hello_exchange, const struct hello *said,
                          char *reason, size_t reason_size)
{
        const struct server_info *own = &hello_exchange->members[0].info;

        if (strcmp(said->own.node_id, own->node_id) == 0 &&
            strcmp(said->own.address, own->address) == 0)
                return true;
        if (!server_is_acceptable(hello_exchange->members, hello_exchange->member_count, &said->own,
                                  reason, reason_size)) {
                hello_exchange_complain(hello_exchange, reason);
                return false;
        }
        if (said->founder_count > 0)
                hello_exchange->options.offered(hello_exchange->options.arg, said->founders,
                                                said->founder_count);
        if (!is_seen(hello_exchange, &said->own))
                return true;
        retire_name(hello_exchange, &said->own);
        if (find_member(hello_exchange, said->own.node_id) == hello_exchange->member_count &&
            !make_room(hello_exchange)) {
                snprintf(reason, reason_size, "too many servers are known: %s is not joined",
                         said->own.address);
                hello_exchange_complain(hello_exchange, reason);
                return false;
        }
        update_member(hello_exchange, said);
        return true;
}

// Add a server that was dead already when this one started.
static void add_gone(struct hello_exchange *hello_exchange, const struct server_sighting *sighting)
{
        struct server_member *member = &hello_exchange->members[hello_exchange->member_count];

        if (hello_exchange->member_count == SERVER_KNOWN_MAX)
                return;
        *member = (struct server_member){.life = sighting->life,
                                         .since_ms = uv_now(hello_exchange->options.loop)};
        memcpy(member->info.name, sighting->name, sizeof(sighting->name));
        memcpy(member->info.node_id, sighting->node_id, sizeof(sighting->node_id));
        memcpy(member->info.address, sighting->address, sizeof(sighting->address));
        memcpy(member->info.datacenter, hello_exchange->members[0].info.datacenter,
               sizeof(member->info.datacenter));
        hello_exchange->member_count++;
        tell(hello_exchange, hello_exchange->member_count - 1);
}

// Of several members with one ID, which a renamed server leaves behind, the living one counts.
static const struct server_sighting *find_sighting(const struct hello_exchange *hello_exchange,
                                                   const char *node_id)
{
        const struct server_sighting *found = NULL;

        for (size_t i = 0; i < hello_exchange->sighting_count; i++) {
                const struct server_sighting *sighting = &hello_exchange->sightings[i];

                if (strcmp(sighting->node_id, node_id) == 0 &&
                    (found == NULL || sighting->life == SERVER_ALIVE))
                        found = sighting;
        }
        return found;
}

void hello_exchange_sight(struct hello_exchange *hello_exchange,
                          const struct server_sighting sightings[], size_t count)
{
        const char *own_id = hello_exchange->members[0].info.node_id;
        const struct server_sighting *sighting;

        hello_exchange->sighting_count = count < SERVER_KNOWN_MAX ? count : SERVER_KNOWN_MAX;
        memcpy(hello_exchange->sightings, sightings,
               hello_exchange->sighting_count * sizeof(sightings[0]));
        for (size_t i = hello_exchange->member_count - 1; i > 0; i--) {
                const struct server_info *info = &hello_exchange->members[i].info;

                sighting = find_sighting(hello_exchange, info->node_id);
                if (sighting == NULL) {
                        set_life(hello_exchange, i, SERVER_LEFT);
                } else if (sighting->life != SERVER_ALIVE ||
                           strcmp(sighting->address, info->address) == 0) {
                        set_life(hello_exchange, i, sighting->life);
                }
        }
        for (size_t i = 0; i < hello_exchange->sighting_count; i++) {
                sighting = &hello_exchange->sightings[i];
                if (sighting->life != SERVER_ALIVE &&
                    sighting == find_sighting(hello_exchange, sighting->node_id) &&
                    strcmp(sighting->node_id, own_id) != 0 &&
                    find_member(hello_exchange, sighting->node_id) == hello_exchange->member_count)
                        add_gone(hello_exchange, sighting);
        }
        hello_exchange_set_targets(hello_exchange);
}

void hello_exchange_receive(struct hello_exchange *hello_exchange,
                            struct forward_incoming *take_incoming, const uint8_t *payload,
                            size_t len)
{
        struct hello *said = malloc(sizeof(*said));
        struct byte_buffer answer = BYTE_BUFFER_INIT;
        char reason[512] = "the introduction cannot be read";

        if (said == NULL || hello_decode(payload, len, said) < 0 ||
            !hello_exchange_learn(hello_exchange, said, reason, sizeof(reason))) {
                forward_answer_text(take_incoming, FORWARD_REFUSED, reason);
        } else {
                hello_exchange_encode(hello_exchange, &answer);
                forward_answer(take_incoming, FORWARD_OK, answer.bytes, answer.len);
                byte_buffer_fini(&answer);
        }
        free(said);
}

static void on_tick(uv_timer_t *timer)
{
        hello_exchange_ask_targets(timer->data);
}

static struct hello_exchange *of(struct discovery *self)
{
        return (struct hello_exchange *)((char *)self - offsetof(struct hello_exchange, discovery));
}

static const struct server_member *members(struct discovery *self, size_t *count)
{
        *count = of(self)->member_count;
        return of(self)->members;
}

static void announce(struct discovery *self, const struct server_info *own)
{
        struct hello_exchange *hello_exchange = of(self);

        if (same_info(&hello_exchange->members[0].info, own))
                return;
        hello_exchange->members[0].info = *own;
        for (size_t i = 0; i < hello_exchange->target_count; i++)
                hello_exchange->targets[i].next_ms = 0;
}

static void leave(struct discovery *self, void (*done)(void *arg), void *arg)
{
        of(self)->options.leave(of(self)->options.arg, done, arg);
}

static void forget(struct discovery *self, const char *node_id)
{
        struct hello_exchange *hello_exchange = of(self);
        size_t i = find_member(hello_exchange, node_id);

        if (i == 0 || i == hello_exchange->member_count ||
            hello_exchange->members[i].life == SERVER_ALIVE)
                return;
        hello_exchange->options.forget(hello_exchange->options.arg,
                                       hello_exchange->members[i].info.name);
        set_life(hello_exchange, i, SERVER_LEFT);
}

static void on_timer_closed(uv_handle_t *handle)
{
        hello_exchange_release(handle->data);
}

struct hello_exchange *hello_exchange_create(const struct hello_exchange_options *options)
{
        struct hello_exchange *hello_exchange = calloc(1, sizeof(*hello_exchange));

        if (hello_exchange == NULL)
                return NULL;
        hello_exchange->discovery = (struct discovery){members, announce, leave, forget};
        hello_exchange->options = *options;
        hello_exchange->members[0] = (struct server_member){
            .info = options->own, .life = SERVER_ALIVE, .since_ms = uv_now(options->loop)};
        hello_exchange->member_count = 1;
        hello_exchange->reference_count = 1;
        uv_timer_init(options->loop, &hello_exchange->timer);
        hello_exchange->timer.data = hello_exchange;
        uv_timer_start(&hello_exchange->timer, on_tick, 0, TICK_MS);
        return hello_exchange;
}

void hello_exchange_close(struct hello_exchange *take, void (*closed)(void *arg), void *arg)
{
        take->closing = true;
        take->closed = closed;
        take->closed_arg = arg;
        uv_close((uv_handle_t *)&take->timer, on_timer_closed);
}

const struct server_sighting *hello_exchange_sightings(const struct hello_exchange *hello_exchange,
                                                       size_t *count)
{
        *count = hello_exchange->sighting_count;
        return hello_exchange->sightings;
}

struct discovery *hello_exchange_discovery(struct hello_exchange *hello_exchange)
{
        return &hello_exchange->discovery;
}
