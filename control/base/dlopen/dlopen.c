#include "control/base/dlopen/dlopen.h"

#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;

void *dlopen_find(struct dlopen_library *library, const char *name)
{
        void *found = NULL;

        pthread_mutex_lock(&lock);
        if (library->handle == NULL)
                library->handle = dlopen(library->soname, RTLD_LAZY | RTLD_LOCAL);
        if (library->handle != NULL)
                found = dlsym(library->handle, name);
        // Report the failure once; a function that is missing is looked up with each call.
        if (found == NULL && !library->told)
                fprintf(stderr, "lictor: cannot load %s; install %s: %s\n", library->soname,
                        library->package, dlerror());
        if (found == NULL)
                __atomic_store_n(&library->told, true, __ATOMIC_RELAXED);
        pthread_mutex_unlock(&lock);
        return found;
}

void *dlopen_find_once(struct dlopen_library *library, const char *name, void **found)
{
        void *address = __atomic_load_n(found, __ATOMIC_ACQUIRE);

        if (address == NULL) {
                address = dlopen_find(library, name);
                __atomic_store_n(found, address, __ATOMIC_RELEASE);
        }
        return address;
}

bool dlopen_is_missing(const struct dlopen_library *library)
{
        return __atomic_load_n(&library->told, __ATOMIC_RELAXED);
}
