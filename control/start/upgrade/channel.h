#ifndef CONTROL_START_UPGRADE_CHANNEL_H
#define CONTROL_START_UPGRADE_CHANNEL_H

/** Messages with descriptors on a SOCK_SEQPACKET socket. Calls return 0 or a negative errno. */

#include <jansson.h>
#include <sys/un.h>
#include <uv.h>

#include "control/start/upgrade/message.h"
#include "dataplane/port/handover/fd_store.h"

/* An agent takes requests on the abstract socket of this name followed by its process ID. */
#define UPGRADE_SOCKET_PREFIX "lictor-upgrade-"
/* A successor has this variable in its environment, and its channel at this descriptor. */
#define UPGRADE_VARIABLE   "LICTOR_UPGRADE"
#define UPGRADE_CHANNEL_FD 3

struct upgrade_packet {
        struct upgrade_message message;
        struct descriptor_list descriptors; /* the receiver's to close */
        uint8_t bytes[UPGRADE_MESSAGE_MAX + 1];
};

/** The address of an agent's socket. returns  its length. */
socklen_t channel_address(pid_t agent, struct sockaddr_un *out);

/** Fails when the socket stays full for a second. @descriptors  borrowed; may be NULL. */
int channel_send(int fd, const struct upgrade_message *message,
                 const struct descriptor_list *descriptors);
/** Send a message whose body is a text. */
int channel_say(int fd, enum upgrade_type type, uint32_t number, const char *text);
/** Send a message with a document of any size, in a memory file. */
int channel_send_json(int fd, enum upgrade_type type, const json_t *document);

/** returns  also -EPIPE at the end, and -EAGAIN unless it @waits. */
int channel_receive(int fd, bool waits, struct upgrade_packet *out);
/** returns  the document that came with a packet, or NULL. */
json_t *channel_json(const struct upgrade_packet *packet);

/** Call @ready, with @data in the handle, while a socket is readable. returns  NULL on failure. */
uv_poll_t *channel_watch(uv_loop_t *loop, int fd, uv_poll_cb ready, void *data);
/** End the watch and close the socket, if they exist; leaves NULL and -1. */
void channel_close(uv_poll_t **watch, int *fd);

#endif
