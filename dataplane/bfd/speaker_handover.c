// Sessions in an upgrade. Each is an item named after its link, with the sender's socket; each
// listener is an item named after its address. Both are given once no lane runs any more.

#include <stdio.h>

#include "dataplane/bfd/speaker_internal.h"

// The bytes of a session's item.
enum { SOURCE_PORT_AT = 0, MAC_AT = 2, MAC_SIZE = 6, SESSION_AT = 8 };

static const char *item_name(const struct bfd_peer *peer, bool is_listener,
                             char out[FD_STORE_NAME_MAX])
{
        char local[INET6_ADDRSTRLEN], remote[INET6_ADDRSTRLEN] = "listener";

        bfd_address_text(&peer->link, peer->link.local, local);
        if (!is_listener)
                bfd_address_text(&peer->link, peer->link.remote, remote);
        snprintf(out, FD_STORE_NAME_MAX, "bfd %s %s %u %u", remote, local, peer->link.vlan,
                 peer->scope);
        return out;
}

static void yield(void *owner, const struct fd_store_sink *sink)
{
        struct bfd_speaker *speaker = owner;
        const struct bfd_table *table = bfd_table_of(speaker);

        bfd_sockets_stop(speaker);
        for (const struct bfd_entry *e = table->entries; e < table->entries + table->count; e++) {
                const uint64_t mac = atomic_load(&e->peer->mac);
                uint8_t bytes[SESSION_AT + BFD_SAVED_SIZE];
                char name[FD_STORE_NAME_MAX];

                store_be16(bytes + SOURCE_PORT_AT, e->peer->source_port);
                memcpy(bytes + MAC_AT, &mac, MAC_SIZE);
                bfd_session_save(&e->peer->session, bytes + SESSION_AT);
                fd_store_give(sink, item_name(e->peer, false, name), bytes, sizeof(bytes),
                              e->peer->sender);
                if (e->reads_listener)
                        fd_store_give(sink, item_name(e->peer, true, name), NULL, 0,
                                      e->peer->listener);
        }
}

// The successor may have taken the router's packets since.
static void resume(void *owner)
{
        struct bfd_speaker *speaker = owner;
        const struct bfd_table *table = bfd_table_of(speaker);

        for (const struct bfd_entry *e = table->entries; e < table->entries + table->count; e++)
                bfd_session_excuse_silence(&e->peer->session, bfd_now_us());
        // Without a thread the routers withdraw this agent, until the rollback brings one.
        if (speaker->uses_sockets)
                (void)bfd_sockets_start(speaker);
}

void bfd_handover_enlist(struct bfd_speaker *speaker)
{
        static const struct handover_operations operations = {.yield = yield, .resume = resume};

        speaker->handover = (struct handover_device){.name = "bfd sessions"};
        handover_enlist(&speaker->handover, &operations, speaker);
}

static void keep_socket(struct fd_store_item *take_item, bool is_wanted, int *fd)
{
        if (is_wanted && take_item->descriptors.count == 1)
                *fd = take_item->descriptors.fds[0];
        else
                descriptors_close(&take_item->descriptors);
}

void bfd_handover_inherit(struct bfd_peer *peer, bool uses_sockets)
{
        char name[FD_STORE_NAME_MAX];
        struct fd_store_item item;
        uint64_t mac = 0;
        bool is_restored;

        if (fd_store_take(item_name(peer, true, name), &item))
                keep_socket(&item, uses_sockets && peer->listener < 0, &peer->listener);
        if (!fd_store_take(item_name(peer, false, name), &item))
                return;
        is_restored =
            item.length > SESSION_AT && bfd_session_restore(&peer->session, item.bytes + SESSION_AT,
                                                            item.length - SESSION_AT, bfd_now_us());
        keep_socket(&item, uses_sockets && is_restored, &peer->sender);
        if (!is_restored)
                return;
        peer->discriminator = peer->session.discriminator;
        peer->source_port = load_be16(item.bytes + SOURCE_PORT_AT);
        memcpy(&mac, item.bytes + MAC_AT, MAC_SIZE);
        atomic_store(&peer->mac, mac);
}
