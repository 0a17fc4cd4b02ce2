/* Compiles blocks, conditionals, loops and RETURN. */
#include "lemon/grammar.h"
#include "sql/catalog/function.h"
#include "sql/plpgsql/compiler.h"

#define CASE_OPERAND "case operand"

struct pl_stmt *stmt_at(struct compiler *c, enum pl_kind kind, int token, const char *what)
{
    struct pl_stmt *s = arena_zalloc(c->mem, sizeof *s);

    s->kind = kind;
    s->line = token_at(c, token)->line;
    s->what = what;
    return s;
}

struct pl_list list_append(struct pl_list list, struct pl_stmt *s)
{
    if (list.last != NULL)
        list.last->next = s;
    return (struct pl_list){list.first != NULL ? list.first : s, s};
}

struct pl_branches branches_append(struct compiler *c, struct pl_branches list,
                                   struct pl_branch branch)
{
    struct pl_branch *added = arena_alloc(c->mem, sizeof *added);

    *added = branch;
    if (list.last != NULL)
        list.last->next = added;
    return (struct pl_branches){list.first != NULL ? list.first : added, added};
}

struct pl_stmt *build_scoped(struct compiler *c, enum pl_kind kind, int label, const char *what)
{
    struct pl_stmt *s = stmt_at(c, kind, c->at, what);

    scope_open(c, label == NO_TOKEN ? NULL : token_at(c, label)->text, s);
    return s;
}

/* Exception handlers */

unsigned build_handler_scope(struct compiler *c)
{
    struct pl_variable *sqlstate = declare_fixed(c, "sqlstate", TYPE_TEXT);

    sqlstate->constant = true;
    declare_fixed(c, "sqlerrm", TYPE_TEXT)->constant = true;
    return sqlstate->slot;
}

static void add_sqlstate(struct compiler *c, struct pl_branch *handler, const char *sqlstate)
{
    handler->sqlstates =
        pl_grow(c, handler->sqlstates, handler->n_sqlstates, sizeof *handler->sqlstates);
    handler->sqlstates[handler->n_sqlstates++] = sqlstate;
}

struct pl_branch build_handler(struct compiler *c, struct span conditions, struct pl_list body)
{
    struct pl_branch handler = {.body = body};

    do {
        const char *code = span_sqlstate(c, &conditions);
        const char *name = code == NULL ? span_name(c, &conditions) : NULL;

        if (code != NULL || strcmp(name, "others") == 0) {
            add_sqlstate(c, &handler, code != NULL ? code : "");
            continue;
        }
        if (pl_condition(name, 0) == NULL)
            pl_fail(c, SQLSTATE_UNDEFINED_OBJECT, "unrecognized exception condition \"%s\"", name);
        for (size_t i = 0; (code = pl_condition(name, i)) != NULL; i++)
            add_sqlstate(c, &handler, code);
    } while (c->st == ST_OK && span_accept(c, &conditions, "or"));
    span_finish(c, conditions);
    return handler;
}

/* CASE */

struct pl_stmt *build_case(struct compiler *c, int keyword, struct span operand)
{
    struct pl_sql *value = sql_expression(c, operand);
    struct pl_stmt *s = build_scoped(c, PL_CASE, NO_TOKEN, "CASE");
    struct pl_variable *v;

    s->line = token_at(c, keyword)->line;
    s->expr = value;
    if (value != NULL) {
        v = declare_fixed(c, CASE_OPERAND, TYPE_TEXT);
        v->source = TYPE_OF_VALUE;
        s->slot = v->slot;
    }
    return s;
}

struct pl_sql *build_when(struct compiler *c, struct span condition)
{
    const char *values = span_text(c, condition);
    struct pl_sql *sql;

    if (c->scope->is_label) /* it has no operand */
        return sql_expression(c, condition);
    sql =
        sql_of_text(c, arena_printf(c->mem, "SELECT \"" CASE_OPERAND "\" IN (%s)", values), values);
    sql->what = "SQL expression";
    return sql;
}

/* Loops */

static struct pl_stmt *loop_over(struct compiler *c, enum pl_kind kind, int label,
                                 struct span targets, const char *what)
{
    struct pl_stmt *s = build_scoped(c, kind, label, what);

    s->line = token_at(c, targets.first)->line;
    return s;
}

static void use_targets(struct compiler *c, struct pl_stmt *loop, struct span targets)
{
    loop->into = span_targets(c, &targets);
    span_finish(c, targets);
}

/* Declares the variable of a loop that brings its own. */
static void declare_target(struct compiler *c, struct pl_stmt *loop, struct span name,
                           enum sql_type type)
{
    loop->into = (struct pl_targets){arena_zalloc(c->mem, sizeof *loop->into.items), 1, false};
    loop->into.items[0].slot = declare_fixed(c, span_name(c, &name), type)->slot;
    if (!span_is_empty(name))
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "%s FOR loop must have only one target variable",
                type == TYPE_RECORD ? "cursor" : "integer");
}

struct pl_stmt *build_for_range(struct compiler *c, int label, struct span variable,
                                struct span lower, struct span upper, struct span step)
{
    struct pl_stmt *s =
        loop_over(c, PL_FOR_RANGE, label, variable, "FOR with integer loop variable");

    s->expr = sql_expression(c, lower);
    s->args = sql_expressions(c, (struct spans){(struct span[]){upper, step}, 2});
    declare_target(c, s, variable, TYPE_INT4);
    return s;
}

struct pl_stmt *build_for_query(struct compiler *c, int label, struct span targets,
                                struct pl_query query)
{
    struct pl_stmt *s =
        loop_over(c, PL_FOR_QUERY, label, targets,
                  query.dynamic ? "FOR over EXECUTE statement" : "FOR over SELECT rows");

    s->query = query;
    use_targets(c, s, targets);
    return s;
}

struct pl_stmt *build_for(struct compiler *c, int label, struct span targets, struct span source)
{
    const struct pl_token *first = token_at(c, source.first);
    const struct pl_name *name = first->is_name ? pl_find(c->scope, first->text) : NULL;
    struct pl_stmt *s;

    if (name != NULL && c->program->variables[name->slot]->query == NULL &&
        source.end == source.first + 1)
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "cursor FOR loop must use a bound cursor variable");
    if (name == NULL || c->program->variables[name->slot]->query == NULL)
        return build_for_query(c, label, targets, query_static(c, source));
    s = loop_over(c, PL_FOR_CURSOR, label, targets, "FOR over cursor");
    span_bound_cursor(c, source, s);
    declare_target(c, s, targets, TYPE_RECORD);
    return s;
}

struct pl_stmt *build_foreach(struct compiler *c, int label, struct span targets, int slice,
                              struct span array)
{
    struct pl_stmt *s = loop_over(c, PL_FOREACH, label, targets, "FOREACH over array");
    const char *digits = slice == NO_TOKEN ? "0" : token_at(c, slice)->text;

    if (slice != NO_TOKEN && (digits[0] == 0 || digits[strspn(digits, "0123456789")] != 0 ||
                              strlen(digits) > strlen("999999999")))
        pl_syntax_error(c, slice);
    else
        s->slice = (int)strtol(digits, NULL, 10);
    s->expr = sql_expression(c, array);
    use_targets(c, s, targets);
    return s;
}

static bool is_loop(const struct pl_stmt *s)
{
    return s != NULL && s->kind != PL_BLOCK && s->kind != PL_CASE;
}

struct pl_stmt *build_exit(struct compiler *c, int keyword, int label, struct span condition)
{
    bool exits = token_at(c, keyword)->kind == PT_EXIT;
    struct pl_stmt *s =
        stmt_at(c, exits ? PL_EXIT : PL_CONTINUE, keyword, exits ? "EXIT" : "CONTINUE");
    const char *name = label == NO_TOKEN ? NULL : token_at(c, label)->text;
    const struct pl_name *entry = c->scope;

    while (entry != NULL &&
           !(entry->is_label && (name == NULL ? is_loop(entry->labelled)
                                              : entry->name != NULL && !strcmp(entry->name, name))))
        entry = entry->outer;
    if (entry == NULL && name != NULL)
        pl_fail(c, SQLSTATE_SYNTAX_ERROR,
                "there is no label \"%s\" attached to any block or loop enclosing this statement",
                name);
    else if (entry == NULL)
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "%s cannot be used outside a loop%s", s->what,
                exits ? ", unless it has a label" : "");
    else if (!exits && !is_loop(entry->labelled))
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "block label \"%s\" cannot be used in CONTINUE", name);
    else
        s->target = entry->labelled;
    s->expr = sql_expression(c, condition);
    return s;
}

/* RETURN */

static bool has_outputs(const struct compiler *c)
{
    return function_count(c->def, function_arg_goes_out) > 0;
}

struct pl_stmt *build_return(struct compiler *c, int keyword, struct span value)
{
    const struct function_def *f = c->def;
    struct pl_stmt *s = stmt_at(c, PL_RETURN, keyword, "RETURN");
    const char *no_value = f->procedure      ? "a procedure"
                           : f->gives_rows   ? "function returning set"
                           : f->returns_void ? "function returning void"
                           : has_outputs(c)  ? "function with OUT parameters"
                                             : NULL;

    if (no_value != NULL && !span_is_empty(value))
        pl_fail(c, f->procedure ? SQLSTATE_SYNTAX_ERROR : SQLSTATE_DATATYPE_MISMATCH,
                "RETURN cannot have a parameter in %s", no_value);
    if (no_value == NULL && span_is_empty(value))
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "missing expression at or near \";\"");
    s->expr = sql_expression(c, value);
    return s;
}

static struct pl_stmt *return_rows(struct compiler *c, enum pl_kind kind, int keyword,
                                   const char *what)
{
    if (!c->def->gives_rows)
        pl_fail(c, SQLSTATE_DATATYPE_MISMATCH, "cannot use %s in a non-SETOF function", what);
    return stmt_at(c, kind, keyword, what);
}

struct pl_stmt *build_return_next(struct compiler *c, int keyword, struct span value)
{
    struct pl_stmt *s = return_rows(c, PL_RETURN_NEXT, keyword, "RETURN NEXT");

    if (has_outputs(c) && !span_is_empty(value))
        pl_fail(c, SQLSTATE_DATATYPE_MISMATCH,
                "RETURN NEXT cannot have a parameter in function with OUT parameters");
    if (!has_outputs(c) && span_is_empty(value))
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "missing expression at or near \";\"");
    s->expr = sql_expression(c, value);
    return s;
}

struct pl_stmt *build_return_query(struct compiler *c, int keyword, struct pl_query query)
{
    struct pl_stmt *s = return_rows(c, PL_RETURN_QUERY, keyword, "RETURN QUERY");

    s->query = query;
    return s;
}

struct pl_stmt *build_end_transaction(struct compiler *c, int keyword, struct span options)
{
    bool commits = token_at(c, keyword)->kind == PT_COMMIT;
    struct pl_stmt *s = stmt_at(c, PL_END_TRANSACTION, keyword, commits ? "COMMIT" : "ROLLBACK");

    s->txn.txn = commits ? TXN_COMMIT : TXN_ROLLBACK;
    if (span_accept(c, &options, "and")) {
        s->txn.chain = !span_accept(c, &options, "no");
        if (!span_accept(c, &options, "chain"))
            pl_syntax_error(c, options.first);
    }
    span_finish(c, options);
    return s;
}
