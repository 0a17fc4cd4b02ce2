#include "sql/parse/ast_walk.h"

#include <string.h>

struct column_walk {
    void (*fn)(void *arg, struct expr_column *c);
    void *arg;
};

static void walk(const struct column_walk *w, struct expr *e);

static void walk_list(const struct column_walk *w, const struct expr_list *l)
{
    for (size_t i = 0; i < l->n; i++)
        walk(w, l->items[i]);
}

static void walk_func(const struct column_walk *w, const struct expr_func *f)
{
    walk_list(w, &f->args);
    for (size_t i = 0; i < f->order_by.n; i++)
        walk(w, f->order_by.items[i].expr);
    walk(w, f->filter);
}

static void walk_case(const struct column_walk *w, const struct expr *e)
{
    walk(w, e->kase.arg);
    for (size_t i = 0; i < e->kase.n_whens; i++) {
        walk(w, e->kase.whens[i].when);
        walk(w, e->kase.whens[i].then);
    }
    walk(w, e->kase.otherwise);
}

static void walk_three(const struct column_walk *w, struct expr *a, struct expr *b, struct expr *c)
{
    walk(w, a);
    walk(w, b);
    walk(w, c);
}

/* As deep as the parser lets expressions be. */
static void walk(const struct column_walk *w, struct expr *e)
{
    if (e == NULL)
        return;
    switch (e->kind) {
    case EXPR_COLUMN:
        w->fn(w->arg, &e->column);
        return;
    case EXPR_OP:
        if (strcmp(e->op.name, "=>") != 0) /* the left side of => names an argument */
            walk(w, e->op.left);
        walk(w, e->op.right);
        return;
    case EXPR_AND:
    case EXPR_OR:
    case EXPR_COALESCE:
    case EXPR_NULLIF:
    case EXPR_GREATEST:
    case EXPR_LEAST:
    case EXPR_ROW:
    case EXPR_ARRAY:
        walk_list(w, &e->list);
        return;
    case EXPR_NOT:
        walk(w, e->unary);
        return;
    case EXPR_TEST:
        walk(w, e->test.arg);
        return;
    case EXPR_DISTINCT:
        walk_three(w, e->binary.left, e->binary.right, NULL);
        return;
    case EXPR_BETWEEN:
        walk_three(w, e->between.arg, e->between.low, e->between.high);
        return;
    case EXPR_IN:
        walk(w, e->in.arg);
        walk_list(w, &e->in.list);
        return;
    case EXPR_LIKE:
        walk_three(w, e->like.arg, e->like.pattern, e->like.escape);
        return;
    case EXPR_SUBQUERY:
        walk(w, e->subquery.left);
        return;
    case EXPR_ANY_ARRAY:
        walk_three(w, e->any_array.left, e->any_array.array, NULL);
        return;
    case EXPR_CASE:
        walk_case(w, e);
        return;
    case EXPR_CAST:
        walk(w, e->cast.arg);
        return;
    case EXPR_FUNC:
        walk_func(w, &e->func);
        return;
    case EXPR_SUBSCRIPT:
        walk_three(w, e->subscript.arg, e->subscript.low, e->subscript.high);
        return;
    case EXPR_FIELD:
        walk(w, e->field.arg);
        return;
    case EXPR_COLLATE:
        walk(w, e->collate.arg);
        return;
    case EXPR_CONST:
    case EXPR_PARAM:
    case EXPR_STAR:
    case EXPR_DEFAULT:
        return;
    }
}

void expr_each_column(struct expr *e, void (*fn)(void *arg, struct expr_column *c), void *arg)
{
    walk(&(struct column_walk){fn, arg}, e);
}

struct mention {
    const char *name;
    bool found;
};

static void note_mention(void *arg, struct expr_column *c)
{
    struct mention *m = arg;

    m->found |= m->name == NULL || strcmp(c->names[c->n_names - 1], m->name) == 0;
}

bool expr_names_column(struct expr *e, const char *name)
{
    struct mention m = {.name = name};

    expr_each_column(e, note_mention, &m);
    return m.found;
}
