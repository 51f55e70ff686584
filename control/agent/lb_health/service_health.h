#ifndef LICTOR_LB_HEALTH_SERVICE_HEALTH_H
#define LICTOR_LB_HEALTH_SERVICE_HEALTH_H

/** What load balancers are told of a service: its instances' health as one state and a weight. */

#include "control/state/acl/identity.h"
#include "control/state/store/store.h"
#include "dataplane/reflect/reflect.h"

/* The instances that a probe asks about. */
struct health_selector {
        const char *service;
        const char *node; /* "": on any node */
        const char *id;   /* "": any instance; an ID needs a node */
};

/* Everything that health is computed from. */
struct health_source {
        const struct store *store;
        const struct acl_identity *identity; /* only what it may read counts; borrowed */
        bool is_ready;                       /* else all health is unknown */
        bool only_passing;                   /* a warning counts as critical */
        char **drained; /* "SERVICE", "SERVICE/NODE" or "SERVICE/NODE/ID"; sorted */
        size_t drained_count;
        uint64_t version; /* to be raised when a member above changes */
        /* Called when a view may have changed; must not read views. May be NULL. */
        void (*changed)(void *arg);
        void *arg;
};

/** Replace the drained names by copies of these; with none, the source holds no memory. */
void health_source_set_drained(struct health_source *source, const char *const names[],
                               size_t count);

/** Whether the store has caught up, and may be read. */
bool health_source_is_known(const struct health_source *source);

/** Note a change of the source's members. */
void health_source_touch(struct health_source *source);

/* A selector's health, cached until the store or the source changes. */
struct health_view;

/** @source  borrowed. @selector  copied. returns  never NULL. */
struct health_view *health_view_create(const struct health_source *source,
                                       const struct health_selector *selector);
/** NULL is allowed. */
void health_view_destroy(struct health_view *take_view);

/** Whether a view was made for this selector, in any letter case. */
bool health_view_matches(const struct health_view *view, const struct health_selector *selector);

/** The health; it lags by at most 1 ms for every HEALTH_INSTANCES_PER_MS instances walked. */
struct reflect_health health_view_read(struct health_view *view, uint64_t now_ms);

#define HEALTH_INSTANCES_PER_MS 200u

#endif
