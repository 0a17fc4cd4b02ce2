/*
 * utf8_valid.h - whether bytes are a UTF-8 character. A pure function.
 */
#ifndef MRD_BASE_UTF8_VALID_H
#define MRD_BASE_UTF8_VALID_H

#include <stddef.h>
#include <stdint.h>

/* The length of the character at p, of n > 0 bytes; 0 for a zero byte or an invalid sequence. */
static inline size_t utf8_valid_step(const uint8_t *p, size_t n)
{
    if (p[0] < 0x80)
        return p[0] != 0;
    if (p[0] < 0xc2)
        return 0;
    if (p[0] < 0xe0)
        return n >= 2 && (p[1] & 0xc0) == 0x80 ? 2 : 0;
    if (p[0] < 0xf0) {
        if (n < 3 || (p[1] & 0xc0) != 0x80 || (p[2] & 0xc0) != 0x80)
            return 0;
        if ((p[0] == 0xe0 && p[1] < 0xa0) || (p[0] == 0xed && p[1] >= 0xa0))
            return 0; /* too long a form, or half of a surrogate pair */
        return 3;
    }
    if (p[0] > 0xf4 || n < 4 || (p[1] & 0xc0) != 0x80 || (p[2] & 0xc0) != 0x80 ||
        (p[3] & 0xc0) != 0x80)
        return 0;
    return (p[0] == 0xf0 && p[1] < 0x90) || (p[0] == 0xf4 && p[1] >= 0x90) ? 0 : 4;
}

#endif
