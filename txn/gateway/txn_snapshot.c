/* Reads of read-write transactions that take no locks, and the moment when these are made up for: T19. */
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "txn/gateway/isolation.h"
#include "txn/gateway/late_reads.h"
#include "txn/gateway/row_locks.h"
#include "txn/gateway/scattered_validate.h"
#include "txn/gateway/unchanged.h"
#include "txn/run.h"
#include "txn/space_int.h"

enum { RENEWALS_MAX = 100, RENEWAL_PAUSE_MS = 1, CARRIED_SPANS_MAX = 16 };

/* Reads at this moment will go by the schema that is set. */
static enum status take_moment(struct txn *t, struct err *err)
{
    tstamp now;
    enum status st;

    TRY(space_now(t->s, &now, err));
    now = now > t->after.ts ? now : t->after.ts; /* T50 */
    if (t->lease.until != TSTAMP_MAX &&
        (now < t->lease.from || now >= t->lease.until || !gate_take(&t->s->gate, &t->lease, now)))
        return err_set(
            err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: the schema has changed since the transaction started");
    t->read_ts = now;
out:
    return st;
}

enum status txn_look(struct txn *t, struct err *err)
{
    enum status st;

    TRY(txn_validate(t, err));
    st = take_moment(t, err);
    /* A change of other objects, even in another database, has replaced the lease. */
    for (int i = 0; st == ST_RETRY && t->renew != NULL && i < RENEWALS_MAX; i++) {
        if (i > 1)
            txn_sleep_until(t->s, space_mono(t->s) + RENEWAL_PAUSE_MS * (int64_t)NS_PER_MS);
        TRY(t->renew(t->renew_arg, err));
        st = take_moment(t, err);
    }
out:
    return st;
}

enum status txn_snapshot(struct txn *t, struct err *err)
{
    bool anew = !t->lockless || t->isolation == TXN_READ_COMMITTED;
    enum status st;

    TRY(txn_usable(t, err));
    if (t->owes_validation && !MUTATED(snapshot_before_validation))
        TRY(txn_validate(t, err));
    if (t->late != NULL) { /* it locks what it reads from now on */
        late_begin_statement(t);
        return ST_OK;
    }
    if (t->mode == TXN_READ_ONLY || !anew ||
        (t->isolation == TXN_SERIALIZABLE && (t->has_writes || txn_has_locks(t))))
        return ST_OK;
    TRY(take_moment(t, err));
    t->lockless = true;
out:
    return st;
}

enum txn_isolation txn_isolation_of(const struct txn *t)
{
    return t->isolation;
}

void txn_set_isolation(struct txn *t, enum txn_isolation level)
{
    ASSERT(!t->has_writes);
    t->isolation = level;
    t->ref.weak = level != TXN_SERIALIZABLE;
}

void txn_widen_reads(struct txn *t)
{
    t->widens_reads = true;
}

tstamp txn_moment(const struct txn *t)
{
    return t->read_ts;
}

tstamp txn_snapshot_ts(const struct txn *t)
{
    return t->mode == TXN_READ_ONLY || t->lockless ? t->read_ts : 0;
}

void txn_snapshot_use(struct txn *t, tstamp ts)
{
    if (ts != 0 && t->mode == TXN_READ_WRITE && t->isolation == TXN_READ_COMMITTED)
        t->read_ts = ts;
}

tstamp txn_nearest(struct txn_space *s, struct bytes start, struct bytes end)
{
    tstamp nearest = 0;

    for (struct group *g = NULL; (g = store_next_group(s->o.store, g)) != NULL;) {
        const struct tablet_range *range = tablet_range(group_tablet(g));
        struct bytes from = start, to = end;
        tstamp near;

        if (range->none || !range_cut(range, &from, &to) || !group_is_member(g))
            continue;
        near = txn_near(s, g);
        if (nearest == 0 || near < nearest)
            nearest = near;
    }
    return nearest;
}

void txn_want(struct txn *t, struct bytes key)
{
    if (t->wants != NULL && !local_has(t->local, key))
        wants_add(t->wants, key);
}

enum status txn_preclaim(struct txn *t, struct err *err)
{
    const int64_t longest_ns = TXN_PRECLAIM_S * (int64_t)NS_PER_S, timeout_ns = t->lock_timeout_ns;
    struct bytes hot[WANTS_MAX];
    size_t n = t->wants == NULL ? 0 : wants_hot(t->wants, hot);
    struct err why;
    enum status st = ST_OK;

    t->repeats = true;
    if (timeout_ns == 0 || timeout_ns > longest_ns)
        t->lock_timeout_ns = longest_ns;
    for (size_t i = 0; i < n && st == ST_OK; i++)
        st = txn_lock_key(t, hot[i], TXN_LOCK_EXCLUSIVE, &why);
    t->lock_timeout_ns = timeout_ns;
    if (st == ST_OK || memcmp(why.sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE, 5) == 0)
        return ST_OK;
    if (err != NULL)
        *err = why;
    return st;
}

int txn_key_mode(const struct txn *t, struct bytes key, enum txn_lock lock)
{
    bool may = lock == TXN_LOCK_SHARED ? t->repeats
                                       : lock == TXN_LOCK_PLAIN && t->mode == TXN_READ_WRITE &&
                                             t->isolation == TXN_SERIALIZABLE;

    return may && t->wants != NULL && wants_has(t->wants, key) ? LOCK_EXCLUSIVE
                                                               : txn_lock_mode(t, lock);
}

enum status txn_take_wanted(struct txn *t, struct bytes key, enum txn_lock lock, struct err *err)
{
    return txn_key_mode(t, key, lock) != txn_lock_mode(t, lock)
               ? txn_lock_key(t, key, TXN_LOCK_EXCLUSIVE, err)
               : ST_OK;
}

/* One question for as many stretches as a leader takes. */
static enum status validate_some(struct txn *t, struct readset *r, struct arena *mem, size_t *io_at,
                                 struct err *err)
{
    size_t left = r->n - *io_at;
    struct op op;
    enum status st;

    arena_reset(mem);
    txn_op_init(t, &op, REQUEST_VALIDATE, LOCK_SHARED);
    op.a.mem = mem;
    op.rq.spans = &r->spans[*io_at];
    op.rq.n_spans = left < REQUEST_SPANS_MAX ? left : REQUEST_SPANS_MAX;
    st = txn_op_run(t, &op, err);
    if (st == ST_OK) {
        *io_at += op.a.n_got;
        if (op.a.resume.len > 0)
            r->spans[*io_at].start = arena_copy(&r->mem, op.a.resume);
    }
    op_fini(&op);
    return st;
}

enum status txn_lock_reads(struct txn *t, struct readset *r, struct err *err)
{
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    readset_unite(r);
    st = validate_scattered(t, r, err);
    for (size_t at = 0; at < r->n && st == ST_OK;)
        st = validate_some(t, r, &mem, &at, err);
    arena_fini(&mem);
    /* Half of it is locked: a later call would take the rest for validated. */
    if (st != ST_OK && st != ST_ABORT) {
        struct err why;

        (void)txn_fail(t,
                       err_set(&why, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                               "could not serialize access: the rows that the transaction read "
                               "could not be locked"),
                       &why);
    }
    readset_fini(r);
    return st;
}

void txn_end_snapshot(struct txn *t)
{
    if (!t->lockless || t->isolation != TXN_SERIALIZABLE)
        return;
    t->lockless = false;
    if (MUTATED(written_before_validated))
        t->reads.n = 0;
    t->owes_validation = t->reads.n > 0;
}

enum status txn_validate(struct txn *t, struct err *err)
{
    txn_end_snapshot(t);
    if (!t->owes_validation || t->mode == TXN_READ_ONLY) /* a peek reads at another time */
        return ST_OK;
    t->owes_validation = false;
    return t->reads.n == 0 ? ST_OK : txn_lock_reads(t, &t->reads, err);
}

/* Copies the reads that lie in the request's tablet into the request, and returns the position of
 * the first one. A renewal of the schema lease may validate and free the set while the request runs. */
static size_t attach_reads(struct txn *t, struct request *rq, struct arena *mem)
{
    struct readset *r = &t->reads;
    bool below;
    const struct bytes key = request_key(rq, &below);
    size_t first = 0, n = 0;
    group_id group;

    if (r->n > CARRIED_SPANS_MAX || rq->t != t->read_ts || rq->wait != TXN_WAITS ||
        t->prefetch != NULL || !txn_has_lock_terms(t) || space_leads(t->s, key) != NULL)
        return 0;
    group = routes_find(&t->s->routes, key, false, NULL).group;
    readset_unite(r);
    for (size_t i = 0; group != 0 && i < r->n; i++) {
        if (routes_find(&t->s->routes, r->spans[i].start, false, NULL).group != group)
            continue;
        first = n == 0 ? i : first;
        n = i - first + 1;
    }
    rq->spans = arena_alloc(mem, (n + 1) * sizeof *rq->spans);
    for (rq->n_spans = 0; rq->n_spans < n; rq->n_spans++)
        rq->spans[rq->n_spans] = key_span_copy(mem, r->spans[first + rq->n_spans]);
    return first;
}

/* A request that fails leaves the validation to the next one. */
enum status txn_op_run_validated(struct txn *t, struct op *op, struct err *err)
{
    struct readset *r = &t->reads;
    enum status st, validated;
    struct arena mem;
    size_t first;

    txn_end_snapshot(t);
    if (!t->owes_validation)
        return txn_op_run(t, op, err);
    arena_init(&mem, 0);
    first = attach_reads(t, &op->rq, &mem);
    st = txn_op_run(t, op, err);
    arena_fini(&mem);
    if (!t->owes_validation || (st != ST_OK && st != ST_NOTFOUND))
        return st;
    if (op->a.is_validated || MUTATED(carried_reads_assumed_valid)) {
        r->n -= op->rq.n_spans;
        memmove(&r->spans[first], &r->spans[first + op->rq.n_spans],
                (r->n - first) * sizeof *r->spans);
    }
    validated = txn_validate(t, err);
    return validated != ST_OK ? validated : st;
}

enum status txn_lock_unchanged(struct txn *t, struct bytes start, struct bytes end, struct err *err)
{
    struct readset span;

    ASSERT(t->read_ts != 0);
    readset_init(&span);
    readset_add(&span, (struct key_span){start, end});
    return txn_lock_reads(t, &span, err);
}

static bool notes_reads(struct txn *t)
{
    if (!t->records_reads && (!t->lockless || t->isolation != TXN_SERIALIZABLE))
        return false;
    if (t->reads.spans == NULL)
        readset_init(&t->reads);
    return true;
}

static enum status limit_reads(struct txn *t, struct err *err)
{
    if (t->reads.n >= READSET_MAX && t->widens_reads)
        readset_widen(&t->reads);
    if (t->reads.n < READSET_MAX)
        return ST_OK;
    t->records_reads = false;
    return txn_validate(t, err);
}

enum status txn_note_key(struct txn *t, struct bytes key, enum txn_lock lock, struct err *err)
{
    if (lock == TXN_LOCK_LATE)
        return late_note_key(t, key, err);
    if (!notes_reads(t))
        return ST_OK;
    readset_add_key(&t->reads, key);
    return limit_reads(t, err);
}

enum status txn_note_read(struct txn *t, struct key_span span, enum txn_lock lock, struct err *err)
{
    if (lock == TXN_LOCK_LATE)
        return late_note(t, span, err);
    if (!notes_reads(t))
        return ST_OK;
    readset_add(&t->reads, span);
    return limit_reads(t, err);
}
