#include "txn/txn.h"
#include "base/reason.h"
#include "storage/mvcc/mvcc_changes.h"
#include "txn/gateway/large.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "txn/changes/tracked.h"
#include "txn/commit/txn_name.h"
#include "txn/gateway/carried.h"
#include "txn/gateway/held_rows.h"
#include "txn/gateway/long_waits.h"
#include "txn/gateway/prefetch_cache.h"
#include "txn/gateway/private.h"
#include "txn/gateway/probe.h"
#include "txn/gateway/row_locks.h"
#include "txn/gateway/staging.h"
#include "txn/gateway/txn_fan_out.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

/* Reads of what was before that ask how far the replica here has got at once (near.c): the answer is good for all that come in the meantime. */
#define STALE_NS (100 * (tstamp)NS_PER_MS)

/* Begin. */

static enum status check_options(const struct txn_options *o, struct err *err)
{
    if (o->read_ts < 0 || o->age < 0 || o->id.start < 0 || o->read_ts > RECORD_TS_MAX ||
        o->age > RECORD_TS_MAX || o->id.start > RECORD_TS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "a transaction timestamp is out of range");
    return ST_OK;
}

enum status txn_begin(struct txn_space *s, const struct txn_options *opts, struct txn **out,
                      struct err *err)
{
    struct txn *t;
    tstamp now;
    enum status st;

    if (atomic_load_explicit(&s->stopped, memory_order_relaxed))
        return err_set(err, ST_RETRY, SQLSTATE_ADMIN_SHUTDOWN, "the node is shutting down");
    TRY(check_options(opts, err));
    TRY(space_now(s, &now, err));
    t = xmalloc(sizeof *t);
    t->s = s;
    t->meter = (struct txn_meter){0};
    t->n_calls = t->stale_group = t->home = t->last_called = 0;
    t->home_start = (struct buf){0};
    t->prefetch = NULL;
    t->held = NULL;
    t->mode = opts->mode;
    t->isolation = opts->isolation;
    t->lockless = t->owes_validation = t->repeats = t->records_reads = t->widens_reads = false;
    t->wants = opts->wants;
    if (t->wants != NULL)
        wants_begin(t->wants);
    t->reads = (struct readset){0};
    t->late = NULL;
    t->state = TXN_OPEN;
    t->read_ts = opts->read_ts != 0 ? opts->read_ts : now;
    t->own_id = opts->id.start != 0;
    t->id = t->own_id ? opts->id : space_new_id(s, now);
    /* The lock table's id is always of our own making: the caller may send the same one twice. */
    t->ref = (struct leader_ref){.id = t->own_id ? space_new_id(s, now) : t->id,
                                 .age = opts->age != 0 ? opts->age : now,
                                 .gateway = s->o.node,
                                 .process = store_incarnation(s->o.store),
                                 .schema_from = -1,
                                 .weak = opts->isolation != TXN_SERIALIZABLE};
    t->part = (struct txn_part){.txn = t};
    t->past = opts->read_ts != 0 && opts->read_ts < now - STALE_NS;
    t->n_journeys = t->past;
    t->deadline_mono_ns = opts->deadline_mono_ns;
    t->lock_timeout_ns = 0;
    t->cancel = opts->cancel;
    t->lease = (struct txn_schema_lease){.from = -1, .until = TSTAMP_MAX};
    t->narrow = t->refers_early = t->in_circle = false;
    t->schema = t->frees = t->background = t->has_slack = t->named = t->lost_locks = false;
    t->renew = t->amend = NULL;
    t->pass.until = 0;
    t->over = t->wound = NULL;
    t->waits = NULL;
    t->searched_mono = t->n_searches = 0;
    t->proof = NULL;
    t->seen = (struct mvcc_read){0};
    t->answered = 0;
    t->has_writes = t->has_deleted = false;
    t->fan_out_from = t->n_savepoints = t->n_refusals = t->n_retries_left = 0;
    t->has_large_values = false;
    t->n_ahead = 0;
    t->view = t->local_view = 0;
    t->local = NULL;
    t->privates = NULL;
    t->staging = NULL;
    t->moves = NULL;
    t->steps = NULL;
    t->large = NULL;
    t->name_guarded = t->reads_as_stored = t->is_draft = false;
    t->commit_before = TSTAMP_MAX;
    t->after = (struct commit_position){0};
    txn_tables_init(&t->tables);
    metric_add(s->m_begun, 1);
    *out = t;
out:
    return st;
}

void txn_use_local(struct txn *t, struct txn_local *l)
{
    ASSERT(t->local == NULL);
    t->local = l;
    l->room = &t->s->spill;
    local_begin(l);
    for (size_t i = 0; t->has_writes && i < t->writes.n_marks; i++)
        (void)wbuf_mark(&l->w);
}

enum status txn_clear_local(struct txn *t, struct bytes start, struct bytes end, struct err *err)
{
    enum status st = txn_usable(t, err);

    return st == ST_OK ? local_clear(t->local, start, end, err) : st;
}

tstamp txn_read_ts(struct txn *t)
{
    ASSERT(t->mode == TXN_READ_ONLY);
    return t->read_ts;
}

/* State. */

enum status txn_usable(const struct txn *t, struct err *err)
{
    if (t->over != NULL) {
        if (err != NULL)
            *err = *t->over;
        return t->over->st;
    }
    if (t->state != TXN_OPEN)
        return err_set(err, ST_REJECT, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION,
                       "the transaction has already ended");
    return ST_OK;
}

enum status txn_fail(struct txn *t, enum status st, const struct err *why)
{
    if (t->over == NULL) {
        t->over = xmalloc(sizeof *t->over);
        *t->over = *why;
        t->over->st = st;
    }
    return st;
}

enum status txn_fail_lost_locks(struct txn *t, struct err *err)
{
    struct err why;

    (void)err_set(&why, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                  "could not serialize access: the leader that held the transaction's locks "
                  "was lost");
    if (err != NULL)
        *err = why;
    return txn_fail(t, ST_ABORT, &why);
}

void txn_saw(struct txn *t, const struct mvcc_read *seen)
{
    if (seen->newest > t->seen.newest)
        t->seen.newest = seen->newest;
    t->seen.n_versions += seen->n_versions;
}

int txn_lock_mode(const struct txn *t, enum txn_lock lock)
{
    if (t->mode == TXN_READ_ONLY || lock == TXN_LOCK_LOOSE || lock == TXN_LOCK_LATE ||
        (lock == TXN_LOCK_PLAIN && t->lockless))
        return 0;
    if (lock >= TXN_LOCK_AWAIT && lock <= TXN_LOCK_NEW_KEY)
        return REQUEST_AWAIT + (int)(lock - TXN_LOCK_AWAIT);
    if (lock == TXN_LOCK_ROW_AND_KEY)
        return REQUEST_ROW_AND_KEY;
    if (lock >= TXN_LOCK_KEY_SHARE)
        return lock == TXN_LOCK_KEY_SHARE ? REQUEST_KEY_SHARED : REQUEST_KEY_EXCLUSIVE;
    return lock == TXN_LOCK_EXCLUSIVE ? LOCK_EXCLUSIVE : LOCK_SHARED;
}

void txn_set_deadline(struct txn *t, int64_t deadline_mono_ns)
{
    t->deadline_mono_ns = deadline_mono_ns;
}

void txn_set_lock_timeout(struct txn *t, int64_t timeout_ns)
{
    t->lock_timeout_ns = timeout_ns;
}

bool txn_set_schema(struct txn *t, const struct txn_schema_lease *lease)
{
    struct err err;

    t->lease = *lease;
    if (t->mode == TXN_READ_WRITE) {
        /* Under the rest of a lease the version says nothing to a leader: the commit gets a bound. */
        t->ref.schema_from = lease->rest == 0 ? lease->from : -1;
        return true;
    }
    if (t->read_ts >= lease->from && t->read_ts < lease->until &&
        (lease->until == TSTAMP_MAX || gate_take(&t->s->gate, lease, t->read_ts)))
        return true;
    (void)txn_fail(t, err_abort_for(&err, REASON_SCHEMA_CHANGED, "the schema has changed"), &err);
    return false;
}

void txn_on_schema(struct txn *t, enum status (*renew)(void *arg, struct err *err), void *arg)
{
    t->renew = renew;
    t->renew_arg = arg;
}

/* Operations. */

/* A read at a timestamp: no leader knows of the transaction by it. */
static bool is_lockless(const struct op *op)
{
    return op->rq.mode == 0 && request_kind_has(op->rq.kind, KIND_READS);
}

void txn_op_init(struct txn *t, struct op *op, enum request_kind kind, int lock_mode)
{
    op_init(op, t->s, kind, NULL);
    op->deadline_mono_ns = t->deadline_mono_ns;
    op->lock_timeout_ns = t->lock_timeout_ns;
    op->cancel = t->cancel;
    op->rq.mode = lock_mode;
    op->rq.background = t->background;
    op->rq.t = t->read_ts;
    if (t->mode != TXN_READ_WRITE || is_lockless(op))
        return;
    op->rq.ref = t->ref;
    if (t->n_savepoints != 0 && (kind == REQUEST_GET || kind == REQUEST_GETS ||
                                 kind == REQUEST_LOCK_KEYS || kind == REQUEST_SCAN)) {
        op->rq.ref.terms.savepoint = txn_lock_savepoint(t);
        /* A schema change, which runs under a savepoint, has guarded the parents that it checks. */
        if (t->refers_early && txn_has_lock_terms(t))
            op->rq.ref.terms.promises = LOCK_GUARD_SUFFICES;
    }
}

/* Its leader must hear of it from now on; also this node's, which may hand over. */
void txn_list(struct txn_part *p)
{
    struct space_open *open = txn_open_list(p->txn);

    if (p->listed || p->at == 0 || (p->at == p->txn->s->o.node && p->txn->state != TXN_OPEN))
        return;
    pthread_mutex_lock(&open->mu);
    p->prev = NULL;
    p->next = open->first;
    if (p->next != NULL)
        p->next->prev = p;
    open->first = p;
    pthread_mutex_unlock(&open->mu);
    p->listed = true;
}

void txn_unlist(struct txn_part *p)
{
    struct space_open *open = txn_open_list(p->txn);

    if (!p->listed)
        return;
    pthread_mutex_lock(&open->mu);
    if (p->prev != NULL)
        p->prev->next = p->next;
    else
        open->first = p->next;
    if (p->next != NULL)
        p->next->prev = p->prev;
    pthread_mutex_unlock(&open->mu);
    p->listed = false;
}

bool txn_has_locks(const struct txn *t)
{
    for (const struct txn_part *p = &t->part; p != NULL; p = p->more)
        if (p->at != 0)
            return true;
    return false;
}

/* What the transaction has in a group; new: it has nothing there yet. Group 0: nobody has said which one it was. */
static struct txn_part *part_in(struct txn *t, group_id group)
{
    struct txn_part *p = &t->part;

    while (!(p->group == group || (p->at == 0 && p->left.n == 0)) && p->more != NULL)
        p = p->more;
    if (p->group != group && (p->at != 0 || p->left.n != 0)) {
        p->more = xcalloc(1, sizeof *p->more);
        p = p->more;
        p->txn = t;
    }
    if (p->group != group)
        p->term = 0, p->rests = 0, p->held_before_commit = false;
    if (p->group != group) /* one that is listed stays as it is: the ticker reads it */
        p->group = group;
    return p;
}

/* The group that holds what the operation names, as far as is known, and what the transaction has there. */
void txn_address(struct txn *t, struct op *op)
{
    struct txn_part *p;
    struct bytes key;
    bool below;

    key = request_key(&op->rq, &below);
    op->addressed = op->rq.group = routes_find(&t->s->routes, key, below, NULL).group;
    for (p = &t->part; p != NULL && p->group != op->rq.group; p = p->more)
        ;
    op->rq.ref.term = p == NULL || op->rq.group == 0 ? 0 : p->term;
    op->rq.ref.hold = p == NULL || op->rq.group == 0 ? 0 : p->hold;
    op->rq.ref.rests = p == NULL || op->rq.group == 0 ? 0 : p->rests;
    op->at = p == NULL || op->rq.group == 0 ? 0 : p->at;
}

void txn_take_part(struct txn *t, const struct op *op)
{
    struct txn_part *p;

    if (op->addressed != 0 && op->rq.group != op->addressed && !MUTATED(stale_route_kept))
        t->stale_group = op->addressed;
    if (op->at == 0 && op->left.n == 0)
        return;
    p = part_in(t, op->in_doubt ? op->locked_in : op->rq.group);
    /* A request that did not know whose the key is may have come to a leader where the transaction had locks, and has none any more. */
    t->lost_locks |= p->term != 0 && op->rq.ref.term != 0 && p->hold != op->rq.ref.hold;
    if (op->rq.ref.term !=
        0) { /* otherwise nobody has looked for its locks: what it had before it still has, or has lost */
        p->first_hold = p->term == 0 ? op->rq.ref.hold : p->first_hold;
        p->term = op->rq.ref.term;
        p->hold = op->rq.ref.hold;
        p->rests = op->rq.ref.rests;
    }
    if (op->rq.ref.terms.savepoint > p->savepoint)
        p->savepoint = op->rq.ref.terms.savepoint;
    for (uint32_t i = 0; i < op->left.n; i++)
        abandoned_add(&p->left, op->left.nodes[i], t->s, t->ref.id);
    if (p->at != op->at) {
        txn_unlist(p);
        p->at = op->at;
        txn_list(p);
    }
}

/* True: the transaction goes on under the schema that is in force, and the leader is asked again. */
static bool renews(struct txn *t, struct op *op, const struct err *why)
{
    tstamp before = t->ref.schema_from;

    if (t->renew == NULL || !err_is_abort(why, REASON_SCHEMA_CHANGED) ||
        t->renew(t->renew_arg, NULL) != ST_OK || t->ref.schema_from == before)
        return false;
    op->rq.ref.schema_from = -1; /* it may never catch up with changes; the commit is checked */
    return true;
}

/* The operation began after `asked`, and found the locks there: no later writer's timestamp is below that, nor below a version that was read under them. */
void txn_note_stood(struct txn *t, const struct op *op, tstamp asked)
{
    struct txn_part *p = &t->part;

    while (p != NULL && (p->group != op->rq.group || p->at == 0))
        p = p->more;
    if (p == NULL)
        return;
    if (t->ref.name_start != 0)
        txn_note_name_checked(t, op);
    if (op->a.seen.newest > asked)
        asked = op->a.seen.newest;
    if (asked > p->stood)
        p->stood = asked;
}

/* The tablet that an operation which is over has been to. */
static group_id answered_by(struct txn *t, const struct op *op)
{
    bool below;
    struct bytes key = request_key(&op->rq, &below);

    return op->rq.group != 0 ? op->rq.group : routes_find(&t->s->routes, key, below, NULL).group;
}

struct txn_meter txn_use_meter(struct txn *t, struct txn_meter meter)
{
    struct txn_meter was = t->meter;

    t->meter = meter;
    return was;
}

enum status txn_op_run(struct txn *t, struct op *op, struct err *err)
{
    bool locks = !is_lockless(op);
    tstamp asked = locks ? tt_now(t->s->o.tt).earliest : 0;
    struct err own;
    enum status st;

    if (t->owes_validation && locks && !request_validates_first(&op->rq) &&
        (st = txn_validate(t, err)) != ST_OK)
        return st;
    if ((t->held != NULL && held_answer(t, &op->rq, &op->a, &st)) ||
        (t->prefetch != NULL && prefetch_answer(t, &op->rq, &op->a, &st)))
        return st;
    op->waits_long = txn_waits_long;
    op->waits_arg = t;
    do { /* what it looks for may be another tablet's by now */
        op->moved = false;
        if (locks)
            txn_address(t, op);
        st = !locks && t->past ? nearest_run(op, &own) : op_run(op, &own);
        probe_waits(t, NULL);
        if (locks)
            txn_take_part(t, op);
        if (t->lost_locks) {
            op->moved = false;
            st = txn_fail_lost_locks(t, &own);
        }
        if (st == ST_ABORT && err_is_abort(&own, REASON_LOCKS_CARRIED)) {
            st = txn_follow_split(t, op->rq.group, &own);
            op->moved = st == ST_OK;
        }
        op->moved |= st == ST_ABORT && locks && renews(t, op, &own);
        if (op->moved)
            op_again(op);
    } while (op->moved);
    if (locks && (st == ST_OK || st == ST_NOTFOUND))
        txn_note_stood(t, op, asked);
    if (op->n_calls > 0) {
        held_note(t, op, st);
        t->last_called = op->called;
    }
    if (t->meter.note != NULL)
        txn_tell_meter(t, answered_by(t, op), op->n_calls);
    txn_saw(t, &op->a.seen);
    /* The wait for an idle tablet's lease is as good a reason to batch reads as a call. */
    t->n_calls += op->n_calls > 0 ? op->n_calls : op->pause_ns != 0;
    t->n_journeys += !locks && op->at != t->s->o.node;
    if (st == ST_ABORT)
        (void)txn_fail(t, st, &own);
    else if (t->tables.loan != NULL && (st == ST_OK || st == ST_NOTFOUND))
        st = txn_reclaim_tables(t, op, st, &own);
    if (st != ST_OK && st != ST_NOTFOUND && err != NULL)
        *err = own;
    return st;
}

/* Reads. */

static enum status own_value(const struct wbuf_value *v, struct arena *mem, struct bytes *out_value,
                             tstamp *out_ts)
{
    if (v->tombstone)
        return ST_NOTFOUND;
    *out_value = arena_copy(mem, v->value);
    if (out_ts != NULL)
        *out_ts = 0;
    return ST_OK;
}

bool txn_replica_read_is_valid(const struct txn *t, struct group *g, uint64_t epoch,
                               struct bytes start, struct bytes end)
{
    const struct tablet_range *range = tablet_range(group_tablet(g));

    /* The replica may have lost keys between the caller's lookup and its taking the epoch. */
    if (!range_holds(range, start) || key_end_below(range->end, end))
        return false;
    return (MUTATED(horizon_not_looked_at) || group_keeps(g, t->read_ts, start, end)) &&
           tablet_same_epoch(group_tablet(g), epoch);
}

/* Without a message, if this replica has applied everything up to the timestamp. ST_RETRY: it
 * takes a request. */
static enum status get_from_replica(struct txn *t, struct group *g, struct bytes key,
                                    struct arena *mem, struct bytes *out_value, tstamp *out_ts,
                                    struct err *err)
{
    uint64_t epoch = tablet_epoch(group_tablet(g));
    enum status st;

    txn_tell_meter(t, group_number(g), 0);
    TRY(tablet_expose_key(group_tablet(g), t->read_ts, key, err));
    st = mvcc_get(t->s->engine, key, t->read_ts, mem, out_value, out_ts, &t->seen, err);
out:
    return txn_replica_read_is_valid(t, g, epoch, key, key) ? st : ST_RETRY;
}

static void wake_nobody(void *arg)
{
    (void)arg;
}

/* The leader on this node, on the caller's own thread. False: it takes more than that. */
static bool get_at_once(struct txn *t, struct bytes key, struct arena *mem, struct bytes *out_value,
                        tstamp *out_ts, enum status *out_st)
{
    struct leader *l = space_leads(t->s, key);
    struct leader_wait w;
    struct err err;

    if (l == NULL)
        return false;
    w.wake = wake_nobody;
    w.kind = LEADER_WAIT_NONE;
    *out_st = leader_get_at(l, key, t->read_ts, &w, mem, out_value, out_ts, &t->seen, &err);
    if (w.parked) {
        leader_unpark(l, &w);
        return false;
    }
    if (*out_st != ST_OK && *out_st != ST_NOTFOUND)
        return false;
    load_note(leader_load(l), LOAD_READ, key);
    txn_tell_meter(t, group_number(leader_group(l)), 0);
    return true;
}

static enum status get_committed(struct txn *t, struct bytes key, int mode, struct arena *mem,
                                 struct bytes *out_value, tstamp *out_ts, struct err *err)
{
    struct group *g;
    struct op op;
    enum status st;

    if (mode == 0) {
        g = space_applied_at(t->s, key, key, false, t->read_ts);
        if (g == NULL && get_at_once(t, key, mem, out_value, out_ts, &st))
            return st;
        if (g == NULL)
            g = txn_replica_of(t, key, key, false);
        st = g == NULL ? ST_RETRY : get_from_replica(t, g, key, mem, out_value, out_ts, err);
        if (st != ST_RETRY)
            return st;
    }
    txn_op_init(t, &op, REQUEST_GET, mode);
    op.a.mem = mem;
    op.rq.start = key;
    st = (mode != 0 ? txn_op_run_validated : txn_op_run)(t, &op, err);
    if (st == ST_OK) {
        *out_value = op.a.value;
        *out_ts = op.a.ts;
    }
    op_fini(&op);
    return st;
}

enum status txn_own_value(struct txn *t, struct bytes key, const struct wbuf_value **out,
                          struct err *err)
{
    *out = NULL;
    if (local_has(t->local, key))
        return local_get(t->local, key, t->local_view, out, err);
    if (t->has_writes)
        return wbuf_get_at(&t->writes, key, t->view == 0 ? UINT64_MAX : t->view - 1, out, err);
    return ST_OK;
}

static enum status get_private(struct txn *t, struct bytes key, struct arena *mem,
                               struct bytes *out_value, tstamp *out_ts, struct err *err)
{
    struct mvcc_item item = {.key = key};
    size_t n;
    enum status st = private_gets(t, private_find(t, key), &item, 1, mem, &n, err);

    if (st != ST_OK || !item.found)
        return st != ST_OK ? st : ST_NOTFOUND;
    *out_value = item.value;
    if (out_ts != NULL)
        *out_ts = 0;
    return ST_OK;
}

static enum status lock_any(struct txn *t, struct bytes key, int mode, uint32_t savepoint,
                            struct err *err)
{
    struct op op;
    enum status st;

    TRY(txn_validate(t, err));
    txn_op_init(t, &op, REQUEST_LOCK, mode);
    op.rq.start = key;
    op.rq.ref.terms.savepoint = savepoint;
    st = txn_op_run(t, &op, err);
    op_fini(&op);
out:
    return st;
}

static enum status get_stored(struct txn *t, struct bytes key, enum txn_lock lock,
                              struct arena *mem, struct bytes *out_value, tstamp *out_ts,
                              struct err *err)
{
    int mode = txn_key_mode(t, key, lock);
    const struct wbuf_value *own;
    tstamp ts;
    enum status st;

    TRY(txn_usable(t, err));
    TRY(txn_check_key(t->s, key, err));
    if (txn_is_private(t, key))
        return get_private(t, key, mem, out_value, out_ts, err);
    if (lock == TXN_LOCK_EXCLUSIVE || lock == TXN_LOCK_NEW_KEY)
        txn_want(t, key);
    TRY(txn_own_value(t, key, &own, err));
    if (own != NULL) {
        if (mode == LOCK_EXCLUSIVE && !local_has(t->local, key))
            TRY(lock_any(t, key, mode, t->n_savepoints != 0 ? txn_lock_savepoint(t) : 0, err));
        return own_value(own, mem, out_value, out_ts);
    }
    if (local_has(t->local, key))
        return ST_NOTFOUND;
    st = get_committed(t, key, mode, mem, out_value, &ts, err);
    if (st == ST_OK && out_ts != NULL)
        *out_ts = ts;
    if (mode == 0 && (lock > TXN_LOCK_LOOSE || t->records_reads) &&
        (st == ST_OK || st == ST_NOTFOUND)) {
        enum status noted = txn_note_key(t, key, lock, err);

        st = noted != ST_OK ? noted : st;
    }
out:
    return st;
}

enum status txn_get(struct txn *t, struct bytes key, enum txn_lock lock, struct arena *mem,
                    struct bytes *out_value, tstamp *out_ts, struct err *err)
{
    struct mvcc_item row;
    enum status st = get_stored(t, key, lock, mem, out_value, &row.ts, err);

    if (st == ST_OK && out_ts != NULL)
        *out_ts = row.ts;
    if (st != ST_OK || large_kind_of(*out_value) != LARGE_STUB)
        return st;
    row = (struct mvcc_item){.key = key, .ts = row.ts, .value = *out_value};
    st = large_join(t, &row, lock, mem, err);
    *out_value = row.value;
    return st;
}

static enum status check_writable(const struct txn *t, struct err *err)
{
    enum status st = txn_usable(t, err);

    if (st == ST_OK && t->mode != TXN_READ_WRITE)
        st = err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                     "the transaction is read-only");
    return st;
}

static enum status lock_key(struct txn *t, struct bytes key, enum txn_lock lock, uint32_t savepoint,
                            struct err *err)
{
    enum status st;

    if (local_has(t->local, key) || txn_is_private(t, key))
        return txn_usable(t, err);
    TRY(check_writable(t, err));
    TRY(txn_check_key(t->s, key, err));
    TRY(lock_any(t, key, txn_lock_mode(t, lock), savepoint, err));
out:
    return st;
}

enum status txn_lock_key(struct txn *t, struct bytes key, enum txn_lock lock, struct err *err)
{
    return lock_key(t, key, lock, 0, err);
}

enum status txn_lock_name(struct txn *t, struct bytes key, enum txn_lock lock, struct err *err)
{
    return lock_key(t, key, lock, t->n_savepoints != 0 ? txn_lock_savepoint(t) : 0, err);
}

enum status txn_schema_change(struct txn *t, const struct schema_scope *rows, struct err *err)
{
    enum status st;

    ASSERT(!t->schema);
    TRY(check_writable(t, err));
    TRY(lock_any(t, leader_schema_key(), LOCK_EXCLUSIVE, 0, err));
    t->schema = true;
    t->narrow = rows != NULL;
    if (rows != NULL)
        t->scope = *rows;
out:
    return st;
}

/* Writes. */

void txn_use_writes(struct txn *t)
{
    if (t->has_writes)
        return;
    wbuf_init(&t->writes);
    wbuf_use_room(&t->writes, &t->s->spill);
    t->has_writes = true;
}

/* A deletion may say where the row has gone. */
enum status txn_buffer_stored(struct txn *t, const struct record_write *w, struct err *err)
{
    struct bytes key = w->key, value = w->value, to = w->moved;
    struct table_loan *loan = t->tables.loan;
    struct private_range *range = private_find(t, key);
    enum status st;

    TRY(txn_check_key(t->s, key, err));
    if (local_has(t->local, key)) {
        TRY(txn_usable(t, err));
        return local_put(t->local, key, value, w->tombstone, err);
    }
    TRY(t->is_draft ? txn_usable(t, err) : check_writable(t, err));
    TRY(loan != NULL && loan->is_out ? loan->reclaim(loan, true, err) : ST_OK);
    if (range == NULL)
        txn_want(t, key);
    TRY(txn_validate(t, err));
    if (range != NULL && !mvcc_note_is_step(to)) /* nobody waits there for a row that moves */
        return private_write(
            t, range, &(struct record_write){.key = key, .value = value, .tombstone = w->tombstone},
            err);
    txn_use_writes(t);
    t->has_deleted |= w->tombstone;
    if (wbuf_is_full(&t->writes, key.len + value.len + to.len) && txn_may_pipeline(t))
        TRY(staging_spill(t, err));
    st = wbuf_write(&t->writes, w, TXN_WRITES_MAX_BYTES, err);
out:
    return st;
}

enum status txn_buffer(struct txn *t, const struct record_write *w, struct err *err)
{
    return w->value.len > TXN_VALUE_MAX_BYTES || t->large != NULL ? large_write(t, w, err)
                                                                  : txn_buffer_stored(t, w, err);
}

enum status txn_put(struct txn *t, struct bytes key, struct bytes value, struct err *err)
{
    return txn_buffer(t, &(struct record_write){.key = key, .value = value}, err);
}

enum status txn_delete(struct txn *t, struct bytes key, struct err *err)
{
    return txn_buffer(t, &(struct record_write){.key = key, .tombstone = true}, err);
}

enum status txn_move(struct txn *t, struct bytes key, struct bytes to, struct err *err)
{
    enum status st;

    TRY(txn_check_key(t->s, to, err));
    st = txn_buffer(t, &(struct record_write){.key = key, .tombstone = true, .moved = to}, err);
out:
    return st;
}

enum status txn_put_tracked(struct txn *t, struct bytes key, struct bytes value, struct err *err)
{
    return txn_buffer(t, &(struct record_write){.key = key, .value = value, .tracked = true}, err);
}

enum status txn_delete_tracked(struct txn *t, struct bytes key, struct err *err)
{
    return txn_buffer(t, &(struct record_write){.key = key, .tombstone = true, .tracked = true},
                      err);
}

enum status txn_move_tracked(struct txn *t, struct bytes key, struct bytes to, struct err *err)
{
    const struct record_write w = {.key = key, .tombstone = true, .moved = to, .tracked = true};
    enum status st = txn_check_key(t->s, to, err);

    return st != ST_OK ? st : txn_buffer(t, &w, err);
}

/* Views: the number of the last write, plus one. */

uint64_t txn_view_open(struct txn *t)
{
    uint64_t local = t->local == NULL ? 0 : local_view_open(t->local);

    if (!t->has_writes || t->writes.seq == 0)
        return local | TXN_VIEW_EMPTY; /* there is nothing to hold on to */
    return local | (wbuf_scan_begin(&t->writes) + 1);
}

void txn_view_use(struct txn *t, uint64_t view)
{
    t->view = (uint32_t)view;
    t->local_view = view;
}

enum status txn_get_newest(struct txn *t, struct bytes key, enum txn_lock lock, struct arena *mem,
                           struct bytes *out_value, struct err *err)
{
    uint64_t view = t->local_view;
    enum status st;

    txn_view_use(t, 0);
    st = txn_get(t, key, lock, mem, out_value, NULL, err);
    txn_view_use(t, view);
    return st;
}

enum status txn_wrote_since(struct txn *t, uint64_t view, struct bytes key, bool *out,
                            struct err *err)
{
    bool local = local_has(t->local, key);
    const struct wbuf_value *own = NULL;
    struct private_range *range = private_find(t, key);
    enum status st = ST_OK;

    if (range != NULL) {
        TRY(private_wrote_since(t, range, (uint32_t)view - 1, key, out, err));
        if (*out)
            return ST_OK;
    }
    if (local || t->has_writes)
        TRY(wbuf_get(local ? &t->local->w : &t->writes, key, &own, err));
    *out = own != NULL && own->seq > (local ? local_seen(t->local, view) : (uint32_t)view - 1);
out:
    return st;
}

void txn_view_close(struct txn *t, uint64_t view)
{
    if (t->local != NULL)
        local_view_close(t->local, view);
    if ((uint32_t)view > TXN_VIEW_EMPTY)
        wbuf_scan_end(&t->writes, (uint32_t)view - 1);
}

/* A value that was handed over with its lock leaves when it is chosen. */
static enum status wait_chosen(struct txn *t, struct txn_part *p, struct err *err)
{
    struct op op;
    struct err own;
    enum status st;

    txn_op_init(t, &op, REQUEST_CHOSEN, 0);
    op.node = t->s->o.node;
    op.lock_timeout_ns = 0;
    op.rq.group = p->group;
    op.rq.ref.term = p->term;
    op.rq.ref.hold = p->hold;
    op.rq.ref.rests = p->rests;
    st = op_run(&op, &own);
    op_fini(&op);
    if (st == ST_OK)
        p->rests = 0;
    if (st == ST_ABORT)
        (void)txn_fail(t, st, &own);
    if (st != ST_OK && err != NULL)
        *err = own;
    return st;
}

void txn_part_op_init(const struct txn_part *p, struct op *op, enum request_kind kind)
{
    txn_op_init(p->txn, op, kind, 0);
    op->rq.group = p->group;
    op->rq.ref.term = p->term;
    op->rq.ref.hold = p->hold;
    op->rq.ref.rests = p->rests;
    op->rq.ref.schema_from = -1; /* the commit asks for that */
    op->at = p->at;
}

enum status txn_say_tablet_gone(struct err *err)
{
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: the tablet that held the transaction's locks no "
                   "longer exists");
}

enum status txn_check_locks(struct txn_part *p, struct err *err)
{
    for (;;) {
        struct op op;
        enum status st;

        txn_part_op_init(p, &op, REQUEST_STANDS);
        st = op_run(&op, err);
        txn_take_part(p->txn, &op);
        if (st == ST_RETRY && op.moved)
            st = txn_say_tablet_gone(err);
        op_fini(&op);
        if (st != ST_ABORT || !err_is_abort(err, REASON_LOCKS_CARRIED))
            return st;
        st = txn_follow_split(p->txn, p->group, err);
        if (st != ST_OK)
            return st;
    }
}

/*
 * T24: whoever has lost its locks in one group hears of it there, not in the others, where it may meet what was written since. What it has read in a group stands up
 * to part.stood at least. If something newer was met elsewhere its leader is asked; that one has passed: no later writer there gets a timestamp below it.
 */
static enum status check_stands(struct txn *t, struct txn_part *p, struct err *err)
{
    enum status st;

    if (p->at == 0 || p->term == 0 || p->stood >= t->seen.newest || MUTATED(shown_without_locks))
        return ST_OK;
    st = txn_check_locks(p, err);
    if (st == ST_OK)
        p->stood = t->seen.newest;
    return st;
}

enum status txn_answer(struct txn *t, struct err *err)
{
    struct err own;
    enum status st;

    TRY(txn_pass(t, err));
    if (t->state != TXN_OPEN) /* its commit has looked */
        goto out;
    if (t->part.more != NULL && !MUTATED(shown_without_locks))
        txn_check_locks_at_once(t);
    for (struct txn_part *p = &t->part, *next; p != NULL; p = next) {
        uint64_t hold = p->hold;

        st = check_stands(t, p, &own);
        next = p->hold == hold ? p->more : &t->part; /* a split has added a part, anywhere */
        if (st == ST_ABORT)
            (void)txn_fail(t, st, &own);
        if (st != ST_OK && err != NULL)
            *err = own;
        TRY(st);
    }
out:
    return st;
}

enum status txn_pass(struct txn *t, struct err *err)
{
    struct txn_space *s = t->s;
    int64_t deadline = t->deadline_mono_ns;
    enum status st = ST_OK;

    if (t->over != NULL)
        return txn_usable(t, err);
    for (struct txn_part *p = &t->part; p != NULL; p = p->more)
        if (p->rests != 0)
            TRY(wait_chosen(t, p, err));
    if (t->seen.newest <= t->answered || MUTATED(answered_before_passed))
        return ST_OK;
    if (!tt_after(s->o.tt, t->seen.newest)) {
        if (deadline == 0)
            deadline = space_mono(s) + s->o.op_timeout_ns;
        TRY(space_wait_after(s, t->seen.newest, deadline, err));
    }
    t->answered = t->seen.newest;
out:
    return st;
}
