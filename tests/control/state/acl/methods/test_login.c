#include "control/base/json/json_text.h"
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

#define WEB      "arn:aws:sts::123456789012:assumed-role/web/i-1"
#define ADMIN    "arn:aws:sts::123456789012:assumed-role/admin/i-1"
#define ID       "<UserId>AROA1:i-1</UserId>"
#define ARN(arn) "<Arn>" arn "</Arn>"
#define CALLER(content)                                                                            \
        "<GetCallerIdentityResponse xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\">\n"        \
        "  <GetCallerIdentityResult>\n    " content "\n  </GetCallerIdentityResult>\n"             \
        "  <ResponseMetadata>\n    <RequestId>01234567</RequestId>\n  </ResponseMetadata>\n"       \
        "</GetCallerIdentityResponse>\n"
#define ENTITY(kind, content)                                                                      \
        "<Get" kind "Response xmlns=\"https://iam.amazonaws.com/doc/2010-05-08/\">\n"              \
        "<Get" kind "Result>\n<" kind ">\n" content "\n</" kind ">\n</Get" kind "Result>\n"        \
        "<ResponseMetadata><RequestId>1</RequestId></ResponseMetadata></Get" kind "Response>"
#define ROLE        "<Path>/shop/</Path>" ARN("arn:aws:iam::123456789012:role/shop/web")
#define TEAM(value) "<Tags><member><Value>" value "</Value><Key>team</Key></member></Tags>"

// Log in with these responses; IAM's may be NULL. returns  one of the fields, or the error.
static const char *log_in(const char *sts, const char *iam, struct arena *arena)
{
        static const char headers[] =
            "{\"" AWS_ENTITY_HEADER "Method\":[\"POST\"],\"" AWS_ENTITY_HEADER "Headers\":[\"{}\"],"
            "\"" AWS_ENTITY_HEADER "URL\":[\"https://iam.amazonaws.com\"],"
            "\"" AWS_ENTITY_HEADER "Body\":[\"Action=GetRole&RoleName=web\"]}";
        char text[1024];
        struct auth_attempt attempt = {
            .config =
                json_pack("{s[s]sbs[s]}", "BoundIAMPrincipalARNs", "arn:aws:iam::123456789012:*",
                          "EnableIAMEntityDetails", iam != NULL, "IAMEntityTags", "team"),
            .bearer = text,
            .replies = json_pack("[{siso}{siss?}]", "Status", 200, "Body", json_string_nocheck(sts),
                                 "Status", 200, "Body", iam)};
        const char *result = attempt.error.text;

        snprintf(text, sizeof(text),
                 "{\"iam_http_request_method\":\"POST\",\"iam_request_url\":\"%s\","
                 "\"iam_request_body\":\"%s\",\"iam_request_headers\":\"%s\"}",
                 encode(STS, arena), encode(ACTION, arena), encode(headers, arena));
        if (auth_aws_iam.step(&attempt) == AUTH_ACCEPTED)
                result = iam != NULL
                             ? json_text(json_object_get(attempt.fields, "entity_tags"), "team")
                             : json_text(attempt.fields, "entity_name");
        result = arena_text(arena, result, strlen(result));
        json_decref(attempt.config);
        json_decref(attempt.replies);
        json_decref(attempt.fields);
        return result;
}

#define X64 "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"

Test(aws, the_caller_is_the_one_at_its_place_in_well_formed_xml)
{
        // Without a name the response is refused.
        static const char *const cases[][2] = {
            {CALLER(ARN(WEB) ID "<Account>123456789012</Account>"), "web"},
            {"<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n" CALLER(ID ARN(WEB)), "web"},
            {CALLER(ID ARN("arn:aws:iam::123456789012:user/a&#43;&#x62;&amp;")), "a+b&"},
            {CALLER(ID "<Arn a='1' ><![CDATA[" WEB "]]></Arn >"), "web"},
            {CALLER(ID ARN("arn:aws:iam::123456789012:user/w<!-- -->e<?pi?>b")), "web"},
            {"<s:GetCallerIdentityResponse xmlns:s='a'><s:GetCallerIdentityResult><s:Arn>" WEB
             "</s:Arn>"
             "<s:UserId>A</s:UserId></s:GetCallerIdentityResult></s:GetCallerIdentityResponse>",
             "web"},
            {CALLER("<!--" ARN(ADMIN) "-->" ID ARN(WEB)), "web"},
            {CALLER("<![CDATA[" ARN(ADMIN) "]]>" ID ARN(WEB)), "web"},
            {CALLER("<Note>" ARN(ADMIN) "</Note>" ID ARN(WEB)), "web"},
            {CALLER("<Arn xmlns='other'>" ADMIN "</Arn>" ID ARN(WEB)), "web"},
            {CALLER("<o:Note xmlns:o='other'>" ARN(ADMIN) "</o:Note>" ID ARN(WEB)), "web"},
            {CALLER(ID ARN(ADMIN) ARN(WEB))},
            {CALLER(ID ARN("<b/>" WEB))},
            {CALLER(ID ARN(WEB "<b xmlns='other'/>"))},
            {CALLER(ID ARN(WEB "&unknown;"))},
            {CALLER(ID ARN(WEB "&#0;"))},
            {CALLER(ID ARN(WEB "\xff"))},
            {CALLER(ID ARN(WEB) "<Open>")},
            {CALLER(ID ARN(WEB) "<a xmlns='" X64 X64 X64 X64 X64 X64 X64 X64 "'/>")},
            {CALLER(ARN(WEB))},
            {CALLER(ID ARN(WEB)) "<More/>"},
            {"<ErrorResponse>" CALLER(ID ARN(WEB)) "</ErrorResponse>"},
            {"<!DOCTYPE a>" CALLER(ID ARN(WEB))},
            {"<!DOCTYPE a [<!ENTITY arn '" ADMIN "'>]>" CALLER(ID ARN("&arn;"))},
            {""},
        };
        struct arena arena = ARENA_INIT;

        for (size_t i = 0; i < ARRAY_LEN(cases); i++)
                cr_expect_str_eq(log_in(cases[i][0], NULL, &arena),
                                 cases[i][1] != NULL ? cases[i][1] : "error parsing STS response",
                                 "%s", cases[i][0]);
        arena_fini(&arena);
}

Test(aws, tags_are_those_of_the_caller_and_are_decoded)
{
        static const char mismatch[] = "unique id mismatch in login token";
        static const char *const cases[][2] = {
            {ENTITY(
                 "Role", ROLE
                 "<AssumeRolePolicyDocument>%7B%7D</AssumeRolePolicyDocument><RoleId>AROA1</RoleId>"
                 "<RoleLastUsed><Region>us-east-1</Region></RoleLastUsed>" TEAM(
                     "R&amp;D caf&#xE9;")),
             "R&D caf\xC3\xA9"},
            {ENTITY("Role", ROLE "<RoleId>AROA1</RoleId><Tags/>"), ""},
            {ENTITY("Role",
                    "<Description><![CDATA[" TEAM("root") "]]></Description>" ROLE
                                                          "<RoleId>AROA1</RoleId>" TEAM("a")),
             "a"},
            {ENTITY("Role", "<Other>" TEAM("root") "</Other>" ROLE "<RoleId>AROA1</RoleId>"), ""},
            {ENTITY("Role", "<!--<RoleId>AROA1</RoleId>-->" ROLE "<RoleId>AROA2</RoleId>"),
             mismatch},
            {ENTITY("User", ROLE "<RoleId>AROA1</RoleId>"), mismatch},
            {"<!DOCTYPE a>" ENTITY("Role", ROLE "<RoleId>AROA1</RoleId>"), mismatch},
        };
        struct arena arena = ARENA_INIT;

        for (size_t i = 0; i < ARRAY_LEN(cases); i++)
                cr_expect_str_eq(log_in(CALLER(ID ARN(WEB)), cases[i][0], &arena), cases[i][1],
                                 "%s", cases[i][0]);
        cr_expect_str_eq(
            log_in(CALLER("<UserId>AIDA1</UserId>" ARN("arn:aws:iam::123456789012:user/a")),
                   ENTITY("User", "<UserId>AIDA1</UserId>" ARN("arn:aws:iam::123456789012:user/a")
                                      TEAM("b")),
                   &arena),
            "b");
        arena_fini(&arena);
}
