#include "dataplane/dns/dns_answer.h"

#include <string.h>

// A record is at least a two-byte owner and ten fixed bytes.
#define SMALLEST_RECORD DNS_RECORD_DATA

#define BLOCKS_MAX DNS_CHOICE_WINDOW

// The blocks drawn for one answer, and where their records went.
struct drawn {
        const struct dns_block *block;
        uint32_t at;
};

// The groups whose glue is written: a hash set with open addressing, at most half full.
struct groups {
        bool shared;
        uint32_t mask;
        uint32_t slots[2 * BLOCKS_MAX]; // group + 1; 0 is free
};

static void groups_init(struct groups *groups, const struct dns_payload *payload, uint32_t count)
{
        uint32_t size = 2;

        groups->shared = (payload->flags & DNS_PAYLOAD_SHARED_GLUE) != 0;
        if (!groups->shared)
                return;
        while (size < 2 * count)
                size *= 2;
        groups->mask = size - 1;
        memset(groups->slots, 0, size * sizeof(groups->slots[0]));
}

// Add a group. Returns whether it is new.
static bool groups_add(struct groups *groups, uint32_t group)
{
        uint32_t slot;

        if (!groups->shared)
                return true;
        for (slot = group & groups->mask; groups->slots[slot] != 0;
             slot = (slot + 1) & groups->mask)
                if (groups->slots[slot] == group + 1)
                        return false;
        groups->slots[slot] = group + 1;
        return true;
}

static const uint8_t *first_glue(const struct dns_block *block)
{
        return dns_block_wire(block) + block->record_length + block->node_length;
}

// Whether a block's target is a name of ours that goes under the alternative domain.
static bool moves_target(const struct dns_reply *reply, const struct dns_block *block)
{
        return reply->query->alt_domain && block->target != 0 && block->flags == 0;
}

static uint32_t owner_length(const struct dns_reply *reply, const struct dns_block *block,
                             enum dns_glue_owner owner)
{
        const uint32_t target = (uint32_t)block->record_length - block->target;

        if (owner == DNS_GLUE_NODE)
                return dns_reply_name_size(reply, block->node_length);
        return moves_target(reply, block) ? dns_reply_name_size(reply, target) : target;
}

// The number of glue records to emit: all, or when lean only the address, which is first.
static unsigned glue_count(const struct dns_block *block, bool lean)
{
        return lean ? block->address_length != 0 : block->glue_count;
}

// Upper bound of the room a block's glue needs when it ends before @end.
static uint32_t glue_size(const struct dns_reply *reply, const struct dns_block *block,
                          uint32_t end, bool lean)
{
        const unsigned count = glue_count(block, lean);
        const uint8_t *glue = first_glue(block);
        uint32_t size = 0;

        if (count == 0)
                return 0;
        // The address is owned by the target, which lies before the end.
        if (lean && !reply->full_owners && end < DNS_POINTER_REACH)
                return block->address_length;
        if (!lean && !reply->full_owners &&
            (block->node_length == 0 || !reply->query->alt_domain) &&
            end + block->glue_length < DNS_POINTER_REACH)
                return block->glue_length;
        for (unsigned i = 0; i < count; i++) {
                uint32_t length = dns_glue_length(glue);

                size += length - 2 + owner_length(reply, block, dns_glue_owner(glue));
                glue += length;
        }
        return size;
}

// Emit a record's glue, as far as it fits.
static void emit_glue(struct dns_reply *reply, const struct dns_block *block, uint32_t target_at,
                      bool lean)
{
        const unsigned count = glue_count(block, lean);
        const uint8_t *wire = dns_block_wire(block), *glue = first_glue(block);
        uint32_t node_at = UINT32_MAX;

        for (unsigned i = 0; i < count; i++, glue += dns_glue_length(glue)) {
                bool of_node = dns_glue_owner(glue) == DNS_GLUE_NODE;
                uint32_t length = dns_glue_length(glue);
                uint32_t owner_at = of_node ? node_at : target_at;
                bool pointer = !reply->full_owners && owner_at < DNS_POINTER_REACH;
                uint32_t owner = pointer ? 2 : owner_length(reply, block, dns_glue_owner(glue));

                if (dns_reply_room(reply) < length - 2 + owner)
                        return;
                if (of_node && !pointer)
                        node_at = reply->at;
                if (pointer) {
                        uint32_t at = reply->at;

                        dns_reply_copy(reply, glue, length);
                        store_be16(reply->data + at, (uint16_t)(DNS_POINTER | owner_at));
                } else {
                        if (of_node)
                                dns_reply_name(reply, reply->data + reply->at,
                                               wire + block->record_length, block->node_length);
                        else
                                memcpy(reply->data + reply->at, reply->data + target_at, owner);
                        memcpy(reply->data + reply->at + owner, glue + 2, length - 2);
                        reply->at += owner + length - 2;
                }
                reply->counts[DNS_ADDITIONAL]++;
        }
}

static uint32_t block_size(const struct dns_reply *reply, const struct dns_block *block,
                           enum dns_block_owner owner)
{
        const uint32_t length = block->target + owner_length(reply, block, DNS_GLUE_TARGET);

        if (owner == DNS_OWNER_QUESTION)
                return dns_reply_size(reply, length);
        return dns_reply_domain_owner_size(reply) + length - 2;
}

// Emit a block's record. Returns the offset of its target name.
static uint32_t emit_block(struct dns_reply *reply, enum dns_section section,
                           enum dns_block_owner owner, const struct dns_block *block)
{
        const uint8_t *wire = dns_block_wire(block);
        const uint32_t kept = moves_target(reply, block) ? block->target : block->record_length;
        uint32_t at;

        if (owner == DNS_OWNER_QUESTION) {
                at = dns_reply_emit(reply, section, wire, kept);
        } else {
                at = reply->at + dns_reply_domain_owner(reply) - 2;
                memcpy(reply->data + at + 2, wire + 2, kept - 2);
                reply->at = at + kept;
                reply->counts[section]++;
        }
        if (kept < block->record_length) {
                reply->at += dns_reply_name(reply, reply->data + reply->at, wire + kept,
                                            block->record_length - kept);
                store_be16(reply->data + at + DNS_RECORD_DATA - 2,
                           (uint16_t)(reply->at - at - DNS_RECORD_DATA));
        }
        return at + block->target;
}

static void emit_aside(struct dns_reply *reply, const struct dns_payload *payload,
                       const struct dns_block *block, uint32_t target_at, bool lean)
{
        if ((block->flags & DNS_BLOCK_ALIAS) != 0) {
                struct dns_alias alias =
                    dns_alias_begin(reply, payload, DNS_ADDITIONAL,
                                    load_be32(dns_block_wire(block) + DNS_RECORD_TTL));

                dns_alias_follow(reply, &alias, target_at);
        }
        if (block->glue_count > 0)
                emit_glue(reply, block, target_at, lean);
}

// Emit the records of drawn blocks while these and all their glue fit. Returns how many.
static uint32_t emit_drawn(struct dns_reply *reply, const struct dns_payload *payload,
                           enum dns_section section, enum dns_block_owner owner, uint32_t count,
                           const uint32_t picks[], bool lean, struct drawn drawn[])
{
        uint32_t aside = 0;
        struct groups groups;

        groups_init(&groups, payload, count);
        for (uint32_t i = 0; i < count; i++) {
                const struct dns_block *block = dns_payload_block(payload, picks[i]);
                uint32_t size = block_size(reply, block, owner);
                bool new_group = groups_add(&groups, block->group);
                uint32_t glue =
                    new_group ? glue_size(reply, block, reply->at + size + aside, lean) : 0;
                // The first record goes without its glue rather than not at all.
                uint32_t needed = i == 0 ? size : size + aside + glue;

                if (dns_reply_room(reply) < needed)
                        return i;
                drawn[i].at = emit_block(reply, section, owner, block);
                drawn[i].block = new_group ? block : NULL;
                aside += glue;
        }
        return count;
}

static uint32_t reply_many(struct dns_reply *reply, const struct dns_payload *payload,
                           enum dns_section section, enum dns_block_owner owner, uint32_t count)
{
        const uint32_t at = reply->at, domain_at = reply->domain_at;
        const uint16_t before = reply->counts[section];
        struct drawn drawn[BLOCKS_MAX];
        uint32_t picks[BLOCKS_MAX];
        uint32_t emitted;
        bool lean = false;

        dns_choose_blocks(reply->env, payload, count, picks);
        emitted = emit_drawn(reply, payload, section, owner, count, picks, lean, drawn);
        // Not all records fit: leave out the metadata beside them and emit them again.
        if (emitted < count && (payload->flags & DNS_PAYLOAD_META_GLUE) != 0) {
                lean = true;
                reply->at = at;
                reply->domain_at = domain_at;
                reply->counts[section] = before;
                emitted = emit_drawn(reply, payload, section, owner, count, picks, lean, drawn);
        }
        for (uint32_t i = 0; i < emitted; i++)
                if (drawn[i].block != NULL)
                        emit_aside(reply, payload, drawn[i].block, drawn[i].at, lean);
        return emitted;
}

static inline uint32_t reply_one(struct dns_reply *reply, const struct dns_payload *payload,
                                 enum dns_section section, enum dns_block_owner owner)
{
        const struct dns_block *block = dns_payload_block(payload, 0);

        if (dns_reply_room(reply) < block_size(reply, block, owner))
                return 0;
        emit_aside(reply, payload, block, emit_block(reply, section, owner, block), false);
        return 1;
}

void dns_reply_blocks(struct dns_reply *reply, const struct dns_payload *payload,
                      enum dns_section section, enum dns_block_owner owner, uint32_t max)
{
        const uint32_t total = dns_payload_lists(payload)->block_count;
        uint32_t wanted = dns_subset_size(reply->env, total < max ? total : max);
        uint32_t count = wanted, fitting, emitted;

        if (section == DNS_ANSWER && count > reply->answer_max - reply->counts[DNS_ANSWER])
                count = reply->answer_max - reply->counts[DNS_ANSWER];
        if (count == 1 && total == 1) {
                emitted = reply_one(reply, payload, section, owner);
        } else {
                fitting = dns_reply_room(reply) / dns_reply_size(reply, SMALLEST_RECORD);
                if (count > fitting)
                        count = fitting;
                if (count > BLOCKS_MAX)
                        count = BLOCKS_MAX;
                emitted = count == 0 ? 0 : reply_many(reply, payload, section, owner, count);
        }
        if (section == DNS_ANSWER && emitted < wanted)
                reply->truncated = true;
}
