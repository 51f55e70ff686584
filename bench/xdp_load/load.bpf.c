// The generator's XDP program, which bench/xdp compiles: it turns each answer into the next
// question.

#include "load.h"

#include <bpf/bpf_helpers.h>
#include <linux/bpf.h>
#include <linux/in.h>

// Offsets in frames without IP options.
enum { ETHER_TYPE = 12, IPV4_PROTOCOL = 23, IPV4_RCODE = 45, IPV6_PROTOCOL = 20, IPV6_RCODE = 65 };
enum { NOERROR = 0, NXDOMAIN = 3 };

struct load load;

static inline int is_whole(__u64 *length)
{
        if (*length > LOAD_FRAME_MAX)
                return 0;
        barrier_var(*length);
        return *length > IPV4_RCODE;
}

SEC("xdp") int ask_again(struct xdp_md *context)
{
        const __u8 *frame = (__u8 *)(long)context->data, *end = (__u8 *)(long)context->data_end;
        const struct load_frame *next = &load.frames[0];
        __u64 number = load.asked % LOAD_FRAME_COUNT, length;
        __u8 rcode;

        if (frame + IPV6_RCODE >= end)
                return XDP_PASS;
        if (frame[ETHER_TYPE] == 8 && frame[ETHER_TYPE + 1] == 0 &&
            frame[IPV4_PROTOCOL] == IPPROTO_UDP)
                rcode = frame[IPV4_RCODE] & 15;
        else if (frame[ETHER_TYPE] == 0x86 && frame[IPV6_PROTOCOL] == IPPROTO_UDP)
                rcode = frame[IPV6_RCODE] & 15;
        else
                return XDP_PASS;
        load.answered++;
        load.wrong += rcode != NOERROR && rcode != NXDOMAIN;
        // The verifier does not know the bounds of a remainder, and the compiler would drop the
        // test.
        barrier_var(number);
        if (number < LOAD_FRAME_COUNT)
                next += number;
        length = next->length;
        if (load.is_ending || !is_whole(&length) ||
            bpf_xdp_adjust_tail(context, (int)length - (int)(end - frame)) != 0 ||
            bpf_xdp_store_bytes(context, 0, (void *)next->bytes, length) != 0)
                return XDP_DROP;
        load.asked++;
        return XDP_TX;
}
