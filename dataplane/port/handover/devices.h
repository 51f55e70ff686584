#ifndef LICTOR_HANDOVER_DEVICES_H
#define LICTOR_HANDOVER_DEVICES_H

/**
 * The devices of a process, as an upgrade sees them: one process at a time receives from each.
 * Drivers enlist theirs. A successor claims a device that cannot be opened twice just before it
 * opens it, and all others together just before its workers start.
 */

#include "dataplane/port/handover/fd_store.h"
#include "dataplane/port/port_error.h"

/* Each may be NULL. They get the device's owner, and run on the control thread. */
struct handover_operations {

        /* Predecessor: give what the successor needs to open it. */
        void (*describe)(void *owner, const struct fd_store_sink *sink);
        /* Predecessor: close it, as the successor has claimed it by name. */
        void (*release)(void *owner);
        /* Predecessor: its lcores have paused; give what the successor needs to go on. */
        void (*yield)(void *owner, const struct fd_store_sink *sink);
        /* Predecessor: receive again, as the successor has died. */
        void (*resume)(void *owner);
        /* Successor: the predecessor is about to yield. */
        void (*prepare)(void *owner);
        /* Successor: it has yielded. returns  0 or a negative errno. */
        int (*adopt)(void *owner);
};

struct handover_device {
        char name[FD_STORE_NAME_MAX]; /* the same in both processes */
        const struct handover_operations *operations;
        void *owner;
        bool has_yielded;
        struct handover_device *next;
};

/** Add a device, borrowed until it is delisted; that does nothing to one that is not enlisted. */
void handover_enlist(struct handover_device *device, const struct handover_operations *operations,
                     void *owner);
void handover_delist(struct handover_device *device);

/** The predecessor's operations on all devices. @name  of one to release; "": all yield. */
void handover_describe(const struct fd_store_sink *sink);
void handover_yield(const char *name, const struct fd_store_sink *sink);
void handover_resume(void);

/** @claim  has the predecessor run handover_yield(), and waits; forgotten by handover_adopt(). */
void handover_expect(void (*claim)(const char *name));
/** Whether a predecessor still serves the devices, so that those opened now wait for adoption. */
bool handover_is_expected(void);
/** Have a predecessor, if there is one, give up a device. */
void handover_claim(const char *name);
/** Claim and adopt all others. returns  0, or a negative errno with the error line written. */
int handover_adopt(const struct port_error *error);

#endif
