#ifndef LICTOR_RUNTIME_HANDOVER_H
#define LICTOR_RUNTIME_HANDOVER_H

/** The runtime's steps in an upgrade. context  the control thread. */

#include "dataplane/port/handover/devices.h"
#include "dataplane/runtime/runtime.h"

/**
 * Successor: start EAL if the configuration needs it, without touching a device.
 * @iova_mode  the predecessor's runtime_iova_mode().
 * returns     0, or a negative errno with the error line written.
 */
int runtime_prepare(const struct runtime_config *config, const char *iova_mode,
                    const struct port_error *error);
/** returns  "pa", "va", or "" without DPDK ports. */
const char *runtime_iova_mode(const struct runtime *rt);

/** Take from the lcores the handlers that are not self-contained; they may be freed afterwards. */
void runtime_drop_handlers(struct runtime *rt);

/** Pause the lcores between two turns, when they hold no frame; or let them go on. */
void runtime_pause_lcores(struct runtime *rt, bool is_paused);

/** Stop the recovery thread, then handover_yield(). returns  0, or -EBUSY when a driver hangs. */
int runtime_yield(struct runtime *rt, const char *name, const struct fd_store_sink *sink);
/** Undo all yields. */
void runtime_resume(struct runtime *rt);

/**
 * Have socket workers answer what they have received and leave the rest to the other process.
 * returns  whether all have; to be called until then.
 */
bool runtime_leave_sockets(struct runtime *rt);

/**
 * Predecessor: give away the slow path's answers that the paused lcores will never send.
 * @give  borrows a finished frame.
 */
void runtime_give_replies(struct runtime *rt,
                          void (*give)(void *arg, unsigned port_index, const void *frame,
                                       size_t length),
                          void *arg);
/** Successor: send a copy of such a frame, unless the port is gone or has another MAC. */
void runtime_send_reply(struct runtime *rt, unsigned port_index, const void *frame, size_t length);

#endif
