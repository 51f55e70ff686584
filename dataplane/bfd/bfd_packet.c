#include "dataplane/bfd/bfd_packet.h"

#include "lictor/bytes.h"

enum {
        VERSION_DIAGNOSTIC_AT = 0,
        STATE_FLAGS_AT = 1,
        MULTIPLIER_AT = 2,
        LENGTH_AT = 3,
        MY_DISCRIMINATOR_AT = 4,
        YOUR_DISCRIMINATOR_AT = 8,
        DESIRED_TX_AT = 12,
        REQUIRED_RX_AT = 16,
        REQUIRED_ECHO_RX_AT = 20,
        AUTH_TYPE_AT = 24,
        AUTH_LENGTH_AT = 25,
        KEY_ID_AT = 26,
        RESERVED_AT = 27,
        SEQUENCE_AT = 28,
        DIGEST_AT = 32,

        VERSION = 1,
        VERSION_SHIFT = 5,
        DIAGNOSTIC_MASK = 0x1f,
        STATE_SHIFT = 6,
        FLAGS_MASK = 0x3f,
};

const char *bfd_verdict_name(enum bfd_verdict verdict)
{
        static const char *const names[BFD_VERDICT_COUNT] = {
            [BFD_ACCEPTED] = "accepted",
            [BFD_DROP_MALFORMED] = "malformed",
            [BFD_DROP_BAD_TTL] = "bad_ttl",
            [BFD_DROP_NO_SESSION] = "no_session",
            [BFD_DROP_BAD_DISCRIMINATOR] = "bad_discriminator",
            [BFD_DROP_BAD_AUTH] = "bad_auth",
            [BFD_DROP_BAD_SEQUENCE] = "bad_sequence",
            [BFD_DROP_OVERFLOW] = "overflow",
        };

        return (unsigned)verdict < ARRAY_LEN(names) ? names[verdict] : "unknown";
}

const char *bfd_state_name(enum bfd_state state)
{
        static const char *const names[] = {"admin_down", "down", "init", "up"};

        return (unsigned)state < ARRAY_LEN(names) ? names[state] : "unknown";
}

const char *bfd_diagnostic_name(unsigned diagnostic)
{
        static const char *const names[] = {"none",
                                            "detection_expired",
                                            "echo_failed",
                                            "neighbour_down",
                                            "forwarding_reset",
                                            "path_down",
                                            "concatenated_path_down",
                                            "administratively_down",
                                            "reverse_concatenated_path_down"};

        return diagnostic < ARRAY_LEN(names) ? names[diagnostic] : "unknown";
}

bool bfd_packet_read(const uint8_t *data, size_t length, struct bfd_packet *out)
{
        if (length < BFD_PACKET_SIZE || data[VERSION_DIAGNOSTIC_AT] >> VERSION_SHIFT != VERSION ||
            data[LENGTH_AT] < BFD_PACKET_SIZE || data[LENGTH_AT] > length)
                return false;
        *out = (struct bfd_packet){
            .state = data[STATE_FLAGS_AT] >> STATE_SHIFT,
            .diagnostic = data[VERSION_DIAGNOSTIC_AT] & DIAGNOSTIC_MASK,
            .flags = data[STATE_FLAGS_AT] & FLAGS_MASK,
            .multiplier = data[MULTIPLIER_AT],
            .my_discriminator = load_be32(data + MY_DISCRIMINATOR_AT),
            .your_discriminator = load_be32(data + YOUR_DISCRIMINATOR_AT),
            .desired_tx_us = load_be32(data + DESIRED_TX_AT),
            .required_rx_us = load_be32(data + REQUIRED_RX_AT),
        };
        return out->multiplier != 0 && (out->flags & BFD_MULTIPOINT) == 0 &&
               out->my_discriminator != 0;
}

// The hash covers the packet with the secret in the digest's place.
static bool digest_of(const struct bfd_auth *auth, const struct bfd_key *key, const uint8_t *data,
                      uint8_t digest[BFD_SECRET_SIZE])
{
        uint8_t keyed[BFD_PACKET_MAX];

        memcpy(keyed, data, DIGEST_AT);
        memcpy(keyed + DIGEST_AT, key->secret, BFD_SECRET_SIZE);
        return auth->sha1(keyed, sizeof(keyed), digest);
}

static const struct bfd_key *find_key(const struct bfd_auth *auth, uint8_t id)
{
        for (unsigned i = 0; i < auth->key_count; i++)
                if (auth->keys[i].id == id)
                        return &auth->keys[i];
        return NULL;
}

bool bfd_packet_verify(const struct bfd_auth *auth, const uint8_t *data, struct bfd_packet *packet)
{
        const bool has_section = (packet->flags & BFD_AUTHENTICATED) != 0;
        uint8_t digest[BFD_SECRET_SIZE];
        const struct bfd_key *key;
        unsigned difference = 0;

        if (auth->type == BFD_AUTH_NONE)
                return !has_section;
        if (!has_section || data[LENGTH_AT] != BFD_PACKET_MAX || data[AUTH_TYPE_AT] != auth->type ||
            data[AUTH_LENGTH_AT] != BFD_PACKET_MAX - BFD_PACKET_SIZE)
                return false;
        key = find_key(auth, data[KEY_ID_AT]);
        if (key == NULL || !digest_of(auth, key, data, digest))
                return false;
        // In constant time, so that a digest cannot be guessed byte by byte.
        for (unsigned i = 0; i < BFD_SECRET_SIZE; i++)
                difference |= (unsigned)(digest[i] ^ data[DIGEST_AT + i]);
        packet->sequence = load_be32(data + SEQUENCE_AT);
        return difference == 0;
}

size_t bfd_packet_write(const struct bfd_packet *packet, const struct bfd_auth *auth, uint8_t *out)
{
        out[VERSION_DIAGNOSTIC_AT] = (uint8_t)(VERSION << VERSION_SHIFT | packet->diagnostic);
        out[STATE_FLAGS_AT] =
            (uint8_t)(packet->state << STATE_SHIFT | (packet->flags & ~BFD_AUTHENTICATED));
        out[MULTIPLIER_AT] = packet->multiplier;
        out[LENGTH_AT] = BFD_PACKET_SIZE;
        store_be32(out + MY_DISCRIMINATOR_AT, packet->my_discriminator);
        store_be32(out + YOUR_DISCRIMINATOR_AT, packet->your_discriminator);
        store_be32(out + DESIRED_TX_AT, packet->desired_tx_us);
        store_be32(out + REQUIRED_RX_AT, packet->required_rx_us);
        store_be32(out + REQUIRED_ECHO_RX_AT, 0);
        if (auth == NULL || auth->type == BFD_AUTH_NONE)
                return BFD_PACKET_SIZE;
        out[STATE_FLAGS_AT] |= BFD_AUTHENTICATED;
        out[LENGTH_AT] = BFD_PACKET_MAX;
        out[AUTH_TYPE_AT] = auth->type;
        out[AUTH_LENGTH_AT] = BFD_PACKET_MAX - BFD_PACKET_SIZE;
        out[KEY_ID_AT] = auth->keys[0].id;
        out[RESERVED_AT] = 0;
        store_be32(out + SEQUENCE_AT, packet->sequence);
        return digest_of(auth, &auth->keys[0], out, out + DIGEST_AT) ? BFD_PACKET_MAX : 0;
}
