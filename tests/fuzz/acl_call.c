// Any msgpack as the arguments of an ACL method, which its member "Method" names.

#include "control/base/json/json_text.h"
#include "control/state/acl/methods/request.h"
#include "control/wire/consul_codec/acl_json.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        static const uint8_t key[16];
        json_t *args = acl_json_get((struct pack_slice){data, (uint32_t)size});
        struct store *store = store_create();
        struct byte_buffer out = BYTE_BUFFER_INIT;
        struct acl_request request = {.method = acl_method_find(json_text(args, "Method")),
                                      .model = acl_model_create(store, key, NULL, NULL),
                                      .store = store,
                                      .args = args,
                                      .datacenter = "dc1",
                                      .in_primary = true,
                                      .has_local_tokens = true,
                                      .fresh_ids = {"a", "b"}};

        if (request.method != NULL)
                request.method->run(&request);
        acl_json_put(&out, args);
        acl_json_put(&out, request.answer);
        byte_buffer_fini(&out);
        acl_request_fini(&request);
        acl_model_destroy(request.model);
        store_destroy(store);
        json_decref(args);
        return 0;
}
