#ifndef LICTOR_BENCH_HEARTBEATS_H
#define LICTOR_BENCH_HEARTBEATS_H

/** Signed heartbeats beside the questions. A capture cannot hold them: each is accepted once. */

#include "bench/counted/transport.h"

struct heartbeats;

/**
 * A failure ends the process.
 * @grants_path  lines of "slot generation key sequence".
 * @frames_path  a pcap with a burst of datagrams as long as a heartbeat, without UDP checksums.
 */
struct heartbeats *heartbeats_read(const char *grants_path, const char *frames_path);

/** Renew the next @count checks, at most a burst. returns  how many heartbeats went. */
unsigned heartbeats_send(struct heartbeats *beats, struct transport *transport, unsigned count);

#endif
