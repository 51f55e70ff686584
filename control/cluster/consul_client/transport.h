#ifndef LICTOR_CONSUL_CLIENT_TRANSPORT_H
#define LICTOR_CONSUL_CLIENT_TRANSPORT_H

/**
 * Consul's RPC as a transport of the relay (control/wire/relay/relay.h): a connection begins with
 * byte 4, then carries yamux streams of Go's net/rpc in msgpack. A server answers the calls on a
 * stream one after the other, so each stream has one call at a time and is reused after its answer.
 * A waiting call costs its stream, less than 1 KiB here.
 *
 * The only kind of question is RELAY_CALL (control/wire/consul_codec/relayed.h), answered with its
 * outcome. yamux pings the server.
 *
 * context  the loop's thread.
 */

#include "control/wire/relay/relay.h"

extern const struct relay_transport upstream_transport;

#endif
