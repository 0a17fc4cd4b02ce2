/* Joins that run their inner side anew for each outer row. */
#include "base/check.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_join_batch.h"

void join_set_null(struct node *n, const struct slot_set *set)
{
    for (size_t i = 0; i < set->n; i++)
        n->frame->slots[set->slots[i]].null = true;
}

enum status join_filter(struct node *n, bool *out, struct err *err)
{
    struct eval ev = node_eval(n);

    return bx_all_true(n->plan->filter, n->plan->n_filter, &ev, out, err);
}

enum status nestloop_next(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;

    if (!n->started) {
        n->loop.have_outer = false;
        outer_rows_start(n);
        n->started = true;
    }
    for (;;) {
        enum status st;
        bool pass;

        if (!n->loop.have_outer) {
            st = outer_rows_next(n, err);
            if (st != ST_OK)
                return st;
            n->loop.have_outer = true;
            n->loop.matched = false;
            node_rescan(n->inner);
        }
        st = node_next(n->inner, err);
        if (st == ST_OK) {
            arena_reset(n->row_mem);
            st = join_filter(n, &pass, err);
            if (st != ST_OK)
                return st;
            if (!pass)
                continue;
            n->loop.matched = true;
            n->loop.have_outer = p->join.join != JTREE_SEMI && p->join.join != JTREE_ANTI;
            if (p->join.join == JTREE_ANTI)
                continue;
            return ST_OK;
        }
        if (st != ST_NOTFOUND)
            return st;
        n->loop.have_outer = false;
        if ((p->join.join == JTREE_LEFT || p->join.join == JTREE_ANTI) && !n->loop.matched) {
            join_set_null(n, &p->join.inner_slots);
            return ST_OK;
        }
    }
}
