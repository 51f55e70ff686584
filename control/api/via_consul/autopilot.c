// Autopilot's reports. The API flattens Go's structures, and shows their numbers as texts.

#include <time.h>

#include "control/api/via_consul/via_consul_internal.h"
#include "control/base/text/duration.h"
#include "lictor/bytes.h"

enum form { AS_IT_IS, AS_DURATION, AS_TIME, AS_SERF_STATUS };

struct column {
        const char *name;
        enum form form;
        const char *within; // the structure that has it; NULL: the server's own
};

static const struct column health_columns[] = {
    {"ID", AS_IT_IS, NULL},
    {"Name", AS_IT_IS, NULL},
    {"Address", AS_IT_IS, NULL},
    {"SerfStatus", AS_SERF_STATUS, NULL},
    {"Version", AS_IT_IS, NULL},
    {"Leader", AS_IT_IS, NULL},
    {"LastContact", AS_DURATION, NULL},
    {"LastTerm", AS_IT_IS, NULL},
    {"LastIndex", AS_IT_IS, NULL},
    {"Healthy", AS_IT_IS, NULL},
    {"Voter", AS_IT_IS, NULL},
    {"StableSince", AS_TIME, NULL},
};

static const struct column state_columns[] = {
    {"ID", AS_IT_IS, "Server"},      {"Name", AS_IT_IS, "Server"},
    {"Address", AS_IT_IS, "Server"}, {"NodeStatus", AS_IT_IS, "Server"},
    {"Version", AS_IT_IS, "Server"}, {"LastContact", AS_DURATION, "Stats"},
    {"LastTerm", AS_IT_IS, "Stats"}, {"LastIndex", AS_IT_IS, "Stats"},
    {"Healthy", AS_IT_IS, "Health"}, {"StableSince", AS_TIME, "Health"},
    {"Meta", AS_IT_IS, "Server"},    {"NodeType", AS_IT_IS, "Server"},
};

static void put_value(struct json_writer *w, const char *name, enum form form,
                      struct pack_slice value)
{
        static const char *const statuses[] = {"none", "alive", "leaving", "left", "failed"};
        struct msgpack_reader r = wire_reader_of(value);
        char text[DURATION_TEXT_MAX + 32] = "";
        time_t unix_s = consul_time_get(value);
        int64_t number = 0;
        struct tm utc;

        (void)pack_get_int(&r, &number);
        if (form == AS_DURATION) {
                json_writer_put_string(w, name, duration_format(number, text));
        } else if (form == AS_SERF_STATUS) {
                json_writer_put_string(
                    w, name, statuses[(uint64_t)number < ARRAY_LEN(statuses) ? number : 0]);
        } else if (form == AS_TIME) {
                if (gmtime_r(&unix_s, &utc) != NULL)
                        strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &utc);
                json_writer_put_string(w, name, text);
        } else {
                json_writer_key(w, name);
                if (value.length == 0 || via_consul_write_value(w, value) < 0)
                        json_writer_null(w);
        }
}

static void put_member(struct json_writer *w, struct pack_slice map, const char *name)
{
        put_value(w, name, AS_IT_IS, wire_member(map, name));
}

static void put_columns(struct json_writer *w, struct pack_slice server,
                        const struct column columns[], size_t count)
{
        for (size_t i = 0; i < count; i++) {
                struct pack_slice map =
                    columns[i].within != NULL ? wire_member(server, columns[i].within) : server;

                put_value(w, columns[i].name, columns[i].form, wire_member(map, columns[i].name));
        }
}

// returns  a reader of the servers.
static struct msgpack_reader begin_report(const struct via_consul_reply *reply,
                                          struct json_writer *w)
{
        json_writer_init(w, http_request_pretty(reply->request));
        json_writer_begin_object(w);
        put_member(w, reply->body, "Healthy");
        put_member(w, reply->body, "FailureTolerance");
        json_writer_key(w, "Servers");
        return wire_reader_of(wire_member(reply->body, "Servers"));
}

void via_consul_print_server_health(struct via_consul_reply *reply)
{
        struct json_writer w;
        struct msgpack_reader r = begin_report(reply, &w);
        struct pack_slice server;
        uint32_t count = 0;

        (void)pack_get_array(&r, &count);
        json_writer_begin_array(&w);
        for (; count > 0 && wire_next_value(&r, &server) == 0; count--) {
                json_writer_begin_object(&w);
                put_columns(&w, server, health_columns, ARRAY_LEN(health_columns));
                json_writer_end_object(&w);
        }
        json_writer_end_array(&w);
        json_writer_end_object(&w);
        http_reply_json(reply->request,
                        wire_is_true(wire_member(reply->body, "Healthy")) ? 200 : 429, &w);
}

void via_consul_print_autopilot_state(struct via_consul_reply *reply)
{
        struct json_writer w;
        struct msgpack_reader r = begin_report(reply, &w);
        struct pack_slice server;
        uint32_t count = 0;
        const char *id;

        (void)pack_get_map(&r, &count);
        json_writer_begin_object(&w);
        for (; count > 0 && wire_get_text(&r, &reply->arena, &id) == 0 &&
               wire_next_value(&r, &server) == 0;
             count--) {
                json_writer_key(&w, id);
                json_writer_begin_object(&w);
                put_columns(&w, server, state_columns, ARRAY_LEN(state_columns));
                json_writer_put_bool(&w, "ReadReplica", false);
                put_value(&w, "Status", AS_IT_IS, wire_member(server, "State"));
                json_writer_end_object(&w);
        }
        json_writer_end_object(&w);
        put_value(&w, "OptimisticFailureTolerance", AS_IT_IS,
                  wire_member(reply->body, "FailureTolerance"));
        put_member(&w, reply->body, "Leader");
        put_member(&w, reply->body, "Voters");
        json_writer_end_object(&w);
        http_reply_json(reply->request, 200, &w);
}
