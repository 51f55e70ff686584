#include <criterion/criterion.h>
#include <stdlib.h>

#include "control/wire/http_client/request_url.h"

// As Go's http.Client was seen to ask for them, but for spaces in queries.
Test(request_url, paths_are_sent_as_go_sends_them)
{
        static const char *const cases[][2] = {
            {"http://h:1/a b", "http://h:1/a%20b"},
            {"http://h/a b!(x)'*[1]", "http://h/a%20b%21%28x%29%27%2A%5B1%5D"},
            {"http://h/a%20b!(x)'*[1]", "http://h/a%20b!(x)'*[1]"},
            {"http://h/a/../b/./c", "http://h/a/../b/./c"},
            {"http://h/\xc3\xbc?q=\xc3\xbc", "http://h/%C3%BC?q=\xc3\xbc"},
            {"http://h/%C3%BC%c3%bc", "http://h/%C3%BC%c3%bc"},
            {"http://h/a%2Fb", "http://h/a%2Fb"},
            {"http://h/a%2Fb c", "http://h/a/b%20c"},
            {"http://h/a b%3Fc", "http://h/a%20b%3Fc"},
            {"http://h/a%7Eb c~d", "http://h/a~b%20c~d"},
            {"http://h/a b=%e4", "http://h/a%20b=%E4"},
            {"http://h/a%00b c", "http://h/a%00b%20c"},
            {"http://h/a{b}|c^`\\d\"<>", "http://h/a%7Bb%7D%7Cc%5E%60%5Cd%22%3C%3E"},
            {"http://h/a;b=c,d:e@f&g=h+i$j", "http://h/a;b=c,d:e@f&g=h+i$j"},
            {"http://h//x//y", "http://h//x//y"},
            {"http://h/ ", "http://h/%20"},
            {"http://h/a?b c=\"d\"&e=%zz", "http://h/a?b%20c=\"d\"&e=%zz"},
            {"http://h/?", "http://h/?"},
            {"http://h?a/b c", "http://h?a/b%20c"},
            {"http://h/a#b c", "http://h/a"},
            {"http://h", "http://h"},
            {"h:80/a b", "h:80/a%20b"},
            {"", ""},
            // Left for the client to refuse:
            {"http://a b/", "http://a b/"},
            {"http://h/a\tb c", "http://h/a\tb%20c"},
            // Go refuses broken escapes; they mean themselves here.
            {"http://h/100% b%2", "http://h/100%25%20b%252"},
        };

        for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
                char *url = request_url(cases[i][0]);

                cr_expect_str_eq(url, cases[i][1], "%s: %s", cases[i][0], url);
                free(url);
        }
}
