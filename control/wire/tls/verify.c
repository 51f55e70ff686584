#include <stdio.h>
#include <string.h>

#include "control/wire/tls/purpose.h"
#include "control/wire/tls/tls_internal.h"

#define CHAIN_MAX    16
#define RSA_BITS_MIN 2048u

struct chain {
        gnutls_x509_crt_t certificates[CHAIN_MAX];
        unsigned count;
};

static bool add_to_chain(struct chain *chain, const gnutls_datum_t *bytes)
{
        if (chain->count == CHAIN_MAX ||
            gnutls_x509_crt_init(&chain->certificates[chain->count]) < 0)
                return false;
        return gnutls_x509_crt_import(chain->certificates[chain->count++], bytes,
                                      GNUTLS_X509_FMT_DER) == 0;
}

static void free_chain(struct chain *chain)
{
        for (unsigned i = 0; i < chain->count; i++)
                gnutls_x509_crt_deinit(chain->certificates[i]);
}

static bool read_chain(const struct tls_session *session, struct chain *chain)
{
        unsigned count = 0;
        const gnutls_datum_t *shown = gnutls_certificate_get_peers(session->gnutls, &count);

        if (shown == NULL || count == 0 || count > CHAIN_MAX)
                return false;
        for (unsigned i = 0; i < count; i++) {
                if (!add_to_chain(chain, &shown[i]))
                        return false;
        }
        return true;
}

static bool read_own_chain(const struct tls_credentials *credentials, struct chain *chain)
{
        gnutls_datum_t bytes;

        while (gnutls_certificate_get_crt_raw(credentials->certificates, 0, chain->count, &bytes) ==
               0) {
                if (!add_to_chain(chain, &bytes))
                        return false;
        }
        return chain->count > 0;
}

// returns  NULL, or why the authorities do not vouch for the chain, in Go's words.
static const char *objection(gnutls_x509_trust_list_t authorities, struct chain *chain,
                             bool is_of_server)
{
        const char *usage = is_of_server ? GNUTLS_KP_TLS_WWW_SERVER : GNUTLS_KP_TLS_WWW_CLIENT;
        gnutls_typed_vdata_st purpose = {GNUTLS_DT_KEY_PURPOSE_OID,
                                         (unsigned char *)(uintptr_t)usage, 0};
        unsigned status = 0;

        // The profile refuses RSA keys under 2,048 bits.
        if (gnutls_x509_trust_list_verify_crt2(
                authorities, chain->certificates, chain->count, &purpose, 1,
                GNUTLS_PROFILE_TO_VFLAGS(GNUTLS_PROFILE_MEDIUM), &status, NULL) < 0)
                return "malformed certificate";
        if (status & (GNUTLS_CERT_EXPIRED | GNUTLS_CERT_NOT_ACTIVATED))
                return "certificate has expired or is not yet valid";
        if (status & GNUTLS_CERT_PURPOSE_MISMATCH)
                return "certificate specifies an incompatible key usage";
        if ((status & GNUTLS_CERT_INSECURE_ALGORITHM) && !(status & GNUTLS_CERT_SIGNER_NOT_FOUND))
                return "certificate has a weak key or signature";
        return status != 0 ? "certificate signed by unknown authority" : NULL;
}

// Without a DNS name among the alternative names GnuTLS would take the common name; Go does not.
static bool has_name(gnutls_x509_crt_t leaf, const char *name)
{
        int type = 0;

        for (unsigned i = 0; type >= 0 && type != GNUTLS_SAN_DNSNAME; i++) {
                char text[1024];
                size_t size = sizeof(text);

                type = gnutls_x509_crt_get_subject_alt_name(leaf, i, text, &size, NULL);
        }
        return type >= 0 && gnutls_x509_crt_check_hostname(leaf, name) != 0;
}

// A certificate without extended key usages is for all purposes.
static bool has_purpose(gnutls_x509_crt_t leaf, const char *purpose)
{
        for (unsigned i = 0;; i++) {
                char oid[128];
                size_t size = sizeof(oid);

                if (gnutls_x509_crt_get_key_purpose_oid(leaf, i, oid, &size, NULL) < 0)
                        return i == 0;
                if (strcmp(oid, purpose) == 0 || strcmp(oid, GNUTLS_KP_ANY) == 0)
                        return true;
        }
}

bool tls_peer_is_for_servers(gnutls_session_t gnutls)
{
        unsigned count = 0;
        const gnutls_datum_t *shown = gnutls_certificate_get_peers(gnutls, &count);
        struct chain chain = {.count = 0};
        const bool fits = shown != NULL && count > 0 && add_to_chain(&chain, shown) &&
                          has_purpose(chain.certificates[0], GNUTLS_KP_TLS_WWW_SERVER);

        free_chain(&chain);
        return fits;
}

// Nobody checks the signature of a certificate that is trusted itself.
static bool has_weak_signature(gnutls_x509_crt_t leaf)
{
        const int algorithm = gnutls_x509_crt_get_signature_algorithm(leaf);
        const gnutls_digest_algorithm_t digest =
            algorithm < 0 ? GNUTLS_DIG_UNKNOWN
                          : gnutls_sign_get_hash_algorithm((gnutls_sign_algorithm_t)algorithm);

        return (digest == GNUTLS_DIG_SHA1 || digest == GNUTLS_DIG_MD5) &&
               gnutls_x509_crt_check_issuer(leaf, leaf) == 0;
}

static const char *leaf_fault(gnutls_x509_crt_t leaf, const struct tls_uses *uses, int64_t now_s)
{
        unsigned bits = 0;

        if (gnutls_x509_crt_get_expiration_time(leaf) < now_s)
                return "it has expired";
        if (gnutls_x509_crt_get_activation_time(leaf) > now_s)
                return "it is not yet valid";
        if (gnutls_x509_crt_get_pk_algorithm(leaf, &bits) == GNUTLS_PK_RSA && bits < RSA_BITS_MIN)
                return "its RSA key has fewer than 2048 bits";
        if (has_weak_signature(leaf))
                return "it is signed with SHA-1 or MD5";
        if (uses->as_server && !has_purpose(leaf, GNUTLS_KP_TLS_WWW_SERVER))
                return "its extended key usage lacks serverAuth";
        if (uses->as_client && !has_purpose(leaf, GNUTLS_KP_TLS_WWW_CLIENT))
                return "its extended key usage lacks clientAuth, which verify_incoming demands";
        if (uses->server_name != NULL && !has_name(leaf, uses->server_name))
                return "it lacks the name server.<datacenter>.<domain>";
        return NULL;
}

const char *tls_credentials_fault(const struct tls_credentials *credentials,
                                  const struct tls_uses *uses, int64_t now_s)
{
        struct chain chain = {.count = 0};
        gnutls_x509_trust_list_t all;
        const char *fault = NULL;

        gnutls_certificate_get_trust_list(credentials->certificates, &all);
        if (read_own_chain(credentials, &chain)) {
                fault = leaf_fault(chain.certificates[0], uses, now_s);
                if (fault == NULL && uses->among_agents && (uses->as_server || uses->as_client) &&
                    objection(all, &chain, uses->as_server) != NULL)
                        fault = "the authorities of ca_file or ca_path do not vouch for it";
        }
        free_chain(&chain);
        return fault;
}

static bool may_not_sign(const gnutls_datum_t *certificate)
{
        struct chain chain = {.count = 0};
        unsigned usage = 0;
        const bool has_usage =
            add_to_chain(&chain, certificate) &&
            gnutls_x509_crt_get_key_usage(chain.certificates[0], &usage, NULL) >= 0;

        free_chain(&chain);
        return has_usage && usage != 0 && (usage & GNUTLS_KEY_DIGITAL_SIGNATURE) == 0;
}

bool tls_credentials_may_not_sign(const struct tls_credentials *credentials)
{
        gnutls_datum_t bytes;

        return gnutls_certificate_get_crt_raw(credentials->certificates, 0, 0, &bytes) == 0 &&
               may_not_sign(&bytes);
}

// GnuTLS has no switch for this alone. The mode would also turn extensions off, but the hellos
// have been exchanged by now.
void tls_tolerate_key_usage(struct tls_session *session)
{
        unsigned count = 0;
        const gnutls_datum_t *shown = gnutls_certificate_get_peers(session->gnutls, &count);

        if (shown != NULL && count > 0 && may_not_sign(shown))
                gnutls_session_enable_compatibility_mode(session->gnutls);
}

static bool judge(struct tls_session *session, struct chain *chain)
{
        const struct tls_credentials *credentials = session->terms.credentials;
        const bool is_client = session->terms.is_client;
        gnutls_x509_trust_list_t all;
        const char *why;

        gnutls_certificate_get_trust_list(credentials->certificates, &all);
        why = objection(all, chain, is_client);
        if (why != NULL) {
                snprintf(session->error, sizeof(session->error), "x509: %s", why);
                return false;
        }
        if (session->server_name[0] == '\0')
                return true;
        // The mesh's authority signs the DNS names that an agent asks for, a server's as well.
        session->peer_is_server = has_name(chain->certificates[0], session->server_name) &&
                                  (credentials->without_mesh == NULL ||
                                   objection(credentials->without_mesh, chain, is_client) == NULL);
        if (session->peer_is_server || !is_client)
                return true;
        snprintf(session->error, sizeof(session->error),
                 "x509: certificate is not valid for %.200s", session->server_name);
        return false;
}

bool tls_verify_peer(struct tls_session *session)
{
        struct chain chain = {.count = 0};

        if (!session->terms.verifies)
                return true;
        if (read_chain(session, &chain))
                session->is_verified = judge(session, &chain);
        else
                snprintf(session->error, sizeof(session->error),
                         "tls: peer didn't provide a certificate");
        free_chain(&chain);
        return session->is_verified;
}

bool tls_verify_suite(struct tls_session *session)
{
        const unsigned allowed = session->terms.credentials->suites;
        gnutls_session_t gnutls = session->gnutls;

        if (allowed == 0 || gnutls_protocol_get_version(gnutls) == GNUTLS_TLS1_3)
                return true;
        for (unsigned i = 0; i < TLS_SUITE_COUNT; i++) {
                if ((allowed & 1u << i) != 0 &&
                    gnutls_kx_get_id(tls_suites[i].exchange) == gnutls_kx_get(gnutls) &&
                    gnutls_cipher_get_id(tls_suites[i].cipher) == gnutls_cipher_get(gnutls))
                        return true;
        }
        snprintf(session->error, sizeof(session->error),
                 "tls: no cipher suite supported by both client and server");
        return false;
}

const uint8_t *tls_session_peer_certificate(const struct tls_session *session, size_t *len)
{
        unsigned count = 0;
        const gnutls_datum_t *shown = gnutls_certificate_get_peers(session->gnutls, &count);

        *len = shown != NULL && count > 0 ? shown->size : 0;
        return *len > 0 ? shown->data : NULL;
}

bool tls_session_peer_is_server(const struct tls_session *session)
{
        return session->peer_is_server;
}
