#include "control/base/log/log_queue.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct waiting {
        struct waiting *next;
        size_t size;
        struct log_entry entry;
        char texts[]; // module and message
};

struct log_outlet {
        pthread_t thread;
        pthread_mutex_t mutex; // never held while writing
        pthread_cond_t changed;
        pthread_cond_t idle; // nothing waits, or the thread has ended
        struct waiting *first, **last;
        size_t size, size_max; // what waits and what is being written
        uint64_t dropped, dropped_total;
        bool is_dropping, is_ending, has_ended;
        log_outlet_write_fn write;
        void *arg;
};

static struct waiting *copy_entry(const struct log_entry *entry)
{
        size_t module_size = entry->module != NULL ? strlen(entry->module) + 1 : 0;
        size_t message_size = strlen(entry->message) + 1;
        size_t size = sizeof(struct waiting) + module_size + message_size;
        struct waiting *copy = malloc(size);

        if (copy == NULL)
                return NULL;
        *copy = (struct waiting){.size = size, .entry = *entry};
        if (module_size > 0) {
                memcpy(copy->texts, entry->module, module_size);
                copy->entry.module = copy->texts;
        }
        memcpy(copy->texts + module_size, entry->message, message_size);
        copy->entry.message = copy->texts + module_size;
        return copy;
}

static void append(struct log_outlet *outlet, struct waiting *take_entry)
{
        *outlet->last = take_entry;
        outlet->last = &take_entry->next;
        outlet->size += take_entry->size;
}

// All entries that wait are older than those dropped, so the end of the queue is their place.
static void tell_dropped(struct log_outlet *outlet)
{
        char text[128];
        struct log_entry entry = {.level = LOG_LEVEL_WARN, .module = "agent", .message = text};
        struct waiting *copy;

        clock_gettime(CLOCK_REALTIME, &entry.time);
        snprintf(text, sizeof(text), "Log lines were dropped, as they were not taken: lines=%llu",
                 (unsigned long long)outlet->dropped);
        copy = copy_entry(&entry);
        if (copy == NULL)
                return;
        append(outlet, copy);
        outlet->dropped = 0;
        outlet->is_dropping = false;
}

static void write_first(struct log_outlet *outlet)
{
        struct waiting *first = outlet->first;

        outlet->first = first->next;
        if (outlet->first == NULL)
                outlet->last = &outlet->first;
        pthread_mutex_unlock(&outlet->mutex);
        outlet->write(outlet->arg, &first->entry);
        pthread_mutex_lock(&outlet->mutex);
        outlet->size -= first->size;
        free(first);
}

static void *run(void *arg)
{
        struct log_outlet *outlet = arg;

        pthread_mutex_lock(&outlet->mutex);
        for (;;) {
                if (outlet->is_dropping && outlet->size <= outlet->size_max / 2)
                        tell_dropped(outlet);
                if (outlet->first != NULL) {
                        write_first(outlet);
                        continue;
                }
                pthread_cond_broadcast(&outlet->idle);
                if (outlet->is_ending)
                        break;
                pthread_cond_wait(&outlet->changed, &outlet->mutex);
        }
        outlet->has_ended = true;
        pthread_mutex_unlock(&outlet->mutex);
        return NULL;
}

// Signals are the loop's, and a closed pipe must not end the process.
static int start_thread(struct log_outlet *outlet)
{
        sigset_t all, before;
        int ret;

        sigfillset(&all);
        pthread_sigmask(SIG_SETMASK, &all, &before);
        ret = pthread_create(&outlet->thread, NULL, run, outlet);
        pthread_sigmask(SIG_SETMASK, &before, NULL);
        return -ret;
}

static void free_outlet(struct log_outlet *outlet)
{
        pthread_cond_destroy(&outlet->idle);
        pthread_cond_destroy(&outlet->changed);
        pthread_mutex_destroy(&outlet->mutex);
        free(outlet);
}

int log_outlet_create(log_outlet_write_fn write, void *arg, size_t bytes_max,
                      struct log_outlet **out)
{
        struct log_outlet *outlet = calloc(1, sizeof(*outlet));
        pthread_condattr_t monotonic;
        int ret;

        if (outlet == NULL)
                return -ENOMEM;
        outlet->last = &outlet->first;
        outlet->size_max = bytes_max;
        outlet->write = write;
        outlet->arg = arg;
        pthread_mutex_init(&outlet->mutex, NULL);
        pthread_cond_init(&outlet->changed, NULL);
        pthread_condattr_init(&monotonic);
        pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
        pthread_cond_init(&outlet->idle, &monotonic);
        pthread_condattr_destroy(&monotonic);
        ret = start_thread(outlet);
        if (ret < 0)
                free_outlet(outlet);
        else
                *out = outlet;
        return ret;
}

void log_outlet_put(struct log_outlet *outlet, const struct log_entry *entry)
{
        struct waiting *copy = copy_entry(entry);

        pthread_mutex_lock(&outlet->mutex);
        if (copy == NULL || outlet->is_dropping || outlet->size + copy->size > outlet->size_max) {
                free(copy);
                outlet->is_dropping = true;
                outlet->dropped++;
                outlet->dropped_total++;
        } else {
                append(outlet, copy);
        }
        pthread_cond_signal(&outlet->changed);
        pthread_mutex_unlock(&outlet->mutex);
}

void log_outlet_flush(struct log_outlet *outlet, const struct timespec *deadline)
{
        pthread_mutex_lock(&outlet->mutex);
        while (outlet->size > 0 &&
               pthread_cond_timedwait(&outlet->idle, &outlet->mutex, deadline) == 0)
                ;
        pthread_mutex_unlock(&outlet->mutex);
}

uint64_t log_outlet_dropped(struct log_outlet *outlet)
{
        uint64_t count;

        pthread_mutex_lock(&outlet->mutex);
        count = outlet->dropped_total;
        pthread_mutex_unlock(&outlet->mutex);
        return count;
}

bool log_outlet_end(struct log_outlet *take_outlet, const struct timespec *deadline)
{
        bool has_ended;

        pthread_mutex_lock(&take_outlet->mutex);
        take_outlet->is_ending = true;
        pthread_cond_signal(&take_outlet->changed);
        while (!take_outlet->has_ended &&
               pthread_cond_timedwait(&take_outlet->idle, &take_outlet->mutex, deadline) == 0)
                ;
        has_ended = take_outlet->has_ended;
        pthread_mutex_unlock(&take_outlet->mutex);
        if (!has_ended) {
                pthread_detach(take_outlet->thread);
                return false;
        }
        pthread_join(take_outlet->thread, NULL);
        free_outlet(take_outlet);
        return true;
}
