/*
 * The entries with the same values in the = parts form a group, and only they can conflict.
 *
 * Locking. A writer first takes an exclusive lock, its claim, on a span in which no key is ever
 * stored: the group's prefix, CLAIM_TAG, and the bounds of its range. Two claims intersect if the
 * ranges overlap, so of two conflicting writers the second waits until the first has ended. It then
 * reads the newest entries under shared locks. The claim keeps the answer true, so the weak levels
 * release the shared locks at once, and writers of disjoint ranges do not wait for each other.
 * SERIALIZABLE cannot release locks. Two neighbors would each hold the gap that the other writes
 * to, and deadlock, so it claims the whole group.
 *
 * Searching. With at most one && part and no <>, the group is sorted by lower bound and its checked
 * entries are disjoint. If any two entries overlap, so do two adjacent ones, and a check needs only
 * the neighbors of its entry. An entry that awaits a deferred check may hide an overlap between its
 * neighbors, so they are compared with each other if it is gone by then. Other constraints compare
 * the row with its whole group.
 */
#include "sql/exec/exec_exclusion.h"

#include "base/check.h"
#include "sql/catalog/exclusion.h"
#include "sql/catalog/rights.h"
#include "sql/exec/exec_write_int.h"
#include "sql/limits.h"
#include "sql/types/range.h"
#include "txn/core/idmap.h"
#include "txn/gateway/row_locks.h"

enum {
    CLAIM_TAG = 0xff,        /* above the first byte of every part of a key */
    CHECKS_ESCALATED = 16384 /* each takes up to three of the TXN_LOCKS_MAX range locks */
};

struct entry {
    struct bytes key, value;
    const struct datum *row; /* its parts; NULL: there is no such entry */
};

struct search {
    struct write_env *w;
    const struct index *ix;
    const struct datum *row;
    bool is_written;  /* the row has had an entry; otherwise it is only proposed */
    bool takes_locks; /* other transactions can reach the index */
    struct buf group; /* the prefix of the group's keys */
    struct buf limit; /* the end of the group's entries, and the start of its claims */
    struct buf place; /* the prefix of the keys of entries with the row's parts */
    struct arena mem;
    /* The conflict that was found; second.row is NULL if there is none. */
    const struct datum *first;
    struct entry second;
};

static const struct datum *part_of(const struct index *ix, const struct datum *row, size_t i)
{
    return &row[ix->parts[i].column];
}

/* No operator is true of NULL, and an empty range overlaps nothing. */
bool exclusion_can_conflict(const struct index *ix, const struct datum *row, struct arena *mem)
{
    const struct exclusion *x = ix->exclusion;

    for (size_t i = 0; i < ix->n_parts; i++) {
        const struct datum *v = part_of(ix, row, i);

        if (v->null || (i >= x->n_equal && i < x->n_equal + x->n_overlap && range_of(v, mem).empty))
            return false;
    }
    return true;
}

static bool overlap(const struct datum *a, const struct datum *b, struct arena *mem)
{
    const struct range x = range_of(a, mem), y = range_of(b, mem);

    return range_bound_cmp(&x.lower, &y.upper) <= 0 && range_bound_cmp(&y.lower, &x.upper) <= 0;
}

bool exclusion_rows_conflict(const struct index *ix, const struct datum *a, const struct datum *b,
                             struct arena *mem)
{
    const struct exclusion *x = ix->exclusion;

    if (!exclusion_can_conflict(ix, a, mem) || !exclusion_can_conflict(ix, b, mem))
        return false;
    for (size_t i = x->n_equal; i < ix->n_parts; i++) {
        const struct datum *u = part_of(ix, a, i), *v = part_of(ix, b, i);

        if (i < x->n_equal + x->n_overlap ? !overlap(u, v, mem) : index_part_cmp(ix, i, u, v) == 0)
            return false;
    }
    return true;
}

bool exclusion_is_sorted(const struct index *ix)
{
    const struct exclusion *x = ix->exclusion;

    return x->n_overlap <= 1 && x->n_equal + x->n_overlap == ix->n_parts;
}

/* Records the conflict of two rows of the group, if they have one. */
static bool conflict(struct search *s, const struct datum *a, const struct entry *b)
{
    if (a == NULL || b->row == NULL || !exclusion_rows_conflict(s->ix, a, b->row, &s->mem))
        return false;
    s->first = a;
    s->second = *b;
    return true;
}

/* Locks. */

static bool rejects_all(void *arg, struct bytes key, struct bytes value)
{
    (void)arg;
    (void)key;
    (void)value;
    return false;
}

static enum status lock_span(struct txn *t, struct buf *start_take, struct buf *end_take,
                             struct err *err)
{
    const struct txn_scan_options o = {.start = buf_bytes(start_take),
                                       .end = buf_bytes(end_take),
                                       .lock = TXN_LOCK_EXCLUSIVE,
                                       .filter = rejects_all};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    TRY(txn_scan_open(t, &o, &scan, err));
    st = txn_scan_next(scan, &key, &value, err);
    ASSERT(st != ST_OK);
out:
    txn_scan_close(scan);
    buf_fini(start_take);
    buf_fini(end_take);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* A transaction with many checks locks the table's exclusion indexes whole, so that its further
 * locks are covered and do not count against the limit. Nothing else relies on these locks. */
static enum status escalate_if_due(struct write_env *w, struct err *err)
{
    struct run_pool *pool = w->pool;
    const struct txn_id id = txn_id_of(w->txn);
    enum status st = ST_OK;

    if (!txn_id_eq(pool->exclusion_txn, id))
        pool->n_exclusion_checks = 0;
    pool->exclusion_txn = id;
    if (++pool->n_exclusion_checks < CHECKS_ESCALATED ||
        (pool->n_exclusion_checks & (pool->n_exclusion_checks - 1)) != 0)
        return ST_OK;
    for (size_t i = 0; st == ST_OK && i < w->table->n_indexes; i++) {
        struct buf start = {0}, end = {0};

        if (w->table->indexes[i].exclusion == NULL)
            continue;
        row_put_range(&start, &end, w->table, &w->table->indexes[i]);
        st = lock_span(w->txn, &start, &end, err);
    }
    return st;
}

static enum status claim(struct search *s, struct err *err)
{
    const struct exclusion *x = s->ix->exclusion;
    struct buf start = {0}, end = {0};

    buf_assign(&start, buf_bytes(&s->limit));
    buf_assign(&end, buf_bytes(&s->limit));
    if (x->n_overlap > 0 && txn_can_await(s->w->txn)) {
        const struct range r = range_of(part_of(s->ix, s->row, x->n_equal), &s->mem);

        range_put_bound_key(&start, &r.lower);
        range_put_bound_key(&end, &r.upper);
    }
    ASSERT(key_prefix_end(&end));
    return lock_span(s->w->txn, &start, &end, err);
}

/* Reading. */

static enum status open_scan(struct search *s, const struct buf *start, const struct buf *end,
                             struct txn_scan_options o, struct txn_scan **out, struct err *err)
{
    o.start = buf_bytes(start);
    o.end = buf_bytes(end);
    o.lock = TXN_LOCK_SHARED;
    o.newest = true;
    return txn_scan_open(s->w->txn, &o, out, err);
}

/* Leaves out->row NULL at the end of the scan. */
static enum status next_entry(struct search *s, struct txn_scan *scan, struct entry *out,
                              struct err *err)
{
    const struct table *t = s->w->table;
    bool *want = arena_zalloc(&s->mem, t->n_columns);
    struct datum *row = arena_zalloc(&s->mem, t->n_columns * sizeof *row);
    enum status st;

    *out = (struct entry){0};
    TRY(txn_scan_next(scan, &out->key, &out->value, err));
    out->key = arena_copy(&s->mem, out->key);
    out->value = arena_copy(&s->mem, out->value);
    for (size_t i = 0; i < s->ix->n_parts; i++)
        want[s->ix->parts[i].column] = true;
    TRY(row_decode(t, s->ix, out->key, out->value, want, row, &s->mem, err));
    out->row = row;
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

static bool is_in_place(const struct search *s, const struct entry *e)
{
    return e->row != NULL && bytes_starts(e->key, buf_bytes(&s->place));
}

static enum status search_neighbors(struct search *s, struct err *err)
{
    const struct txn_scan_options up = {.limit = 2}, down = {.reverse = true, .limit = 1};
    struct txn_scan *above = NULL, *below = NULL;
    struct entry before = {0}, after;
    const struct datum *row = s->row;
    enum status st;

    TRY(open_scan(s, &s->place, &s->limit, up, &above, err));
    TRY(next_entry(s, above, &after, err));
    if (s->is_written && is_in_place(s, &after))
        TRY(next_entry(s, above, &after, err));
    else if (s->is_written)
        row = NULL; /* its entry is gone */
    if (conflict(s, row, &after) || s->ix->exclusion->n_overlap == 0)
        goto out;
    TRY(open_scan(s, &s->group, &s->place, down, &below, err));
    TRY(next_entry(s, below, &before, err));
    (void)conflict(s, row != NULL ? row : after.row, &before); /* the result is in s */
out:
    txn_scan_close(above);
    txn_scan_close(below);
    return st;
}

static enum status search_group(struct search *s, struct err *err)
{
    struct txn_scan *scan = NULL;
    bool lacks_own = s->is_written;
    struct entry e;
    enum status st;

    TRY(open_scan(s, &s->group, &s->limit, (struct txn_scan_options){0}, &scan, err));
    while (s->second.row == NULL || lacks_own) {
        const struct arena_mark mark = arena_mark(&s->mem);

        TRY(next_entry(s, scan, &e, err));
        if (e.row == NULL)
            break;
        if (lacks_own && is_in_place(s, &e))
            lacks_own = false;
        else if (s->second.row == NULL && conflict(s, s->row, &e))
            continue;
        arena_cut(&s->mem, &mark);
        TRY(limit_time(s->w->env, err));
    }
    if (lacks_own)
        s->second.row = NULL;
out:
    txn_scan_close(scan);
    return st;
}

static enum status run_search(struct search *s, struct err *err)
{
    struct txn *t = s->w->txn;
    size_t savepoint = 0;
    enum status st = ST_OK;

    if (s->takes_locks) {
        TRY(claim(s, err));
        savepoint = txn_can_await(t) ? txn_savepoint(t) : 0;
    }
    TRY(exclusion_is_sorted(s->ix) ? search_neighbors(s, err) : search_group(s, err));
    if (savepoint != 0)
        (void)txn_unlock_since(t, savepoint); /* a lock that stays only makes others wait */
out:
    if (savepoint != 0)
        txn_release(t, savepoint);
    return st;
}

static void search_init(struct search *s, struct write_env *w, const struct index *ix,
                        const struct datum *row)
{
    *s = (struct search){.w = w, .ix = ix, .row = row};
    arena_init(&s->mem, 0);
    row_put_start(&s->place, w->table, ix);
    for (size_t i = 0; i <= ix->n_parts; i++) {
        if (i == ix->exclusion->n_equal)
            buf_assign(&s->group, buf_bytes(&s->place));
        if (i < ix->n_parts)
            row_put_next(&s->place, w->table, ix, i, part_of(ix, row, i));
    }
    buf_assign(&s->limit, buf_bytes(&s->group));
    buf_put_u8(&s->limit, CLAIM_TAG);
    s->takes_locks =
        !catalog_is_temp(w->table->id) && !txn_is_private(w->txn, buf_bytes(&s->group));
}

static void search_fini(struct search *s)
{
    buf_fini(&s->group);
    buf_fini(&s->limit);
    buf_fini(&s->place);
    arena_fini(&s->mem);
}

/* Checks. */

/* Writes "(a, b)=(1, x)" in the declared order. */
static void show_key(const struct search *s, const struct datum *row, char *out)
{
    const uint8_t *declared = s->ix->exclusion->declared;

    for (size_t i = 0; i < s->ix->n_parts; i++) {
        shown_text(out, SHOWN_KEY_MAX, i > 0 ? ", " : "(");
        shown_text(out, SHOWN_KEY_MAX, s->w->table->columns[s->ix->parts[declared[i]].column].name);
    }
    for (size_t i = 0; i < s->ix->n_parts; i++) {
        shown_text(out, SHOWN_KEY_MAX, i > 0 ? ", " : ")=(");
        shown_datum(out, SHOWN_KEY_MAX, s->w->env, part_of(s->ix, row, declared[i]), SIZE_MAX);
    }
    shown_text(out, SHOWN_KEY_MAX, ")");
}

static __attribute__((noinline)) enum status violation(const struct search *s,
                                                       enum exclusion_cause cause, struct err *err)
{
    const struct table *t = s->w->table;
    const bool builds = cause == EXCLUSION_BUILD;
    char first[SHOWN_KEY_MAX] = "", second[SHOWN_KEY_MAX] = "";
    uint16_t columns[CATALOG_KEY_PARTS_MAX];

    if (err == NULL)
        return ST_REJECT;
    for (size_t i = 0; i < s->ix->n_parts; i++)
        columns[i] = s->ix->parts[i].column;
    (void)err_set(err, ST_REJECT, SQLSTATE_EXCLUSION_VIOLATION, "%s exclusion constraint \"%s\"",
                  builds ? "could not create" : "conflicting key value violates", s->ix->name);
    (void)err_table(err, t->schema_name, t->name, NULL, s->ix->name);
    if (!rights_error_shows_key(s->w->env, t, columns, s->ix->n_parts))
        return err_detail(err,
                          builds ? "Key conflicts exist." : "Key conflicts with existing key.");
    show_key(s, s->first, first);
    show_key(s, s->second.row, second);
    return err_detail(err, "Key %s conflicts with %skey %s.", first, builds ? "" : "existing ",
                      second);
}

/* While the index is being built, an update may write the first entry of an unchecked row. */
bool exclusion_is_due(const struct index *ix, const struct datum *old, const struct datum *fresh)
{
    return index_takes(ix, fresh) && (old == NULL || ix->state == INDEX_WRITE_ONLY ||
                                      !index_takes(ix, old) || parts_differ(ix, old, fresh));
}

enum status exclusion_check(struct write_env *w, const struct index *ix, const struct datum *row,
                            enum exclusion_cause cause, struct err *err)
{
    struct search s;
    enum status st = ST_OK;

    search_init(&s, w, ix, row);
    s.is_written = true;
    if (!exclusion_can_conflict(ix, row, &s.mem))
        goto out;
    if (s.takes_locks)
        TRY(escalate_if_due(w, err));
    TRY(run_search(&s, err));
    if (s.second.row != NULL)
        st = violation(&s, cause, err);
out:
    search_fini(&s);
    return st;
}

enum status exclusion_find_conflict(struct write_env *w, const struct index *ix,
                                    const struct datum *row, struct write_conflict *out,
                                    struct err *err)
{
    struct search s;
    size_t savepoint = 0;
    enum status st = ST_OK;

    if (index_is_stale(ix))
        return index_refuse_stale(w->table, ix, err);
    search_init(&s, w, ix, row);
    if (!index_takes(ix, row) || !exclusion_can_conflict(ix, row, &s.mem))
        goto out;
    if (s.takes_locks) {
        TRY(escalate_if_due(w, err));
        savepoint = txn_can_await(w->txn) ? txn_savepoint(w->txn) : 0;
    }
    TRY(run_search(&s, err));
    if (s.second.row == NULL)
        goto out;
    *out = (struct write_conflict){ix, arena_copy(w->mem, s.second.key),
                                   arena_copy(w->mem, s.second.value)};
    if (savepoint != 0) /* a row that is skipped needs no claim */
        (void)txn_unlock_since(w->txn, savepoint);
out:
    if (savepoint != 0)
        txn_release(w->txn, savepoint);
    search_fini(&s);
    return st;
}
