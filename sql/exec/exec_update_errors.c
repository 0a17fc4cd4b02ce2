#include "sql/exec/exec_update_errors.h"

#include <string.h>

#include "base/mutant.h"

static enum status compute_values(struct node *n, const struct rte *r, struct bytes key,
                                  struct err *err)
{
    const struct bx_list *values = n->plan->scan.fallible;
    struct mvcc_item row = {.key = key};
    struct eval ev = node_eval(n);
    struct datum unused;
    enum status st;

    arena_reset(n->row_mem);
    TRY(txn_get(n->run->o.txn, key, TXN_LOCK_LOOSE, n->row_mem, &row.value, NULL, err));
    TRY(lock_show(n, r, &row, err));
    for (size_t i = 0; i < values->n; i++)
        TRY(bx_eval(values->items[i], &ev, &unused, err));
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status update_errors_lock(struct node *n, const struct rte *r, struct lookups *l,
                               struct err *err)
{
    const size_t n_rows = l->n;
    struct rte at_once = *r;
    struct err why;
    enum status st;

    if (txn_isolation_of(n->run->o.txn) != TXN_READ_COMMITTED || MUTATED(failing_update_waits))
        return lock_keys(n, r, l, err);
    at_once.wait = TXN_FAILS;
    st = lock_keys(n, &at_once, l, &why);
    if (st == ST_REJECT && strcmp(why.sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) == 0) {
        /* The rows before the first one that fails are waited for, as in PostgreSQL. */
        for (l->n = 0; l->n < n_rows; l->n++)
            if ((st = compute_values(n, r, l->items[l->n].key, &why)) != ST_OK)
                break;
        if (st == ST_OK || st == ST_REJECT) {
            enum status locked = lock_keys(n, r, l, err);

            if (locked != ST_OK)
                return locked;
        }
    }
    if (st != ST_OK && err != NULL)
        *err = why;
    return st;
}
