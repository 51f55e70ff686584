#ifndef LICTOR_BENCH_MIX_H
#define LICTOR_BENCH_MIX_H

/** The everyday mix for C programs, as bench/mix.py defines it. Link with bench_mix. */

#include "lictor/dataplane.h"

#define MIX_SERVICE_COUNT  100000u
#define MIX_QUESTION_COUNT 400000u
#define MIX_INSTANCES_MAX  100u
#define MIX_MESSAGE_MAX    120u

/** In the order of KINDS in mix.py. */
enum mix_kind { MIX_A, MIX_AAAA, MIX_SRV, MIX_MISS };

struct mix_question {
        uint8_t message[MIX_MESSAGE_MAX];
        uint32_t service; /* its number in the catalog */
        uint8_t length;
        uint8_t kind; /* enum mix_kind */
        bool has_edns;
        bool is_ipv6;
};

struct mix_service {
        char name[32];
        uint32_t instance_count;
        uint32_t *nodes; /* one number for each instance */
};

struct mix_node {
        char name[32];
        struct lictor_address address;
};

struct mix {
        struct mix_question *questions; /* in the order of asking */
        struct mix_service *services;
        struct mix_node *nodes;
        struct lictor_meta meta[4]; /* of every node */
        uint32_t question_count, service_count, node_count, meta_count;
        uint16_t port;
};

/** Run mix.py and read the mix, which lasts as long as the process. A failure ends the process. */
const struct mix *mix_load(uint32_t service_count, uint32_t question_count);

/** Service @number as an agent publishes it. The result points into @mix and to @instances. */
struct lictor_service mix_service(const struct mix *mix, uint32_t number,
                                  struct lictor_instance instances[static MIX_INSTANCES_MAX]);

#endif
