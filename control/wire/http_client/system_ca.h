#ifndef LICTOR_HTTP_CLIENT_SYSTEM_CA_H
#define LICTOR_HTTP_CLIENT_SYSTEM_CA_H

/**
 * The authorities whose certificates this host trusts. There are hundreds of files of them: a
 * thread reads them when a connection first needs them, and again when they have changed. As for
 * Go's programs, SSL_CERT_FILE and SSL_CERT_DIR name others than the system's.
 *
 * context  the loop's thread.
 */

#include <gnutls/gnutls.h>
#include <uv.h>

struct tls_context;
struct system_ca;
struct system_ca_wait;

// Authorities that were read; counted, and freed by the last holder.
struct trust_store {
        gnutls_certificate_credentials_t credentials; // for a session, instead of its own
        unsigned holders;
        char path[96]; // see trust_store_path(); "": not written yet
        int fd;
};

/** @store  to be given back by trust_store_release(); NULL without memory. */
typedef void (*system_ca_ready_fn)(void *arg, struct trust_store *store);

/** returns  0 or a negative errno. */
int system_ca_create(uv_loop_t *loop, struct system_ca **out);

/** Use the agent's authorities instead, if it has any, and show its certificate. */
void system_ca_use_agent(struct system_ca *trust, const struct tls_context *tls);

/** For libcurl: a file with that certificate and its key. returns  NULL without one. */
const char *system_ca_certificate_path(struct system_ca *trust);

/** Nobody may be waiting. Memory goes with the loop's next turns. */
void system_ca_destroy(struct system_ca *take_trust);

/** Get a store. @ready is called once, never before return. returns NULL without memory. */
struct system_ca_wait *system_ca_await(struct system_ca *trust, system_ca_ready_fn ready,
                                       void *arg);

/** Wait no longer; @ready is not called. NULL is allowed. */
void system_ca_cancel(struct system_ca_wait *take_wait);

/** A store of just these authorities. returns NULL without memory. */
struct trust_store *trust_store_of_pem(const char *pem);

/** A store of the authorities in a folder's files and in @file, which may be NULL. As above. */
struct trust_store *trust_store_of_folder(const char *folder, const char *file);

/**
 * For a libcurl without GnuTLS: a file in memory with the store's authorities. It lasts as long as
 * the store, and no later store gets the same path. returns  NULL if it cannot be written.
 */
const char *trust_store_path(struct trust_store *store);

/** NULL is allowed. */
void trust_store_release(struct trust_store *take_store);

/**
 * Judge the certificate that a session's server has shown.
 * @host   its name or address.
 * @error  set when it is refused.
 * returns 0 or -EACCES.
 */
int trust_store_verify(struct trust_store *store, gnutls_session_t session, const char *host,
                       char *error, size_t size);

/** Say in Go's words why a certificate is refused. @status is GnuTLS's verdict. */
void trust_store_explain(unsigned status, const char *host, char *out, size_t size);

#endif
