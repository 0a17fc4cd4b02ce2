/* Scopes, labels and the declarations of variables. */
#include "sql/parse/parse.h"
#include "sql/plpgsql/compiler.h"

enum { TYPE_NAME_PARTS_MAX = 3 };

static bool has_name(const struct pl_name *entry, const char *name)
{
    return entry->name != NULL && strcmp(entry->name, name) == 0;
}

const struct pl_name *pl_find(const struct pl_name *scope, const char *name)
{
    while (scope != NULL && (scope->is_label || !has_name(scope, name)))
        scope = scope->outer;
    return scope;
}

const struct pl_name *pl_find_labelled(const struct pl_name *scope, const char *label,
                                       const char *name)
{
    const struct pl_name *in_block = NULL;

    for (; scope != NULL; scope = scope->outer) {
        if (scope->is_label && in_block != NULL && has_name(scope, label))
            return in_block;
        if (scope->is_label)
            in_block = NULL;
        else if (in_block == NULL && has_name(scope, name))
            in_block = scope;
    }
    return NULL;
}

static void push(struct compiler *c, struct pl_name entry)
{
    struct pl_name *added = arena_alloc(c->mem, sizeof *added);

    *added = entry;
    added->outer = c->scope;
    c->scope = added;
}

void scope_open(struct compiler *c, const char *label, const struct pl_stmt *labelled)
{
    push(c, (struct pl_name){.name = label, .is_label = true, .labelled = labelled});
}

void scope_close(struct compiler *c, const struct pl_stmt *s, int end_label)
{
    const char *end = end_label == NO_TOKEN ? NULL : token_at(c, end_label)->text;

    while (c->scope->labelled != s)
        c->scope = c->scope->outer;
    if (end != NULL && c->scope->name == NULL)
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "end label \"%s\" specified for unlabeled block", end);
    else if (end != NULL && !has_name(c->scope, end))
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "end label \"%s\" differs from block's label \"%s\"", end,
                c->scope->name);
    c->scope = c->scope->outer;
}

void scope_declare(struct compiler *c, const char *name, unsigned slot)
{
    push(c, (struct pl_name){.name = name, .slot = slot});
}

/* Declarations */

static struct pl_variable *variable_new(struct compiler *c, const char *name)
{
    struct pl_program *p = c->program;
    struct pl_variable *v = arena_zalloc(c->mem, sizeof *v);

    if (p->n_variables == PL_VARIABLES_MAX)
        pl_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "a function can have at most %d variables",
                PL_VARIABLES_MAX);
    v->name = name;
    v->slot = (unsigned)p->n_variables;
    v->type.base.typmod = -1;
    p->variables = pl_grow(c, p->variables, p->n_variables, sizeof *p->variables);
    p->variables[p->n_variables++] = v;
    return v;
}

struct pl_variable *declare_fixed(struct compiler *c, const char *name, enum sql_type type)
{
    struct pl_variable *v = variable_new(c, name);

    v->type.base.type = type;
    scope_declare(c, name, v->slot);
    return v;
}

static const char *new_name(struct compiler *c, int token)
{
    const char *name = token_at(c, token)->text;

    if (!token_at(c, token)->is_name)
        pl_syntax_error(c, token);
    for (const struct pl_name *entry = c->scope; !entry->is_label; entry = entry->outer) {
        if (has_name(entry, name))
            pl_fail(c, SQLSTATE_SYNTAX_ERROR, "duplicate declaration at or near \"%s\"", name);
    }
    if (c->st == ST_OK && c->program->shadowing == NULL && pl_find(c->scope, name) != NULL)
        c->program->shadowing = name;
    return name;
}

/* name%TYPE or name%ROWTYPE, where the span holds the dotted name. */
static void copy_type(struct compiler *c, struct pl_variable *v, struct span s, bool of_rows)
{
    const char *parts[TYPE_NAME_PARTS_MAX];
    const struct pl_name *like = NULL;
    int n = 0;

    do
        parts[n++] = span_name(c, &s);
    while (n < TYPE_NAME_PARTS_MAX && span_accept(c, &s, "."));
    span_finish(c, s);
    if (!of_rows && n < TYPE_NAME_PARTS_MAX)
        like =
            n == 1 ? pl_find(c->scope, parts[0]) : pl_find_labelled(c->scope, parts[0], parts[1]);
    if (like != NULL) {
        v->source = TYPE_OF_VARIABLE;
        v->like = like->slot;
        return;
    }
    if (!of_rows && n == 1) {
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "invalid type name \"%s%%TYPE\"", parts[0]);
        return;
    }
    v->source = of_rows ? TYPE_OF_RELATION : TYPE_OF_COLUMN;
    v->column = of_rows ? NULL : parts[--n];
    v->written.name = parts[n - 1];
    v->written.schema = n > 1 ? parts[n - 2] : NULL;
}

static void parse_type(struct compiler *c, struct pl_variable *v, struct span s)
{
    struct span suffix = {s.end - 2, s.end};
    struct expr *e;

    if (s.end - s.first > 2 && span_accept(c, &suffix, "%")) {
        bool of_rows = span_accept(c, &suffix, "rowtype");

        if (!of_rows && !span_accept(c, &suffix, "type"))
            pl_syntax_error(c, suffix.first);
        copy_type(c, v, (struct span){s.first, s.end - 2}, of_rows);
        return;
    }
    if (c->st != ST_OK)
        return;
    c->st = sql_parse_expr(bytes_str(arena_printf(c->mem, "NULL::%s", span_text(c, s))), c->mem, &e,
                           c->err);
    if (c->st != ST_OK)
        return;
    if (e->kind != EXPR_CAST || e->cast.arg->kind != EXPR_CONST) {
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "invalid type name \"%s\"", span_text(c, s));
        return;
    }
    v->source = TYPE_BY_NAME;
    v->written = e->cast.type;
}

/* The name is added by declare_initial(), so an initial value sees the outer variable. */
struct pl_variable *declare_typed(struct compiler *c, int name, struct span type)
{
    struct pl_variable *v = variable_new(c, new_name(c, name));

    v->line = token_at(c, name)->line;
    parse_type(c, v, type);
    return v;
}

void declare_initial(struct compiler *c, struct pl_variable *v, struct span value)
{
    v->initial = sql_expression(c, value);
    if (v->not_null && v->initial == NULL)
        pl_fail(c, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                "variable \"%s\" must have a default value, since it's declared NOT NULL", v->name);
    scope_declare(c, v->name, v->slot);
}

const struct qual_name *declare_collation(struct compiler *c, struct span name)
{
    struct qual_name *collation = arena_zalloc(c->mem, sizeof *collation);

    collation->name = token_at(c, name.end - 1)->text;
    if (name.end - name.first >= 3) /* schema, dot, name */
        collation->schema = token_at(c, name.end - 3)->text;
    return collation;
}

void declare_alias(struct compiler *c, int name, struct span of)
{
    const char *first = span_name(c, &of);
    const char *second = span_accept(c, &of, ".") ? span_name(c, &of) : NULL;
    const struct pl_name *found =
        second == NULL ? pl_find(c->scope, first) : pl_find_labelled(c->scope, first, second);

    span_finish(c, of);
    if (found == NULL)
        pl_fail(c, SQLSTATE_UNDEFINED_OBJECT, "variable \"%s\" does not exist",
                second != NULL ? second : first);
    else
        scope_declare(c, new_name(c, name), found->slot);
}

void declare_cursor(struct compiler *c, int name, enum cursor_scroll scroll, struct spans params,
                    struct span query)
{
    struct pl_variable *cursor = declare_fixed(c, new_name(c, name), TYPE_REFCURSOR);
    const struct pl_name *outside = c->scope;

    cursor->scroll = scroll;
    cursor->n_params = params.n;
    scope_open(c, cursor->name, NULL);
    for (size_t i = 0; i < params.n; i++) {
        struct span type = {params.items[i].first + 1, params.items[i].end};

        declare_initial(c, declare_typed(c, params.items[i].first, type), (struct span){0, 0});
    }
    cursor->query = sql_statement(c, query);
    c->scope = outside;
}

/* References */

struct pl_target span_variable(struct compiler *c, struct span *io)
{
    int begin = io->first;
    const char *first = span_name(c, io);
    const char *second = span_accept(c, io, ".") ? span_name(c, io) : NULL;
    const struct pl_name *found = second == NULL ? NULL : pl_find_labelled(c->scope, first, second);
    const char *field = second;

    if (found != NULL)
        field = span_accept(c, io, ".") ? span_name(c, io) : NULL;
    else
        found = pl_find(c->scope, first);
    if (found != NULL)
        return (struct pl_target){found->slot, field};
    pl_fail(c, SQLSTATE_SYNTAX_ERROR, "\"%s\" is not a known variable",
            span_text(c, (struct span){begin, io->first}));
    return (struct pl_target){c->program->found, NULL};
}

struct pl_target span_target(struct compiler *c, struct span *io)
{
    struct pl_target target = span_variable(c, io);
    const struct pl_variable *v = c->program->variables[target.slot];

    if (v->constant)
        pl_fail(c, SQLSTATE_ERROR_IN_ASSIGNMENT, "variable \"%s\" is declared CONSTANT", v->name);
    return target;
}

struct pl_targets span_targets(struct compiler *c, struct span *io)
{
    struct pl_targets all = {0};

    do {
        all.items = pl_grow(c, all.items, all.n, sizeof *all.items);
        all.items[all.n++] = span_target(c, io);
    } while (c->st == ST_OK && span_accept(c, io, ","));
    return all;
}
