/* The builders of lists, queries and statements: see parse_int.h. */
#include <string.h>

#include "lemon/parse.h"
#include "sql/parse/field_list.h"
#include "sql/parse/parse_int.h"

/* ---- names and lists ---- */

void *vec_grow(struct parser *p, void *items, size_t n, size_t size)
{
    void *grown;

    if (n != 0 && (n < 4 || (n & (n - 1)) != 0))
        return items; /* room was made at 0 (for four) and at each power of two from four on */
    grown = arena_alloc(p->mem, (n == 0 ? 4 : n * 2) * size);
    if (n > 0)
        memcpy(grown, items, n * size);
    return grown;
}

struct ident ident_of(struct token t)
{
    return (struct ident){t.str, t.pos};
}

struct ident_list ident_add(struct parser *p, struct ident_list l, struct ident id)
{
    l.items = vec_grow(p, l.items, l.n, sizeof *l.items);
    l.items[l.n++] = id;
    return l;
}

const char *dotted_text(struct parser *p, struct ident_list names)
{
    const char *s = names.items[0].name;

    for (size_t i = 1; i < names.n && i < 100; i++)
        s = arena_printf(p->mem, "%s.%s", s, names.items[i].name);
    return s;
}

struct qual_name qual_of(struct parser *p, struct ident_list parts)
{
    struct qual_name q = {.name = parts.items[parts.n - 1].name, .pos = parts.items[0].pos};

    if (parts.n > 3)
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, q.pos,
                    "improper qualified name (too many dotted names): %s", dotted_text(p, parts));
    if (parts.n > 1)
        q.schema = parts.items[parts.n - 2].name;
    if (parts.n > 2)
        check_database(p, parts);
    return q;
}

struct qual_name_list qual_add(struct parser *p, struct qual_name_list l, struct qual_name q)
{
    l.items = vec_grow(p, l.items, l.n, sizeof *l.items);
    l.items[l.n++] = q;
    return l;
}

struct expr_list list_add(struct parser *p, struct expr_list l, struct expr *e)
{
    l.items = vec_grow(p, l.items, l.n, sizeof(struct expr *));
    l.items[l.n++] = e;
    return l;
}

struct target_list target_add(struct parser *p, struct target_list l, struct target t)
{
    l.items = vec_grow(p, l.items, l.n, sizeof *l.items);
    l.items[l.n++] = t;
    return l;
}

struct sort_list sort_add(struct parser *p, struct sort_list l, struct sort_item s)
{
    l.items = vec_grow(p, l.items, l.n, sizeof *l.items);
    l.items[l.n++] = s;
    return l;
}

struct from_list from_add(struct parser *p, struct from_list l, struct from_item *f)
{
    l.items = vec_grow(p, l.items, l.n, sizeof(struct from_item *));
    l.items[l.n++] = f;
    return l;
}

struct set_list set_add(struct parser *p, struct set_list l, struct set_item s)
{
    l.items = vec_grow(p, l.items, l.n, sizeof *l.items);
    l.items[l.n++] = s;
    return l;
}

struct ident part_column(const struct expr *part)
{
    while (part->kind == EXPR_SUBSCRIPT || part->kind == EXPR_FIELD)
        part = part->kind == EXPR_FIELD ? part->field.arg : part->subscript.arg;
    return (struct ident){part->column.names[0], part->pos};
}

struct set_list set_concat(struct parser *p, struct set_list a, struct set_list b)
{
    for (size_t i = 0; i < b.n; i++)
        a = set_add(p, a, b.items[i]);
    return a;
}

struct locking_list locking_add(struct parser *p, struct locking_list l, struct locking k)
{
    l.items = vec_grow(p, l.items, l.n, sizeof *l.items);
    l.items[l.n++] = k;
    return l;
}

/* ---- queries ---- */

struct select_stmt *select_new(struct parser *p, enum select_kind kind, int pos)
{
    struct select_stmt *s = arena_zalloc(p->mem, sizeof *s);

    s->kind = kind;
    s->pos = pos;
    s->depth = 1;
    return s;
}

static void select_grow(struct parser *p, struct select_stmt *s, int child_depth)
{
    if (child_depth < s->depth)
        return;
    s->depth = child_depth + 1;
    if (s->depth > SQL_NESTING_MAX)
        parser_fail(p, SQLSTATE_STATEMENT_TOO_COMPLEX, s->pos,
                    "query is nested more than %d levels deep", SQL_NESTING_MAX);
}

static void select_grow_expr(struct parser *p, struct select_stmt *s, const struct expr *e)
{
    if (e != NULL)
        select_grow(p, s, e->depth);
}

static void select_grow_exprs(struct parser *p, struct select_stmt *s, struct expr_list l)
{
    for (size_t i = 0; i < l.n; i++)
        select_grow_expr(p, s, l.items[i]);
}

static int max_int(int a, int b)
{
    return a > b ? a : b;
}

static int exprs_depth(const struct expr_list *l)
{
    int depth = 0;

    for (size_t i = 0; i < l->n; i++)
        depth = max_int(depth, l->items[i]->depth);
    return depth;
}

static int expr_depth(const struct expr *e)
{
    return e == NULL ? 0 : e->depth;
}

static int targets_depth(const struct target_list *l)
{
    int depth = 0;

    for (size_t i = 0; i < l->n; i++)
        depth = max_int(depth, l->items[i].expr->depth);
    return depth;
}

static int sets_depth(const struct set_list *l)
{
    int depth = 0;

    for (size_t i = 0; i < l->n; i++)
        depth = max_int(depth, l->items[i].value->depth);
    return depth;
}

static int from_depth(const struct from_list *l)
{
    int depth = 0;

    for (size_t i = 0; i < l->n; i++)
        depth = max_int(depth, l->items[i]->depth);
    return depth;
}

static int with_depth(const struct with_clause *w);

static int merge_depth(const struct merge_stmt *m)
{
    int depth = max_int(expr_depth(m->on), max_int(m->source->depth, with_depth(&m->with)));

    for (size_t i = 0; i < m->n_whens; i++) {
        const struct merge_when *w = &m->whens[i];

        depth = max_int(depth, max_int(expr_depth(w->cond), sets_depth(&w->set)));
        if (w->insert != NULL && w->insert->source != NULL)
            depth = max_int(depth, w->insert->source->depth);
    }
    return depth;
}

/* Height of a statement's tree, as select_stmt.depth counts it. */
static int dml_depth(const struct stmt *s)
{
    int depth = 0;

    if (s->kind == STMT_SELECT)
        return s->select->depth;
    if (s->kind == STMT_INSERT) {
        const struct insert_stmt *i = s->insert;

        depth = i->source == NULL ? 0 : i->source->depth;
        depth = max_int(depth, max_int(with_depth(&i->with), targets_depth(&i->returning)));
        depth =
            max_int(depth, max_int(sets_depth(&i->conflict.set), exprs_depth(&i->conflict.target)));
        depth = max_int(
            depth, max_int(expr_depth(i->conflict.where), expr_depth(i->conflict.target_where)));
    } else if (s->kind == STMT_UPDATE) {
        const struct update_stmt *u = s->update;

        depth = max_int(sets_depth(&u->set), from_depth(&u->from));
        depth = max_int(depth, max_int(with_depth(&u->with), targets_depth(&u->returning)));
        depth = max_int(depth, expr_depth(u->where));
    } else if (s->kind == STMT_DELETE) {
        const struct delete_stmt *d = s->delete;

        depth = max_int(expr_depth(d->where), from_depth(&d->using));
        depth = max_int(depth, max_int(with_depth(&d->with), targets_depth(&d->returning)));
    } else if (s->kind == STMT_MERGE) {
        depth = merge_depth(s->merge);
    }
    return depth + 1;
}

static int with_depth(const struct with_clause *w)
{
    int depth = 0;

    for (size_t i = 0; i < w->n; i++)
        depth = max_int(depth, dml_depth(w->items[i].stmt));
    return depth;
}

struct stmt *dml_done(struct parser *p, struct stmt *s)
{
    if (dml_depth(s) > SQL_NESTING_MAX)
        parser_fail(p, SQLSTATE_STATEMENT_TOO_COMPLEX, 0,
                    "statement is nested more than %d levels deep", SQL_NESTING_MAX);
    return s;
}

struct growing {
    struct parser *p;
    struct select_stmt *s;
};

static void grow_by(void *arg, struct expr *e)
{
    struct growing *g = arg;

    select_grow_expr(g->p, g->s, e);
}

struct select_stmt *select_done(struct parser *p, struct select_stmt *s)
{
    for (size_t i = 0; i < s->n_windows; i++)
        window_each_expr(s->windows[i].def, grow_by, &(struct growing){p, s});
    select_grow_exprs(p, s, s->distinct_on);
    for (size_t i = 0; i < s->targets.n; i++)
        select_grow_expr(p, s, s->targets.items[i].expr);
    for (size_t i = 0; i < s->from.n; i++)
        select_grow(p, s, s->from.items[i]->depth);
    select_grow_expr(p, s, s->as_of);
    select_grow_expr(p, s, s->where);
    select_grow_exprs(p, s, s->group_by);
    select_grow_expr(p, s, s->having);
    for (size_t i = 0; i < s->n_rows; i++)
        select_grow_exprs(p, s, s->rows[i]);
    return s;
}

struct select_stmt *select_values_add(struct parser *p, struct select_stmt *s, struct expr_list row,
                                      int pos)
{
    if (s->n_rows > 0 && s->rows[0].n != row.n)
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, row.n > 0 ? row.items[0]->pos : pos,
                    "VALUES lists must all be the same length");
    s->rows = vec_grow(p, s->rows, s->n_rows, sizeof *s->rows);
    s->rows[s->n_rows++] = row;
    return s;
}

static struct select_stmt *setop_new(struct parser *p, enum setop_kind op, bool all,
                                     struct select_stmt *left, struct select_stmt *right, int pos)
{
    struct select_stmt *s = select_new(p, SELECT_SETOP, pos);

    s->setop = op;
    s->setop_all = all;
    s->left = left;
    s->right = right;
    select_grow(p, s, left->depth);
    select_grow(p, s, right->depth);
    return s;
}

/* A UNION that is deeper than this is balanced, so that its depth grows with the logarithm of the
 * number of branches. Their order stays, and the last one stays the right side of the root. */
enum { UNION_DEPTH_AS_WRITTEN = 16 };

static bool is_bare_union(const struct select_stmt *s, bool all)
{
    return s->kind == SELECT_SETOP && s->setop == SETOP_UNION && s->setop_all == all &&
           s->with.n == 0 && s->order_by.n == 0 && s->limit == NULL && s->offset == NULL &&
           s->locking.n == 0 && s->as_of == NULL;
}

/* Adds the right side of `last` behind the right side of s, which is lower than its left one. */
static void append_branch(struct parser *p, struct select_stmt *s, const struct select_stmt *last)
{
    if (s->right->regrouped && s->right->right->depth < s->right->left->depth) {
        append_branch(p, s->right, last);
    } else {
        s->right = setop_new(p, SETOP_UNION, last->setop_all, s->right, last->right, last->pos);
        s->right->regrouped = true;
    }
    select_grow(p, s, s->right->depth);
}

struct select_stmt *select_setop(struct parser *p, enum setop_kind op, bool all,
                                 struct select_stmt *left, struct select_stmt *right, int pos)
{
    if (op == SETOP_UNION && left->depth > UNION_DEPTH_AS_WRITTEN && is_bare_union(left, all) &&
        is_bare_union(left->left, all) && left->left->right->depth < left->left->left->depth) {
        append_branch(p, left->left, left);
        left = left->left;
    }
    return setop_new(p, op, all, left, right, pos);
}

struct select_tail *tail_new(struct parser *p)
{
    return arena_zalloc(p->mem, sizeof(struct select_tail));
}

/* What the parenthesised query already had must not come again outside. */
static void add_limits(struct parser *p, struct select_stmt *s, const struct select_tail *tail)
{
    if (tail->has_offset) {
        if (s->offset != NULL)
            parser_fail(p, SQLSTATE_SYNTAX_ERROR, tail->offset != NULL ? tail->offset->pos : 0,
                        "multiple OFFSET clauses not allowed");
        s->offset = tail->offset;
    }
    if (tail->has_limit) {
        if (s->limit != NULL)
            parser_fail(p, SQLSTATE_SYNTAX_ERROR, tail->limit != NULL ? tail->limit->pos : 0,
                        "multiple LIMIT clauses not allowed");
        s->limit = tail->limit;
        s->with_ties = tail->with_ties;
        if (s->with_ties && s->order_by.n == 0)
            parser_fail(p, SQLSTATE_SYNTAX_ERROR, 0,
                        "WITH TIES cannot be specified without ORDER BY clause");
    }
}

struct select_stmt *select_add_tail(struct parser *p, struct select_stmt *s,
                                    const struct select_tail *tail, const struct with_clause *with)
{
    if (tail != NULL) {
        if (tail->order_by.n > 0) {
            if (s->order_by.n > 0)
                parser_fail(p, SQLSTATE_SYNTAX_ERROR, tail->order_by.items[0].expr->pos,
                            "multiple ORDER BY clauses not allowed");
            s->order_by = tail->order_by;
        }
        for (size_t i = 0; i < tail->locking.n; i++)
            s->locking = locking_add(p, s->locking, tail->locking.items[i]);
        add_limits(p, s, tail);
        for (size_t i = 0; i < s->order_by.n; i++)
            select_grow_expr(p, s, s->order_by.items[i].expr);
        select_grow_expr(p, s, s->limit);
        select_grow_expr(p, s, s->offset);
    }
    if (with != NULL) {
        if (s->with.n > 0)
            parser_fail(p, SQLSTATE_SYNTAX_ERROR, with->pos, "multiple WITH clauses not allowed");
        s->with = *with;
        select_grow(p, s, with_depth(with));
    }
    return s;
}

struct with_clause *with_add(struct parser *p, struct with_clause *w, struct cte c)
{
    if (w == NULL)
        w = arena_zalloc(p->mem, sizeof *w);
    w->items = vec_grow(p, w->items, w->n, sizeof *w->items);
    w->items[w->n++] = c;
    return w;
}

/* ---- FROM ---- */

struct from_item *from_new(struct parser *p, enum from_kind kind, int pos)
{
    struct from_item *f = arena_zalloc(p->mem, sizeof *f);

    f->kind = kind;
    f->pos = pos;
    f->depth = 1;
    return f;
}

void from_grow(struct parser *p, struct from_item *f, int depth)
{
    if (depth < f->depth)
        return;
    f->depth = depth + 1;
    if (f->depth > SQL_NESTING_MAX)
        parser_fail(p, SQLSTATE_STATEMENT_TOO_COMPLEX, f->pos,
                    "query is nested more than %d levels deep", SQL_NESTING_MAX);
}

struct alias *alias_new(struct parser *p, struct ident name, struct ident_list columns)
{
    struct alias *a = arena_zalloc(p->mem, sizeof *a);

    *a = (struct alias){name.name, columns, name.pos, NULL};
    return a;
}

struct from_item *from_alias(struct from_item *f, const struct alias *a)
{
    if (a != NULL)
        f->alias = *a;
    return f;
}

struct from_item *from_subquery(struct parser *p, struct select_stmt *s, bool lateral, int pos)
{
    struct from_item *f = from_new(p, FROM_SUBQUERY, pos);

    f->subquery.select = s;
    f->subquery.lateral = lateral;
    from_grow(p, f, s->depth);
    return f;
}

struct from_item *from_func(struct parser *p, struct from_item *f, struct expr *call,
                            const struct alias *columns)
{
    if (f == NULL)
        f = from_new(p, FROM_FUNC, call->pos);
    f->func.fields = p->kept ? field_list_before(p->text, f->pos, p->mem) : NULL;
    f->func.calls = vec_grow(p, f->func.calls, f->func.n_calls, sizeof *f->func.calls);
    f->func.calls[f->func.n_calls++] =
        (struct from_call){call, columns != NULL ? *columns : (struct alias){0}};
    from_grow(p, f, call->depth);
    return f;
}

struct alias *alias_add_typed(struct parser *p, struct alias *a, struct ident name,
                              const struct type_name *type)
{
    struct type_name *types;

    if (a == NULL) {
        a = arena_zalloc(p->mem, sizeof *a);
        a->pos = name.pos;
    }
    types = vec_grow(p, (void *)(uintptr_t)a->types, a->columns.n, sizeof *types);
    types[a->columns.n] = *type;
    a->types = types;
    a->columns = ident_add(p, a->columns, name);
    return a;
}

struct from_item *from_join(struct parser *p, enum join_kind kind, struct from_item *left,
                            struct from_item *right, int pos)
{
    struct from_item *f = from_new(p, FROM_JOIN, pos);

    f->join.join = kind;
    f->join.left = left;
    f->join.right = right;
    from_grow(p, f, left->depth);
    from_grow(p, f, right->depth);
    return f;
}

/* ---- statements ---- */

struct stmt *stmt_new(struct parser *p, enum stmt_kind kind, void *body)
{
    struct stmt *s = arena_zalloc(p->mem, sizeof *s);

    s->kind = kind;
    s->select = body; /* all bodies but DEALLOCATE's are one pointer of the union */
    return s;
}

/* Only the binder knows how many values ROW(t.*) has, so such a row becomes (SELECT t.*). */
static struct expr *row_with_star_as_query(struct parser *p, struct expr *value)
{
    struct select_stmt *s;
    bool has_star = false;

    for (size_t i = 0; value->kind == EXPR_ROW && i < value->list.n; i++)
        has_star |= value->list.items[i]->kind == EXPR_STAR;
    if (!has_star)
        return value;
    s = select_new(p, SELECT_PLAIN, value->pos);
    for (size_t i = 0; i < value->list.n; i++) {
        struct expr *item = value->list.items[i];

        s->targets = target_add(p, s->targets, (struct target){item, NULL, item->pos});
    }
    return expr_subquery(p, SUBQUERY_SCALAR, select_done(p, s), value->pos);
}

/* (a, b) = (1, 2): plain items where the source is a row as long as the names; else items that share it. */
struct set_list set_row(struct parser *p, struct ident_list columns, struct expr *value, int pos)
{
    struct set_list l = {NULL, 0};
    bool row;

    value = row_with_star_as_query(p, value);
    row = value->kind == EXPR_ROW;
    if (row && value->list.n != columns.n)
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, value->pos,
                    "number of columns does not match number of values");
    else if (!row && columns.n > 1 &&
             !(value->kind == EXPR_SUBQUERY && value->subquery.sub == SUBQUERY_SCALAR))
        parser_fail(p, SQLSTATE_FEATURE_NOT_SUPPORTED, pos,
                    "source for a multiple-column UPDATE item must be a sub-SELECT or ROW() "
                    "expression");
    for (size_t i = 0; i < columns.n; i++) {
        if (row && i < value->list.n)
            l = set_add(p, l,
                        (struct set_item){columns.items[i], value->list.items[i], 0, 1, NULL});
        else
            l = set_add(p, l,
                        (struct set_item){columns.items[i], value, (int)i, (int)columns.n, NULL});
    }
    return l;
}

struct create_table_stmt *table_element(struct parser *p, struct create_table_stmt *t,
                                        const struct table_element *e)
{
    if (t == NULL)
        t = arena_zalloc(p->mem, sizeof *t);
    if (e->column != NULL) {
        t->columns = vec_grow(p, t->columns, t->n_columns, sizeof *t->columns);
        t->columns[t->n_columns++] = *e->column;
    } else if (e->like != NULL) {
        t->likes = vec_grow(p, t->likes, t->n_likes, sizeof *t->likes);
        t->likes[t->n_likes] = *e->like;
        t->likes[t->n_likes++].n_columns = t->n_columns;
    } else {
        t->constraints = vec_grow(p, t->constraints, t->n_constraints, sizeof *t->constraints);
        t->constraints[t->n_constraints++] = *e->constraint;
    }
    return t;
}

struct column_constraint *constraint_new(struct parser *p, enum column_constraint_kind kind,
                                         int pos)
{
    struct column_constraint *c = arena_zalloc(p->mem, sizeof *c);

    c->kind = kind;
    c->pos = pos;
    return c;
}

struct column_def *column_add(struct parser *p, struct column_def *d,
                              const struct column_constraint *c)
{
    d->constraints = vec_grow(p, d->constraints, d->n_constraints, sizeof *d->constraints);
    d->constraints[d->n_constraints++] = *c;
    return d;
}

static void add_attribute(struct parser *p, struct constraint_options *o, const struct token *attr)
{
    o->pos = o->pos != 0 ? o->pos : attr->pos;
    o->no_inherit |= attr->kind == ATTR_NO_INHERIT;
    o->deferrable |= attr->kind == ATTR_DEFERRABLE || attr->kind == ATTR_DEFERRED;
    o->fixed |= attr->kind == ATTR_NOT_DEFERRABLE;
    o->deferred |= attr->kind == ATTR_DEFERRED;
    o->not_valid |= attr->kind == ATTR_NOT_VALID;
    if (o->deferred && o->fixed)
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, attr->pos,
                    "constraint declared INITIALLY DEFERRED must be DEFERRABLE");
}

struct column_def *column_attribute(struct parser *p, struct column_def *d, struct token attr)
{
    static const char *const names[] = {[ATTR_DEFERRABLE] = "DEFERRABLE",
                                        [ATTR_NOT_DEFERRABLE] = "NOT DEFERRABLE",
                                        [ATTR_DEFERRED] = "INITIALLY DEFERRED",
                                        [ATTR_IMMEDIATE] = "INITIALLY IMMEDIATE"};
    struct column_constraint *last =
        d->n_constraints == 0 ? NULL : &d->constraints[d->n_constraints - 1];

    if (last == NULL || (last->kind != COLUMN_REFERENCES && last->kind != COLUMN_UNIQUE &&
                         last->kind != COLUMN_PRIMARY_KEY))
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, attr.pos, "misplaced %s clause", names[attr.kind]);
    else
        add_attribute(p, &last->options, &attr);
    return d;
}

struct table_constraint *constraint_attributes(struct parser *p, struct table_constraint *c,
                                               struct token_list attrs)
{
    for (size_t i = 0; i < attrs.n; i++)
        add_attribute(p, &c->options, &attrs.items[i]);
    if (c->exclusion != NULL)
        c->exclusion->options = c->options;
    return c;
}

bool option_fits(struct parser *p, size_t n_before, int pos)
{
    if (n_before >= OPTIONS_MAX)
        parser_fail(p, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, pos, "a list can have at most %d options",
                    OPTIONS_MAX);
    return n_before < OPTIONS_MAX;
}

struct table_options option_add(struct parser *p, struct table_options l, struct table_option o)
{
    if (!option_fits(p, l.n, o.name.pos))
        return l;
    for (size_t i = 0; i < l.n; i++) {
        if (o.name.name[0] != 0 && strcmp(l.items[i].name.name, o.name.name) == 0)
            parser_fail(p, SQLSTATE_INVALID_PARAMETER_VALUE, o.name.pos,
                        "parameter \"%s\" specified more than once", o.name.name);
    }
    l.items = vec_grow(p, l.items, l.n, sizeof *l.items);
    l.items[l.n++] = o;
    return l;
}

struct alter_action *action_new(struct parser *p, enum alter_kind kind, struct ident name, int pos)
{
    struct alter_action *a = arena_zalloc(p->mem, sizeof *a);

    a->kind = kind;
    a->name = name;
    a->pos = pos;
    return a;
}

struct alter_action *alter_storage(struct parser *p, struct token word, const char *const *words,
                                   int pos)
{
    while (*words != NULL && strcmp(word.str, *words) != 0)
        words++;
    if (*words == NULL)
        parser_syntax_error(p, &word);
    return action_new(p, ALTER_SET_OPTIONS, (struct ident){NULL, 0}, pos);
}

struct alter_action *alter_column_options(struct parser *p, struct ident column,
                                          struct table_options options, int pos)
{
    for (size_t i = 0; i < options.n; i++) {
        const struct ident *name = &options.items[i].name;

        if (strcmp(name->name, "n_distinct") != 0 &&
            strcmp(name->name, "n_distinct_inherited") != 0)
            parser_fail(p, SQLSTATE_INVALID_PARAMETER_VALUE, name->pos,
                        "unrecognized parameter \"%s\"", name->name);
    }
    return action_new(p, ALTER_SET_OPTIONS, column, pos);
}

struct stmt *reindex_all_new(struct parser *p, enum reindex_scope scope, struct ident name, int pos)
{
    struct alter_table_stmt *a =
        alter_add(p, NULL, &(struct alter_action){.kind = ALTER_REINDEX, .name = name, .pos = pos});

    a->table.name = "";
    a->reindexes = scope;
    return stmt_new(p, STMT_ALTER_TABLE, a);
}

struct create_index_stmt *index_add(struct parser *p, struct create_index_stmt *x,
                                    const struct index_column *c)
{
    if (x == NULL)
        x = arena_zalloc(p->mem, sizeof *x);
    x->columns = vec_grow(p, x->columns, x->n_columns, sizeof *x->columns);
    x->columns[x->n_columns++] = *c;
    return x;
}

struct alter_table_stmt *alter_add(struct parser *p, struct alter_table_stmt *a,
                                   const struct alter_action *action)
{
    if (a == NULL)
        a = arena_zalloc(p->mem, sizeof *a);
    a->actions = vec_grow(p, a->actions, a->n_actions, sizeof *a->actions);
    a->actions[a->n_actions++] = *action;
    return a;
}

struct stmt *rename_new(struct parser *p, enum drop_kind kind, struct qual_name name,
                        const char *to, bool if_exists)
{
    struct rename_stmt *s = arena_zalloc(p->mem, sizeof *s);

    *s = (struct rename_stmt){.kind = kind, .if_exists = if_exists, .name = name, .to = to};
    return stmt_new(p, STMT_RENAME, s);
}

struct stmt *owner_new(struct parser *p, enum drop_kind kind, struct token word,
                       struct qual_name name, bool if_exists, struct role_name to)
{
    struct owner_stmt *s = arena_zalloc(p->mem, sizeof *s);

    if (strcmp(word.str, "owner") != 0)
        parser_syntax_error(p, &word);
    *s = (struct owner_stmt){kind, if_exists, name, to};
    return stmt_new(p, STMT_OWNER, s);
}

struct stmt *type_stmt_new(struct parser *p, enum stmt_kind kind, struct qual_name name,
                           struct ident_list labels)
{
    struct type_stmt *s = arena_zalloc(p->mem, sizeof *s);

    *s = (struct type_stmt){.name = name, .labels = labels};
    return stmt_new(p, kind, s);
}

struct stmt *schema_new(struct parser *p, struct ident name, bool if_not_exists)
{
    struct schema_stmt *s = arena_zalloc(p->mem, sizeof *s);

    *s = (struct schema_stmt){.name = name, .if_not_exists = if_not_exists};
    return stmt_new(p, STMT_CREATE_SCHEMA, s);
}

struct stmt *create_as_new(struct parser *p, struct qual_name name, struct ident_list columns,
                           const struct stmt *query)
{
    struct create_as_stmt *s = arena_zalloc(p->mem, sizeof *s);

    *s = (struct create_as_stmt){.name = name, .columns = columns, .query = query};
    return stmt_new(p, STMT_CREATE_TABLE_AS, s);
}

struct stmt *comment_new(struct parser *p, struct token kind, struct ident_list name,
                         const char *text)
{
    static const struct {
        const char *word;
        enum drop_kind kind;
    } kinds[] = {
        {"table", DROP_TABLE},       {"column", DROP_TABLE},  {"index", DROP_INDEX},
        {"sequence", DROP_SEQUENCE}, {"view", DROP_VIEW},     {"schema", DROP_SCHEMA},
        {"type", DROP_TYPE},         {"domain", DROP_DOMAIN}, {"materialized view", DROP_MATVIEW}};
    struct comment_stmt *s = arena_zalloc(p->mem, sizeof *s);
    size_t i = 0;

    while (i < sizeof kinds / sizeof kinds[0] && strcmp(kinds[i].word, kind.str) != 0)
        i++;
    if (i == sizeof kinds / sizeof kinds[0]) {
        parser_fail(p, SQLSTATE_FEATURE_NOT_SUPPORTED, kind.pos,
                    "COMMENT ON this kind of object is not supported");
        i = 0;
    }
    s->kind = kinds[i].kind;
    s->column = strcmp(kind.str, "column") == 0;
    s->text = text;
    if (s->column && name.n == 1)
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, name.items[0].pos, "column name must be qualified");
    else if (s->column)
        s->column_name = name.items[--name.n].name;
    s->name = qual_of(p, name);
    return stmt_new(p, STMT_COMMENT, s);
}

/* ---- session ---- */

struct stmt *txn_new(struct parser *p, enum txn_kind kind, struct txn_modes modes)
{
    struct txn_stmt *t = arena_zalloc(p->mem, sizeof *t);

    t->txn = kind;
    t->modes = modes;
    return stmt_new(p, STMT_TXN, t);
}

struct txn_modes modes_merge(struct parser *p, struct txn_modes a, struct txn_modes b)
{
    if (a.as_of != NULL && b.as_of != NULL)
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, b.as_of->pos,
                    "AS OF SYSTEM TIME specified more than once");
    if (b.isolation != ISOLATION_UNSET)
        a.isolation = b.isolation;
    if (b.access != ACCESS_UNSET)
        a.access = b.access;
    if (b.deferrable != DEFERRABLE_UNSET)
        a.deferrable = b.deferrable;
    if (b.as_of != NULL)
        a.as_of = b.as_of;
    return a;
}

struct stmt *set_new(struct parser *p, enum set_kind kind, const char *name,
                     struct expr_list values)
{
    struct set_stmt *s = arena_zalloc(p->mem, sizeof *s);

    s->set = kind;
    s->scope = SET_SESSION;
    s->name = name;
    s->values = values;
    return stmt_new(p, STMT_SET, s);
}

/* SET x = on: a word is a string. */
struct expr *set_word(struct parser *p, struct token t)
{
    return expr_string(p, t.str, t.pos);
}

struct stmt *show_new(struct parser *p, const char *name, const char *arg)
{
    struct show_stmt *s = arena_zalloc(p->mem, sizeof *s);

    s->name = name;
    s->arg = arg;
    return stmt_new(p, STMT_SHOW, s);
}

struct prepare_stmt *prepare_type(struct parser *p, struct prepare_stmt *s,
                                  const struct type_name *t)
{
    if (s == NULL)
        s = arena_zalloc(p->mem, sizeof *s);
    s->types = vec_grow(p, s->types, s->n_types, sizeof *s->types);
    s->types[s->n_types++] = *t;
    return s;
}

enum table_lock_mode lock_mode_named(struct parser *p, struct token words)
{
    static const char *const names[] = {[LOCK_ACCESS_SHARE] = "access share mode",
                                        [LOCK_ROW_SHARE] = "row share mode",
                                        [LOCK_ROW_EXCLUSIVE] = "row exclusive mode",
                                        [LOCK_SHARE_UPDATE_EXCLUSIVE] =
                                            "share update exclusive mode",
                                        [LOCK_SHARE_TABLE] = "share mode",
                                        [LOCK_SHARE_ROW_EXCLUSIVE] = "share row exclusive mode",
                                        [LOCK_EXCLUSIVE_TABLE] = "exclusive mode",
                                        [LOCK_ACCESS_EXCLUSIVE] = "access exclusive mode"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(words.str, names[i]) == 0)
            return (enum table_lock_mode)i;
    }
    parser_fail(p, SQLSTATE_SYNTAX_ERROR, words.pos, "unrecognized lock mode \"%s\"", words.str);
    return LOCK_ACCESS_EXCLUSIVE;
}

struct stmt *maintenance_new(struct parser *p, enum stmt_kind kind, struct qual_name_list tables)
{
    struct maintenance_stmt *m = arena_zalloc(p->mem, sizeof *m);

    m->tables = tables;
    return stmt_new(p, kind, m);
}

struct analyzed_list analyzed_add(struct parser *p, struct analyzed_list l, struct qual_name table,
                                  struct ident_list columns)
{
    l.items = vec_grow(p, l.items, l.n, sizeof *l.items);
    l.items[l.n++] = (struct analyzed){table, columns};
    return l;
}

struct stmt *analyze_new(struct parser *p, enum stmt_kind kind, struct analyzed_list tables)
{
    struct stmt *s = maintenance_new(p, kind, (struct qual_name_list){NULL, 0});

    s->maintenance->analyzed = tables;
    return s;
}
