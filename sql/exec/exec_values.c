/* The rows of a VALUES list. */
#include "sql/exec/exec_int.h"
#include "sql/limits.h"

enum status values_next(struct node *n, struct err *err)
{
    const struct query *q = n->plan->values.query;
    struct eval ev = node_eval(n);
    enum status st = ST_OK;

    if (!n->started) {
        n->values.at = 0;
        n->started = true;
    }
    if (n->values.at == q->n_rows)
        return ST_NOTFOUND;
    TRY(run_check(n->run, err));
    arena_reset(n->row_mem);
    for (size_t i = 0; i < q->n_visible; i++)
        TRY(bx_eval(q->rows[n->values.at][i], &ev, &n->frame->slots[q->out_slot + i], err));
    TRY(limit_row(n->frame->slots + q->out_slot, q->n_visible, err));
    n->values.at++;
out:
    return st;
}
