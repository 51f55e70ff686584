#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/bytes/memory.h"
#include "control/cluster/server/bootstrap/hello_internal.h"

#define ASK_INTERVAL_MS   1000u
#define ASK_TIMEOUT_MS    2000u
#define ASK_AGAIN_MS      300u
#define ASK_AGAIN_MAX_MS  5000u
#define COMPLAIN_ATTEMPTS 10u

/* A request under way. Targets change their place in the array, so the answer finds its one by
   ID. */
struct asking {
        struct hello_exchange *hello_exchange;
        struct server_sighting sighting;
};

static bool same(const struct server_sighting *a, const struct server_sighting *b)
{
        return strcmp(a->node_id, b->node_id) == 0 && strcmp(a->address, b->address) == 0;
}

static struct target *find_target(struct hello_exchange *hello_exchange,
                                  const struct server_sighting *sighting)
{
        for (size_t i = 0; i < hello_exchange->target_count; i++) {
                if (same(&hello_exchange->targets[i].sighting, sighting))
                        return &hello_exchange->targets[i];
        }
        return NULL;
}

static bool is_met(const struct hello_exchange *hello_exchange,
                   const struct server_sighting *sighting)
{
        for (size_t i = 1; i < hello_exchange->member_count; i++) {
                const struct server_member *member = &hello_exchange->members[i];

                if (strcmp(member->info.node_id, sighting->node_id) == 0 &&
                    strcmp(member->info.address, sighting->address) == 0)
                        return member->life == SERVER_ALIVE;
        }
        return false;
}

void hello_exchange_set_targets(struct hello_exchange *hello_exchange)
{
        struct target targets[SERVER_KNOWN_MAX];
        size_t count = 0;

        for (size_t i = 0; i < hello_exchange->sighting_count; i++) {
                const struct server_sighting *sighting = &hello_exchange->sightings[i];
                const struct target *known = find_target(hello_exchange, sighting);

                if (sighting->life != SERVER_ALIVE)
                        continue;
                targets[count++] = known != NULL ? *known : (struct target){.sighting = *sighting};
        }
        memcpy(hello_exchange->targets, targets, count * sizeof(targets[0]));
        hello_exchange->target_count = count;
}

static void note_failure(struct hello_exchange *hello_exchange, struct target *target,
                         const char *why)
{
        uint64_t wait_ms = (uint64_t)ASK_AGAIN_MS << (target->attempts < 8 ? target->attempts : 8);
        char text[900];

        target->attempts++;
        target->next_ms = uv_now(hello_exchange->options.loop) +
                          (wait_ms < ASK_AGAIN_MAX_MS ? wait_ms : ASK_AGAIN_MAX_MS);
        // A server that is starting or stopping refuses connections for a moment: only report what
        // lasts.
        if (target->attempts < COMPLAIN_ATTEMPTS)
                return;
        snprintf(text, sizeof(text), "server %.100s (%s) is a member but cannot be reached: %.300s",
                 target->sighting.name, target->sighting.address, why);
        hello_exchange_complain(hello_exchange, text);
}

static void on_answer(void *arg, int error, enum forward_status status, const uint8_t *payload,
                      size_t len)
{
        struct asking *asking = arg;
        struct hello_exchange *hello_exchange = asking->hello_exchange;
        struct target *target = find_target(hello_exchange, &asking->sighting);
        struct hello *said = malloc(sizeof(*said));
        char why[FORWARD_TEXT_MAX] = "";

        if (target == NULL || hello_exchange->closing || said == NULL)
                goto out;
        target->asking = false;
        // The answer may be announced at once, which makes all targets due.
        target->next_ms = uv_now(hello_exchange->options.loop) + ASK_INTERVAL_MS;
        if (error < 0)
                snprintf(why, sizeof(why), "%s",
                         error == -ENOTCONN ? "nobody answers there" : strerror(-error));
        else if (status != FORWARD_OK)
                snprintf(why, sizeof(why), "%.*s", (int)(len < 900 ? len : 900),
                         (const char *)payload);
        else if (hello_decode(payload, len, said) < 0)
                snprintf(why, sizeof(why), "its introduction cannot be read");
        else if (hello_exchange_learn(hello_exchange, said, why, sizeof(why)))
                snprintf(why, sizeof(why), "another server answers there");
        if (is_met(hello_exchange, &asking->sighting))
                target->attempts = 0;
        else
                note_failure(hello_exchange, target, why);
out:
        free(said);
        free(asking);
        hello_exchange_release(hello_exchange);
}

static void ask(struct hello_exchange *hello_exchange, struct target *target)
{
        struct asking *asking = memory_get(sizeof(*asking));
        struct byte_buffer bytes = BYTE_BUFFER_INIT;

        *asking = (struct asking){hello_exchange, target->sighting};
        target->asking = true;
        hello_exchange->reference_count++;
        hello_exchange_encode(hello_exchange, &bytes);
        forward_send(hello_exchange->options.forward, asking->sighting.address, FORWARD_INTRODUCE,
                     bytes.bytes, bytes.len, ASK_TIMEOUT_MS, on_answer, asking);
        byte_buffer_fini(&bytes);
}

void hello_exchange_ask_targets(struct hello_exchange *hello_exchange)
{
        uint64_t now_ms = uv_now(hello_exchange->options.loop);

        for (size_t i = 0; i < hello_exchange->target_count; i++) {
                struct target *target = &hello_exchange->targets[i];

                if (!target->asking && target->next_ms <= now_ms)
                        ask(hello_exchange, target);
        }
}
