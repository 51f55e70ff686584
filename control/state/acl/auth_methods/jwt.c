#include <gnutls/crypto.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/base/json/json_text.h"
#include "control/base/text/base64.h"
#include "control/state/acl/auth_methods/jwt.h"
#include "lictor/bytes.h"

static const struct algorithm {
        const char *name;
        gnutls_sign_algorithm_t sign;
        unsigned half; // ECDSA: bytes of r, and of s
} algorithms[] = {
    {"RS256", GNUTLS_SIGN_RSA_SHA256, 0},          {"RS384", GNUTLS_SIGN_RSA_SHA384, 0},
    {"RS512", GNUTLS_SIGN_RSA_SHA512, 0},          {"PS256", GNUTLS_SIGN_RSA_PSS_RSAE_SHA256, 0},
    {"PS384", GNUTLS_SIGN_RSA_PSS_RSAE_SHA384, 0}, {"PS512", GNUTLS_SIGN_RSA_PSS_RSAE_SHA512, 0},
    {"ES256", GNUTLS_SIGN_ECDSA_SHA256, 32},       {"ES384", GNUTLS_SIGN_ECDSA_SHA384, 48},
    {"ES512", GNUTLS_SIGN_ECDSA_SHA512, 66},       {"EdDSA", GNUTLS_SIGN_EDDSA_ED25519, 0},
};

static const struct algorithm *find_algorithm(const char *name)
{
        for (size_t i = 0; i < ARRAY_LEN(algorithms); i++) {
                if (strcmp(algorithms[i].name, name) == 0)
                        return &algorithms[i];
        }
        return NULL;
}

bool jwt_knows_algorithm(const char *name)
{
        return find_algorithm(name) != NULL;
}

// Decodes base64url, skipping white space. The result has no data for other texts.
static gnutls_datum_t decode(const char *text, size_t length, struct arena *arena)
{
        char *padded = arena_get(arena, length + 4);
        uint8_t *bytes = arena_get(arena, length + 4);
        size_t count = 0, bad_at;
        long size;

        for (size_t i = 0; i < length; i++) {
                if (text[i] == '+' || text[i] == '/')
                        return (gnutls_datum_t){0};
                if (strchr(" \t\r\n", text[i]) == NULL)
                        padded[count++] = (char)(text[i] == '-'   ? '+'
                                                 : text[i] == '_' ? '/'
                                                                  : text[i]);
        }
        while (count % 4 != 0)
                padded[count++] = '=';
        size = base64_decode(padded, count, bytes, &bad_at);
        return size >= 0 ? (gnutls_datum_t){bytes, (unsigned)size} : (gnutls_datum_t){0};
}

static json_t *decode_json(const char *text, const char *end, struct arena *arena)
{
        gnutls_datum_t data = decode(text, (size_t)(end - text), arena);

        return json_read((char *)data.data, data.size, JSON_REJECT_DUPLICATES | JSON_READ_STRICT,
                         NULL);
}

const char *jwt_parse(const char *text, struct jwt *out)
{
        const char *first = strchr(text, '.'),
                   *second = first != NULL ? strchr(first + 1, '.') : NULL;

        *out = (struct jwt){0};
        if (second == NULL || strchr(second + 1, '.') != NULL)
                return "compact JWS format must have three parts";
        if (strchr(text, '=') != NULL)
                return "illegal base64 data: a JWT has no padding";
        text += strspn(text, " \t\r\n");
        out->header = decode_json(text, first, &out->arena);
        out->claims = decode_json(first + 1, second, &out->arena);
        out->signed_part = (gnutls_datum_t){(unsigned char *)text, (unsigned)(second - text)};
        out->signature = decode(second + 1, strlen(second + 1), &out->arena);
        if (!json_is_object(out->header) || !json_is_object(out->claims))
                return "header and payload must be JSON objects in base64url";
        return out->signature.data == NULL ? "illegal base64 data in the signature" : NULL;
}

void jwt_fini(struct jwt *jwt)
{
        json_decref(jwt->header);
        json_decref(jwt->claims);
        arena_fini(&jwt->arena);
}

gnutls_pubkey_t jwt_key_from_pem(const char *pem)
{
        const gnutls_datum_t data = {(unsigned char *)pem, (unsigned)strlen(pem)};
        gnutls_pubkey_t key;

        if (gnutls_pubkey_init(&key) < 0)
                return NULL;
        if ((strstr(pem, "BEGIN CERTIFICATE") != NULL
                 ? gnutls_pubkey_import_x509_raw(key, &data, GNUTLS_X509_FMT_PEM, 0)
                 : gnutls_pubkey_import(key, &data, GNUTLS_X509_FMT_PEM)) == 0)
                return key;
        gnutls_pubkey_deinit(key);
        return NULL;
}

static int import_jwk(gnutls_pubkey_t key, const json_t *jwk, struct arena *arena)
{
        static const struct {
                const char *name;
                gnutls_ecc_curve_t curve;
        } curves[] = {{"P-256", GNUTLS_ECC_CURVE_SECP256R1},
                      {"P-384", GNUTLS_ECC_CURVE_SECP384R1},
                      {"P-521", GNUTLS_ECC_CURVE_SECP521R1},
                      {"Ed25519", GNUTLS_ECC_CURVE_ED25519}};
        bool is_rsa = strcmp(json_text(jwk, "kty"), "RSA") == 0;
        const char *first = json_text(jwk, is_rsa ? "n" : "x"),
                   *second = json_text(jwk, is_rsa ? "e" : "y");
        gnutls_datum_t a = decode(first, strlen(first), arena),
                       b = decode(second, strlen(second), arena);

        // 16,384 bits bound the time that a verification takes.
        if (a.size == 0 || a.size > 2049 || b.data == NULL || b.size > 66)
                return -1;
        if (is_rsa)
                return gnutls_pubkey_import_rsa_raw(key, &a, &b);
        for (size_t i = 0; i < ARRAY_LEN(curves); i++) {
                if (strcmp(curves[i].name, json_text(jwk, "crv")) == 0)
                        return gnutls_pubkey_import_ecc_raw(key, curves[i].curve, &a, &b);
        }
        return -1;
}

gnutls_pubkey_t jwt_key_from_jwk(const json_t *jwk)
{
        struct arena arena = ARENA_INIT;
        gnutls_pubkey_t key;

        if (strcmp(json_text(jwk, "use"), "enc") == 0 || gnutls_pubkey_init(&key) < 0)
                return NULL;
        if (import_jwk(key, jwk, &arena) < 0) {
                gnutls_pubkey_deinit(key);
                key = NULL;
        }
        arena_fini(&arena);
        return key;
}

bool jwt_verify(const struct jwt *jwt, gnutls_pubkey_t key)
{
        const struct algorithm *algorithm = find_algorithm(json_text(jwt->header, "alg"));
        gnutls_datum_t r = jwt->signature, s, der = {0};
        bool is_valid;

        // No extension is understood, so that a critical one makes a token invalid.
        if (algorithm == NULL || r.size == 0 || json_object_get(jwt->header, "crit") != NULL)
                return false;
        if (algorithm->half > 0) {
                if (r.size != 2 * algorithm->half)
                        return false;
                r.size = algorithm->half;
                s = (gnutls_datum_t){r.data + r.size, r.size};
                if (gnutls_encode_rs_value(&der, &r, &s) < 0)
                        return false;
        }
        is_valid = gnutls_pubkey_verify_data2(key, algorithm->sign, 0, &jwt->signed_part,
                                              der.data != NULL ? &der : &r) >= 0;
        gnutls_free(der.data);
        return is_valid;
}
