#include "sql/exec/exec_dml_stepwise.h"

#include <string.h>

static enum status change_current(struct node *n, bool *out_done, struct err *err)
{
    const struct dml *d = n->dml.target;
    struct datum *fresh = d->kind == DML_UPDATE ? n->frame->slots + d->new_slot : NULL;
    enum status st = fresh != NULL ? dml_updated_row(n, d->values, fresh, err) : ST_OK;

    return st == ST_OK ? dml_change_row(n, dml_target_row(n), fresh, out_done, err) : st;
}

/* RETURNING and CHECK OPTION put the new row into the target's slots. The join goes on from the
 * old one. */
static enum status change_joined(struct node *n, bool *out_done, struct err *err)
{
    struct datum *slots = dml_target_row(n);
    size_t size = n->dml.target->table->n_columns * sizeof *slots;
    const struct datum *old = memcpy(arena_alloc(n->row_mem, size), slots, size);
    bool first = false;
    enum status st = dml_touch(n, slots, &first, err);

    *out_done = false;
    if (st == ST_OK && first)
        st = change_current(n, out_done, err);
    memcpy(slots, old, size);
    return st;
}

enum status dml_change_stepwise(struct node *n, struct err *err)
{
    bool done = false;
    enum status st = ST_OK;

    while (!done || !n->dml.target->returning) {
        if (n->done)
            return ST_NOTFOUND;
        n->done = n->plan->dml.in_place; /* its path can meet only one */
        arena_reset(n->row_mem);
        TRY(node_next(n->child, err));
        TRY(dml_enter(n, dml_target_row(n), err));
        TRY(!n->done && may_meet_rows_twice(n) ? change_joined(n, &done, err)
                                               : change_current(n, &done, err));
    }
out:
    return st;
}
