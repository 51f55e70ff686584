#include "dataplane/runtime/runtime.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "dataplane/port/handover/devices.h"
#include "dataplane/port/socket/port_socket.h"
#include "dataplane/runtime/runtime_internal.h"
#include "lictor/address.h"

static int listen_failed(const struct sockaddr_storage *address, int code,
                         const struct port_error *error)
{
        char text[ADDRESS_TEXT_MAX];
        const char *cure = "";

        address_text((const struct sockaddr *)address, text, sizeof(text));
        if (code == -EADDRINUSE)
                cure = "; another program has this port: stop it (see ss -ulpn) or choose another "
                       "with -dns-port";
        else if (code == -EADDRNOTAVAIL)
                cure = "; no interface here has this address: see ip address";
        else if (code == -EACCES)
                cure = "; ports below 1024 need CAP_NET_BIND_SERVICE or root";
        return port_fail(error, code, "dns: cannot listen on udp %s: %s%s", text, strerror(-code),
                         cure);
}

static bool is_dual_stack(const struct runtime_config *config, const struct sockaddr_storage *a)
{
        const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)a;

        if (a->ss_family != AF_INET6 || !IN6_IS_ADDR_UNSPECIFIED(&in6->sin6_addr))
                return false;
        for (size_t i = 0; i < config->listen_count; i++) {
                const struct sockaddr_in *in = (const struct sockaddr_in *)&config->listen[i];

                if (in->sin_family == AF_INET && in->sin_port == in6->sin6_port)
                        return false;
        }
        return true;
}

static int add_socket_worker(struct runtime *rt, const struct runtime_config *config,
                             struct port_queue *take_queue, const char *address, unsigned index)
{
        struct runtime_worker *rw;
        int ret = runtime_datagram_worker_add(rt, config, take_queue, &rw);

        if (ret < 0) {
                socket_queue_destroy(take_queue);
                return ret;
        }
        snprintf(rw->name, sizeof(rw->name), "udp %s #%u", address, index);
        rw->socket = take_queue;
        return 0;
}

static int add_listener(struct runtime *rt, const struct runtime_config *config, size_t index,
                        const struct port_error *error)
{
        const struct sockaddr_storage *address = &config->listen[index];
        unsigned count = config->driver == RUNTIME_DPDK ? 1 : config->socket_worker_count;
        struct xdp_listener *listener = &rt->listeners[index];
        struct port_queue *queues[RUNTIME_LCORE_MAX];
        char text[ADDRESS_TEXT_MAX];
        int ret;

        listener->dual_stack = is_dual_stack(config, address);
        ret = socket_port_open(address, listener->dual_stack, queues, count);
        if (ret < 0)
                return listen_failed(address, ret, error);
        listener->queue = queues[0];
        ret = socket_queue_address(queues[0], &listener->address);
        address_text((const struct sockaddr *)&listener->address, text, sizeof(text));
        rt->listen_count = index + 1;
        for (unsigned i = 0; i < count; i++) {
                if (ret < 0) {
                        socket_queue_destroy(queues[i]);
                        continue;
                }
                ret = add_socket_worker(rt, config, queues[i], text, i);
        }
        if (ret < 0)
                return port_fail(error, ret, "dataplane: no memory for udp %s: %s", text,
                                 strerror(-ret));
        return 0;
}

static void destroy_workers(struct runtime *rt)
{
        for (unsigned i = 0; i < rt->worker_count; i++) {
                struct runtime_worker *rw = &rt->workers[i];

                for (struct worker_frame *f = rw->worker->frames, *older; f != NULL; f = older) {
                        older = f->older;
                        free(f);
                }
                slow_path_destroy(rw->worker->slow);
                socket_queue_destroy(rw->socket);
                sem_destroy(&rw->ready);
                worker_idle_fini(&rw->worker->idle);
                free(rw->listener);
                free(rw->worker->guard);
                free(rw->worker);
        }
}

void runtime_stop(struct runtime *take_rt)
{
        struct runtime *rt = take_rt;
        bool is_released;

        if (rt == NULL)
                return;
        handover_delist(&rt->cookie_secret);
        is_released = runtime_port_recovery_stop(rt);
        runtime_threads_stop(rt);
        runtime_captures_detach(rt);
        // Descriptors that a driver still holds are closed by the end of the process.
        if (!is_released)
                return;
        destroy_workers(rt);
        runtime_xdp_close(rt);
        runtime_dpdk_close(rt);
        // A successor polls on them now.
        if (!fd_store_is_shared())
                runtime_restore_cpus(rt);
        close(rt->slow_fd);
        free(rt->port_recovery.bound);
        free(rt->guard_rules);
        free(rt->guard);
        free(rt);
}

static int open_everything(struct runtime *rt, const struct runtime_config *config,
                           const struct port_error *error)
{
        int ret = 0;

        // Sockets first: a port in use is the commonest mistake and the cheapest to find.
        for (size_t i = 0; i < config->listen_count && ret == 0; i++)
                ret = add_listener(rt, config, i, error);
        if (ret < 0)
                return ret;
        if (config->lcore_count > 0)
                runtime_leave_polling_cpus(rt, config);
        if (config->driver == RUNTIME_DPDK)
                ret = runtime_dpdk_open(rt, config, error);
        else if (config->driver == RUNTIME_AUTO && config->listen_count > 0)
                ret = runtime_xdp_open(rt, config, error);
        if (ret < 0)
                return ret;
        if (getrandom(&rt->guard_seed, sizeof(rt->guard_seed), 0) < 0)
                return port_fail(error, -errno, "dataplane: no random numbers");
        runtime_inherit_cookie_secret(rt);
        if (runtime_set_guard(rt, &config->guard) < 0)
                return port_fail(error, -ENOMEM, "dataplane: no memory for limits");
        ret = handover_adopt(error);
        if (ret == 0)
                ret = runtime_threads_start(rt, error);
        return ret == 0 && rt->port_count > 0 ? runtime_port_recovery_start(rt, error) : ret;
}

int runtime_start(const struct runtime_config *config, struct lictor_dataplane *dp,
                  struct runtime **out, char *error_text, size_t error_size)
{
        struct port_error error = {.text = error_text, .size = error_size};
        struct runtime_config resolved = *config;
        struct placement placement;
        struct runtime *rt;
        cpu_set_t cpus;
        int ret;

        CPU_ZERO(&cpus);
        if (sched_getaffinity(0, sizeof(cpus), &cpus) < 0)
                return port_fail(&error, -errno, "dataplane: cannot tell which CPUs there are");
        placement_init(&placement, &resolved, &cpus);
        ret = runtime_config_check(&resolved, &cpus, &error);
        if (ret < 0)
                return ret;
        rt = calloc(1, sizeof(*rt));
        if (rt == NULL)
                return port_fail(&error, -ENOMEM, "dataplane: no memory for the runtime");
        rt->dp = dp;
        rt->placement = placement;
        rt->slow_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
        if (rt->slow_fd < 0) {
                ret = port_fail(&error, -errno, "dataplane: no event descriptor: %s",
                                strerror(errno));
                free(rt);
                return ret;
        }
        ret = open_everything(rt, &resolved, &error);
        if (ret < 0) {
                runtime_stop(rt);
                return ret;
        }
        *out = rt;
        return 0;
}

int runtime_slow_fd(const struct runtime *rt)
{
        return rt->slow_fd;
}

static uint64_t monotonic_ns(void)
{
        struct timespec now;

        clock_gettime(CLOCK_MONOTONIC, &now);
        return (uint64_t)now.tv_sec * 1000000000u + (uint64_t)now.tv_nsec;
}

static struct slow_path *newest_path(const struct runtime *rt)
{
        struct slow_path *newest = NULL;
        uint64_t newest_ns = 0;

        for (unsigned i = 0; i < rt->worker_count; i++) {
                struct slow_path *path = rt->workers[i].worker->slow;
                uint64_t ns = slow_path_newest_ns(path);

                if (ns > newest_ns) {
                        newest = path;
                        newest_ns = ns;
                }
        }
        return newest;
}

unsigned runtime_slow_take(struct runtime *rt, struct runtime_slow_query *out[], unsigned n)
{
        uint64_t wakeups, now_ns = monotonic_ns();
        struct slow_path *path;
        unsigned taken = 0;

        // Cleared before the rings are drained: what arrives meanwhile signals anew.
        (void)!read(rt->slow_fd, &wakeups, sizeof(wakeups));
        for (unsigned i = 0; i < rt->worker_count; i++)
                slow_path_drain(rt->workers[i].worker->slow, now_ns);
        while ((path = newest_path(rt)) != NULL) {
                if (taken == n) {
                        wakeups = 1; // more waits: stay readable
                        (void)!write(rt->slow_fd, &wakeups, sizeof(wakeups));
                        break;
                }
                out[taken++] = &slow_path_take(path)->query;
        }
        return taken;
}

void runtime_slow_reply(struct runtime *rt, struct runtime_slow_query *take_query)
{
        struct slow_item *item = (struct slow_item *)take_query; // its first member
        struct guard *guard = runtime_guard(rt);
        const bool truncated = guard != NULL && guard_release(guard, &take_query->message,
                                                              &item->ticket, take_query->key_hash);

        for (unsigned i = 0; i < rt->worker_count; i++) {
                if (rt->workers[i].worker->slow != item->path)
                        continue;
                counter_add(&rt->workers[i].worker->replied.guard_truncated, truncated);
                worker_reply(rt->workers[i].worker, item);
                return;
        }
}

int runtime_listen_address(const struct runtime *rt, size_t listen_index,
                           struct sockaddr_storage *out)
{
        if (listen_index >= rt->listen_count)
                return -EINVAL;
        *out = rt->listeners[listen_index].address;
        return 0;
}

unsigned runtime_counters_read(const struct runtime *rt, struct runtime_worker_info out[],
                               unsigned n)
{
        unsigned count = rt->worker_count < n ? rt->worker_count : n;

        for (unsigned i = 0; i < count; i++) {
                memcpy(out[i].name, rt->workers[i].name, sizeof(out[i].name));
                worker_counters_read(rt->workers[i].worker, &out[i].counters);
        }
        return count;
}
