#ifndef LICTOR_PACKET_ANNOUNCE_TIMER_H
#define LICTOR_PACKET_ANNOUNCE_TIMER_H

/**
 * When a port announces its addresses (frame_announce): as its link comes up, so that neighbours
 * who knew another station there find it at once, and while another station claims one of them.
 * And when a device that went away is opened anew.
 *
 * Pure: the caller looks at the link in steps, and does what it is told.
 */

#include <stdbool.h>
#include <stdint.h>

/* Between two looks at a port. */
#define ANNOUNCE_TIMER_STEP_MS 100u

enum announce_link {
        ANNOUNCE_TIMER_DOWN, /* may come up by itself */
        ANNOUNCE_TIMER_UP,
        ANNOUNCE_TIMER_GONE, /* for good, unless the device is opened anew */
};

enum announce_action { ANNOUNCE_TIMER_REST, ANNOUNCE_TIMER_ANNOUNCE, ANNOUNCE_TIMER_REOPEN };

/* All zero before the first step. */
struct announce_timer {
        enum announce_link link;
        unsigned announcements_left;
        uint64_t announce_ms;  /* not before */
        uint64_t reopen_ms;    /* not before: the last try failed */
        uint64_t contested_ms; /* until when addresses are defended */
        uint64_t losses;       /* times the link was up no more */
};

/**
 * Take note of the link and say what is to be done about it now.
 * @is_contested  another station claimed an address since the last step.
 */
enum announce_action announce_timer_step(struct announce_timer *p, uint64_t now_ms,
                                         enum announce_link link, bool is_contested);

/** The device could not be opened: let it rest before the next try. */
void announce_timer_postpone(struct announce_timer *p, uint64_t now_ms);

/** The same for a card. A VF opens only with its PF up, and is to answer within a second of that.
 */
void announce_timer_postpone_card(struct announce_timer *p, uint64_t now_ms);

/** Whether another station has lately claimed an address. */
bool announce_timer_is_contested(const struct announce_timer *p, uint64_t now_ms);

/** Announce as if the link had just come up: addresses have changed, or the way to them. */
void announce_timer_renew(struct announce_timer *p);

#endif
