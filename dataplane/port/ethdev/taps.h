#ifndef LICTOR_ETHDEV_TAPS_H
#define LICTOR_ETHDEV_TAPS_H

/**
 * The kernel interfaces of a port's VLANs: a TAP interface for each, whose frames lose and get
 * their tags here, so that the kernel needs no 8021q. DPDK's net_tap would allow some thirty of
 * them, and no jumbo frames.
 */

#include "dataplane/port/port.h"
#include "dataplane/port/port_error.h"

struct taps;

/**
 * Make an interface, which is down and ends with its descriptor. context  any thread but a worker.
 * returns  the descriptor, or a negative errno with the error line written.
 */
int tap_open(const char *name, const struct port_error *error);

/** Without interfaces. @mac  theirs; borrowed. returns  NULL without memory. */
struct taps *taps_create(const uint8_t *mac, uint16_t mtu);

/** No thread uses it any more. NULL is allowed. */
void taps_destroy(struct taps *take_taps);

/**
 * Exchange the frames of a VLAN, which has no interface yet, with this one.
 * @fd  borrowed until a grace period after taps_detach.
 * returns  0 or a negative errno. context  one thread beside the relay's.
 */
int taps_attach(struct taps *taps, uint16_t vlan, int fd);

/** Fine for a VLAN without an interface. A grace period must pass before the next taps_attach. */
void taps_detach(struct taps *taps, uint16_t vlan);

/** How many interfaces are attached. context  any thread. */
unsigned taps_count(const struct taps *taps);

/**
 * Give the kernel a copy of a frame. context  of this and the rest: the relay's thread, a reader.
 * returns  0, -ENODEV when its VLAN has no interface here, or -EIO.
 */
int taps_send(const struct taps *taps, const struct port_packet *frame);

/** A descriptor that is readable when frames have come, until taps_notice has noted where. */
int taps_fd(const struct taps *taps);
void taps_notice(struct taps *taps);

/** returns  how many frames came; valid until the next call. */
unsigned taps_receive(struct taps *taps, struct port_packet frames[PORT_BURST_MAX]);

#endif
