#include "control/base/bytes/ascii.h"
#include "control/local/services/definition/definition.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/text/duration.h"
#include "control/local/services/definition/sidecar.h"
#include "control/state/records/record_json.h"

const char *definition_service_id(const json_t *definition)
{
        const char *id = json_text(definition, "ID");

        return id[0] != '\0' ? id : json_text(definition, "Name");
}

const char *definition_check_id(const json_t *definition)
{
        const char *id = json_text(definition, "CheckID");

        return id[0] != '\0' ? id : definition_service_id(definition);
}

int64_t definition_ttl_ns(const json_t *definition)
{
        return json_schema_int(definition, "TTL");
}

// Adds the tagged addresses of the service's own address, unless they are given.
static size_t add_own_address(struct service_address *items, size_t count,
                              const struct catalog_service *service)
{
        static const char *const keys[2][2] = {{"lan_ipv4", "wan_ipv4"}, {"lan_ipv6", "wan_ipv6"}};
        const char *address = service->address;
        uint8_t bytes[16];
        int v6 = inet_pton(AF_INET6, address, bytes) == 1;

        if (!v6 && inet_pton(AF_INET, address, bytes) != 1)
                return count;
        for (size_t i = 0; i < 2; i++) {
                if (service_address_get(&service->tagged_addresses, keys[v6][i]) == NULL)
                        items[count++] =
                            (struct service_address){keys[v6][i], address, service->port};
        }
        return count;
}

static void complete_addresses(struct catalog_service *service, struct arena *arena)
{
        const struct service_address_map *given = &service->tagged_addresses;
        struct service_address *items = arena_get(arena, (given->count + 2) * sizeof(*items));
        size_t count = given->count;

        if (count > 0)
                memcpy(items, given->items, count * sizeof(*items));
        count = add_own_address(items, count, service);
        qsort(items, count, sizeof(*items), text_order);
        service->tagged_addresses = (struct service_address_map){items, (uint32_t)count};
}

struct service_record *definition_service_record(const json_t *definition, const char *node)
{
        struct catalog_service service = CATALOG_SERVICE_INIT;
        struct service_record *record = NULL;
        struct arena arena = ARENA_INIT;

        service.weight_passing = service.weight_warning = 1;
        if (record_read(&service_table, definition, &arena, &service) == 0) {
                service.node = node;
                service.id = definition_service_id(definition);
                service.name = json_text(definition, "Name");
                complete_addresses(&service, &arena);
                record = service_record_create(&service, 0, 0);
        }
        arena_fini(&arena);
        return record;
}

static const char *first_of(const char *first, const char *second, const char *third)
{
        if (first[0] != '\0')
                return first;
        return second[0] != '\0' ? second : third;
}

// As in Consul, a time that is not set is "" for a check within a service, and otherwise "0s".
static const char *shown_time(const json_t *definition, const char *key,
                              char out[DURATION_TEXT_MAX])
{
        json_int_t ns = json_schema_int(definition, key);

        return ns == 0 && json_schema_bool(definition, DEFINITION_OF_SERVICE)
                   ? ""
                   : duration_format(ns, out);
}

struct check_record *definition_check_record(const json_t *definition,
                                             const struct definition_check_context *context)
{
        struct catalog_check check = CATALOG_CHECK_INIT;
        char interval[DURATION_TEXT_MAX], timeout[DURATION_TEXT_MAX];

        check.node = context->node;
        check.id = definition_check_id(definition);
        check.name = json_text(definition, "Name");
        check.status = first_of(context->status, json_text(definition, "Status"), "critical");
        check.notes = json_text(definition, "Notes");
        check.output = context->output;
        if (context->service != NULL) {
                check.service_id = context->service->id;
                check.service_name = context->service->name;
                check.service_tags = context->service->tags;
        }
        check.type = context->untyped ? "" : definition_check_type(definition);
        if (definition_upkeep(definition) != DEFINITION_NONE) {
                check.interval = shown_time(definition, "Interval", interval);
                check.timeout = shown_time(definition, "Timeout", timeout);
        }
        return check_record_create(&check, 0, 0);
}

// An empty "Check" is none.
static const json_t *single_check(const json_t *definition)
{
        const json_t *check = json_object_get(definition, "Check");

        return json_object_size(check) > 0 ? check : NULL;
}

size_t definition_check_count(const json_t *definition)
{
        return json_array_size(json_object_get(definition, "Checks")) +
               (single_check(definition) != NULL ? 1 : 0);
}

json_t *definition_service_check(const json_t *definition, size_t n)
{
        const json_t *single = single_check(definition);
        const json_t *list = json_object_get(definition, "Checks");
        size_t count = definition_check_count(definition);
        // Consul numbers the single check first.
        const json_t *given = single == NULL ? json_array_get(list, n)
                              : n == 0       ? single
                                             : json_array_get(list, n - 1);
        json_t *check = json_copy((json_t *)(uintptr_t)given);
        const char *id = definition_service_id(definition);
        int ret = 0;

        if (check == NULL)
                return NULL;
        ret |= json_object_set_new(check, "ServiceID", json_string(id));
        ret |= json_object_set_new(check, DEFINITION_OF_SERVICE, json_true());
        if (json_text(check, "CheckID")[0] == '\0') {
                const char *own = json_text(check, "ID");
                json_t *text = own[0] != '\0' ? json_string(own)
                               : count > 1    ? json_sprintf("service:%s:%zu", id, n + 1)
                                              : json_sprintf("service:%s", id);

                ret |= json_object_set_new(check, "CheckID", text);
        }
        if (json_text(check, "Name")[0] == '\0')
                ret |= json_object_set_new(
                    check, "Name",
                    json_sprintf("Service '%s' check", json_text(definition, "Name")));
        if (ret != 0) {
                json_decref(check);
                return NULL;
        }
        return check;
}

// Within a service, the endpoint knows a check's id only as CheckID.
static void move_id(json_t *check)
{
        if (*json_text(check, "CheckID") == '\0')
                json_object_set(check, "CheckID", json_object_get(check, "ID"));
}

json_t *definition_request_body(const json_t *in_file)
{
        json_t *definition, *body = NULL, *connect;
        char error[SCHEMA_ERROR_MAX];

        if (schema_apply(service_definition_schema, SCHEMA_SNAKE_CASE, in_file, &definition,
                         error) < 0)
                return NULL;
        move_id(json_object_get(definition, "Check"));
        for (size_t i = 0; i < json_array_size(json_object_get(definition, "Checks")); i++)
                move_id(json_array_get(json_object_get(definition, "Checks"), i));
        mesh_respell(definition, error);
        // The loader has left out a sidecar's sidecar, so this goes one level deep.
        connect = json_object_get(definition, "Connect");
        if (json_object_get(connect, "SidecarService") != NULL)
                json_object_set_new(
                    connect, "SidecarService",
                    definition_request_body(json_object_get(connect, "SidecarService")));
        schema_apply(service_body_schema, SCHEMA_IGNORE_UNKNOWN, definition, &body, error);
        json_decref(definition);
        return body;
}
