#include "txn/commit/commit_retry.h"

#include "base/check.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "txn/gateway/held_rows.h"
#include "txn/space_int.h"

enum { SLICE_BYTES = 64 * 1024 };

bool commit_may_retry(const struct txn *t, const struct err *why)
{
    if (why->st != ST_ABORT || t->n_retries_left == 0 || t->lost_locks)
        return false;
    if (why->reason == REASON_SCHEMA_CHANGED)
        return t->renew != NULL;
    if (t->own_id)
        return false;
    if (why->reason == REASON_COMMIT_TOO_LATE || why->reason == REASON_LOCKS_CARRIED)
        return true;
    if (t->n_ahead != 0)
        return false;
    /* An id that has an abort record cannot commit, and one that the client knows must stay. */
    if (why->reason == REASON_ID_ABORTED)
        return !t->named;
    /* Neither of these is a conflict with another transaction. */
    return why->reason == REASON_BOUNDARY_CHANGED || why->reason == REASON_ATTEMPT_ABORTED;
}

/* Half of the retries are kept, so that a series of schema changes cannot fail a commit. */
bool commit_may_yield(const struct txn *t)
{
    return !t->own_id && t->n_ahead == 0 && t->n_retries_left > COMMIT_RETRIES_MAX / 2;
}

void commit_count_wait(struct txn *t, const struct op *op)
{
    if (op->waited_ns != 0 && op_lock_timeout_left(op) < t->lock_timeout_ns)
        t->lock_timeout_ns = op_lock_timeout_left(op);
}

enum status commit_lock_writes(struct txn *t, struct err *err)
{
    struct mvcc_item items[TXN_GETS_MAX];
    struct record_write *writes;
    struct buf from = {0};
    struct arena mem;
    size_t n, n_locked;
    enum status st;

    arena_init(&mem, 0);
    for (;;) {
        arena_reset(&mem);
        TRY(wbuf_slice(&t->writes, buf_bytes(&from), SLICE_BYTES, TXN_GETS_MAX, &mem, &writes, &n,
                       err));
        if (n == 0)
            break;
        for (size_t i = 0; i < n; i++)
            items[i] = (struct mvcc_item){.key = writes[i].key};
        TRY(txn_get_many(t, items, n, TXN_LOCK_EXCLUSIVE, &mem, &n_locked, err));
        buf_assign(&from, writes[n_locked - 1].key);
        buf_put_u8(&from, 0x00);
    }
out:
    arena_fini(&mem);
    buf_fini(&from);
    return st;
}

/* A commit has released the locks that it took in a tablet where the transaction had none. */
static void reopen(struct txn *t)
{
    t->state = TXN_OPEN;
    t->n_retries_left--;
    held_forget(t);
    for (struct txn_part *p = &t->part; p != NULL; p = p->more) {
        if (!p->held_before_commit || MUTATED(retry_forgets_epochs))
            p->term = 0;
        p->released_by_attempt = !p->held_before_commit;
        txn_list(p);
    }
}

static enum status remove_cause(struct txn *t, struct err *io_err)
{
    struct err why;
    tstamp now;
    enum status st;

    if (err_is_abort(io_err, REASON_SCHEMA_CHANGED))
        return t->renew(t->renew_arg, io_err);
    for (struct txn_part *p = &t->part; p != NULL; p = p->more) { /* the commit checks new ones */
        st = p->at == 0 || p->term == 0 ? ST_OK : txn_check_locks(p, &why);
        if (st != ST_OK && (st != ST_ABORT || err_is_abort(io_err, REASON_LOCKS_CARRIED) ||
                            why.reason == REASON_LEADER_CHANGED))
            *io_err = why; /* otherwise the locks went with the attempt, for its reason */
        TRY(st);
    }
    /* A schema change may have pinned its locks in the catalog, and intents have theirs. */
    if (t->has_writes && !t->schema && t->n_ahead == 0)
        TRY(commit_lock_writes(t, io_err));
    TRY(space_now(t->s, &now, io_err));
    if (!t->named)
        t->id = space_new_id(t->s, now);
out:
    return st;
}

enum status commit_prepare_retry(struct txn *t, struct err *io_err)
{
    enum status st;

    ASSERT(commit_may_retry(t, io_err));
    metric_add(t->s->m_commit_retries, 1);
    reopen(t);
    st = remove_cause(t, io_err);
    if (st != ST_OK) {
        proof_end(t, st, 0);
        t->state = TXN_ENDED;
        txn_let_go(t);
    }
    return st;
}
