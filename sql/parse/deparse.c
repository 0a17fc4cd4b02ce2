#include "sql/parse/deparse.h"

#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/text.h"
#include "sql/parse/ast_sample.h"
#include "sql/parse/keyword.h"
#include "sql/types/interval.h"
#include "sql/types/numeric.h"

/* Operators are put in parentheses of their own throughout: nothing depends on precedence. */

static void put(struct buf *out, const char *s)
{
    buf_put(out, s, strlen(s));
}

static void put_expr(struct buf *out, const struct expr *e);
static void put_select(struct buf *out, const struct select_stmt *s);

void deparse_ident(struct buf *out, const char *name)
{
    if (!keyword_needs_quotes(name)) {
        put(out, name);
        return;
    }
    put(out, "\"");
    for (const char *p = name; *p != '\0'; p++) {
        if (*p == '"')
            put(out, "\"");
        buf_put_u8(out, (uint8_t)*p);
    }
    put(out, "\"");
}

static bool is_number(enum sql_type t)
{
    return type_info(t)->category == 'N' && t != TYPE_FLOAT4 && t != TYPE_FLOAT8;
}

void deparse_literal(struct buf *out, const struct datum *v)
{
    struct arena mem;
    struct bytes text;

    if (v->null) {
        put(out, "NULL");
        return;
    }
    if (v->type == TYPE_BOOL) {
        put(out, v->b ? "true" : "false");
        return;
    }
    arena_init(&mem, 0);
    text = datum_text(v, &mem);
    put(out, v->type == TYPE_BIT ? "B" : "");
    if (is_number(v->type) && text.len > 0 && text.ptr[text.len - 1] <= '9') {
        buf_put(out, text.ptr, text.len);
        if (v->type == TYPE_NUMERIC && numeric_scale(v->n) == 0)
            put(out, "."); /* or it would be read as an integer */
    } else {
        if (memchr(text.ptr == NULL ? (const uint8_t *)"" : text.ptr, '\\', text.len) != NULL)
            put(out, "E");
        put(out, "'");
        for (size_t i = 0; i < text.len; i++) {
            if (text.ptr[i] == '\'' || text.ptr[i] == '\\')
                buf_put_u8(out, text.ptr[i]);
            buf_put_u8(out, text.ptr[i]);
        }
        put(out, "'");
    }
    arena_fini(&mem);
}

static void put_qual_name(struct buf *out, const struct qual_name *n)
{
    if (n->schema != NULL) {
        deparse_ident(out, n->schema);
        put(out, ".");
    }
    deparse_ident(out, n->name);
}

static void put_list(struct buf *out, const struct expr_list *l, const char *between)
{
    for (size_t i = 0; i < l->n; i++) {
        if (i > 0)
            put(out, between);
        put_expr(out, l->items[i]);
    }
}

static void put_paren_list(struct buf *out, const char *word, const struct expr_list *l)
{
    put(out, word);
    put(out, "(");
    put_list(out, l, ", ");
    put(out, ")");
}

static void put_idents(struct buf *out, const struct ident_list *l)
{
    put(out, "(");
    for (size_t i = 0; i < l->n; i++) {
        if (i > 0)
            put(out, ", ");
        deparse_ident(out, l->items[i].name);
    }
    put(out, ")");
}

/* "interval year to month", and types that are words of the grammar. False if it is none of these. */
static bool put_time_type(struct buf *out, const struct type_name *t)
{
    const struct expr_list *mods = &t->mods;
    bool interval = strcmp(t->name, "interval") == 0;

    if (t->schema != NULL ||
        (!interval && strcmp(t->name, "time") != 0 && strcmp(t->name, "timestamp") != 0))
        return false;
    put(out, t->name);
    if (interval && mods->n == 2) {
        put(out, interval_fields_text((int)mods->items[0]->konst.value.i));
        if (mods->items[1]->konst.value.i != INTERVAL_ALL_DIGITS)
            put_paren_list(out, "", &(struct expr_list){&mods->items[1], 1});
    } else if (mods->n > 0) {
        put_paren_list(out, "", mods);
    }
    return true;
}

static void put_type(struct buf *out, const struct type_name *t)
{
    if (put_time_type(out, t)) {
        for (int i = 0; i < t->array_dims; i++)
            put(out, "[]");
        return;
    }
    if (t->schema != NULL) {
        deparse_ident(out, t->schema);
        put(out, ".");
    }
    deparse_ident(out, t->name);
    if (t->mods.n > 0)
        put_paren_list(out, "", &t->mods);
    for (int i = 0; i < t->array_dims; i++)
        put(out, "[]");
}

/* A clause begins: a blank, unless it is the first one in its parentheses. */
static void put_word(struct buf *out, const char *word)
{
    put(out, out->len > 0 && out->ptr[out->len - 1] == '(' ? "" : " ");
    put(out, word);
}

static void put_sort(struct buf *out, const struct sort_list *l)
{
    put_word(out, "ORDER BY ");
    for (size_t i = 0; i < l->n; i++) {
        const struct sort_item *s = &l->items[i];

        if (i > 0)
            put(out, ", ");
        put_expr(out, s->expr);
        /* PostgreSQL looks an operator up on the search path, so DESC stands for USING >. */
        if (s->using_op != NULL && strcmp(s->using_op, "<") != 0 && strcmp(s->using_op, ">") != 0) {
            put(out, " USING ");
            put(out, s->using_op);
        } else if (s->using_op != NULL ? s->using_op[0] == '>' : s->desc)
            put(out, " DESC");
        if (s->nulls != NULLS_DEFAULT)
            put(out, s->nulls == NULLS_FIRST ? " NULLS FIRST" : " NULLS LAST");
    }
}

static void put_column(struct buf *out, const struct expr_column *c)
{
    for (int i = 0; i < c->n_names; i++) {
        if (i > 0)
            put(out, ".");
        deparse_ident(out, c->names[i]);
    }
}

static void put_op(struct buf *out, const struct expr_op *o)
{
    put(out, "(");
    if (o->left != NULL) {
        put_expr(out, o->left);
        put(out, " ");
    }
    if (o->schema != NULL) {
        put(out, "OPERATOR(");
        deparse_ident(out, o->schema);
        put(out, ".");
        put(out, o->name);
        put(out, ") ");
    } else {
        put(out, o->name);
        put(out, " ");
    }
    put_expr(out, o->right);
    put(out, ")");
}

static void put_joined(struct buf *out, const struct expr_list *l, const char *between)
{
    put(out, "(");
    put_list(out, l, between);
    put(out, ")");
}

static void put_test(struct buf *out, const struct expr *e)
{
    static const char *const words[] = {
        [TEST_NULL] = "NULL",
        [TEST_TRUE] = "TRUE",
        [TEST_FALSE] = "FALSE",
        [TEST_UNKNOWN] = "UNKNOWN",
    };

    put(out, "(");
    put_expr(out, e->test.arg);
    put(out, e->test.negated ? " IS NOT " : " IS ");
    put(out, words[e->test.test]);
    put(out, ")");
}

static void put_between(struct buf *out, const struct expr *e)
{
    put(out, "(");
    put_expr(out, e->between.arg);
    put(out, e->between.negated ? " NOT BETWEEN " : " BETWEEN ");
    put(out, e->between.symmetric ? "SYMMETRIC " : "");
    put_expr(out, e->between.low);
    put(out, " AND ");
    put_expr(out, e->between.high);
    put(out, ")");
}

static void put_like(struct buf *out, const struct expr *e)
{
    static const char *const words[] = {
        [LIKE_LIKE] = " LIKE ", [LIKE_ILIKE] = " ILIKE ", [LIKE_SIMILAR] = " SIMILAR TO "};

    put(out, "(");
    put_expr(out, e->like.arg);
    put(out, e->like.negated ? " NOT" : "");
    put(out, words[e->like.like]);
    put_expr(out, e->like.pattern);
    if (e->like.escape != NULL) {
        put(out, " ESCAPE ");
        put_expr(out, e->like.escape);
    }
    put(out, ")");
}

static void put_subquery(struct buf *out, const struct expr *e)
{
    put(out, "(");
    if (e->subquery.left != NULL)
        put_expr(out, e->subquery.left);
    switch (e->subquery.sub) {
    case SUBQUERY_SCALAR:
        break;
    case SUBQUERY_EXISTS:
        put(out, "EXISTS ");
        break;
    case SUBQUERY_IN:
        put(out, e->subquery.negated ? " NOT IN " : " IN ");
        break;
    case SUBQUERY_ANY:
    case SUBQUERY_ALL:
        put(out, " ");
        put(out, e->subquery.op);
        put(out, e->subquery.sub == SUBQUERY_ANY ? " ANY " : " ALL ");
        break;
    case SUBQUERY_ARRAY:
        put(out, "ARRAY");
        break;
    }
    put(out, "(");
    put_select(out, e->subquery.select);
    put(out, "))");
}

static void put_case(struct buf *out, const struct expr *e)
{
    put(out, "CASE");
    if (e->kase.arg != NULL) {
        put(out, " ");
        put_expr(out, e->kase.arg);
    }
    for (size_t i = 0; i < e->kase.n_whens; i++) {
        put(out, " WHEN ");
        put_expr(out, e->kase.whens[i].when);
        put(out, " THEN ");
        put_expr(out, e->kase.whens[i].then);
    }
    if (e->kase.otherwise != NULL) {
        put(out, " ELSE ");
        put_expr(out, e->kase.otherwise);
    }
    put(out, " END");
}

static void put_frame_bound(struct buf *out, const struct frame_bound *b)
{
    static const char *const words[] = {[EDGE_FIRST] = "UNBOUNDED PRECEDING",
                                        [EDGE_PRECEDING] = " PRECEDING",
                                        [EDGE_CURRENT] = "CURRENT ROW",
                                        [EDGE_FOLLOWING] = " FOLLOWING",
                                        [EDGE_LAST] = "UNBOUNDED FOLLOWING"};

    if (b->offset != NULL)
        put_expr(out, b->offset);
    put(out, words[b->edge]);
}

static void put_frame(struct buf *out, const struct frame_clause *f)
{
    static const char *const modes[] = {
        [FRAME_RANGE] = "RANGE ", [FRAME_ROWS] = "ROWS ", [FRAME_GROUPS] = "GROUPS "};
    static const char *const exclusions[] = {[EXCLUDE_NOTHING] = "",
                                             [EXCLUDE_CURRENT] = " EXCLUDE CURRENT ROW",
                                             [EXCLUDE_GROUP] = " EXCLUDE GROUP",
                                             [EXCLUDE_TIES] = " EXCLUDE TIES"};

    put_word(out, modes[f->mode]);
    put(out, "BETWEEN ");
    put_frame_bound(out, &f->start);
    put(out, " AND ");
    put_frame_bound(out, &f->end);
    put(out, exclusions[f->exclude]);
}

static void put_window_def(struct buf *out, const struct window_def *w)
{
    put(out, "(");
    if (w->name != NULL)
        deparse_ident(out, w->name);
    if (w->partition_by.n > 0) {
        put_word(out, "PARTITION BY ");
        put_list(out, &w->partition_by, ", ");
    }
    if (w->order_by.n > 0)
        put_sort(out, &w->order_by);
    if (w->frame != NULL)
        put_frame(out, w->frame);
    put(out, ")");
}

static void put_window(struct buf *out, const struct window_def *w)
{
    put(out, " OVER ");
    if (w->name != NULL && !w->copies)
        deparse_ident(out, w->name);
    else
        put_window_def(out, w);
}

/* Words between the arguments; `order` names the arguments by their places, blank where there is none. */
struct worded {
    const char *name, *open, *between[2];
    uint8_t order[3];
    size_t n;
};

static const struct worded *worded_call(const struct expr_func *f)
{
    static const struct worded calls[] = {
        {"position", "position(", {" IN "}, {1, 0}, 2},
        {"extract", "extract(", {" FROM "}, {0, 1}, 2},
        {"substring", "substring(", {" FROM "}, {0, 1}, 2},
        {"substring", "substring(", {" FROM ", " FOR "}, {0, 1, 2}, 3},
        {"btrim", "trim(BOTH FROM ", {NULL}, {0}, 1},
        {"btrim", "trim(BOTH ", {" FROM "}, {1, 0}, 2},
        {"ltrim", "trim(LEADING FROM ", {NULL}, {0}, 1},
        {"ltrim", "trim(LEADING ", {" FROM "}, {1, 0}, 2},
        {"rtrim", "trim(TRAILING FROM ", {NULL}, {0}, 1},
        {"rtrim", "trim(TRAILING ", {" FROM "}, {1, 0}, 2},
    };

    for (size_t i = 0; f->form == FUNC_SQL && i < sizeof calls / sizeof calls[0]; i++)
        if (calls[i].n == f->args.n && strcmp(calls[i].name, f->name) == 0)
            return &calls[i];
    return NULL;
}

/* False: the call is written like any other. */
static bool put_worded(struct buf *out, const struct expr_func *f)
{
    const struct worded *w = worded_call(f);

    if (f->form == FUNC_WORD && f->args.n == 0) {
        put(out, f->name); /* CURRENT_USER: a word, without parentheses and quotes */
        return true;
    }
    if (w == NULL)
        return false;
    put(out, w->open);
    for (size_t i = 0; i < w->n; i++) {
        put(out, i > 0 ? w->between[i - 1] : "");
        put_expr(out, f->args.items[w->order[i]]);
    }
    put(out, ")");
    return true;
}

/* name => value is no expression, and takes no parentheses. */
static void put_arg(struct buf *out, const struct expr *e)
{
    if (e->kind == EXPR_OP && e->op.left != NULL && strcmp(e->op.name, "=>") == 0) {
        put_expr(out, e->op.left);
        put(out, " => ");
        e = e->op.right;
    }
    put_expr(out, e);
}

static void put_args(struct buf *out, const struct expr_func *f)
{
    put(out, "(");
    put(out, f->distinct ? "DISTINCT " : "");
    put(out, f->star ? "*" : "");
    for (size_t i = 0; i < f->args.n; i++) {
        put(out, i > 0 ? ", " : "");
        put(out, f->variadic && i + 1 == f->args.n ? "VARIADIC " : "");
        put_arg(out, f->args.items[i]);
    }
    if (f->order_by.n > 0 && !f->within_group)
        put_sort(out, &f->order_by);
    put(out, ")");
}

static void put_func(struct buf *out, const struct expr_func *f)
{
    if (f->schema != NULL) {
        deparse_ident(out, f->schema);
        put(out, ".");
    }
    if (put_worded(out, f))
        return;
    if (f->form == FUNC_WORD || strcmp(f->name, EXPR_GROUPING_SETS) == 0 ||
        (f->schema == NULL && strcmp(f->name, "grouping") == 0))
        put(out, f->name);
    else
        deparse_ident(out, f->name);
    put_args(out, f);
    if (f->within_group) {
        put(out, " WITHIN GROUP (");
        put_sort(out, &f->order_by);
        put(out, ")");
    }
    if (f->filter != NULL) {
        put(out, " FILTER (WHERE ");
        put_expr(out, f->filter);
        put(out, ")");
    }
    if (f->over != NULL)
        put_window(out, f->over);
}

/* a[1][2] names an item of a, (a[1])[2] one of a[1]. */
static void put_brackets(struct buf *out, const struct expr *e)
{
    put(out, "[");
    if (e->subscript.low != NULL)
        put_expr(out, e->subscript.low);
    if (e->subscript.slice)
        put(out, ":");
    if (e->subscript.high != NULL)
        put_expr(out, e->subscript.high);
    put(out, "]");
}

static void put_subscript(struct buf *out, const struct expr *e)
{
    const struct expr *of = e->subscript.arg;
    bool bare = of->kind == EXPR_COLUMN || (of->kind == EXPR_SUBSCRIPT && !of->in_parens);

    put(out, bare ? "" : "(");
    put_expr(out, of);
    put(out, bare ? "" : ")");
    put_brackets(out, e);
}

/* The target of an assignment has no parentheses. */
static void put_part(struct buf *out, const struct expr *e)
{
    if (e->kind == EXPR_FIELD) {
        put_part(out, e->field.arg);
        put(out, ".");
        deparse_ident(out, e->field.name);
    } else if (e->kind == EXPR_SUBSCRIPT) {
        put_part(out, e->subscript.arg);
        put_brackets(out, e);
    } else {
        put_expr(out, e);
    }
}

static void put_number(struct buf *out, const char *fmt, int n)
{
    char text[16];

    (void)snprintf(text, sizeof text, "%d", n); /* fits */
    put(out, fmt);
    put(out, text);
}

static void put_in(struct buf *out, const struct expr *e)
{
    put(out, "(");
    put_expr(out, e->in.arg);
    put_paren_list(out, e->in.negated ? " NOT IN " : " IN ", &e->in.list);
    put(out, ")");
}

/* 'x'::t, and CAST(x AS t) where x is more than a literal. */
static void put_cast(struct buf *out, const struct expr *e)
{
    bool literal = e->cast.arg->kind == EXPR_CONST && e->cast.arg->konst.value.type == TYPE_UNKNOWN;

    put(out, literal ? "" : "CAST(");
    put_expr(out, e->cast.arg);
    put(out, literal ? "::" : " AS ");
    put_type(out, &e->cast.type);
    put(out, literal ? "" : ")");
}

static void put_expr(struct buf *out, const struct expr *e)
{
    switch (e->kind) {
    case EXPR_CONST:
        deparse_literal(out, &e->konst.value);
        break;
    case EXPR_PARAM:
        put_number(out, "$", e->param);
        break;
    case EXPR_COLUMN:
        put_column(out, &e->column);
        break;
    case EXPR_STAR:
        put_column(out, &e->column);
        put(out, e->column.n_names > 0 ? ".*" : "*");
        break;
    case EXPR_OP:
        put_op(out, &e->op);
        break;
    case EXPR_AND:
        put_joined(out, &e->list, " AND ");
        break;
    case EXPR_OR:
        put_joined(out, &e->list, " OR ");
        break;
    case EXPR_NOT:
        put(out, "(NOT ");
        put_expr(out, e->unary);
        put(out, ")");
        break;
    case EXPR_TEST:
        put_test(out, e);
        break;
    case EXPR_DISTINCT:
        put(out, "(");
        put_expr(out, e->binary.left);
        put(out, e->binary.negated ? " IS NOT DISTINCT FROM " : " IS DISTINCT FROM ");
        put_expr(out, e->binary.right);
        put(out, ")");
        break;
    case EXPR_BETWEEN:
        put_between(out, e);
        break;
    case EXPR_IN:
        put_in(out, e);
        break;
    case EXPR_LIKE:
        put_like(out, e);
        break;
    case EXPR_SUBQUERY:
        put_subquery(out, e);
        break;
    case EXPR_ANY_ARRAY:
        put(out, "(");
        put_expr(out, e->any_array.left);
        put(out, " ");
        put(out, e->any_array.op);
        put(out, e->any_array.all ? " ALL (" : " ANY (");
        put_expr(out, e->any_array.array);
        put(out, "))");
        break;
    case EXPR_CASE:
        put_case(out, e);
        break;
    case EXPR_CAST:
        put_cast(out, e);
        break;
    case EXPR_FUNC:
        put_func(out, &e->func);
        break;
    case EXPR_COALESCE:
        put_paren_list(out, "COALESCE", &e->list);
        break;
    case EXPR_NULLIF:
        put_paren_list(out, "NULLIF", &e->list);
        break;
    case EXPR_GREATEST:
        put_paren_list(out, "GREATEST", &e->list);
        break;
    case EXPR_LEAST:
        put_paren_list(out, "LEAST", &e->list);
        break;
    case EXPR_ROW:
        put_paren_list(out, "ROW", &e->list);
        break;
    case EXPR_ARRAY:
        put(out, "ARRAY[");
        put_list(out, &e->list, ", ");
        put(out, "]");
        break;
    case EXPR_SUBSCRIPT:
        put_subscript(out, e);
        break;
    case EXPR_FIELD:
        put(out, "(");
        put_expr(out, e->field.arg);
        put(out, ").");
        if (e->field.name == NULL)
            put(out, "*");
        else
            deparse_ident(out, e->field.name);
        break;
    case EXPR_COLLATE:
        put(out, "(");
        put_expr(out, e->collate.arg);
        put(out, " COLLATE ");
        put_qual_name(out, &e->collate.collation);
        put(out, ")");
        break;
    case EXPR_DEFAULT:
        put(out, "DEFAULT");
        break;
    }
}

/* Queries. */

enum { NAME_OF_RENAMED = 3 }; /* the strength of a name that a renamed function used to have */
static const char *figure_name(const struct expr *e, int *out_strength);

/* Returns the name that a call of a renamed function must keep by an alias, or NULL. */
static const char *former_name(const struct expr *e)
{
    int strength;
    const char *name = figure_name(e, &strength);

    return strength == NAME_OF_RENAMED ? name : NULL;
}

static void put_targets(struct buf *out, const struct target_list *l)
{
    for (size_t i = 0; i < l->n; i++) {
        const struct target *t = &l->items[i];
        const char *alias = t->alias != NULL ? t->alias : former_name(t->expr);

        if (i > 0)
            put(out, ", ");
        put_expr(out, t->expr);
        if (alias != NULL) {
            put(out, " AS ");
            deparse_ident(out, alias);
        }
    }
}

static void put_alias(struct buf *out, const struct alias *a)
{
    if (a->name == NULL && a->types == NULL)
        return;
    put(out, " AS ");
    if (a->name != NULL)
        deparse_ident(out, a->name);
    if (a->types == NULL && a->columns.n > 0)
        put_idents(out, &a->columns);
    for (size_t i = 0; a->types != NULL && i < a->columns.n; i++) {
        put(out, i == 0 ? "(" : ", ");
        deparse_ident(out, a->columns.items[i].name);
        put(out, " ");
        put_type(out, &a->types[i]);
        put(out, i + 1 == a->columns.n ? ")" : "");
    }
}

static void put_calls(struct buf *out, const struct from_item *f)
{
    put(out, f->func.lateral ? "LATERAL " : "");
    put(out, f->func.rows_from ? "ROWS FROM (" : "");
    for (size_t i = 0; i < f->func.n_calls; i++) {
        put(out, i > 0 ? ", " : "");
        put_expr(out, f->func.calls[i].call);
        put_alias(out, &f->func.calls[i].columns);
    }
    put(out, f->func.rows_from ? ")" : "");
    put(out, f->func.ordinality ? " WITH ORDINALITY" : "");
}

static void put_from_item(struct buf *out, const struct from_item *f);

static void put_join(struct buf *out, const struct from_item *f)
{
    static const char *const words[] = {
        [JOIN_INNER] = " JOIN ",     [JOIN_LEFT] = " LEFT JOIN ",   [JOIN_RIGHT] = " RIGHT JOIN ",
        [JOIN_FULL] = " FULL JOIN ", [JOIN_CROSS] = " CROSS JOIN ",
    };

    put(out, "(");
    put_from_item(out, f->join.left);
    put(out, f->join.natural ? " NATURAL" : "");
    put(out, words[f->join.join]);
    put_from_item(out, f->join.right);
    if (f->join.on != NULL) {
        put(out, " ON ");
        put_expr(out, f->join.on);
    }
    if (f->join.using.n > 0) {
        put(out, " USING ");
        put_idents(out, &f->join.using);
    }
    put_alias(out, &(struct alias){.name = f->join.using_alias});
    put(out, ")");
}

static void put_sample(struct buf *out, const struct table_sample *s)
{
    if (s == NULL)
        return;
    put(out, " TABLESAMPLE ");
    deparse_ident(out, s->method.name);
    for (size_t i = 0; i < s->args.n; i++) {
        put(out, i == 0 ? " (" : ", ");
        put_expr(out, s->args.items[i]);
    }
    put(out, s->seed != NULL ? ") REPEATABLE (" : "");
    if (s->seed != NULL)
        put_expr(out, s->seed);
    put(out, ")");
}

static void put_from_item(struct buf *out, const struct from_item *f)
{
    struct alias alias = f->alias;

    switch (f->kind) {
    case FROM_TABLE:
        put(out, f->table.only ? "ONLY " : "");
        put_qual_name(out, &f->table.name);
        break;
    case FROM_SUBQUERY:
        put(out, f->subquery.lateral ? "LATERAL (" : "(");
        put_select(out, f->subquery.select);
        put(out, ")");
        break;
    case FROM_FUNC:
        put_calls(out, f);
        break;
    case FROM_JOIN:
        put_join(out, f);
        break;
    }
    if (f->kind == FROM_FUNC && alias.name == NULL)
        alias.name = former_name(f->func.calls[0].call);
    put_alias(out, &alias);
    put_sample(out, f->kind == FROM_TABLE ? f->table.sample : NULL);
}

static void put_from(struct buf *out, const char *word, const struct from_list *l)
{
    for (size_t i = 0; i < l->n; i++) {
        put(out, i == 0 ? word : ", ");
        put_from_item(out, l->items[i]);
    }
}

static void put_clause(struct buf *out, const char *word, const struct expr *e)
{
    if (e == NULL)
        return;
    put(out, word);
    put_expr(out, e);
}

static bool is_sets_call(const struct expr *e)
{
    return e->kind == EXPR_FUNC && e->func.schema == NULL &&
           (strcmp(e->func.name, EXPR_GROUPING_SETS) == 0 || strcmp(e->func.name, "rollup") == 0 ||
            strcmp(e->func.name, "cube") == 0);
}

/* Here (a, b) is a set of keys, and ROW(a, b) is one key. */
static void put_group_items(struct buf *out, const struct expr_list *items)
{
    for (size_t i = 0; i < items->n; i++) {
        const struct expr *e = items->items[i];

        put(out, i > 0 ? ", " : "");
        if (e->bare_row) {
            put(out, "(");
            put_group_items(out, &e->list);
            put(out, ")");
        } else if (is_sets_call(e)) {
            put(out, e->func.name);
            put(out, "(");
            put_group_items(out, &e->func.args);
            put(out, ")");
        } else {
            put_expr(out, e);
        }
    }
}

static void put_plain(struct buf *out, const struct select_stmt *s)
{
    put(out, "SELECT ");
    if (s->distinct == DISTINCT_YES)
        put(out, "DISTINCT ");
    if (s->distinct == DISTINCT_ON) {
        put_paren_list(out, "DISTINCT ON ", &s->distinct_on);
        put(out, " ");
    }
    put_targets(out, &s->targets);
    if (s->into != NULL) {
        put(out, " INTO ");
        put_qual_name(out, s->into);
    }
    put_from(out, " FROM ", &s->from);
    put_clause(out, " AS OF SYSTEM TIME ", s->as_of);
    put_clause(out, " WHERE ", s->where);
    if (s->group_by.n > 0) {
        put(out, s->group_distinct ? " GROUP BY DISTINCT " : " GROUP BY ");
        put_group_items(out, &s->group_by);
    }
    put_clause(out, " HAVING ", s->having);
    for (size_t i = 0; i < s->n_windows; i++) {
        put(out, i == 0 ? " WINDOW " : ", ");
        deparse_ident(out, s->windows[i].name.name);
        put(out, " AS ");
        put_window_def(out, s->windows[i].def);
    }
}

static void put_values(struct buf *out, const struct select_stmt *s)
{
    put(out, "VALUES ");
    for (size_t i = 0; i < s->n_rows; i++)
        put_paren_list(out, i > 0 ? ", " : "", &s->rows[i]);
}

static void put_branch(struct buf *out, const struct select_stmt *s)
{
    put(out, s->regrouped ? "" : "(");
    put_select(out, s);
    put(out, s->regrouped ? "" : ")");
}

static void put_setop(struct buf *out, const struct select_stmt *s)
{
    static const char *const words[] = {
        [SETOP_UNION] = " UNION ", [SETOP_INTERSECT] = " INTERSECT ", [SETOP_EXCEPT] = " EXCEPT "};

    put_branch(out, s->left);
    put(out, words[s->setop]);
    put(out, s->setop_all ? "ALL " : "");
    put_branch(out, s->right);
}

static void put_locking(struct buf *out, const struct locking *l)
{
    static const char *const words[] = {
        [LOCK_KEY_SHARE] = " FOR KEY SHARE",
        [LOCK_SHARE] = " FOR SHARE",
        [LOCK_NO_KEY_UPDATE] = " FOR NO KEY UPDATE",
        [LOCK_UPDATE] = " FOR UPDATE",
    };

    put(out, words[l->strength]);
    for (size_t i = 0; i < l->of.n; i++) {
        put(out, i == 0 ? " OF " : ", ");
        put_qual_name(out, &l->of.items[i]);
    }
    if (l->wait != LOCK_BLOCK)
        put(out, l->wait == LOCK_NOWAIT ? " NOWAIT" : " SKIP LOCKED");
}

static void put_names_set(struct buf *out, const struct ident_list *names, const char *set)
{
    for (size_t i = 0; i < names->n; i++) {
        put(out, i > 0 ? ", " : "");
        deparse_ident(out, names->items[i].name);
    }
    put(out, " SET ");
    deparse_ident(out, set);
    put(out, " ");
}

/* Where the grammar takes a literal alone, one with a type is written as type 'text'. */
static void put_literal(struct buf *out, const struct expr *e)
{
    if (e->kind == EXPR_CAST) {
        put_type(out, &e->cast.type);
        put(out, " ");
        e = e->cast.arg;
    }
    put_expr(out, e);
}

static void put_cycle(struct buf *out, const struct cte_cycle *c)
{
    put(out, "CYCLE ");
    put_names_set(out, &c->columns, c->mark.name);
    put(out, "TO ");
    put_literal(out, c->found);
    put(out, " DEFAULT ");
    put_literal(out, c->otherwise);
    put(out, " USING ");
    deparse_ident(out, c->path.name);
    put(out, " ");
}

static void put_with(struct buf *out, const struct with_clause *w)
{
    struct arena mem;

    if (w->n == 0)
        return;
    arena_init(&mem, 0);
    put(out, w->recursive ? "WITH RECURSIVE " : "WITH ");
    for (size_t i = 0; i < w->n; i++) {
        const struct cte *c = &w->items[i];

        put(out, i > 0 ? ", " : "");
        deparse_ident(out, c->name.name);
        if (c->columns.n > 0)
            put_idents(out, &c->columns);
        put(out, " AS ");
        if (c->materialized != CTE_DEFAULT)
            put(out, c->materialized == CTE_MATERIALIZED ? "MATERIALIZED " : "NOT MATERIALIZED ");
        put(out, "(");
        put(out, deparse_stmt(c->stmt, &mem));
        put(out, ") ");
        if (c->search != NULL) {
            put(out, c->search->breadth ? "SEARCH BREADTH FIRST BY " : "SEARCH DEPTH FIRST BY ");
            put_names_set(out, &c->search->columns, c->search->sequence.name);
        }
        if (c->cycle != NULL)
            put_cycle(out, c->cycle);
    }
    arena_fini(&mem);
}

static void put_select(struct buf *out, const struct select_stmt *s)
{
    put_with(out, &s->with);
    switch (s->kind) {
    case SELECT_PLAIN:
        put_plain(out, s);
        break;
    case SELECT_VALUES:
        put_values(out, s);
        break;
    case SELECT_SETOP:
        put_setop(out, s);
        break;
    }
    if (s->order_by.n > 0)
        put_sort(out, &s->order_by);
    if (s->with_ties) {
        put_clause(out, " OFFSET ", s->offset);
        put_clause(out, " FETCH FIRST ", s->limit);
        put(out, " ROWS WITH TIES");
    } else {
        put_clause(out, " LIMIT ", s->limit);
        put_clause(out, " OFFSET ", s->offset);
    }
    for (size_t i = 0; i < s->locking.n; i++)
        put_locking(out, &s->locking.items[i]);
}

/* Data. */

static void put_set_list(struct buf *out, const struct set_list *l)
{
    for (size_t i = 0; i < l->n; i += (size_t)l->items[i].row_width) {
        const struct set_item *item = &l->items[i];

        put(out, i > 0 ? ", " : "");
        if (item->part != NULL) {
            put_part(out, item->part);
        } else if (item->row_width == 1) {
            deparse_ident(out, item->column.name);
        } else {
            put(out, "(");
            for (int k = 0; k < item->row_width; k++) {
                put(out, k > 0 ? ", " : "");
                deparse_ident(out, l->items[i + (size_t)k].column.name);
            }
            put(out, ")");
        }
        put(out, " = ");
        put_expr(out, item->value);
    }
}

static void put_returning(struct buf *out, const struct target_list *l)
{
    if (l->n == 0)
        return;
    put(out, " RETURNING ");
    put_targets(out, l);
}

static void put_aliased(struct buf *out, const struct qual_name *table, const char *alias)
{
    put_qual_name(out, table);
    if (alias != NULL) {
        put(out, " AS ");
        deparse_ident(out, alias);
    }
}

static void put_conflict(struct buf *out, const struct on_conflict *c)
{
    if (c->action == CONFLICT_NONE)
        return;
    put(out, " ON CONFLICT");
    if (c->constraint != NULL) {
        put(out, " ON CONSTRAINT ");
        deparse_ident(out, c->constraint);
    }
    if (c->target.n > 0)
        put_paren_list(out, " ", &c->target);
    put_clause(out, " WHERE ", c->target_where);
    if (c->action == CONFLICT_NOTHING) {
        put(out, " DO NOTHING");
        return;
    }
    put(out, " DO UPDATE SET ");
    put_set_list(out, &c->set);
    put_clause(out, " WHERE ", c->where);
}

static void put_inserted(struct buf *out, const struct insert_stmt *s)
{
    if (s->overriding != OVERRIDING_NONE)
        put(out, s->overriding == OVERRIDING_USER ? "OVERRIDING USER VALUE "
                                                  : "OVERRIDING SYSTEM VALUE ");
    if (s->source == NULL)
        put(out, "DEFAULT VALUES");
    else
        put_select(out, s->source);
}

static void put_insert(struct buf *out, const struct insert_stmt *s)
{
    put_with(out, &s->with);
    put(out, "INSERT INTO ");
    put_aliased(out, &s->table, s->alias);
    for (size_t i = 0; i < s->columns.n; i++) {
        put(out, i == 0 ? " (" : ", ");
        if (s->parts != NULL && s->parts[i] != NULL)
            put_part(out, s->parts[i]);
        else
            deparse_ident(out, s->columns.items[i].name);
    }
    put(out, s->columns.n > 0 ? ") " : " ");
    put_inserted(out, s);
    put_conflict(out, &s->conflict);
    put_returning(out, &s->returning);
}

static void put_dml_where(struct buf *out, const struct expr *where, const char *cursor)
{
    put_clause(out, " WHERE ", where);
    if (cursor == NULL)
        return;
    put(out, " WHERE CURRENT OF ");
    deparse_ident(out, cursor);
}

static void put_update(struct buf *out, const struct update_stmt *s)
{
    put_with(out, &s->with);
    put(out, "UPDATE ");
    put_aliased(out, &s->table, s->alias);
    put(out, " SET ");
    put_set_list(out, &s->set);
    put_from(out, " FROM ", &s->from);
    put_dml_where(out, s->where, s->cursor);
    put_returning(out, &s->returning);
}

static void put_delete(struct buf *out, const struct delete_stmt *s)
{
    put_with(out, &s->with);
    put(out, "DELETE FROM ");
    put_aliased(out, &s->table, s->alias);
    put_from(out, " USING ", &s->using);
    put_dml_where(out, s->where, s->cursor);
    put_returning(out, &s->returning);
}

static void put_merge_insert(struct buf *out, const struct insert_stmt *s)
{
    put(out, "INSERT ");
    if (s->columns.n > 0) {
        put_idents(out, &s->columns);
        put(out, " ");
    }
    put_inserted(out, s);
}

static void put_merge(struct buf *out, const struct merge_stmt *s)
{
    struct from_item *source = s->source;

    put_with(out, &s->with);
    put(out, "MERGE INTO ");
    put_aliased(out, &s->table, s->alias);
    put_from(out, " USING ", &(struct from_list){&source, 1});
    put_clause(out, " ON ", s->on);
    for (size_t i = 0; i < s->n_whens; i++) {
        const struct merge_when *w = &s->whens[i];

        put(out, w->matched ? " WHEN MATCHED" : " WHEN NOT MATCHED");
        put_clause(out, " AND ", w->cond);
        put(out, " THEN ");
        if (w->act == MERGE_UPDATE) {
            put(out, "UPDATE SET ");
            put_set_list(out, &w->set);
        } else if (w->act == MERGE_INSERT) {
            put_merge_insert(out, w->insert);
        } else {
            put(out, w->act == MERGE_DELETE ? "DELETE" : "DO NOTHING");
        }
    }
}

const char *deparse_expr(const struct expr *e, struct arena *mem)
{
    struct buf b = {0};

    put_expr(&b, e);
    return buf_finish(&b, mem);
}

const char *deparse_select(const struct select_stmt *s, struct arena *mem)
{
    struct buf b = {0};

    put_select(&b, s);
    return buf_finish(&b, mem);
}

const char *deparse_stmt(const struct stmt *s, struct arena *mem)
{
    struct buf b = {0};

    switch ((int)s->kind) {
    case STMT_SELECT:
        put_select(&b, s->select);
        break;
    case STMT_INSERT:
        put_insert(&b, s->insert);
        break;
    case STMT_UPDATE:
        put_update(&b, s->update);
        break;
    case STMT_DELETE:
        put_delete(&b, s->delete);
        break;
    case STMT_MERGE:
        put_merge(&b, s->merge);
        break;
    default:
        ASSERT(!"a statement that is shown by its own text");
    }
    return buf_finish(&b, mem);
}

/* PostgreSQL's FigureColname: how strong a name is decides which of two is taken. */
static const char *figure_name(const struct expr *e, int *out_strength)
{
    const char *name = NULL;
    int inner = 0;

    *out_strength = 2;
    switch (e->kind) {
    case EXPR_COLUMN:
        return e->column.names[e->column.n_names - 1];
    case EXPR_FIELD:
        return e->field.name;
    case EXPR_SUBSCRIPT:
        return figure_name(e->subscript.arg, out_strength);
    case EXPR_FUNC:
        if (e->func.renamed)
            *out_strength = NAME_OF_RENAMED;
        return e->func.name;
    case EXPR_COALESCE:
        return "coalesce";
    case EXPR_NULLIF:
        return "nullif";
    case EXPR_GREATEST:
        return "greatest";
    case EXPR_LEAST:
        return "least";
    case EXPR_ROW:
        return "row";
    case EXPR_ARRAY:
        return "array";
    case EXPR_COLLATE:
        return figure_name(e->collate.arg, out_strength);
    case EXPR_CASE:
        if (e->kase.otherwise != NULL)
            name = figure_name(e->kase.otherwise, &inner);
        *out_strength = inner > 1 ? inner : 1;
        return inner > 1 ? name : "case";
    case EXPR_CAST:
        name = figure_name(e->cast.arg, &inner);
        *out_strength = inner > 1 ? inner : 1;
        return inner > 1 ? name : e->cast.type.name;
    case EXPR_SUBQUERY:
        if (e->subquery.sub == SUBQUERY_EXISTS)
            return "exists";
        if (e->subquery.sub == SUBQUERY_ARRAY)
            return "array";
        if (e->subquery.sub == SUBQUERY_SCALAR && e->subquery.select->kind == SELECT_PLAIN &&
            e->subquery.select->targets.n > 0)
            return target_name(&e->subquery.select->targets.items[0]);
        break;
    case EXPR_CONST:
    case EXPR_PARAM:
    case EXPR_STAR:
    case EXPR_OP:
    case EXPR_AND:
    case EXPR_OR:
    case EXPR_NOT:
    case EXPR_TEST:
    case EXPR_DISTINCT:
    case EXPR_BETWEEN:
    case EXPR_IN:
    case EXPR_LIKE:
    case EXPR_ANY_ARRAY:
    case EXPR_DEFAULT:
        break;
    }
    *out_strength = 0;
    return NULL;
}

const char *target_name(const struct target *t)
{
    int strength;
    const char *name;

    if (t->alias != NULL)
        return t->alias;
    name = figure_name(t->expr, &strength);
    return name == NULL ? "?column?" : name;
}
