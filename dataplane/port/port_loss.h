#ifndef LICTOR_PORT_LOSS_H
#define LICTOR_PORT_LOSS_H

/** What a device loses where no worker sees it. */

enum port_loss {
        PORT_LOSS_RING_FULL,  /* frames that found no free descriptor */
        PORT_LOSS_NO_BUFFERS, /* times that the pool could not refill a ring */
        PORT_LOSS_RECEIVE_ERROR,
        PORT_LOSS_SEND_ERROR,
        PORT_LOSS_COUNT
};

/* For metrics and logs. */
static inline const char *port_loss_name(enum port_loss loss)
{
        static const char *const names[PORT_LOSS_COUNT] = {"card_ring_full", "card_no_buffers",
                                                           "card_receive_error", "card_send_error"};

        return names[loss];
}

#endif
