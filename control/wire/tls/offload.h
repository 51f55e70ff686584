#ifndef CONTROL_WIRE_TLS_OFFLOAD_H
#define CONTROL_WIRE_TLS_OFFLOAD_H

/**
 * TLS 1.3's records of application data (RFC 8446, 5.2 and 5.3), protected with GnuTLS's ciphers
 * but outside its record layer, which costs a short message more than the cipher does. Keys and
 * sequence numbers are taken over as for kernel TLS.
 *
 * Nothing is judged here. For an alert, a key update, padding or a forgery the caller ends the
 * offload, for good, and gives GnuTLS the same record. Until then GnuTLS must neither send nor
 * receive: it would use a nonce again.
 */

#include <gnutls/gnutls.h>
#include <stdbool.h>
#include <stdint.h>

#define TLS_OFFLOAD_OVERHEAD 22u /* of a record: header, content type and tag */
/* In each direction. GnuTLS renews its key at 2^24 (RFC 8446, 5.5). */
#define TLS_OFFLOAD_RECORDS_MAX (UINT64_C(1) << 23)

struct tls_offload;

/**
 * Call right after the handshake, unless the peer has asked for smaller records.
 * returns  NULL when the session stays with GnuTLS.
 */
struct tls_offload *tls_offload_begin(gnutls_session_t gnutls);

/** Give the sequence numbers back to GnuTLS. NULL is allowed. */
void tls_offload_end(struct tls_offload *take_offload);

/**
 * Look at the record that @bytes begin with.
 * returns  the length of its data; -EAGAIN while it is incomplete; -ENOTSUP when it is for GnuTLS.
 */
long tls_offload_measure(const uint8_t *bytes, size_t len);

/**
 * Decrypt a record with @len bytes of data.
 * @out     has room for one byte more.
 * returns  false when it is for GnuTLS.
 */
bool tls_offload_open(struct tls_offload *offload, const uint8_t *record, size_t len, uint8_t *out);

/**
 * Make a record of 1 to TLS_RECORD_MAX bytes.
 * @data    has room for one byte more.
 * @record  gets @len + TLS_OFFLOAD_OVERHEAD bytes.
 * returns  false when GnuTLS must send them.
 */
bool tls_offload_seal(struct tls_offload *offload, uint8_t *data, size_t len, uint8_t *record);

#endif
