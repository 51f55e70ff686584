#ifndef LICTOR_COMMON_SESSION_H
#define LICTOR_COMMON_SESSION_H

/**
 * A session kept alive while a command waits for an agent, a child, or a signal. The lock command
 * holds its locks by it. One loop, no threads.
 */

#include <stdbool.h>
#include <stdint.h>

#include "control/cli/common/http_multi.h"

struct cli_session {
        const struct client_options *client;
        struct http_multi *http_multi;
        int signal_fd;           /* SIGINT and SIGTERM */
        bool interrupted;        /* one of them came */
        char session[64];        /* "" for none */
        bool session_gone;       /* an agent said so */
        uint64_t valid_until_ms; /* no server has ended the session before */
        uint64_t renew_at_ms, renew_sent_ms;
        struct pending renew;
        unsigned retries_max; /* of requests that fail for a reason that may pass */
        char error[512];
};

/** Milliseconds on a clock that never jumps. */
uint64_t cli_session_now_ms(void);

/** SIGINT and SIGTERM are taken from here on. returns 0 or a negative errno with h->error. */
int cli_session_open(struct cli_session *h, const struct client_options *client,
                     unsigned retries_max);
/** Ends the session, too, if it can be reached. */
void cli_session_close(struct cli_session *h);

/** Create the session. @behavior  release or delete, of the keys it locks. returns 0, or a negative
 * errno with h->error. */
int cli_session_create_session(struct cli_session *h, const char *name, const char *behavior);

/** Whether the session is certainly there. */
bool cli_session_is_valid(const struct cli_session *h);

/**
 * Wait until something happens, or until_ms: a request is done, fd readable, a signal came, the
 * session may have ended. Renews the session when that is due.
 * @fd      -1 for none.
 * returns  whether it is readable.
 */
bool cli_session_turn(struct cli_session *h, int fd, uint64_t until_ms);

/**
 * Make a request and wait for it.
 * @pending  zeroed or forgotten; the caller forgets it afterwards.
 * returns   0 for an answer of 200 or 404; -EINTR when interrupted; -EAGAIN with h->error for what
 *           may pass: no connection, no leader; another negative errno with h->error.
 */
int cli_session_ask(struct cli_session *h, const struct client_call *call, struct pending *pending);

/** The same, asking again after a second, h->retries_max times, while it may pass. */
int cli_session_ask_again(struct cli_session *h, const struct client_call *call,
                          struct pending *pending);

/** The result of a request that is done. returns  as cli_session_ask(). */
int cli_session_judge(struct cli_session *h, const struct pending *pending);

/** Wait that long, or until a signal. returns 0 or -EINTR. */
int cli_session_pause(struct cli_session *h, unsigned pause_ms);

#endif
