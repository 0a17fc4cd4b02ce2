#include "base/key_span.h"

#include <stdlib.h>

struct key_span key_span_single(struct arena *mem, struct bytes key)
{
    uint8_t *copy = arena_alloc(mem, key.len + 1);

    if (key.len > 0)
        memcpy(copy, key.ptr, key.len);
    copy[key.len] = 0;
    return (struct key_span){bytes_of(copy, key.len), bytes_of(copy, key.len + 1)};
}

struct key_span key_span_copy(struct arena *mem, struct key_span s)
{
    struct bytes end = arena_copy(mem, s.end);

    if (s.start.ptr == s.end.ptr && s.start.len < s.end.len) /* as a single key is stored */
        return (struct key_span){bytes_of(end.ptr, s.start.len), end};
    return (struct key_span){arena_copy(mem, s.start), end};
}

int key_span_order(const void *a, const void *b)
{
    const struct key_span *x = a, *y = b;
    int order = bytes_cmp(x->start, y->start);

    return order != 0 ? order : key_end_below(x->end, y->end) - key_end_below(y->end, x->end);
}

bool key_span_absorb(struct key_span *io, struct key_span next)
{
    if (io->end.len != 0 && bytes_cmp(io->end, next.start) < 0)
        return false;
    if (key_end_below(io->end, next.end))
        io->end = next.end;
    return true;
}

size_t key_spans_unite(struct key_span *spans, size_t n)
{
    size_t kept = 1;

    if (n < 2)
        return n;
    qsort(spans, n, sizeof *spans, key_span_order);
    for (size_t i = 1; i < n; i++) {
        if (!key_span_absorb(&spans[kept - 1], spans[i]))
            spans[kept++] = spans[i];
    }
    return kept;
}

void key_span_put(struct buf *out, struct key_span s)
{
    buf_put_bytes(out, s.start);
    buf_put_bytes(out, s.end);
}

struct key_span key_span_read(struct rd *in)
{
    struct bytes start = rd_bytes(in);

    return (struct key_span){start, rd_bytes(in)};
}
