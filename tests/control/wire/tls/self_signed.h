#ifndef TESTS_CONTROL_WIRE_TLS_SELF_SIGNED_H
#define TESTS_CONTROL_WIRE_TLS_SELF_SIGNED_H

#define SELF_SIGNED_NAME "server.dc1.consul"

/* PEM texts of a certificate that is its own authority. */
struct self_signed {
        char certificate[2048], key[2048];
};

/** Ends the process on failure. */
void self_signed_make(struct self_signed *out);

#endif
