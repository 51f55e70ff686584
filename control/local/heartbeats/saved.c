// Grants in the data directory. Changes are appended to a journal. A checkpoint replaces it, which
// bounds its size and brings the saved sequences up to date.

#include <errno.h>
#include <stdlib.h>

#include "control/base/bytes/memory.h"
#include "control/base/process/file_access.h"
#include "control/local/heartbeats/heartbeats_internal.h"
#include "control/local/heartbeats/record.h"

#define CHECKPOINT_TICKS (60000 / BEATS_TICK_MS)

static void write_slot(const struct beats *beats, uint32_t slot, struct byte_buffer *out)
{
        const struct beats_lease *lease = &beats->leases[slot];
        struct beats_record record = {.slot = slot, .port = beats->port};
        uint8_t members[LICTOR_BEAT_HOST_CHECKS][BEATS_MEMBER_SIZE];
        struct beat_view view;

        if (beats_is_leased(lease)) {
                beat_table_read(beats->table, slot, &view);
                for (uint32_t i = 0; i < view.spec.member_count; i++) {
                        const struct beat_member member = beat_table_member(beats->table, slot, i);

                        store_be32(members[i], member.slot);
                        store_be32(members[i] + 4, member.generation);
                }
                record.generation = view.spec.generation;
                record.sequence = view.spec.sequence;
                record.key = (struct pack_slice){view.spec.key, sizeof(view.spec.key)};
                record.name = pack_slice_of(
                    lease->host != NULL ? lease->host : local_entry_check(lease->check)->check.id);
                record.members.bytes = members[0];
                record.members.length = view.spec.member_count * BEATS_MEMBER_SIZE;
                record.ttl_ms = view.spec.ttl_ms;
                record.list_hash = lease->list_hash;
        }
        beats_record_write(out, &record);
}

void beats_save_slot(struct beats *beats, uint32_t slot)
{
        // Opening the port saves all slots.
        if (beats->journal == NULL || beats->sockets == NULL)
                return;
        beats->record_count++;
        write_slot(beats, slot, beats_journal_tail(beats->journal));
        if (slot < beats->checkpoint_slot)
                write_slot(beats, slot, &beats->checkpoint);
}

static void begin_checkpoint(struct beats *beats)
{
        beats->checkpoint.len = 0;
        beats_header_write(&beats->checkpoint);
        beats->checkpoint_slot = 1;
}

static void continue_checkpoint(struct beats *beats, uint32_t budget)
{
        for (; beats->checkpoint_slot < beats->lease_count; beats->checkpoint_slot++) {
                if (budget-- == 0)
                        return;
                if (beats_is_leased(&beats->leases[beats->checkpoint_slot]))
                        write_slot(beats, beats->checkpoint_slot, &beats->checkpoint);
        }
        beats->checkpoint_slot = 0;
        beats_journal_replace(beats->journal, &beats->checkpoint);
}

void beats_save_all(struct beats *beats)
{
        if (beats->journal == NULL)
                return;
        begin_checkpoint(beats);
        continue_checkpoint(beats, BEAT_SLOT_LIMIT);
}

static void begin_checkpoint_if_changed(struct beats *beats)
{
        struct beat_counters counters;
        uint64_t changes;

        beat_table_counters(beats->table, &counters);
        changes = counters.datagrams[BEAT_ACCEPTED] + beats->record_count;
        if (changes != beats->checkpoint_changes)
                begin_checkpoint(beats);
        beats->checkpoint_changes = changes;
}

void beats_save_tick(struct beats *beats)
{
        if (beats->journal == NULL)
                return;
        if (beats->checkpoint_slot != 0)
                continue_checkpoint(beats, BEATS_SLICE);
        else if (beats->tick_count % CHECKPOINT_TICKS == 0)
                begin_checkpoint_if_changed(beats);
        if (beats->tick_count % BEATS_FLUSH_TICKS == 0)
                beats_journal_flush(beats->journal);
}

static int restore_slot(struct beats *beats, const struct beats_record *record)
{
        struct beat_spec spec = {.generation = record->generation,
                                 .sequence = record->sequence,
                                 .ttl_ms = record->ttl_ms,
                                 .member_count = record->members.length / BEATS_MEMBER_SIZE};
        char *name = strndup((const char *)record->name.bytes, record->name.length);
        int ret;

        if (name == NULL)
                return -ENOMEM;
        memcpy(spec.key, record->key.bytes, sizeof(spec.key));
        ret = spec.member_count > 0
                  ? beats_lease_host(beats, record->slot, name, record->list_hash, &spec)
                  : beats_lease_check(beats, record->slot, name, spec);
        for (uint32_t i = 0; ret == 0 && i < spec.member_count; i++) {
                const uint8_t *at = record->members.bytes + (size_t)i * BEATS_MEMBER_SIZE;

                beat_table_set_member(beats->table, record->slot, i,
                                      (struct beat_member){load_be32(at), load_be32(at + 4)});
        }
        free(name);
        return ret;
}

static void restore_slots(struct beats *beats, const struct byte_buffer *saved, const char *path)
{
        struct msgpack_reader reader = {.at = saved->bytes + BEATS_HEADER_SIZE,
                                        .end = saved->bytes + saved->len};
        const uint8_t **latest = memory_get_zeroed(BEAT_SLOT_LIMIT, sizeof(*latest));
        struct beats_record record;

        while (reader.at < reader.end) {
                const uint8_t *start = reader.at;

                if (beats_record_read(&reader, &record) < 0) {
                        log_warn(beats->options.log, "agent",
                                 "Ignoring torn or damaged heartbeat keys: file=%s from_byte=%td",
                                 path, start - saved->bytes);
                        break;
                }
                latest[record.slot] = record.generation != 0 ? start : NULL;
                beats->port = record.port;
                beats_reach_slot(beats, record.slot);
        }
        for (uint32_t slot = 1; slot < beats->lease_count; slot++) {
                reader.at = latest[slot];
                // A check may have left the configuration while the agent was down.
                if (reader.at == NULL || beats_record_read(&reader, &record) < 0 ||
                    restore_slot(beats, &record) < 0)
                        beats_free_slot(beats, slot);
        }
        beats->wants_review = true;
        free(latest);
}

static bool has_known_version(const struct byte_buffer *saved, const char *path, char *error,
                              size_t error_size)
{
        const uint32_t version = beats_header_version(saved);

        if (version == 0)
                snprintf(error, error_size,
                         "%s is no file of heartbeat keys; remove it to revoke all grants", path);
        else if (version > BEATS_FILE_VERSION)
                snprintf(error, error_size,
                         "%s has format version %u, and this release reads up to %u; run a newer "
                         "release, or remove the file to revoke all grants",
                         path, version, BEATS_FILE_VERSION);
        return version != 0 && version <= BEATS_FILE_VERSION;
}

int beats_restore(struct beats *beats, char *error, size_t error_size)
{
        struct byte_buffer saved;
        char path[RAFT_PATH_MAX];
        int ret;

        snprintf(path, sizeof(path), "%s/heartbeats", beats->options.config->data_dir);
        beats->journal = beats_journal_open(beats->options.loop, beats->options.log, path);
        ret = beats_journal_read(beats->journal, &saved);
        if (ret == 0 && saved.len > 0 && !has_known_version(&saved, path, error, error_size)) {
                free(saved.bytes);
                return -EPROTO;
        }
        if (ret == 0 && saved.len > 0)
                ret = beats_make_table(beats);
        if (ret == 0 && saved.len > 0) {
                restore_slots(beats, &saved, path);
                // The port stays closed then, and old keys must not return with their checks.
                if (beats->used_count == 0)
                        beats_save_all(beats);
        }
        free(saved.bytes);
        return ret < 0 ? access_explain(path, ret, error, error_size) : 0;
}
