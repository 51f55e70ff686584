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

struct log_queue {
        pthread_t thread;
        pthread_mutex_t mutex; // never held while writing
        pthread_cond_t changed;
        pthread_cond_t idle; // nothing waits, or the thread has ended
        struct waiting *first, **last;
        size_t size, size_max; // what waits and what is being written
        uint64_t dropped, dropped_total;
        bool is_dropping, is_ending, has_ended;
        log_queue_write_fn write;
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

static void append(struct log_queue *queue, struct waiting *take_entry)
{
        *queue->last = take_entry;
        queue->last = &take_entry->next;
        queue->size += take_entry->size;
}

// All entries that wait are older than those dropped, so the end of the queue is their place.
static void tell_dropped(struct log_queue *queue)
{
        char text[128];
        struct log_entry entry = {.level = LOG_LEVEL_WARN, .module = "agent", .message = text};
        struct waiting *copy;

        clock_gettime(CLOCK_REALTIME, &entry.time);
        snprintf(text, sizeof(text), "Log lines were dropped, as they were not taken: lines=%llu",
                 (unsigned long long)queue->dropped);
        copy = copy_entry(&entry);
        if (copy == NULL)
                return;
        append(queue, copy);
        queue->dropped = 0;
        queue->is_dropping = false;
}

static void write_first(struct log_queue *queue)
{
        struct waiting *first = queue->first;

        queue->first = first->next;
        if (queue->first == NULL)
                queue->last = &queue->first;
        pthread_mutex_unlock(&queue->mutex);
        queue->write(queue->arg, &first->entry);
        pthread_mutex_lock(&queue->mutex);
        queue->size -= first->size;
        free(first);
}

static void *run(void *arg)
{
        struct log_queue *queue = arg;

        pthread_mutex_lock(&queue->mutex);
        for (;;) {
                if (queue->is_dropping && queue->size <= queue->size_max / 2)
                        tell_dropped(queue);
                if (queue->first != NULL) {
                        write_first(queue);
                        continue;
                }
                pthread_cond_broadcast(&queue->idle);
                if (queue->is_ending)
                        break;
                pthread_cond_wait(&queue->changed, &queue->mutex);
        }
        queue->has_ended = true;
        pthread_mutex_unlock(&queue->mutex);
        return NULL;
}

// Signals are the loop's, and a closed pipe must not end the process.
static int start_thread(struct log_queue *queue)
{
        sigset_t all, before;
        int ret;

        sigfillset(&all);
        pthread_sigmask(SIG_SETMASK, &all, &before);
        ret = pthread_create(&queue->thread, NULL, run, queue);
        pthread_sigmask(SIG_SETMASK, &before, NULL);
        return -ret;
}

static void free_queue(struct log_queue *queue)
{
        pthread_cond_destroy(&queue->idle);
        pthread_cond_destroy(&queue->changed);
        pthread_mutex_destroy(&queue->mutex);
        free(queue);
}

int log_queue_create(log_queue_write_fn write, void *arg, size_t bytes_max, struct log_queue **out)
{
        struct log_queue *queue = calloc(1, sizeof(*queue));
        pthread_condattr_t monotonic;
        int ret;

        if (queue == NULL)
                return -ENOMEM;
        queue->last = &queue->first;
        queue->size_max = bytes_max;
        queue->write = write;
        queue->arg = arg;
        pthread_mutex_init(&queue->mutex, NULL);
        pthread_cond_init(&queue->changed, NULL);
        pthread_condattr_init(&monotonic);
        pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
        pthread_cond_init(&queue->idle, &monotonic);
        pthread_condattr_destroy(&monotonic);
        ret = start_thread(queue);
        if (ret < 0)
                free_queue(queue);
        else
                *out = queue;
        return ret;
}

void log_queue_put(struct log_queue *queue, const struct log_entry *entry)
{
        struct waiting *copy = copy_entry(entry);

        pthread_mutex_lock(&queue->mutex);
        if (copy == NULL || queue->is_dropping || queue->size + copy->size > queue->size_max) {
                free(copy);
                queue->is_dropping = true;
                queue->dropped++;
                queue->dropped_total++;
        } else {
                append(queue, copy);
        }
        pthread_cond_signal(&queue->changed);
        pthread_mutex_unlock(&queue->mutex);
}

void log_queue_flush(struct log_queue *queue, const struct timespec *deadline)
{
        pthread_mutex_lock(&queue->mutex);
        while (queue->size > 0 &&
               pthread_cond_timedwait(&queue->idle, &queue->mutex, deadline) == 0)
                ;
        pthread_mutex_unlock(&queue->mutex);
}

uint64_t log_queue_dropped(struct log_queue *queue)
{
        uint64_t count;

        pthread_mutex_lock(&queue->mutex);
        count = queue->dropped_total;
        pthread_mutex_unlock(&queue->mutex);
        return count;
}

bool log_queue_end(struct log_queue *take_queue, const struct timespec *deadline)
{
        bool has_ended;

        pthread_mutex_lock(&take_queue->mutex);
        take_queue->is_ending = true;
        pthread_cond_signal(&take_queue->changed);
        while (!take_queue->has_ended &&
               pthread_cond_timedwait(&take_queue->idle, &take_queue->mutex, deadline) == 0)
                ;
        has_ended = take_queue->has_ended;
        pthread_mutex_unlock(&take_queue->mutex);
        if (!has_ended) {
                pthread_detach(take_queue->thread);
                return false;
        }
        pthread_join(take_queue->thread, NULL);
        free_queue(take_queue);
        return true;
}
