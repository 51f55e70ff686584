#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "control/wire/socket/listener.h"
#include "dataplane/port/handover/fd_store.h"
#include "lictor/bytes.h"

static uv_loop_t loop;
static struct listener *list;
static struct listener_options options;
static struct sockaddr_in any_port;
static struct sockaddr_un file = {.sun_family = AF_UNIX};
static char folder[] = "/tmp/lictor-listener-XXXXXX";
static struct sockaddr_storage last_peer;
static unsigned accepted, refused;
static enum { GOES_ON, STOPS, CLOSES } on_accepting;

static void on_accept(void *arg, int take_fd, const struct sockaddr_storage *peer)
{
        cr_expect_eq(arg, &options);
        cr_expect(fcntl(take_fd, F_GETFL) & O_NONBLOCK);
        cr_expect(fcntl(take_fd, F_GETFD) & FD_CLOEXEC);
        last_peer = *peer;
        accepted++;
        close(take_fd);
        if (on_accepting == STOPS)
                listener_stop(list);
        if (on_accepting == CLOSES)
                listener_close(&list);
}

static void on_refuse(void *arg, int take_fd)
{
        (void)arg;
        refused++;
        close(take_fd);
}

static void set_up(void)
{
        uv_loop_init(&loop);
        uv_ip4_addr("127.0.0.1", 0, &any_port);
        cr_assert_not_null(mkdtemp(folder));
        snprintf(file.sun_path, sizeof(file.sun_path), "%s/socket", folder);
        options = (struct listener_options){.loop = &loop, .arg = &options, .accept = on_accept};
}

static void tear_down(void)
{
        listener_close(&list);
        uv_run(&loop, UV_RUN_DEFAULT);
        unlink(file.sun_path);
        rmdir(folder);
        if (uv_loop_close(&loop) != 0)
                abort();
}

TestSuite(listener, .init = set_up, .fini = tear_down, .timeout = 60);

// returns  the descriptor, or -1.
static int connect_to(const struct sockaddr_storage *address)
{
        const int fd = socket(address->ss_family, SOCK_STREAM, 0);

        if (connect(fd, (const struct sockaddr *)address, sizeof(file)) == 0)
                return fd;
        close(fd);
        return -1;
}

static void await(const unsigned *count, unsigned wanted)
{
        while (*count < wanted)
                uv_run(&loop, UV_RUN_ONCE);
}

Test(listener, each_address_of_a_list_accepts_until_it_is_closed)
{
        const void *const addresses[] = {&any_port, &file, &any_port};
        struct sockaddr_storage bound[ARRAY_LEN(addresses)];

        for (unsigned i = 0; i < ARRAY_LEN(addresses); i++) {
                cr_assert_eq(listener_open(&list, &options, addresses[i]), 0);
                bound[i] = *listener_address(list, i);
                cr_expect_eq(listener_port(list, i) == 0, addresses[i] == &file);
                close(connect_to(&bound[i]));
                await(&accepted, i + 1);
                cr_expect_eq(last_peer.ss_family, bound[i].ss_family);
        }
        cr_expect_null(listener_address(list, ARRAY_LEN(addresses)));
        cr_expect_eq(listener_port(list, ARRAY_LEN(addresses)), 0);
        listener_close(&list);
        for (unsigned i = 0; i < ARRAY_LEN(addresses); i++)
                cr_expect_eq(connect_to(&bound[i]), -1);
        cr_expect_neq(access(file.sun_path, F_OK), 0);
}

Test(listener, an_address_in_use_leaves_the_list_as_it_was)
{
        cr_assert_eq(listener_open(&list, &options, &any_port), 0);
        cr_expect_eq(listener_open(&list, &options, listener_address(list, 0)), -EADDRINUSE);
        close(creat(file.sun_path, 0600));
        cr_expect_eq(listener_open(&list, &options, &file), -EADDRINUSE);
        cr_expect_eq(access(file.sun_path, F_OK), 0, "a regular file is not removed");
        cr_expect_null(listener_address(list, 1));
}

Test(listener, a_stale_socket_is_replaced_with_the_mode_asked_for)
{
        const int stale = socket(AF_UNIX, SOCK_STREAM, 0);
        struct stat info;

        cr_assert_eq(bind(stale, (struct sockaddr *)&file, sizeof(file)), 0);
        close(stale);
        options.permissions =
            &(struct unix_permissions){UNIX_PERMISSION_KEEP, UNIX_PERMISSION_KEEP, 0604};
        cr_assert_eq(listener_open(&list, &options, &file), 0);
        cr_assert_eq(stat(file.sun_path, &info), 0);
        cr_expect_eq(info.st_mode & 0777, 0604);
}

Test(listener, a_callback_may_stop_or_close_the_list_in_a_burst)
{
        for (on_accepting = STOPS; on_accepting <= CLOSES; on_accepting++) {
                accepted = 0;
                cr_assert_eq(listener_open(&list, &options, &any_port), 0);
                for (unsigned i = 0; i < 3; i++)
                        close(connect_to(listener_address(list, 0)));
                uv_run(&loop, UV_RUN_DEFAULT);
                cr_expect_eq(accepted, 1);
                listener_close(&list);
        }
}

static void pass_on(void *arg, const char *name, const struct fd_store_item *item)
{
        struct fd_store_item copy = *item;

        (void)arg;
        copy.descriptors.fds[0] = dup(item->descriptors.fds[0]);
        cr_assert_eq(fd_store_add(name, &copy), 0);
}

Test(listener, clients_of_a_stopped_listener_are_served_by_its_successor)
{
        const void *const addresses[] = {&any_port, &file};

        for (unsigned i = 0; i < ARRAY_LEN(addresses); i++) {
                struct sockaddr_storage bound;

                cr_assert_eq(listener_open(&list, &options, addresses[i]), 0);
                bound = *listener_address(list, 0);
                fd_store_give_sockets(&(struct fd_store_sink){.give = pass_on});
                fd_store_set_shared(true);
                listener_stop(list);
                close(connect_to(&bound));
                uv_run(&loop, UV_RUN_DEFAULT);
                cr_expect_eq(accepted, 2 * i);
                listener_close(&list);
                fd_store_set_shared(false);
                cr_assert_eq(listener_open(&list, &options, &bound), 0);
                close(connect_to(&bound));
                await(&accepted, 2 * i + 2);
                listener_close(&list);
        }
}

static void limit_descriptors(rlim_t count)
{
        struct rlimit limit;

        getrlimit(RLIMIT_NOFILE, &limit);
        limit.rlim_cur = count < limit.rlim_max ? count : limit.rlim_max;
        setrlimit(RLIMIT_NOFILE, &limit);
}

Test(listener, without_descriptors_clients_are_refused_or_wait)
{
        int lowest_free;

        options.refuse = on_refuse;
        cr_assert_eq(listener_open(&list, &options, &any_port), 0);
        for (unsigned i = 0; i < 2; i++)
                close(connect_to(listener_address(list, 0)));
        lowest_free = dup(STDERR_FILENO);
        close(lowest_free);
        limit_descriptors((rlim_t)lowest_free);
        await(&refused, 2);
        limit_descriptors(RLIM_INFINITY);
        cr_expect_eq(accepted, 0);

        // With this limit the reserved descriptor does not help either.
        close(connect_to(listener_address(list, 0)));
        limit_descriptors(1);
        uv_run(&loop, UV_RUN_ONCE);
        limit_descriptors(RLIM_INFINITY);
        cr_expect_geq(uv_backend_timeout(&loop), 0, "a timer ends the pause");
        await(&accepted, 1);
        cr_expect_eq(refused, 2);
}
