#ifndef LICTOR_CONSUL_MIRROR_SOURCE_H
#define LICTOR_CONSUL_MIRROR_SOURCE_H

/** How a mirror reads the parts of a Consul's catalog, whichever protocol carries them. */

#include <jansson.h>

#include "control/base/bytes/arena.h"
#include "control/state/records/records.h"

enum mirror_kind {
        MIRROR_NAMES,    /* the names of all services */
        MIRROR_NODES,    /* all nodes, without their checks */
        MIRROR_CRITICAL, /* all checks in that state */
        MIRROR_WARNING,  /* likewise */
        MIRROR_QUERIES,  /* the definitions of prepared queries */
        MIRROR_SERVICE,  /* the instances of one service */
};

/* The kinds before MIRROR_SERVICE are the lists, of which a catalog has one each. */
#define MIRROR_LIST_COUNT ((unsigned)MIRROR_SERVICE)

/* A tag or node metadata that nothing has: filtering by it leaves an answer's index alone. */
#define MIRROR_PROBE_KEY   "lictor-probe"
#define MIRROR_PROBE_VALUE "none"

struct mirror_instance {
        struct catalog_node node;
        struct catalog_service service;
        struct catalog_check *checks; /* its own and its node's */
        size_t check_count;
        bool is_gone; /* in a delta: it was deregistered */
};

struct mirror_answer {
        uint64_t index;
        uint64_t last_contact_ms; /* of the server that answered, with its leader */
        bool known_leader;
        bool continues; /* the call is a stream: more answers follow */
        bool is_delta;  /* of a stream: only the instances that changed */
        size_t count;
        union {
                void *items;
                const char **names;
                struct catalog_node *nodes;
                struct catalog_check *checks;
                struct mirror_instance *instances;
        };
        json_t *queries; /* an array, instead of the items */
};

struct mirror_request {
        enum mirror_kind kind;
        const char *service; /* of MIRROR_SERVICE; borrowed until the call ends */
        uint64_t index;      /* answer once the index is above this; 0: at once */
        uint64_t wait_ms;    /* or after this time */
        uint64_t timeout_ms; /* for the first answer */
        bool is_probe;       /* of a service or the nodes: only its index is wanted */
        bool stale;          /* any server may answer */
        /**
         * Never called before ask returns. The call has ended unless the answer continues.
         * @answer  borrowed until return; NULL with an @error.
         */
        void (*done)(void *arg, const char *error, const struct mirror_answer *answer);
        void *arg;
};

struct mirror_source {
        void *arg;
        /** returns  the call; NULL without memory. */
        void *(*ask)(void *arg, const struct mirror_request *request);
        /** End a call without calling its done; a stream may be cancelled from within that. */
        void (*cancel)(void *take_call);
};

#endif
