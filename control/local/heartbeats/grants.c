// Requests for grants, and their answers.

#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/random.h>

#include "control/base/bytes/memory.h"
#include "control/base/text/duration.h"
#include "control/local/heartbeats/heartbeats_internal.h"

#define HOST_NAME_BYTES_MAX 128u

struct request {
        heartbeats_done_fn done;
        void *arg;
        struct local_result result;
        json_t *grant;
        unsigned missing_count; // of a host's checks
};

static struct request *begin(heartbeats_done_fn done, void *arg)
{
        struct request *request = memory_get(sizeof(*request));

        *request = (struct request){.done = done, .arg = arg, .result.status = 200};
        return request;
}

__attribute__((format(printf, 3, 4))) static void refuse(struct request *request, unsigned status,
                                                         const char *format, ...)
{
        va_list arguments;

        request->result.status = status;
        va_start(arguments, format);
        vsnprintf(request->result.text, sizeof(request->result.text), format, arguments);
        va_end(arguments);
}

static bool is_refused(const struct request *request)
{
        return request->result.status != 200;
}

static void on_saved(void *arg, int error)
{
        struct request *request = arg;

        if (error < 0)
                refuse(request, 500, "cannot save heartbeat keys: %s", strerror(-error));
        request->done(request->arg, &request->result, is_refused(request) ? NULL : request->grant);
        json_decref(request->grant);
        free(request);
}

static json_t *describe(const struct heartbeats *heartbeats, uint32_t slot, unsigned missing_count)
{
        const uint64_t next = beat_table_next_sequence(heartbeats->table, slot, beat_time_now());
        char key[2 * LICTOR_BEAT_KEY_SIZE + 1], ttl[DURATION_TEXT_MAX];
        json_t *addresses = heartbeats_addresses(heartbeats);
        struct beat_view view;

        beat_table_read(heartbeats->table, slot, &view);
        for (size_t i = 0; i < LICTOR_BEAT_KEY_SIZE; i++)
                snprintf(key + 2 * i, 3, "%02x", view.spec.key[i]);
        duration_format((int64_t)view.spec.ttl_ms * 1000000, ttl);
        return json_pack("{sI sI ss sI sI ss sO si so si}", "Slot", (json_int_t)slot, "Generation",
                         (json_int_t)view.spec.generation, "Key", key, "Sequence", (json_int_t)next,
                         "Accepted", (json_int_t)view.spec.sequence, "TTL", ttl, "Address",
                         json_array_get(addresses, 0), "Port", (int)heartbeats->port, "Addresses",
                         addresses, "Missing", (int)missing_count);
}

// @slot  whose grant is the answer, or 0.
static void finish(struct heartbeats *heartbeats, struct request *take_request, uint32_t slot)
{
        if (slot != 0) {
                take_request->grant = describe(heartbeats, slot, take_request->missing_count);
                if (take_request->grant == NULL)
                        refuse(take_request, 500, "out of memory");
        }
        if (heartbeats->journal == NULL || is_refused(take_request))
                on_saved(take_request, 0);
        else
                heartbeats_journal_wait(heartbeats->journal, on_saved, take_request);
}

static void require_ttl(const struct heartbeats *heartbeats, struct request *request,
                        const char *id)
{
        const struct local_check *check = local_check(heartbeats->options.local, id);

        if (check == NULL)
                refuse(request, 404, "Unknown check ID \"%.120s\"", id);
        else if (check->ttl_ns <= 0)
                refuse(request, 400, "CheckID \"%.120s\" does not have associated TTL", id);
}

static bool has_ttl(const struct heartbeats *heartbeats, const char *id)
{
        const struct local_check *check = local_check(heartbeats->options.local, id);

        return check != NULL && check->ttl_ns > 0;
}

// Saved grants are not loaded while heartbeats are off, so they cannot be revoked either.
static void require_enabled(const struct heartbeats *heartbeats, struct request *request)
{
        if (heartbeats->options.config->ports.beat < 0)
                refuse(request, 403, "Heartbeats are disabled by ports.beat");
}

// returns  whether the request may go on.
static bool open_port(struct heartbeats *heartbeats, struct request *request)
{
        struct local_result *result = &request->result;

        require_enabled(heartbeats, request);
        if (!is_refused(request) &&
            heartbeats_listen(heartbeats, result->text, sizeof(result->text)) < 0)
                result->status = 500;
        return !is_refused(request);
}

// Leases a slot with a new key, to a host if the spec has members. returns  0 after a refusal.
static uint32_t lease(struct heartbeats *heartbeats, struct request *request, const char *name,
                      uint64_t list_hash, struct beat_spec spec)
{
        const uint32_t slot = heartbeats_take_slot(heartbeats);
        uint8_t random[sizeof(spec.key) + sizeof(spec.generation)];
        int ret = -EAGAIN;

        if (slot == 0) {
                refuse(request, 503, "All %u heartbeat slots are in use", BEAT_SLOT_LIMIT - 1);
                return 0;
        }
        if (getrandom(random, sizeof(random), GRND_NONBLOCK) == (ssize_t)sizeof(random)) {
                memcpy(spec.key, random, sizeof(spec.key));
                spec.generation = load_be32(random + sizeof(spec.key)) % INT32_MAX + 1;
                ret = spec.member_count > 0
                          ? heartbeats_lease_host(heartbeats, slot, name, list_hash, &spec)
                          : heartbeats_lease_check(heartbeats, slot, name, spec);
        }
        if (ret == 0)
                return slot;
        heartbeats_free_slot(heartbeats, slot);
        refuse(request, 500, "cannot grant a heartbeat slot: %s", strerror(-ret));
        return 0;
}

static uint32_t enrol_check(struct heartbeats *heartbeats, struct request *request, const char *id)
{
        uint32_t slot;

        if (local_delegated_slot(heartbeats->options.local, id, &slot))
                return slot;
        slot = lease(heartbeats, request, id, 0, (struct beat_spec){0});
        if (slot != 0)
                heartbeats_save_slot(heartbeats, slot);
        return slot;
}

void heartbeats_grant_check(struct heartbeats *heartbeats, const char *check_id,
                            heartbeats_done_fn done, void *arg)
{
        struct request *request = begin(done, arg);

        require_ttl(heartbeats, request, check_id);
        finish(heartbeats, request,
               open_port(heartbeats, request) ? enrol_check(heartbeats, request, check_id) : 0);
}

static const char *id_at(const json_t *ids, size_t i)
{
        const char *id = json_string_value(json_array_get(ids, i));

        return id != NULL ? id : "";
}

static uint64_t hash_list(const json_t *ids)
{
        uint8_t chain[LICTOR_SIPHASH_KEY_SIZE] = {0};

        for (size_t i = 0; i < json_array_size(ids); i++)
                lictor_siphash128(chain, id_at(ids, i), strlen(id_at(ids, i)), chain);
        return lictor_load_le64(chain);
}

static uint32_t find_host(const struct heartbeats *heartbeats, const char *name)
{
        return (uint32_t)json_integer_value(json_object_get(heartbeats->hosts, name));
}

// Under an unchanged list, checks may have been registered anew or have got other TTLs.
static void update_host(struct heartbeats *heartbeats, uint32_t slot,
                        const struct beat_member members[], const struct beat_spec *spec)
{
        struct beat_view view;
        bool is_changed;

        beat_table_read(heartbeats->table, slot, &view);
        is_changed = view.spec.ttl_ms != spec->ttl_ms;
        if (is_changed)
                beat_table_set_ttl(heartbeats->table, slot, spec->ttl_ms);
        for (uint32_t i = 0; i < spec->member_count && i < view.spec.member_count; i++) {
                const struct beat_member old = beat_table_member(heartbeats->table, slot, i);

                if (old.slot == members[i].slot && old.generation == members[i].generation)
                        continue;
                beat_table_set_member(heartbeats->table, slot, i, members[i]);
                is_changed = true;
        }
        if (is_changed)
                heartbeats_save_slot(heartbeats, slot);
}

static uint32_t enrol_host(struct heartbeats *heartbeats, struct request *request, const char *name,
                           const json_t *ids)
{
        struct beat_spec spec = {.ttl_ms = UINT32_MAX,
                                 .member_count = (uint32_t)json_array_size(ids)};
        struct beat_member members[LICTOR_BEAT_HOST_CHECKS] = {0};
        const uint64_t list_hash = hash_list(ids);
        uint32_t slot = find_host(heartbeats, name);

        for (uint32_t i = 0; i < spec.member_count; i++) {
                struct beat_view view;

                if (!has_ttl(heartbeats, id_at(ids, i)))
                        continue;
                members[i].slot = enrol_check(heartbeats, request, id_at(ids, i));
                if (members[i].slot == 0)
                        return 0;
                beat_table_read(heartbeats->table, members[i].slot, &view);
                members[i].generation = view.spec.generation;
                if (view.spec.ttl_ms < spec.ttl_ms)
                        spec.ttl_ms = view.spec.ttl_ms;
        }
        // Bitmaps that were made for the old list must not apply to the new one.
        if (slot != 0 && heartbeats->leases[slot].list_hash != list_hash) {
                heartbeats_end_lease(heartbeats, slot);
                slot = 0;
        }
        if (slot == 0)
                slot = lease(heartbeats, request, name, list_hash, spec);
        if (slot != 0)
                update_host(heartbeats, slot, members, &spec);
        return slot;
}

// A check at two positions could have two statuses.
static void require_distinct(struct request *request, const json_t *ids)
{
        json_t *seen = json_object();

        for (size_t i = 0; i < json_array_size(ids) && !is_refused(request); i++) {
                if (json_object_get(seen, id_at(ids, i)) != NULL)
                        refuse(request, 400, "Check \"%.120s\" is listed twice", id_at(ids, i));
                else if (json_object_set_nocheck(seen, id_at(ids, i), json_null()) < 0)
                        refuse(request, 500, "out of memory");
        }
        json_decref(seen);
}

// A new list must be complete. A grant is repeated as long as one of its checks is left.
static void require_members(const struct heartbeats *heartbeats, struct request *request,
                            const char *name, const json_t *ids)
{
        const uint32_t slot = find_host(heartbeats, name);
        const size_t count = json_array_size(ids);

        for (size_t i = 0; i < count; i++)
                request->missing_count += !has_ttl(heartbeats, id_at(ids, i));
        if (slot != 0 && heartbeats->leases[slot].list_hash == hash_list(ids) &&
            request->missing_count < count)
                return;
        for (size_t i = 0; i < count && !is_refused(request); i++)
                require_ttl(heartbeats, request, id_at(ids, i));
}

void heartbeats_grant_host(struct heartbeats *heartbeats, const char *name, const json_t *check_ids,
                           heartbeats_done_fn done, void *arg)
{
        const size_t count = json_array_size(check_ids);
        struct request *request = begin(done, arg);

        if (name[0] == '\0' || strlen(name) > HOST_NAME_BYTES_MAX)
                refuse(request, 400, "A host's name must have 1 to %u bytes", HOST_NAME_BYTES_MAX);
        else if (count == 0 || count > LICTOR_BEAT_HOST_CHECKS)
                refuse(request, 400, "Checks must list 1 to %u check IDs", LICTOR_BEAT_HOST_CHECKS);
        require_distinct(request, check_ids);
        if (!is_refused(request))
                require_members(heartbeats, request, name, check_ids);
        finish(heartbeats, request,
               open_port(heartbeats, request) ? enrol_host(heartbeats, request, name, check_ids)
                                              : 0);
}

static void finish_revocation(struct heartbeats *heartbeats, struct request *take_request)
{
        require_enabled(heartbeats, take_request);
        finish(heartbeats, take_request, 0);
}

void heartbeats_revoke_check(struct heartbeats *heartbeats, const char *check_id,
                             heartbeats_done_fn done, void *arg)
{
        uint32_t slot;

        if (local_delegated_slot(heartbeats->options.local, check_id, &slot)) {
                local_report_load(heartbeats->options.local, heartbeats->leases[slot].check, 0);
                local_reclaim_ttl(heartbeats->options.local, heartbeats->leases[slot].check);
                heartbeats_end_lease(heartbeats, slot);
        }
        finish_revocation(heartbeats, begin(done, arg));
}

void heartbeats_revoke_host(struct heartbeats *heartbeats, const char *name,
                            heartbeats_done_fn done, void *arg)
{
        const uint32_t slot = find_host(heartbeats, name);

        if (slot != 0)
                heartbeats_end_lease(heartbeats, slot);
        finish_revocation(heartbeats, begin(done, arg));
}
