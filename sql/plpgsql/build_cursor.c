/* Compiles OPEN, FETCH, MOVE and CLOSE. */
#include "lemon/grammar.h"
#include "sql/plpgsql/compiler.h"

static const struct pl_variable *span_cursor(struct compiler *c, struct span *io)
{
    struct pl_target cursor = span_variable(c, io);

    if (cursor.field != NULL)
        pl_fail(c, SQLSTATE_DATATYPE_MISMATCH, "cursor variable must be a simple variable");
    return c->program->variables[cursor.slot];
}

/* Consumes `name :=` if the argument has it, and returns the parameter that the argument is for. */
static size_t span_parameter(struct compiler *c, const struct pl_variable *cursor, size_t position,
                             struct span *io)
{
    const struct pl_token *name = token_at(c, io->first);
    struct span sign = {io->first + 1, io->end};

    if (!name->is_name || !(span_accept(c, &sign, ":=") || span_accept(c, &sign, "=>")))
        return position;
    *io = sign;
    for (size_t i = 0; i < cursor->n_params; i++) {
        if (strcmp(c->program->variables[cursor->slot + 1 + i]->name, name->text) == 0)
            return i;
    }
    pl_fail(c, SQLSTATE_SYNTAX_ERROR, "cursor \"%s\" has no argument named \"%s\"", cursor->name,
            name->text);
    return position;
}

static void take_arguments(struct compiler *c, const struct pl_variable *cursor, struct span list,
                           struct pl_sql **out)
{
    size_t n = 0;

    for (; c->st == ST_OK && list.first <= list.end && n < cursor->n_params; n++) {
        struct span arg = {list.first, span_find(c, list, PT_COMMA)};
        size_t i = span_parameter(c, cursor, n, &arg);

        if (span_is_empty(arg))
            pl_syntax_error(c, arg.end);
        if (out[i] != NULL)
            pl_fail(c, SQLSTATE_SYNTAX_ERROR,
                    "value for parameter \"%s\" of cursor \"%s\" specified more than once",
                    c->program->variables[cursor->slot + 1 + i]->name, cursor->name);
        out[i] = sql_expression(c, arg);
        list.first = arg.end + 1;
    }
    if (n < cursor->n_params || list.first <= list.end)
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "%s arguments for cursor \"%s\"",
                n < cursor->n_params ? "not enough" : "too many", cursor->name);
}

void span_bound_cursor(struct compiler *c, struct span cursor, struct pl_stmt *s)
{
    const struct pl_variable *v = span_cursor(c, &cursor);
    bool has_args = span_accept(c, &cursor, "(");

    s->slot = v->slot;
    s->args.n = v->n_params;
    s->args.items = arena_zalloc(c->mem, (v->n_params + 1) * sizeof *s->args.items);
    if (v->query == NULL)
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "syntax error, expected \"FOR\" after cursor \"%s\"",
                v->name);
    if (has_args != (v->n_params > 0))
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "cursor \"%s\" has %sarguments", v->name,
                has_args ? "no " : "");
    if (has_args && c->st == ST_OK) {
        int close = span_find(c, cursor, PT_RP);

        take_arguments(c, v, (struct span){cursor.first, close}, s->args.items);
        cursor.first = close + 1;
    }
    span_finish(c, cursor);
}

struct pl_stmt *build_open(struct compiler *c, int keyword, struct span cursor,
                           struct pl_query query)
{
    struct pl_stmt *s = stmt_at(c, PL_OPEN, keyword, "OPEN");
    const struct pl_variable *v;

    s->query = query;
    if (query.sql == NULL) {
        span_bound_cursor(c, cursor, s);
        return s;
    }
    v = span_cursor(c, &cursor);
    s->slot = v->slot;
    if (v->query != NULL)
        pl_syntax_error(c, cursor.end);
    if (cursor.end - cursor.first == 2 && span_accept(c, &cursor, "no"))
        s->scroll = CURSOR_NO_SCROLL;
    if (span_accept(c, &cursor, "scroll") && s->scroll == CURSOR_SCROLL_UNSET)
        s->scroll = CURSOR_SCROLL;
    span_finish(c, cursor);
    return s;
}

/* Returns whether the direction may cover several rows. */
static bool take_direction(struct compiler *c, struct span d, struct pl_stmt *s)
{
    static const struct {
        const char *word;
        enum fetch_way way;
        int count; /* 0: an expression follows */
    } single[] = {{"next", FETCH_FORWARD, 1},      {"prior", FETCH_BACKWARD, 1},
                  {"first", FETCH_ABSOLUTE, 1},    {"last", FETCH_ABSOLUTE, -1},
                  {"absolute", FETCH_ABSOLUTE, 0}, {"relative", FETCH_RELATIVE, 0}};

    for (size_t i = 0; i < sizeof single / sizeof single[0]; i++) {
        if (!span_accept(c, &d, single[i].word))
            continue;
        s->fetch.way = single[i].way;
        s->fetch.count = single[i].count;
        if (span_is_empty(d) != (single[i].count != 0))
            pl_syntax_error(c, d.first);
        s->expr = sql_expression(c, d);
        return false;
    }
    if (span_accept(c, &d, "backward"))
        s->fetch.way = FETCH_BACKWARD;
    else
        (void)span_accept(c, &d, "forward");
    if (d.end == d.first + 1 && span_accept(c, &d, "all"))
        s->fetch.count = FETCH_ALL;
    s->expr = sql_expression(c, d);
    return s->expr != NULL || s->fetch.count == FETCH_ALL;
}

/* [direction {FROM | IN}] cursor */
struct pl_stmt *build_fetch(struct compiler *c, int keyword, struct span cursor, struct span into)
{
    bool moves = span_is_empty(into), several = false;
    struct pl_stmt *s = stmt_at(c, PL_FETCH, keyword, moves ? "MOVE" : "FETCH");

    s->fetch = (struct fetch_stmt){.way = FETCH_FORWARD, .count = 1, .move = moves};
    for (int i = cursor.end - 1; i >= cursor.first; i--) {
        struct span rest = {i, cursor.end};

        if (span_accept(c, &rest, "from") || span_accept(c, &rest, "in")) {
            several = take_direction(c, (struct span){cursor.first, i}, s);
            cursor = rest;
        }
    }
    s->slot = span_cursor(c, &cursor)->slot;
    span_finish(c, cursor);
    if (moves)
        return s;
    s->into = span_targets(c, &into);
    span_finish(c, into);
    if (several)
        pl_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "FETCH statement cannot return multiple rows");
    return s;
}

struct pl_stmt *build_close(struct compiler *c, int keyword, struct span cursor)
{
    struct pl_stmt *s = stmt_at(c, PL_CLOSE, keyword, "CLOSE");

    s->slot = span_cursor(c, &cursor)->slot;
    span_finish(c, cursor);
    return s;
}
