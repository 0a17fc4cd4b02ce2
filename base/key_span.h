/*
 * key_span.h - a span of keys, [start, end).
 *
 * An empty end is above all keys, and means nothing else. An empty start is the first key, as the
 * order of bytes has it. So a zeroed span holds all keys, and a single key k is [k, k 0x00).
 * A span does not own its bytes. Thread: pure functions.
 */
#ifndef MRD_BASE_KEY_SPAN_H
#define MRD_BASE_KEY_SPAN_H

#include "base/arena.h"
#include "base/array.h"
#include "base/bytes.h"

struct key_span {
    struct bytes start, end;
};

struct key_spans {
    ARRAY_OF(struct key_span)
};

/* The span of a struct that has the members `start` and `end` among others. */
#define KEY_SPAN_OF(x) ((struct key_span){(x)->start, (x)->end})

static inline bool key_before_end(struct bytes key, struct bytes end)
{
    return end.len == 0 || bytes_cmp(key, end) < 0;
}

/* Returns whether the end `a` is below the end `b`. */
static inline bool key_end_below(struct bytes a, struct bytes b)
{
    return a.len != 0 && key_before_end(a, b);
}

static inline struct bytes key_end_min(struct bytes a, struct bytes b)
{
    return key_end_below(a, b) ? a : b;
}

static inline bool key_span_is_empty(struct key_span s)
{
    return !key_before_end(s.start, s.end);
}

static inline bool key_span_is_single(struct key_span s)
{
    return s.end.len == s.start.len + 1 && s.end.ptr[s.start.len] == 0 &&
           bytes_starts(s.end, s.start);
}

static inline bool key_span_contains(struct key_span s, struct bytes key)
{
    return bytes_cmp(s.start, key) <= 0 && key_before_end(key, s.end);
}

/* Neither span may be empty. */
static inline bool key_span_overlaps(struct key_span a, struct key_span b)
{
    return key_before_end(a.start, b.end) && key_before_end(b.start, a.end);
}

/* The result may be empty. */
static inline struct key_span key_span_intersect(struct key_span a, struct key_span b)
{
    return (struct key_span){bytes_cmp(a.start, b.start) > 0 ? a.start : b.start,
                             key_end_min(a.end, b.end)};
}

/* Returns the span of one key, in mem. */
struct key_span key_span_single(struct arena *mem, struct bytes key);
struct key_span key_span_copy(struct arena *mem, struct key_span s);

/* Orders spans for qsort(): by start, and the longest of equal starts first. */
int key_span_order(const void *a, const void *b);
/* Extends *io by `next`, which starts no lower, and returns true if they overlap or touch. */
bool key_span_absorb(struct key_span *io, struct key_span next);
/* Sorts the spans and joins those that overlap or touch. Returns how many remain. */
size_t key_spans_unite(struct key_span *spans, size_t n);

/* The encoding is the start and the end, each with its length. */
void key_span_put(struct buf *out, struct key_span s);
/* The result points into the input. It is not checked for being empty. */
struct key_span key_span_read(struct rd *in);

#endif
