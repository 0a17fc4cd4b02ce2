#include "sql/types/utf8.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "base/utf8_valid.h"

static enum status bad_sequence(const uint8_t *p, size_t n, struct err *err)
{
    static const size_t by_lead[] = {2, 2, 3,
                                     4}; /* 10x, 110x, 1110, 1111: how many bytes are shown */
    size_t show = p[0] < 0x80 ? 1 : p[0] < 0xc0 ? 1 : by_lead[((p[0] >> 4) & 3)];
    char hex[32];
    size_t len = 0;

    if (p[0] > 0xf4)
        show = 1;
    for (size_t i = 0; i < show && i < n; i++)
        len += (size_t)snprintf(hex + len, sizeof hex - len, i == 0 ? "0x%02x" : " 0x%02x", p[i]);
    return err_set(err, ST_REJECT, SQLSTATE_CHARACTER_NOT_IN_REPERTOIRE,
                   "invalid byte sequence for encoding \"UTF8\": %s", hex);
}

enum status utf8_check(struct bytes text, struct err *err)
{
    size_t at = 0;

    while (at < text.len) {
        uint64_t eight;
        size_t n;

        /* Eight plain characters at a time: no high bit, and no zero byte. */
        if (text.len - at >= 8) {
            memcpy(&eight, text.ptr + at, 8);
            if (((eight | (eight - UINT64_C(0x0101010101010101))) & UINT64_C(0x8080808080808080)) ==
                0) {
                at += 8;
                continue;
            }
        }
        n = utf8_valid_step(text.ptr + at, text.len - at);
        if (n == 0)
            return bad_sequence(text.ptr + at, text.len - at, err);
        at += n;
    }
    return ST_OK;
}

void utf8_repair(char *text)
{
    size_t len = strlen(text);

    for (size_t at = 0, n; at < len; at += n) {
        n = utf8_valid_step((const uint8_t *)text + at, len - at);
        if (n == 0) {
            text[at] = '?';
            n = 1;
        }
    }
}

size_t utf8_count(struct bytes text)
{
    size_t n = 0;

    for (size_t i = 0; i < text.len; i++)
        n += (text.ptr[i] & 0xc0) != 0x80;
    return n;
}

size_t utf8_offset(struct bytes text, size_t chars)
{
    size_t at = 0;

    for (; chars > 0 && at < text.len; chars--)
        at += utf8_step(text, at);
    return at;
}

size_t utf8_clip(struct bytes text, size_t max)
{
    if (text.len <= max)
        return text.len;
    while (max > 0 && (text.ptr[max] & 0xc0) == 0x80)
        max--;
    return max;
}

size_t utf8_put(uint32_t c, uint8_t *out)
{
    if (c < 0x80) {
        out[0] = (uint8_t)c;
        return 1;
    }
    if (c < 0x800) {
        out[0] = (uint8_t)(0xc0 | c >> 6);
        out[1] = (uint8_t)(0x80 | (c & 0x3f));
        return 2;
    }
    if (c < 0x10000) {
        out[0] = (uint8_t)(0xe0 | c >> 12);
        out[1] = (uint8_t)(0x80 | (c >> 6 & 0x3f));
        out[2] = (uint8_t)(0x80 | (c & 0x3f));
        return 3;
    }
    out[0] = (uint8_t)(0xf0 | c >> 18);
    out[1] = (uint8_t)(0x80 | (c >> 12 & 0x3f));
    out[2] = (uint8_t)(0x80 | (c >> 6 & 0x3f));
    out[3] = (uint8_t)(0x80 | (c & 0x3f));
    return 4;
}

uint32_t utf8_get(struct bytes text, size_t at)
{
    size_t n = utf8_step(text, at);
    uint32_t c = text.ptr[at];

    if (n == 1)
        return c;
    c &= 0x7fU >> n;
    for (size_t i = 1; i < n; i++)
        c = c << 6 | (text.ptr[at + i] & 0x3fU);
    return c;
}
