#ifndef LICTOR_HEX_H
#define LICTOR_HEX_H

/* Hexadecimal digits, for all layers. Not installed. */

/** The value of a digit in either letter case; -1 for any other character. */
static inline int hex_digit_value(int c)
{
        const int lower = c | 0x20;

        if (c >= '0' && c <= '9')
                return c - '0';
        return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

#endif
