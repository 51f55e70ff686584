#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/api/via_consul/via_consul_internal.h"
#include "control/base/text/duration.h"

// Answers that are printed as JSON without becoming records first.

void via_consul_refuse(struct via_consul_reply *reply, struct json_writer *take_json)
{
        if (take_json != NULL)
                json_writer_fini(take_json);
        http_reply_text(reply->request, 500, ERROR_UNREADABLE_TEXT);
}

struct pack_slice via_consul_member(struct via_consul_reply *reply, const char *name)
{
        return wire_member(reply->body, name);
}

const char *via_consul_text(struct arena *arena, struct pack_slice map, const char *name)
{
        struct msgpack_reader r = wire_reader_of(wire_member(map, name));
        const char *text;

        return wire_get_text(&r, arena, &text) == 0 ? text : "";
}

static int write_json(struct json_writer *w, const json_t *value)
{
        char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);

        if (text == NULL)
                return -ENOMEM;
        json_writer_raw(w, text, strlen(text));
        free(text);
        return 0;
}

int via_consul_write_value(struct json_writer *w, struct pack_slice value)
{
        struct msgpack_reader r = pack_reader_of(value);
        json_t *json = NULL;
        int ret = wire_get_json(&r, &json);

        if (ret == 0)
                ret = write_json(w, json);
        json_decref(json);
        return ret;
}

static void print(struct via_consul_reply *reply, struct pack_slice value, const char *otherwise)
{
        struct json_writer w;

        json_writer_init(&w, http_request_pretty(reply->request));
        if (value.length == 0)
                json_writer_raw(&w, otherwise, strlen(otherwise));
        else if (via_consul_write_value(&w, value) < 0) {
                via_consul_refuse(reply, &w);
                return;
        }
        http_reply_json(reply->request, 200, &w);
}

static struct pack_slice nil_as_nothing(struct pack_slice value)
{
        struct msgpack_reader r = pack_reader_of(value);

        return pack_peek(&r) == PACK_IS_NIL ? (struct pack_slice){NULL, 0} : value;
}

void via_consul_print_value(struct via_consul_reply *reply)
{
        print(reply, reply->body, "null");
}

void via_consul_print_list(struct via_consul_reply *reply)
{
        print(reply, nil_as_nothing(reply->body), "[]");
}

void via_consul_print_services(struct via_consul_reply *reply)
{
        struct pack_slice services = via_consul_member(reply, "Services");
        struct msgpack_reader r = pack_reader_of(services);
        struct json_writer w;
        uint32_t count = 0;

        json_writer_init(&w, http_request_pretty(reply->request));
        json_writer_begin_object(&w);
        if (services.length > 0 && pack_get_map(&r, &count) < 0) {
                via_consul_refuse(reply, &w);
                return;
        }
        for (; count > 0; count--) {
                struct text_list tags;
                const char *name;

                if (wire_get_text(&r, &reply->arena, &name) < 0 ||
                    wire_get_texts(&r, &reply->arena, &tags) < 0) {
                        via_consul_refuse(reply, &w);
                        return;
                }
                api_put_list(&w, name, &tags);
        }
        json_writer_end_object(&w);
        http_reply_json(reply->request, 200, &w);
}

void via_consul_print_keys(struct via_consul_reply *reply)
{
        struct pack_slice keys = via_consul_member(reply, "Keys");
        struct msgpack_reader r = pack_reader_of(keys);
        uint32_t count = 0;

        if (keys.length > 0 && pack_get_array(&r, &count) < 0)
                via_consul_refuse(reply, NULL);
        else if (count == 0 && reply->name[0] != '\0')
                http_reply_empty(reply->request, 404);
        else
                print(reply, keys, "[]");
}

void via_consul_print_queries(struct via_consul_reply *reply)
{
        print(reply, via_consul_member(reply, "Queries"), "[]");
}

void via_consul_print_autopilot(struct via_consul_reply *reply)
{
        static const char *const durations[] = {"LastContactThreshold", "ServerStabilizationTime"};
        struct msgpack_reader r = pack_reader_of(reply->body);
        char text[DURATION_TEXT_MAX];
        json_t *settings = NULL;
        struct json_writer w;

        json_writer_init(&w, http_request_pretty(reply->request));
        if (wire_get_json(&r, &settings) < 0 || !json_is_object(settings)) {
                via_consul_refuse(reply, &w);
                json_decref(settings);
                return;
        }
        for (size_t i = 0; i < sizeof(durations) / sizeof(durations[0]); i++) {
                json_int_t ns = json_integer_value(json_object_get(settings, durations[i]));

                json_object_set_new(settings, durations[i], json_string(duration_format(ns, text)));
        }
        w.failed = write_json(&w, settings) < 0;
        http_reply_json(reply->request, 200, &w);
        json_decref(settings);
}
