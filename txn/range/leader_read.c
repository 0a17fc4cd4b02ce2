#include "base/check.h"
#include "base/mutant.h"
#include "txn/range/leader_int.h"
#include "txn/txn.h"

enum { VALIDATED_ROWS = 8192 }; /* looked at for one answer */

/* Above every key: a key begins with the code of an id, which is never all ones. */
static const uint8_t ALL_ONES[16] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
                                     0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};

enum { BULK_GETS_BYTES = 4 * LEADER_GETS_BYTES }; /* of values in the answer to a bulk read */

struct bytes leader_end_of(struct bytes end)
{
    return end.len == 0 ? bytes_of(ALL_ONES, sizeof ALL_ONES) : end;
}

static void wake_from_mark(void *arg)
{
    struct leader_wait *w = arg;

    w->wake(w->arg);
}

static struct readmark_waiter *mark_waiter(struct leader_wait *w)
{
    w->kind = LEADER_WAIT_MARK;
    w->mark = (struct readmark_waiter){.fn = wake_from_mark, .arg = w};
    /* Before it is enlisted: from then on the caller may already run the operation again elsewhere. */
    w->parked = true;
    return &w->mark;
}

static void not_parked(struct leader_wait *w)
{
    w->parked = false;
    w->kind = LEADER_WAIT_NONE;
}

enum status leader_stands(struct leader *l, struct leader_ref *ref, struct err *err)
{
    struct ltxn *x;
    enum status st;
    struct tt_interval now = tt_now(l->o.tt);

    if (MUTATED(locked_read_without_recheck))
        return ST_OK;
    txn_preempt(l->o.hand);
    leader_lock_mu(l);
    st = leader_find_locked(l, ref, &x, err);
    leader_unlock_mu(l);
    if (st != ST_OK)
        return st;
    if (tt_is_void(now) || now.latest > group_lease_end(l->o.group, ref->term))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "the leader's lease has expired");
    return ST_OK;
}

/* Of a part that is committed, and whose end is not applied yet. */
static enum status decided_value(const struct lcommit *c, struct bytes key, struct arena *mem,
                                 struct bytes *out_value, tstamp *out_ts, struct mvcc_read *io_seen)
{
    struct record_write got;
    enum status st = record_find(buf_bytes(&c->body), key, &got);

    ASSERT(st == ST_OK);
    *out_ts = c->decided;
    if (c->decided > io_seen->newest)
        io_seen->newest = c->decided;
    mvcc_say_moved(io_seen, got.moved, mem);
    if (got.tombstone)
        return ST_NOTFOUND;
    *out_value = arena_copy(mem, got.value);
    return ST_OK;
}

/*
 * The value that came with a lock which was handed on (T11): of a commit that is not applied yet, perhaps not chosen. ST_RETRY:
 * there is none, and the engine has the newest; as the lock is held there will be none.
 */
static enum status handed_value(struct leader *l, struct leader_ref *ref, struct bytes key,
                                struct leader_wait *w, struct arena *mem, struct bytes *out_value,
                                tstamp *out_ts, struct mvcc_read *io_seen)
{
    struct readmark_write *newest;
    const struct lcommit *c;
    struct record_write got;
    enum status st = ST_RETRY;

    if (readmark_newest(l->marks, key) == NULL)
        return ST_RETRY;
    leader_lock_mu(l);
    newest = readmark_newest(l->marks, key); /* under the mutex it stays */
    if (newest == NULL)
        goto out;
    c = KEYTREE_OWNER(newest, struct lcommit, mark);
    if (c->decided != 0) {
        st = decided_value(c, key, mem, out_value, out_ts, io_seen);
        goto out;
    }
    if (c->kind !=
        RECORD_COMMIT) /* prepared: then the lock is ours no more, as will be seen; or given up */
        goto out;
    if (c->state != LCOMMIT_CHOSEN && ref->gateway != l->o.node) {
        leader_park_event_locked(l, w, 0);
        goto out;
    }
    st = record_find(c->cmd.body, key, &got);
    ASSERT(st == ST_OK);
    *out_ts = newest->s;
    if (newest->s > io_seen->newest)
        io_seen->newest = newest->s;
    if (c->state != LCOMMIT_CHOSEN && newest->s > ref->rests)
        ref->rests = newest->s;
    mvcc_say_moved(io_seen, got.moved, mem);
    if (got.tombstone)
        st = ST_NOTFOUND;
    else
        *out_value = arena_copy(mem, got.value);
out:
    leader_unlock_mu(l);
    return st;
}

static struct tablet *tablet_of(const struct leader *l)
{
    return group_tablet(l->o.group);
}

/* T35. The key is locked and has no pending write. A write is applied before it stops being pending,
 * so if the tablet has applied nothing above t, the version at t is the newest. */
static bool is_newest(const struct leader *l, const struct leader_row *row, struct bytes key)
{
    return row->key.len > 0 && bytes_eq(row->key, key) &&
           (tablet_applied_ts(tablet_of(l)) <= row->t || MUTATED(snapshot_row_taken_for_newest));
}

enum status leader_locked_get(struct leader *l, struct leader_ref *ref, struct bytes key,
                              enum lock_mode mode, struct leader_wait *w, struct arena *mem,
                              struct bytes *out_value, tstamp *out_ts, struct mvcc_read *io_seen,
                              struct err *err)
{
    const struct leader_row row = w->row;
    enum status st;
    enum status held;

    st = leader_lock(l, ref, key, bytes_of(NULL, 0), mode, w, err);
    if (st != ST_OK || w->parked)
        return st;
    txn_preempt(l->o.hand);
    st = MUTATED(handed_value_forgotten)
             ? ST_RETRY
             : handed_value(l, ref, key, w, mem, out_value, out_ts, io_seen);
    if (w->parked)
        return ST_RETRY;
    if (st == ST_RETRY && is_newest(l, &row, key)) {
        *out_value = row.value;
        *out_ts = row.ts;
        st = ST_OK;
    } else if (st == ST_RETRY) {
        TRY(tablet_expose_key(tablet_of(l), TSTAMP_MAX, key, err));
        st = mvcc_get(l->o.engine, key, TSTAMP_MAX, mem, out_value, out_ts, io_seen, err);
    }
    if (st != ST_OK && st != ST_NOTFOUND)
        return st;
    held = leader_stands(l, ref, err);
    st = held != ST_OK ? held : st;
out:
    return st;
}

/* Items that the tablet holds; 0: not even the first. */
static size_t held_items(const struct leader *l, const struct mvcc_item *items, size_t n)
{
    const struct tablet_range *r = leader_range(l);
    size_t held = 0;

    while (held < n && range_holds(r, items[held].key))
        held++;
    return held;
}

/* As the marks have it. A reader who waits is reason enough for what ends that. */
static bool blocked_at(struct leader *l, struct bytes key, tstamp t, struct leader_wait *w)
{
    bool blocked = readmark_blocked(l->marks, key, t, mark_waiter(w));

    if (blocked)
        group_hurry(l->o.group);
    return blocked;
}

static bool blocked_within(struct leader *l, struct bytes start, struct bytes end, tstamp t,
                           struct leader_wait *w)
{
    bool blocked = readmark_blocked_range(l->marks, start, leader_end_of(end), t, mark_waiter(w));

    if (blocked)
        group_hurry(l->o.group);
    return blocked;
}

/* Only a key that is pending itself makes the reader wait, though the mark is that of all ranges: one store for many
 * keys, and no writer's timestamp depends on which of the two it was. */
static bool any_blocked(struct leader *l, const struct mvcc_item *items, size_t n, tstamp t,
                        struct leader_wait *w)
{
    if (readmark_pending(l->marks) == 0)
        return false;
    for (size_t i = 0; i < n; i++) {
        if (blocked_at(l, items[i].key, t, w))
            return true;
    }
    return false;
}

static enum status expose_items(struct leader *l, const struct mvcc_item *items, size_t n, tstamp t,
                                struct err *err)
{
    enum status st = ST_OK;

    /* The keys ascend. In a sorted load they lie beyond the previous transaction's intents. */
    if (!tablet_may_hide(tablet_of(l), t, items[0].key, items[n - 1].key))
        return ST_OK;
    for (size_t i = 0; i < n && st == ST_OK && tablet_unmoved_ts(tablet_of(l)) <= t; i++)
        st = tablet_expose_key(tablet_of(l), t, items[i].key, err);
    return st;
}

static struct bytes point_behind(struct bytes key, struct arena *mem)
{
    uint8_t *p = arena_alloc(mem, key.len + 1);

    memcpy(p, key.ptr, key.len);
    p[key.len] = 0;
    return bytes_of(p, key.len + 1);
}

enum status leader_newest_of(struct leader *l, struct mvcc_item *items, size_t n,
                             struct leader_wait *w, struct arena *mem, size_t *out_n,
                             struct mvcc_read *io_seen, struct err *err)
{
    enum status st = ST_OK;

    if (any_blocked(l, items, n, TSTAMP_MAX, w)) /* T11: their locks were handed on */
        goto out;
    not_parked(w);
    TRY(expose_items(l, items, n, TSTAMP_MAX, err));
    TRY(mvcc_get_many(l->o.engine, items, n, TSTAMP_MAX,
                      n > TXN_GETS_MAX ? BULK_GETS_BYTES : LEADER_GETS_BYTES, mem, out_n, io_seen,
                      err));
out:
    return st;
}

enum status leader_locked_gets(struct leader *l, struct leader_ref *ref, struct mvcc_item *items,
                               size_t n, struct leader_locking how, struct leader_wait *w,
                               struct arena *mem, size_t *out_n, struct mvcc_read *io_seen,
                               struct err *err)
{
    size_t done = 0;
    enum status st = ST_OK;

    leader_begin(w);
    n = held_items(l, items, n);
    if (n == 0)
        return leader_moved(l, w, err);
    for (size_t i = 0; i < n; i++) {
        struct bytes point = how.keys ? point_behind(items[i].key, mem) : items[i].key;

        TRY(how.rows ? leader_lock_row(l, ref, items[i].key, w, mem, err)
                     : leader_lock(l, ref, point, bytes_of(NULL, 0), how.mode, w, err));
        if (w->parked)
            goto out;
    }
    TRY(leader_newest_of(l, items, n, w, mem, &done, io_seen, err));
    if (w->parked)
        goto out;
    TRY(leader_stands(l, ref, err));
    *out_n = done;
out:
    return st;
}

enum status leader_keep_key(struct leader *l, struct leader_ref *ref, struct mvcc_item *io,
                            struct leader_wait *w, struct arena *mem, struct mvcc_read *io_seen,
                            struct err *err)
{
    struct mvcc_item item = {.key = io->key};
    size_t n;
    enum status st = ST_OK;

    TRY(leader_locked_gets(l, ref, &item, 1,
                           (struct leader_locking){.mode = LOCK_SHARED, .keys = true}, w, mem, &n,
                           io_seen, err));
    if (!w->parked && !item.found)
        return mvcc_get(l->o.engine, io->key, TSTAMP_MAX, mem, &item.value, &item.ts, io_seen, err);
    if (!w->parked && w->waited_for_lock && ref->weak) {
        io->value = item.value;
        io->ts = item.ts;
    }
out:
    return st;
}

/* The part of a scan that the tablet holds: from where the scan begins up to the border. */
static enum status cut_scan(const struct leader *l, const struct leader_scan *scan,
                            struct leader_scan *out, struct leader_wait *w, struct err *err)
{
    const struct tablet_range *r = leader_range(l);
    bool here = scan->reverse ? !key_end_below(r->end, scan->end) : range_holds(r, scan->start);

    *out = *scan;
    if (!here || !range_cut(r, &out->start, &out->end))
        return leader_moved(l, w, err);
    return ST_OK;
}

/* The slice has come to the tablet's border, and the scan goes on behind it. */
static void end_at_border(const struct leader_scan *scan, const struct leader_scan *here,
                          struct arena *mem, bool *io_done, struct bytes *io_resume)
{
    bool over = scan->reverse ? bytes_eq(scan->start, here->start) : bytes_eq(scan->end, here->end);

    if (!*io_done || over)
        return;
    *io_done = false;
    *io_resume = arena_copy(mem, scan->reverse ? here->start : here->end);
}

static bool count_row(void *arg, struct bytes key, tstamp ts, struct bytes value)
{
    (void)arg;
    (void)key;
    (void)ts;
    (void)value;
    return true;
}

/* How far a slice of scan->limit rows would reach now: the part that is to be locked. */
static enum status reach(struct leader *l, const struct leader_scan *scan, struct arena *mem,
                         struct bytes *out_start, struct bytes *out_end, struct err *err)
{
    struct mvcc_slice peek = {.start = scan->start,
                              .end = scan->end,
                              .reverse = scan->reverse,
                              .t = TSTAMP_MAX,
                              .max_rows = scan->max_rows,
                              .max_ns = txn_slice_ns(l->o.hand),
                              .row = count_row,
                              .skip = scan->skip};
    struct bytes resume;
    bool done;
    enum status st = ST_OK;

    *out_start = scan->start;
    *out_end = scan->end;
    if (scan->limit == 0)
        return ST_OK;
    TRY(tablet_expose(tablet_of(l), TSTAMP_MAX, scan->reverse, &peek.start, &peek.end, mem, err));
    *out_start = peek.start;
    *out_end = peek.end;
    TRY(mvcc_scan(l->o.engine, &peek, mem, &done, &resume, NULL, err));
    if (!done && scan->reverse)
        *out_start = resume;
    else if (!done)
        *out_end = resume;
out:
    return st;
}

/* Rows that were committed and are not applied yet are not seen by that look: the slice would lock all there is up to the end of
 * its range, far behind the rows that it then reads. So it waits for them, without a lock, but only once: others may follow.
 * What was applied since the look is looked at again. */
static enum status reach_applied(struct leader *l, const struct leader_scan *scan,
                                 struct leader_wait *w, struct arena *mem, struct mvcc_slice *slice,
                                 struct err *err)
{
    bool pending = scan->limit != 0 && !w->looked && readmark_pending(l->marks) != 0;
    enum status st = ST_OK;

    TRY(reach(l, scan, mem, &slice->start, &slice->end, err));
    if (!pending || !bytes_eq(slice->start, scan->start) || !bytes_eq(slice->end, scan->end))
        goto out;
    w->looked = true;
    if (blocked_within(l, scan->start, scan->end, TSTAMP_MAX, w))
        goto out;
    not_parked(w);
    TRY(reach(l, scan, mem, &slice->start, &slice->end, err));
out:
    return st;
}

/*
 * The lock must stand before the rows are read, but how far a limited slice reaches is known only from the rows: so it
 * looks, locks as far as it looked, and reads again what it may now rely on.
 */
static enum status locked_slice(struct leader *l, struct leader_ref *ref,
                                const struct leader_scan *scan, enum lock_mode mode,
                                struct leader_wait *w, struct arena *mem, bool *out_done,
                                struct bytes *out_resume, struct mvcc_read *io_seen,
                                struct err *err)
{
    struct mvcc_slice slice = {.reverse = scan->reverse,
                               .t = TSTAMP_MAX,
                               .max_rows = scan->max_rows,
                               .max_ns = txn_slice_ns(l->o.hand),
                               .row = scan->row,
                               .arg = scan->arg,
                               .skip = scan->skip};
    bool done;
    enum status st = ST_OK;

    TRY(reach_applied(l, scan, w, mem, &slice, err));
    if (w->parked)
        goto out;
    TRY(leader_lock(l, ref, slice.start, leader_end_of(slice.end), mode, w, err));
    if (w->parked)
        goto out;
    if (blocked_within(l, slice.start, slice.end, TSTAMP_MAX, w)) /* T11: likewise */
        goto out;
    not_parked(w);
    txn_preempt(l->o.hand);
    TRY(tablet_expose(tablet_of(l), TSTAMP_MAX, scan->reverse, &slice.start, &slice.end, mem, err));
    TRY(mvcc_scan(l->o.engine, &slice, mem, &done, out_resume, io_seen, err));
    TRY(leader_stands(l, ref, err));
    *out_done = done && bytes_eq(slice.start, scan->start) && bytes_eq(slice.end, scan->end);
    if (done && !*out_done)
        *out_resume = scan->reverse ? slice.start : slice.end;
out:
    return st;
}

enum status leader_locked_scan(struct leader *l, struct leader_ref *ref,
                               const struct leader_scan *scan, enum lock_mode mode,
                               struct leader_wait *w, struct arena *mem, bool *out_done,
                               struct bytes *out_resume, struct mvcc_read *io_seen, struct err *err)
{
    struct leader_scan here;
    enum status st;

    leader_begin(w);
    TRY(cut_scan(l, scan, &here, w, err));
    TRY(locked_slice(l, ref, &here, mode, w, mem, out_done, out_resume, io_seen, err));
    if (!w->parked)
        end_at_border(scan, &here, mem, out_done, out_resume);
out:
    return st;
}

/* Validation: T19. */

static enum status changed(struct err *err)
{
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: data that the transaction read was changed by a "
                   "concurrent transaction");
}

/* A write that is pending above t will be a change, unless it comes to nothing; one at or below t has surely been read. */
static bool is_pending(struct leader *l, const struct key_span *s)
{
    if (MUTATED(validated_beside_pending))
        return false;
    return key_span_is_single(*s)
               ? readmark_blocked(l->marks, s->start, TSTAMP_MAX, NULL)
               : readmark_blocked_range(l->marks, s->start, s->end, TSTAMP_MAX, NULL);
}

enum status leader_newest_in(struct leader *l, const struct key_span *s, struct arena *mem,
                             tstamp *out, struct bytes *out_resume, struct err *err)
{
    struct mvcc_slice slice = {.start = s->start,
                               .end = s->end,
                               .t = TSTAMP_MAX,
                               .max_rows = VALIDATED_ROWS,
                               .max_ns = txn_slice_ns(l->o.hand),
                               .row = count_row};
    const tstamp exposed = MUTATED(cache_grant_skips_intents) ? 0 : TSTAMP_MAX;
    struct mvcc_read seen = {0};
    struct bytes value;
    tstamp ts;
    bool done = true;
    enum status st;

    *out_resume = bytes_of(NULL, 0);
    if (key_span_is_single(*s)) {
        TRY(tablet_expose_key(tablet_of(l), exposed, s->start, err));
        st = mvcc_get(l->o.engine, s->start, TSTAMP_MAX, mem, &value, &ts, &seen, err);
        st = st == ST_NOTFOUND ? ST_OK : st;
    } else {
        TRY(tablet_expose(tablet_of(l), exposed, false, &slice.start, &slice.end, mem, err));
        st = mvcc_scan(l->o.engine, &slice, mem, &done, out_resume, &seen, err);
    }
    if (done)
        *out_resume = bytes_eq(slice.end, s->end) ? bytes_of(NULL, 0) : slice.end;
    *out = seen.newest;
out:
    return st;
}

/* As far as the tablet goes. */
static enum status validate_one(struct leader *l, struct leader_ref *ref,
                                const struct key_span *span, tstamp t, struct leader_wait *w,
                                struct arena *mem, struct bytes *out_resume, struct err *err)
{
    bool point = key_span_is_single(*span);
    struct key_span s = *span;
    tstamp newest;
    enum status st = ST_OK;

    if (!point && !range_cut(leader_range(l), &s.start, &s.end))
        return leader_moved(l, w, err);
    if (!MUTATED(validated_without_lock))
        TRY(leader_lock(l, ref, s.start, point ? bytes_of(NULL, 0) : s.end, LOCK_SHARED, w, err));
    if (w->parked)
        goto out;
    if (point ? blocked_at(l, s.start, t, w) : blocked_within(l, s.start, s.end, t, w))
        goto out;
    not_parked(w);
    if (is_pending(l, &s))
        return changed(err);
    TRY(leader_newest_in(l, &s, mem, &newest, out_resume, err));
    if (newest > t && !MUTATED(validated_without_look))
        return changed(err);
    if (out_resume->len == 0 && !bytes_eq(s.end, span->end))
        *out_resume = arena_copy(mem, s.end);
out:
    return st;
}

enum status leader_validate(struct leader *l, struct leader_ref *ref, const struct key_span *spans,
                            size_t n, tstamp t, struct leader_wait *w, struct arena *mem,
                            size_t *out_n, struct bytes *out_resume, struct err *err)
{
    size_t i = 0;
    enum status st = ST_OK;

    leader_begin(w);
    *out_resume = bytes_of(NULL, 0);
    if (!range_holds(leader_range(l), spans[0].start))
        return leader_moved(l, w, err);
    for (; i < n && out_resume->len == 0 && range_holds(leader_range(l), spans[i].start); i++) {
        TRY(validate_one(l, ref, &spans[i], t, w, mem, out_resume, err));
        if (w->parked)
            goto out;
    }
    TRY(leader_stands(l, ref, err));
    for (size_t k = 0; k < i; k++) /* what was deleted since may be forgotten */
        if (!group_keeps(l->o.group, t, spans[k].start, spans[k].end))
            return changed(err);
    *out_n = out_resume->len > 0 ? i - 1 : i;
out:
    return st;
}

/* Reads at a timestamp. Invariant T5: raise the mark, look for pending writes, read, look at the lease again. */

enum status leader_covers(struct leader *l, uint64_t term, tstamp t, struct err *err)
{
    if (term == 0 && tablet_safe_ts(group_tablet(l->o.group)) >= t)
        return ST_OK; /* it is all here, and nothing will come to it */
    if (term == 0)
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "node %u is not the leader of the tablet", l->o.node);
    if (t > group_lease_end(l->o.group, term))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "the leader's lease does not cover the read timestamp");
    return ST_OK;
}

enum status leader_check_history(struct leader *l, tstamp t, struct bytes start, struct bytes end,
                                 struct err *err)
{
    if (group_keeps(l->o.group, t, start, end))
        return ST_OK;
    return conflict_too_old(err, start, group_horizon_in(l->o.group, start, end));
}

enum status leader_check_items(struct leader *l, tstamp t, const struct mvcc_item *items, size_t n,
                               struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < n; i++)
        st = leader_check_history(l, t, items[i].key, items[i].key, err);
    return st;
}

enum status leader_check_epoch(struct leader *l, uint64_t epoch, struct err *err)
{
    if (tablet_same_epoch(tablet_of(l), epoch))
        return ST_OK;
    return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                   "a snapshot replaced the replica on node %u during the read", l->o.node);
}

/* The state of the replica when a read at a timestamp began. */
struct read_start {
    uint64_t term, epoch;
};

static struct read_start start_read(struct leader *l)
{
    return (struct read_start){leader_term(l), tablet_epoch(tablet_of(l))};
}

/* After a read of [start, end) (end.ptr NULL: the point) at t. */
static enum status still_covers(struct leader *l, struct read_start began, tstamp t,
                                struct bytes start, struct bytes end, struct leader_wait *w,
                                struct err *err)
{
    enum status st = ST_OK;

    txn_preempt(l->o.hand);
    if (!MUTATED(read_without_recheck))
        st = leader_covers(l, began.term, t, err);
    if (st == ST_OK)
        st = leader_check_range(l, start, end, w, err);
    if (st == ST_OK && !MUTATED(horizon_not_looked_at))
        st = leader_check_history(l, t, start, end.ptr == NULL ? start : end, err);
    /* Last, because the horizon means nothing while a snapshot is installed. */
    return leader_check_epoch(l, began.epoch, err) == ST_OK ? st : ST_RETRY;
}

/* If nothing but a part that is known to be committed is pending at the key, its value is the one at t. ST_RETRY: wait. */
static enum status get_decided(struct leader *l, struct bytes key, tstamp t, struct arena *mem,
                               struct bytes *out_value, tstamp *out_ts, struct mvcc_read *io_seen)
{
    struct readmark_write *only;
    const struct lcommit *c;
    enum status st = ST_RETRY;

    leader_lock_mu(l);
    only = readmark_only(l->marks, key);
    c = only == NULL ? NULL : KEYTREE_OWNER(only, struct lcommit, mark);
    if (c != NULL && c->decided != 0 && c->decided <= t)
        st = decided_value(c, key, mem, out_value, out_ts, io_seen);
    leader_unlock_mu(l);
    return st;
}

enum status leader_get_at(struct leader *l, struct bytes key, tstamp t, struct leader_wait *w,
                          struct arena *mem, struct bytes *out_value, tstamp *out_ts,
                          struct mvcc_read *io_seen, struct err *err)
{
    const struct read_start began = start_read(l);
    enum status st;
    enum status covered;

    leader_begin(w);
    TRY(leader_covers(l, began.term, t, err));
    txn_preempt(l->o.hand);
    readmark_raise(l->marks, key, t);
    txn_preempt(l->o.hand);
    st = ST_RETRY;
    if (readmark_blocked(l->marks, key, t, NULL)) {
        st = get_decided(l, key, t, mem, out_value, out_ts, io_seen);
        if (st == ST_RETRY && blocked_at(l, key, t, w)) {
            metric_add(l->m_mark_waits, 1);
            return ST_RETRY;
        }
        not_parked(w);
    }
    txn_preempt(l->o.hand);
    if (st == ST_RETRY) {
        TRY(tablet_expose_key(tablet_of(l), t, key, err));
        st = mvcc_get(l->o.engine, key, t, mem, out_value, out_ts, io_seen, err);
    }
    if (st != ST_OK && st != ST_NOTFOUND)
        goto out;
    covered = still_covers(l, began, t, key, bytes_of(NULL, 0), w, err);
    st = covered != ST_OK ? covered : st;
    /* The forwarding note is not kept, so a row that may have one is read again. */
    if (st == ST_OK && io_seen->moved != NULL && io_seen->moved->len == 0)
        w->row = (struct leader_row){key, *out_value, t, *out_ts};
out:
    return st;
}

enum status leader_gets_at(struct leader *l, struct mvcc_item *items, size_t n, tstamp t,
                           struct leader_wait *w, struct arena *mem, size_t *out_n,
                           struct mvcc_read *io_seen, struct err *err)
{
    const struct read_start began = start_read(l);
    size_t done;
    enum status st;

    leader_begin(w);
    n = held_items(l, items, n);
    if (n == 0)
        return leader_moved(l, w, err);
    TRY(leader_covers(l, began.term, t, err));
    txn_preempt(l->o.hand);
    readmark_raise_range(l->marks, t);
    txn_preempt(l->o.hand);
    if (any_blocked(l, items, n, t, w)) {
        metric_add(l->m_mark_waits, 1);
        return ST_RETRY;
    }
    not_parked(w);
    txn_preempt(l->o.hand);
    TRY(expose_items(l, items, n, t, err));
    TRY(mvcc_get_many(l->o.engine, items, n, t, LEADER_GETS_BYTES, mem, &done, io_seen, err));
    TRY(still_covers(l, began, t, items[0].key, bytes_of(NULL, 0), w, err));
    TRY(leader_check_range(l, items[done - 1].key, bytes_of(NULL, 0), w, err));
    if (!MUTATED(horizon_not_looked_at)) /* the keys may lie in tables with different histories */
        TRY(leader_check_items(l, t, items, done, err));
    *out_n = done;
out:
    return st;
}

enum status leader_scan_at(struct leader *l, const struct leader_scan *scan, tstamp t,
                           struct leader_wait *w, struct arena *mem, bool *out_done,
                           struct bytes *out_resume, struct mvcc_read *io_seen, struct err *err)
{
    struct leader_scan here = *scan;
    struct mvcc_slice slice = {.reverse = scan->reverse,
                               .t = t,
                               .max_rows = scan->max_rows,
                               .max_ns = txn_slice_ns(l->o.hand),
                               .row = scan->row,
                               .arg = scan->arg,
                               .skip = scan->skip};
    const struct read_start began = start_read(l);
    enum status st;

    leader_begin(w);
    TRY(cut_scan(l, scan, &here, w, err));
    slice.start = here.start;
    slice.end = here.end;
    TRY(leader_covers(l, began.term, t, err));
    txn_preempt(l->o.hand);
    readmark_raise_range(l->marks, t);
    txn_preempt(l->o.hand);
    if (blocked_within(l, here.start, here.end, t, w)) {
        metric_add(l->m_mark_waits, 1);
        return ST_RETRY;
    }
    not_parked(w);
    txn_preempt(l->o.hand);
    TRY(tablet_expose(tablet_of(l), t, scan->reverse, &slice.start, &slice.end, mem, err));
    here.start = slice.start;
    here.end = slice.end;
    TRY(mvcc_scan(l->o.engine, &slice, mem, out_done, out_resume, io_seen, err));
    TRY(still_covers(l, began, t, here.start, leader_end_of(here.end), w, err));
    end_at_border(scan, &here, mem, out_done, out_resume);
out:
    return st;
}
