#include <criterion/criterion.h>
#include <errno.h>
#include <string.h>

#include "control/start/upgrade/message.h"
#include "lictor/bytes.h"

Test(upgrade_message, version_1_has_the_layout_that_other_releases_expect)
{
        static const uint8_t bytes[] = "LU\1\6\0\0\1\2\3tapbody";
        uint8_t head[UPGRADE_HEAD_BYTES + UPGRADE_NAME_MAX];
        struct upgrade_message message;

        cr_assert_eq(upgrade_message_parse(bytes, sizeof(bytes), &message), 0);
        cr_assert(message.type == UPGRADE_ITEM && message.number == 258);
        cr_assert_str_eq(message.name, "tap");
        cr_assert_str_eq(message.body, "body");
        cr_assert_eq(upgrade_message_head(&message, head), 12);
        cr_assert_arr_eq(head, bytes, 12);
}

Test(upgrade_message, malformed_ones_are_refused_and_unknown_types_are_not)
{
        static const struct {
                char begin[12];
                size_t length;
                int result;
        } cases[] = {
            {"LU\1\1", 0, -EBADMSG},
            {"LU\1\1", 8, -EBADMSG},
            {"LU\1\xff", 9, 0},
            {"LV\1\1", 9, -EBADMSG},
            {"LU\2\1", 9, -EPROTONOSUPPORT},
            {"LU\1\1\0\0\0\0\2xy", 10, -EBADMSG},
            {"LU\1\1\0\0\0\0\2x", 11, -EBADMSG},
            {"LU\1\1", 9 + UPGRADE_BODY_MAX, 0},
            {"LU\1\1", 10 + UPGRADE_BODY_MAX, -EBADMSG},
        };
        static uint8_t bytes[UPGRADE_MESSAGE_MAX];
        struct upgrade_message message;

        for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
                memcpy(bytes, cases[i].begin, sizeof(cases[i].begin));
                cr_expect_eq(upgrade_message_parse(bytes, cases[i].length, &message),
                             cases[i].result, "case %zu", i);
        }
}
