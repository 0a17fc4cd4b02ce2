/*
 * hex.h - bytes as hexadecimal text. Pure functions.
 */
#ifndef MRD_BASE_HEX_H
#define MRD_BASE_HEX_H

#include "base/bytes.h"
#include "base/text.h"

/* Writes 2 * in.len lower-case digits and a zero byte. Returns out. */
static inline char *hex_encode(struct bytes in, char *out)
{
    static const char digits[] = "0123456789abcdef";

    for (size_t i = 0; i < in.len; i++) {
        out[2 * i] = digits[in.ptr[i] >> 4];
        out[2 * i + 1] = digits[in.ptr[i] & 15];
    }
    out[2 * in.len] = '\0';
    return out;
}

/* Returns false unless the text is exactly 2 * len digits, of either case. */
static inline bool hex_decode(const char *text, uint8_t *out, size_t len)
{
    if (strlen(text) != 2 * len)
        return false;
    for (size_t i = 0; i < len; i++) {
        int high = hex_value(text[2 * i]), low = hex_value(text[2 * i + 1]);

        if (high < 0 || low < 0)
            return false;
        out[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}

#endif
