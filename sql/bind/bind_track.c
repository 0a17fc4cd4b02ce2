/*
 * SEARCH and CYCLE: columns that tell how a recursive query has come to each row. Each term becomes a subquery, whose columns are called c0, c1 ...
 * The query around it shows them and computes the new ones; the recursive term hands on those of the row that it goes on from.
 */
#include "base/arena_array.h"
#include "sql/bind/bind_int.h"
#include "sql/parse/parse.h"
#include "sql/reject.h"

#define DEPTH "*DEPTH*"

/* One term while the query around it is made. */
struct term {
    struct binder *b;
    struct block *k;
    const struct with_query *w;
    size_t n_own; /* columns that it has by itself */
    bool first;
};

static enum status refuse(const char *sqlstate, const char *clause, const struct ident *column,
                          const char *why, struct err *err)
{
    return reject_at(err, column->pos, sqlstate, "%s column \"%s\" %s", clause, column->name, why);
}

/* n if there is none. */
static size_t place_among(const char *const *names, size_t n, const char *name)
{
    size_t i = 0;

    while (i < n && strcmp(names[i], name) != 0)
        i++;
    return i;
}

/* Makes a row of the columns, with `depth` before them unless that is NULL. The clause's word is its name in what is parsed below. */
static enum status name_row(const struct term *t, const char *clause,
                            const struct ident_list *columns, struct bx *depth, struct err *err)
{
    struct bx **values = arena_alloc(t->b->mem, (columns->n + 1) * sizeof *values), *row;
    const char **names = arena_alloc(t->b->mem, (columns->n + 1) * sizeof *names);
    size_t n = depth != NULL;
    enum status st = ST_OK;

    values[0] = depth;
    names[0] = DEPTH;
    for (const struct ident *c = columns->items; c < columns->items + columns->n; c++) {
        size_t place = place_among(t->w->names, t->n_own, c->name);

        if (place == t->n_own)
            return refuse(SQLSTATE_SYNTAX_ERROR, clause, c, "not in WITH query column list", err);
        if (place_among(names, n, c->name) < n)
            return refuse(SQLSTATE_DUPLICATE_COLUMN, clause, c, "specified more than once", err);
        values[n] = t->k->query->targets[place];
        names[n++] = c->name;
    }
    TRY(bx_row(t->b, values, names, n, 0, &row, err));
    *scope_push(t->b, &t->k->scope) = (struct scope_column){.name = clause, .value = row};
out:
    return st;
}

/* Of a text that is made up here. */
static enum status parse(const struct term *t, const char *sql, struct expr **out, struct err *err)
{
    return sql_parse_expr(bytes_str(sql), t->b->mem, out, err);
}

/* The place that the next target takes; in the recursive term the subquery has there what that column was in the row before. */
static size_t next_place(const struct term *t)
{
    return t->k->query->n_targets;
}

static enum status add_target(const struct term *t, const char *clause, const struct ident *name,
                              const struct expr *e, struct err *err)
{
    struct query *q = t->k->query;
    struct bx *value;
    enum status st = ST_OK;

    if (place_among(q->names, q->n_targets, name->name) < q->n_targets)
        return refuse(SQLSTATE_SYNTAX_ERROR, clause, name, "already used in WITH query column list",
                      err);
    TRY(bind_expr(t->b, t->k, e, &value, err));
    q->names[q->n_targets] = name->name;
    q->targets[q->n_targets++] = value;
out:
    return st;
}

/* The rows on the way to this one. */
static enum status add_path(const struct term *t, const char *clause, const struct ident *name,
                            struct err *err)
{
    struct arena *mem = t->b->mem;
    struct expr *e;
    enum status st = ST_OK;

    TRY(parse(t,
              t->first ? arena_printf(mem, "ARRAY[%s]", clause)
                       : arena_printf(mem, "c%zu || %s", next_place(t), clause),
              &e, err));
    TRY(add_target(t, clause, name, e, err));
out:
    return st;
}

/* Depth first rows are in the order of their paths; breadth first in that of their depths, and then their own. */
static enum status add_search(const struct term *t, const struct cte_search *s, struct err *err)
{
    struct bx *depth;
    struct expr *e;
    enum status st = ST_OK;

    if (!s->breadth) {
        TRY(name_row(t, "search", &s->columns, NULL, err));
        return add_path(t, "search", &s->sequence, err);
    }
    TRY(parse(t,
              t->first ? "0::bigint"
                       : arena_printf(t->b->mem, "(c%zu).\"" DEPTH "\" + 1", next_place(t)),
              &e, err));
    TRY(bind_expr(t->b, t->k, e, &depth, err));
    TRY(name_row(t, "search", &s->columns, depth, err));
    TRY(parse(t, "search", &e, err));
    TRY(add_target(t, "search", &s->sequence, e, err));
out:
    return st;
}

/* Nothing goes on from a row that has closed a cycle. */
static enum status stop_at_mark(const struct term *t, const struct cte_cycle *c, struct err *err)
{
    struct query *q = t->k->query;
    struct expr *unmarked;
    struct bx *condition;
    enum status st = ST_OK;

    TRY(parse(t, arena_printf(t->b->mem, "c%zu <> NULL", next_place(t)), &unmarked, err));
    unmarked->op.right = c->found;
    TRY(bind_condition(t->b, t->k, unmarked, "CYCLE", &condition, err));
    add_conjuncts(t->b, condition, &q->where, &q->n_where);
out:
    return st;
}

static enum status add_cycle(const struct term *t, const struct cte_cycle *c, struct err *err)
{
    const char *closes = "false";
    struct expr *mark;
    enum status st = ST_OK;

    TRY(name_row(t, "cycle", &c->columns, NULL, err));
    for (size_t i = 0; i < c->columns.n; i++) {
        size_t place = place_among(t->w->names, t->n_own, c->columns.items[i].name);

        TRY(need_order(t->k->query->targets[place]->type, err));
    }
    if (!t->first) {
        TRY(stop_at_mark(t, c, err));
        closes = arena_printf(t->b->mem, "cycle = ANY (c%zu)", next_place(t) + 1);
    }
    TRY(parse(t, arena_printf(t->b->mem, "CASE WHEN %s THEN NULL END", closes), &mark, err));
    mark->kase.whens[0].then = c->found;
    mark->kase.otherwise = c->otherwise;
    TRY(add_target(t, "cycle", &c->mark, mark, err));
    TRY(add_path(t, "cycle", &c->path, err));
out:
    return st;
}

/* *io_query, the term's, gives way to the one around it. */
static enum status surround(const struct term *t, const struct cte *cte, struct query **io_query,
                            struct err *err)
{
    struct binder *b = t->b;
    struct query *q = t->k->query;
    struct rte *r = rte_of_query(b, t->k, *io_query);
    size_t width = t->n_own + t->w->n_tracking;
    enum status st = ST_OK;

    r->alias = t->w->name;
    for (size_t i = 0; i < r->n_columns; i++)
        r->names[i] = arena_printf(b->mem, "c%zu", i);
    TRY(rte_add(t->k, r, cte->name.pos, err));
    scope_add_rte(b, t->k, r);
    join_last(b, t->k);
    q->targets = arena_alloc(b->mem, width * sizeof *q->targets);
    q->untyped = arena_zalloc(b->mem, width * sizeof *q->untyped);
    q->names = arena_alloc(b->mem, width * sizeof *q->names);
    for (; q->n_targets < t->n_own; q->n_targets++) {
        q->names[q->n_targets] = t->w->names[q->n_targets];
        TRY(scope_value(b, t->k, t->k, q->n_targets, 0, &q->targets[q->n_targets], err));
    }
    if (cte->search != NULL)
        TRY(add_search(t, cte->search, err));
    if (cte->cycle != NULL)
        TRY(add_cycle(t, cte->cycle, err));
    q->n_visible = q->n_targets;
    query_outputs(b, q);
    *io_query = q;
out:
    return st;
}

enum status bind_track_first(struct binder *b, struct block *k, const struct cte *cte,
                             struct with_query *w, struct err *err)
{
    struct term t = {b, k, w, w->query->n_visible, true};
    enum status st;

    w->n_tracking = (size_t)(cte->search != NULL) + 2 * (size_t)(cte->cycle != NULL);
    st = surround(&t, cte, &w->query, err);
    w->names = k->query->names;
    return st;
}

enum status bind_track_step(struct binder *b, struct block *k, const struct cte *cte,
                            struct with_query *w, struct err *err)
{
    struct term t = {b, k, w, w->query->n_visible - w->n_tracking, false};

    return surround(&t, cte, &w->step, err);
}

bool scope_is_tracking(const struct scope_column *c)
{
    return c->rte != NULL && c->rte->self &&
           c->column + c->rte->with->n_tracking >= c->rte->n_columns;
}

void bind_pass_tracking(struct binder *b, struct block *k)
{
    struct query *q = k->query;

    for (size_t i = 0; b->cte != NULL && i < k->scope.n; i++) {
        const struct scope_column *c = &k->scope.cols[i];
        size_t n = q->n_targets;

        if (!scope_is_tracking(c))
            continue;
        q->targets = ARENA_COPY(b->mem, q->targets, n, 1);
        q->names = ARENA_COPY(b->mem, q->names, n, 1);
        q->targets[n] = c->value;
        q->names[n] = c->name;
        q->n_targets = q->n_visible = n + 1;
        mark_wanted(q, c->value);
    }
}
