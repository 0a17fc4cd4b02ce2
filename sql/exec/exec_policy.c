#include "sql/exec/exec_policy.h"

static enum status violation(const struct table *t, enum policy_point point,
                             const struct policy_check *c, struct arena *mem, struct err *err)
{
    bool merges = point == CHECK_MERGE_UPDATE || point == CHECK_MERGE_DELETE;
    bool is_new = point == CHECK_INSERTED || point == CHECK_UPDATED;

    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "%s row violates row-level security policy%s%s for table \"%s\"",
                   merges ? "target" : "new",
                   c->name != NULL ? arena_printf(mem, " \"%s\"", c->name) : "",
                   is_new ? "" : " (USING expression)", t->name);
}

enum status policies_check(struct node *n, enum policy_point point, const struct datum *row,
                           struct err *err)
{
    const struct dml *d = n->plan->dml.dml;
    const struct frame frame = {.slots = (struct datum *)(uintptr_t)row}; /* only read */
    struct eval ev;
    bool holds;
    enum status st = ST_OK;

    if (d->policies == NULL)
        return ST_OK;
    ev = node_eval(n);
    ev.frame = &frame;
    for (const struct policy_check *c = d->policies->at[point]; c != NULL; c = c->next) {
        TRY(bx_true(c->cond, &ev, &holds, err));
        if (!holds)
            return violation(d->table, point, c, n->row_mem, err);
    }
out:
    return st;
}
