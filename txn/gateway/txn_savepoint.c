/* Savepoints: marks in the write buffer, and the row locks that were taken after them (T37). */
#include "base/check.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "txn/changes/steps.h"
#include "txn/gateway/carried.h"
#include "txn/gateway/held_rows.h"
#include "txn/gateway/prefetch_cache.h"
#include "txn/gateway/private.h"
#include "txn/gateway/row_locks.h"
#include "txn/gateway/staging.h"
#include "txn/gateway/txn_fan_out.h"
#include "txn/gateway/unlock.h"
#include "txn/space_int.h"

enum { UNLOCK_TIMEOUT_S = 2 }; /* then the remaining locks stay until the transaction ends */

size_t txn_savepoint(struct txn *t)
{
    size_t n;

    txn_use_writes(t);
    if (t->local != NULL) /* whose first mark is where the transaction began */
        (void)wbuf_mark(&t->local->w);
    if (t->moves != NULL)
        (void)wbuf_mark(t->moves);
    n = wbuf_mark(&t->writes);
    t->n_savepoints += t->n_savepoints < UINT32_MAX;
    t->writes.marks[n - 1].locks = t->n_savepoints;
    return n;
}

void txn_release(struct txn *t, size_t savepoint)
{
    wbuf_unmark(&t->writes, savepoint);
    if (t->moves != NULL)
        wbuf_unmark(t->moves, savepoint);
    private_release(t, savepoint);
    if (t->local != NULL)
        wbuf_unmark(&t->local->w, savepoint + 1);
}

enum status txn_rollback_to(struct txn *t, size_t savepoint, struct err *err)
{
    enum status st = txn_usable(t, err);

    if (st != ST_OK)
        return st;
    staging_undo(t, t->writes.marks[savepoint - 1].seq);
    wbuf_go_back(&t->writes, savepoint);
    if (t->moves != NULL)
        wbuf_go_back(t->moves, savepoint);
    private_rollback_to(t, savepoint);
    if (t->steps != NULL)
        step_log_go_back(t->steps, t->writes.marks[savepoint - 1].seq);
    if (t->local != NULL)
        wbuf_go_back(&t->local->w, savepoint + 1);
    return ST_OK;
}

uint64_t txn_write_mark(const struct txn *t)
{
    return (t->has_writes ? t->writes.seq : 0) + (t->local != NULL ? t->local->w.seq : 0) +
           (t->privates != NULL ? private_count_ahead(t) : 0);
}

bool txn_wrote_after(const struct txn *t, uint64_t mark)
{
    return txn_write_mark(t) != mark;
}

uint32_t txn_lock_savepoint(const struct txn *t)
{
    return t->has_writes && t->writes.n_marks > 0 && txn_can_await(t) ? t->n_savepoints : 0;
}

struct unlocking {
    const struct txn *t;
    uint32_t since;
    const group_id *kept;
    size_t n_kept;
};

static bool has_locks_to_release(void *arg, const struct txn_part *p)
{
    const struct unlocking *u = arg;

    if (p->savepoint < u->since || p->at == 0 || p->term == 0)
        return false;
    for (size_t i = 0; i < u->n_kept; i++)
        if (u->kept[i] == p->group)
            return false;
    return true;
}

static void prepare_unlock(void *arg, struct op *op)
{
    const struct unlocking *u = arg;

    op->rq.ref.terms.savepoint = u->t->n_savepoints;
    op->rq.number = u->since;
}

static void note_unlocked(void *arg, struct txn_part *p)
{
    p->savepoint = ((const struct unlocking *)arg)->since - 1;
}

/* Returns false if the locks stay. */
static bool unlock_part(struct txn_part *p, struct unlocking *u, int64_t deadline_mono_ns)
{
    struct txn *t = p->txn;

    for (;;) {
        struct err why; /* the transaction's next request meets the same */
        struct op op;
        enum status st;

        txn_part_op_init(p, &op, REQUEST_UNLOCK);
        prepare_unlock(u, &op);
        op.deadline_mono_ns = deadline_mono_ns; /* the statement's may have passed */
        op.lock_timeout_ns = 0;
        op.cancel = NULL;
        st = op_run(&op, &why);
        txn_take_part(t, &op);
        op_fini(&op);
        if (st != ST_ABORT || !err_is_abort(&why, REASON_LOCKS_CARRIED))
            return st == ST_OK;
        if (txn_follow_split(t, p->group, &why) != ST_OK)
            return false;
    }
}

/* Staged writes and sealed schema changes rely on their locks beyond a savepoint. */
bool txn_may_unlock(const struct txn *t)
{
    return t->state == TXN_OPEN && t->over == NULL && txn_has_lock_terms(t) && !t->schema &&
           t->staging == NULL && t->n_savepoints < UINT32_MAX - 2;
}

bool txn_unlock_from(struct txn *t, uint32_t since, const group_id *kept, size_t n_kept)
{
    struct unlocking u = {t, since, kept, n_kept};
    int64_t deadline = space_mono(t->s) + UNLOCK_TIMEOUT_S * (int64_t)NS_PER_S;
    bool all = true;

    if (!MUTATED(held_row_outlives_lock))
        held_forget(t);
    t->n_savepoints++;
    txn_ask_parts(t, &(struct txn_parts_work){&u, REQUEST_UNLOCK, has_locks_to_release,
                                              prepare_unlock, note_unlocked});
    for (struct txn_part *p = &t->part; p != NULL; p = p->more) {
        if (!has_locks_to_release(&u, p))
            continue;
        if (unlock_part(p, &u, deadline))
            note_unlocked(&u, p);
        else
            all = false;
    }
    t->n_savepoints++; /* later requests tell a leader that copies of these are outdated */
    return all;
}

bool txn_unlock_since(struct txn *t, size_t savepoint)
{
    ASSERT(savepoint <= t->writes.n_marks);
    if (!txn_can_await(t) || !txn_may_unlock(t))
        return false;
    if (t->prefetch != NULL)
        prefetch_forget(t); /* T29 */
    return txn_unlock_from(t, t->writes.marks[savepoint - 1].locks, NULL, 0);
}
