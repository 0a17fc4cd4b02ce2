/*
 * Window functions. A node reads all rows of its child and sorts them by partition and order, or reads one partition after
 * another if they come so; then it shows them one by one, with what its calls give for each. An argument is evaluated while the
 * row that it is of stands in the frame's slots. The rows lie in a row_buffer, so a partition may be larger than memory.
 * If the input is sorted and no call looks far ahead, a partition is read only as far as needed.
 *
 * An aggregate goes on from the row before while its frame only grows at the end: with the frame that stands where none is
 * written, with that of a whole partition and with all others from UNBOUNDED PRECEDING on, each row is added once. Where the
 * start moves, rows are taken out again if that is exact. min, max and their like keep the results for the frame's suffixes. For
 * the others, such as sums of floats, and where EXCLUDE tears the frame, its rows are added up anew for each row, as in
 * PostgreSQL. RANGE with an offset looks for its ends near those of the row before.
 */
#include "sql/exec/exec_window.h"

#include "base/check.h"
#include "sql/func/agg_fold.h"
#include "sql/limits.h"

enum { SUFFIX_ROWS_MIN = 8 }; /* fewer rows are quicker to aggregate again */

static size_t n_keys(const struct bx_window *w)
{
    return w->n_partition + w->n_order;
}

static size_t width_of(const struct plan *p)
{
    return n_keys(p->window.window) + p->window.slots.n;
}

/* The row's slots as they were when it was read. */
static void show(struct node *n, const struct datum *row)
{
    join_show_row(n, &n->plan->window.slots, row + n_keys(n->plan->window.window));
}

/* Shows row i; from disk it is read into mem. */
static enum status load(struct node *n, size_t i, struct arena *mem, struct err *err)
{
    const struct datum *row;
    enum status st = buffer_read(&n->window->rows, i, mem, &row, err);

    if (st == ST_OK)
        show(n, row);
    return st;
}

/* Argument i as it is in a row. */
static enum status arg_at(struct node *n, const struct over_run *c, size_t i, size_t row,
                          struct datum *out, struct err *err)
{
    struct eval ev = node_eval(n);
    const struct datum *keys;
    enum status st;

    if (c->call->key > 0) {
        st = buffer_read(&n->window->rows, row, ev.mem, &keys, err);
        if (st == ST_OK)
            *out = keys[c->call->key - 1];
        return st;
    }
    st = load(n, row, ev.mem, err);
    return st == ST_OK ? bx_eval_typed(c->call->args[i], &ev, out, err) : st;
}

/* Aggregates */

/* What the aggregate is given of a row. *out_pass: FILTER lets it through. */
static enum status row_args(struct node *n, const struct over_run *c, size_t row,
                            struct datum *args, bool *out_pass, struct err *err)
{
    struct eval ev = node_eval(n);
    enum status st = ST_OK;

    ev.mem = n->window->scratch;
    arena_reset(ev.mem);
    TRY(load(n, row, ev.mem, err));
    *out_pass = true;
    if (c->call->filter != NULL)
        TRY(bx_true(c->call->filter, &ev, out_pass, err));
    for (size_t i = 0; *out_pass && i < c->call->n_args; i++)
        TRY(bx_eval_typed(c->call->args[i], &ev, &args[i], err));
    TRY(run_check(n->run, err));
out:
    return st;
}

static enum status add_row(struct node *n, struct over_run *c, size_t row, struct err *err)
{
    struct datum args[AGG_ARGS_MAX];
    bool pass;
    enum status st = ST_OK;

    TRY(row_args(n, c, row, args, &pass, err));
    if (pass)
        TRY(agg_step(c->call->agg, n->run->o.env, c->state, args, c->mem, err));
    TRY(check_budget(c->mem, err));
out:
    return st;
}

/* The same rows as before, and perhaps some behind them. */
static bool goes_on(const struct over_run *c, const struct framed *f)
{
    const struct framed *seen = &c->seen;

    if (!c->known || seen->n != f->n)
        return false;
    for (size_t i = 0; i < f->n; i++) {
        if (seen->parts[i].from != f->parts[i].from || seen->parts[i].to > f->parts[i].to ||
            (i + 1 < f->n && seen->parts[i].to != f->parts[i].to))
            return false;
    }
    return true;
}

/* Returns how many rows a frame keeps whose start has moved forward; 0 for any other change. */
static size_t rows_kept(const struct over_run *c, const struct framed *f)
{
    const struct stretch *seen = &c->seen.parts[0], *now = &f->parts[0];

    return c->known && c->call->steady && c->seen.n == 1 && f->n == 1 && now->from > seen->from &&
                   now->to >= seen->to && now->from < seen->to
               ? seen->to - now->from
               : 0;
}

/* Takes the rows out that the frame has left behind. False: to begin anew is better, or the only way. */
static enum status leave_rows(struct node *n, struct over_run *c, const struct framed *f, bool *out,
                              struct err *err)
{
    struct stretch *seen = &c->seen.parts[0];
    const struct stretch *now = &f->parts[0];
    struct datum args[AGG_ARGS_MAX];
    size_t kept = rows_kept(c, f);
    enum status st = ST_OK;

    *out = kept > 0 && now->from - seen->from < kept;
    while (*out && seen->from < now->from) {
        bool pass;

        TRY(row_args(n, c, seen->from, args, &pass, err));
        *out = !pass || agg_undo(c->call->agg, c->state, args, c->mem);
        seen->from += *out;
    }
out:
    return st;
}

static void reset_state(struct over_run *c)
{
    arena_reset(c->mem);
    c->state = arena_zalloc(c->mem, c->call->agg->state_size + 1);
    agg_init(c->call->agg, c->state);
}

static void drop_suffixes(struct over_run *c)
{
    if (c->split > 0)
        buffer_clear(&c->suffixes);
    c->split = c->n_suffixes = 0;
}

/* Replaces the state by the suffixes of these rows. A row that does not change the result gets
 * none, so that a long value is not stored once for each row before it. */
static enum status make_suffixes(struct node *n, struct over_run *c, struct stretch rows,
                                 struct err *err)
{
    struct datum suffix[2] = {{.type = TYPE_INT8}, datum_null(TYPE_UNKNOWN)};
    struct datum args[AGG_ARGS_MAX], result;
    enum status st = ST_OK;

    drop_suffixes(c);
    if (c->suffixes.mem == NULL)
        buffer_init(&c->suffixes, n->run, run_take(n->run), 2);
    c->split = rows.to;
    for (size_t row = rows.to; row-- > rows.from;) {
        bool pass;

        TRY(row_args(n, c, row, args, &pass, err));
        if (!pass)
            continue;
        TRY(agg_fold(c->call->agg, &args[0], &suffix[1], n->window->scratch, &result, err));
        if (agg_fold_kept(&result, &suffix[1]))
            continue;
        arena_reset(c->mem);
        suffix[0].i = (int64_t)row;
        suffix[1] = datum_copy(&result, c->mem);
        TRY(buffer_add(&c->suffixes, suffix, err));
    }
    c->n_suffixes = c->suffixes.n;
    reset_state(c);
out:
    return st;
}

/* As leave_rows(), for an aggregate of agg_fold.h. No row is among the suffixes twice. */
static enum status slide(struct node *n, struct over_run *c, const struct framed *f, bool *out,
                         struct err *err)
{
    struct stretch *seen = &c->seen.parts[0];

    *out = rows_kept(c, f) >= SUFFIX_ROWS_MIN;
    if (!*out)
        return ST_OK;
    seen->from = f->parts[0].from;
    return seen->from > c->split ? make_suffixes(n, c, *seen, err) : ST_OK;
}

/* Folds the longest suffix that is still in the frame into the state's result. */
static enum status add_suffix(struct node *n, struct over_run *c, struct err *err)
{
    const struct datum *suffix, later = c->value;
    enum status st = ST_OK;

    for (; c->n_suffixes > 0; c->n_suffixes--) {
        arena_reset(n->window->scratch);
        TRY(buffer_read(&c->suffixes, c->n_suffixes - 1, n->window->scratch, &suffix, err));
        if ((size_t)suffix[0].i >= c->seen.parts[0].from)
            return agg_fold(c->call->agg, &suffix[1], &later, c->value_mem, &c->value, err);
    }
out:
    return st;
}

static void begin_anew(struct over_run *c, const struct framed *f)
{
    reset_state(c);
    drop_suffixes(c);
    c->seen = *f;
    for (size_t i = 0; i < f->n; i++)
        c->seen.parts[i].to = f->parts[i].from;
}

static enum status aggregate(struct node *n, struct over_run *c, struct datum *out, struct err *err)
{
    struct framed f;
    bool same, left = false;
    enum status st = ST_OK;

    TRY(frame_rows(n, c, &f, err));
    same = goes_on(c, &f);
    if (!same && c->call->agg->undo != NULL)
        TRY(leave_rows(n, c, &f, &left, err));
    else if (!same && agg_is_fold(c->call->agg))
        TRY(slide(n, c, &f, &left, err));
    if (!same && !left)
        begin_anew(c, &f);
    for (size_t i = 0; i < f.n; i++) {
        same &= c->seen.parts[i].to == f.parts[i].to;
        for (size_t row = c->seen.parts[i].to; row < f.parts[i].to; row++)
            TRY(add_row(n, c, row, err));
    }
    c->seen = f;
    c->known = true;
    if (!same) {
        arena_reset(c->value_mem);
        TRY(agg_final(c->call->agg, n->run->o.env, c->state, c->value_mem, &c->value, err));
        TRY(add_suffix(n, c, err));
    }
    *out = c->value;
out:
    return st;
}

/* Functions of a row's place */

static struct datum int_datum(enum sql_type type, uint64_t v)
{
    return (struct datum){.type = type, .i = (int64_t)v};
}

static struct datum ratio(size_t part, size_t whole)
{
    return (struct datum){.type = TYPE_FLOAT8, .d = whole == 0 ? 0 : (double)part / (double)whole};
}

/* As many rows in each bucket; those that are left over go to the first ones. */
static enum status ntile(struct node *n, struct over_run *c, struct datum *out, struct err *err)
{
    const struct window_run *w = n->window;
    uint64_t size, larger, i;
    enum status st = ST_OK;

    if (c->buckets == 0) {
        TRY(arg_at(n, c, 0, w->at, out, err));
        if (out->null)
            return ST_OK;
        if (out->i <= 0)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_ARGUMENT_FOR_NTILE_FUNCTION,
                           "argument of ntile must be greater than zero");
        c->buckets = out->i;
        c->first = w->at;
    }
    i = w->at - c->first;
    size = (w->end - w->begin) / (uint64_t)c->buckets;
    larger = (w->end - w->begin) % (uint64_t)c->buckets;
    *out = int_datum(TYPE_INT4, i < larger * (size + 1)
                                    ? i / (size + 1) + 1
                                    : (i - larger * (size + 1)) / size + larger + 1);
out:
    return st;
}

/* lag(x, by, otherwise), lead(...) */
static enum status neighbour(struct node *n, struct over_run *c, int64_t sign, struct datum *out,
                             struct err *err)
{
    const struct window_run *w = n->window;
    struct datum by = int_datum(TYPE_INT4, 1);
    int64_t row;
    enum status st = ST_OK;

    if (c->call->n_args > 1)
        TRY(arg_at(n, c, 1, w->at, &by, err));
    *out = datum_null(c->call->args[0]->type);
    if (by.null)
        return ST_OK;
    row = (int64_t)w->at + sign * by.i;
    if (row >= (int64_t)w->begin && row < (int64_t)w->end)
        return arg_at(n, c, 0, (size_t)row, out, err);
    if (c->call->n_args > 2)
        return arg_at(n, c, 2, w->at, out, err);
out:
    return st;
}

/* The value in number i of the frame's rows; NULL if there are not so many. */
static enum status value_of(struct node *n, struct over_run *c, const struct framed *f, uint64_t i,
                            struct datum *out, struct err *err)
{
    for (size_t k = 0; k < f->n; k++) {
        uint64_t len = f->parts[k].to - f->parts[k].from;

        if (i < len)
            return arg_at(n, c, 0, f->parts[k].from + i, out, err);
        i -= len;
    }
    *out = datum_null(c->call->args[0]->type);
    return ST_OK;
}

static enum status frame_value(struct node *n, struct over_run *c, struct datum *out,
                               struct err *err)
{
    enum func_window what = c->call->func->window;
    struct datum nth = int_datum(TYPE_INT4, 1);
    struct framed f;
    enum status st = ST_OK;

    if (what == WINDOW_NTH_VALUE)
        TRY(arg_at(n, c, 1, n->window->at, &nth, err));
    if (nth.null) {
        *out = datum_null(c->call->args[0]->type);
        return ST_OK;
    }
    if (nth.i <= 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_ARGUMENT_FOR_NTH_VALUE_FUNCTION,
                       "argument of nth_value must be greater than zero");
    TRY(frame_rows(n, c, &f, err));
    if (what == WINDOW_LAST_VALUE && f.n > 0)
        return arg_at(n, c, 0, f.parts[f.n - 1].to - 1, out, err);
    TRY(value_of(n, c, &f, (uint64_t)nth.i - 1, out, err));
out:
    return st;
}

static enum status call_value(struct node *n, struct over_run *c, struct datum *out,
                              struct err *err)
{
    const struct window_run *w = n->window;
    size_t before = w->peers.from - w->begin, through = w->peers.to - w->begin;

    if (c->call->func == NULL)
        return aggregate(n, c, out, err);
    switch (c->call->func->window) {
    case WINDOW_ROW_NUMBER:
        *out = int_datum(TYPE_INT8, w->at - w->begin + 1);
        return ST_OK;
    case WINDOW_RANK:
        *out = int_datum(TYPE_INT8, before + 1);
        return ST_OK;
    case WINDOW_DENSE_RANK:
        *out = int_datum(TYPE_INT8, w->group + 1);
        return ST_OK;
    case WINDOW_PERCENT_RANK:
        *out = ratio(before, w->end - w->begin - 1);
        return ST_OK;
    case WINDOW_CUME_DIST:
        *out = ratio(through, w->end - w->begin);
        return ST_OK;
    case WINDOW_NTILE:
        return ntile(n, c, out, err);
    case WINDOW_LAG:
        return neighbour(n, c, -1, out, err);
    case WINDOW_LEAD:
        return neighbour(n, c, 1, out, err);
    case WINDOW_FIRST_VALUE:
    case WINDOW_LAST_VALUE:
    case WINDOW_NTH_VALUE:
        return frame_value(n, c, out, err);
    case WINDOW_NONE:
        break;
    }
    return err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR, "unknown window function");
}

/* Rows */

static int by_window(const void *arg, const struct datum *a, const struct datum *b)
{
    const struct bx_window *w = arg;

    for (size_t i = 0; i < n_keys(w); i++) {
        const struct bx_sort *s = i < w->n_partition ? NULL : &w->order[i - w->n_partition];
        int c = datum_order(&a[i], &b[i], s != NULL && s->desc, s != NULL && s->nulls_first);

        if (c != 0)
            return c;
    }
    return 0;
}

/* The child's next row, into `incoming`. */
static enum status read_row(struct node *n, struct err *err)
{
    const struct bx_window *w = n->plan->window.window;
    struct datum *row = n->window->incoming;
    struct eval ev = node_eval(n);
    enum status st = ST_OK;

    TRY(node_next(n->child, err));
    arena_reset(n->row_mem);
    for (size_t i = 0; i < n_keys(w); i++) {
        const struct bx *key =
            i < w->n_partition ? w->partition[i] : w->order[i - w->n_partition].key;

        TRY(bx_eval(key, &ev, &row[i], err));
    }
    join_take_row(n, &n->plan->window.slots, row + n_keys(w));
    TRY(limit_row(row, width_of(n->plan), err));
out:
    return st;
}

static enum status read_all(struct node *n, struct err *err)
{
    struct window_run *w = n->window;
    enum status st;

    while ((st = read_row(n, err)) == ST_OK)
        TRY(sorter_add(&w->sorter, w->incoming, err));
    if (st == ST_NOTFOUND)
        st = sorter_finish_into(&w->sorter, &w->rows, err);
out:
    return st;
}

/* The incoming row begins a partition. Some of its values may lie in the row that began the one before. */
static void keep_first(struct node *n)
{
    struct window_run *w = n->window;
    struct arena *mem = w->spare;

    w->spare = w->first_mem;
    w->first_mem = mem;
    arena_reset(mem);
    w->first = copy_row(w->incoming, width_of(n->plan), mem);
}

/* Adds the child's next row to the partition, or finds that the partition is complete. */
static enum status read_into_partition(struct node *n, struct err *err)
{
    struct window_run *w = n->window;
    enum status st = read_row(n, err);

    if (st == ST_OK && rows_equal(w->incoming, w->first, n->plan->window.window->n_partition))
        return buffer_add(&w->rows, w->incoming, err);
    w->incomplete = false;
    w->first = NULL;
    if (st == ST_OK)
        keep_first(n);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Where rows come in order, one partition is kept at a time. */
static enum status read_partition(struct node *n, struct err *err)
{
    struct window_run *w = n->window;
    enum status st = ST_OK;

    buffer_clear(&w->rows);
    w->at = w->end = 0;
    if (w->first == NULL)
        return ST_OK;
    memcpy(w->incoming, w->first, width_of(n->plan) * sizeof *w->first);
    show(n, w->incoming); /* a join below goes on from the slots that it has shown last */
    TRY(buffer_add(&w->rows, w->first, err));
    w->incomplete = true;
    while (w->incomplete && !n->plan->window.streams)
        TRY(read_into_partition(n, err));
out:
    return st;
}

static bool looks_at_peers(const struct bx_over *call)
{
    enum func_window what = call->func != NULL ? call->func->window : WINDOW_NONE;
    const struct bx_frame *f = call->frame;

    if (what == WINDOW_ROW_NUMBER || what == WINDOW_NTILE || what == WINDOW_LAG ||
        what == WINDOW_LEAD)
        return false;
    if (what == WINDOW_RANK || what == WINDOW_DENSE_RANK || what == WINDOW_PERCENT_RANK ||
        what == WINDOW_CUME_DIST)
        return true;
    return f->mode != FRAME_ROWS ||
           (f->exclude != EXCLUDE_NOTHING && f->exclude != EXCLUDE_CURRENT);
}

static struct window_run *new_run(struct node *n)
{
    const struct bx_window *window = n->plan->window.window;
    struct window_run *w = arena_zalloc(n->run->mem, sizeof *w);
    size_t width = width_of(n->plan);

    sorter_init(&w->sorter, n->run, node_keep(n), width, by_window, window);
    buffer_init(&w->rows, n->run, n->keep_mem, width);
    buffer_init(&w->groups, n->run, run_take(n->run), 1);
    w->incoming = arena_alloc(n->run->mem, (width + 1) * sizeof *w->incoming);
    w->offset_mem = run_take(n->run);
    w->first_mem = run_take(n->run);
    w->spare = run_take(n->run);
    w->scratch = run_take(n->run);
    w->calls = arena_zalloc(n->run->mem, window->n_calls * sizeof *w->calls);
    for (size_t i = 0; i < window->n_calls; i++) {
        w->calls[i].call = window->calls[i];
        if (looks_at_peers(window->calls[i]))
            w->n_peer_keys = window->n_order;
        if (window->calls[i]->func != NULL)
            continue;
        w->calls[i].mem = run_take(n->run);
        w->calls[i].value_mem = run_take(n->run);
    }
    return w;
}

void window_close(struct node *n)
{
    if (n->window == NULL)
        return;
    sorter_clear(&n->window->sorter);
    buffer_clear(&n->window->rows);
    buffer_clear(&n->window->groups);
    for (size_t i = 0; i < n->plan->window.window->n_calls; i++)
        drop_suffixes(&n->window->calls[i]);
}

static enum status start(struct node *n, struct err *err)
{
    const struct bx_window *window = n->plan->window.window;
    struct window_run *w = n->window != NULL ? n->window : new_run(n);
    enum status st = ST_OK;

    n->window = w;
    window_close(n);
    w->at = w->end = 0;
    w->first = NULL;
    w->incomplete = false;
    arena_reset(w->offset_mem);
    for (size_t i = 0; i < window->n_calls; i++)
        TRY(frame_open(n, &w->calls[i], err));
    if (n->plan->window.sorted) {
        st = read_row(n, err);
        if (st == ST_OK)
            keep_first(n);
        if (st == ST_NOTFOUND)
            st = ST_OK;
    } else {
        st = read_all(n, err);
    }
    n->started = st == ST_OK;
out:
    return st;
}

static enum status add_group(struct window_run *w, size_t at, struct err *err)
{
    struct datum start = int_datum(TYPE_INT8, at);

    return buffer_add(&w->groups, &start, err);
}

/* The partition gets the row behind its end. ST_NOTFOUND: that belongs to the next one. */
static enum status extend_partition(struct node *n, struct err *err)
{
    const struct bx_window *window = n->plan->window.window;
    struct window_run *w = n->window;
    size_t i = w->end, order = window->n_partition;
    const struct datum *row, *before;
    enum status st = ST_OK;

    arena_reset(w->scratch);
    TRY(buffer_read(&w->rows, i > w->begin ? i - 1 : i, w->scratch, &before, err));
    TRY(buffer_read(&w->rows, i, w->scratch, &row, err));
    if (!rows_equal(row, before, window->n_partition))
        return ST_NOTFOUND;
    if (!rows_equal(row + order, before + order, w->n_peer_keys))
        TRY(add_group(w, i, err));
    if (w->n_peer_keys > 0 && !row[order].null) {
        if (before[order].null)
            w->ordered.from = i;
        w->ordered.to = i + 1;
    }
    w->end++;
    st = run_check(n->run, err);
out:
    return st;
}

/* The next partition, and its groups of peers. A partition that is one group needs no look at its rows, if it is known to have all that are kept. */
static enum status enter_partition(struct node *n, struct err *err)
{
    const struct bx_window *window = n->plan->window.window;
    struct window_run *w = n->window;
    enum status st = ST_OK;

    w->begin = w->at;
    w->ordered = w->peers = (struct stretch){w->at, w->at};
    for (size_t c = 0; c < window->n_calls; c++) {
        w->calls[c].known = false;
        w->calls[c].buckets = 0;
    }
    if (w->groups.n > 0)
        buffer_clear(&w->groups);
    if (w->n_peer_keys == 0 && (n->plan->window.sorted || window->n_partition == 0))
        w->end = w->rows.n;
    while (st == ST_OK && w->end < w->rows.n)
        st = extend_partition(n, err);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Reads until the current row's peers and lookahead are known, and whether another row follows. */
static enum status read_ahead(struct node *n, struct err *err)
{
    struct window_run *w = n->window;
    size_t group = w->at == w->begin ? 0 : w->group + (w->at == w->peers.to);
    size_t lookahead = n->plan->window.lookahead;
    enum status st = ST_OK;

    show(n, w->incoming);
    while (w->incomplete && (w->end <= w->at + lookahead + 1 ||
                             (w->n_peer_keys > 0 && w->groups.n <= group + lookahead))) {
        TRY(read_into_partition(n, err));
        if (w->incomplete)
            TRY(extend_partition(n, err));
    }
out:
    return st;
}

static enum status enter_group(struct node *n, struct err *err)
{
    struct window_run *w = n->window;

    w->group = w->at == w->begin ? 0 : w->group + 1;
    w->peers.from = w->at;
    return frame_group_start(n, w->group + 1, &w->peers.to, err);
}

enum status window_next(struct node *n, struct err *err)
{
    const struct bx_window *window = n->plan->window.window;
    struct window_run *w;
    struct datum *values;
    enum status st = ST_OK;

    if (!n->started)
        TRY(start(n, err));
    w = n->window;
    /* At the end, too: what stands above has copies of its own, and may need the memory. */
    if (w->at == w->rows.n)
        TRY(read_partition(n, err));
    if (w->rows.n == 0) {
        window_close(n);
        return ST_NOTFOUND;
    }
    arena_reset(n->row_mem);
    if (w->at == w->end)
        TRY(enter_partition(n, err));
    if (w->incomplete)
        TRY(read_ahead(n, err));
    if (w->at == w->peers.to)
        TRY(enter_group(n, err));
    values = arena_alloc(n->row_mem, window->n_calls * sizeof *values);
    for (size_t i = 0; i < window->n_calls; i++)
        TRY(call_value(n, &w->calls[i], &values[i], err));
    TRY(load(n, w->at++, n->row_mem, err));
    for (size_t i = 0; i < window->n_calls; i++)
        n->frame->slots[window->calls[i]->slot] = values[i];
out:
    return st;
}
