#include "sql/exec/exec_update_errors.h"

#include <string.h>

#include "base/arena_array.h"
#include "base/mutant.h"
#include "sql/exec/exec_key_update.h"
#include "sql/exec/exec_rules.h"
#include "sql/plan/plan_fallible.h"

static enum status compute_row(struct node *n, const struct rte *r, struct bytes key,
                               struct err *err)
{
    const struct fallible *f = n->plan->scan.fallible;
    const struct dml *d = f->update;
    const struct rules_env rules = {d->table, &d->rules, n->run->o.env, n->row_mem};
    struct mvcc_item old = {.key = key};
    struct eval ev = node_eval(n);
    struct datum *row;
    enum status st;

    arena_reset(n->row_mem);
    TRY(txn_get(n->run->o.txn, key, TXN_LOCK_LOOSE, n->row_mem, &old.value, &old.ts, err));
    TRY(lock_show(n, r, &old, err));
    row = ARENA_COPY(n->row_mem, n->frame->slots + r->slot, d->table->n_columns, 0);
    for (size_t c = 0; c < d->table->n_columns; c++)
        if (d->values[c] != NULL && d->table->columns[c].generated_sql == NULL &&
            !bx_contains(d->values[c], BX_EFFECTS))
            TRY(bx_eval(d->values[c], &ev, &row[c], err));
    if (f->checks_row)
        TRY(rules_check_table(&rules, row, err));
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

static bool may_fail(struct node *n)
{
    const struct fallible *f = n->plan->scan.fallible;
    bool can_fail = f->always;

    for (size_t i = 0; i < f->params.n && !can_fail; i++)
        can_fail = node_eval(n).params[f->params.items[i]->param].null;
    return can_fail && !MUTATED(failing_update_waits);
}

enum status update_errors_lock(struct node *n, const struct rte *r, struct lookups *l,
                               struct err *err)
{
    const size_t n_rows = l->n;
    struct rte at_once = *r;
    struct err why;
    enum status st;

    if (txn_isolation_of(n->run->o.txn) != TXN_READ_COMMITTED || !may_fail(n))
        return key_update_lock_unseen(n, r, l, err);
    at_once.wait = TXN_FAILS;
    st = key_update_lock_unseen(n, &at_once, l, &why);
    if (st == ST_REJECT && strcmp(why.sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) == 0) {
        /* The rows before the first one that fails are waited for, as in PostgreSQL. */
        for (l->n = 0; l->n < n_rows; l->n++)
            if ((st = compute_row(n, r, l->items[l->n].key, &why)) != ST_OK)
                break;
        if (st == ST_OK || st == ST_REJECT) {
            enum status locked = key_update_lock_unseen(n, r, l, err);

            if (locked != ST_OK)
                return locked;
        }
    }
    if (st != ST_OK && err != NULL)
        *err = why;
    return st;
}
