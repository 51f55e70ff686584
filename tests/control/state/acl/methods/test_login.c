#include "control/base/text/base64.h"
#include "control/state/acl/auth_methods/aws.h"
#include "control/state/acl/auth_methods/jwt_claims.h"
#include "lictor/bytes.h"
#include "tests/control/state/acl/methods/quoted.h"

Test(jwt, claims_are_judged_at_the_time_1000)
{
        static const struct {
                const char *config, *claims;
                bool is_accepted;
        } cases[] = {
            {"{}", "{}", false},
            {"{}", "{'iat':1,'exp':940}", true},
            {"{}", "{'iat':1,'exp':939}", false},
            {"{'ClockSkewLeeway':-1}", "{'iat':1,'exp':999}", false},
            {"{}", "{'nbf':1060}", true},
            {"{}", "{'nbf':1061}", false},
            {"{}", "{'iat':790}", true},
            {"{}", "{'iat':789}", false},
            {"{}", "{'iat':1000,'exp':'never'}", false},
            {"{}", "{'iat':1000,'aud':'a'}", false},
            {"{'BoundAudiences':['a']}", "{'iat':1000,'aud':['b','a']}", true},
            {"{'BoundAudiences':['a']}", "{'iat':1000,'aud':'b'}", false},
            {"{'BoundAudiences':['a']}", "{'iat':1000}", false},
            {"{}", "{'iat':1000,'aud':5}", false},
            {"{'BoundAudiences':['a']}", "{'iat':1000,'aud':['a',5]}", false},
            {"{}", "{'iat':1000,'sub':5}", false},
            {"{}", "{'iat':1000,'iss':5}", false},
            {"{'BoundIssuer':'i'}", "{'iat':1000,'iss':'j'}", false},
            {"{'ClaimMappings':{'/a~1b/0':'x'}}", "{'iat':1000,'a/b':[7]}", true},
            {"{'ClaimMappings':{'/a~1b/0':'x'}}", "{'iat':1000,'a/b':[{}]}", false},
        };

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                struct auth_attempt attempt = {.config = quoted(cases[i].config), .now_s = 1000};
                json_t *claims = quoted(cases[i].claims);

                cr_expect_eq(jwt_judge_claims(&attempt, claims, false) == AUTH_ACCEPTED,
                             cases[i].is_accepted, "%s %s", cases[i].config, cases[i].claims);
                json_decref(attempt.config);
                json_decref(attempt.fields);
                json_decref(claims);
        }
}

static const char *encode(const char *text, struct arena *arena)
{
        char *out = arena_get(arena, base64_text_len(strlen(text)) + 1);

        base64_encode((const uint8_t *)text, strlen(text), out);
        return out;
}

#define STS    "https://sts.amazonaws.com/"
#define ACTION "Action=GetCallerIdentity&Version=2011-06-15"

// The function only describes requests; none is sent.
Test(aws, only_the_expected_request_is_passed_on)
{
        static const struct {
                const char *url, *body, *headers;
                bool is_valid;
        } cases[] = {
            {STS, ACTION, "{}", true},
            {"https://sts-fips.us-east-2.amazonaws.com", ACTION, "{\"X-Amz-Date\":[\"1\"]}", true},
            {"https://sts.s3.amazonaws.com/", ACTION, "{}", false},
            {"https://sts.amazonaws.com.invalid/", ACTION, "{}", false},
            {"https://sts.amazonaws.com@a.invalid/", ACTION, "{}", false},
            {STS "?Action=Other", ACTION, "{}", false},
            {STS, ACTION "&Action=Other", "{}", false},
            {STS, "Version=1", "{}", false},
            {STS, ACTION, "{\"X-Amz-Target\":[\"a\"]}", false},
            {STS, ACTION, "{\"a\":[\"b\\r\\nc: d\"]}", false},
            {STS, ACTION, "{\"a\":[\"1\"],\"A\":[\"2\"]}", false},
        };
        struct arena arena = ARENA_INIT;
        struct error error;
        char bearer[512];

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                json_t *requests;

                snprintf(bearer, sizeof(bearer),
                         "{\"iam_http_request_method\":\"POST\",\"iam_request_url\":\"%s\",\"iam_"
                         "request_body\":\"%s\",\"iam_request_headers\":\"%s\"}",
                         encode(cases[i].url, &arena), encode(cases[i].body, &arena),
                         encode(cases[i].headers, &arena));
                requests = aws_requests_of(NULL, bearer, &error);
                cr_expect_eq(requests != NULL, cases[i].is_valid, "case %zu", i);
                json_decref(requests);
        }
        arena_fini(&arena);
}
