#include "control/local/probes/neighbours.h"

#include <errno.h>
#include <net/if.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/base/bytes/memory.h"
#include "control/base/bytes/timer_heap.h"
#include "dataplane/port/kernel/netlink.h"
#include "dataplane/probe/probe_lane.h"

// Changes arrive as notifications. Asking keeps entries in use and makes up for lost ones.
#define ASK_RESOLVED_MS   5000u
#define ASK_UNRESOLVED_MS 1000u
#define WARN_EVERY_MS     60000u
// So few requests at once that their answers fit the socket's buffer.
#define BATCH_MAX 64u
#define READS_MAX (4 * BATCH_MAX)
#define MAC_SIZE  6u

struct address {
        uint8_t family; // AF_INET or AF_INET6
        uint8_t bytes[16];
};

struct neighbour {
        struct address address; // first: the key of the tree
        bool wants_use;
        struct neighbours *table;
        size_t references;
        struct deadline deadline;
        _Atomic uint64_t mac;
};

struct neighbours {
        const struct log *log;
        const char *interface;
        int interface_index;
        int fd;
        void *tree;
        struct timer_heap deadlines;
        uint64_t quiet_until_ms;
        unsigned references; // the two handles, and a batch under way
        uv_poll_t poll;
        uv_timer_t timer;
        uv_work_t work;
        unsigned batch_count; // not 0: a thread of the pool is sending
        struct netlink_request batch[BATCH_MAX];
};

static void on_timer(uv_timer_t *timer);

static int compare(const void *a, const void *b)
{
        return memcmp(a, b, sizeof(struct address));
}

static struct neighbour *find(const struct neighbours *table, const struct address *address)
{
        struct neighbour *const *found = tfind(address, &table->tree, compare);

        return found != NULL ? *found : NULL;
}

static void rearm(struct neighbours *table)
{
        const struct deadline *first = timer_heap_first(&table->deadlines);
        const uint64_t now_ms = uv_now(table->timer.loop);

        if (first != NULL && table->batch_count == 0)
                uv_timer_start(&table->timer, on_timer,
                               first->at_ms > now_ms ? first->at_ms - now_ms : 0, 0);
}

static void ask_in(struct neighbour *n, uint64_t after_ms)
{
        timer_heap_set(&n->table->deadlines, &n->deadline, uv_now(n->table->timer.loop) + after_ms);
}

static void unreference(struct neighbours *table)
{
        if (--table->references > 0)
                return;
        close(table->fd);
        timer_heap_fini(&table->deadlines);
        free(table);
}

static size_t size_of(const struct address *address)
{
        return address->family == AF_INET ? 4 : 16;
}

static void write_request(const struct neighbour *n, struct netlink_request *out)
{
        netlink_begin(out, n->wants_use ? RTM_NEWNEIGH : RTM_GETNEIGH,
                      n->wants_use ? NLM_F_CREATE : 0, sizeof(out->body.neighbour));
        out->body.neighbour = (struct ndmsg){.ndm_family = n->address.family,
                                             .ndm_ifindex = n->table->interface_index,
                                             .ndm_flags = n->wants_use ? NTF_USE : 0};
        netlink_add(out, NDA_DST, n->address.bytes, size_of(&n->address));
}

// In the pool: the kernel serves these under a lock that other programs may hold for long.
static void send_batch(uv_work_t *work)
{
        const struct neighbours *table = work->data;

        for (unsigned i = 0; i < table->batch_count; i++)
                (void)send(table->fd, &table->batch[i], table->batch[i].header.nlmsg_len, 0);
}

static void on_sent(uv_work_t *work, int status)
{
        struct neighbours *table = work->data;

        (void)status;
        table->batch_count = 0;
        rearm(table);
        unreference(table);
}

static void on_timer(uv_timer_t *timer)
{
        struct neighbours *table = timer->data;
        const struct deadline *first;

        table->interface_index = (int)if_nametoindex(table->interface);
        while (table->batch_count < BATCH_MAX &&
               (first = timer_heap_first(&table->deadlines)) != NULL &&
               first->at_ms <= uv_now(timer->loop)) {
                struct neighbour *n = first->owner;

                write_request(n, &table->batch[table->batch_count++]);
                n->wants_use = false;
                ask_in(n, probe_hop_is_resolved(n->mac) ? ASK_RESOLVED_MS : ASK_UNRESOLVED_MS);
        }
        if (table->batch_count > 0) {
                table->references++;
                uv_queue_work(timer->loop, &table->work, send_batch, on_sent);
        }
        rearm(table);
}

// returns  the neighbour that a message is about, or NULL.
static struct neighbour *read_entry(const struct neighbours *table, struct nlmsghdr *message)
{
        const struct ndmsg *entry = NLMSG_DATA(message);
        struct address address = {0};
        const void *bytes;

        if (message->nlmsg_len < NLMSG_SPACE(sizeof(*entry)) ||
            entry->ndm_ifindex != table->interface_index)
                return NULL;
        address.family = entry->ndm_family;
        bytes = netlink_find(message, sizeof(*entry), NDA_DST, size_of(&address));
        if (bytes == NULL)
                return NULL;
        memcpy(address.bytes, bytes, size_of(&address));
        return find(table, &address);
}

// Only after the kernel has said what it has: NTF_USE would turn a static entry into a dynamic one.
static void use(struct neighbour *n)
{
        n->wants_use = true;
        ask_in(n, 0);
}

static void take_entry(const struct neighbours *table, struct nlmsghdr *message)
{
        const struct ndmsg *entry = NLMSG_DATA(message);
        const void *link_address = netlink_find(message, sizeof(*entry), NDA_LLADDR, MAC_SIZE);
        struct neighbour *n = read_entry(table, message);
        uint64_t mac = 0;

        if (n == NULL)
                return;
        if (link_address != NULL)
                memcpy(&mac, link_address, MAC_SIZE);
        if (mac != 0) {
                n->mac = mac;
        } else if ((entry->ndm_state & NUD_FAILED) != 0 && probe_hop_is_resolved(n->mac)) {
                n->mac |= PROBE_HOP_FAILED;
                ask_in(n, 0); // a flush looks like a failure, too
        }
        if ((entry->ndm_state & (NUD_PERMANENT | NUD_NOARP | NUD_REACHABLE)) != 0 ||
            (entry->ndm_flags & NTF_EXT_LEARNED) != 0)
                n->wants_use = false;
        else if (message->nlmsg_seq != 0)
                use(n);
}

// An error quotes its request.
static void take_error(struct neighbours *table, struct nlmsghdr *message)
{
        struct nlmsgerr *error = NLMSG_DATA(message);
        const uint64_t now_ms = uv_now(table->timer.loop);
        struct neighbour *n;

        if (message->nlmsg_len < NLMSG_LENGTH(sizeof(*error)) ||
            message->nlmsg_len < NLMSG_LENGTH(sizeof(error->error) + error->msg.nlmsg_len))
                return;
        n = read_entry(table, &error->msg);
        if (n == NULL)
                return;
        if (error->error == -ENOENT && error->msg.nlmsg_type == RTM_GETNEIGH) {
                use(n);
        } else if (now_ms >= table->quiet_until_ms) {
                table->quiet_until_ms = now_ms + WARN_EVERY_MS;
                log_warn(table->log, "agent",
                         "cannot resolve a next hop of probes: interface=%s error=\"%s\"",
                         table->interface,
                         error->error == -ENOBUFS ? "the neighbour table is full; raise gc_thresh3"
                                                  : strerror(-error->error));
        }
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
        struct neighbours *table = poll->data;
        union {
                struct nlmsghdr header;
                char bytes[1024];
        } message;

        (void)events;
        for (unsigned i = 0; i < READS_MAX; i++) {
                const ssize_t length = recv(table->fd, &message, sizeof(message), 0);

                if (length < (ssize_t)sizeof(message.header) || length < message.header.nlmsg_len)
                        break;
                if (message.header.nlmsg_type == RTM_NEWNEIGH)
                        take_entry(table, &message.header);
                else if (message.header.nlmsg_type == NLMSG_ERROR)
                        take_error(table, &message.header);
        }
        // An overrun is an error on the socket, at which libuv stops polling.
        if (status < 0)
                uv_poll_start(poll, UV_READABLE, on_readable);
        rearm(table);
}

int neighbours_open(uv_loop_t *loop, const struct log *log, const char *interface,
                    struct neighbours **out)
{
        const int fd = netlink_subscribe(RTMGRP_NEIGH);
        struct neighbours *table;
        int ret;

        if (fd < 0)
                return fd;
        table = memory_get(sizeof(*table));
        *table = (struct neighbours){.log = log, .interface = interface, .fd = fd, .references = 1};
        ret = uv_poll_init(loop, &table->poll, fd);
        if (ret < 0) {
                unreference(table);
                return ret;
        }
        uv_timer_init(loop, &table->timer);
        table->references++;
        table->poll.data = table->timer.data = table->work.data = table;
        uv_poll_start(&table->poll, UV_READABLE, on_readable);
        *out = table;
        return 0;
}

static void on_closed(uv_handle_t *handle)
{
        unreference(handle->data);
}

void neighbours_close(struct neighbours *take_table)
{
        if (take_table == NULL)
                return;
        uv_close((uv_handle_t *)&take_table->poll, on_closed);
        uv_close((uv_handle_t *)&take_table->timer, on_closed);
}

struct neighbour *neighbour_hold(struct neighbours *table, const struct net_address *address)
{
        struct address key = {.family = address->family == 4 ? AF_INET : AF_INET6};
        struct neighbour *n;

        memcpy(key.bytes, address->bytes, sizeof(key.bytes));
        n = find(table, &key);
        if (n == NULL) {
                n = memory_get(sizeof(*n));
                *n = (struct neighbour){.address = key, .table = table, .deadline.owner = n};
                if (tsearch(n, &table->tree, compare) == NULL) {
                        free(n);
                        return NULL;
                }
                ask_in(n, 0);
                rearm(table);
        }
        n->references++;
        return n;
}

void neighbour_release(struct neighbour *take_neighbour)
{
        if (take_neighbour == NULL || --take_neighbour->references > 0)
                return;
        timer_heap_clear(&take_neighbour->table->deadlines, &take_neighbour->deadline);
        tdelete(take_neighbour, &take_neighbour->table->tree, compare);
        free(take_neighbour);
}

const _Atomic uint64_t *neighbour_mac(const struct neighbour *neighbour)
{
        return &neighbour->mac;
}
