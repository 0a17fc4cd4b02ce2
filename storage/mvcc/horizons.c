#include "storage/mvcc/horizons.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/key_span.h"

enum { HORIZONS_FORMAT = 1 };

struct horizons *horizons_make(const struct horizon *pieces, size_t n)
{
    size_t n_bytes = 0;
    struct horizons *h;
    uint8_t *free_bytes;

    ASSERT(n > 0 && pieces[0].start.len == 0);
    for (size_t i = 0; i < n; i++)
        n_bytes += pieces[i].start.len;
    h = xmalloc(sizeof *h + n * sizeof h->at[0] + n_bytes);
    free_bytes = (uint8_t *)&h->at[n];
    h->n = 0;
    for (size_t i = 0; i < n; i++) {
        struct horizon *last = h->n > 0 ? &h->at[h->n - 1] : NULL;
        struct bytes start = pieces[i].start;

        ASSERT(last == NULL || bytes_cmp(last->start, start) < 0);
        if (last != NULL && last->ts == pieces[i].ts)
            continue;
        if (start.len > 0)
            memcpy(free_bytes, start.ptr, start.len);
        h->at[h->n++] = (struct horizon){bytes_of(free_bytes, start.len), pieces[i].ts};
        free_bytes += start.len;
    }
    return h;
}

struct horizons *horizons_of(tstamp ts)
{
    return horizons_make(&(struct horizon){.ts = ts}, 1);
}

struct horizons *horizons_copy(const struct horizons *h)
{
    return horizons_make(h->at, h->n);
}

/* The piece in which the key lies. */
static size_t piece_of(const struct horizons *h, struct bytes key)
{
    size_t lo = 0, hi = h->n;

    while (hi - lo > 1) {
        size_t mid = lo + (hi - lo) / 2;

        if (bytes_cmp(h->at[mid].start, key) <= 0)
            lo = mid;
        else
            hi = mid;
    }
    return lo;
}

struct horizons *horizons_join(const struct horizons *left, struct bytes border,
                               const struct horizons *right)
{
    struct horizon *pieces = xmalloc((left->n + right->n) * sizeof *pieces);
    size_t n = 0, first = piece_of(right, border);
    struct horizons *h;

    while (n < left->n && (n == 0 || bytes_cmp(left->at[n].start, border) < 0)) {
        pieces[n] = left->at[n];
        n++;
    }
    if (border.len == 0)
        n = 0;
    pieces[n++] = (struct horizon){border, right->at[first].ts};
    for (size_t i = first + 1; i < right->n; i++)
        pieces[n++] = right->at[i];
    h = horizons_make(pieces, n);
    free(pieces);
    return h;
}

struct horizons *horizons_higher(const struct horizons *a, const struct horizons *b)
{
    struct horizon *pieces = xmalloc((a->n + b->n) * sizeof *pieces);
    struct horizons *h;
    size_t i = 0, j = 0, n = 0;

    /* Where a piece of either begins one of the result does; the pieces before i and j are those that last there. */
    while (i < a->n || j < b->n) {
        int c = i == a->n ? 1 : j == b->n ? -1 : bytes_cmp(a->at[i].start, b->at[j].start);
        struct bytes start = c <= 0 ? a->at[i].start : b->at[j].start;
        tstamp x, y;

        i += c <= 0;
        j += c >= 0;
        x = a->at[i - 1].ts;
        y = b->at[j - 1].ts;
        pieces[n++] = (struct horizon){start, x > y ? x : y};
    }
    h = horizons_make(pieces, n);
    free(pieces);
    return h;
}

bool horizons_eq(const struct horizons *a, const struct horizons *b)
{
    bool same = a->n == b->n;

    for (size_t i = 0; same && i < a->n; i++)
        same = a->at[i].ts == b->at[i].ts && bytes_eq(a->at[i].start, b->at[i].start);
    return same;
}

tstamp horizons_at(const struct horizons *h, struct bytes key)
{
    return h->at[piece_of(h, key)].ts;
}

tstamp horizons_most(const struct horizons *h, struct bytes start, struct bytes end)
{
    size_t i = piece_of(h, start);
    tstamp most = h->at[i].ts;

    while (++i < h->n && key_before_end(h->at[i].start, end))
        most = h->at[i].ts > most ? h->at[i].ts : most;
    return most;
}

tstamp horizons_least(const struct horizons *h, struct bytes start, struct bytes end)
{
    size_t i = piece_of(h, start);
    tstamp least = h->at[i].ts;

    while (++i < h->n && key_before_end(h->at[i].start, end))
        least = h->at[i].ts < least ? h->at[i].ts : least;
    return least;
}

/* The highest one goes first: whoever knows no pieces refuses more than it must, and never less. */
void horizons_encode(struct buf *out, const struct horizons *h)
{
    buf_put_u64(out, (uint64_t)horizons_most(h, bytes_of(NULL, 0), bytes_of(NULL, 0)));
    if (h->n == 1)
        return;
    buf_put_u8(out, HORIZONS_FORMAT);
    buf_put_varint(out, h->n);
    for (size_t i = 0; i < h->n; i++) {
        buf_put_bytes(out, h->at[i].start);
        buf_put_u64(out, (uint64_t)h->at[i].ts);
    }
}

struct horizons *horizons_decode(struct bytes in)
{
    struct rd r = rd_of(in);
    tstamp most = (tstamp)rd_u64(&r);
    struct horizons *h = NULL;
    struct horizon *pieces;
    uint64_t n;

    if (r.bad || rd_left(&r) == 0)
        return r.bad ? NULL : horizons_of(most);
    if (rd_u8(&r) != HORIZONS_FORMAT)
        return NULL;
    n = rd_varint(&r);
    if (n == 0 || n > rd_left(&r)) /* each takes nine bytes */
        return NULL;
    pieces = xmalloc(n * sizeof *pieces);
    for (size_t i = 0; i < n; i++) {
        pieces[i].start = rd_bytes(&r);
        pieces[i].ts = (tstamp)rd_u64(&r);
        if (i == 0 ? pieces[i].start.len != 0
                   : bytes_cmp(pieces[i - 1].start, pieces[i].start) >= 0)
            r.bad = true;
    }
    if (!r.bad && rd_left(&r) == 0)
        h = horizons_make(pieces, n);
    free(pieces);
    return h;
}
