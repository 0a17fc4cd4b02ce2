/* Leaves: table access, derived tables, series, virtual tables. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "sql/catalog/row.h"
#include "sql/exec/exec_checksum.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_inverted.h"
#include "sql/exec/exec_partial.h"
#include "sql/exec/exec_partitions.h"
#include "sql/exec/exec_push.h"
#include "sql/exec/exec_rules.h"
#include "sql/limits.h"
#include "sql/plan/plan_row_copies.h"
#include "sql/services/activity/usage.h"
#include "sql/types/array.h"
#include "sql/types/interval.h"
#include "txn/gateway/near.h"
#include "txn/gateway/prefetch.h"
#include "txn/key_slack.h"

/* Spans: the stretches of the index that the path's values name. */

struct span_build {
    struct node *n;
    const struct index *ix;
    const struct scan_bound *bound;
    struct buf *key; /* parts so far */
    struct eval ev;
    struct datum low, high;
    const struct subquery *rows_of; /* the parts so far have taken `row` of it; or NULL */
    const struct datum *row;
    struct spans *out;
    struct err *err;
};

static void put_bound(struct buf *out, const struct buf *prefix, const struct datum *v,
                      enum key_dir dir, bool after)
{
    buf_reset(out);
    buf_put(out, prefix->ptr, prefix->len);
    row_put_part(out, v, dir);
    if (after)
        ASSERT(key_prefix_end(out));
}

/* NULLs stand at one end of a part; a range never includes them. Where there can be none it goes to the end of the prefix, so
 * that spans of neighbours touch. */
static void range_bounds(struct span_build *b, struct buf *start, struct buf *end)
{
    const struct scan_bound *s = b->bound;
    const struct index_part *part = &b->ix->parts[s->n_parts];
    const struct table *t = b->n->plan->scan.rte->table;
    struct datum null = datum_null(t->columns[part->column].type);
    bool asc = !key_is_desc(part->dir), nulls = !t->columns[part->column].not_null;
    bool first = key_has_nulls_first(part->dir);

    if ((asc ? s->low : s->high) != NULL)
        put_bound(start, b->key, asc ? &b->low : &b->high, part->dir,
                  asc ? s->low_open : s->high_open);
    else if (first && nulls)
        put_bound(start, b->key, &null, part->dir, true);
    else
        buf_put(start, b->key->ptr, b->key->len);
    if ((asc ? s->high : s->low) != NULL) {
        put_bound(end, b->key, asc ? &b->high : &b->low, part->dir,
                  !(asc ? s->high_open : s->low_open));
    } else if (!first && nulls) {
        put_bound(end, b->key, &null, part->dir, false);
    } else {
        buf_put(end, b->key->ptr, b->key->len);
        ASSERT(key_prefix_end(end));
    }
}

static bool exceeds_all_keys(const struct span_build *b, const struct buf *key)
{
    return key->len > TXN_KEY_MAX && key->len > txn_key_max(b->n->run->o.txn);
}

/* One byte more than the longest key has decides every comparison with a stored key. */
static void shorten_bound(const struct span_build *b, struct buf *bound)
{
    if (exceeds_all_keys(b, bound))
        bound->len = txn_key_max(b->n->run->o.txn) + 1;
}

static enum status emit_span(struct span_build *b)
{
    struct buf start = {0}, end = {0};
    enum status st = ST_OK;

    if (b->n->plan->scan.point && exceeds_all_keys(b, b->key))
        return ST_OK;             /* there can be no such row */
    if (b->n->plan->scan.point) { /* whole keys never touch, so each remains a span of its own */
        *buf_reserve(b->key, 1) = 0;
        return spans_add(
            b->n, b->out,
            (struct key_span){buf_bytes(b->key), bytes_of(b->key->ptr, b->key->len + 1)}, b->err);
    }
    if (bound_has_range(b->bound)) {
        range_bounds(b, &start, &end);
    } else {
        buf_put(&start, b->key->ptr, b->key->len);
        buf_put(&end, b->key->ptr, b->key->len);
        ASSERT(key_prefix_end(&end));
    }
    shorten_bound(b, &start);
    shorten_bound(b, &end);
    if (bytes_cmp(buf_bytes(&start), buf_bytes(&end)) < 0)
        st = spans_add(b->n, b->out, (struct key_span){buf_bytes(&start), buf_bytes(&end)}, b->err);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

static enum status build_parts(struct span_build *b, size_t i);

/* The key so far with one more part. */
static enum status build_value(struct span_build *b, size_t i, const struct datum *v)
{
    size_t len = b->key->len;
    enum status st;

    if (v->null)
        return ST_OK; /* nothing equals NULL */
    row_put_next(b->key, b->n->plan->scan.rte->table, b->ix, i, v);
    st = build_parts(b, i + 1);
    b->key->len = len;
    return st;
}

static enum status build_items(struct span_build *b, size_t i, const struct datum *array)
{
    struct array_iter it;
    struct datum v;
    enum status st = ST_OK;

    if (array->null)
        return ST_OK;
    array_open(array, &it);
    while (array_next(&it, b->ev.mem, &v))
        TRY(build_value(b, i, &v));
out:
    return st;
}

static enum status build_rows(struct span_build *b, size_t i, const struct subquery *s)
{
    unsigned column = b->bound->parts[i].column;
    struct row_map *set;
    struct hash_entry *e;
    enum status st = ST_OK;

    if (b->rows_of == s)
        return build_value(b, i, &b->row[column]);
    TRY(subquery_set(b->ev.run, s, &b->ev, &set, b->err));
    for (size_t k = 0; k < set->n; k++) {
        TRY(row_map_at(set, k, &e, b->err));
        if (s->n_left > 1) {
            b->rows_of = s;
            b->row = e->key;
        }
        TRY(build_value(b, i, &e->key[column]));
    }
out:
    b->rows_of = b->rows_of == s ? NULL : b->rows_of;
    return st;
}

static enum status build_parts(struct span_build *b, size_t i)
{
    const struct scan_part *part = &b->bound->parts[i];
    size_t len = b->key->len;
    struct datum v;
    enum status st = ST_OK;

    if (i == b->bound->n_parts)
        return emit_span(b);
    if (part->is_null) {
        key_put_null(b->key, b->ix->parts[i].dir);
        st = build_parts(b, i + 1);
        b->key->len = len;
        return st;
    }
    if (part->in_rows)
        return build_rows(b, i, part->values[0]->subquery);
    if (part->in_array) {
        TRY(bx_eval(part->values[0], &b->ev, &v, b->err));
        TRY(build_items(b, i, &v));
        return ST_OK;
    }
    for (size_t k = 0; k < part->n; k++) {
        TRY(bx_eval(part->values[k], &b->ev, &v, b->err));
        TRY(build_value(b, i, &v));
    }
out:
    return st;
}

static enum status build_bound(struct span_build *b)
{
    const struct scan_bound *s = b->bound;
    enum status st = ST_OK;

    if (s->low != NULL)
        TRY(bx_eval(s->low, &b->ev, &b->low, b->err));
    if (s->high != NULL)
        TRY(bx_eval(s->high, &b->ev, &b->high, b->err));
    if ((s->low == NULL || !b->low.null) && (s->high == NULL || !b->high.null))
        TRY(build_parts(b, 0));
out:
    return st;
}

static enum status build_set(struct node *n, const struct scan_set *set, struct buf *key,
                             struct spans *out, struct err *err)
{
    struct span_build b = {
        .n = n, .ix = n->plan->scan.index, .key = key, .ev = node_eval(n), .out = out, .err = err};
    enum status st = ST_OK;

    for (size_t k = 0; k < set->n; k++) {
        b.bound = &set->bounds[k];
        TRY(build_bound(&b));
    }
    st = spans_unite(out, err);
out:
    return st;
}

static enum txn_lock lock_of(const struct node *n);

static enum status build_spans(struct node *n, struct buf *key, struct err *err)
{
    const struct plan *p = n->plan;
    enum status st;

    if (p->scan.n_terms > 0)
        return search_open(n, lock_of(n), err);
    st = build_set(n, &p->scan.sets[0], key, &n->scan.spans, err);
    for (size_t i = 1; st == ST_OK && i < p->scan.n_sets; i++) {
        struct spans other = {0};

        st = build_set(n, &p->scan.sets[i], key, &other, err);
        if (st == ST_OK)
            st = spans_intersect(n, &n->scan.spans, &other, err);
        spans_clear(&other);
    }
    return st;
}

static enum status build_unless_gated(struct node *n, struct buf *key, struct err *err)
{
    const struct bx_list *gates = &n->plan->gates;
    struct eval ev = node_eval(n);
    bool pass;
    enum status st = bx_all_true(gates->items, gates->n, &ev, &pass, err);

    return st == ST_OK && pass ? build_spans(n, key, err) : st;
}

static void forget_lookups(struct lookups *l)
{
    l->n = l->at = l->batch = 0;
}

static void count_scan(const struct node *n)
{
    const struct plan *p = n->plan;
    const struct table *t = p->scan.rte->table;

    if (plan_is_seq_scan(p))
        usage_add(n->run->o.env->usage, t->id, 0, USAGE_SEQ_SCANS, 1);
    else
        usage_add(n->run->o.env->usage, t->id, p->scan.index->id, USAGE_INDEX_SCANS, 1);
}

enum status scan_start(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    const struct rte *r = p->scan.rte;
    struct buf key;
    enum status st = ST_OK;

    /* A plan that is pruned to one partition has no node above this one to lock it. */
    if (r->lock != TXN_LOCK_NONE && r->table->original != NULL)
        st = partitions_use(n->run, r->table->id, r->lock, NULL, err);
    if (st != ST_OK)
        return st;
    key = n->run->o.pool->key2;
    count_scan(n);
    spans_clear(&n->scan.spans);
    n->scan.at = 0;
    n->scan.doubt = false;
    n->scan.is_packed = false;
    n->scan.reducer = bytes_of(NULL, 0);
    forget_lookups(&n->scan.points);
    forget_lookups(&n->scan.rows);
    forget_lookups(&n->scan.locked);
    buf_reset(&key);
    row_put_start(&key, r->table, p->scan.index);
    /* The subqueries in the bounds may use the pool's buffers themselves. */
    n->run->o.pool->key2 = (struct buf){0};
    TRY(p->gates.n == 0 ? build_spans(n, &key, err) : build_unless_gated(n, &key, err));
    n->started = true;
out:
    buf_fini(&n->run->o.pool->key2);
    n->run->o.pool->key2 = key;
    return st;
}

void scan_close(struct node *n)
{
    txn_scan_close(n->scan.scan);
    n->scan.scan = NULL;
    search_close(n->scan.search);
    n->scan.search = NULL;
}

void scan_release(struct node *n)
{
    struct arena *all[] = {n->row_mem,       n->keep_mem,        n->scan.points.mem,
                           n->scan.rows.mem, n->scan.locked.mem, n->scan.early_mem};

    scan_close(n); /* a search lives in keep_mem */
    spans_clear(&n->scan.spans);
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        if (all[i] != NULL)
            arena_trim(all[i]);
    }
}

static enum txn_lock lock_of(const struct node *n)
{
    if (n->run->o.mode == TXN_READ_ONLY)
        return TXN_LOCK_NONE;
    if (locks_one_by_one(n->run, n->plan->scan.rte))
        return lock_for_search(n->run, n->plan->scan.rte);
    return n->plan->scan.lock != TXN_LOCK_NONE ? n->plan->scan.lock : TXN_LOCK_PLAIN;
}

enum status scan_next_span(struct node *n, struct key_span *out, struct err *err)
{
    struct spans *s = &n->scan.spans;
    size_t i = n->scan.at++;

    return spans_at(s, n->plan->scan.reverse ? s->n - 1 - i : i, out, err);
}

/* The next of the spans that are whole keys. */
static enum status next_point(struct node *n, struct bytes *out_key, struct bytes *out_value,
                              struct err *err)
{
    struct lookups *l = &n->scan.points;
    const struct mvcc_item *item;
    struct key_span span;
    enum status st = ST_OK;

    if (n->scan.spans.n == 1 && n->scan.at == 0) {
        TRY(scan_next_span(n, &span, err));
        *out_key = span.start;
        return lock_get_point(n, *out_key, lock_of(n), out_value, err);
    }
    for (;;) {
        while ((item = lookups_next(l)) != NULL) {
            if (!item->found)
                continue;
            *out_key = item->key;
            *out_value = item->value;
            n->scan.point_ts = item->ts;
            return ST_OK;
        }
        if (n->scan.at == n->scan.spans.n)
            return ST_NOTFOUND;
        lookups_begin(n->run, l, lookups_more(l, n->scan.limit_hint));
        while (n->scan.at < n->scan.spans.n && !lookups_full(l)) {
            TRY(scan_next_span(n, &span, err));
            lookups_add(l, span.start);
        }
        TRY(lookups_read(n, l, lock_of(n), err));
    }
out:
    return st;
}

/* Returns `pass`. */
static bool count_removed(struct node *n, bool pass)
{
    if (!pass && n->run->o.stats != NULL)
        n->run->o.stats[n->plan->id].n_removed++;
    return pass;
}

/* The tablet asks of each key first whether to skip it, and then whether it passes. This is the key
 * that was last found to be a row of the table, so that it is not decoded twice. */
struct own_key {
    size_t len;
    uint8_t bytes[120];
};

static bool is_own_row(const struct node *n, struct bytes key)
{
    struct own_key *last = n->scan.own_key;

    if (bytes_eq(key, bytes_of(last->bytes, last->len)))
        return true;
    if (!row_is_in_index(n->plan->scan.rte->table, n->plan->scan.index, key))
        return false;
    if (key.len <= sizeof last->bytes) {
        memcpy(last->bytes, key.ptr, key.len);
        last->len = key.len;
    }
    return true;
}

/* Run where the tablet is, on entries to come: what fails here may never be asked for, so it passes, and fails when it
 * is. */
static bool early_filter(void *arg, struct bytes key, struct bytes value)
{
    struct node *n = arg;
    const struct plan *p = n->plan;
    const struct rte *r = p->scan.rte;
    struct eval ev = node_eval(n);
    enum text_rules own;
    struct err err;
    bool pass, known;

    if (n->scan.own_key != NULL && !is_own_row(n, key))
        return false;
    if (p->scan.n_early == 0 || n->scan.doubt) /* a failure may be slow: it is not repeated */
        return true;
    ev.mem = n->scan.early_mem;
    arena_reset(ev.mem);
    own = text_rules_use(n->scan.rules); /* this may not be the session's thread */
    known = run_check(n->run, &err) == ST_OK &&
            row_decode(r->table, p->scan.index, key, value, p->scan.early_want,
                       n->frame->slots + r->slot, ev.mem, &err) == ST_OK &&
            bx_all_true(p->filter, p->scan.n_early, &ev, &pass, &err) == ST_OK;
    (void)text_rules_use(own);
    if (known)
        return count_removed(n, pass);
    n->scan.doubt = true;
    return true;
}

/* The same for a leader on another node: made when the first one is asked. */
static struct bytes early_packed(void *arg)
{
    struct node *n = arg;
    struct eval ev = node_eval(n);
    size_t n_sent;

    if (n->scan.is_packed)
        return n->scan.packed;
    ev.mem = n->scan.early_mem;
    arena_reset(ev.mem);
    n->scan.packed = push_pack(n->plan, &ev, node_keep(n), &n_sent);
    n->scan.is_packed = true;
    if (n->run->o.stats != NULL)
        n->run->o.stats[n->plan->id].n_sent = n_sent;
    return n->scan.packed;
}

static bool skip_other_tables(void *arg, struct bytes key, struct buf *out_start,
                              struct buf *out_end)
{
    const struct node *n = arg;

    return !is_own_row(n, key) &&
           row_foreign_span(n->plan->scan.rte->table, n->plan->scan.index, key, out_start, out_end);
}

/* Made when a scan turns out to be long. */
static struct bytes reducer_packed(void *arg)
{
    struct node *n = arg;
    struct eval ev = node_eval(n);

    if (n->scan.reduced_for == NULL)
        return bytes_of(NULL, 0);
    if (n->scan.reducer.len == 0)
        n->scan.reducer = partial_pack(n->plan, n->scan.reduced_for, &ev, node_keep(n));
    if (n->scan.reducer.len == 0)
        n->scan.reduced_for = NULL;
    return n->scan.reducer;
}

bool scan_reduce_for(struct node *n, const struct query *q)
{
    const struct plan *p = n->plan;
    const struct rte *r = p->scan.rte;
    bool whole_rows = p->scan.index->primary || p->scan.index_only;
    bool plain = p->scan.lock == TXN_LOCK_NONE && !r->lock_keys && !locks_one_by_one(n->run, r) &&
                 r->n_computed == 0 && !r->marks_rows;

    n->scan.reduced_for =
        !p->scan.point && whole_rows && plain && p->scan.n_early == p->n_filter ? q : NULL;
    return n->scan.reduced_for != NULL;
}

/* Announces that the rows behind the span's entries will be read next. */
static void expect_rows(struct node *n, const struct key_span *s)
{
    const struct table *t = n->plan->scan.rte->table;
    struct buf *first_row = &n->run->o.pool->key;

    buf_assign(first_row, n->plan->scan.index->n_levels > 0 ? s->start : bytes_str(""));
    if (first_row->len == 0) /* interleaved entries lie beside their rows */
        row_put_start(first_row, t, &t->indexes[0]);
    txn_expect_read(n->run->o.txn, s->start, buf_bytes(first_row), lock_of(n));
}

static enum status open_span(struct node *n, const struct key_span *s, struct err *err)
{
    const struct plan *p = n->plan;
    struct txn_scan_options o = {.start = s->start,
                                 .end = s->end,
                                 .reverse = p->scan.reverse,
                                 .lock = lock_of(n),
                                 .limit = n->scan.limit_hint,
                                 .filter_arg = n,
                                 .read_ahead = n->scan.wanted == 0,
                                 .reducer_packed =
                                     n->scan.reduced_for != NULL ? reducer_packed : NULL};
    bool mixed = push_meets_others(p);

    if (p->scan.n_early > 0 || mixed) {
        if (n->scan.early_mem == NULL)
            n->scan.early_mem = run_take(n->run);
        if (mixed && n->scan.own_key == NULL)
            n->scan.own_key = arena_zalloc(n->run->mem, sizeof *n->scan.own_key);
        n->scan.rules = text_rules_now();
        o.filter = early_filter;
        o.filter_packed = early_packed;
        o.skip = mixed ? skip_other_tables : NULL;
    }
    if (!p->scan.index->primary && !p->scan.index_only)
        expect_rows(n, s);
    return txn_scan_open(n->run->o.txn, &o, &n->scan.scan, err);
}

/* Prefetches the next spans, as many as have been read so far, so that a LIMIT wastes at most half. */
static enum status prefetch_spans(struct node *n, struct err *err)
{
    size_t at = n->scan.at, count = at < TXN_GETS_MAX ? at : TXN_GETS_MAX;
    bool due = at < TXN_GETS_MAX ? (at & (at - 1)) == 0 : at % TXN_GETS_MAX == 0;
    struct txn *t = n->run->o.txn;
    enum status st = ST_OK;

    if (at < 2 || !due || n->plan->scan.reverse)
        return ST_OK;
    txn_prefetch_begin(t);
    for (size_t i = at; i < at + count && i < n->scan.spans.n; i++) {
        struct key_span s;

        TRY(spans_at(&n->scan.spans, i, &s, err));
        txn_prefetch_scan(t, &(struct txn_scan_options){.start = s.start,
                                                        .end = s.end,
                                                        .lock = lock_of(n),
                                                        .limit = n->scan.limit_hint});
    }
    st = txn_prefetch_fetch(t, NULL, err);
out:
    return st;
}

/* The next entry of the path: its key and value are good until the node goes on. */
static enum status next_entry(struct node *n, struct bytes *out_key, struct bytes *out_value,
                              struct err *err)
{
    const struct plan *p = n->plan;

    if (p->scan.point)
        return next_point(n, out_key, out_value, err);
    if (p->scan.n_terms > 0)
        return search_next(n->scan.search, out_key, out_value, err);
    for (;;) {
        struct key_span span;
        enum status st;

        if (n->scan.scan != NULL) {
            st = txn_scan_next(n->scan.scan, out_key, out_value, err);
            if (st != ST_NOTFOUND)
                return st;
            scan_close(n);
        }
        if (n->scan.at == n->scan.spans.n)
            return ST_NOTFOUND;
        st = prefetch_spans(n, err);
        if (st == ST_OK)
            st = scan_next_span(n, &span, err);
        if (st == ST_OK)
            st = open_span(n, &span, err);
        if (st != ST_OK)
            return st;
    }
}

/* The key of the row behind an entry, into the pool's buffer. */
static enum status row_key_of_entry(struct node *n, struct bytes entry, struct bytes value,
                                    struct datum *slots, struct err *err)
{
    const struct table *t = n->plan->scan.rte->table;
    struct buf *key = &n->run->o.pool->key;
    enum status st = row_entry_pk(t, n->plan->scan.index, entry, n->row_mem, key, err);

    if (st != ST_NOTFOUND)
        return st;
    st = row_decode(t, n->plan->scan.index, entry, value, n->plan->scan.entry_want, slots,
                    n->row_mem, err);
    buf_reset(key);
    return st == ST_OK ? row_key(key, t, &t->indexes[0], slots, err) : st;
}

/* Reads the rows behind this entry, which is the current one, and behind the next ones. */
static enum status read_ahead(struct node *n, struct bytes entry, struct bytes value,
                              struct datum *slots, struct err *err)
{
    struct lookups *l = &n->scan.rows;
    enum status st = ST_OK;

    lookups_begin(n->run, l, lookups_more(l, n->scan.limit_hint));
    for (;;) {
        TRY(row_key_of_entry(n, entry, value, slots, err));
        lookups_add(l, buf_bytes(&n->run->o.pool->key));
        if (lookups_full(l))
            break;
        arena_reset(n->row_mem);
        TRY(run_check(n->run, err));
        st = next_entry(n, &entry, &value, err);
        if (st == ST_NOTFOUND)
            break;
        TRY(st);
    }
    TRY(lookups_read(n, l, lock_of(n), err));
out:
    if (st != ST_OK)
        l->n = 0;
    return st;
}

/* Only who writes rows wants what their indexes are over. */
static enum status compute(struct node *n, struct datum *slots, struct err *err)
{
    const struct rte *r = n->plan->scan.rte;
    struct eval ev = node_eval(n);

    for (size_t i = 0; i < r->n_computed; i++) {
        uint16_t column = r->computed[i].column;
        enum status st = ST_OK;

        if (r->want[column])
            st = rules_value(r->table, &r->computed[i], &ev, slots, err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

enum status scan_show(struct node *n, const struct mvcc_item *row, struct err *err)
{
    const struct rte *r = n->plan->scan.rte;
    const struct table *t = r->table;
    struct datum *slots = n->frame->slots + r->slot;
    enum status st =
        row_decode(t, &t->indexes[0], row->key, row->value, r->want, slots, n->row_mem, err);

    if (r->marks_rows && st == ST_OK)
        checksum_stored_row(n, r, row);
    return st == ST_OK && r->n_computed > 0 ? compute(n, slots, err) : st;
}

/* The row behind the next entry. */
static enum status next_row(struct node *n, struct datum *slots, struct err *err)
{
    const struct mvcc_item *item = lookups_next(&n->scan.rows);
    struct bytes entry, value, copy;
    enum status st = ST_OK;

    if (item == NULL) {
        TRY(next_entry(n, &entry, &value, err));
        if (plan_reads_row_copies(n->plan->scan.rte, n->plan->scan.index) &&
            (copy = row_copy_of(value)).len > 0) {
            n->scan.row_key = entry;
            return scan_show(n, &(struct mvcc_item){.value = copy, .found = true}, err);
        }
        TRY(read_ahead(n, entry, value, slots, err));
        item = lookups_next(&n->scan.rows);
    }
    if (!item->found)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "index \"%s\" has an entry without a row in table \"%s\"",
                       n->plan->scan.index->name, n->plan->scan.rte->table->name);
    n->scan.row_key = item->key;
    TRY(scan_show(n, item, err));
out:
    return st;
}

/* The path is the primary key, and this is its last entry. */
static void mark_entry(struct node *n, struct bytes key, struct bytes value)
{
    struct mvcc_item row = {.key = key, .value = value};

    if (n->plan->scan.rte->needs_version)
        row.ts = n->plan->scan.point ? n->scan.point_ts : txn_scan_row_ts(n->scan.scan);
    checksum_stored_row(n, n->plan->scan.rte, &row);
}

enum status scan_next(struct node *n, struct err *err)
{
    return n->plan->scan.rte->lock == TXN_LOCK_NONE ? scan_read(n, err) : scan_next_locking(n, err);
}

enum status scan_read(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    const struct rte *r = p->scan.rte;
    struct datum *slots = n->frame->slots + r->slot;
    struct eval ev = node_eval(n);
    struct bytes key, value;
    size_t asked;
    bool pass = false;
    enum status st = ST_OK;

    arena_reset(n->row_mem);
    if (!n->started)
        TRY(scan_start(n, err));
    do {
        arena_reset(n->row_mem);
        TRY(run_check(n->run, err));
        if (p->scan.index->primary || p->scan.index_only) {
            TRY(next_entry(n, &key, &value, err));
            n->scan.summary = key.len == 0 ? value : bytes_of(NULL, 0);
            if (key.len == 0)
                return ST_OK;
            n->scan.row_key = key;
            TRY(row_decode(r->table, p->scan.index, key, value, p->scan.entry_want, slots,
                           n->row_mem, err));
            if (r->marks_rows)
                mark_entry(n, key, value);
            if (r->n_computed > 0 && !p->scan.index_only)
                TRY(compute(n, slots, err));
        } else {
            TRY(next_row(n, slots, err));
        }
        asked = n->scan.doubt ? 0 : p->scan.n_early;
        TRY(bx_all_true(p->filter + asked, p->n_filter - asked, &ev, &pass, err));
    } while (!count_removed(n, pass));
out:
    return st;
}

static enum status passes(struct node *n, bool *out, struct err *err)
{
    struct eval ev = node_eval(n);

    return bx_all_true(n->plan->filter, n->plan->n_filter, &ev, out, err);
}

enum status query_next(struct node *n, struct err *err)
{
    const struct rte *r = n->plan->query.rte;
    struct block_run *b = n->query.block;
    struct datum max_rank = {.null = true};
    struct eval ev = node_eval(n);
    bool pass = false;
    enum status st = ST_OK;

    if (!n->started && n->plan->gates.n > 0) {
        bool is_open;

        TRY(bx_all_true(n->plan->gates.items, n->plan->gates.n, &ev, &is_open, err));
        if (!is_open)
            return ST_NOTFOUND;
    }
    if (n->plan->query.max_rank != NULL) {
        TRY(bx_eval(n->plan->query.max_rank, &ev, &max_rank, err));
        if (max_rank.null || max_rank.i < 1)
            return ST_NOTFOUND;
        if (!n->started)
            node_expect_rows(b->root, (uint64_t)max_rank.i + 1);
    }
    n->started = true;
    while (!pass) {
        TRY(block_next(b, err));
        if (!max_rank.null &&
            b->frame.slots[b->plan->out_slot + n->plan->query.rank_column].i > max_rank.i)
            return ST_NOTFOUND;
        arena_reset(n->row_mem);
        memcpy(n->frame->slots + r->slot, b->frame.slots + b->plan->out_slot,
               r->n_columns * sizeof *b->frame.slots);
        node_mark_row(n, r);
        TRY(passes(n, &pass, err));
    }
out:
    return st;
}
