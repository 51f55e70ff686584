// Calls that a server turns away by its request limits.

#include <string.h>

#include "control/wire/relay/relay_internal.h"
#include "lictor/random.h"

bool relay_says_elsewhere(const void *text, size_t len)
{
        const size_t end_len = strlen(error_of(ERROR_RETRY_ELSEWHERE)->text);

        return len >= end_len && memcmp((const char *)text + len - end_len,
                                        error_of(ERROR_RETRY_ELSEWHERE)->text, end_len) == 0;
}

bool relay_call_refused(struct relay_call *call, const char *address)
{
        struct relay *relay = call->relay;
        const uint64_t now_ms = uv_now(relay->options.loop), hold_ms = relay->options.hold_ms;
        uint64_t waited_ms, pause_ms;

        rotation_fail(&call->area->rotation, address, now_ms);
        if (call->refused_ms == 0)
                call->refused_ms = now_ms;
        waited_ms = now_ms - call->refused_ms;
        // What a server passes on is repeated by the client; both doing so would multiply the load.
        if (call->area->datacenter[0] != '\0' || call->is_ordered || waited_ms >= hold_ms)
                return false;
        // Pauses grow with the wait, to spare the servers.
        pause_ms = random_next(&relay->random) % (waited_ms + hold_ms / RELAY_JITTER_DIVISOR + 1);
        if (pause_ms > hold_ms - waited_ms)
                pause_ms = hold_ms - waited_ms;
        // The refusal tells more than a time-out would.
        if (call->deadline.slot != 0 &&
            call->deadline.at_ms <= now_ms + pause_ms + 2 * (uint64_t)RELAY_TICK_MS)
                return false;
        relay_call_postpone(call, now_ms + pause_ms);
        return true;
}
