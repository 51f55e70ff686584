// Grants in the data directory. Changes are appended to a journal. A checkpoint replaces it, which
// bounds its size and brings the saved sequences up to date.

#include <errno.h>
#include <stdlib.h>

#include "control/base/bytes/memory.h"
#include "control/base/process/file_access.h"
#include "control/local/heartbeats/heartbeats_internal.h"
#include "control/local/heartbeats/record.h"

#define CHECKPOINT_TICKS (60000 / HEARTBEATS_TICK_MS)

static void write_slot(const struct heartbeats *heartbeats, uint32_t slot, struct byte_buffer *out)
{
        const struct heartbeats_lease *lease = &heartbeats->leases[slot];
        struct heartbeats_record record = {.slot = slot, .port = heartbeats->port};
        uint8_t members[LICTOR_BEAT_HOST_CHECKS][HEARTBEATS_MEMBER_SIZE];
        struct beat_view view;

        if (heartbeats_is_leased(lease)) {
                beat_table_read(heartbeats->table, slot, &view);
                for (uint32_t i = 0; i < view.spec.member_count; i++) {
                        const struct beat_member member =
                            beat_table_member(heartbeats->table, slot, i);

                        store_be32(members[i], member.slot);
                        store_be32(members[i] + 4, member.generation);
                }
                record.generation = view.spec.generation;
                record.sequence = view.spec.sequence;
                record.key = (struct pack_slice){view.spec.key, sizeof(view.spec.key)};
                record.name = pack_slice_of(
                    lease->host != NULL ? lease->host : local_entry_check(lease->check)->check.id);
                record.members.bytes = members[0];
                record.members.length = view.spec.member_count * HEARTBEATS_MEMBER_SIZE;
                record.ttl_ms = view.spec.ttl_ms;
                record.list_hash = lease->list_hash;
        }
        heartbeats_record_write(out, &record);
}

void heartbeats_save_slot(struct heartbeats *heartbeats, uint32_t slot)
{
        // Opening the port saves all slots.
        if (heartbeats->journal == NULL || heartbeats->sockets == NULL)
                return;
        heartbeats->record_count++;
        write_slot(heartbeats, slot, heartbeats_journal_tail(heartbeats->journal));
        if (slot < heartbeats->checkpoint_slot)
                write_slot(heartbeats, slot, &heartbeats->checkpoint);
}

static void begin_checkpoint(struct heartbeats *heartbeats)
{
        heartbeats->checkpoint.len = 0;
        heartbeats_header_write(&heartbeats->checkpoint);
        heartbeats->checkpoint_slot = 1;
}

static void continue_checkpoint(struct heartbeats *heartbeats, uint32_t budget)
{
        for (; heartbeats->checkpoint_slot < heartbeats->lease_count;
             heartbeats->checkpoint_slot++) {
                if (budget-- == 0)
                        return;
                if (heartbeats_is_leased(&heartbeats->leases[heartbeats->checkpoint_slot]))
                        write_slot(heartbeats, heartbeats->checkpoint_slot,
                                   &heartbeats->checkpoint);
        }
        heartbeats->checkpoint_slot = 0;
        heartbeats_journal_replace(heartbeats->journal, &heartbeats->checkpoint);
}

void heartbeats_save_all(struct heartbeats *heartbeats)
{
        if (heartbeats->journal == NULL)
                return;
        begin_checkpoint(heartbeats);
        continue_checkpoint(heartbeats, BEAT_SLOT_LIMIT);
}

static void begin_checkpoint_if_changed(struct heartbeats *heartbeats)
{
        struct beat_counters counters;
        uint64_t changes;

        beat_table_counters(heartbeats->table, &counters);
        changes = counters.datagrams[BEAT_ACCEPTED] + heartbeats->record_count;
        if (changes != heartbeats->checkpoint_changes)
                begin_checkpoint(heartbeats);
        heartbeats->checkpoint_changes = changes;
}

void heartbeats_save_tick(struct heartbeats *heartbeats)
{
        if (heartbeats->journal == NULL)
                return;
        if (heartbeats->checkpoint_slot != 0)
                continue_checkpoint(heartbeats, HEARTBEATS_SLICE);
        else if (heartbeats->tick_count % CHECKPOINT_TICKS == 0)
                begin_checkpoint_if_changed(heartbeats);
        if (heartbeats->tick_count % HEARTBEATS_FLUSH_TICKS == 0)
                heartbeats_journal_flush(heartbeats->journal);
}

static int restore_slot(struct heartbeats *heartbeats, const struct heartbeats_record *record)
{
        struct beat_spec spec = {.generation = record->generation,
                                 .sequence = record->sequence,
                                 .ttl_ms = record->ttl_ms,
                                 .member_count = record->members.length / HEARTBEATS_MEMBER_SIZE};
        char *name = strndup((const char *)record->name.bytes, record->name.length);
        int ret;

        if (name == NULL)
                return -ENOMEM;
        memcpy(spec.key, record->key.bytes, sizeof(spec.key));
        ret = spec.member_count > 0
                  ? heartbeats_lease_host(heartbeats, record->slot, name, record->list_hash, &spec)
                  : heartbeats_lease_check(heartbeats, record->slot, name, spec);
        for (uint32_t i = 0; ret == 0 && i < spec.member_count; i++) {
                const uint8_t *at = record->members.bytes + (size_t)i * HEARTBEATS_MEMBER_SIZE;

                beat_table_set_member(heartbeats->table, record->slot, i,
                                      (struct beat_member){load_be32(at), load_be32(at + 4)});
        }
        free(name);
        return ret;
}

static void restore_slots(struct heartbeats *heartbeats, const struct byte_buffer *saved,
                          const char *path)
{
        struct msgpack_reader reader = {.at = saved->bytes + HEARTBEATS_HEADER_SIZE,
                                        .end = saved->bytes + saved->len};
        const uint8_t **latest = memory_get_zeroed(BEAT_SLOT_LIMIT, sizeof(*latest));
        struct heartbeats_record record;

        while (reader.at < reader.end) {
                const uint8_t *start = reader.at;

                if (heartbeats_record_read(&reader, &record) < 0) {
                        log_warn(heartbeats->options.log, "agent",
                                 "Ignoring torn or damaged heartbeat keys: file=%s from_byte=%td",
                                 path, start - saved->bytes);
                        break;
                }
                latest[record.slot] = record.generation != 0 ? start : NULL;
                heartbeats->port = record.port;
                heartbeats_reach_slot(heartbeats, record.slot);
        }
        for (uint32_t slot = 1; slot < heartbeats->lease_count; slot++) {
                reader.at = latest[slot];
                // A check may have left the configuration while the agent was down.
                if (reader.at == NULL || heartbeats_record_read(&reader, &record) < 0 ||
                    restore_slot(heartbeats, &record) < 0)
                        heartbeats_free_slot(heartbeats, slot);
        }
        heartbeats->wants_review = true;
        free(latest);
}

static bool has_known_version(const struct byte_buffer *saved, const char *path, char *error,
                              size_t error_size)
{
        const uint32_t version = heartbeats_header_version(saved);

        if (version == 0)
                snprintf(error, error_size,
                         "%s is no file of heartbeat keys; remove it to revoke all grants", path);
        else if (version > HEARTBEATS_FILE_VERSION)
                snprintf(error, error_size,
                         "%s has format version %u, and this release reads up to %u; run a newer "
                         "release, or remove the file to revoke all grants",
                         path, version, HEARTBEATS_FILE_VERSION);
        return version != 0 && version <= HEARTBEATS_FILE_VERSION;
}

int heartbeats_restore(struct heartbeats *heartbeats, char *error, size_t error_size)
{
        struct byte_buffer saved;
        char path[RAFT_PATH_MAX];
        int ret;

        snprintf(path, sizeof(path), "%s/heartbeats", heartbeats->options.config->data_dir);
        heartbeats->journal =
            heartbeats_journal_open(heartbeats->options.loop, heartbeats->options.log, path);
        ret = heartbeats_journal_read(heartbeats->journal, &saved);
        if (ret == 0 && saved.len > 0 && !has_known_version(&saved, path, error, error_size)) {
                free(saved.bytes);
                return -EPROTO;
        }
        if (ret == 0 && saved.len > 0)
                ret = heartbeats_make_table(heartbeats);
        if (ret == 0 && saved.len > 0) {
                restore_slots(heartbeats, &saved, path);
                // The port stays closed then, and old keys must not return with their checks.
                if (heartbeats->used_count == 0)
                        heartbeats_save_all(heartbeats);
        }
        free(saved.bytes);
        return ret < 0 ? file_access_explain(path, ret, error, error_size) : 0;
}
