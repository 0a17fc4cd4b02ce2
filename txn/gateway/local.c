#include "txn/gateway/local.h"

#include <stdlib.h>

#include "base/check.h"

/* Overwritten and deleted values take memory, until so much more than before is in use: then what is left moves to a new buffer. */
enum { GROWTH = 2, GROWTH_BYTES = 1024 * 1024 };

#define UNLIMITED (SIZE_MAX / 8) /* a write buffer multiplies its limit */

struct txn_local *txn_local_new(uint8_t first, size_t memory_max)
{
    struct txn_local *l = xcalloc(1, sizeof *l);

    wbuf_init(&l->w);
    l->first = first;
    l->memory_max = memory_max;
    l->limits.bytes_max = UNLIMITED;
    return l;
}

static enum status charge(const struct txn_local *l, size_t bytes, struct err *err)
{
    return l->limits.charge != NULL ? l->limits.charge(l->limits.arg, bytes, err) : ST_OK;
}

void txn_local_free(struct txn_local *l)
{
    if (l == NULL)
        return;
    (void)charge(l, 0, NULL); /* only growth is refused */
    wbuf_fini(&l->w);
    free(l);
}

typedef enum status visit_fn(void *arg, const struct record_write *row, struct err *err);

/* Visits the keys in [start, end), deleted ones too. An empty end is above all. `fn` may write. */
static enum status visit(struct wbuf *w, struct bytes start, struct bytes end, visit_fn *fn,
                         void *arg, struct err *err)
{
    struct wbuf_reader r = {.limit = end};
    uint64_t seq = wbuf_scan_begin(w);
    enum status st = wbuf_read_from(w, &r, start, false, seq, err);

    while (st == ST_OK && (st = fn(arg, &r.row, err)) == ST_OK)
        st = wbuf_read_next(w, &r, err);
    wbuf_scan_end(w, seq);
    wbuf_reader_fini(&r);
    return st == ST_NOTFOUND ? ST_OK : st;
}

void local_begin(struct txn_local *l)
{
    size_t mark = wbuf_mark(&l->w);

    ASSERT(mark == 1); /* one transaction at a time */
}

static enum status copy_row(void *to, const struct record_write *row, struct err *err)
{
    return row->tombstone ? ST_OK : wbuf_put(to, row->key, row->value, false, UNLIMITED, err);
}

/* Keeps only the rows that exist. If the disk has no space for the copy, the old buffer stays. */
static void compact(struct txn_local *l)
{
    struct wbuf fresh;

    wbuf_init(&fresh);
    if (wbuf_is_spilled(&l->w))
        wbuf_use_room(&fresh, l->room);
    if (visit(&l->w, bytes_of("", 0), bytes_of(NULL, 0), copy_row, &fresh, NULL) == ST_OK) {
        wbuf_fini(&l->w);
        l->w = fresh;
    } else {
        wbuf_fini(&fresh);
    }
    if (!wbuf_is_spilled(&l->w))
        l->w.room = NULL;
    l->compact = l->w.mem.used;
    l->peak_bytes = l->w.bytes;
    l->dead_bytes = 0;
}

/* The cost of a compaction is proportional to the work that has made it due. */
static bool is_compaction_due(const struct txn_local *l)
{
    if (l->w.seq > UINT32_MAX / 2)
        return true;
    if (!wbuf_is_spilled(&l->w))
        return l->w.mem.used > GROWTH * l->compact + GROWTH_BYTES;
    return l->dead_bytes + l->peak_bytes > l->w.bytes + l->w.bytes / GROWTH;
}

/* The size of a spilled row leaves w.bytes only when its deletion is spilled too. Returns false if
 * the disk has no space for that, which only a compaction can remedy. */
static bool count_deletions(struct txn_local *l)
{
    return !l->has_deleted || !wbuf_is_spilled(&l->w) || l->w.tree.n == 0 ||
           wbuf_spill(&l->w, NULL) == ST_OK;
}

void local_end(struct txn_local *l, bool committed)
{
    const bool was_spilled = wbuf_is_spilled(&l->w);

    if (!committed)
        wbuf_go_back(&l->w, 1);
    wbuf_unmark(&l->w, 1);
    if (l->w.n_scans == 0 && (is_compaction_due(l) || !count_deletions(l) || is_compaction_due(l)))
        compact(l);
    l->has_deleted = false;
    if (was_spilled) /* growth that is refused here is refused again at the next spill */
        (void)charge(l, wbuf_is_spilled(&l->w) ? l->w.bytes : 0, NULL);
}

uint64_t local_view_open(struct txn_local *l)
{
    return (wbuf_scan_begin(&l->w) + 1) << LOCAL_VIEW_SHIFT;
}

void local_view_close(struct txn_local *l, uint64_t view)
{
    if (view >> LOCAL_VIEW_SHIFT != 0)
        wbuf_scan_end(&l->w, local_seen(l, view));
}

uint64_t local_seen(const struct txn_local *l, uint64_t view)
{
    uint64_t own = view >> LOCAL_VIEW_SHIFT;

    return view == 0 ? UINT64_MAX : own == 0 ? l->w.marks[0].seq : own - 1;
}

enum status local_get(struct txn_local *l, struct bytes key, uint64_t view,
                      const struct wbuf_value **out, struct err *err)
{
    return wbuf_get_at(&l->w, key, local_seen(l, view), out, err);
}

/* Idle sessions keep these rows, so they must leave the pool's last part to statements. */
static bool is_pool_short(const struct txn_local *l, size_t more)
{
    return l->w.mem.used + more > MEMORY_POOL_EXEMPT && memory_pool_spill_room() < (int64_t)more;
}

/* Spills if `more` bytes do not fit in memory. From the first time on the buffer has the room, and
 * so keeps no more in memory than a transaction does. */
static enum status make_room(struct txn_local *l, size_t more, struct err *err)
{
    enum status st = ST_OK;

    if (l->room == NULL)
        return is_pool_short(l, more) ? memory_pool_refuse(err) : ST_OK;
    if (l->w.tree.n == 0 || (l->w.mem.used + more <= l->memory_max && !is_pool_short(l, more) &&
                             !wbuf_is_full(&l->w, more)))
        return ST_OK;
    TRY(charge(l, l->w.bytes + more, err));
    wbuf_use_room(&l->w, l->room);
    st = wbuf_spill(&l->w, err);
    if (!wbuf_is_spilled(&l->w)) {
        l->w.room = NULL;
        (void)charge(l, 0, NULL); /* only growth is refused */
    }
out:
    return st;
}

/* Restates an error of the write buffer, which speaks of a transaction. */
static enum status refuse(const struct txn_local *l, enum status st, const struct err *why,
                          struct err *err)
{
    if (strcmp(why->sqlstate, SQLSTATE_DISK_FULL) == 0)
        return err_set(err, ST_REJECT, SQLSTATE_DISK_FULL,
                       "the session's temporary tables do not fit in memory, and the disk is too "
                       "full to spill them");
    if (strcmp(why->sqlstate, SQLSTATE_PROGRAM_LIMIT_EXCEEDED) != 0) {
        if (err != NULL)
            *err = *why;
        return st;
    }
    (void)err_set(err, ST_REJECT,
                  l->room != NULL ? SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED : SQLSTATE_OUT_OF_MEMORY,
                  "the session's temporary tables would exceed the limit of %zu bytes",
                  l->room != NULL ? l->limits.bytes_max : l->memory_max);
    return l->room == NULL || err == NULL
               ? ST_REJECT
               : err_hint(err, "Drop temporary tables, or raise --temp-storage.");
}

/* No limit applies to a deletion, so that a session can always get below it. */
enum status local_put(struct txn_local *l, struct bytes key, struct bytes value, bool tombstone,
                      struct err *err)
{
    size_t bytes_max = l->room != NULL ? l->limits.bytes_max : l->memory_max;
    struct err why;
    enum status st = tombstone ? ST_OK : make_room(l, key.len + value.len, &why);

    if (st == ST_OK)
        st = wbuf_put(&l->w, key, value, tombstone, tombstone ? UNLIMITED : bytes_max, &why);
    if (st != ST_OK)
        return refuse(l, st, &why, err);
    l->dead_bytes += tombstone ? key.len : 0;
    l->has_deleted |= tombstone;
    if (l->w.bytes > l->peak_bytes)
        l->peak_bytes = l->w.bytes;
    return ST_OK;
}

static enum status delete_row(void *arg, const struct record_write *row, struct err *err)
{
    struct txn_local *l = arg;

    l->dead_bytes += row->tombstone ? row->key.len : row->value.len;
    return row->tombstone ? ST_OK : local_put(l, row->key, bytes_of(NULL, 0), true, err);
}

enum status local_clear(struct txn_local *l, struct bytes start, struct bytes end, struct err *err)
{
    return visit(&l->w, start, end, delete_row, l, err);
}

struct value_visitor {
    void (*fn)(void *arg, struct bytes value);
    void *arg;
};

static enum status show_value(void *arg, const struct record_write *row, struct err *err)
{
    const struct value_visitor *v = arg;

    (void)err;
    if (!row->tombstone)
        v->fn(v->arg, row->value);
    return ST_OK;
}

enum status txn_local_each(const struct txn_local *l, struct bytes start, struct bytes end,
                           void (*fn)(void *arg, struct bytes value), void *arg, struct err *err)
{
    struct wbuf *w = (struct wbuf *)(uintptr_t)&l->w; /* a read changes only how it is stored */

    return visit(w, start, end, show_value, &(struct value_visitor){fn, arg}, err);
}
