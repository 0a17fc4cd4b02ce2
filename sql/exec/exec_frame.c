/* Frames: which rows around its own a window function looks at. */
#include <math.h>

#include "base/check.h"
#include "sql/exec/exec_window.h"
#include "sql/types/interval.h"
#include "sql/types/numeric.h"

static enum status open_edge(struct node *n, const struct bx_frame *f, const struct bx_edge *e,
                             const char *which, struct datum *out, struct err *err)
{
    struct eval ev = node_eval(n);
    enum status st = ST_OK;

    if (e->offset == NULL)
        return ST_OK;
    TRY(bx_eval(e->offset, &ev, out, err));
    if (out->null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "frame %s offset must not be null", which);
    if (f->mode != FRAME_RANGE && out->i < 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PRECEDING_OR_FOLLOWING_SIZE,
                       "frame %s offset must not be negative", which);
    *out = datum_copy(out, n->window->offset_mem);
out:
    return st;
}

enum status frame_open(struct node *n, struct over_run *c, struct err *err)
{
    const struct bx_frame *f = c->call->frame;
    enum status st = ST_OK;

    TRY(open_edge(n, f, &f->start, "starting", &c->start, err));
    TRY(open_edge(n, f, &f->end, "ending", &c->end, err));
out:
    return st;
}

enum status frame_group_start(struct node *n, size_t i, size_t *out, struct err *err)
{
    struct window_run *w = n->window;
    const struct datum *start;
    enum status st;

    if (i == 0 || i > w->groups.n) {
        *out = i == 0 ? w->begin : w->end;
        return ST_OK;
    }
    st = buffer_read(&w->groups, i - 1, n->row_mem, &start, err);
    if (st == ST_OK)
        *out = (size_t)start->i;
    return st;
}

/* ROWS and GROUPS: number i of so many, moved by the offset; behind it if it is an end. */
static size_t move(const struct bx_edge *e, const struct datum *by, bool end, size_t i, size_t n)
{
    uint64_t far = e->offset != NULL ? (uint64_t)by->i : 0;

    if (e->edge == EDGE_PRECEDING)
        return far > i ? 0 : i - far + end;
    return far >= n - i ? n : i + far + end;
}

/* RANGE */

/* What a key is compared with. */
struct limit {
    struct datum value;
    int beyond; /* -1: it lies below all values, 1: above them */
    bool none;  /* the distance of infinities: it keeps out nothing but NaN */
};

static bool is_negative(const struct datum *by, enum sql_type key)
{
    if (by->type == TYPE_INT8)
        return by->i < 0;
    if (by->type == TYPE_FLOAT8)
        return isnan(by->d) || by->d < 0;
    if (by->type == TYPE_NUMERIC)
        return numeric_is_nan(by->n) || numeric_sign(by->n) < 0;
    if (key == TYPE_TIME || key == TYPE_TIMETZ)
        return by->span.us < 0; /* months and days do not count */
    return interval_total_us(&by->span) < 0;
}

static bool is_nan(const struct datum *d)
{
    return d->type == TYPE_NUMERIC ? numeric_is_nan(d->n) : isnan(d->d);
}

/* key + by, or key - by: further than its type goes, and not around midnight. */
static enum status find_limit(struct node *n, const struct bx_edge *e, const struct datum *key,
                              const struct datum *by, bool back, struct limit *out, struct err *err)
{
    struct datum args[2] = {*key, *by};
    enum status st = ST_OK;

    *out = (struct limit){.value = *key};
    if (by->type == TYPE_INT8) {
        if (back ? __builtin_sub_overflow(key->i, by->i, &out->value.i)
                 : __builtin_add_overflow(key->i, by->i, &out->value.i))
            out->beyond = back ? -1 : 1;
    } else if (key->type == TYPE_TIME) {
        out->value.i += back ? -by->span.us : by->span.us;
    } else if (key->type == TYPE_TIMETZ) {
        out->value.tz.us += back ? -by->span.us : by->span.us;
    } else if (by->type == TYPE_FLOAT8) {
        out->value.d += back ? -by->d : by->d;
    } else {
        TRY(func_call(e->shift, n->run->o.env, args, 2, n->row_mem, &out->value, err));
    }
    out->none = (by->type == TYPE_FLOAT8 || by->type == TYPE_NUMERIC) && is_nan(&out->value) &&
                !is_nan(key);
out:
    return st;
}

/* What a RANGE goes by. */
static enum status key_at(struct node *n, size_t i, struct arena *mem, const struct datum **out,
                          struct err *err)
{
    const struct datum *row;
    enum status st = buffer_read(&n->window->rows, i, mem, &row, err);

    if (st == ST_OK)
        *out = &row[n->plan->window.window->n_partition];
    return st;
}

/* The first row that has reached the limit; for an end, that has passed it. *io: where that was for the row before. The search gallops from there, and so stays
 * among rows that were read a moment ago. */
static enum status search(struct node *n, const struct limit *limit, bool end, size_t *io,
                          struct err *err)
{
    const struct window_run *w = n->window;
    size_t lo = w->ordered.from, hi = w->ordered.to;
    size_t probe = *io > lo && *io <= hi ? *io - 1 : lo;
    enum status st = ST_OK;

    for (size_t step = 0; lo < hi; step = step < hi ? 2 * step + 1 : step) {
        const struct datum *v;
        int c;

        arena_reset(w->scratch);
        TRY(key_at(n, probe, w->scratch, &v, err));
        c = limit->none          ? is_nan(v)
            : limit->beyond != 0 ? -limit->beyond
                                 : datum_cmp(v, &limit->value);
        c = n->plan->window.window->order[0].desc ? -c : c;
        if (end ? c > 0 : c >= 0)
            hi = probe;
        else
            lo = probe + 1;
        probe = lo + (step < (hi - lo) / 2 ? step : (hi - lo) / 2);
    }
    *io = lo;
out:
    return st;
}

static enum status range_edge(struct node *n, struct over_run *c, bool end, size_t *out,
                              struct err *err)
{
    const struct window_run *w = n->window;
    const struct bx_edge *e = end ? &c->call->frame->end : &c->call->frame->start;
    const struct datum *by = end ? &c->end : &c->start, *key;
    bool desc = n->plan->window.window->order[0].desc;
    struct limit limit;
    enum status st = ST_OK;

    TRY(key_at(n, w->at, n->row_mem, &key, err));
    if (key->null) { /* as far from all others as can be */
        *out = end ? w->peers.to : w->peers.from;
        return ST_OK;
    }
    if (is_negative(by, key->type))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PRECEDING_OR_FOLLOWING_SIZE,
                       "invalid preceding or following size in window function");
    TRY(find_limit(n, e, key, by, (e->edge == EDGE_PRECEDING) != desc, &limit, err));
    TRY(search(n, &limit, end, &c->edges[end], err));
    *out = c->edges[end];
out:
    return st;
}

/* The first row of the frame, or the first one behind it. */
static enum status find_edge(struct node *n, struct over_run *c, bool end, size_t *out,
                             struct err *err)
{
    const struct window_run *w = n->window;
    const struct bx_frame *f = c->call->frame;
    const struct bx_edge *e = end ? &f->end : &f->start;
    const struct datum *by = end ? &c->end : &c->start;

    if (e->edge == EDGE_FIRST)
        *out = w->begin;
    else if (e->edge == EDGE_LAST)
        *out = w->end;
    else if (f->mode == FRAME_ROWS)
        *out = w->begin + move(e, by, end, w->at - w->begin, w->end - w->begin);
    else if (e->edge == EDGE_CURRENT)
        *out = end ? w->peers.to : w->peers.from;
    else if (f->mode == FRAME_GROUPS)
        return frame_group_start(n, move(e, by, end, w->group, w->groups.n + 1), out, err);
    else
        return range_edge(n, c, end, out, err);
    return ST_OK;
}

static void add_part(struct framed *f, struct stretch all, size_t from, size_t to)
{
    from = from > all.from ? from : all.from;
    to = to < all.to ? to : all.to;
    if (from < to)
        f->parts[f->n++] = (struct stretch){from, to};
}

enum status frame_rows(struct node *n, struct over_run *c, struct framed *out, struct err *err)
{
    const struct window_run *w = n->window;
    enum frame_exclude exclude = c->call->frame->exclude;
    struct stretch all, gap = w->peers;
    enum status st = ST_OK;

    TRY(find_edge(n, c, false, &all.from, err));
    TRY(find_edge(n, c, true, &all.to, err));
    out->n = 0;
    if (exclude == EXCLUDE_NOTHING) {
        add_part(out, all, all.from, all.to);
        return ST_OK;
    }
    if (exclude == EXCLUDE_CURRENT)
        gap = (struct stretch){w->at, w->at + 1};
    add_part(out, all, all.from, gap.from);
    if (exclude == EXCLUDE_TIES)
        add_part(out, all, w->at, w->at + 1);
    add_part(out, all, gap.to, all.to);
out:
    return st;
}
