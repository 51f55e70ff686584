#include <criterion/criterion.h>

#include "control/base/bytes/error.h"
#include "lictor/bytes.h"

Test(error, every_code_survives_the_way_to_another_agent)
{
        struct error sent, received;

        for (enum error_code code = 0; code < ERROR_CODE_COUNT; code++) {
                error_wrap(&sent, error_of(code), "rpc error making call: ");
                cr_expect_eq(sent.code, code);
                error_receive(&received, sent.text, strlen(sent.text));
                cr_expect_eq(received.code, code, "%s", sent.text);
                cr_expect_str_eq(received.text, sent.text);
        }
}

Test(error, received_texts_have_the_statuses_that_consul_gives)
{
        static const struct {
                const char *text;
                enum error_code code;
                unsigned status;
        } cases[] = {
            {"Permission denied: anonymous token lacks permission 'key:read'", ERROR_ACL_DENIED,
             403},
            {"token does not exist: ACL not found", ERROR_ACL_NOT_FOUND, 403},
            {"RPC rate limit exceeded", ERROR_RPC_RATE, 429},
            {"rate limit exceeded: too many tokens are being resolved", ERROR_ACL_BUSY, 500},
            {"failed session lookup: index error: UUID must be 36 characters", ERROR_BAD_ID, 500},
            {"Unknown service ID 'web' for check ID 'up'", ERROR_NO_SERVICE, 500},
            {"leadership lost while committing log", ERROR_OTHER, 500},
        };
        struct error error;

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                error_receive(&error, cases[i].text, strlen(cases[i].text));
                cr_expect_eq(error.code, cases[i].code, "%s", cases[i].text);
                cr_expect_eq(error_http_status(&error), cases[i].status, "%s", cases[i].text);
        }
}

Test(error, words_of_a_local_error_decide_nothing)
{
        struct error error = *error_of(ERROR_ACL_DENIED);

        error_format(&error, "key \"%s\" is locked", "Permission denied");
        cr_expect_eq(error_http_status(&error), 500);
}

Test(error, a_long_text_is_cut)
{
        char text[2 * ERROR_TEXT_MAX];
        struct error error;

        memset(text, 'x', sizeof(text));
        error_wrap(&error, error_receive(&error, text, sizeof(text)), "%d: ", 1);
        cr_expect_eq(strlen(error.text), ERROR_TEXT_MAX - 1);
        cr_expect_eq(strncmp(error.text, "1: xx", 5), 0);
}
