#include "control/agent/acl/local_tokens.h"
#include "control/agent/acl/resolver_internal.h"

const char *acl_remote_secret(const struct acl_resolver *resolver, const char *secret)
{
        const struct acl_entry *token =
            resolver != NULL && resolver->model != NULL && secret != NULL
                ? acl_model_find(resolver->model, ACL_TOKENS, secret)
                : NULL;

        return token != NULL && token->is_local ? "" : secret;
}

// Only the initial management token, which is global, may be other than a UUID.
static bool is_local(const struct acl_resolver *resolver, struct msgpack_reader value)
{
        char secret[UUID_SIZE] = "";
        struct pack_slice raw;

        if (pack_get_raw(&value, &raw) < 0 || raw.length != UUID_SIZE - 1)
                return false;
        memcpy(secret, raw.bytes, raw.length);
        return acl_remote_secret(resolver, secret) != secret;
}

struct pack_slice acl_remote_args(const struct acl_resolver *resolver, struct pack_slice args,
                                  struct byte_buffer *copy)
{
        struct msgpack_reader r = pack_reader_of(args);
        struct pack_slice name;
        uint32_t count;

        if (!acl_resolver_enabled(resolver) || pack_get_map(&r, &count) < 0)
                return args;
        while (count-- > 0 && pack_get_raw(&r, &name) == 0) {
                const struct msgpack_reader value = r;

                if (pack_skip(&r) < 0)
                        break;
                if (pack_slice_equal(name, pack_slice_of("Token")) && is_local(resolver, value)) {
                        byte_buffer_append(copy, args.bytes, (size_t)(value.at - args.bytes));
                        pack_put_text(copy, "");
                        byte_buffer_append(copy, r.at, (size_t)(r.end - r.at));
                        return (struct pack_slice){copy->bytes, (uint32_t)copy->len};
                }
        }
        return args;
}
