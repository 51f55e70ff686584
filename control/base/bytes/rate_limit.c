#include "control/base/bytes/rate_limit.h"

void rate_limit_init(struct rate_limit *limit, double per_s, double burst, uint64_t now_ms)
{
        *limit = (struct rate_limit){per_s, burst, burst, now_ms};
}

bool rate_limit_take(struct rate_limit *limit, uint64_t now_ms)
{
        if (limit->per_s <= 0)
                return true;
        if (now_ms > limit->at_ms)
                limit->tokens += (double)(now_ms - limit->at_ms) * limit->per_s / 1000.0;
        limit->at_ms = now_ms;
        if (limit->tokens > limit->burst)
                limit->tokens = limit->burst;
        if (limit->tokens < 1)
                return false;
        limit->tokens -= 1;
        return true;
}
