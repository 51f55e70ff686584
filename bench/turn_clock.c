// Preloaded into an agent of any release: notes the processor time of the longest turn of its loop.
// A turn is what the main thread does between two waits. The file that LICTOR_TURN_FILE names holds
// the nanoseconds, and whoever reads them may set them to 0.

#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static volatile uint64_t *longest_ns;
static _Thread_local bool is_main;

__attribute__((constructor)) static void open_file(void)
{
        const char *path = getenv("LICTOR_TURN_FILE");
        const int fd = path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1;
        void *map;

        if (fd < 0)
                return;
        map = mmap(NULL, sizeof(*longest_ns), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        close(fd);
        is_main = map != MAP_FAILED;
        longest_ns = map;
}

static void end_turn(void)
{
        static uint64_t began_ns;
        struct timespec now;
        uint64_t now_ns;

        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
        now_ns = (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
        if (now_ns - began_ns > *longest_ns)
                *longest_ns = now_ns - began_ns;
        began_ns = now_ns;
}

__attribute__((visibility("default"))) int
epoll_pwait(int epfd, struct epoll_event *events, int maxevents, int timeout, const sigset_t *ss)
{
        if (is_main)
                end_turn();
        return (int)syscall(SYS_epoll_pwait, epfd, events, maxevents, timeout, ss, _NSIG / 8);
}

__attribute__((visibility("default"))) int epoll_wait(int epfd, struct epoll_event *events,
                                                      int maxevents, int timeout)
{
        return epoll_pwait(epfd, events, maxevents, timeout, NULL);
}
