#include "txn/gateway/local.h"

#include <stdlib.h>

#include "base/check.h"

/* Overwritten and deleted values take memory, until so much more than before is in use: then what is left moves to a new buffer. */
enum { GROWTH = 2, GROWTH_BYTES = 1024 * 1024 };

struct txn_local *txn_local_new(uint8_t first, size_t bytes_max)
{
    struct txn_local *l = xcalloc(1, sizeof *l);

    wbuf_init(&l->w);
    l->first = first;
    l->bytes_max = bytes_max;
    return l;
}

void txn_local_free(struct txn_local *l)
{
    if (l == NULL)
        return;
    wbuf_fini(&l->w);
    free(l);
}

void local_begin(struct txn_local *l)
{
    size_t mark = wbuf_mark(&l->w);

    ASSERT(mark == 1); /* one transaction at a time */
}

/* Only what is there stays. It had its room before, and has it again. */
static void compact(struct txn_local *l)
{
    struct wbuf old = l->w;
    const struct wbuf_value *v;
    struct bytes key;
    bool more;

    wbuf_init(&l->w);
    for (more = wbuf_scan_from(&old, bytes_of("", 0), false, UINT64_MAX, &key, &v); more;
         more = wbuf_scan_after(&old, key, false, UINT64_MAX, &key, &v)) {
        enum status st =
            v->tombstone ? ST_OK : wbuf_put(&l->w, key, v->value, false, SIZE_MAX / 8, NULL);

        ASSERT(st == ST_OK);
    }
    wbuf_fini(&old);
    l->compact = l->w.mem.used;
}

void local_end(struct txn_local *l, bool committed)
{
    if (!committed)
        wbuf_go_back(&l->w, 1);
    wbuf_unmark(&l->w, 1);
    if (l->w.n_scans == 0 &&
        (l->w.seq > UINT32_MAX / 2 || l->w.mem.used > GROWTH * l->compact + GROWTH_BYTES))
        compact(l);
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

const struct wbuf_value *local_get(const struct txn_local *l, struct bytes key, uint64_t view)
{
    return wbuf_find(&l->w, key, local_seen(l, view));
}

enum status local_put(struct txn_local *l, struct bytes key, struct bytes value, bool tombstone,
                      struct err *err)
{
    const size_t more = key.len + value.len;

    /* Idle sessions keep these rows, so they must leave the pool's last part to statements. */
    if (!tombstone && l->w.mem.used + more > MEMORY_POOL_EXEMPT &&
        memory_pool_spill_room() < (int64_t)more)
        return memory_pool_refuse(err);
    if (wbuf_put(&l->w, key, value, tombstone, l->bytes_max, NULL) == ST_OK)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_OUT_OF_MEMORY,
                   "the session's temporary tables would exceed the limit of %zu bytes",
                   l->bytes_max);
}

enum status local_clear(struct txn_local *l, struct bytes start, struct bytes end, struct err *err)
{
    const struct wbuf_value *v;
    struct bytes key;
    bool more = wbuf_scan_from(&l->w, start, false, UINT64_MAX, &key, &v);

    while (more && bytes_cmp(key, end) < 0) {
        enum status st = v->tombstone ? ST_OK : local_put(l, key, bytes_of(NULL, 0), true, err);

        if (st != ST_OK)
            return st;
        more = wbuf_scan_after(&l->w, key, false, UINT64_MAX, &key, &v);
    }
    return ST_OK;
}

void txn_local_each(const struct txn_local *l, struct bytes start, struct bytes end,
                    void (*fn)(void *arg, struct bytes value), void *arg)
{
    const struct wbuf_value *v;
    struct bytes key;
    bool more = wbuf_scan_from(&l->w, start, false, UINT64_MAX, &key, &v);

    for (; more && bytes_cmp(key, end) < 0;
         more = wbuf_scan_after(&l->w, key, false, UINT64_MAX, &key, &v))
        if (!v->tombstone)
            fn(arg, v->value);
}
