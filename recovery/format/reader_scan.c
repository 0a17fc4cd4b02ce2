/*
 * A scan is a k-way merge with one cursor for each lane. A cursor holds a copy of its next records,
 * at most an equal share of the scan's memory. With few lanes that is a whole block. With hundreds
 * it is part of one, and the block is read again for the rest: a long chain costs time, not memory.
 */
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/heap.h"
#include "base/mutant.h"
#include "recovery/destination/destination_int.h"
#include "recovery/format/data_block.h"
#include "recovery/format/manifest_int.h"
#include "recovery/format/reader_int.h"

struct cursor {
    const struct reader_lane *lane;
    size_t piece, block, offset; /* of the first record that has not been copied yet */
    struct buf copied;           /* records that the scan wants */
    struct rd unread;            /* of those */
    struct backup_record record; /* the current one; points into `copied` */
};

struct backup_scan {
    struct backup_reader *reader;
    struct arena mem;
    struct reader_scan_options o;
    struct key_span *dead; /* to hide; ascending and disjoint */
    size_t n_dead;
    struct cursor *cursors;
    size_t n_cursors;
    size_t share;     /* bytes that one cursor may copy */
    struct heap heap; /* of the cursors that have a record */
    bool started;
    struct buf last_key; /* of the last record that the merge produced; empty at first */
    tstamp last_ts;
};

static bool comes_first(const void *a, const void *b, void *arg)
{
    const struct cursor *x = a, *y = b;

    (void)arg;
    return data_block_compare(&x->record, &y->record) < 0;
}

static void collect_dead(struct backup_scan *s)
{
    const struct backup_reader *r = s->reader;
    struct {
        ARRAY_OF(struct key_span)
    } dead = {0};

    for (const struct backup_manifest *m = r->manifests; m < r->manifests + r->n_manifests; m++)
        for (size_t i = 0; i < m->n_dead; i++)
            if (m->dead[i].ts <= s->o.t && key_span_overlaps(m->dead[i].span, s->o.span))
                *ARRAY_PUSH(&dead) = m->dead[i].span;
    s->dead = dead.items;
    s->n_dead = key_spans_unite(dead.items, dead.n);
}

/* Returns the last dead span that starts at or below the key, or NULL. */
static const struct key_span *dead_from(const struct backup_scan *s, struct bytes first)
{
    size_t low = 0, high = s->n_dead;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (bytes_cmp(s->dead[middle].start, first) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low > 0 ? &s->dead[low - 1] : NULL;
}

/* Whether all keys from `first` to `last` are dead. */
static bool is_dead(const struct backup_scan *s, struct bytes first, struct bytes last)
{
    const struct key_span *dead = dead_from(s, first);

    return dead != NULL && key_before_end(last, dead->end);
}

/* A file is not opened for dead keys alone, since it may lie in another region's entry. */
static bool is_wanted(const struct backup_scan *s, const struct reader_piece *piece,
                      struct key_span span)
{
    const struct key_span *dead = dead_from(s, span.start);

    return (dead == NULL || key_end_below(dead->end, span.end)) &&
           (s->o.region == NULL || strcmp(s->o.region, piece->file->region) == 0);
}

struct backup_scan *reader_scan_open(struct backup_reader *r, const struct reader_scan_options *o)
{
    struct backup_scan *s = xcalloc(1, sizeof *s);

    arena_init(&s->mem, 0);
    s->reader = r;
    s->o = *o;
    s->o.span.start = arena_copy(&s->mem, o->span.start);
    s->o.span.end = arena_copy(&s->mem, o->span.end);
    s->heap.less = comes_first;
    if (o->mode != BACKUP_SCAN_ALL && !MUTATED(backup_revives_dropped))
        collect_dead(s);
    s->cursors = arena_alloc(&s->mem, r->lanes.n * sizeof *s->cursors);
    for (size_t i = 0; i < r->lanes.n; i++) {
        const struct reader_lane *lane = &r->lanes.items[i];
        size_t piece = reader_lane_seek(lane, o->span.start);

        if (lane->after < o->t && piece < lane->n &&
            key_before_end(lane->items[piece].span.start, o->span.end))
            s->cursors[s->n_cursors++] = (struct cursor){.lane = lane, .piece = piece};
    }
    /* A buffer's capacity can be twice its length. */
    s->share = r->scan_buffers / 2 / (s->n_cursors > 0 ? s->n_cursors : 1);
    return s;
}

struct backup_scan *backup_scan_open(struct backup_reader *r, struct key_span span,
                                     enum backup_scan_mode mode)
{
    return reader_scan_open(r, &(struct reader_scan_options){span, mode, r->to, NULL});
}

struct backup_scan *backup_scan_open_at(struct backup_reader *r, struct key_span span, tstamp t)
{
    return reader_scan_open(r, &(struct reader_scan_options){span, BACKUP_SCAN_LIVE, t, NULL});
}

void backup_scan_close(struct backup_scan *scan)
{
    if (scan == NULL)
        return;
    for (size_t i = 0; i < scan->n_cursors; i++)
        buf_fini(&scan->cursors[i].copied);
    heap_fini(&scan->heap);
    buf_fini(&scan->last_key);
    free(scan->dead);
    arena_fini(&scan->mem);
    free(scan);
}

/* Copies the wanted records of the cursor's block, until its share is used up. */
static void copy_records(const struct backup_scan *s, struct cursor *c, struct key_span span,
                         struct bytes block)
{
    struct rd in = rd_of(block);
    tstamp after = c->lane->after;
    size_t share = after == INT64_MIN ? SIZE_MAX : s->share; /* never reread a full backup */

    (void)rd_raw(&in, c->offset);
    while (rd_left(&in) > 0 && !in.bad) {
        const uint8_t *at = in.ptr;
        struct backup_record record;

        data_block_get(&in, &record);
        if (!key_before_end(record.key, span.end))
            break;
        if (record.ts <= after || record.ts > s->o.t || bytes_cmp(record.key, span.start) < 0 ||
            (s->n_dead > 0 && is_dead(s, record.key, record.key)))
            continue;
        if (c->copied.len > 0 && c->copied.len + (size_t)(in.ptr - at) > share) {
            c->offset = (size_t)(at - block.ptr);
            return;
        }
        buf_put(&c->copied, at, (size_t)(in.ptr - at));
    }
    c->block++;
    c->offset = 0;
}

/* Moves the cursor to the next block that can hold wanted keys. False if the piece has none. */
static bool find_block(const struct backup_scan *s, struct cursor *c, struct key_span span,
                       const struct container *index)
{
    for (; c->block < index->n_blocks; c->block++) {
        const struct container_block *b = &index->blocks[c->block];

        if (!key_before_end(b->first, span.end))
            break;
        if (bytes_cmp(b->last, span.start) >= 0 && !is_dead(s, b->first, b->last))
            return true;
    }
    return false;
}

/* Reads one block of the cursor's piece, or moves on to the next piece. */
static enum status step(struct backup_scan *s, struct cursor *c, struct err *err)
{
    const struct reader_piece *piece = &c->lane->items[c->piece];
    struct key_span span = key_span_intersect(piece->span, s->o.span);
    const struct container *index = NULL;
    struct bytes block;
    enum status st;

    TRY(destination_check_cancel(s->reader->folder.cancel, err));
    if (s->reader->deadline_mono_ns != 0 && mono_now() > s->reader->deadline_mono_ns)
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to statement timeout");
    if (is_wanted(s, piece, span))
        TRY(reader_cache_index(s->reader->cache, piece, &index, err));
    if (index != NULL && find_block(s, c, span, index)) {
        TRY(reader_cache_block(s->reader->cache, piece, c->block, &block, err));
        copy_records(s, c, span, block);
    } else {
        c->piece++;
        c->block = c->offset = 0;
    }
out:
    return st;
}

/* Moves a cursor to its next record. ST_NOTFOUND at the end of the scan's span. */
static enum status advance(struct backup_scan *s, struct cursor *c, struct err *err)
{
    enum status st = ST_OK;

    if (c->unread.ptr == c->unread.end) {
        if (c->copied.cap > 2 * s->share && c->lane->after != INT64_MIN)
            buf_fini(&c->copied); /* it held one large record */
        buf_reset(&c->copied);
        while (c->copied.len == 0) {
            if (c->piece == c->lane->n ||
                !key_before_end(c->lane->items[c->piece].span.start, s->o.span.end))
                return ST_NOTFOUND;
            TRY(step(s, c, err));
        }
        c->unread = rd_of(buf_bytes(&c->copied));
    }
    data_block_get(&c->unread, &c->record);
out:
    return st;
}

/* Moves the merge to its next record, which is then at the top of the heap. */
static enum status advance_merge(struct backup_scan *s, struct err *err)
{
    struct cursor *top = heap_top(&s->heap);
    enum status st = ST_OK;

    for (size_t i = 0; !s->started && i < s->n_cursors; i++) {
        st = advance(s, &s->cursors[i], err);
        if (st == ST_OK)
            heap_push(&s->heap, &s->cursors[i]);
        else if (st != ST_NOTFOUND)
            return st;
    }
    s->started = true;
    if (top != NULL) {
        st = advance(s, top, err);
        if (st == ST_OK)
            heap_top_changed(&s->heap);
        else if (st == ST_NOTFOUND)
            (void)heap_pop(&s->heap);
        else
            return st;
    }
    return heap_top(&s->heap) != NULL ? ST_OK : ST_NOTFOUND;
}

enum status backup_scan_next(struct backup_scan *scan, struct backup_record *out, struct err *err)
{
    enum status st;

    while ((st = advance_merge(scan, err)) == ST_OK) {
        const struct cursor *top = heap_top(&scan->heap);
        bool same_key = bytes_eq(top->record.key, buf_bytes(&scan->last_key));

        ASSERT(top->record.ts > top->lane->after); /* BF5 */
        ASSERT(top->record.ts <= scan->o.t);
        DCHECK(key_before_end(top->record.key, scan->o.span.end)); /* BF3 */
        /* Files of one backup may hold the same version twice. */
        if (same_key && (scan->o.mode != BACKUP_SCAN_ALL || top->record.ts >= scan->last_ts))
            continue;
        buf_assign(&scan->last_key, top->record.key);
        scan->last_ts = top->record.ts;
        if (!top->record.tombstone || scan->o.mode != BACKUP_SCAN_LIVE) {
            *out = top->record;
            break;
        }
    }
    return st;
}
