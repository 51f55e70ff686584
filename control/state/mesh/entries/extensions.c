#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/state/mesh/entries/entries_internal.h"

// Envoy's extensions. Nothing here runs them, so the arguments of the larger ones are only kept.

static SCHEMA(arguments_schema, TEXT("ARN"), TEXT("Script"), TEXT("Listener"),
              FIELD("ProxyType", TEXT, 0, .fallback = "connect-proxy"));

// Such as ">= 1.16, < 2".
static bool check_constraint(const json_t *extension, const char *member, struct error *error)
{
        const char *at = json_text(extension, member);

        while (*at != '\0') {
                size_t len = strcspn(at, ",");

                if (!text_is_digit(at[strspn(at, " =!<>~v")]))
                        return mesh_fail(error, ".%s: Malformed constraint: %.*s", member, (int)len,
                                         at);
                at += len + (at[len] == ',');
        }
        return true;
}

static bool check_arguments(const json_t *extension, struct error *error)
{
        json_t *arguments;

        if (mesh_is(extension, "Name", "builtin/ext-authz builtin/property-override builtin/wasm"))
                return true;
        if (!mesh_is(extension, "Name", "builtin/lua builtin/aws/lambda"))
                return mesh_fail(error, "name \"%s\" is not a built-in extension",
                                 json_text(extension, "Name"));
        arguments = schema_decode(arguments_schema, json_object_get(extension, "Arguments"),
                                  SCHEMA_FROM_ANY, error);
        if (arguments == NULL)
                return mesh_fail_within(error, "error decoding extension arguments: ");
        if (mesh_is(extension, "Name", "builtin/lua")) {
                if (!mesh_has(arguments, "Script"))
                        mesh_add_fault(error, "missing Script value");
                if (!mesh_is(arguments, "ProxyType", "connect-proxy"))
                        mesh_add_fault(error, "unexpected ProxyType \"%s\"",
                                       json_text(arguments, "ProxyType"));
                if (!mesh_is(arguments, "Listener", "inbound outbound"))
                        mesh_add_fault(error, "unexpected Listener \"%s\"",
                                       json_text(arguments, "Listener"));
        } else if (!mesh_has(arguments, "ARN")) {
                mesh_add_fault(error, "ARN is required");
        }
        json_decref(arguments);
        return mesh_sum_up(error);
}

static bool check_extension(const json_t *extension, struct error *error)
{
        if (!mesh_has(extension, "Name"))
                return mesh_fail(error, ": Name is required");
        if (!check_constraint(extension, "EnvoyVersion", error) ||
            !check_constraint(extension, "ConsulVersion", error))
                return false;
        return check_arguments(extension, error) ||
               mesh_fail_within(error, "[%s]: ", json_text(extension, "Name"));
}

void entry_add_extension_faults(const json_t *entry, struct error *error)
{
        const json_t *extension;

        for (size_t i = 0; (extension = mesh_at(entry, "EnvoyExtensions", i)) != NULL; i++) {
                struct error cause = {0};

                if (!check_extension(extension, &cause))
                        mesh_add_fault(error, "invalid EnvoyExtensions[%zu]%s", i, cause.text);
        }
}
