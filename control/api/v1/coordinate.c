#include <string.h>

#include "control/api/request/forward.h"
#include "control/api/request/write.h"
#include "control/api/v1/handlers.h"
#include "control/api/v1/rows.h"
#include "control/gossip/member/members.h"
#include "control/state/requests/decode.h"

void api_write_coordinate(struct json_writer *w, const struct coordinate *at)
{
        json_writer_begin_object(w);
        json_writer_key(w, "Vec");
        json_writer_begin_array(w);
        for (size_t i = 0; i < COORDINATE_DIMENSIONS; i++)
                json_writer_double(w, at->vec[i]);
        json_writer_end_array(w);
        json_writer_key(w, "Error");
        json_writer_double(w, at->error);
        json_writer_key(w, "Adjustment");
        json_writer_double(w, at->adjustment);
        json_writer_key(w, "Height");
        json_writer_double(w, at->height);
        json_writer_end_object(w);
}

void api_write_coordinate_of(struct json_writer *w, const char *node, const char *segment,
                             const struct coordinate *at)
{
        json_writer_begin_object(w);
        json_writer_put_string(w, "Node", node);
        json_writer_put_string(w, "Segment", segment);
        json_writer_key(w, "Coord");
        api_write_coordinate(w, at);
        json_writer_end_object(w);
}

void api_coordinate_datacenters(struct http_request *request, void *app)
{
        struct member_datacenter datacenters[MEMBER_DATACENTERS_MAX];
        const struct api *api = app;
        const struct members *members = api->agent->members;
        size_t count = members_serf(members, MEMBER_WAN) != NULL
                           ? members_datacenters(members, datacenters, MEMBER_DATACENTERS_MAX)
                           : 0;
        struct json_writer w;

        json_writer_init(&w, http_request_pretty(request));
        json_writer_begin_array(&w);
        for (size_t i = 0; i < count; i++) {
                struct member_place place;
                size_t at = 0;

                json_writer_begin_object(&w);
                json_writer_put_string(&w, "Datacenter", datacenters[i].name);
                json_writer_put_string(&w, "AreaID", "wan");
                json_writer_key(&w, "Coordinates");
                json_writer_begin_array(&w);
                while (members_next_place(members, datacenters[i].name, &at, &place))
                        api_write_coordinate_of(&w, place.name, "", place.coordinate);
                json_writer_end_array(&w);
                json_writer_end_object(&w);
        }
        json_writer_end_array(&w);
        http_reply_json(request, 200, &w);
}

// A path without a name is not refused here: no node of that name has coordinates.
void api_coordinate_node(struct http_request *request, void *app)
{
        struct api_read read;

        api_rows_init(&read, app, request);
        api_read_run(&read);
}

static void answer_updated(const struct api *api, struct http_request *request,
                           const struct fsm_result *result)
{
        (void)api;
        (void)result;
        http_reply_empty(request, 200);
}

static double number_of(const json_t *object, const char *name)
{
        return json_number_value(json_object_get(object, name));
}

// Reads a request's coordinate; false when the request has been refused.
static bool read_coordinate(struct http_request *request, const json_t *coord,
                            struct coordinate *out)
{
        const json_t *vec = json_object_get(coord, "Vec"), *value;
        size_t i;

        json_array_foreach(vec, i, value)
        {
                if (!json_is_number(value)) {
                        http_reply_text(request, 400,
                                        "Request decode failed: Coord.Vec holds no number at %zu",
                                        i);
                        return false;
                }
                if (i < COORDINATE_DIMENSIONS)
                        out->vec[i] = json_number_value(value);
        }
        if (vec != NULL && !json_is_array(vec)) {
                http_reply_text(request, 400, "Request decode failed: Coord.Vec is no list");
                return false;
        }
        if (json_array_size(vec) != COORDINATE_DIMENSIONS) {
                http_reply_text(request, 500, "incompatible coordinate");
                return false;
        }
        out->error = number_of(coord, "Error");
        out->adjustment = number_of(coord, "Adjustment");
        out->height = number_of(coord, "Height");
        if (!coordinate_is_valid(out)) {
                http_reply_text(request, 500, "invalid coordinate");
                return false;
        }
        return true;
}

void api_coordinate_update(struct http_request *request, void *app)
{
        struct catalog_coordinate update = {.segment = ""};
        struct command command = {.type = COMMAND_COORDINATES};
        struct api *api = app;
        json_t *body;

        if (!api_parse_body(request, api_coordinate_schema, 0, false, &body))
                return;
        update.node = json_text(body, "Node");
        update.segment = json_text(body, "Segment");
        command.coordinates.items = &update;
        command.coordinates.count = 1;
        if (api_check_datacenter(api, request) && api_is_own_datacenter(api, request, body) &&
            read_coordinate(request, json_object_get(body, "Coord"), &update.at)) {
                // Coordinates of unknown nodes are ignored, and so are those without a name.
                if (update.node[0] == '\0')
                        http_reply_empty(request, 200);
                else if (api_is_elsewhere(api, json_text(body, "Datacenter")))
                        api_propose_for(api, request, body, &command, answer_updated);
                else
                        api_propose(api, request, &command, answer_updated);
        }
        json_decref(body);
}
