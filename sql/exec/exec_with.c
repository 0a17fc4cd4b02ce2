/*
 * Queries of WITH. The first reader of a row has it made and kept; the others find it there. So each runs once,
 * and no further than somebody reads, but for those that write.
 */
#include "base/check.h"
#include "sql/exec/exec_int.h"

static struct with_state *open_query(struct run *r, const struct with_query *w,
                                     const struct frame *home)
{
    struct with_state *s = &r->withs[w->id];

    if (s->block == NULL) {
        s->block = block_new(r, w->plan, home);
        s->step = w->step_plan == NULL ? NULL : block_new(r, w->step_plan, home);
        if (w->query->correlated)
            block_repeats(s->block);
        if (s->step != NULL)
            block_repeats(s->step);
        buffer_init(&s->rows, r, run_take(r), w->plan->n_out);
        if (w->distinct)
            row_map_init(&s->seen, r, run_take(r), w->plan->n_out, 0);
    }
    return s;
}

/* The next row of a recursive query: its first ones, then what each lot of rows leads to, until one leads to nothing. */
static enum status step_next(struct with_state *s, const struct with_query *w,
                             const struct datum **out_row, struct err *err)
{
    enum status st = ST_OK;
    bool again;

    do {
        struct block_run *b = s->stepping ? s->step : s->block;
        bool is_new = true;

        again = false;
        st = block_next(b, err);
        if (st == ST_OK) {
            *out_row = b->frame.slots + b->plan->out_slot;
            if (w->distinct)
                TRY(row_map_add_new(&s->seen, *out_row, &is_new, err));
            again = !is_new;
        } else if (st == ST_NOTFOUND && !(s->stepping && w->once)) {
            s->lo = s->hi;
            s->hi = s->rows.n;
            again = s->hi > s->lo || (w->once && !s->stepping);
            if (s->stepping && again)
                block_rescan(s->step, s->step->frame.outer);
            s->stepping = true;
        }
    } while (again);
out:
    return st;
}

/* One more row; kept unless nobody will read it. */
static enum status pull(struct with_state *s, const struct with_query *w, bool keep,
                        struct err *err)
{
    const struct datum *row;
    enum status st = ST_NOTFOUND;

    if (!s->done && s->step != NULL) {
        st = step_next(s, w, &row, err);
    } else if (!s->done) {
        st = block_next(s->block, err);
        row = s->block->frame.slots + s->block->plan->out_slot;
    }
    s->done = st == ST_NOTFOUND;
    return st == ST_OK && keep ? buffer_add(&s->rows, row, err) : st;
}

enum status with_next(struct node *n, struct err *err)
{
    const struct rte *r = n->plan->rel.rte;
    struct with_state *s = open_query(n->run, r->with, frame_around(n->frame, r));
    struct eval ev = node_eval(n);
    bool pass = false;
    enum status st = ST_OK;

    if (!n->started) {
        n->with.at = r->self ? s->lo : 0;
        n->started = true;
    }
    while (!pass) {
        const struct datum *row;

        if (r->self && n->with.at == s->hi)
            return ST_NOTFOUND;
        if (n->with.at == s->rows.n) {
            s->reader = n;
            TRY(pull(s, r->with, true, err));
        }
        TRY(run_check(n->run, err));
        arena_reset(n->row_mem);
        TRY(buffer_read(&s->rows, n->with.at++, n->row_mem, &row, err));
        memcpy(n->frame->slots + r->slot, row, r->n_columns * sizeof *n->frame->slots);
        node_mark_row(n, r);
        TRY(bx_all_true(n->plan->filter, n->plan->n_filter, &ev, &pass, err));
    }
out:
    return st;
}

enum status with_finish(struct run *r, struct err *err)
{
    const struct bound *b = r->o.bound;
    enum status st = ST_OK;

    /* The last first, as PostgreSQL: it may still read those before it. */
    for (unsigned i = b->n_withs; i-- > 0 && st == ST_OK;) {
        if (b->withs[i]->dml == NULL)
            continue;
        do {
            st = pull(open_query(r, b->withs[i], &r->root->frame), b->withs[i], false, err);
        } while (st == ST_OK);
        st = st == ST_NOTFOUND ? ST_OK : st;
    }
    r->finished = st == ST_OK;
    return st;
}

void with_rescan(struct run *r, struct block_run *home)
{
    for (size_t i = 0; i < home->plan->n_withs; i++) {
        const struct with_query *w = home->plan->withs[i];
        struct with_state *s = &r->withs[w->id];

        if (s->block == NULL || !w->query->correlated)
            continue;
        buffer_clear(&s->rows);
        row_map_clear(&s->seen);
        s->done = s->stepping = false;
        s->lo = s->hi = 0;
        block_rescan(s->block, &home->frame);
        if (s->step != NULL)
            block_rescan(s->step, &home->frame);
    }
}

void with_close(struct run *r)
{
    for (unsigned i = 0; i < r->o.bound->n_withs; i++) {
        block_close(r->withs[i].block);
        block_close(r->withs[i].step);
        buffer_clear(&r->withs[i].rows);
        row_map_clear(&r->withs[i].seen);
    }
}
