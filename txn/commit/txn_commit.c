#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "txn/admin/admin.h"
#include "txn/changes/steps.h"
#include "txn/commit/commit_hook.h"
#include "txn/commit/commit_many.h"
#include "txn/commit/commit_order.h"
#include "txn/commit/commit_retry.h"
#include "txn/commit/txn_name.h"
#include "txn/gateway/held_rows.h"
#include "txn/gateway/large.h"
#include "txn/gateway/late_reads.h"
#include "txn/gateway/prefetch.h"
#include "txn/gateway/private.h"
#include "txn/gateway/probe.h"
#include "txn/gateway/row_locks.h"
#include "txn/gateway/row_moves.h"
#include "txn/gateway/staging.h"
#include "txn/rpc/op_reply.h"
#include "txn/rpc/op_time.h"
#include "txn/space_int.h"

enum {
    LEAVE_BYTES = 64 * 1024,
    MERGE_WAIT_MS = 300, /* for a frozen tablet to be merged or thawed, plus two round trips */
    RENEWALS_MAX = 8     /* of the schema at one commit attempt */
};

void txn_let_go(struct txn *t)
{
    struct txn_space *s = t->s;

    for (struct txn_part *p = &t->part; p != NULL; p = p->more) {
        bool here = p->at == s->o.node;
        /* The release of an abandoned request names no tablet, so it reaches a later leader only
         * while that node remembers the transfer (T21). It cannot replace one that names it. */
        bool is_duplicate = p->group == 0 && abandoned_has(&p->left, p->at);

        txn_unlist(p);
        /* On this node, and nobody knows in which group: in whichever it was. */
        if (here ? !space_release_here(s, p->group, t->ref.id) : p->at != 0 && !is_duplicate)
            space_release(s, p->at, p->group, t->ref.id);
        abandoned_release(&p->left, s, t->ref.id);
        p->at = 0;
    }
}

void txn_frees_room(struct txn *t)
{
    t->frees = true;
}

void txn_allow_slack(struct txn *t)
{
    t->has_slack = true;
}

void txn_in_background(struct txn *t)
{
    t->background = true;
}

/* Who wrote nothing has locks in one group, or asks several. */
static group_id only_group(struct txn *t, bool *out_several)
{
    const struct record_write *writes = NULL;
    struct txn_part *held = NULL;
    group_id group = 0;
    size_t n = 0;

    *out_several = false;
    for (struct txn_part *p = &t->part; p != NULL; p = p->more) {
        if (p->at == 0)
            continue;
        *out_several |= held != NULL;
        held = p;
    }
    if (t->has_writes && t->n_ahead == 0)
        writes = wbuf_writes(&t->writes, &n);
    for (size_t i = 0; i < n && !*out_several; i++) {
        group_id at = routes_find(&t->s->routes, writes[i].key, false, NULL).group;

        *out_several = i > 0 && at != group;
        group = at;
    }
    *out_several |= held != NULL && n > 0 && held->group != group;
    return n > 0 ? group : held != NULL ? held->group : 0;
}

/* leader_commit.versioned */
static bool is_versioned(const struct txn *t, group_id group)
{
    return t->ref.schema_from >= 0 && t->lease.until != TSTAMP_MAX &&
           group == group_number(leader_group(t->s->system));
}

/* Up to when the commit may be planned as it is. The leader of the catalog's tablet looks at the version itself. */
enum status txn_schema_until(struct txn *t, group_id group, tstamp latest, tstamp *out_until,
                             struct err *err)
{
    struct gate_pass pass;

    *out_until = t->schema ? TSTAMP_MAX : t->lease.until; /* a change comes after all leases */
    if (t->lease.until == TSTAMP_MAX)
        *out_until = t->commit_before;
    if (t->schema || t->lease.until == TSTAMP_MAX || is_versioned(t, group))
        return ST_OK;
    if (gate_commit(&t->s->gate, &t->lease, latest, &pass)) {
        t->pass = pass;
        *out_until = pass.until;
        return ST_OK;
    }
    space_commit_ended(t->s, &pass, 0);
    return err_abort_for(err, REASON_SCHEMA_CHANGED, "the schema has changed");
}

static enum status prepare(struct txn *t, bool *out_several, struct err *err)
{
    struct leader_commit *c = &t->op.rq.commit;
    group_id group;
    tstamp now;
    enum status st;

    TRY(txn_usable(t, err));
    proof_begin(t);
    TRY(space_now(t->s, &now, err));
    txn_refresh_id(t, now);
    for (struct txn_part *p = &t->part; p != NULL; p = p->more)
        p->held_before_commit = p->at != 0 && p->term != 0;
    group = only_group(t, out_several);
    if (*out_several)
        goto out;
    txn_op_init(t, &t->op, REQUEST_COMMIT, 0);
    t->op.rq.group = group;
    t->op.rq.proof = proof_single(t);
    for (const struct txn_part *p = &t->part; p != NULL; p = p->more) {
        if (p->at == 0)
            continue;
        t->op.rq.ref.term = p->term;
        t->op.rq.ref.hold = p->hold;
        t->op.rq.ref.rests = p->rests;
        t->op.rq.start = buf_bytes(&p->first);
        c->ahead = p->ahead;
        t->op.at = p->at;
    }
    TRY(txn_schema_until(t, group, now, &c->until, err));
    c->id = t->id;
    c->schema = t->schema;
    c->scope = txn_changed_rows(t);
    c->frees = t->frees;
    c->fresh = !t->own_id;
    c->guarded = t->name_guarded;
    c->versioned = is_versioned(t, group);
    t->op.pass = &t->pass;
    t->op.may_yield = commit_may_yield(t);
    t->op.waits_long = probe_commit_waits;
    t->op.waits_arg = t;
    c->blind = t->op.at == 0;
    if (t->has_writes && t->n_ahead == 0)
        c->writes = wbuf_writes(&t->writes, &c->n_writes);
    t->op.rq.ref.keeps_id = c->n_writes > 0 && txn_must_keep_id(t);
out:
    return st;
}

/* Also when it has gone back over all that it wrote. */
static bool writes_nothing(const struct txn *t)
{
    return !t->has_writes || wbuf_is_empty(&t->writes);
}

/* Nothing that a leader would have to know of. */
static bool is_empty(const struct txn *t)
{
    return t->mode == TXN_READ_ONLY || (!txn_has_locks(t) && writes_nothing(t));
}

/* What it has read without locks may be younger than its commit. */
static bool rests_on_reads(const struct txn *t)
{
    return t->isolation != TXN_SERIALIZABLE && t->seen.newest > t->answered;
}

void txn_unbound(struct txn *t, enum status st, tstamp s, bool left)
{
    bool failed = (st == ST_ABORT || st == ST_REJECT || st == ST_RETRY) && !left;

    if (t->pass.until == 0)
        return;
    /* In doubt, or with a copy of the message on its way, it may still come to any time below its bound. */
    space_commit_ended(t->s, &t->pass, st == ST_OK ? s : failed ? 0 : t->pass.until - 1);
    t->pass.until = 0;
}

/* The last look at an operation that has ended. */
static enum status conclude(struct txn *t, enum status st)
{
    struct part_proof *proof = proof_single(t);
    bool committed = st == ST_OK;

    if (proof != NULL) {
        proof->group = t->op.rq.group;
        proof->writes = true;
        proof_add(t, proof);
        proof_end(t, st, t->op.a.ts);
    }
    txn_take_part(t, &t->op);
    txn_unbound(t, st, t->op.a.ts, t->op.may_arrive);
    op_fini(&t->op);
    /* Its locks ended with it; but where the caller names the transaction an earlier commit of that name may have
     * been the answer, and the locks of this attempt are still held. */
    for (struct txn_part *p = &t->part; committed && p != NULL; p = p->more) {
        p->rests = 0;
        if (!t->own_id) {
            txn_unlist(p);
            p->at = 0;
        }
    }
    t->state = TXN_ENDED;
    txn_let_go(t);
    return st;
}

static void on_finished(struct op *op, enum status st, struct err *err)
{
    struct txn *t = (struct txn *)((char *)op - offsetof(struct txn, op));
    tstamp ts = op->a.ts;
    struct txn_done done = t->done;
    struct err why = *err;

    if (t->waits != NULL)
        probe_waits(t, NULL);
    st = conclude(t, st);
    done.fn(done.arg, st, st == ST_OK ? ts : 0, st == ST_OK ? NULL : &why);
}

static bool writes_beyond_catalog(struct txn *t)
{
    size_t n;
    const struct record_write *writes = wbuf_writes(&t->writes, &n);

    return n > 0 &&
           routes_find(&t->s->routes, writes[n - 1].key, false, NULL).group != TXN_CATALOG_GROUP;
}

/* The commit of a schema change has no bound, and under weak isolation no tick wounds it. So it
 * must not wait for a lock where deadlock detection cannot see it. Intents take their own locks.
 * Nor can it be retried once the catalog is prepared, so it waits for caches here (RL4). */
static enum status lock_before_schema_change(struct txn *t, struct err *err)
{
    if (!t->schema || writes_nothing(t) || txn_is_large(t) || t->state != TXN_OPEN)
        return ST_OK;
    t->ref.awaits_caches =
        txn_has_lock_terms(t) && writes_beyond_catalog(t) && !MUTATED(cache_outwaits_change);
    return t->ref.weak || t->ref.awaits_caches ? commit_lock_writes(t, err) : ST_OK;
}

static inline enum status complete_writes(struct txn *t, struct err *err)
{
    enum status st = t->moves != NULL ? row_moves_settle(t, err) : ST_OK;

    if (st == ST_OK && t->late != NULL)
        st = late_settle(t, err);
    return st == ST_OK ? private_flush(t, err) : st;
}

void txn_commit(struct txn *t, struct txn_done done)
{
    struct err err;
    bool several;
    enum status st;

    if (is_empty(t)) {
        st = txn_usable(t, &err);
        if (st == ST_OK)
            t->state = TXN_ENDED;
        done.fn(done.arg, st, 0, st == ST_OK ? NULL : &err);
        return;
    }
    st = complete_writes(t, &err);
    if (st == ST_OK)
        st = lock_before_schema_change(t, &err);
    if (st == ST_OK && txn_is_large(t))
        st = txn_send_ahead(t, &err);
    if (st == ST_OK)
        st = prepare(t, &several, &err);
    if (st != ST_OK) {
        done.fn(done.arg, st, 0, &err);
        return;
    }
    t->state = TXN_COMMITTING;
    if (several) {
        many_commit(t, done);
        return;
    }
    t->done = done;
    t->op.finished = on_finished;
    op_start(&t->op);
}

void txn_follow(struct txn *t, struct commit_position earlier)
{
    ASSERT(t->state == TXN_OPEN);
    ASSERT(t->mode == TXN_READ_WRITE);
    t->after = earlier;
    if (t->read_ts < earlier.ts)
        t->read_ts = earlier.ts;
}

void txn_stop_following(struct txn *t)
{
    t->after.term = 0;
}

struct commit_position txn_commit_position(const struct txn *t)
{
    ASSERT(t->state == TXN_COMMITTING);
    return t->op.rq.commit.proposed;
}

void txn_commit_abandon(struct txn *t)
{
    struct op_reply *r = t->op.reply;

    if (t->state != TXN_COMMITTING)
        return;
    ASSERT(t->op.n_calls == 0);
    if (r != NULL) {
        ASSERT(!atomic_load(&r->finished) || r->st != ST_OK || MUTATED(overlap_across_tablets));
        op_reply_drop(r);
        t->op.reply = NULL;
    }
    (void)conclude(t, ST_ABORT); /* it returns that status */
}

static bool can_follow(struct txn *t)
{
    bool several;

    return t->after.term == 0 || MUTATED(overlap_across_tablets) ||
           (only_group(t, &several) == t->after.group && !several);
}

/* T50: only this node's leader can check the order, so the request must go to no other. Whatever
 * happens after this call is an ordinary commit again. */
static bool leave_in_order(struct txn *t)
{
    struct op *op = &t->op;
    bool has_left;

    op->rq.commit.after = t->after;
    op->node = t->s->o.node;
    op->once = true;
    has_left = op_leave(op);
    op->rq.commit.after = (struct commit_position){0};
    op->node = 0;
    op->once = false;
    ASSERT(op->n_calls == 0);
    if (has_left)
        txn_stop_following(t);
    else if (op->phase == OP_OVER && op->st == ST_RETRY) /* it has not looked for another leader */
        op->st = err_set(&op->err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                         "could not serialize access: the leader changed during a pipeline");
    return has_left;
}

bool txn_commit_leave(struct txn *t, struct txn_told told)
{
    bool several, has_left;

    if (t->state != TXN_OPEN)
        return false;
    t->n_retries_left = COMMIT_RETRIES_MAX; /* txn_commit_wait follows */
    /* What was only read must have passed before anybody hears of it: that takes a thread. And the writes stay in memory until
     * txn_commit_wait, which may be long. */
    if (t->local != NULL || t->privates != NULL || t->moves != NULL || t->late != NULL ||
        writes_nothing(t) || t->writes.bytes > LEAVE_BYTES || txn_is_large(t) ||
        (rests_on_reads(t) && !tt_after(t->s->o.tt, t->seen.newest)) || !can_follow(t) ||
        prepare(t, &several, NULL) != ST_OK || several)
        return false;
    t->state = TXN_COMMITTING;
    t->op.told = proof_told(t, told);
    has_left = t->after.term != 0 ? leave_in_order(t) : op_leave(&t->op);
    if (t->waits != NULL)
        probe_waits(t, NULL);
    if (!has_left)
        return false;
    txn_unlock_tables(t, 0); /* T8 orders it from here on, and its owner may stay away */
    t->renew = t->amend =
        NULL; /* the caller has gone on, and no longer knows what the transaction used */
    return true;
}

/* Waits for a commit that runs on other threads. Shared: whoever wakes the waiter still touches it when that one has gone on. */
struct commit_wait {
    _Atomic int refs;
    struct waker waker;
    _Atomic bool ended;
    enum status st;
    tstamp ts;
    struct err err;
};

static void waiting_unref(struct commit_wait *w)
{
    if (atomic_fetch_sub(&w->refs, 1) == 1)
        free(w);
}

static void on_ended(void *arg, enum status st, tstamp ts, const struct err *err)
{
    struct commit_wait *w = arg;

    w->st = st;
    w->ts = ts;
    if (err != NULL)
        w->err = *err;
    atomic_store(&w->ended, true);
    waker_call(&w->waker);
    waiting_unref(w);
}

static struct commit_wait *start_with(void (*commit)(struct txn *, struct txn_done), struct txn *t)
{
    struct commit_wait *w = xcalloc(1, sizeof *w);

    w->refs = 2;
    commit(t, (struct txn_done){on_ended, w});
    return w;
}

struct commit_wait *txn_commit_start(struct txn *t)
{
    return start_with(txn_commit, t);
}

enum status txn_commit_join(struct txn *t, struct commit_wait *w, tstamp *out_ts, struct err *err)
{
    int64_t from = space_mono(t->s);
    enum status st;

    while (!atomic_load(&w->ended))
        space_sleep(t->s, &w->waker, -1);
    if (t->s->o.hand == NULL)
        txn_account_commit(t->s, space_mono(t->s) - from);
    st = w->st;
    *out_ts = w->ts;
    if (st != ST_OK && err != NULL)
        *err = w->err;
    waiting_unref(w);
    return st;
}

static void end_local(struct txn *t, bool committed)
{
    if (t->local != NULL)
        local_end(t->local, committed);
    t->local = NULL;
}

/* Writes that went ahead took their time: others may have changed the schema. */
static enum status send_ahead(struct txn *t, struct err *err)
{
    enum status st = txn_send_ahead(t, err);

    return st == ST_OK && t->renew != NULL ? t->renew(t->renew_arg, err) : st;
}

void txn_before_commit(struct txn *t, enum status (*amend)(void *arg, struct err *err))
{
    t->amend = amend;
}

void txn_doom(struct txn *t, const struct err *why)
{
    (void)txn_fail(t, why->st, why); /* it returns its argument */
}

/* T33: if the writes of a large transaction change, they are staged again as a new generation. The
 * schema may change once more meanwhile. */
static enum status amend_writes(struct txn *t, struct err *err)
{
    enum status st = ST_OK;

    for (int i = 0; t->amend != NULL; i++) {
        uint64_t seq = t->has_writes ? t->writes.seq : 0;

        TRY(t->amend(t->renew_arg, err));
        if (!t->has_writes || t->writes.seq == seq || (t->n_ahead == 0 && !txn_is_large(t)))
            break;
        if (i == RENEWALS_MAX || !txn_may_pipeline(t))
            return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                           "could not serialize access: an index was created during the commit of "
                           "a large transaction");
        if (!MUTATED(amended_writes_not_staged))
            TRY(send_ahead(t, err));
    }
out:
    return st;
}

/* Asks the leader which tablet holds the key, and remembers it. A frozen tablet does not answer. */
static enum status refresh_route(struct txn *t, struct bytes key, int64_t deadline_mono_ns,
                                 struct arena *mem, struct txn_tablet *out)
{
    const struct txn_patience how = {.deadline_mono_ns = deadline_mono_ns, .cancel = t->cancel};
    enum status st = txn_tablet_at(t->s, key, &how, mem, out, NULL);

    if (st == ST_OK)
        routes_learn(&t->s->routes, &(struct route){.range = {.start = out->start,
                                                              .end = out->end,
                                                              .generation = out->generation},
                                                    .group = out->group,
                                                    .leader = out->leader});
    return st;
}

static bool has_doubtful_route(struct txn *t, struct bytes key)
{
    struct route route = routes_find(&t->s->routes, key, false, NULL);

    return route.range.frozen != 0 || (route.group != 0 && route.group == t->stale_group);
}

/* T18: a tablet that is frozen on this node, or for which another has answered, may have been
 * merged already. Two participants in one tablet would then abort the attempt. Returns whether a
 * route may have changed. */
static bool refresh_routes(struct txn *t)
{
    const struct record_write *writes = NULL;
    struct txn_tablet tablet = {0};
    int64_t deadline = 0;
    struct arena mem;
    size_t n = 0;

    if (t->has_writes && t->n_ahead == 0)
        writes = wbuf_writes(&t->writes, &n);
    arena_init(&mem, 0);
    for (size_t i = 0; i < n; i++) {
        if (bytes_cmp(writes[i].key, tablet.end) < 0 || !has_doubtful_route(t, writes[i].key))
            continue;
        if (deadline == 0)
            deadline = space_mono(t->s) + MERGE_WAIT_MS * (int64_t)NS_PER_MS +
                       2 * atomic_load(&t->s->farthest_rtt_ns);
        if (refresh_route(t, writes[i].key, deadline, &mem, &tablet) != ST_OK ||
            tablet.end.len == 0)
            break;
    }
    arena_fini(&mem);
    t->stale_group = 0;
    return deadline != 0;
}

/* The lease of the schema may lapse, or go to a change of something else, until the last moment: then the transaction goes on under what is in force. */
static enum status prepare_anew(struct txn *t, bool *out_several, struct err *err)
{
    struct err own;
    enum status st;

    for (int i = 0;; i++) {
        st = amend_writes(t, err);
        if (st != ST_OK)
            return st;
        st = prepare(t, out_several, &own);
        if (st == ST_OK)
            return ST_OK;
        if (i == RENEWALS_MAX || !err_is_abort(&own, REASON_SCHEMA_CHANGED) || t->renew == NULL ||
            t->renew(t->renew_arg, NULL) != ST_OK)
            break;
    }
    if (err != NULL)
        *err = own;
    return st;
}

/* Leaves the transaction in TXN_COMMITTING, with its locks, if another attempt is to follow. */
static enum status attempt_single(struct txn *t, tstamp *out_ts, struct err *err)
{
    enum status st;

    st = op_run(&t->op, err);
    if (t->waits != NULL)
        probe_waits(t, NULL);
    *out_ts = t->op.a.ts;
    if (st != ST_ABORT || !commit_may_retry(t, err))
        return conclude(t, st);
    txn_take_part(t, &t->op);
    if (t->lost_locks)
        return conclude(t, st);
    txn_unbound(t, st, 0, t->op.may_arrive);
    commit_count_wait(t, &t->op);
    /* A leader also aborts the id of a commit that has keys beyond its tablet. */
    if (err_is_abort(err, REASON_BOUNDARY_CHANGED) || err_is_abort(err, REASON_ID_ABORTED))
        t->stale_group = t->op.rq.group;
    op_fini(&t->op);
    return st;
}

static enum status run_commit(struct txn *t, tstamp *out_ts, struct err *err)
{
    bool several = false;
    struct err why;
    enum status st;

    t->n_retries_left = COMMIT_RETRIES_MAX;
    for (;;) {
        if (t->state != TXN_COMMITTING)
            TRY(prepare_anew(t, &several, &why));
        if (several && refresh_routes(t))
            TRY(prepare_anew(t, &several, &why));
        t->state = TXN_COMMITTING;
        st = several ? txn_commit_join(t, start_with(many_commit, t), out_ts, &why)
                     : attempt_single(t, out_ts, &why);
        if (t->state == TXN_ENDED)
            break;
        TRY(commit_prepare_retry(t, &why));
        if (t->stale_group != 0)
            (void)refresh_routes(t); /* the next attempt is not planned yet */
    }
out:
    if (st != ST_OK && err != NULL)
        *err = why;
    return st;
}

enum status txn_commit_wait(struct txn *t, tstamp *out_ts, struct err *err)
{
    tstamp ts = 0;
    enum status st = ST_OK;

    ASSERT(t->after.term == 0); /* T50 */
    if (is_empty(t)) {
        TRY(txn_usable(t, err));
        t->state = TXN_ENDED;
        goto answer;
    }
    TRY(complete_writes(t, err));
    TRY(lock_before_schema_change(t, err));
    if (t->state != TXN_COMMITTING && rests_on_reads(t))
        TRY(txn_pass(t, err));
    if (t->state != TXN_COMMITTING && txn_is_large(t))
        TRY(send_ahead(t, err));
    TRY(run_commit(t, &ts, err));
answer:
    /* A commit that writes lies above all that was read, and has passed. One that does not says only what was read. */
    if (writes_nothing(t))
        TRY(txn_pass(t, err));
    end_local(t, true);
    if (out_ts != NULL)
        *out_ts = ts;
out:
    return st;
}

void txn_rollback(struct txn *t)
{
    ASSERT(t->state != TXN_COMMITTING);
    end_local(t, false);
    private_free(t);
    staging_free(t);
    if (t->state == TXN_OPEN)
        txn_let_go(t);
    if (t->tables.n > 0)
        txn_unlock_tables(t, 0);
    t->state = TXN_ENDED;
}

void txn_free(struct txn *t)
{
    if (t == NULL)
        return;
    txn_rollback(t);
    proof_drop(t);
    if (t->has_writes)
        wbuf_fini(&t->writes);
    if (t->moves != NULL)
        row_moves_free(t);
    if (t->steps != NULL)
        step_log_free(t->steps);
    if (t->large != NULL)
        large_keys_free(t->large);
    buf_fini(&t->part.first);
    if (t->home != 0)
        buf_fini(&t->home_start);
    for (struct txn_part *p = t->part.more, *more; p != NULL; p = more) {
        more = p->more;
        buf_fini(&p->first);
        free(p);
    }
    readset_fini(&t->reads);
    if (t->late != NULL)
        late_free(t);
    txn_prefetch_clear(t);
    held_forget(t);
    if (t->over != NULL || t->wound != NULL) { /* free(NULL) takes the allocator's slow path */
        free(t->over);
        free(t->wound);
    }
    free(t);
}
