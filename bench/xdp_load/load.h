#ifndef LICTOR_BENCH_XDP_LOAD_H
#define LICTOR_BENCH_XDP_LOAD_H

/** The memory that the generator's BPF program shares with the program that runs it. */

#include <linux/types.h>

#define LOAD_FRAME_MAX   159u
#define LOAD_FRAME_COUNT 64000u

struct load_frame {
        __u8 bytes[LOAD_FRAME_MAX];
        __u8 length;
};

struct load {
        __u64 is_ending; /* answers are no longer followed by questions */
        __u64 asked;
        __u64 answered;
        __u64 wrong; /* of those: neither NOERROR nor NXDOMAIN */
        _Alignas(64) struct load_frame frames[LOAD_FRAME_COUNT];
};

#endif
