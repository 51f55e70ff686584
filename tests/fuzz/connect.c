// What the mesh reads of others: SPIFFE IDs, certificate requests, auto_config's messages, a
// proxy's JSON and the authority's settings.

#include <stdlib.h>
#include <string.h>

#include "control/cluster/ca/ca_state.h"
#include "control/state/records/mesh_key.h"
#include "control/wire/consul_codec/auto_config.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void read_text(const char *text)
{
        const struct catalog_service proxy = {
            .kind = "connect-proxy", .proxy_json = text, .connect_json = ""};
        char uri[SPIFFE_URI_SIZE], key[MESH_KEY_SIZE];
        json_t *config = json_loads(text, 0, NULL);
        struct ca_settings settings;
        struct spiffe_id id, again;
        struct error error;

        if (spiffe_parse(text, &id) &&
            spiffe_format(id.kind, id.host, id.datacenter, id.name, uri) &&
            (!spiffe_parse(uri, &again) || again.kind != id.kind ||
             strcmp(again.name, id.name) != 0))
                abort();
        json_decref(pki_request_names(text, &error));
        mesh_key_of_instance(&proxy, key);
        ca_settings_read(config, &settings, &error);
        json_decref(config);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        const struct pack_slice bytes = {data, (uint32_t)size};
        json_t *answer = auto_config_answer_get(bytes);
        struct byte_buffer b = BYTE_BUFFER_INIT;

        json_decref(auto_config_request_get(bytes));
        byte_buffer_append(&b, data, size);
        byte_buffer_append(&b, "", 1);
        read_text((const char *)b.bytes);
        auto_config_answer_put(&b, answer);
        byte_buffer_fini(&b);
        json_decref(answer);
        return 0;
}
