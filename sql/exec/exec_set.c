/* UNION, INTERSECT, EXCEPT; subqueries inside expressions. */
#include "base/check.h"
#include "sql/exec/exec_spill.h"
#include "sql/limits.h"
#include "sql/types/array.h"
#include "sql/types/collator.h"

static const struct datum *block_row(const struct block_run *b)
{
    return b->frame.slots + b->plan->out_slot;
}

static void show(struct node *n, const struct datum *row)
{
    memcpy(n->frame->slots + n->plan->setop.out_slot, row,
           n->plan->setop.n * sizeof *n->frame->slots);
}

/* The rows of both sides, or those that have waited for this turn. INTERSECT and EXCEPT count those of the right side, which come first. */
static enum status next_input(struct node *n, const struct datum **out, bool *out_counted,
                              struct err *err)
{
    bool counts = n->plan->setop.op != SETOP_UNION;

    if (n->setop.turns.rows != NULL) {
        enum status st;

        arena_reset(n->row_mem);
        st = spill_next(n->setop.turns.rows, n->row_mem, n->setop.row, err);
        *out = n->setop.row;
        *out_counted = st == ST_OK && n->setop.row[n->plan->setop.n].b;
        return st;
    }
    for (; n->setop.side < 2; n->setop.side++) {
        struct block_run *b = (n->setop.side == 0) == counts ? n->setop.right : n->setop.left;
        enum status st = block_next(b, err);

        *out = block_row(b);
        *out_counted = counts && n->setop.side == 0;
        if (st != ST_NOTFOUND)
            return st;
    }
    return ST_NOTFOUND;
}

static enum status put_off(struct node *n, const struct datum *row, bool counted, uint64_t hash,
                           struct err *err)
{
    size_t width = n->plan->setop.n;

    memmove(n->setop.row, row, width * sizeof *row);
    n->setop.row[width] = datum_bool(counted);
    return turns_put_off(n, &n->setop.turns, width + 1, hash, n->setop.row, err);
}

/* Is a row that is not counted part of the result? e: what is known of it; flag: it was met before. */
static bool is_wanted(const struct plan *p, struct hash_entry *e)
{
    bool matched = e->count > 0, again = e->flag && !p->setop.all;

    e->count -= matched;
    e->flag = true;
    return !again && matched == (p->setop.op == SETOP_INTERSECT);
}

static enum status take_row(struct node *n, const struct datum *row, bool counted, bool *out_wanted,
                            struct err *err)
{
    const struct plan *p = n->plan;
    uint64_t hash = row_hash(row, p->setop.n);
    size_t pos = 0;
    struct hash_entry *e = hash_find(n->setop.table, row, hash, &pos), unknown = {0};
    bool kept = counted || (!p->setop.all && p->setop.op != SETOP_INTERSECT);

    *out_wanted = false;
    if (e == NULL && (n->setop.turns.putting_off ||
                      (kept && spill_wanted_for(n->run, n->keep_mem, n->setop.table))))
        return put_off(n, row, counted, hash, err);
    if (e == NULL)
        e = kept ? hash_add(n->setop.table, copy_row(row, p->setop.n, n->keep_mem), hash)
                 : &unknown;
    if (counted)
        e->count++;
    else
        *out_wanted = is_wanted(p, e);
    return check_budget(n->keep_mem, err);
}

static void begin_turn(struct node *n)
{
    arena_reset(node_keep(n));
    n->setop.table = hash_new(n->keep_mem, n->plan->setop.n);
    n->setop.row = arena_alloc(n->keep_mem, (n->plan->setop.n + 1) * sizeof *n->setop.row);
}

static bool right_comes_first(const struct node *n)
{
    const struct datum *left = block_row(n->setop.left), *right = block_row(n->setop.right);

    for (size_t i = 0; i < n->plan->setop.n_merged; i++) {
        const struct order_item *o = &n->plan->setop.merged[i];
        int c = datum_order(&left[o->target], &right[o->target], o->desc, o->nulls_first);

        if (c != 0)
            return c > 0;
    }
    return false;
}

/* UNION ALL of two sorted sides. */
static enum status merge_next(struct node *n, struct err *err)
{
    struct block_run *sides[] = {n->setop.left, n->setop.right};
    bool *ended = n->setop.ended;

    for (int i = 0; i < 2; i++) {
        enum status st;

        if (n->started && (i != n->setop.side || ended[i]))
            continue;
        st = block_next(sides[i], err);
        if (st != ST_OK && st != ST_NOTFOUND)
            return st;
        ended[i] = st == ST_NOTFOUND;
    }
    n->started = true;
    if (ended[0] && ended[1])
        return ST_NOTFOUND;
    n->setop.side = ended[0] || (!ended[1] && right_comes_first(n));
    show(n, block_row(sides[n->setop.side]));
    return ST_OK;
}

/* Returns the row with these collators, or without any. It may be the node's own row. */
static const struct datum *with_collators(struct node *n, const struct datum *row,
                                          const unsigned *collators)
{
    for (size_t i = 0; i < n->plan->setop.n; i++)
        n->setop.row[i] = datum_collated(row[i], collators != NULL ? collators[i] : 0);
    return n->setop.row;
}

static enum status check_collated(const struct node *n, const struct datum *row, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < n->plan->setop.n; i++) {
        if (type_collator(row[i].type) != 0)
            st = collated_check(n->run->o.env, &row[i], err);
    }
    return st;
}

enum status setop_next(struct node *n, struct err *err)
{
    const struct datum *row = NULL;
    bool counted, wanted = false;
    enum status st = ST_OK;

    if (n->plan->setop.n_merged > 0)
        return merge_next(n, err);
    if (!n->started) {
        turns_free(&n->setop.turns);
        begin_turn(n);
        n->setop.side = 0;
        n->started = true;
    }
    while (!wanted) {
        st = next_input(n, &row, &counted, err);
        if (st == ST_NOTFOUND) {
            begin_turn(n); /* also after the last one: nodes above may need the room */
            if (turns_next(&n->setop.turns))
                continue;
        }
        TRY(st);
        wanted = n->plan->setop.op == SETOP_UNION && n->plan->setop.all;
        if (n->plan->setop.collators != NULL) {
            row = with_collators(n, row, n->plan->setop.collators);
            TRY(check_collated(n, row, err));
        }
        if (!wanted)
            TRY(take_row(n, row, counted, &wanted, err));
    }
    show(n, n->plan->setop.collators != NULL ? with_collators(n, row, NULL) : row);
out:
    return st;
}

/* Subqueries */

static enum status sub_start(struct run *r, const struct subquery *s, const struct eval *ev,
                             struct sub_state **out)
{
    struct sub_state *state = &r->subs[s->id];

    if (state->block == NULL) {
        state->block = block_new(r, s->plan, ev->frame);
        state->mem = run_take(r);
        if (s->correlated)
            block_repeats(state->block);
    } else if (s->correlated) {
        arena_reset(state->mem);
        block_rescan(state->block, ev->frame);
    }
    *out = state;
    return ST_OK;
}

static enum status exists_value(struct sub_state *state, const struct subquery *s, struct err *err)
{
    enum status st;

    block_limit_locks(state->block, 1);
    st = block_next(state->block, err);
    if (st != ST_OK && st != ST_NOTFOUND)
        return st;
    state->value = datum_bool((st == ST_OK) != s->negated);
    return ST_OK;
}

static enum status scalar_row(struct sub_state *state, const struct subquery *s, struct err *err)
{
    enum status st = block_next(state->block, err);
    const struct datum *row = block_row(state->block);
    size_t n = s->query->n_visible;

    if (st != ST_OK && st != ST_NOTFOUND)
        return st;
    state->row = arena_alloc(state->mem, n * sizeof *state->row);
    state->asked = arena_zalloc(state->mem, n);
    for (size_t i = 0; i < n; i++)
        state->row[i] = st == ST_NOTFOUND ? datum_null(s->query->out_vars[i]->type)
                        : row[i].null     ? row[i]
                                          : datum_copy(&row[i], state->mem);
    if (st == ST_NOTFOUND)
        return ST_OK;
    st = block_next(state->block, err);
    if (st == ST_OK)
        return err_set(err, ST_REJECT, SQLSTATE_CARDINALITY_VIOLATION,
                       "more than one row returned by a subquery used as an expression");
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* ARRAY(...): all rows as one value. */
static enum status array_value(struct run *r, struct sub_state *state, const struct subquery *s,
                               struct datum *out, struct err *err)
{
    uint64_t collected[AGG_STATE_MAX / sizeof(uint64_t)];
    enum status st;

    agg_init(s->collect, collected);
    while ((st = block_next(state->block, err)) == ST_OK) {
        struct datum item = *block_row(state->block);

        item.type = s->query->out_vars[0]->type; /* which a NULL may not know */
        TRY(agg_step(s->collect, r->o.env, collected, &item, state->mem, err));
        TRY(run_check(r, err));
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
    TRY(st);
    TRY(agg_final(s->collect, r->o.env, collected, state->mem, out, err));
    if (out->null)
        *out = array_empty(s->collect->result);
out:
    return st;
}

/* Empties the one of set and rows that the subquery uses. */
static void forget_rows(struct run *r, struct sub_state *state, const struct subquery *s)
{
    if (s->hashable && state->set.mem == NULL)
        row_map_init(&state->set, r, run_take(r), s->n_left, 0);
    if ((!s->hashable || s->n_left > 1) && state->rows.mem == NULL)
        buffer_init(&state->rows, r, run_take(r), s->n_left);
    row_map_clear(&state->set);
    buffer_clear(&state->rows);
    state->has_null = false;
}

/* The right side of IN, ANY and ALL, as rows of what the comparison wants. */
static enum status read_rows(struct run *r, struct sub_state *state, const struct subquery *s,
                             struct err *err)
{
    struct eval ev = {.frame = &state->block->frame,
                      .params = r->o.params,
                      .env = r->o.env,
                      .run = r,
                      .mem = state->mem};
    enum status st;

    forget_rows(r, state, s);
    while ((st = block_next(state->block, err)) == ST_OK) {
        struct datum *row;
        bool is_new = true, has_null = false;

        arena_reset(state->mem);
        row = arena_alloc(state->mem, s->n_left * sizeof *row);
        for (size_t i = 0; i < s->n_left; i++) {
            TRY(bx_eval(s->right[i], &ev, &row[i], err));
            has_null |= row[i].null;
        }
        state->has_null |= has_null;
        if (s->hashable)
            TRY(row_map_add_new(&state->set, row, &is_new, err));
        if (!s->hashable || (is_new && has_null && s->n_left > 1))
            TRY(buffer_add(&state->rows, row, err));
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    return st;
}

/* One of these rows; good until the next one. */
static enum status row_at(struct sub_state *state, bool of_set, size_t i, const struct datum **out,
                          struct err *err)
{
    struct hash_entry *e;
    enum status st;

    arena_reset(state->mem);
    if (!of_set)
        return buffer_read(&state->rows, i, state->mem, out, err);
    st = row_map_at(&state->set, i, &e, err);
    if (st == ST_OK)
        *out = e->key;
    return st;
}

/* left < row: the first columns that differ decide, or that cannot be compared. */
static enum status compare_order(const struct subquery *s, const struct datum *left,
                                 const struct datum *row, const struct eval *ev, struct datum *out,
                                 struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < s->n_left; i++) {
        struct datum pair[] = {left[i], row[i]};

        if (i + 1 < s->n_left) {
            TRY(func_call(s->equal[i], ev->env, pair, 2, ev->mem, out, err));
            TRY(limit_count(ev->env, 0, err));
            if (datum_is_true(out))
                continue;
        }
        return func_call(s->cmp[i], ev->env, pair, 2, ev->mem, out, err);
    }
out:
    return st;
}

/* left cmp row, over all columns: equality of rows is AND, "<>" is OR. */
static enum status compare_left(const struct subquery *s, const struct datum *left,
                                const struct datum *row, const struct eval *ev, struct datum *out,
                                struct err *err)
{
    bool any = s->cmp[0]->cmp == CMP_NE;
    enum status st = ST_OK;

    if (s->equal != NULL)
        return compare_order(s, left, row, ev, out, err);
    *out = datum_bool(!any);
    for (size_t i = 0; i < s->n_left; i++) {
        struct datum one;

        TRY(func_call(s->cmp[i], ev->env, (struct datum[]){left[i], row[i]}, 2, ev->mem, &one,
                      err));
        if (i > 0)
            TRY(limit_count(ev->env, 0, err));
        *out = any ? logic_or(*out, one) : logic_and(*out, one);
    }
out:
    return st;
}

/* ANY or ALL, by comparing with one row after another. */
static enum status compare_each(const struct subquery *s, struct sub_state *state, bool of_set,
                                const struct datum *left, struct eval ev, struct datum *out,
                                struct err *err)
{
    size_t n = of_set ? state->set.n : state->rows.n;
    bool all = s->kind == SUBQUERY_ALL;
    struct datum acc = datum_bool(all), one;
    enum status st = ST_OK;

    ev.mem = state->mem;
    for (size_t i = 0; i < n && (acc.null || acc.b == all); i++) {
        const struct datum *row;

        TRY(run_check(state->block->run, err));
        TRY(row_at(state, of_set, i, &row, err));
        TRY(compare_left(s, left, row, &ev, &one, err));
        acc = all ? logic_and(acc, one) : logic_or(acc, one);
    }
    *out = s->negated ? logic_not(acc) : acc;
out:
    return st;
}

static enum status quantified(const struct subquery *s, struct sub_state *state,
                              const struct eval *ev, struct datum *out, struct err *err)
{
    struct datum *left = arena_alloc(ev->mem, (s->n_left + 1) * sizeof *left);
    bool by_hash = s->hashable && s->kind != SUBQUERY_ALL, left_null = false;
    struct hash_entry *e;
    enum status st = ST_OK;

    for (size_t i = 0; i < s->n_left; i++) {
        TRY(bx_eval(s->left[i], ev, &left[i], err));
        left_null |= left[i].null;
    }
    /* A hit in the set is a hit; a miss without NULLs on either side is a miss. */
    if (by_hash && !left_null) {
        st = row_map_find(&state->set, left, row_hash(left, s->n_left), &(size_t){0}, &e, err);
        if (st != ST_OK && st != ST_NOTFOUND)
            return st;
        if (st == ST_OK || !state->has_null) {
            *out = datum_bool((st == ST_OK) != s->negated);
            return ST_OK;
        }
    }
    /* With one column, a NULL on either side is all that can stand against a miss. */
    if (by_hash && s->n_left == 1) {
        *out = state->set.n == 0 ? datum_bool(s->negated) : datum_null(TYPE_BOOL);
        return ST_OK;
    }
    /* After a miss only rows with a NULL can make a difference. */
    st = compare_each(s, state, s->hashable && (!by_hash || left_null), left, *ev, out, err);
out:
    return st;
}

/* Afterwards the subquery's state has its rows for the frame of ev. */
static enum status refresh_rows(struct run *r, const struct subquery *s, const struct eval *ev,
                                struct err *err)
{
    struct sub_state *state = &r->subs[s->id];
    enum status st = ST_OK;

    if (!state->cached || s->correlated) {
        TRY(sub_start(r, s, ev, &state));
        TRY(read_rows(r, state, s, err));
        state->cached = true;
    }
out:
    return st;
}

enum status subquery_set(struct run *r, const struct subquery *s, const struct eval *ev,
                         struct row_map **out, struct err *err)
{
    ASSERT(s->hashable);
    *out = &r->subs[s->id].set;
    return refresh_rows(r, s, ev, err);
}

void subqueries_close(struct run *r)
{
    for (unsigned i = 0; i < r->o.bound->n_subqueries; i++) {
        block_close(r->subs[i].block);
        row_map_clear(&r->subs[i].set);
        buffer_clear(&r->subs[i].rows);
    }
}

/* Does the value at hand belong to an earlier row? */
static bool is_stale(const struct sub_state *state, const struct subquery *s, unsigned column)
{
    return !state->cached || (s->correlated && (!s->in_turn || state->asked[column]));
}

enum status run_subquery(const struct bx *e, const struct eval *ev, struct datum *out,
                         struct err *err)
{
    const struct subquery *s = e->subquery;
    bool scalar = s->kind == SUBQUERY_SCALAR;
    struct run *r = ev->run;
    struct sub_state *state = &r->subs[s->id];
    enum status st = ST_OK;

    if (!scalar && s->kind != SUBQUERY_ARRAY && s->kind != SUBQUERY_EXISTS) {
        TRY(refresh_rows(r, s, ev, err));
        return quantified(s, state, ev, out, err);
    }
    if (is_stale(state, s, e->column)) {
        state->cached = false;
        TRY(sub_start(r, s, ev, &state));
        if (scalar)
            TRY(scalar_row(state, s, err));
        else if (s->kind == SUBQUERY_ARRAY)
            TRY(array_value(r, state, s, &state->value, err));
        else
            TRY(exists_value(state, s, err));
        state->cached = true;
    }
    if (scalar)
        state->asked[e->column] = true;
    *out = scalar ? state->row[e->column] : state->value;
out:
    return st;
}
