/* Compiles RAISE, ASSERT and GET DIAGNOSTICS, and knows the names of conditions. */
#include <ctype.h>

#include "lemon/grammar.h"
#include "sql/plpgsql/compiler.h"

enum { SQLSTATE_LEN = 5, N_ITEMS = ITEM_ROW_COUNT + 1 };

const char *pl_condition(const char *name, size_t i)
{
    static const struct {
        const char *sqlstate, *name;
    } conditions[] = {
#define CONDITION(sqlstate, name) {sqlstate, name},
#include "sql/plpgsql/conditions.def"
#undef CONDITION
    };

    for (size_t k = 0; k < sizeof conditions / sizeof conditions[0]; k++) {
        if (strcmp(conditions[k].name, name) == 0 && i-- == 0)
            return conditions[k].sqlstate;
    }
    return NULL;
}

bool pl_is_sqlstate(const char *text)
{
    return strlen(text) == SQLSTATE_LEN &&
           strspn(text, "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ") == SQLSTATE_LEN;
}

/* Consumes a string. Returns NULL if the span does not begin with one. */
static const char *span_string(const struct compiler *c, struct span *io)
{
    if (span_is_empty(*io) || token_at(c, io->first)->kind != PT_STRING)
        return NULL;
    return token_at(c, io->first++)->text;
}

const char *span_sqlstate(struct compiler *c, struct span *io)
{
    const char *code;

    if (!span_accept(c, io, "sqlstate"))
        return NULL;
    code = span_string(c, io);
    if (code == NULL)
        pl_syntax_error(c, io->first);
    else if (!pl_is_sqlstate(code))
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "invalid SQLSTATE code at or near \"'%s'\"", code);
    return c->st == ST_OK ? code : SQLSTATE_RAISE_EXCEPTION;
}

/* Consumes one of the names, which are indexed by item. */
static enum pl_item span_item(struct compiler *c, struct span *io, const char *const *names,
                              const char *what)
{
    for (int i = 0; i < N_ITEMS; i++) {
        if (names[i] != NULL && span_accept(c, io, names[i]))
            return (enum pl_item)i;
    }
    pl_fail(c, SQLSTATE_SYNTAX_ERROR, "unrecognized %s at or near \"%s\"", what,
            token_at(c, io->first)->text);
    return ITEM_MESSAGE;
}

static void span_assignment_sign(struct compiler *c, struct span *io)
{
    if (!span_accept(c, io, "=") && !span_accept(c, io, ":="))
        pl_syntax_error(c, io->first);
    if (span_is_empty(*io))
        pl_syntax_error(c, io->end);
}

/* RAISE */

static const char *span_severity(const struct compiler *c, struct span *io)
{
    static const char *const levels[][2] = {{"debug", "DEBUG"},     {"log", "LOG"},
                                            {"info", "INFO"},       {"notice", "NOTICE"},
                                            {"warning", "WARNING"}, {"exception", NULL}};

    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        if (span_accept(c, io, levels[i][0]))
            return levels[i][1];
    }
    return NULL;
}

static size_t count_placeholders(const char *format)
{
    size_t n = 0;

    for (const char *p = strchr(format, '%'); p != NULL; p = strchr(p + 1, '%')) {
        if (p[1] == '%')
            p++;
        else
            n++;
    }
    return n;
}

/* [level] ['format' | condition | SQLSTATE 'code'] */
static void take_message(struct compiler *c, struct span head, size_t n_args, struct pl_stmt *s)
{
    s->raise.severity = span_severity(c, &head);
    s->raise.format = span_string(c, &head);
    if (s->raise.format == NULL && !span_is_empty(head)) {
        s->raise.condition = s->raise.sqlstate = span_sqlstate(c, &head);
        if (s->raise.condition == NULL) {
            s->raise.condition = span_name(c, &head);
            s->raise.sqlstate = pl_condition(s->raise.condition, 0);
        }
        if (s->raise.sqlstate == NULL)
            pl_fail(c, SQLSTATE_UNDEFINED_OBJECT, "unrecognized exception condition \"%s\"",
                    s->raise.condition);
    }
    span_finish(c, head);
    if (s->raise.format == NULL && n_args > 0)
        pl_syntax_error(c, head.end);
    else if (s->raise.format != NULL && count_placeholders(s->raise.format) != n_args)
        pl_fail(c, SQLSTATE_SYNTAX_ERROR, "too %s parameters specified for RAISE",
                count_placeholders(s->raise.format) > n_args ? "few" : "many");
}

struct pl_stmt *build_raise(struct compiler *c, int keyword, struct spans message,
                            struct spans options)
{
    static const char *const names[N_ITEMS] = {"errcode",  "message", "detail",
                                               "hint",     "column",  "constraint",
                                               "datatype", "table",   "schema"};
    struct pl_stmt *s = stmt_at(c, PL_RAISE, keyword, "RAISE");

    s->raise.again = message.n == 0 && options.n == 0;
    if (message.n > 0) {
        take_message(c, message.items[0], message.n - 1, s);
        s->args = sql_expressions(c, (struct spans){message.items + 1, message.n - 1});
    }
    if (!s->raise.again && options.n == 0 && s->raise.format == NULL && s->raise.condition == NULL)
        pl_syntax_error(c, message.items[0].end);
    s->items = arena_zalloc(c->mem, (options.n + 1) * sizeof *s->items);
    for (; s->n_items < options.n; s->n_items++) {
        struct span option = options.items[s->n_items];

        s->items[s->n_items].item = span_item(c, &option, names, "RAISE statement option");
        span_assignment_sign(c, &option);
        s->items[s->n_items].value = sql_expression(c, option);
    }
    return s;
}

struct pl_stmt *build_assert(struct compiler *c, int keyword, struct spans args)
{
    struct pl_stmt *s = stmt_at(c, PL_ASSERT, keyword, "ASSERT");

    if (args.n > 2)
        pl_syntax_error(c, args.items[1].end);
    s->expr = sql_expression(c, args.items[0]);
    s->args = sql_expressions(c, (struct spans){args.items + 1, args.n - 1});
    return s;
}

/* GET DIAGNOSTICS */

static void check_area(struct compiler *c, const struct pl_stmt *s, enum pl_item item,
                       const char *name)
{
    char *upper;

    if (item == ITEM_CONTEXT || s->stacked == (item != ITEM_ROW_COUNT))
        return;
    upper = arena_strdup(c->mem, name);
    for (char *p = upper; *p != 0; p++)
        *p = (char)toupper((unsigned char)*p);
    pl_fail(c, SQLSTATE_SYNTAX_ERROR, "diagnostics item %s is not allowed in GET %s DIAGNOSTICS",
            upper, s->stacked ? "STACKED" : "CURRENT");
}

struct pl_stmt *build_diagnostics(struct compiler *c, int keyword, struct span area,
                                  struct spans items)
{
    static const char *const names[N_ITEMS] = {
        "returned_sqlstate", "message_text",         "pg_exception_detail", "pg_exception_hint",
        "column_name",       "constraint_name",      "pg_datatype_name",    "table_name",
        "schema_name",       "pg_exception_context", "pg_context",          "row_count"};
    struct pl_stmt *s = stmt_at(c, PL_DIAGNOSTICS, keyword, "GET DIAGNOSTICS");

    s->stacked = span_accept(c, &area, "stacked");
    if (s->stacked)
        s->what = "GET STACKED DIAGNOSTICS";
    (void)span_accept(c, &area, "current");
    span_finish(c, area);
    s->items = arena_zalloc(c->mem, items.n * sizeof *s->items);
    for (; s->n_items < items.n; s->n_items++) {
        struct pl_item_use *use = &s->items[s->n_items];
        struct span item = items.items[s->n_items];

        use->target = span_target(c, &item);
        span_assignment_sign(c, &item);
        use->item = span_item(c, &item, names, "GET DIAGNOSTICS item");
        span_finish(c, item);
        check_area(c, s, use->item, names[use->item]);
    }
    return s;
}
