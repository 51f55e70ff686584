// Consul's HTTP API shows a service's virtual address as a tagged address of its proxies.

#include <stdlib.h>

#include "control/agent/follow/follow_internal.h"
#include "control/state/query/query.h"

// The resolver expects its answer in a later turn of the loop.
struct lookup {
        uv_timer_t timer;
        json_t *answer; // NULL: the copy cannot tell
        void (*done)(void *arg, const json_t *answer);
        void *arg;
};

static const char *address_of(const struct store *store, const char *service)
{
        const struct service_record *record;
        struct store_iter it;

        store_mesh_instances(store, service, &it);
        while ((record = store_next_service(&it)) != NULL) {
                const char *address =
                    service_address_get(&record->service.tagged_addresses, "consul-virtual");

                if (address != NULL && query_is_mesh_of(record, service))
                        return address;
        }
        return "";
}

static void on_closed(uv_handle_t *handle)
{
        struct lookup *lookup = (struct lookup *)handle;

        json_decref(lookup->answer);
        free(lookup);
}

static void cancel(void *take_lookup)
{
        uv_close(take_lookup, on_closed);
}

static void on_turn(uv_timer_t *timer)
{
        struct lookup *lookup = (struct lookup *)timer;

        lookup->done(lookup->arg, lookup->answer);
        cancel(lookup);
}

static void *ask(void *arg, const char *service, void (*done)(void *, const json_t *),
                 void *done_arg)
{
        struct lookup *lookup = malloc(sizeof(*lookup));
        const struct follow_copy *copy = arg;
        struct follow_state state;

        if (lookup == NULL)
                return NULL;
        *lookup = (struct lookup){.done = done, .arg = done_arg};
        follow_copy_describe(copy, &state);
        if (state.is_answering)
                lookup->answer = json_pack("{s:s}", "Value", address_of(copy->store, service));
        uv_timer_init(&copy->follow->agent->loop, &lookup->timer);
        uv_timer_start(&lookup->timer, on_turn, 0, 0);
        return lookup;
}

struct dns_failover virtual_ips_of(struct follow_copy *copy)
{
        return (struct dns_failover){.arg = copy, .ask = ask, .cancel = cancel};
}

void follow_virtual_ips(struct follow *follow, struct dns_failover *out)
{
        *out = virtual_ips_of(&follow->home);
}
