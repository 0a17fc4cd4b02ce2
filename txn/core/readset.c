#include "txn/core/readset.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/keycodec.h"

enum { WIDENED_KEY_MAX = 64 }; /* bytes */

void readset_init(struct readset *r)
{
    *r = (struct readset){0};
    arena_init(&r->mem, 0);
}

void readset_fini(struct readset *r)
{
    if (r->spans == NULL)
        return;
    arena_fini(&r->mem);
    free(r->spans);
    r->spans = NULL;
    r->n = r->cap = 0;
}

static void push(struct readset *r, struct key_span span)
{
    if (r->n == r->cap) {
        r->cap = r->cap == 0 ? 8 : r->cap * 2;
        r->spans = xrealloc(r->spans, r->cap * sizeof *r->spans);
    }
    r->spans[r->n++] = span;
}

void readset_add_key(struct readset *r, struct bytes key)
{
    push(r, key_span_single(&r->mem, key));
}

void readset_add(struct readset *r, struct key_span span)
{
    struct key_span *last = r->n > 0 ? &r->spans[r->n - 1] : NULL;
    bool may_grow = last != NULL && !key_span_is_single(*last);

    ASSERT(span.end.len > 0); /* requests cannot express a span without an end */
    if (may_grow && bytes_eq(last->end, span.start))
        last->end = arena_copy(&r->mem, span.end);
    else if (may_grow && bytes_eq(last->start, span.end))
        last->start = arena_copy(&r->mem, span.start);
    else
        push(r, key_span_copy(&r->mem, span));
}

void readset_unite(struct readset *r)
{
    size_t kept = 1;

    if (r->n < 2)
        return;
    qsort(r->spans, r->n, sizeof *r->spans, key_span_order);
    for (size_t i = 1; i < r->n; i++) {
        struct key_span *last = &r->spans[kept - 1], next = r->spans[i];

        /* A single key does not extend a span: a scan may resume above such an end. */
        if (key_span_is_single(next) ? !key_before_end(next.start, last->end)
                                     : !key_span_absorb(last, next))
            r->spans[kept++] = next;
    }
    r->n = kept;
}

/* The spans are copied, so that the memory of those that were joined is freed. */
static void widen_to(struct readset *r, size_t len)
{
    struct readset wide;
    struct buf end = {0};

    readset_init(&wide);
    for (size_t i = 0; i < r->n; i++) {
        struct key_span span = r->spans[i];

        if (span.start.len > len)
            span.start.len = len;
        if (span.end.len > len) {
            buf_assign(&end, bytes_of(span.end.ptr, len));
            if (key_prefix_end(&end))
                span.end = buf_bytes(&end);
        }
        push(&wide, key_span_copy(&wide.mem, span));
    }
    buf_fini(&end);
    readset_unite(&wide);
    readset_fini(r);
    *r = wide;
}

void readset_widen(struct readset *r)
{
    size_t len = 0;

    for (size_t i = 0; i < r->n; i++)
        len = r->spans[i].start.len > len ? r->spans[i].start.len : len;
    len = len < WIDENED_KEY_MAX ? len : WIDENED_KEY_MAX;
    for (; len > 0 && r->n > READSET_MAX / 2; len--)
        widen_to(r, len);
}
