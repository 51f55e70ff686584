#include "control/base/json/json_locate.h"

#include <stdlib.h>
#include <string.h>

#include "control/base/json/json_read.h"
#include "control/base/text/utf8.h"
#include "lictor/hex.h"

// Halves of surrogate pairs and NUL are no mistakes here: \udXXX and \u0000 become \ueXXX.
static void mend_escapes(char *text)
{
        for (char *at = text; (at = strchr(at, '\\')) != NULL && at[1] != '\0'; at += 2) {
                if (at[1] == 'u' &&
                    (hex_digit_value(at[2]) == 0xd || strncmp(at + 2, "0000", 4) == 0))
                        at[2] = 'e';
        }
}

void json_locate(const struct encoded_text *text, size_t flags, json_error_t *error)
{
        // utf8_repair() takes no NUL, which jansson refuses in any case.
        const bool has_nul = memchr(text->bytes, '\0', text->length) != NULL;
        char *mended = has_nul ? NULL : utf8_repair(text->bytes, text->length);
        size_t passed = flags & (JSON_DECODE_ANY | JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES);
        json_error_t located;
        json_t *value;

        if (mended != NULL)
                mend_escapes(mended);
        // With these two flags jansson passes what is no mistake here.
        passed |= JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL;
        value = mended != NULL ? json_loads(mended, passed, &located)
                               : json_loadb(text->bytes, text->length, passed, &located);
        if (value == NULL)
                *error = located;
        // jansson appends the token to its words, and has no way to leave it out.
        if ((flags & JSON_READ_DISCREET) && strstr(error->text, " near '") != NULL)
                *strstr(error->text, " near '") = '\0';
        json_decref(value);
        free(mended);
}
