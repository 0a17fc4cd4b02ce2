#include "tools/meridiand/pgwire/result_row.h"

#include "base/memory_guard.h"
#include "sql/limits_change.h"
#include "tools/meridiand/pgwire/frontend_int.h"

enum { ROW_MEM_KEEP = 64 * 1024 };

struct outgoing_row {
    struct conn *c;
    const struct datum *values;
    size_t n;
};

static enum status put_row(void *arg)
{
    const struct outgoing_row *row = arg;
    struct conn *c = row->c;

    encode_row(&c->w, row->values, row->n, c->row_formats, c->f->opts.backend->env(c->s),
               &c->row_mem);
    return ST_OK;
}

/* Repeats a refused row with a larger budget, if it may contain a change. */
static void put_change_row(struct outgoing_row *row, size_t start)
{
    struct conn *c = row->c;
    const size_t more = LIMIT_CHANGE_COPIES * limit_change_allowance();

    if (more == 0)
        return;
    c->w.out.len = start;
    arena_trim(&c->row_mem);
    c->row_mem.budget += more;
    c->row_refused = memory_guard_run(&c->row_mem, put_row, row, &c->row_error) != ST_OK;
    c->row_mem.budget -= more;
    arena_trim(&c->row_mem);
}

bool conn_sink_row(void *arg, const struct datum *values, size_t n)
{
    struct conn *c = arg;
    struct outgoing_row row = {c, values, n};
    size_t start = c->w.out.len;

    (void)buf_reserve(&c->w.out, 1); /* it outlives the guard */
    if (c->rests)
        (void)put_row(&row); /* these rows are few, and the statement can no longer fail */
    else
        c->row_refused = memory_guard_run(&c->row_mem, put_row, &row, &c->row_error) != ST_OK;
    if (c->row_mem.used > ROW_MEM_KEEP)
        arena_trim(&c->row_mem);
    if (c->row_refused)
        put_change_row(&row, start);
    if (c->row_refused) {
        c->w.out.len = start;
        return false;
    }
    if (c->rests) /* the commit is in flight, so nothing may be sent yet */
        return true;
    if (c->w.out.len >= WIRE_OUT_SOFT)
        return conn_flush(c);
    return !c->w.broken;
}
