#ifndef LICTOR_VERSION_H
#define LICTOR_VERSION_H

#define LICTOR_VERSION "0.3.0"

/* Reported as the build date: that of the release, so that builds are reproducible. */
#define LICTOR_BUILD_DATE "2026-12-25T00:00:00Z"

/* The Consul release whose HTTP, DNS and command-line behaviour this one conforms to. */
#define LICTOR_CONSUL_API_VERSION "1.16.4"

#endif
