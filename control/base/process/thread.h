#ifndef CONTROL_BASE_PROCESS_THREAD_H
#define CONTROL_BASE_PROCESS_THREAD_H

/** Threads that compute beside the loop. */

#include <pthread.h>

/** Start a thread that takes no signals. returns  0 or a negative errno. */
int thread_start(pthread_t *out, void *(*run)(void *arg), void *arg);

/** Name the calling thread, and let it give way to the loop where they share a processor. */
void thread_give_way(const char *name);

#endif
