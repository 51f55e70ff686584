// For timegm() and gmtime_r(), which only calculate.
#define _DEFAULT_SOURCE // NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

#include <stdio.h>
#include <string.h>

#include "control/base/bytes/ascii.h"
#include "control/base/text/timestamp.h"

// Reads the numbers that a pattern marks with '0'. returns  the rest of the text, or NULL.
static const char *read_numbers(const char *text, const char *pattern, int *numbers)
{
        for (; *pattern != '\0'; pattern++, text++) {
                if (*pattern == '0' ? !text_is_digit(*text) : *text != *pattern)
                        return NULL;
                if (*pattern == '0')
                        *numbers = *numbers * 10 + (*text - '0');
                else
                        numbers++;
        }
        return text;
}

bool timestamp_parse(const char *text, struct timespec *out)
{
        int n[6] = {0}, zone[2] = {0};
        const char *end;
        struct tm parts;

        text = read_numbers(text, "0000-00-00T00:00:00", n);
        if (text == NULL)
                return false;
        parts = (struct tm){.tm_year = n[0] - 1900,
                            .tm_mon = n[1] - 1,
                            .tm_mday = n[2],
                            .tm_hour = n[3],
                            .tm_min = n[4],
                            .tm_sec = n[5]};
        *out = (struct timespec){timegm(&parts), 0};
        // A part that is out of range has been carried over.
        if (parts.tm_mon != n[1] - 1 || parts.tm_mday != n[2] || parts.tm_min != n[4])
                return false;
        if (*text == '.' && text_is_digit(text[1])) {
                for (long unit = 100000000; text_is_digit(*++text); unit /= 10)
                        out->tv_nsec += unit * (*text - '0');
        }
        if (*text != '+' && *text != '-')
                return strcmp(text, "Z") == 0;
        end = read_numbers(text + 1, "00:00", zone);
        out->tv_sec += (*text == '+' ? -60L : 60L) * (zone[0] * 60 + zone[1]);
        return end != NULL && *end == '\0' && zone[0] < 24 && zone[1] < 60;
}

const char *timestamp_format(struct timespec at, char out[TIMESTAMP_TEXT_MAX])
{
        struct tm parts = {0};
        char *end;

        gmtime_r(&at.tv_sec, &parts);
        snprintf(out, TIMESTAMP_TEXT_MAX - 1, "%04ld-%02d-%02dT%02d:%02d:%02d.%09u",
                 parts.tm_year + 1900L, parts.tm_mon + 1, parts.tm_mday, parts.tm_hour,
                 parts.tm_min, parts.tm_sec, (unsigned)at.tv_nsec);
        for (end = strchr(out, '\0'); end[-1] == '0';)
                end--;
        memcpy(end - (end[-1] == '.'), "Z", 2);
        return out;
}
