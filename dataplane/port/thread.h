#ifndef LICTOR_THREAD_H
#define LICTOR_THREAD_H

#include <pthread.h>
#include <signal.h>

/**
 * Start a thread with all signals blocked: they are the control thread's business.
 * @attributes  may be NULL.
 * @name        of at most 15 bytes, or NULL.
 * returns      0 or a negative errno.
 */
static inline int thread_start(pthread_t *thread, const pthread_attr_t *attributes,
                               const char *name, void *(*run)(void *), void *arg)
{
        sigset_t all, before;
        int error;

        sigfillset(&all);
        pthread_sigmask(SIG_BLOCK, &all, &before);
        error = pthread_create(thread, attributes, run, arg);
        pthread_sigmask(SIG_SETMASK, &before, NULL);
        if (error == 0 && name != NULL)
                pthread_setname_np(*thread, name);
        return -error;
}

#endif
