#include "control/base/bytes/arena.h"
#include "control/base/json/json_read.h"
#include "control/state/mesh/entries/entry.h"
#include "control/wire/consul_codec/mesh_wire.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct mesh_method *const methods[] = {
    &mesh_entry_apply,     &mesh_entry_delete,    &mesh_entry_get,      &mesh_entry_list,
    &mesh_entry_list_all,  &mesh_intention_apply, &mesh_intention_get,  &mesh_intention_match,
    &mesh_intention_check, &mesh_chain_get,       &mesh_service_config, &mesh_virtual_ip_assign,
};

static void call(struct store *store, const struct mesh_method *method, json_t *take_args)
{
        struct mesh_run run = {.view = {.store = store},
                               .args = take_args,
                               .datacenter = "dc1",
                               .trust_domain = "consul",
                               .now = "2026-01-01T00:00:00Z",
                               .new_id = "id",
                               .connect_enabled = true,
                               .reply = json_object()};
        struct byte_buffer reply = BYTE_BUFFER_INIT;
        struct arena arena = ARENA_INIT;

        if (take_args != NULL && method->run(&run)) {
                struct command_documents command = mesh_view_command(&run.view, &arena);
                json_t *again;

                store_begin(store, store_applied_index(store) + 1);
                if (!command_documents_apply(&command, store))
                        abort();
                store_commit(store);
                mesh_wire_put(&reply, &method->reply, run.reply);
                again = mesh_wire_get((struct pack_slice){reply.bytes, (uint32_t)reply.len},
                                      &method->reply);
                if (again == NULL)
                        abort();
                json_decref(again);
        }
        byte_buffer_fini(&reply);
        arena_fini(&arena);
        mesh_view_fini(&run.view);
        json_decref(run.reply);
        json_decref(take_args);
}

// The input is tried as a JSON list of entries, and as the msgpack of every message.
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        const struct pack_slice bytes = {data, (uint32_t)size};
        json_t *list = json_read((const char *)data, size, JSON_DISABLE_EOF_CHECK, NULL), *item;
        struct store *store = store_create();

        for (size_t i = 0; (item = json_array_get(list, i)) != NULL; i++) {
                struct error error = {0};

                call(store, &mesh_entry_apply,
                     json_pack("{so}", "Entry", entry_decode(item, &error)));
                call(store, &mesh_chain_get, json_pack("{ss}", "Name", json_text(item, "Name")));
        }
        for (size_t i = 0; i < sizeof(methods) / sizeof(methods[0]); i++) {
                call(store, methods[i], mesh_wire_get(bytes, &methods[i]->args));
                json_decref(mesh_wire_get(bytes, &methods[i]->reply));
        }
        call(store, &mesh_entry_list_all, json_object());
        store_destroy(store);
        json_decref(list);
        return 0;
}
