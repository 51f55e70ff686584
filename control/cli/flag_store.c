// The functions behind FLAG_MEMBER(). flags.c has checked each value against its flag's kind.

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "control/base/text/duration.h"
#include "control/cli/cli.h"

int flag_parse_uint(const char *value, uint64_t *out, const char **why)
{
        char *end;

        errno = 0;
        *out = strtoull(value, &end, 0);
        *why = errno == ERANGE ? "value out of range" : "parse error";
        return *value < '0' || *value > '9' || *end != '\0' || errno != 0 ? -EINVAL : 0;
}

static void *member_of(void *context, const struct flag *flag)
{
        return (char *)context + *(const size_t *)flag->target;
}

int flag_store_bool(void *context, const struct flag *flag, const char *value, const char **why)
{
        (void)why;
        *(bool *)member_of(context, flag) = strcmp(value, "true") == 0;
        return 0;
}

int flag_store_text(void *context, const struct flag *flag, const char *value, const char **why)
{
        (void)why;
        *(const char **)member_of(context, flag) = value;
        return 0;
}

int flag_store_int(void *context, const struct flag *flag, const char *value, const char **why)
{
        (void)why;
        *(int *)member_of(context, flag) = (int)strtol(value, NULL, 10);
        return 0;
}

int flag_store_int64(void *context, const struct flag *flag, const char *value, const char **why)
{
        (void)why;
        if (flag->kind == FLAG_DURATION)
                return duration_parse(value, member_of(context, flag));
        *(int64_t *)member_of(context, flag) = strtol(value, NULL, 10);
        return 0;
}

int flag_store_uint64(void *context, const struct flag *flag, const char *value, const char **why)
{
        return flag_parse_uint(value, member_of(context, flag), why);
}
