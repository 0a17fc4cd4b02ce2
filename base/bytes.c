#include "base/bytes.h"

#include <stdio.h>

#include "base/check.h"
#include "base/memory_guard.h"

enum { BUF_DOUBLE_MAX = 8 * 1024 * 1024 }; /* under a guard, a larger one grows by a quarter */

void buf_fini(struct buf *b)
{
    scratch_free(b->ptr);
    memset(b, 0, sizeof *b);
}

uint8_t *buf_grow(struct buf *b, size_t n)
{
    struct memory_guard *guard = memory_guard_active();
    size_t cap = b->cap < 64 ? 64 : b->cap * 2;

    while (cap - b->len < n)
        cap *= 2;
    if (guard != NULL) {
        size_t need = b->len + n;

        if (cap > BUF_DOUBLE_MAX)
            cap = need > b->cap + b->cap / 4 ? need : b->cap + b->cap / 4;
        cap = b->cap + memory_guard_admit_scratch(guard, need - b->cap, cap - b->cap);
    }
    b->ptr = scratch_realloc(b->ptr, b->cap, cap);
    b->cap = cap;
    return b->ptr + b->len;
}

void buf_put(struct buf *b, const void *ptr, size_t len)
{
    if (len > 0)
        memcpy(buf_extend(b, len), ptr, len);
}

void buf_printf(struct buf *b, const char *fmt, ...)
{
    va_list ap, again;
    int n;

    va_start(ap, fmt);
    va_copy(again, ap);
    n = vsnprintf(NULL, 0, fmt, ap);
    ASSERT(n >= 0);
    (void)vsnprintf((char *)buf_reserve(b, (size_t)n + 1), (size_t)n + 1, fmt,
                    again); /* the length was just measured */
    b->len += (size_t)n;
    va_end(again);
    va_end(ap);
}

static void put_le(uint8_t *p, uint64_t v, size_t n)
{
    v = htole64(v);
    memcpy(p, &v, n);
}

void buf_put_u16(struct buf *b, uint16_t v)
{
    put_le(buf_extend(b, 2), v, 2);
}

void buf_put_u32(struct buf *b, uint32_t v)
{
    put_le(buf_extend(b, 4), v, 4);
}

void buf_put_u64(struct buf *b, uint64_t v)
{
    put_le(buf_extend(b, 8), v, 8);
}

void buf_put_long_varint(struct buf *b, uint64_t v)
{
    uint8_t *p = buf_reserve(b, 10);
    size_t n = 0;

    while (v >= 0x80) {
        p[n++] = (uint8_t)(v | 0x80);
        v >>= 7;
    }
    p[n++] = (uint8_t)v;
    b->len += n;
}

void buf_put_bytes(struct buf *b, struct bytes v)
{
    buf_put_varint(b, v.len);
    buf_put(b, v.ptr, v.len);
}

void buf_set_u32(struct buf *b, size_t at, uint32_t v)
{
    ASSERT(at + 4 <= b->len);
    put_le(b->ptr + at, v, 4);
}

uint64_t rd_long_varint(struct rd *r)
{
    uint64_t v = 0;

    for (int shift = 0; shift < 64; shift += 7) {
        const uint8_t *p = rd_take(r, 1);

        if (p == NULL)
            return 0;
        if (shift == 63 && *p > 1)
            break;
        v |= (uint64_t)(*p & 0x7f) << shift;
        if ((*p & 0x80) == 0)
            return v;
    }
    r->bad = true;
    return 0;
}
