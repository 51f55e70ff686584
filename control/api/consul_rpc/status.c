#include <stdio.h>
#include <string.h>

#include "control/api/consul_rpc/consul_internal.h"
#include "control/gossip/member/member_event.h"
#include "control/local/event/events.h"

void consul_ping(struct consul_call *call)
{
        struct byte_buffer body = BYTE_BUFFER_INIT;

        pack_put_map(&body, 0);
        consul_call_answer(call, &body);
}

void consul_leader(struct consul_call *call)
{
        struct byte_buffer body = BYTE_BUFFER_INIT;

        pack_put_text(&body, agent_leader_address(call->service->agent));
        consul_call_answer(call, &body);
}

void consul_peers(struct consul_call *call)
{
        const struct raft_configuration *configuration =
            raft_node_configuration(server_raft_node(call->service->agent->server));
        struct byte_buffer body = BYTE_BUFFER_INIT;

        pack_put_array(&body, configuration->server_count);
        for (unsigned i = 0; i < configuration->server_count; i++)
                pack_put_text(&body, configuration->servers[i].address);
        consul_call_answer(call, &body);
}

// --- Datacenters.

void consul_datacenters(struct consul_call *call)
{
        struct member_datacenter datacenters[MEMBER_DATACENTERS_MAX];
        size_t count =
            members_datacenters(call->service->agent->members, datacenters, MEMBER_DATACENTERS_MAX);
        struct byte_buffer body = BYTE_BUFFER_INIT;

        pack_put_array(&body, (uint32_t)count);
        for (size_t i = 0; i < count; i++)
                pack_put_text(&body, datacenters[i].name);
        consul_call_answer(call, &body);
}

static void put_coordinates(struct byte_buffer *b, const struct members *members,
                            const char *datacenter)
{
        struct member_place place;
        size_t walked = 0, at = consul_begin_list(b, "Coordinates");
        uint32_t count = 0;

        for (; members_next_place(members, datacenter, &walked, &place); count++)
                consul_put_coordinate(b, &(struct catalog_coordinate){.node = place.name,
                                                                      .segment = "",
                                                                      .at = *place.coordinate});
        consul_end_list(b, at, count);
}

void consul_coordinate_datacenters(struct consul_call *call)
{
        const struct members *members = call->service->agent->members;
        struct member_datacenter datacenters[MEMBER_DATACENTERS_MAX];
        size_t count = members_serf(members, MEMBER_WAN) != NULL
                           ? members_datacenters(members, datacenters, MEMBER_DATACENTERS_MAX)
                           : 0;
        struct byte_buffer body = BYTE_BUFFER_INIT;

        pack_put_array(&body, (uint32_t)count);
        for (size_t i = 0; i < count; i++) {
                pack_put_map(&body, 3);
                wire_pair_text(&body, "Datacenter", datacenters[i].name);
                wire_pair_text(&body, "AreaID", "wan");
                put_coordinates(&body, members, datacenters[i].name);
        }
        consul_call_answer(call, &body);
}

// --- User events.

// Fires an event. Its payload comes as gossip carries it. returns  false when the call has been
// refused.
static bool fire(struct consul_call *call, const struct consul_query *query)
{
        char name[sizeof(MEMBER_EVENT_PREFIX) + EVENT_SIZE_MAX], error[EVENT_ERROR_MAX];
        struct serf_user_event packed = {.payload = query->event_payload};
        int len = snprintf(name, sizeof(name), "%s%s", MEMBER_EVENT_PREFIX, query->event_name);
        struct byte_buffer scratch = BYTE_BUFFER_INIT;
        const char *wrong = NULL;
        struct event event;

        packed.name = pack_slice_of(name);
        if (len < 0 || (size_t)len >= sizeof(name))
                wrong = "the event's name is too long";
        else if (member_event_get(&packed, &event, &scratch) < 0)
                wrong = "the event's payload cannot be read";
        else if (!acl_allows(call->identity, ACL_EVENT, ACL_WRITE, event.name))
                wrong = ERROR_ACL_DENIED_TEXT; // the payload may name another event
        else if (events_fire(call->service->agent->events, &event, error) < 0)
                wrong = error;
        byte_buffer_fini(&scratch);
        if (wrong != NULL)
                consul_call_refuse(call, "%s", wrong);
        return wrong == NULL;
}

void consul_event_fire(struct consul_call *call)
{
        struct byte_buffer body = BYTE_BUFFER_INIT;
        struct consul_query query;
        struct consul_meta meta;

        if (!consul_call_query(call, &query) ||
            !consul_require(call, ACL_EVENT, ACL_WRITE, query.event_name) || !fire(call, &query))
                return;
        consul_meta_now(call->service->agent, query.options.stale, 0, &meta);
        pack_put_map(&body, CONSUL_META_PAIRS);
        consul_put_meta(&body, &meta);
        consul_call_answer(call, &body);
}
