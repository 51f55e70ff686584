#ifndef LICTOR_V1_CONNECT_RENDER_H
#define LICTOR_V1_CONNECT_RENDER_H

// The public members of the authority's values, in Consul's order. Times are read from the
// certificates, since each protocol has its own form for them. Results are new references.

#include <jansson.h>
#include <stdint.h>

typedef json_t *(*connect_time_fn)(int64_t unix_s);

// A time as RFC 3339 text.
json_t *connect_time_text(int64_t unix_s);

// Consul's IndexedCARoots, IssuedCert and CAConfiguration.
json_t *connect_render_roots(const json_t *roots, connect_time_fn time_of);
json_t *connect_render_leaf(const json_t *leaf, connect_time_fn time_of);
json_t *connect_render_configuration(const json_t *state);

#endif
