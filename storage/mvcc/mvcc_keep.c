#include "storage/mvcc/mvcc_keep.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/key_span.h"
#include "base/keycodec.h"
#include "base/system_tables.h"
#include "storage/mvcc/mvcc_dead.h"

enum {
    ROW_FORMAT = 1,
    STEPS = 10 /* of a horizon, in the time of its history */
};

static void put_prefix(struct buf *out)
{
    buf_reset(out);
    key_put_id(out, SYSTEM_DATABASE);
    key_put_id(out, TABLE_KEEP);
    key_put_id(out, 1);
}

void keep_row(struct buf *out_key, struct buf *out_value, const struct keep_range *r)
{
    if (out_key != NULL) {
        put_prefix(out_key);
        key_put_bytes(out_key, r->start, KEY_ASC);
    }
    if (out_value != NULL) {
        buf_reset(out_value);
        buf_put_u8(out_value, ROW_FORMAT);
        buf_put_u64(out_value, (uint64_t)r->ns);
        buf_put_bytes(out_value, r->end);
    }
}

bool keep_parse(struct bytes key, struct bytes value, struct arena *mem, struct keep_range *out)
{
    struct rd k = rd_of(key), v = rd_of(value);
    uint8_t format = rd_u8(&v);

    for (int i = 0; i < 3; i++)
        (void)key_get_id(&k);
    out->ns = (int64_t)rd_u64(&v);
    out->start = arena_copy(mem, key_get_bytes(&k, KEY_ASC, mem));
    out->end = arena_copy(mem, rd_bytes(&v));
    return format == ROW_FORMAT && !k.bad && !v.bad && out->ns >= 0 &&
           bytes_cmp(out->start, out->end) < 0;
}

void keep_rows(struct buf *out_start, struct buf *out_end)
{
    put_prefix(out_start);
    put_prefix(out_end);
    ASSERT(key_prefix_end(out_end));
}

/* Loading. */

struct load {
    struct arena *mem;
    struct keep_range *at;
    size_t n, cap;
    bool bad;
};

static void add(struct load *l, struct keep_range r)
{
    if (l->n == l->cap) {
        l->cap = l->cap == 0 ? 16 : l->cap * 2;
        l->at = xrealloc(l->at, l->cap * sizeof *l->at);
    }
    l->at[l->n++] = r;
}

static bool take_row(void *arg, struct bytes key, tstamp ts, struct bytes value)
{
    struct load *l = arg;
    struct keep_range r;

    (void)ts;
    if (keep_parse(key, value, l->mem, &r))
        add(l, r);
    else
        l->bad = true;
    return true;
}

/* What is known of dead ranges, and these rows. */
static void add_own_rows(struct load *l)
{
    void (*const rows[])(struct buf *, struct buf *) = {dead_rows, keep_rows};
    struct buf start = {0}, end = {0};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        rows[i](&start, &end);
        add(l, (struct keep_range){arena_copy(l->mem, buf_bytes(&start)),
                                   arena_copy(l->mem, buf_bytes(&end)), 0});
    }
    buf_fini(&start);
    buf_fini(&end);
}

static int by_start(const void *a, const void *b)
{
    const struct keep_range *x = a, *y = b;

    return bytes_cmp(x->start, y->start);
}

/* Ranges by start, of which one may hold others: it is cut into the parts between them. */
static void cut_outer(struct load *l)
{
    struct keep_range *all = l->at, outer = {0};
    size_t n = l->n;

    l->at = NULL;
    l->n = l->cap = 0;
    for (size_t i = 0; i < n; i++) {
        struct keep_range before = outer;
        bool within = bytes_cmp(all[i].start, outer.end) < 0;

        before.end = within ? all[i].start : outer.end;
        if (bytes_cmp(before.start, before.end) < 0)
            add(l, before);
        if (within) {
            add(l, all[i]);
            outer.start = all[i].end;
        } else {
            outer = all[i];
        }
    }
    if (bytes_cmp(outer.start, outer.end) < 0)
        add(l, outer);
    free(all);
}

static struct keep_range copy_range(const struct keep_range *r, struct arena *mem)
{
    return (struct keep_range){arena_copy(mem, r->start), arena_copy(mem, r->end), r->ns};
}

void keeps_make(const struct keep_range *rows, size_t n, int64_t ns, struct arena *mem,
                struct keeps *out)
{
    struct load l = {.mem = mem};
    int64_t longest = ns;

    for (size_t i = 0; i < n; i++) {
        add(&l, copy_range(&rows[i], mem));
        longest = rows[i].ns > longest ? rows[i].ns : longest;
    }
    add_own_rows(&l);
    for (size_t i = 0; i < l.n; i++)
        l.at[i].ns = l.at[i].ns == 0 ? longest : l.at[i].ns;
    qsort(l.at, l.n, sizeof *l.at, by_start);
    cut_outer(&l);
    *out = (struct keeps){.ns = ns, .at = arena_alloc(mem, l.n * sizeof *l.at), .n = l.n};
    memcpy(out->at, l.at, l.n * sizeof *l.at);
    free(l.at);
}

enum status keeps_load(struct engine *e, int64_t ns, struct arena *mem, struct keeps *out,
                       struct err *err)
{
    struct load l = {.mem = mem};
    struct buf start = {0}, end = {0};
    struct mvcc_slice slice = {.t = TSTAMP_MAX, .max_ns = -1, .row = take_row, .arg = &l};
    bool done = false;
    enum status st = ST_OK;

    keep_rows(&start, &end);
    slice.start = buf_bytes(&start);
    slice.end = buf_bytes(&end);
    while (!done)
        TRY(mvcc_scan(e, &slice, mem, &done, &slice.start, NULL, err));
    if (l.bad) {
        st = err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED, "malformed history retention record");
        goto out;
    }
    keeps_make(l.at, l.n, ns, mem, out);
out:
    free(l.at);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

void keeps_copy(const struct keeps *k, struct arena *mem, struct keeps *out)
{
    *out = (struct keeps){.ns = k->ns, .at = arena_alloc(mem, k->n * sizeof *k->at), .n = k->n};
    for (size_t i = 0; i < k->n; i++)
        out->at[i] = copy_range(&k->at[i], mem);
}

/* Raising. */

static tstamp wanted(int64_t ns, tstamp now, tstamp limit)
{
    int64_t step = ns / STEPS > 0 ? ns / STEPS : 1;
    tstamp ts = now > ns ? (now - ns) / step * step : 0;

    return ts < limit ? ts : limit;
}

struct horizons *keeps_raise(const struct keeps *k, const struct horizons *before, tstamp now,
                             tstamp limit)
{
    struct horizon *pieces = xmalloc((2 * k->n + 1 + before->n) * sizeof *pieces);
    struct horizons *raised, *h;
    tstamp others = wanted(k->ns, now, limit);
    struct bytes at = {0};
    size_t n = 0;

    for (size_t i = 0; i < k->n; i++) {
        if (!bytes_eq(at, k->at[i].start))
            pieces[n++] = (struct horizon){at, others};
        pieces[n++] = (struct horizon){k->at[i].start, wanted(k->at[i].ns, now, limit)};
        at = k->at[i].end;
    }
    pieces[n++] = (struct horizon){at, others};
    raised = horizons_make(pieces, n);
    free(pieces);
    h = horizons_higher(raised, before);
    free(raised);
    return h;
}

/* Lowers *io_due to the time when the horizon of r, cut to `within`, passes `written`. */
static void note_due(struct keep_range r, const struct keep_range *within, const struct horizons *h,
                     tstamp written, tstamp *io_due)
{
    tstamp due = written + r.ns + r.ns / STEPS + 1;
    struct key_span s = key_span_intersect(KEY_SPAN_OF(&r), KEY_SPAN_OF(within));

    if (!key_span_is_empty(s) && horizons_least(h, s.start, s.end) < written &&
        (*io_due == 0 || due < *io_due))
        *io_due = due;
}

tstamp keeps_due(const struct keeps *k, const struct horizons *h, struct bytes start,
                 struct bytes end, tstamp written)
{
    const struct keep_range within = {start, end, 0};
    struct bytes at = {0};
    tstamp due = 0;

    for (size_t i = 0; i < k->n; i++) {
        note_due((struct keep_range){at, k->at[i].start, k->ns}, &within, h, written, &due);
        note_due(k->at[i], &within, h, written, &due);
        at = k->at[i].end;
    }
    note_due((struct keep_range){at, {NULL, 0}, k->ns}, &within, h, written, &due);
    return due;
}
