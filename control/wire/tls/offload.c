#include "control/wire/tls/offload.h"

#include <endian.h>
#include <errno.h>
#include <gnutls/crypto.h>
#include <stdlib.h>
#include <string.h>

#include "control/wire/tls/session.h"
#include "lictor/bytes.h"

#define HEADER_SIZE      5u
#define TAG_SIZE         16u
#define NONCE_SIZE       12u
#define APPLICATION_DATA 23
#define LEGACY_VERSION   0x0303

// As the argument "read" of GnuTLS's functions.
enum direction { SENDING, RECEIVING };

struct traffic_key {
        gnutls_aead_cipher_hd_t cipher;
        uint64_t sequence;
        uint8_t iv[NONCE_SIZE];
};

struct tls_offload {
        gnutls_session_t gnutls;
        struct traffic_key keys[2]; // by direction
};

static bool take_key(struct tls_offload *offload, enum direction direction)
{
        struct traffic_key *key = &offload->keys[direction];
        gnutls_aead_cipher_hd_t cipher;
        gnutls_datum_t iv, secret;
        uint8_t sequence[8];

        if (gnutls_record_get_state(offload->gnutls, direction, NULL, &iv, &secret, sequence) < 0 ||
            iv.size != NONCE_SIZE ||
            gnutls_aead_cipher_init(&cipher, gnutls_cipher_get(offload->gnutls), &secret) < 0)
                return false;
        key->cipher = cipher;
        key->sequence = be64toh(load_u64(sequence));
        memcpy(key->iv, iv.data, NONCE_SIZE);
        return true;
}

static void return_key(struct tls_offload *offload, enum direction direction)
{
        struct traffic_key *key = &offload->keys[direction];
        const uint64_t sequence = htobe64(key->sequence);

        if (key->cipher == NULL)
                return;
        // It fails only where gnutls_record_get_state() does. Going on would repeat nonces.
        if (gnutls_record_set_state(offload->gnutls, direction, (const uint8_t *)&sequence) < 0)
                abort();
        gnutls_aead_cipher_deinit(key->cipher);
        explicit_bzero(key, sizeof(*key));
}

struct tls_offload *tls_offload_begin(gnutls_session_t gnutls)
{
        struct tls_offload *offload;

        if (gnutls_protocol_get_version(gnutls) != GNUTLS_TLS1_3 ||
            gnutls_cipher_get_tag_size(gnutls_cipher_get(gnutls)) != TAG_SIZE ||
            gnutls_record_check_pending(gnutls) > 0)
                return NULL;
        offload = calloc(1, sizeof(*offload));
        if (offload == NULL)
                return NULL;
        offload->gnutls = gnutls;
        if (take_key(offload, SENDING) && take_key(offload, RECEIVING))
                return offload;
        tls_offload_end(offload);
        return NULL;
}

void tls_offload_end(struct tls_offload *take_offload)
{
        if (take_offload == NULL)
                return;
        return_key(take_offload, SENDING);
        return_key(take_offload, RECEIVING);
        free(take_offload);
}

long tls_offload_measure(const uint8_t *bytes, size_t len)
{
        size_t whole;

        if (len < HEADER_SIZE)
                return -EAGAIN;
        whole = HEADER_SIZE + load_be16(bytes + 3);
        if (bytes[0] != APPLICATION_DATA || load_be16(bytes + 1) != LEGACY_VERSION ||
            whole <= TLS_OFFLOAD_OVERHEAD || whole > TLS_OFFLOAD_OVERHEAD + TLS_RECORD_MAX)
                return -ENOTSUP;
        return len < whole ? -EAGAIN : (long)(whole - TLS_OFFLOAD_OVERHEAD);
}

// returns  false when the key has been used enough.
static bool make_nonce(const struct traffic_key *key, uint8_t nonce[NONCE_SIZE])
{
        const size_t fixed = NONCE_SIZE - sizeof(key->sequence);
        const uint64_t varying = load_u64(key->iv + fixed) ^ htobe64(key->sequence);

        memcpy(nonce, key->iv, fixed);
        memcpy(nonce + fixed, &varying, sizeof(varying));
        return key->sequence < TLS_OFFLOAD_RECORDS_MAX;
}

bool tls_offload_open(struct tls_offload *offload, const uint8_t *record, size_t len, uint8_t *out)
{
        struct traffic_key *key = &offload->keys[RECEIVING];
        uint8_t nonce[NONCE_SIZE];
        size_t room = len + 1;

        if (!make_nonce(key, nonce) ||
            gnutls_aead_cipher_decrypt(key->cipher, nonce, NONCE_SIZE, record, HEADER_SIZE,
                                       TAG_SIZE, record + HEADER_SIZE, len + 1 + TAG_SIZE, out,
                                       &room) < 0 ||
            out[len] != APPLICATION_DATA)
                return false;
        key->sequence++;
        return true;
}

bool tls_offload_seal(struct tls_offload *offload, uint8_t *data, size_t len, uint8_t *record)
{
        struct traffic_key *key = &offload->keys[SENDING];
        uint8_t nonce[NONCE_SIZE];
        size_t room = len + 1 + TAG_SIZE;

        data[len] = record[0] = APPLICATION_DATA;
        store_be16(record + 1, LEGACY_VERSION);
        store_be16(record + 3, (uint16_t)room);
        if (!make_nonce(key, nonce) ||
            gnutls_aead_cipher_encrypt(key->cipher, nonce, NONCE_SIZE, record, HEADER_SIZE,
                                       TAG_SIZE, data, len + 1, record + HEADER_SIZE, &room) < 0)
                return false;
        key->sequence++;
        return true;
}
