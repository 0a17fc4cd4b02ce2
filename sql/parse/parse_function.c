/*
 * CREATE, ALTER, DROP FUNCTION; COMMENT, GRANT and REVOKE on functions. They are read word by word: whether a parameter begins with a
 * name or with its type shows only at its end, and a body may have semicolons. Types and expressions in them are the grammar's.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lemon/parse.h"
#include "sql/limits.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"
#include "sql/parse/words.h"

enum {
    BEGIN_WORDS = 24, /* within which it shows that a statement is about functions */
    TYPE_WORDS = 24,  /* of the longest type */
    PARAMS_MAX = 1700
};

static bool good(const struct words *w)
{
    return w->p->st == ST_OK;
}

static bool accept_kind(struct words *w, int kind)
{
    bool is = words_next(w)->kind == kind;

    w->at += is;
    return is;
}

static void expect_kind(struct words *w, int kind)
{
    if (!accept_kind(w, kind))
        words_refuse(w);
}

static bool says_function(const struct words *w)
{
    return words_are(w, "function", NULL) || words_are(w, "routine", NULL) ||
           words_are(w, "procedure", NULL) || words_are(w, "aggregate", NULL);
}

bool function_stmt_begins(struct parser *p, const struct token *first, struct lexer lx)
{
    struct token tokens[BEGIN_WORDS];
    struct words w = {.p = p, .list = {tokens, 1}};
    bool on = first->kind == TK_GRANT || first->kind == TK_REVOKE || first->kind == TK_COMMENT;

    if (!on && first->kind != TK_CREATE && first->kind != TK_ALTER && first->kind != TK_DROP)
        return false;
    while (w.list.n < (on ? BEGIN_WORDS : 4) && lex_next(&lx, &tokens[w.list.n], NULL) == ST_OK &&
           tokens[w.list.n].kind != 0 && tokens[w.list.n].kind != LEX_SEMICOLON)
        w.list.n++;
    w.at = 1;
    if (!on) {
        (void)words_accept_both(&w, "or", "replace");
        return says_function(&w);
    }
    while (w.at < w.list.n && !accept_kind(&w, TK_ON))
        w.at++;
    if (!says_function(&w) || (first->kind != TK_COMMENT && words_are(&w, "aggregate", NULL)))
        return false;
    w.at++; /* a table may be called so */
    return words_next(&w)->kind != TK_TO && words_next(&w)->kind != TK_FROM &&
           words_next(&w)->kind != TK_COMMA && words_next(&w)->kind != TK_DOT;
}

/* Pieces */

/* The text of the words from the next one up to `end`, behind `before`. */
static struct bytes text_until(const struct words *w, size_t end, const char *before)
{
    uint32_t from = w->list.items[w->at].begin, to = w->list.items[end - 1].end;

    return bytes_str(arena_printf(w->p->mem, "%s%.*s", before, (int)(to - from),
                                  (const char *)w->p->text.ptr + from));
}

/* Where the item of a list ends that begins here; with `or_default` where its default begins, if that is earlier. */
static size_t item_end(const struct words *w, bool or_default)
{
    size_t end = w->at;

    for (int depth = 0; end < w->list.n; end++) {
        int kind = w->list.items[end].kind;

        if (depth == 0 && (kind == TK_COMMA || kind == TK_RP ||
                           (or_default && (kind == TK_DEFAULT || kind == TK_EQ))))
            break;
        depth += (kind == TK_LP || kind == TK_LB) - (kind == TK_RP || kind == TK_RB);
    }
    return end;
}

static struct ident take_name(struct words *w)
{
    const struct token *t = words_next(w);
    uint8_t c = t->kind == 0 ? 0 : w->p->text.ptr[t->begin];

    if (t->kind == TK_SCONST ||
        !(c == '"' || c == '_' || c >= 0x80 || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z')))
        words_refuse(w);
    else
        w->at++;
    return ident_of(*t);
}

static struct ident_list take_dotted(struct words *w)
{
    struct ident_list parts = {NULL, 0};

    do
        parts = ident_add(w->p, parts, take_name(w));
    while (good(w) && accept_kind(w, TK_DOT));
    return parts;
}

/* table.column%TYPE */
static bool is_like_column(const struct words *w, size_t end)
{
    const struct token *t = w->list.items;

    return end >= w->at + 5 && t[w->at + 1].kind == TK_DOT && t[end - 2].kind == TK_PERCENT &&
           t[end - 1].kind == TK_TYPE;
}

/* Takes the words up to `end` if they are one type. */
static bool accept_type(struct words *w, size_t end, struct function_param *out)
{
    struct expr *e;

    if (is_like_column(w, end)) {
        out->like = take_dotted(w);
        expect_kind(w, TK_PERCENT);
        expect_kind(w, TK_TYPE);
        return true;
    }
    if (end <= w->at || end - w->at > TYPE_WORDS ||
        sql_parse_expr(text_until(w, end, "NULL::"), w->p->mem, &e, NULL) != ST_OK ||
        e->kind != EXPR_CAST || e->cast.arg->kind != EXPR_CONST)
        return false;
    out->type = e->cast.type;
    out->type.pos = 0;
    w->at = end;
    return true;
}

/* What follows a result's type is known by not being a part of it. */
static void take_longest_type(struct words *w, struct function_param *out)
{
    size_t end = w->list.n < w->at + TYPE_WORDS ? w->list.n : w->at + TYPE_WORDS;

    for (size_t i = w->at; i < end; i++) {
        if (w->list.items[i].kind == TK_AS || w->list.items[i].kind == TK_SCONST)
            end = i;
    }
    while (end > w->at && !accept_type(w, end, out))
        end--;
    if (out->type.name == NULL && out->like.n == 0)
        words_refuse(w);
}

/* Blanks before it keep the positions in errors right. */
static struct expr *take_expr(struct words *w, size_t end)
{
    struct expr *e = NULL;

    if (end == w->at)
        words_refuse(w);
    if (good(w))
        w->p->st = sql_parse_expr(
            text_until(w, end, arena_printf(w->p->mem, "%*s", words_next(w)->pos - 1, "")),
            w->p->mem, &e, w->p->err);
    w->at = end;
    return e;
}

static bool accept_mode(struct words *w, enum function_mode *out)
{
    if (words_accept_both(w, "in", "out") || words_accept(w, "inout"))
        *out = MODE_INOUT;
    else if (words_accept(w, "out"))
        *out = MODE_OUT;
    else if (words_accept(w, "variadic"))
        *out = MODE_VARIADIC;
    else
        return words_accept(w, "in");
    return true;
}

/* [mode] [name] type, or name mode type; then perhaps a default. */
static struct function_param take_param(struct words *w, enum function_mode mode)
{
    struct function_param a = {.mode = mode};
    bool has_mode = mode == MODE_TABLE || accept_mode(w, &a.mode);
    size_t end = item_end(w, true);

    if (mode == MODE_TABLE || !accept_type(w, end, &a)) {
        a.name = take_name(w).name;
        if (!has_mode && w->at + 1 < end)
            (void)accept_mode(w, &a.mode);
        if (good(w) && !accept_type(w, end, &a))
            words_refuse(w);
    }
    if (good(w) && (accept_kind(w, TK_DEFAULT) || accept_kind(w, TK_EQ)))
        a.fallback = take_expr(w, item_end(w, false));
    return a;
}

static void take_params(struct words *w, enum function_mode mode, struct function_name *f)
{
    expect_kind(w, TK_LP);
    if (mode != MODE_TABLE && accept_kind(w, TK_RP))
        return;
    do {
        struct function_param a = take_param(w, mode);

        f->params = vec_grow(w->p, f->params, f->n_params, sizeof *f->params);
        f->params[f->n_params++] = a;
        if (f->n_params > PARAMS_MAX)
            parser_fail(w->p, SQLSTATE_TOO_MANY_ARGUMENTS, 0,
                        "functions cannot have more than %d parameters", PARAMS_MAX);
        if (good(w))
            w->p->st = limit_memory(w->p->mem, w->p->err);
    } while (good(w) && accept_kind(w, TK_COMMA));
    expect_kind(w, TK_RP);
}

static void refuse_aggregate(struct words *w, const char *what, const char *hint)
{
    if (!good(w))
        return;
    parser_fail(w->p, SQLSTATE_FEATURE_NOT_SUPPORTED, words_next(w)->pos,
                "aggregates with %s are not supported", what);
    if (w->p->err != NULL)
        (void)err_hint(w->p->err, "%s", hint);
}

/* (*) is no parameter. The old form of CREATE AGGREGATE has its options here instead. */
static void take_aggregate_params(struct words *w, struct function_name *f)
{
    const struct token *t = &w->list.items[w->at];
    size_t left = w->list.n - w->at;

    if (left > 2 && t[2].kind == TK_EQ)
        return;
    for (size_t i = 0; i < left; i++) {
        if (t[i].kind == TK_ORDER)
            refuse_aggregate(w, "ORDER BY", "Sort in the call: agg(x ORDER BY y).");
    }
    if (left > 2 && t[1].kind == TK_STAR && t[2].kind == TK_RP)
        w->at += 3;
    else
        take_params(w, MODE_IN, f);
}

static void take_function(struct words *w, struct function_stmt *s)
{
    struct function_name f = {.name = qual_of(w->p, take_dotted(w))};

    f.has_params = words_next(w)->kind == TK_LP || s->act == FUNCTION_CREATE;
    if (good(w) && s->aggregate)
        take_aggregate_params(w, &f);
    else if (good(w) && f.has_params)
        take_params(w, MODE_IN, &f);
    s->names = vec_grow(w->p, s->names, s->n_names, sizeof *s->names);
    s->names[s->n_names++] = f;
}

void function_names(struct words *w, struct function_stmt *s)
{
    do
        take_function(w, s);
    while (good(w) && accept_kind(w, TK_COMMA));
}

/* Options */

static void once(struct words *w, bool said)
{
    if (said)
        parser_fail(w->p, SQLSTATE_SYNTAX_ERROR, w->list.items[w->at - 1].pos,
                    "conflicting or redundant options");
}

static bool set_letter(struct words *w, char *option, char letter)
{
    once(w, *option != 0);
    *option = letter;
    return true;
}

static bool set_number(struct words *w, const char *what, double *option)
{
    bool negative = accept_kind(w, TK_MINUS);

    once(w, *option != 0);
    *option = strtod(words_next(w)->str, NULL);
    if (!accept_kind(w, TK_ICONST))
        expect_kind(w, TK_FCONST);
    if (negative || *option <= 0)
        parser_fail(w->p, SQLSTATE_INVALID_PARAMETER_VALUE, 0, "%s must be positive", what);
    return true;
}

static bool set_parallel(struct words *w, char *option)
{
    char letter = words_next(w)->str[0];

    if (!words_accept(w, "safe") && !words_accept(w, "restricted") && !words_accept(w, "unsafe"))
        words_refuse(w);
    return set_letter(w, option, letter);
}

static bool refuse_option(struct words *w, const char *what)
{
    parser_fail(w->p, SQLSTATE_FEATURE_NOT_SUPPORTED, words_next(w)->pos,
                "functions with %s are not supported yet", what);
    return true;
}

/* Returns the end of the SET or RESET clause that begins at the next word. */
static size_t setting_end(const struct words *w)
{
    struct words ahead = *w;
    bool resets = words_accept(&ahead, "reset");

    ahead.at += !resets;
    if (words_accept_both(&ahead, "time", "zone") || (!resets && words_accept(&ahead, "schema")))
        return ahead.at + !resets;
    do
        ahead.at++;
    while (accept_kind(&ahead, TK_DOT));
    if (resets || words_are(&ahead, "from", "current"))
        return ahead.at;
    ahead.at++; /* TO or = */
    do
        ahead.at += 1 + (words_next(&ahead)->kind == TK_MINUS);
    while (accept_kind(&ahead, TK_COMMA));
    return ahead.at;
}

/* The clause is parsed as the statement that it resembles. */
static bool take_setting(struct words *w, struct function_stmt *s)
{
    size_t end = setting_end(w) < w->list.n ? setting_end(w) : w->list.n;
    struct function_setting clause = {0};
    struct words after = {w->p, w->list, end, w->end};
    struct bytes text = text_until(w, end, "");
    const struct set_stmt *set = NULL;
    struct stmt_list list;

    clause.from_current = words_are(w, "set", NULL) && words_accept_both(&after, "from", "current");
    if (clause.from_current)
        text = bytes_str(arena_printf(w->p->mem, "%s TO DEFAULT", (const char *)text.ptr));
    if (sql_parse(text, w->p->mem, &list, NULL) == ST_OK && list.n == 1 &&
        list.items[0]->kind == STMT_SET)
        set = list.items[0]->set;
    if (set == NULL || set->set > SET_RESET_ALL || set->scope != SET_SESSION) {
        words_refuse(w);
        return true;
    }
    clause.name = set->set == SET_RESET_ALL ? NULL : set->name;
    if (set->set == SET_VALUE)
        clause.value = deparse_setting(set->name, &set->values, w->p->mem);
    s->settings = vec_grow(w->p, s->settings, s->n_settings, sizeof *s->settings);
    s->settings[s->n_settings++] = clause;
    w->at = after.at;
    return true;
}

/* What CREATE and ALTER have in common. False: it is none of that. */
static bool accept_option(struct words *w, struct function_stmt *s)
{
    struct function_options *o = &s->options;
    char first = words_next(w)->str[0];
    bool called = words_are(w, "called", "on");

    if (words_accept(w, "immutable") || words_accept(w, "stable") || words_accept(w, "volatile"))
        return set_letter(w, &o->volatility, first);
    if (words_accept(w, "strict"))
        return set_letter(w, &o->strict, 't');
    if (words_accept(w, "called") || words_accept_both(w, "returns", "null")) {
        words_expect(w, "on");
        words_expect(w, "null");
        words_expect(w, "input");
        return set_letter(w, &o->strict, called ? 'f' : 't');
    }
    if (words_accept(w, "leakproof") || words_accept_both(w, "not", "leakproof"))
        return set_letter(w, &o->leakproof, first == 'l' ? 't' : 'f');
    if (words_accept(w, "parallel"))
        return set_parallel(w, &o->parallel);
    if (words_accept(w, "cost"))
        return set_number(w, "COST", &o->cost);
    if (words_accept(w, "rows"))
        return set_number(w, "ROWS", &o->rows);
    (void)words_accept(w, "external");
    if (words_accept_both(w, "security", "definer"))
        return set_letter(w, &o->definer, 't');
    if (words_are(w, "set", NULL) || words_are(w, "reset", NULL))
        return take_setting(w, s);
    if (words_are(w, "support", NULL) || words_are(w, "window", NULL))
        return refuse_option(w, "SUPPORT or WINDOW");
    return words_accept_both(w, "security", "invoker") && set_letter(w, &o->definer, 'f');
}

/* CREATE */

static void take_result(struct words *w, struct function_stmt *s)
{
    struct function_param *result = arena_zalloc(w->p->mem, sizeof *result);

    if (words_are(w, "returns", "null") || !words_accept(w, "returns"))
        return;
    s->gives_rows = words_are(w, "table", NULL) || words_are(w, "setof", NULL);
    if (words_accept(w, "table")) {
        take_params(w, MODE_TABLE, &s->names[0]);
        return;
    }
    (void)words_accept(w, "setof");
    take_longest_type(w, result);
    s->result = result;
}

static void refuse_definition(struct words *w, const char *why)
{
    parser_fail(w->p, SQLSTATE_INVALID_FUNCTION_DEFINITION, 0, "%s", why);
}

/* RETURN x is kept as SELECT x. Either form is the last thing in the statement. */
static void take_standard_body(struct words *w, struct function_stmt *s)
{
    size_t end = w->list.n;

    if (s->text != NULL)
        refuse_definition(w, "duplicate function body specified");
    s->form = words_accept(w, "return") ? BODY_RETURN : BODY_ATOMIC;
    s->text = "";
    if (s->form == BODY_RETURN) {
        if (w->at < end)
            s->text = (const char *)text_until(w, end, "SELECT ").ptr;
        (void)take_expr(w, end);
        return;
    }
    w->at += 2;
    if (w->at < end - 1)
        s->text = (const char *)text_until(w, end - 1, "").ptr;
    w->at = w->at < end ? end - 1 : end;
    expect_kind(w, TK_END);
}

static void check_language(struct words *w, const char *language, struct function_stmt *s)
{
    if (language == NULL && s->form == BODY_STRING)
        refuse_definition(w, "no language specified");
    else if (language != NULL && strcmp(language, "plpgsql") == 0)
        s->language = LANGUAGE_PLPGSQL;
    else if (language != NULL &&
             (strcmp(language, "c") == 0 || strcmp(language, "internal") == 0)) {
        parser_fail(w->p, SQLSTATE_FEATURE_NOT_SUPPORTED, 0,
                    "functions in language \"%s\" are not supported yet", language);
        (void)err_hint(w->p->err, "Functions can be written in LANGUAGE sql or plpgsql.");
    } else if (language != NULL && strcmp(language, "sql") != 0)
        parser_fail(w->p, SQLSTATE_UNDEFINED_OBJECT, 0, "language \"%s\" does not exist", language);
    if (s->text == NULL)
        refuse_definition(w, "no function body specified");
    if (s->language != LANGUAGE_SQL && s->form != BODY_STRING)
        refuse_definition(w, "inline SQL function body only valid for language SQL");
}

static void take_create(struct words *w, struct function_stmt *s)
{
    const char *language = NULL;
    bool two_strings = false;

    take_function(w, s);
    if (good(w) && !s->procedure)
        take_result(w, s);
    while (good(w) && w->at < w->list.n) {
        if (words_accept(w, "language")) {
            once(w, language != NULL);
            language = words_next(w)->str;
            if (!accept_kind(w, TK_SCONST))
                (void)take_name(w);
        } else if (words_accept(w, "as")) {
            once(w, s->text != NULL);
            s->text = words_next(w)->str;
            expect_kind(w, TK_SCONST);
            two_strings = accept_kind(w, TK_COMMA) && accept_kind(w, TK_SCONST);
        } else if (words_are(w, "return", NULL) || words_are(w, "begin", "atomic")) {
            take_standard_body(w, s);
        } else if (!accept_option(w, s)) {
            words_refuse(w);
        }
    }
    if (good(w))
        check_language(w, language, s);
    if (two_strings)
        parser_fail(w->p, SQLSTATE_INVALID_FUNCTION_DEFINITION, 0,
                    "only one AS item needed for language \"%s\"",
                    language != NULL ? language : "sql");
}

/* CREATE AGGREGATE */

/* These take any value. */
static bool is_planner_hint(const char *option)
{
    return strcmp(option, "sspace") == 0 || strcmp(option, "combinefunc") == 0 ||
           strcmp(option, "sortop") == 0 || strcmp(option, "finalfunc_modify") == 0;
}

static void take_option_type(struct words *w, struct function_param *out)
{
    if (!accept_type(w, item_end(w, false), out))
        words_refuse(w);
}

static void take_base_type(struct words *w, struct function_name *f)
{
    if (strcasecmp(words_next(w)->str, "any") == 0) {
        w->at++;
        return;
    }
    f->params = arena_zalloc(w->p->mem, sizeof *f->params);
    f->params->mode = MODE_IN;
    f->n_params = 1;
    take_option_type(w, f->params);
}

static void take_aggregate_option(struct words *w, struct function_stmt *s)
{
    struct aggregate_options *a = &s->definition;
    const char *option = take_name(w).name;

    (void)accept_kind(w, TK_EQ);
    if (!good(w))
        return;
    if (strcmp(option, "sfunc") == 0) {
        a->step = qual_of(w->p, take_dotted(w));
    } else if (strcmp(option, "finalfunc") == 0) {
        a->final = qual_of(w->p, take_dotted(w));
    } else if (strcmp(option, "stype") == 0) {
        take_option_type(w, &a->state);
    } else if (strcmp(option, "basetype") == 0 && s->names[0].n_params == 0) {
        take_base_type(w, &s->names[0]);
    } else if (strcmp(option, "initcond") == 0) {
        const char *sign = accept_kind(w, TK_MINUS) ? "-" : "";

        a->initial = arena_printf(w->p->mem, "%s%s", sign, words_option_value(w));
    } else if (strcmp(option, "parallel") == 0) {
        (void)set_parallel(w, &s->options.parallel);
    } else if (is_planner_hint(option)) {
        a->ignored = option;
        w->at = item_end(w, false);
    } else {
        refuse_aggregate(w, arena_printf(w->p->mem, "option \"%s\"", option),
                         "Define it with SFUNC, STYPE, INITCOND and FINALFUNC.");
    }
}

static void take_aggregate(struct words *w, struct function_stmt *s)
{
    take_function(w, s);
    expect_kind(w, TK_LP);
    do
        take_aggregate_option(w, s);
    while (good(w) && accept_kind(w, TK_COMMA));
    expect_kind(w, TK_RP);
    if (s->definition.state.type.name == NULL)
        refuse_definition(w, "aggregate stype must be specified");
    if (s->definition.step.name == NULL)
        refuse_definition(w, "aggregate sfunc must be specified");
    s->text = "";
}

/* The others */

static void take_alter(struct words *w, struct function_stmt *s)
{
    take_function(w, s);
    if (words_are(w, "rename", "to") || words_are(w, "set", "schema")) {
        s->act = words_are(w, "rename", "to") ? FUNCTION_RENAME : FUNCTION_MOVE;
        w->at += 2;
        s->text = take_name(w).name;
    } else if (words_accept_both(w, "owner", "to")) {
        s->act = FUNCTION_OWNER;
        s->owner = words_role(w, false);
    } else {
        do {
            if (!accept_option(w, s))
                words_refuse(w);
        } while (good(w) && w->at < w->list.n && !words_accept(w, "restrict"));
    }
}

static void take_drop(struct words *w, struct function_stmt *s)
{
    s->if_exists = words_accept_both(w, "if", "exists");
    function_names(w, s);
    s->cascade = words_cascade(w);
}

static void take_comment(struct words *w, struct function_stmt *s)
{
    take_function(w, s);
    words_expect(w, "is");
    if (words_accept(w, "null"))
        return;
    s->text = words_next(w)->str;
    expect_kind(w, TK_SCONST);
}

static void take_stmt(struct words *w, struct function_stmt *s)
{
    int verb = w->list.items[w->at++].kind;

    if (verb == TK_GRANT || verb == TK_REVOKE) {
        s->act = FUNCTION_GRANT;
        s->grant = grant_on_functions(w, verb == TK_REVOKE, s);
        return;
    }
    s->replace = verb == TK_CREATE && words_accept_both(w, "or", "replace");
    if (verb == TK_COMMENT)
        words_expect(w, "on");
    s->routine = verb != TK_CREATE && words_accept(w, "routine");
    s->procedure = !s->routine && words_accept(w, "procedure");
    s->aggregate = !s->routine && !s->procedure && words_accept(w, "aggregate");
    if (!s->routine && !s->procedure && !s->aggregate)
        words_expect(w, "function");
    s->act = verb == TK_CREATE  ? FUNCTION_CREATE
             : verb == TK_ALTER ? FUNCTION_ALTER
             : verb == TK_DROP  ? FUNCTION_DROP
                                : FUNCTION_COMMENT;
    if (verb == TK_CREATE && s->aggregate)
        take_aggregate(w, s);
    else if (verb == TK_CREATE)
        take_create(w, s);
    else if (verb == TK_ALTER)
        take_alter(w, s);
    else if (verb == TK_DROP)
        take_drop(w, s);
    else
        take_comment(w, s);
    words_end(w);
}

enum status function_stmt_read(struct parser *p, struct lexer *lx, struct token t,
                               struct token *out_last, bool *out_more)
{
    struct function_stmt *s = arena_zalloc(p->mem, sizeof *s);
    struct words w = {.p = p};
    int open = 0; /* BEGIN ATOMIC, and CASE within it */
    enum status st = ST_OK;

    while (t.kind != 0 && (t.kind != LEX_SEMICOLON || open > 0)) {
        if (open > 0)
            open += (t.kind == TK_CASE) - (t.kind == TK_END);
        else if (w.list.n > 0 && out_last->kind == TK_BEGIN && strcmp(t.str, "atomic") == 0)
            open = 1;
        w.list = token_add(p, w.list, t);
        *out_last = t;
        TRY(limit_memory(p->mem, p->err));
        TRY(lex_next(lx, &t, p->err));
    }
    *out_more = t.kind == LEX_SEMICOLON;
    w.end = (struct token){.str = "", .pos = t.pos};
    take_stmt(&w, s);
    p->result = stmt_new(p, STMT_FUNCTION, s);
    st = p->st;
out:
    return st;
}
