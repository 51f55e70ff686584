// Any text as a bearer token, a key, a provider's answer and a bind name. Nothing is sent.

#include <stdlib.h>
#include <string.h>

#include "control/state/acl/auth_methods/aws.h"
#include "control/state/acl/auth_methods/aws_xml.h"
#include "control/state/acl/auth_methods/jwt.h"
#include "control/state/acl/auth_methods/jwt_claims.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void try_method(const struct auth_type *type, const char *bearer, const char *reply)
{
        // A form feed, which XML forbids, divides a first reply from a different second one.
        const size_t length = strcspn(reply, "\f");
        const char *second = reply[length] != '\0' ? reply + length + 1 : reply;
        struct auth_attempt attempt = {
            .config = json_pack("{sssbs{ssss}s{ss}}", "JWKSURL", "unused", "EnableIAMEntityDetails",
                                strlen(reply) % 2 == 0, "ClaimMappings", "sub", "a", "/a/0/~1", "b",
                                "ListClaimMappings", "groups", "c"),
            .bearer = bearer,
            .now_s = 1000,
            .replies = json_pack("[{siso}{siso}]", "Status", 200, "Body",
                                 json_stringn_nocheck(reply, length), "Status", 200, "Body",
                                 json_string_nocheck(second)),
        };
        json_t *claims = json_loads(reply, 0, NULL);

        if (type != NULL)
                type->step(&attempt);
        else
                jwt_judge_claims(&attempt, claims, false);
        json_decref(claims);
        json_decref(attempt.config);
        json_decref(attempt.replies);
        json_decref(attempt.fields);
        json_decref(attempt.request);
}

// The first line is the bearer token, the rest what the provider answers.
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
        struct arena arena = ARENA_INIT;
        char *bearer = arena_text(&arena, data, size), *reply = strchrnul(bearer, '\n');
        json_t *fields = json_pack("{s{ss}}", "value", "a", "B");
        struct error error;

        if (*reply != '\0')
                *reply++ = '\0';
        try_method(&auth_jwt, bearer, reply);
        try_method(&auth_kubernetes, bearer, reply);
        try_method(&auth_aws_iam, bearer, reply);
        try_method(NULL, bearer, reply);
        aws_xml_text(aws_xml_parse(reply, &arena), bearer);
        auth_interpolate(bearer, fields, true, &arena, &error);
        json_decref(fields);
        arena_fini(&arena);
        return 0;
}
