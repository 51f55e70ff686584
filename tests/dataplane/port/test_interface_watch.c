#include <criterion/criterion.h>
#include <sys/resource.h>

#include "dataplane/port/kernel/interface_watch.h"

Test(interface_watch, an_interface_is_up_or_gone)
{
        struct interface_watch w;

        interface_watch_begin(&w, "lo", false);
        cr_expect_neq(interface_watch_link(&w), ANNOUNCE_TIMER_GONE);
        w.index++;
        cr_expect_eq(interface_watch_link(&w), ANNOUNCE_TIMER_GONE, "another one has its name");
        interface_watch_begin(&w, "no-such-one", false);
        cr_expect_eq(interface_watch_link(&w), ANNOUNCE_TIMER_GONE);
}

// Clients may use up the descriptors for a while. The port goes on.
Test(interface_watch, an_interface_is_not_gone_for_want_of_descriptors)
{
        enum announce_link link;
        struct rlimit before, none;
        struct interface_watch w;

        interface_watch_begin(&w, "lo", false);
        cr_assert_eq(getrlimit(RLIMIT_NOFILE, &before), 0);
        none = before;
        none.rlim_cur = 0;
        cr_assert_eq(setrlimit(RLIMIT_NOFILE, &none), 0);
        link = interface_watch_link(&w);
        cr_assert_eq(setrlimit(RLIMIT_NOFILE, &before), 0);
        cr_expect_eq(link, ANNOUNCE_TIMER_UP);
}
