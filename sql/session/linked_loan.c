#include "sql/session/linked_loan.h"

#include "base/mutant.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/trigger.h"
#include "sql/session/session_int.h"
#include "txn/gateway/row_locks.h"

static bool is_only_linked(const struct plan_tables *tables, uint32_t id)
{
    for (size_t i = 0; i < tables->n_used; i++)
        if (tables->used[i].id == id && !tables->used[i].is_linked &&
            tables->used[i].how != USE_READ)
            return false;
    return true;
}

/* A plan lists its linked tables last. */
static struct used_mark mark_before_linked(const struct linked_loan *l)
{
    const struct session *s = l->s;
    struct used_mark at = l->all;

    while (at.table_locks > l->before.table_locks &&
           is_only_linked(&l->p->tables, txn_table_lock_at(s->txn, at.table_locks - 1).table))
        at.table_locks--;
    while (at.n_used > l->before.n_used && s->used[at.n_used - 1].is_linked)
        at.n_used--;
    return at;
}

static void lend(struct table_loan *loan)
{
    struct linked_loan *l = (struct linked_loan *)loan;
    struct session *s = l->s;
    struct used_mark now = session_mark_used(s);

    if (s->routines.frame != l->frame || !session_can_replan(s) ||
        MUTATED(table_linked_kept_in_wait))
        return;
    /* A partition or a routine that the statement has used meanwhile may rely on the locks. */
    l->keeps_all = now.n_used != l->all.n_used || now.table_locks != l->all.table_locks;
    l->kept = l->keeps_all ? now : mark_before_linked(l);
    session_unuse(s, l->kept);
    loan->is_out = true;
}

/* A statement must go on after such a change: started again, it would miss a renamed column. */
static bool keeps_its_columns(const struct object *was, const struct object *is)
{
    return was->table != NULL && is->table != NULL &&
           was->table->n_columns == is->table->n_columns &&
           table_is_compatible(was->table, is->table);
}

static bool has_outdated_plan(const struct linked_loan *l)
{
    const struct plan_tables *tables = &l->p->tables;

    for (size_t i = 0; l->s->catalog->from != l->catalog_from && i < tables->n_used; i++) {
        const struct object *was = catalog_object_by_id(l->p->catalog, tables->used[i].id);
        const struct object *is = catalog_object_by_id(l->s->catalog, tables->used[i].id);

        if (was != NULL && is != NULL && !tables->used[i].is_linked && keeps_its_columns(was, is))
            continue;
        /* A partition may have changed in the place of its parent. */
        if (was == NULL || is == NULL || !object_is_unchanged(was, is) ||
            (tables->used[i].is_linked && is->table != NULL && is->table->partitioning != NULL))
            return true;
    }
    return false;
}

/* Nothing else may write before the statement does, or it could no longer start again. */
static bool is_only_writer(const struct prepared *p)
{
    const struct bound *b = &p->bound;

    return b->dml != NULL && b->dml->table != NULL && b->dml->table->partitioning == NULL &&
           !b->with_writes && b->routines == NULL &&
           triggers_of(p->catalog, b->dml->table->id).n == 0;
}

/* The row that it has waited for may be gone, and then it needs no linked table. So it does not
 * wait for one until it writes. */
static enum status take_if_free(struct linked_loan *l, bool *out_stale, bool *out_is_taken,
                                struct err *err)
{
    enum { SHORTEST_TIMEOUT = 1 }; /* 0 would mean no limit */
    struct session *s = l->s;
    enum status st;

    txn_set_lock_timeout(s->txn, SHORTEST_TIMEOUT);
    st = session_use_tables(s, l->p, out_stale, err);
    txn_set_lock_timeout(s->txn, session_lock_timeout(s));
    *out_is_taken = st == ST_OK || strcmp(err->sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) != 0;
    if (*out_is_taken)
        return st;
    *out_stale = false;
    err_clear(err);
    return ST_OK;
}

/* After a failure the loan stays out, so that no later request of the run succeeds. */
static enum status reclaim(struct table_loan *loan, bool writes, struct err *err)
{
    struct linked_loan *l = (struct linked_loan *)loan;
    struct session *s = l->s;
    bool stale = s->replans, is_taken = true;
    enum status st = stale ? ST_OK : session_renew_running(s, err);

    if (st == ST_OK && !stale && !l->keeps_all)
        st = writes || !is_only_writer(l->p) ? session_use_tables(s, l->p, &stale, err)
                                             : take_if_free(l, &stale, &is_taken, err);
    if (st != ST_OK)
        return st;
    if ((!stale && !has_outdated_plan(l)) || MUTATED(table_loan_keeps_old_plan)) {
        if (!l->keeps_all && is_taken)
            l->all = session_mark_used(s);
        loan->is_out = !is_taken;
        return ST_OK;
    }
    session_unuse(s, l->kept);
    s->replans = true;
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: the schema changed while the statement waited");
}

void linked_loan_begin(struct linked_loan *l, struct session *s, const struct prepared *p)
{
    /* COPY may be unable to start again, and a block's own changes take locks of their own. */
    if (s->mode != TXN_READ_WRITE || txn_isolation_of(s->txn) != TXN_READ_COMMITTED ||
        s->feed != NULL || s->has_altered || s->committed != NULL || !txn_can_await(s->txn))
        return;
    l->loan = (struct table_loan){.lend = lend, .reclaim = reclaim};
    l->s = s;
    l->p = p;
    l->frame = s->routines.frame;
    l->all = session_mark_used(s);
    l->catalog_from = s->catalog->from;
    l->outer = txn_set_table_loan(s->txn, &l->loan);
}

void linked_loan_end(struct linked_loan *l)
{
    if (l->s != NULL && l->s->txn != NULL)
        (void)txn_set_table_loan(l->s->txn, l->outer);
}
