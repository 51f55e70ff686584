#include "control/base/bytes/uuid.h"

#include <stdio.h>
#include <string.h>

#include "lictor/hex.h"

bool uuid_is_valid(const char *text)
{
        for (int i = 0; i < UUID_SIZE - 1; i++) {
                bool is_hyphen = i == 8 || i == 13 || i == 18 || i == 23;

                if (is_hyphen ? text[i] != '-' : hex_digit_value(text[i]) < 0)
                        return false;
        }
        return text[UUID_SIZE - 1] == '\0';
}

void uuid_make(const uint8_t random[16], char out[UUID_SIZE])
{
        for (unsigned i = 0, at = 0; i < 16; i++) {
                // Version and variant.
                unsigned byte = i == 6   ? (random[i] & 0x0fu) | 0x40
                                : i == 8 ? (random[i] & 0x3fu) | 0x80
                                         : random[i];

                if (i == 4 || i == 6 || i == 8 || i == 10)
                        out[at++] = '-';
                snprintf(out + at, 3, "%02x", byte);
                at += 2;
        }
}

uint64_t uuid_fold(const char *text)
{
        uint64_t half[2] = {0, 0};

        for (unsigned digits = 0; *text != '\0' && digits < 32; text++) {
                if (*text != '-') {
                        half[digits / 16] = half[digits / 16] << 4 | (hex_digit_value(*text) & 15);
                        digits++;
                }
        }
        return half[0] ^ half[1];
}

const char *uuid_lookup_fault(const char *text, char out[80])
{
        unsigned hyphens = 0;

        if (strlen(text) != UUID_SIZE - 1)
                return "UUID must be 36 characters";
        for (const char *c = text; *c != '\0'; c++)
                hyphens += *c == '-';
        if (hyphens > 4) {
                snprintf(out, 80, "UUID should have maximum of 4 \"-\"; got %u", hyphens);
                return out;
        }
        if (hyphens % 2 != 0)
                return "Input (without hyphens) must be even length";
        for (const char *c = text; *c != '\0'; c++) {
                if (*c == '-' || hex_digit_value(*c) >= 0)
                        continue;
                snprintf(out, 80, "Invalid UUID: encoding/hex: invalid byte: U+%04X '%c'",
                         (unsigned char)*c, *c);
                return out;
        }
        return NULL;
}
