#include "dataplane/port/handover/devices.h"

#include <pthread.h>
#include <string.h>

static struct {
        pthread_mutex_t lock; // the recovery thread opens and closes devices, too
        struct handover_device *first;
        void (*claim)(const char *name);
} devices = {.lock = PTHREAD_MUTEX_INITIALIZER};

void handover_enlist(struct handover_device *device, const struct handover_operations *operations,
                     void *owner)
{
        device->operations = operations;
        device->owner = owner;
        pthread_mutex_lock(&devices.lock);
        device->next = devices.first;
        devices.first = device;
        pthread_mutex_unlock(&devices.lock);
}

void handover_delist(struct handover_device *device)
{
        struct handover_device **link = &devices.first;

        pthread_mutex_lock(&devices.lock);
        while (*link != NULL && *link != device)
                link = &(*link)->next;
        if (*link != NULL)
                *link = device->next;
        pthread_mutex_unlock(&devices.lock);
}

void handover_describe(const struct fd_store_sink *sink)
{
        pthread_mutex_lock(&devices.lock);
        for (struct handover_device *d = devices.first; d != NULL; d = d->next)
                if (d->operations->describe != NULL)
                        d->operations->describe(d->owner, sink);
        pthread_mutex_unlock(&devices.lock);
}

// No recovery thread runs while devices yield, resume or are adopted, so the list needs no lock.
void handover_yield(const char *name, const struct fd_store_sink *sink)
{
        for (struct handover_device *d = devices.first; d != NULL; d = d->next) {
                if (d->has_yielded || (*name != '\0' && strcmp(name, d->name) != 0))
                        continue;
                d->has_yielded = true;
                if (*name != '\0' && d->operations->release != NULL)
                        d->operations->release(d->owner);
                else if (d->operations->yield != NULL)
                        d->operations->yield(d->owner, sink);
        }
}

void handover_resume(void)
{
        for (struct handover_device *d = devices.first; d != NULL; d = d->next) {
                if (d->has_yielded && d->operations->resume != NULL)
                        d->operations->resume(d->owner);
                d->has_yielded = false;
        }
}

void handover_expect(void (*claim)(const char *name))
{
        devices.claim = claim;
}

bool handover_is_expected(void)
{
        return devices.claim != NULL;
}

void handover_claim(const char *name)
{
        if (devices.claim != NULL)
                devices.claim(name);
}

int handover_adopt(const struct port_error *error)
{
        if (devices.claim == NULL)
                return 0;
        for (struct handover_device *d = devices.first; d != NULL; d = d->next)
                if (d->operations->prepare != NULL)
                        d->operations->prepare(d->owner);
        devices.claim("");
        devices.claim = NULL;
        for (struct handover_device *d = devices.first; d != NULL; d = d->next) {
                const int ret = d->operations->adopt != NULL ? d->operations->adopt(d->owner) : 0;

                if (ret < 0)
                        return port_fail(error, ret,
                                         "dataplane: cannot take over %s with its peer: %s; other "
                                         "queues or another MTU may need a restart",
                                         d->name, strerror(-ret));
        }
        return 0;
}
