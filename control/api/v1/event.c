#include <string.h>

#include "control/agent/consul_servers.h"
#include "control/api/request/forward.h"
#include "control/api/request/read.h"
#include "control/api/v1/handlers.h"
#include "control/base/bytes/uuid.h"
#include "control/gossip/member/member_event.h"
#include "control/local/event/events.h"

static void write_event(struct json_writer *w, const struct event *event)
{
        json_writer_begin_object(w);
        json_writer_put_string(w, "ID", event->id);
        json_writer_put_string(w, "Name", event->name);
        json_writer_key(w, "Payload");
        if (event->payload_len > 0)
                json_writer_base64(w, event->payload, event->payload_len);
        else
                json_writer_null(w);
        json_writer_put_string(w, "NodeFilter", event->node_filter);
        json_writer_put_string(w, "ServiceFilter", event->service_filter);
        json_writer_put_string(w, "TagFilter", event->tag_filter);
        json_writer_put_uint(w, "Version", 1);
        json_writer_put_uint(w, "LTime", event->lamport_time);
        json_writer_end_object(w);
}

// Servers take an event as gossip carries it.
static void fire_at_servers(const struct api *api, struct http_request *request,
                            const struct event *event, struct json_writer *take_answer)
{
        struct byte_buffer name = BYTE_BUFFER_INIT, payload = BYTE_BUFFER_INIT;

        member_event_put(event, &name, &payload);
        api_write_via_consul(
            api, request, "Internal.EventFire",
            json_pack("{s:o, s:o, s:b}", "Name", json_string_nocheck(event->name), "Payload",
                      json_stringn_nocheck((const char *)payload.bytes, payload.len), "AllowStale",
                      true),
            take_answer);
        byte_buffer_fini(&name);
        byte_buffer_fini(&payload);
}

// The patterns of a caller whom this agent would refuse are not compiled: the servers decide.
static int check_for_servers(const struct http_request *request, struct event event,
                             char error[EVENT_ERROR_MAX])
{
        if (!acl_allows(api_identity(request), ACL_EVENT, ACL_WRITE, event.name))
                event.node_filter = event.service_filter = event.tag_filter = "";
        return events_check(&event, error);
}

void api_event_fire(struct http_request *request, void *app)
{
        struct event event = {.name = http_request_rest(request),
                              .node_filter = api_param(request, "node"),
                              .service_filter = api_param(request, "service"),
                              .tag_filter = api_param(request, "tag")};
        char id[37], error[EVENT_ERROR_MAX];
        struct api *api = app;
        // A client's own ACL settings may be laxer than those of its servers.
        bool is_for_servers = api_is_elsewhere(api, api_options(request)->datacenter) ||
                              consul_servers_have_acls(api->agent->consul_servers);
        struct json_writer w;

        if (*event.name == '\0') {
                http_reply_text(request, 400, "Missing name");
                return;
        }
        if (!api_check_datacenter(api, request))
                return;
        if (!is_for_servers &&
            !acl_allows(api_identity(request), ACL_EVENT, ACL_WRITE, event.name)) {
                api_reply_error(request, error_of(ERROR_ACL_DENIED));
                return;
        }
        if (!api_make_uuid(id)) {
                http_reply_text(request, 500, "no random numbers");
                return;
        }
        event.id = id;
        event.payload = (const uint8_t *)http_request_body(request, &event.payload_len);
        if ((is_for_servers ? check_for_servers(request, event, error)
                            : events_fire(api->agent->events, &event, error)) < 0) {
                http_reply_text(request, 500, "%s", error);
                return;
        }
        json_writer_init(&w, http_request_pretty(request));
        write_event(&w, &event);
        if (is_for_servers)
                fire_at_servers(api, request, &event, &w);
        else
                http_reply_json(request, 200, &w);
}

// The newest readable event with a name, "" for any.
static const struct event *last_listed(const struct events *events, const char *name,
                                       const struct acl_identity *identity)
{
        if (!acl_allows_any(identity, ACL_EVENT, ACL_READ))
                return NULL;
        for (size_t i = events_count(events); i > 0; i--) {
                const struct event *event = events_at(events, i - 1);

                if ((*name == '\0' || strcmp(event->name, name) == 0) &&
                    acl_allows(identity, ACL_EVENT, ACL_READ, event->name))
                        return event;
        }
        return NULL;
}

static uint64_t listed_index(const struct api_read *read)
{
        const struct event *last =
            last_listed(read->api->agent->events, read->base.name, api_identity(read->request));

        // 0 would not block: the client would ask again at once.
        return last != NULL ? uuid_fold(last->id) : 1;
}

static bool has_other_index(const struct api_read *read)
{
        return read->base.options.min_index == 0 ||
               listed_index(read) != read->base.options.min_index;
}

static void watch_events(const struct api_read *read, struct watch_set *set)
{
        struct watch_hub *hub = events_watches(read->api->agent->events);

        watch_add(hub, watch_set_next(set, hub), 0, WATCH_EXACT, "", 0);
}

static void reply_events(const struct api_read *read)
{
        const bool is_barred = api_is_barred(read->request, ACL_EVENT);
        const struct events *events = read->api->agent->events;
        struct json_writer w;

        json_writer_init(&w, http_request_pretty(read->request));
        json_writer_begin_array(&w);
        for (size_t i = 0;
             i < events_count(events) && !api_list_is_settled(read->request, is_barred); i++) {
                const struct event *event = events_at(events, i);

                if ((*read->base.name == '\0' || strcmp(event->name, read->base.name) == 0) &&
                    api_may_list(read->request, ACL_EVENT, event->name))
                        write_event(&w, event);
        }
        json_writer_end_array(&w);
        http_reply_header_uint(read->request, "X-Consul-Index", listed_index(read));
        http_reply_json(read->request, 200, &w);
}

void api_event_list(struct http_request *request, void *app)
{
        static const struct api_query query = {
            .has_changed = has_other_index, .watch = watch_events, .reply = reply_events};

        api_read(app, request, &query, api_param(request, "name"));
}
