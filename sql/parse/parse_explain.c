/* The builders of EXPLAIN and its options: see parse_int.h. */
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/units.h"
#include "lemon/parse.h"
#include "sql/parse/ast_explain.h"
#include "sql/parse/parse_int.h"

static struct explain_stmt *explain_defaults(struct parser *p)
{
    struct explain_stmt *x = arena_zalloc(p->mem, sizeof *x);

    x->costs = true;
    x->timing = true;
    x->summary = true;
    x->format = "text";
    return x;
}

static bool option_on(struct parser *p, const struct token *name, const char *value)
{
    static const char *const on[] = {"on", "true", "1", "yes"};
    static const char *const off[] = {"off", "false", "0", "no"};

    if (value == NULL)
        return true;
    for (size_t i = 0; i < sizeof on / sizeof on[0]; i++) {
        if (strcasecmp(value, on[i]) == 0)
            return true;
        if (strcasecmp(value, off[i]) == 0)
            return false;
    }
    parser_fail(p, SQLSTATE_SYNTAX_ERROR, name->pos, "%s requires a Boolean value", name->str);
    return false;
}

/* The option takes a number of rows, or a Boolean. */
static size_t violations_max(struct parser *p, const struct token *name, const char *value)
{
    int64_t n = 0;

    if (value == NULL || !isdigit((unsigned char)value[0]))
        return option_on(p, name, value) ? EXPLAIN_VIOLATIONS_DEFAULT : 0;
    if (units_number(name->str, value, 0, EXPLAIN_VIOLATIONS_MAX, &n, NULL) != ST_OK)
        parser_fail(p, SQLSTATE_INVALID_PARAMETER_VALUE, name->pos,
                    "violations must be a number from 0 to %d", EXPLAIN_VIOLATIONS_MAX);
    return (size_t)n;
}

struct explain_stmt *explain_option(struct parser *p, struct explain_stmt *x, struct token name,
                                    const char *value)
{
    if (x == NULL)
        x = explain_defaults(p);
    if (strcmp(name.str, "analyze") == 0 || strcmp(name.str, "analyse") == 0)
        x->analyze = option_on(p, &name, value);
    else if (strcmp(name.str, "verbose") == 0)
        x->verbose = option_on(p, &name, value);
    else if (strcmp(name.str, "costs") == 0)
        x->costs = option_on(p, &name, value);
    else if (strcmp(name.str, "timing") == 0)
        x->timing = option_on(p, &name, value);
    else if (strcmp(name.str, "summary") == 0)
        x->summary = option_on(p, &name, value);
    else if (strcmp(name.str, "buffers") == 0)
        x->buffers = option_on(p, &name, value);
    else if (strcmp(name.str, "violations") == 0)
        x->violations_max = violations_max(p, &name, value);
    else if (strcmp(name.str, "settings") == 0 || strcmp(name.str, "wal") == 0)
        (void)option_on(p, &name, value); /* nothing to show for them */
    else if (strcmp(name.str, "format") == 0)
        x->format = value == NULL ? "text" : value;
    else
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, name.pos, "unrecognized EXPLAIN option \"%s\"",
                    name.str);
    return x;
}

struct stmt *explain_new(struct parser *p, struct explain_stmt *options, struct stmt *target)
{
    if (options == NULL)
        options = explain_defaults(p);
    options->stmt = target;
    return stmt_new(p, STMT_EXPLAIN, options);
}

/* Reads the options and the token after them. Options have no nested parentheses. An error of the
 * lexer ends them, and is found again when its turn comes. */
static size_t skip_options(struct lexer *lx, struct token *out_next)
{
    bool in_list = false;
    struct err ignored;
    size_t n = 0;

    for (; lex_next(lx, out_next, &ignored) == ST_OK; n++) {
        const int kind = out_next->kind;

        if (kind == 0 || kind == LEX_SEMICOLON || (kind == TK_LP && n > 0))
            return n;
        if (!in_list && kind != TK_LP && kind != TK_ANALYZE && kind != TK_VERBOSE)
            return n;
        in_list = kind == TK_LP || (in_list && kind != TK_RP);
    }
    out_next->kind = 0;
    return n;
}

size_t explain_count_options(struct lexer ahead)
{
    struct token next;

    return skip_options(&ahead, &next);
}

bool explain_change_begins(const struct token *first, struct lexer ahead)
{
    static const int verbs[] = {TK_ALTER,    TK_COMMENT, TK_CREATE,  TK_DROP,   TK_GRANT,
                                TK_REASSIGN, TK_REFRESH, TK_REINDEX, TK_REVOKE, TK_TRUNCATE};
    struct token next;

    if (first->kind != TK_EXPLAIN)
        return false;
    (void)skip_options(&ahead, &next);
    for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++) {
        if (next.kind == verbs[i])
            return true;
    }
    return false;
}
