// The control thread's side: it makes peers, and publishes them with their settings as a table.

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/random.h>
#include <unistd.h>

#include "dataplane/bfd/speaker_internal.h"

static void free_peer(struct bfd_peer *take_peer)
{
        if (take_peer->listener >= 0)
                close(take_peer->listener);
        if (take_peer->sender >= 0)
                close(take_peer->sender);
        free(take_peer);
}

static void free_table(struct rcu_head *head)
{
        struct bfd_table *table = caa_container_of(head, struct bfd_table, head);

        TSAN_ACQUIRE(SVC_READER_SYNC);
        TSAN_ACQUIRE(head);
        for (size_t i = 0; i < table->count; i++)
                if (!table->entries[i].is_continued)
                        free_peer(table->entries[i].peer);
        explicit_bzero(table->entries, table->count * sizeof(table->entries[0]));
        free(table);
}

// Mark the entries whose peers are in the other table, too, and so outlive this one.
static void mark_continued(struct bfd_table *table, const struct bfd_table *other)
{
        for (size_t i = 0; i < table->count; i++)
                for (size_t k = 0; k < other->count; k++)
                        table->entries[i].is_continued |=
                            table->entries[i].peer == other->entries[k].peer;
}

typedef bool (*peer_match)(const struct bfd_peer *peer, const struct bfd_peer *other);

static bool has_same_link(const struct bfd_peer *peer, const struct bfd_peer *other)
{
        return peer->port_index == other->port_index &&
               bfd_peer_has_link(peer, &other->link, other->scope);
}

static bool has_same_listener(const struct bfd_peer *peer, const struct bfd_peer *other)
{
        return peer->link.ip_version == other->link.ip_version && peer->scope == other->scope &&
               memcmp(peer->link.local, other->link.local, sizeof(peer->link.local)) == 0;
}

// Both are to be unique (RFC 5880 6.3, RFC 5881 4).
static bool has_same_numbers(const struct bfd_peer *peer, const struct bfd_peer *other)
{
        return peer->discriminator == other->discriminator ||
               peer->source_port == other->source_port;
}

static struct bfd_peer *find_peer(const struct bfd_table *table, peer_match matches,
                                  const struct bfd_peer *like)
{
        for (size_t i = 0; i < table->count; i++)
                if (matches(table->entries[i].peer, like))
                        return table->entries[i].peer;
        return NULL;
}

// The discriminator is secret to those who cannot see the link, so it is not left to a seed.
static int begin_session(const struct bfd_speaker *speaker, const struct bfd_table *fresh,
                         struct bfd_peer *peer, struct bfd_timing timing)
{
        uint64_t random[2];

        do {
                if (getentropy(random, sizeof(random)) < 0)
                        return -errno;
                peer->discriminator = (uint32_t)random[0];
                peer->source_port =
                    (uint16_t)(BFD_SOURCE_PORT_FIRST + (random[0] >> 32) % BFD_SOURCE_PORT_COUNT);
        } while (peer->discriminator == 0 || find_peer(fresh, has_same_numbers, peer) != NULL ||
                 find_peer(bfd_table_of(speaker), has_same_numbers, peer) != NULL);
        bfd_session_init(&peer->session, peer->discriminator, timing, random[1]);
        return 0;
}

static int connect_peer(struct bfd_speaker *speaker, const struct bfd_table *fresh,
                        struct bfd_peer *peer, const struct port_error *error)
{
        const struct bfd_peer *sibling = find_peer(fresh, has_same_listener, peer);

        if (!speaker->uses_sockets)
                return bfd_lcores_assign(speaker, peer)
                           ? 0
                           : port_fail(error, -ENODEV, "dataplane.bfd: no lcore serves port %u",
                                       peer->port_index);
        if (sibling == NULL)
                sibling = find_peer(bfd_table_of(speaker), has_same_listener, peer);
        if (sibling != NULL && peer->listener < 0)
                peer->listener = fcntl(sibling->listener, F_DUPFD_CLOEXEC, 0);
        peer->owner = &speaker->lanes[0];
        return bfd_sockets_open(peer, error);
}

static int create_peer(struct bfd_speaker *speaker, const struct bfd_table *fresh,
                       const struct bfd_peer *like, struct bfd_entry *entry,
                       const struct port_error *error)
{
        struct bfd_peer *peer = aligned_alloc(LICTOR_CACHE_LINE, sizeof(*peer));
        int ret;

        if (peer == NULL)
                return port_fail(error, -ENOMEM, "dataplane.bfd: no memory for a session");
        *peer = *like;
        ret = begin_session(speaker, fresh, peer, entry->timing);
        if (ret == 0) {
                bfd_handover_inherit(peer, speaker->uses_sockets);
                bfd_peer_publish(peer, false);
                ret = connect_peer(speaker, fresh, peer, error);
        } else {
                ret = port_fail(error, ret, "dataplane.bfd: no random numbers");
        }
        if (ret < 0)
                free_peer(peer);
        else
                entry->peer = peer;
        return ret;
}

static int add_entry(struct bfd_speaker *speaker, struct bfd_table *fresh,
                     const struct bfd_settings *settings, const struct port_error *error)
{
        struct bfd_peer like = {.link = settings->link,
                                .port_index = settings->port_index,
                                .listener = -1,
                                .sender = -1};
        struct bfd_entry entry = {.timing = settings->timing, .auth = settings->auth};
        int ret = speaker->uses_sockets
                      ? bfd_sockets_route(settings->interface, &like.link, &like.scope, error)
                      : 0;

        if (ret < 0)
                return ret;
        memcpy(like.interface, settings->interface, sizeof(like.interface));
        if (find_peer(fresh, has_same_link, &like) != NULL)
                return port_fail(error, -EEXIST,
                                 "dataplane.bfd.sessions[%zu]: an earlier session has the same "
                                 "router and local address",
                                 fresh->count);
        entry.reads_listener =
            speaker->uses_sockets && find_peer(fresh, has_same_listener, &like) == NULL;
        entry.peer = find_peer(bfd_table_of(speaker), has_same_link, &like);
        if (entry.peer == NULL)
                ret = create_peer(speaker, fresh, &like, &entry, error);
        if (ret == 0)
                fresh->entries[fresh->count++] = entry;
        return ret;
}

// The next reload may want the address again before a grace period has passed. The descriptor has
// to stay valid until then, so it becomes a copy of one from which nothing can be received.
static void release_listeners(const struct bfd_speaker *speaker, const struct bfd_table *old)
{
        for (const struct bfd_entry *e = old->entries; e < old->entries + old->count; e++)
                if (!e->is_continued && e->peer->listener >= 0)
                        (void)dup3(speaker->wake_fd, e->peer->listener, O_CLOEXEC);
}

int bfd_speaker_configure(struct bfd_speaker *speaker, const struct bfd_settings settings[],
                          const enum bfd_diagnostic holds[], size_t count,
                          const struct port_error *error)
{
        struct bfd_table *old = bfd_table_of(speaker);
        struct bfd_table *fresh = calloc(1, sizeof(*fresh) + count * sizeof(fresh->entries[0]));

        if (fresh == NULL)
                return port_fail(error, -ENOMEM, "dataplane.bfd: no memory for the sessions");
        for (size_t i = 0; i < count; i++) {
                const int ret = add_entry(speaker, fresh, &settings[i], error);

                if (ret < 0) {
                        mark_continued(fresh, old);
                        free_table(&fresh->head);
                        return ret;
                }
        }
        for (size_t i = 0; i < fresh->count; i++)
                atomic_store(&fresh->entries[i].peer->hold, (uint8_t)holds[i]);
        mark_continued(old, fresh);
        atomic_store(&speaker->table, fresh);
        bfd_sockets_wake(speaker);
        release_listeners(speaker, old);
        TSAN_RELEASE(&old->head);
        call_rcu(&old->head, free_table);
        return 0;
}

int bfd_speaker_create(struct runtime *rt, struct bfd_speaker **out)
{
        struct bfd_speaker *speaker = aligned_alloc(LICTOR_CACHE_LINE, sizeof(*speaker));
        struct bfd_table *empty = calloc(1, sizeof(*empty));
        int ret = 0;

        if (speaker == NULL || empty == NULL) {
                free(speaker);
                free(empty);
                return -ENOMEM;
        }
        memset(speaker, 0, sizeof(*speaker));
        atomic_init(&speaker->table, empty);
        speaker->wake_fd = -1;
        speaker->uses_sockets = runtime_lcore(rt, 0) == NULL;
        if (speaker->uses_sockets)
                ret = bfd_sockets_start(speaker);
        else
                bfd_lcores_start(speaker, rt);
        if (ret < 0) {
                bfd_speaker_destroy(speaker);
                return ret;
        }
        bfd_handover_enlist(speaker);
        *out = speaker;
        return 0;
}

void bfd_speaker_stop(struct bfd_speaker *speaker)
{
        if (speaker == NULL)
                return;
        handover_delist(&speaker->handover);
        bfd_sockets_stop(speaker);
}

void bfd_speaker_destroy(struct bfd_speaker *take_speaker)
{
        if (take_speaker == NULL)
                return;
        if (take_speaker->wake_fd >= 0)
                close(take_speaker->wake_fd);
        free_table(&bfd_table_of(take_speaker)->head);
        free(take_speaker);
}

void bfd_speaker_hold(struct bfd_speaker *speaker, size_t index, enum bfd_diagnostic diagnostic)
{
        struct bfd_peer *peer = bfd_table_of(speaker)->entries[index].peer;

        if (atomic_exchange(&peer->hold, (uint8_t)diagnostic) != diagnostic)
                bfd_sockets_wake(speaker);
}

void bfd_speaker_stretch(struct bfd_speaker *speaker, bool is_stretched)
{
        if (atomic_exchange(&speaker->is_stretched, is_stretched) != is_stretched)
                bfd_sockets_wake(speaker);
}

bool bfd_speaker_report(const struct bfd_speaker *speaker, size_t index, struct bfd_report *out)
{
        const struct bfd_table *table = bfd_table_of(speaker);
        const struct bfd_peer *peer;

        if (index >= table->count)
                return false;
        peer = table->entries[index].peer;
        out->link = peer->link;
        out->interface = peer->interface;
        out->discriminator = peer->discriminator;
        // First, so that the status has the diagnostic of every fall that is counted.
        out->falls = __atomic_load_n(&peer->falls, __ATOMIC_ACQUIRE);
        out->status = bfd_status_of(peer);
        out->sent = counter_read(&peer->sent);
        out->detection_us = counter_read(&peer->detection_us);
        return true;
}

uint64_t bfd_speaker_count(const struct bfd_speaker *speaker, enum bfd_verdict verdict)
{
        uint64_t sum = 0;

        for (size_t i = 0; i < speaker->lane_count; i++)
                sum += counter_read(&speaker->lanes[i].counts[verdict]);
        return sum;
}
