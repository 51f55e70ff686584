#ifndef LICTOR_DLOPEN_H
#define LICTOR_DLOPEN_H

/**
 * Libraries that most agents never need are loaded when one of their functions is first called:
 * libcurl and what comes with it are 5 MiB of every agent's memory, libarchive and libsystemd 3.
 * This folder defines the functions used, under their own names, by passing each call on; callers
 * include the library's header as usual. Their prototypes are those of that header, as
 * scripts/cmake/dlopen.cmake writes them out. With LICTOR_LINK_ALL the libraries are linked
 * instead.
 */

#include <stdbool.h>
#include <stddef.h>

/* A library; static, as it is never unloaded. */
struct dlopen_library {
        const char *soname;
        const char *package; /* what to install when it is missing */
        void *handle;
        bool told; /* a missing library or function has been reported */
};

/**
 * Load a library, if it is not yet, and look a function up. The first failure is reported on
 * stderr. returns  its address, or NULL. context  any thread.
 */
void *dlopen_find(struct dlopen_library *library, const char *name);

/** The same, but only while *found is NULL; the address is kept there. context  any thread. */
void *dlopen_find_once(struct dlopen_library *library, const char *name, void **found);

/** Whether a lookup in the library has failed. context  any thread. */
bool dlopen_is_missing(const struct dlopen_library *library);

/**
 * Why a library could not make a handle: it is missing, and which package has it; or else "out of
 * memory". returns  constant text. context  any thread.
 */
const char *dlopen_archive_error(void);
const char *dlopen_cares_error(void);
const char *dlopen_curl_error(void);

/** Define a library, and the function above that belongs to it. */
#define DLOPEN_LIBRARY(library, error, soname, package)                                            \
        static struct dlopen_library library = {soname, package, NULL, false};                     \
        const char *error(void)                                                                    \
        {                                                                                          \
                return dlopen_is_missing(&(library)) ? "cannot load " soname "; install " package  \
                                                     : "out of memory";                            \
        }

// A function's name cannot stand in parentheses here.
// NOLINTBEGIN(bugprone-macro-parentheses)
/**
 * Define a function of a library that calls the library's own, looked up with the first call.
 * @failure  its result when the library is missing.
 */
#define DLOPEN(library, name, failure)                                                             \
        PROTOTYPE_##name                                                                           \
        {                                                                                          \
                static void *dlopen_found;                                                         \
                typeof(name) *dlopen_function =                                                    \
                    dlopen_find_once(&(library), #name, &dlopen_found);                            \
                                                                                                   \
                return dlopen_function == NULL ? (failure) : dlopen_function ARGUMENTS_##name;     \
        }

/** The same for a function without a result. */
#define DLOPEN_VOID(library, name)                                                                 \
        PROTOTYPE_##name                                                                           \
        {                                                                                          \
                static void *dlopen_found;                                                         \
                typeof(name) *dlopen_function =                                                    \
                    dlopen_find_once(&(library), #name, &dlopen_found);                            \
                                                                                                   \
                if (dlopen_function != NULL)                                                       \
                        dlopen_function ARGUMENTS_##name;                                          \
        }
// NOLINTEND(bugprone-macro-parentheses)

#endif
