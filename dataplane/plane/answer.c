#include "lictor/answer.h"

#include "dataplane/plane/plane.h"

static bool is_sound(const struct lictor_message *message)
{
        return message->data != NULL && message->length <= message->capacity &&
               message->length <= UINT16_MAX;
}

static size_t answer_burst(const struct dns_env *env, struct lictor_message messages[],
                           size_t count)
{
        struct dns_message burst[SVC_BURST_MAX];
        struct lictor_message *sources[SVC_BURST_MAX];
        unsigned taken = 0;
        size_t answered = 0;

        for (struct lictor_message *m = messages; m < messages + count; m++) {
                m->outcome = LICTOR_DROPPED;
                if (!is_sound(m))
                        continue;
                sources[taken] = m;
                burst[taken++] = (struct dns_message){
                    .data = m->data,
                    .length = (uint16_t)m->length,
                    .capacity = (uint16_t)(m->capacity < UINT16_MAX ? m->capacity : UINT16_MAX),
                };
        }
        if (taken > 0)
                dns_respond_burst(env, burst, taken);
        for (unsigned i = 0; i < taken; i++) {
                if (burst[i].verdict == DNS_ANSWERED) {
                        sources[i]->outcome = LICTOR_ANSWERED;
                        sources[i]->length = burst[i].length;
                        answered++;
                } else if (burst[i].verdict == DNS_PUNT) {
                        sources[i]->outcome = LICTOR_PUNTED;
                }
        }
        return answered;
}

size_t lictor_answer(const struct lictor_dataplane *dp, enum lictor_transport transport,
                     uint64_t *random, uint32_t now_s, struct lictor_message messages[],
                     size_t count)
{
        struct dns_random generator = {.state = *random};
        struct dns_env env = {
            .zone = plane_zone(dp),
            .table = plane_table(dp),
            .random = &generator,
            .now_s = now_s,
            .transport = transport == LICTOR_TCP ? DNS_TCP : DNS_UDP,
            .follow_aliases = true,
        };
        size_t answered = 0;

        plane_fill_env(dp, &env);
        for (size_t at = 0; at < count; at += SVC_BURST_MAX)
                answered += answer_burst(&env, messages + at,
                                         count - at < SVC_BURST_MAX ? count - at : SVC_BURST_MAX);
        *random = generator.state;
        return answered;
}
