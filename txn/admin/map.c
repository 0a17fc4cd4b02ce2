#include "txn/admin/map.h"

#include "base/check.h"
#include "base/keycodec.h"
#include "base/system_tables.h"
#include "storage/mvcc/mvcc.h"
#include "txn/admin/admin.h"
#include "txn/admin/tablet_list.h"
#include "txn/run.h"
#include "txn/space_int.h"

enum {
    ROW_FORMAT = 1,
    ROWS_MAX = 64 /* in one transaction: more come in the next */
};

struct map_row {
    struct route route;
    uint64_t term;
    node_id nodes[PAXOS_MEMBERS_MAX];
    size_t n_nodes;
};

/* What begins at `start`; NULL: where the table ends. */
static void put_key(struct buf *out, const struct bytes *start)
{
    key_put_id(out, SYSTEM_DATABASE);
    key_put_id(out, TABLE_MAP + (start == NULL));
    if (start != NULL)
        buf_put(out, start->ptr, start->len);
}

static void put_row(struct buf *out, const struct tablet_range *range, uint64_t term,
                    const struct group_report *r)
{
    buf_put_u8(out, ROW_FORMAT);
    buf_put_u64(out, range->generation);
    buf_put_u64(out, term);
    buf_put_u64(out, r->group);
    buf_put_u32(out, r->leader);
    buf_put_bytes(out, range->end);
    buf_put_varint(out, r->n_members);
    for (size_t i = 0; i < r->n_members; i++)
        buf_put_u32(out, r->members[i]);
}

/* Points into both. False: malformed, or of a later format. */
static bool read_row(struct bytes key, struct bytes value, struct map_row *out)
{
    struct buf prefix = {0};
    struct rd r = rd_of(value);
    uint8_t format = rd_u8(&r);
    size_t skip;

    put_key(&prefix, &(struct bytes){0});
    skip = prefix.len;
    buf_fini(&prefix);
    *out = (struct map_row){0};
    out->route.range.start = bytes_of(key.ptr + skip, key.len - skip);
    out->route.range.generation = rd_u64(&r);
    out->term = rd_u64(&r);
    out->route.group = rd_u64(&r);
    out->route.leader = rd_u32(&r);
    out->route.range.end = rd_bytes(&r);
    out->n_nodes = rd_varint(&r);
    if (r.bad || format != ROW_FORMAT || out->n_nodes > PAXOS_MEMBERS_MAX)
        return false;
    for (size_t i = 0; i < out->n_nodes; i++)
        out->nodes[i] = rd_u32(&r);
    return !r.bad;
}

/* Reading. */

struct found {
    struct arena *mem;
    struct map_row row;
    bool any;
};

static bool take_row(void *arg, struct bytes key, tstamp ts, struct bytes value)
{
    struct found *f = arg;

    (void)ts;
    f->any = read_row(arena_copy(f->mem, key), arena_copy(f->mem, value), &f->row);
    return false;
}

/* The last row that begins at the key, or before it; below: before it. As of what this replica has applied. */
static bool find_row(struct txn_space *s, struct bytes key, bool below, struct arena *mem,
                     struct map_row *out)
{
    struct found f = {.mem = mem};
    struct mvcc_slice slice = {.reverse = true, .max_rows = 1, .row = take_row, .arg = &f};
    struct mvcc_read seen = {0};
    struct buf first = {0}, end = {0};
    struct group *g;
    struct bytes resume;
    struct err err;
    bool done = false;

    put_key(&first, &(struct bytes){0});
    put_key(&end, below && key.len == 0 ? NULL : &key);
    if (!below)
        buf_put_u8(&end, 1); /* the key itself as well: mvcc.h, resume */
    slice.start = buf_bytes(&first);
    slice.end = buf_bytes(&end);
    g = store_group_at(s->o.store, slice.start);
    slice.t = g == NULL ? 0 : tablet_applied_ts(group_tablet(g));
    while (slice.t != 0 && !done && !f.any &&
           mvcc_scan(s->engine, &slice, mem, &done, &resume, &seen, &err) == ST_OK)
        slice.end = resume;
    buf_fini(&first);
    buf_fini(&end);
    *out = f.row;
    return f.any;
}

struct route map_find(struct txn_space *s, struct bytes key, bool below, unsigned n,
                      struct arena *mem)
{
    struct route out = {0};
    struct map_row row;
    struct arena own;

    arena_init(&own, 0);
    if (find_row(s, key, below, &own, &row) && route_covers(&row.route.range, key, below) &&
        n <= row.n_nodes) {
        out = row.route;
        out.leader = n == 0 ? row.route.leader : row.nodes[n - 1];
        out.range.start = mem == NULL ? bytes_of(NULL, 0) : arena_copy(mem, out.range.start);
        out.range.end = mem == NULL ? bytes_of(NULL, 0) : arena_copy(mem, out.range.end);
    }
    arena_fini(&own);
    return out;
}

struct visit {
    bool (*fn)(void *arg, const struct route *row);
    void *arg;
    bool goes_on;
};

static bool visit_row(void *arg, struct bytes key, tstamp ts, struct bytes value)
{
    struct visit *v = arg;
    struct map_row row;

    (void)ts;
    if (read_row(key, value, &row))
        v->goes_on = v->fn(v->arg, &row.route);
    return v->goes_on;
}

void map_each(struct txn_space *s, struct bytes key, bool (*fn)(void *arg, const struct route *row),
              void *arg)
{
    struct visit v = {fn, arg, true};
    struct mvcc_slice slice = {.t = tablet_applied_ts(group_tablet(leader_group(s->system))),
                               .max_rows = REQUEST_SLICE_ROWS,
                               .max_ns = txn_slice_ns(s->o.hand),
                               .row = visit_row,
                               .arg = &v};
    struct mvcc_read seen = {0};
    struct buf first = {0}, end = {0};
    struct bytes resume;
    struct map_row row;
    struct arena mem;
    struct err err;
    bool done = slice.t == 0;

    arena_init(&mem, 0);
    if (find_row(s, key, false, &mem, &row) && range_holds(&row.route.range, key))
        key = row.route.range.start;
    put_key(&first, &key);
    put_key(&end, NULL);
    slice.start = buf_bytes(&first);
    slice.end = buf_bytes(&end);
    while (!done && v.goes_on && key.len <= TXN_KEY_MAX &&
           mvcc_scan(s->engine, &slice, &mem, &done, &resume, &seen, &err) == ST_OK)
        slice.start = resume;
    buf_fini(&first);
    buf_fini(&end);
    arena_fini(&mem);
}

/* Counting. */

struct count {
    size_t n, limit;
};

static enum status count_rows(struct txn *t, void *arg, struct err *err)
{
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct count *count = arg;
    struct bytes key, value;
    enum status st;

    put_key(&start, &(struct bytes){0});
    put_key(&end, NULL);
    TRY(txn_scan_open(
        t, &(struct txn_scan_options){.start = buf_bytes(&start), .end = buf_bytes(&end)}, &scan,
        err));
    count->n = 1; /* the first tablet has no row */
    while (count->n < count->limit && (st = txn_scan_next(scan, &key, &value, err)) == ST_OK)
        count->n++;
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

static enum status count_by_leaders(struct txn_space *s, const struct txn_patience *how,
                                    struct count *count, struct err *err)
{
    struct txn_tablets all;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(txn_tablets_in(s, (struct key_span){0}, how, &mem, &all, err));
    count->n = all.n;
out:
    arena_fini(&mem);
    return st;
}

/* This node knows of its own splits at once, but may hold few of the tablets. The map has all, but
 * may keep rows of merged ones. Asking every leader is exact, but costly, so it only confirms. */
enum status map_exceeds(struct txn_space *s, size_t n_more, size_t max,
                        const struct txn_patience *how, bool *out_exceeds, struct err *err)
{
    struct count count = {txn_count_tablets(s), n_more > max ? 0 : max - n_more + 1};
    enum status st = ST_OK;

    if (count.n < count.limit)
        TRY(txn_run(s, (struct txn_work){count_rows, &count, .mode = TXN_READ_ONLY}, how, err));
    if (count.n >= count.limit)
        TRY(count_by_leaders(s, how, &count, err));
    *out_exceeds = count.n >= count.limit;
out:
    return st;
}

/* Writing. */

struct news {
    struct leader *leader;
    struct buf key, row;
};

/* Is what the leader says still to be written? */
static bool has_news(struct group *g, struct news *out)
{
    struct leader *l = space_leader(g);
    const struct tablet_range *range = leader_range(l);
    uint64_t term = leader_term(l);
    struct group_report report;

    if (term == 0 || range->none || range->start.len == 0 || range->frozen != 0)
        return false; /* everybody knows where the first one is: the map itself is there */
    group_describe(g, &report);
    out->leader = l;
    buf_reset(&out->key);
    buf_reset(&out->row);
    put_key(&out->key, &range->start);
    put_row(&out->row, range, term, &report);
    return !bytes_eq(buf_bytes(&out->row), buf_bytes(leader_mapped(l)));
}

/* What stood there, of tablets that are parts of this one now, goes. *out_late: this one is a part of another. */
static enum status clear(struct txn *t, struct bytes start, struct bytes end,
                         const struct map_row *by, bool *out_late, struct err *err)
{
    struct txn_scan_options opts = {.start = start, .end = end, .lock = TXN_LOCK_EXCLUSIVE};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    *out_late = false;
    TRY(txn_scan_open(t, &opts, &scan, err));
    while (!*out_late && (st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        struct map_row old;

        *out_late = read_row(key, value, &old) &&
                    (old.route.range.generation > by->route.range.generation ||
                     (old.route.group == by->route.group && old.term > by->term));
        if (!*out_late && !bytes_eq(key, start))
            TRY(txn_delete(t, key, err));
    }
    st = *out_late || st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    return st;
}

static enum status write_row(struct txn *t, struct bytes key, struct bytes value, struct err *err)
{
    struct buf end = {0};
    struct map_row row;
    bool late, good = read_row(key, value, &row);
    enum status st;

    ASSERT(good);
    put_key(&end, row.route.range.end.len == 0 ? NULL : &row.route.range.end);
    if (key.len > TXN_KEY_MAX || end.len > TXN_KEY_MAX) {
        st = ST_OK; /* others will have to ask around */
        goto out;
    }
    TRY(clear(t, key, buf_bytes(&end), &row, &late, err));
    if (!late)
        TRY(txn_put(t, key, value, err));
out:
    buf_fini(&end);
    return st;
}

static enum status write_news(struct txn_space *s, struct news *news, size_t n,
                              const struct txn_patience *how, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_WRITE,
                               .deadline_mono_ns = space_mono(s) + s->o.op_timeout_ns,
                               .cancel = how->cancel};
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(s, &opts, &t, err));
    for (size_t i = 0; i < n; i++)
        TRY(write_row(t, buf_bytes(&news[i].key), buf_bytes(&news[i].row), err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    return st;
}

void txn_write_map(struct txn_space *s, const struct txn_patience *how)
{
    struct news news[ROWS_MAX] = {0};
    struct err err;
    size_t n = 0;

    group_scan_begin(&s->map_scan, s->o.store, GROUP_SCAN_IDLE);
    for (struct group *g; n < ROWS_MAX && (g = group_scan_next(&s->map_scan)) != NULL;)
        n += has_news(g, &news[n]);
    if (n > 0) /* there may be more, and the write may fail */
        group_scan_repeat(&s->map_scan);
    if (n > 0 && write_news(s, news, n, how, &err) == ST_OK) /* otherwise next time */
        for (size_t i = 0; i < n; i++) {
            struct buf *mapped = leader_mapped(news[i].leader);

            buf_assign(mapped, buf_bytes(&news[i].row));
        }
    for (size_t i = 0; i < ROWS_MAX; i++) {
        buf_fini(&news[i].key);
        buf_fini(&news[i].row);
    }
}
