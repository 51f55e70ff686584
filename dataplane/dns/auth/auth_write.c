// RRsets into an answer, and the additional records that they lead to.

#include "dataplane/dns/auth/auth_internal.h"

#define RECORD_FIELDS         10u // type, class, TTL, length
#define CATALOG_ADDRESSES_MAX 32u

static inline bool put(struct dns_reply *reply, const uint8_t *bytes, size_t length)
{
        if (dns_reply_room(reply) < length)
                return false;
        memcpy(reply->data + reply->at, bytes, length);
        reply->at += (uint32_t)length;
        return true;
}

static inline bool put_pointer(struct dns_reply *reply, uint32_t at)
{
        uint8_t pointer[2];

        store_be16(pointer, (uint16_t)(DNS_POINTER | at));
        return put(reply, pointer, sizeof(pointer));
}

// Compresses the zone's name, which is most of a name in these zones.
static bool put_name(struct auth_reply *r, const uint8_t *name)
{
        struct dns_reply *reply = &r->reply;
        const int below = reply->full_owners ? -1 : auth_name_below(name, &r->zone->apex);

        if (below < 0)
                return put(reply, name, auth_name_length(name));
        return put(reply, name, (size_t)below) &&
               put_pointer(reply,
                           DNS_HEADER_LENGTH + reply->query->name_length - r->zone->apex.length);
}

static inline bool put_owner(struct auth_reply *r, struct auth_owner *owner)
{
        if (owner->at != 0 && owner->at < DNS_POINTER_REACH && !r->reply.full_owners)
                return put_pointer(&r->reply, owner->at);
        owner->at = r->reply.at;
        return put_name(r, owner->name);
}

// Note the name from @offset to the end of record data that is about to be written.
static void note_target(struct auth_reply *r, const uint8_t *data, size_t data_length,
                        unsigned offset, uint16_t type)
{
        const uint8_t *name = data + offset;
        const uint16_t length = (uint16_t)(data_length - offset);

        if (*name == 0 || r->target_count == AUTH_TARGETS_MAX)
                return;
        for (const struct auth_target *t = r->targets; t < r->targets + r->target_count; t++)
                if (t->length == length && t->type == type &&
                    memcmp(t->owner.name, name, length) == 0)
                        return;
        r->targets[r->target_count++] =
            (struct auth_target){{name, r->reply.at + offset}, length, type};
}

// RFC 3958: the flag says what the replacement is asked for. returns  that type, or 0.
static uint16_t replacement_type(const uint8_t *data)
{
        const uint8_t *flags = data + 4;

        if (flags[0] == 0)
                return DNS_TYPE_NAPTR;
        if ((flags[1] | 0x20) == 's')
                return DNS_TYPE_SRV;
        return (flags[1] | 0x20) == 'a' ? DNS_TYPE_A : 0;
}

static void note_replacement(struct auth_reply *r, const uint8_t *data, size_t length)
{
        const uint16_t type = replacement_type(data);
        unsigned at = 4;

        if (type == 0)
                return;
        for (unsigned texts = 0; texts < 3; texts++)
                at += data[at] + 1u;
        note_target(r, data, length, at, type);
}

bool auth_rrset_is_verbatim(const struct auth_rrset *rrset)
{
        if (rrset->type != DNS_TYPE_NAPTR)
                return rrset->count == 1 &&
                       (rrset->type == DNS_TYPE_A || rrset->type == DNS_TYPE_AAAA ||
                        rrset->type == DNS_TYPE_TXT);
        for (unsigned i = 0; i < rrset->count; i++)
                if (replacement_type(auth_rrset_data(rrset, i)) != 0)
                        return false;
        return true;
}

// Only names in the types of RFC 1035 may be compressed (RFC 3597 section 4).
static bool put_data(struct auth_reply *r, uint16_t type, const uint8_t *data, size_t length)
{
        switch (type) {
        case DNS_TYPE_NS:
                note_target(r, data, length, 0, DNS_TYPE_A);
                return put_name(r, data);
        case DNS_TYPE_CNAME:
        case DNS_TYPE_PTR:
                return put_name(r, data);
        case DNS_TYPE_MX:
                note_target(r, data, length, 2, DNS_TYPE_A);
                return put(&r->reply, data, 2) && put_name(r, data + 2);
        case DNS_TYPE_SOA:
                return put_name(r, data) && put_name(r, data + auth_name_length(data)) &&
                       put(&r->reply, data + length - 20, 20);
        case DNS_TYPE_SRV:
                note_target(r, data, length, 6, DNS_TYPE_A);
                break;
        case DNS_TYPE_NAPTR:
                note_replacement(r, data, length);
                break;
        default:
                break;
        }
        return put(&r->reply, data, length);
}

static bool put_record(struct auth_reply *r, struct auth_owner *owner,
                       const struct auth_record *record)
{
        struct dns_reply *reply = &r->reply;
        uint8_t *fields;

        if (!put_owner(r, owner) || dns_reply_room(reply) < RECORD_FIELDS)
                return false;
        fields = reply->data + reply->at;
        reply->at += RECORD_FIELDS;
        if (!put_data(r, record->type, record->data, record->length))
                return false;
        store_be16(fields, record->type);
        store_be16(fields + 2, DNS_CLASS_IN);
        store_be32(fields + 4, record->ttl_s);
        store_be16(fields + 8, (uint16_t)(reply->data + reply->at - fields - RECORD_FIELDS));
        return true;
}

__attribute__((flatten)) bool auth_write_rrset(struct auth_reply *r, enum dns_section section,
                                               struct auth_owner owner,
                                               const struct auth_rrset *rrset, uint32_t ttl_s)
{
        struct dns_reply *reply = &r->reply;
        const uint32_t start = reply->at, target_count = r->target_count;
        unsigned i = 0;

        // NAPTR records stay sorted, so that the best get their additional records first.
        if (rrset->count > 1 && rrset->type != DNS_TYPE_NAPTR)
                i = dns_random_below(reply->env->random, rrset->count);
        for (unsigned left = rrset->count; left > 0; left--) {
                const struct auth_record record = {auth_rrset_data(rrset, i), ttl_s,
                                                   (uint16_t)(rrset->at[i + 1] - rrset->at[i]),
                                                   rrset->type};

                if (!put_record(r, &owner, &record)) {
                        reply->at = start;
                        r->target_count = target_count;
                        return false;
                }
                i = i + 1 < rrset->count ? i + 1 : 0;
        }
        reply->counts[section] = (uint16_t)(reply->counts[section] + rrset->count);
        return true;
}

// The question is not for a service, so its client has no subset yet.
static struct dns_env with_subset(struct dns_env env)
{
        const bool is_anybody = (env.client.address.high | env.client.address.low) == 0;

        if (env.policy != NULL && !is_anybody)
                env.client.subset = env.policy->views[env.client.view].subset;
        return env;
}

void auth_write_catalog(struct auth_reply *r, enum dns_section section, struct auth_owner owner,
                        uint16_t type)
{
        struct dns_reply *reply = &r->reply;
        const struct dns_env env = with_subset(*reply->env);
        const struct svc_entry *entry = auth_catalog_entry(&env, owner.name);
        const struct dns_addresses addresses =
            entry != NULL ? dns_select_addresses(dns_payload_of(entry), type)
                          : (struct dns_addresses){0};
        const uint32_t limits[] = {CATALOG_ADDRESSES_MAX, env.zone->a_record_limit,
                                   reply->answer_max};
        uint32_t count = dns_subset_size(&env, addresses.a_count + addresses.aaaa_count);
        uint32_t picks[CATALOG_ADDRESSES_MAX], length;

        for (size_t i = 0; i < ARRAY_LEN(limits); i++)
                count = count < limits[i] ? count : limits[i];
        if (count > 0)
                dns_choose_addresses(&env, &addresses, count, picks);
        for (uint32_t i = 0; i < count; i++) {
                const uint8_t *record = dns_address_record(&addresses, picks[i], &length);
                const uint32_t start = reply->at;

                if (!put_owner(r, &owner) || !put(reply, record + 2, length - 2)) {
                        reply->at = start;
                        return;
                }
                reply->counts[section]++;
        }
}

// returns  false when there are records, but no room.
static bool add_rrset(struct auth_reply *r, struct auth_owner owner, const struct svc_entry *node,
                      uint16_t type)
{
        const struct auth_rrset *rrset = auth_rrset_of(node, type);

        return rrset == NULL || auth_write_rrset(r, DNS_ADDITIONAL, owner, rrset, rrset->ttl_s);
}

static bool add_target(struct auth_reply *r, const struct auth_target *target, bool for_glue)
{
        struct dns_reply *reply = &r->reply;
        const uint16_t count = reply->counts[DNS_ADDITIONAL];
        const uint32_t start = reply->at;
        struct auth_search search;
        struct auth_match match;
        struct auth_name name;

        auth_name_split(&name, target->owner.name);
        search = auth_search_target(reply->env, &name, target->type, r->zone);
        if (search.zone == NULL) {
                if (target->type == DNS_TYPE_A) {
                        auth_write_catalog(r, DNS_ADDITIONAL, target->owner, DNS_TYPE_A);
                        auth_write_catalog(r, DNS_ADDITIONAL, target->owner, DNS_TYPE_AAAA);
                }
                return true;
        }
        search.for_glue = for_glue;
        match = auth_find(&search, &name);
        if (match.cut != NULL || (add_rrset(r, target->owner, match.node, target->type) &&
                                  (target->type != DNS_TYPE_A ||
                                   add_rrset(r, target->owner, match.node, DNS_TYPE_AAAA))))
                return true;
        // Both families or neither: a client that finds one does not ask for the other.
        reply->at = start;
        reply->counts[DNS_ADDITIONAL] = count;
        return false;
}

bool auth_write_additional(struct auth_reply *r, bool for_glue)
{
        for (unsigned i = 0; i < r->target_count; i++)
                if (!add_target(r, &r->targets[i], for_glue))
                        return false;
        return true;
}
