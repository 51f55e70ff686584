#ifndef LICTOR_RUNTIME_CAPTURE_H
#define LICTOR_RUNTIME_CAPTURE_H

/**
 * Captures of a runtime's DNS traffic. Each has a tap on every worker, and one on the control
 * thread for the slow path and TCP. context  control thread.
 */

#include "dataplane/capture/dissect.h"
#include "dataplane/worker/tapped_burst.h"

struct capture;
struct runtime;

/** Arm the taps. @options  copied. returns  0, -ENOMEM, or -EBUSY with WORKER_TAP_MAX others. */
int capture_open(struct runtime *rt, const struct capture_options *options, struct capture **out);

/** Disarm them; their memory goes after a grace period. May follow runtime_stop. */
void capture_close(struct capture *take_capture);

/**
 * Move whole encoded records out, the oldest first.
 * @size  at least CAPTURE_RECORD_MAX. returns  their bytes.
 */
size_t capture_read(struct capture *capture, uint8_t *out, size_t size);

/** Records for which there was no room, since the start. */
uint64_t capture_lost(const struct capture *capture);

/** The name of a record's worker. returns  NULL from the number of workers on. */
const char *capture_worker_name(const struct runtime *rt, unsigned index);

/** Keep a query that came over TCP. returns  NULL while nobody captures, and when @rt is NULL. */
struct capture_record *capture_keep_tcp(struct runtime *rt, const struct capture_flow *flow,
                                        const struct dns_message *query);

/**
 * Record what became of a kept query; free() forgets it instead. NULL does nothing.
 * @outcome  DNS_ANSWERED with @answer, or the reason of the drop.
 */
void capture_finish(struct runtime *rt, struct capture_record *take_kept, unsigned outcome,
                    const struct dns_message *answer);

#endif
