#include "dataplane/packet/trunk.h"

#include "dataplane/packet/frame_internal.h"

void trunk_add(struct trunk *trunk, const struct frame_host *host)
{
        struct frame_host *added = &trunk->hosts[trunk->count++];

        *added = *host;
        added->trunk = trunk;
        added->is_confined = !trunk->ignores_tags;
        if (host->ipv4_count + host->ipv6_count > 0)
                trunk->places[host->vlan] = (uint8_t)trunk->count;
}

bool trunk_classify_plain(const struct trunk *trunk, const uint8_t *data, uint16_t length,
                          uint16_t capacity, struct frame_checksums checksums,
                          struct frame_info *info)
{
        const unsigned place = trunk->places[trunk_vlan_of(data, length)];
        const struct frame_host *host;

        if (place == 0)
                return false;
        host = &trunk->hosts[place - 1];
        if (trunk_is_tagged(data, length))
                return length <= host->mtu + ETHER_LENGTH + VLAN_LENGTH &&
                       frame_classify_tagged(host, host->dns_port, data, length, capacity,
                                             checksums, info);
        return length <= host->mtu + ETHER_LENGTH &&
               frame_classify_plain(host, host->dns_port, data, length, capacity, checksums, info);
}

static int count_tags(const uint8_t *data, uint16_t length)
{
        int tags = 0;

        while (tags < VLAN_TAGS_MAX && length >= ETHER_LENGTH + tags * VLAN_LENGTH &&
               frame_is_tag(load_be16(&data[ETHER_TYPE + tags * VLAN_LENGTH])))
                tags++;
        return tags;
}

const struct frame_host *trunk_admit(const struct trunk *trunk, const uint8_t *data,
                                     uint16_t length, enum frame_verdict *reason)
{
        const int tags = count_tags(data, length), l2_length = ETHER_LENGTH + tags * VLAN_LENGTH;
        const bool is_strict = !trunk->ignores_tags;
        const unsigned place = is_strict ? trunk->places[trunk_vlan_of(data, length)] : 1;

        if (length < l2_length)
                *reason = FRAME_DROP_SHORT;
        else if (!frame_mac_equal(data, trunk->hosts[0].mac) && !frame_mac_is_group(data))
                *reason = FRAME_DROP_NOT_FOR_US;
        else if (is_strict && tags > 1)
                *reason = FRAME_DROP_DOUBLE_TAG;
        // The number in a service tag (802.1ad) is not that of a customer's VLAN.
        else if (place == 0 || (is_strict && tags == 1 && !trunk_is_tagged(data, length)))
                *reason = FRAME_DROP_UNKNOWN_VLAN;
        else if (length - l2_length > trunk->hosts[place - 1].mtu)
                *reason = FRAME_DROP_OVERSIZED;
        else
                return &trunk->hosts[place - 1];
        return NULL;
}

uint16_t trunk_push_tag(uint8_t *frame, uint16_t length, uint16_t vlan)
{
        uint8_t *tag = frame + TRUNK_TAG_OFFSET;

        if (vlan == 0)
                return length;
        memmove(tag + TRUNK_TAG_LENGTH, tag, length - TRUNK_TAG_OFFSET);
        store_be16(tag, TRUNK_TAG_TYPE);
        store_be16(tag + 2, vlan);
        return (uint16_t)(length + TRUNK_TAG_LENGTH);
}
