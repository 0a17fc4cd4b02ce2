/* Compiles embedded SQL: expressions, statements with INTO, assignments and EXECUTE. */
#include "lemon/grammar.h"
#include "sql/parse/parse.h"
#include "sql/plpgsql/compiler.h"

/* A statement that this server does not support fails when it is reached, as the branch that
 * holds it may never run. */
static void parse(struct compiler *c, struct pl_sql *sql)
{
    struct stmt_list list;
    struct err *kept;

    c->st = sql_parse(bytes_str(sql->text), c->mem, &list, c->err);
    if (c->st == ST_OK && list.n != 1)
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "missing SQL statement");
    if (c->st == ST_OK)
        sql->stmt = list.items[0];
    if (c->st == ST_OK || strcmp(c->err->sqlstate, SQLSTATE_SYNTAX_ERROR) == 0 ||
        c->err->sqlstate[0] == '5')
        return;
    sql->unsupported = kept = arena_alloc(c->mem, sizeof *kept);
    *kept = *c->err;
    c->st = ST_OK;
}

struct pl_sql *sql_of_text(struct compiler *c, const char *text, const char *shown)
{
    struct pl_sql *sql = arena_zalloc(c->mem, sizeof *sql);

    *sql = (struct pl_sql){.text = text,
                           .shown = shown,
                           .what = "SQL statement",
                           .scope = c->scope,
                           .next = c->program->all_sql};
    c->program->all_sql = sql;
    if (c->st == ST_OK)
        parse(c, sql);
    return sql;
}

struct pl_sql *sql_statement(struct compiler *c, struct span s)
{
    const char *text = span_text(c, s);

    return sql_of_text(c, text, text);
}

static struct pl_sql *select_of(struct compiler *c, struct span s)
{
    const char *text = arena_printf(c->mem, "SELECT %s", span_text(c, s));
    struct pl_sql *sql = sql_of_text(c, text, text);

    if (sql->stmt != NULL && sql->stmt->kind != STMT_SELECT)
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "INTO is not allowed here");
    return sql;
}

struct pl_sql *sql_expression(struct compiler *c, struct span s)
{
    struct pl_sql *sql;

    if (span_is_empty(s))
        return NULL;
    sql = select_of(c, s);
    sql->shown += strlen("SELECT ");
    sql->what = "SQL expression";
    return sql;
}

struct pl_sql_list sql_expressions(struct compiler *c, struct spans list)
{
    struct pl_sql_list out = {arena_alloc(c->mem, (list.n + 1) * sizeof *out.items), list.n};

    for (size_t i = 0; i < list.n; i++)
        out.items[i] = sql_expression(c, list.items[i]);
    return out;
}

struct pl_query query_static(struct compiler *c, struct span s)
{
    return (struct pl_query){.sql = sql_statement(c, s)};
}

struct pl_query query_dynamic(struct compiler *c, struct span text, struct spans using)
{
    return (struct pl_query){sql_expression(c, text), true, sql_expressions(c, using)};
}

static struct pl_targets span_into(struct compiler *c, struct span *io)
{
    bool strict = span_accept(c, io, "strict");
    struct pl_targets into = span_targets(c, io);

    into.strict = strict;
    return into;
}

/* Returns the first INTO that is not part of the statement's own syntax, or s.end. */
static int find_into(const struct compiler *c, struct span s)
{
    for (int i = s.first + 1; i < s.end; i++) {
        struct span before = {i - 1, i};

        if (token_at(c, i)->kind == PT_INTO && !span_accept(c, &before, "insert") &&
            !span_accept(c, &before, "merge") && !span_accept(c, &before, "as"))
            return i;
    }
    return s.end;
}

struct pl_stmt *build_sql(struct compiler *c, struct span s)
{
    struct pl_stmt *stmt = stmt_at(c, PL_SQL, s.first, "SQL statement");
    int into = find_into(c, s);
    struct span rest = {into + 1, s.end};
    const char *text = span_text(c, (struct span){s.first, into});

    if (into < s.end) {
        stmt->into = span_into(c, &rest);
        if (find_into(c, (struct span){rest.first - 1, s.end}) < s.end)
            pl_fail(c, SQLSTATE_SYNTAX_ERROR, "INTO specified more than once");
        if (!span_is_empty(rest))
            text = arena_printf(c->mem, "%s %s", text, span_text(c, rest));
    }
    stmt->query.sql = sql_of_text(c, text, text);
    if (stmt->query.sql->stmt != NULL && stmt->query.sql->stmt->kind == STMT_CALL)
        stmt->what = stmt->query.sql->stmt->call->body != NULL ? "DO" : "CALL";
    return stmt;
}

struct pl_stmt *build_perform(struct compiler *c, int keyword, struct span query)
{
    struct pl_stmt *stmt = stmt_at(c, PL_PERFORM, keyword, "PERFORM");

    stmt->query.sql = select_of(c, query);
    return stmt;
}

/* Turns the value of `a[i] := value` into an expression for the whole new array. */
static void wrap_in_set_item(struct compiler *c, struct pl_sql *value, struct span target)
{
    struct select_stmt *select = value->stmt->select;
    struct expr *call = arena_zalloc(c->mem, sizeof *call);
    struct expr **args = arena_alloc(c->mem, 2 * sizeof *args);

    c->st = sql_parse_expr(bytes_str(span_text(c, target)), c->mem, &args[0], c->err);
    if (c->st != ST_OK)
        return;
    if (args[0]->kind != EXPR_SUBSCRIPT || select->kind != SELECT_PLAIN || select->targets.n != 1) {
        pl_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "assignment to \"%s\" is not supported",
                span_text(c, target));
        (void)err_hint(c->err, "Assign one value to a variable, a field or an array element.");
        return;
    }
    args[1] = select->targets.items[0].expr;
    *call = (struct expr){.kind = EXPR_FUNC, .depth = args[0]->depth + args[1]->depth};
    call->func = (struct expr_func){
        .name = token_at(c, target.first)->text, .args = {args, 2}, .form = FUNC_SET_ITEM};
    select->targets.items[0].expr = call;
    value->sets_item = true;
}

struct pl_stmt *build_assign(struct compiler *c, struct span s)
{
    struct pl_stmt *stmt = stmt_at(c, PL_ASSIGN, s.first, "assignment");
    struct span target = {s.first, span_find(c, s, PT_ASSIGN)}, subscripts = target;

    stmt->into = (struct pl_targets){arena_alloc(c->mem, sizeof *stmt->into.items), 1, false};
    stmt->into.items[0] = span_target(c, &subscripts);
    if (target.end + 1 >= s.end) {
        pl_syntax_error(c, s.end);
        return stmt;
    }
    stmt->expr = sql_expression(c, (struct span){target.end + 1, s.end});
    stmt->expr->what = "PL/pgSQL assignment";
    stmt->expr->shown = span_text(c, s);
    if (c->st == ST_OK && !span_is_empty(subscripts) && stmt->expr->stmt != NULL)
        wrap_in_set_item(c, stmt->expr, target);
    return stmt;
}

struct pl_stmt *build_execute(struct compiler *c, int keyword, struct span text, struct span into,
                              struct spans using)
{
    struct pl_stmt *stmt = stmt_at(c, PL_SQL, keyword, "EXECUTE");

    stmt->query = query_dynamic(c, text, using);
    if (!span_is_empty(into))
        stmt->into = span_into(c, &into);
    span_finish(c, into);
    return stmt;
}
