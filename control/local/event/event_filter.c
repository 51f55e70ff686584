#include "control/local/event/event_filter.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

int event_filter_compile(const char *text, struct event_filter *out, char *error, size_t error_size)
{
        struct pattern_budget budget = PATTERN_BUDGET(0);
        char why[PATTERN_ERROR_MAX];
        struct pattern *pattern = NULL;

        *out = (struct event_filter){NULL, NULL};
        if (*text != '\0' && pattern_compile(text, strlen(text), &budget, &pattern, why) < 0) {
                snprintf(error, error_size, "error parsing regexp: %s: `%.60s`", why, text);
                return -EINVAL;
        }
        out->code = pattern;
        return 0;
}

void event_filter_fini(struct event_filter *filter)
{
        pattern_destroy(filter->code);
        filter->code = NULL;
}

bool event_filter_matches(const struct event_filter *filter, const char *text)
{
        struct event_filter_work own = {PATTERN_BUDGET(PATTERN_MESSAGE_STEPS), 0};
        struct event_filter_work *work = filter->work != NULL ? filter->work : &own;
        int ret;

        if (filter->code == NULL)
                return true;
        ret = pattern_match(filter->code, text, strlen(text), &work->budget, NULL, 0);
        if (ret < 0)
                work->error = ret;
        return ret > 0;
}
