#include <criterion/criterion.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "dataplane/port/shm/socket_path.h"
#include "lictor/bytes.h"

static char folder[64], path[96], text[256];
static const struct port_error error = {.text = text, .size = sizeof(text)};

static void make_folder(void)
{
        snprintf(folder, sizeof(folder), "/tmp/lictor-path-XXXXXX");
        cr_assert_not_null(mkdtemp(folder));
        snprintf(path, sizeof(path), "%s/port.sock", folder);
}

static void remove_folder(void)
{
        unlink(path);
        rmdir(folder);
}

TestSuite(socket_path, .init = make_folder, .fini = remove_folder);

static int listen_as(int type)
{
        struct sockaddr_un address = {.sun_family = AF_UNIX};
        int fd = socket(AF_UNIX, type, 0);

        snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
        cr_assert_eq(bind(fd, (struct sockaddr *)&address, sizeof(address)), 0);
        cr_assert_eq(listen(fd, 1), 0);
        return fd;
}

Test(socket_path, the_file_of_a_killed_program_is_removed_and_no_other)
{
        static const int types[] = {SOCK_STREAM, SOCK_SEQPACKET};

        cr_expect_eq(socket_path_claim("net_vhost0", path, &error), 0, "nothing there: %s", text);
        for (size_t i = 0; i < ARRAY_LEN(types); i++) {
                int fd = listen_as(types[i]);

                cr_expect_eq(socket_path_is_open(path), 1);
                cr_expect_eq(socket_path_claim("net_vhost0", path, &error), -EADDRINUSE);
                cr_expect_not_null(strstr(text, "another program listens on"), "%s", text);
                cr_expect_eq(access(path, F_OK), 0);
                close(fd);
                cr_expect_eq(socket_path_is_open(path), 0);
                cr_expect_eq(access(path, F_OK), 0, "asking removes nothing");
                cr_expect_eq(socket_path_claim("net_vhost0", path, &error), 0, "%s", text);
                cr_expect_neq(access(path, F_OK), 0);
        }
}

Test(socket_path, asking_is_no_connection)
{
        int fd = listen_as(SOCK_STREAM | SOCK_NONBLOCK);

        cr_expect_eq(socket_path_is_open(path), 1);
        cr_expect_lt(accept(fd, NULL, NULL), 0);
        cr_expect_eq(errno, EAGAIN);
        close(fd);
}

Test(socket_path, other_files_stay)
{
        FILE *file = fopen(path, "w");

        cr_assert_not_null(file);
        fclose(file);
        cr_expect_eq(socket_path_claim("net_vhost0", path, &error), 0);
        cr_expect_eq(access(path, F_OK), 0);
}
