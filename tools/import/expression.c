#include "tools/import/expression.h"

#include "tools/import/statement.h"
#include "tools/import/text.h"

enum { DEPTH_MAX = 50, TOKENS_MAX = 1000, ARGUMENTS_MAX = 32, SQL_BYTES_MAX = 16 << 10 };

enum kind {
    KIND_NONE, /* it cannot be translated */
    KIND_OTHER,
    KIND_NULL,
    KIND_BOOLEAN,
    KIND_INTEGER,
    KIND_DECIMAL,
    KIND_FLOAT,
    KIND_TEXT,
    KIND_JSON,
    KIND_TIME
};

struct term {
    enum kind kind;
    const char *sql;
    const char *literal; /* the value of a string constant */
    bool ignores_case;
};

struct translator {
    struct statement s;
    enum expression_use use;
    const struct source_table *table;
    struct arena *mem;
    int depth;
};

static const struct term none = {KIND_NONE, "", NULL, false};

/* Functions of one text. */
static const struct text_function {
    const char *names, *sql;
    enum kind result;
} text_functions[] = {
    {"lower lcase", "lower", KIND_TEXT},
    {"upper ucase", "upper", KIND_TEXT},
    {"trim", "btrim", KIND_TEXT},
    {"ltrim", "ltrim", KIND_TEXT},
    {"rtrim", "rtrim", KIND_TEXT},
    {"char_length character_length", "char_length", KIND_INTEGER},
    {"length octet_length", "octet_length", KIND_INTEGER},
};

/* Functions without arguments, apart from a precision. */
static const struct constant_function {
    const char *names, *sql;
    enum kind result;
} default_functions[] = {
    {"now current_timestamp localtime localtimestamp", "CURRENT_TIMESTAMP", KIND_TIME},
    {"curdate current_date", "CURRENT_DATE", KIND_TIME},
    {"uuid", "gen_random_uuid()::text", KIND_TEXT},
    {"rand", "random()", KIND_FLOAT},
    {"json_array", "'[]'::json", KIND_JSON},
    {"json_object", "'{}'::json", KIND_JSON},
};

static struct term parse_or(struct translator *t);

static bool is_number(enum kind kind)
{
    return kind >= KIND_INTEGER && kind <= KIND_FLOAT;
}

static enum kind kind_of(const struct source_column *c)
{
    struct bytes type = bytes_str(c->type);

    if (c->holds_json || text_in_list(type, "json"))
        return KIND_JSON;
    if (text_in_list(type, "tinyint bool boolean smallint mediumint int integer bigint"))
        return KIND_INTEGER;
    if (text_in_list(type, "decimal numeric"))
        return KIND_DECIMAL;
    if (text_in_list(type, "float double real"))
        return KIND_FLOAT;
    if (text_in_list(type, "char varchar tinytext text mediumtext longtext enum"))
        return KIND_TEXT;
    return text_in_list(type, "date datetime timestamp") ? KIND_TIME : KIND_OTHER;
}

static struct term term_of(enum kind kind, const char *sql)
{
    return (struct term){.kind = kind, .sql = sql};
}

/* Returns the kind that two operands share. */
static enum kind common_kind(enum kind a, enum kind b)
{
    if (a == KIND_NULL || b == KIND_NULL)
        return a == KIND_NULL ? b : a;
    if (is_number(a) && is_number(b))
        return a > b ? a : b;
    return a == b && a != KIND_OTHER ? a : KIND_NONE;
}

/* MySQL's truth values are integers. */
static struct term as_value(struct translator *t, struct term x)
{
    return x.kind == KIND_BOOLEAN ? term_of(KIND_INTEGER, arena_printf(t->mem, "%s::int", x.sql))
                                  : x;
}

static struct term as_condition(struct translator *t, struct term x)
{
    if (is_number(x.kind))
        return term_of(KIND_BOOLEAN, arena_printf(t->mem, "(%s <> 0)", x.sql));
    return x.kind == KIND_BOOLEAN ? x : none;
}

static struct term parse_column(struct translator *t, const char *name)
{
    const struct source_column *c = source_table_column(t->table, name);

    if (c == NULL || t->use == USE_DEFAULT || (t->use == USE_GENERATED && c->generated))
        return none;
    return (struct term){.kind = kind_of(c),
                         .sql = text_quoted(t->mem, '"', text_target_name(t->mem, c->name)),
                         .ignores_case = source_column_ignores_case(t->table, c)};
}

/* Translates JSON_UNQUOTE(JSON_EXTRACT(document, '$.a.b')), which gives "null" for a JSON null. */
static struct term parse_json_member(struct translator *t)
{
    static const char letters[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_.0123456789";
    struct term document, path;
    char *names;

    statement_expect(&t->s, "json_extract (");
    document = parse_or(t);
    statement_expect(&t->s, ",");
    path = parse_or(t);
    statement_expect(&t->s, ") )");
    if (document.kind != KIND_JSON || path.literal == NULL || strncmp(path.literal, "$.", 2) != 0 ||
        path.literal[1 + strspn(path.literal + 1, letters)] != '\0')
        return none;
    names = arena_strdup(t->mem, path.literal + 1);
    for (char *dot = names; (dot = strchr(dot, '.')) != NULL; *dot = ',')
        if (dot[1] < 'A' || strncasecmp(dot + 1, "null", 4) == 0)
            return none;
    return term_of(KIND_TEXT, arena_printf(t->mem, "coalesce(%s #>> '{%s}', (%s #> '{%s}')::text)",
                                           document.sql, names + 1, document.sql, names + 1));
}

static struct term join_arguments(struct translator *t, struct term *arguments, size_t n,
                                  bool concatenates)
{
    struct term result = term_of(KIND_NULL, "");

    for (size_t i = 0; i < n; i++) {
        struct term x = as_value(t, arguments[i]);

        if (concatenates && x.kind == KIND_INTEGER)
            x = term_of(KIND_TEXT, arena_printf(t->mem, "%s::text", x.sql));
        result.kind = common_kind(result.kind, x.kind);
        result.ignores_case |= x.ignores_case;
        result.sql = arena_printf(t->mem, "%s%s%s", result.sql,
                                  i == 0         ? ""
                                  : concatenates ? " || "
                                                 : ", ",
                                  x.sql);
    }
    result.sql = arena_printf(t->mem, "%s(%s)", concatenates ? "" : "coalesce", result.sql);
    return result.kind == KIND_TIME || (concatenates && result.kind != KIND_TEXT) ? none : result;
}

static struct term call(struct translator *t, struct bytes name, struct term *a, size_t n)
{
    for (size_t i = 0; i < sizeof text_functions / sizeof text_functions[0]; i++) {
        const struct text_function *f = &text_functions[i];

        if (text_in_list(name, f->names) && n == 1 && a[0].kind == KIND_TEXT)
            return (struct term){f->result, arena_printf(t->mem, "%s(%s)", f->sql, a[0].sql), NULL,
                                 f->result == KIND_TEXT && a[0].ignores_case};
    }
    for (size_t i = 0; i < sizeof default_functions / sizeof default_functions[0]; i++) {
        const struct constant_function *f = &default_functions[i];

        if (text_in_list(name, f->names) && t->use == USE_DEFAULT && n <= (f->result == KIND_TIME))
            return term_of(f->result, f->sql);
    }
    if (text_in_list(name, "concat coalesce ifnull") && n > 0)
        return join_arguments(t, a, n, text_in_list(name, "concat"));
    if (text_in_list(name, "abs") && n == 1 && is_number(a[0].kind))
        return term_of(a[0].kind, arena_printf(t->mem, "abs(%s)", a[0].sql));
    if (text_in_list(name, "if") && n == 3 && as_condition(t, a[0]).kind != KIND_NONE) {
        struct term result = join_arguments(t, a + 1, 2, false);

        result.sql =
            arena_printf(t->mem, "(CASE WHEN %s THEN %s ELSE %s END)", as_condition(t, a[0]).sql,
                         as_value(t, a[1]).sql, as_value(t, a[2]).sql);
        return result;
    }
    return none;
}

static struct term parse_call(struct translator *t, const char *name)
{
    struct term arguments[ARGUMENTS_MAX];
    size_t n = 0;

    if (strcasecmp(name, "json_unquote") == 0)
        return parse_json_member(t);
    while (!token_is_symbol(statement_peek(&t->s, 0), ')') && n < ARGUMENTS_MAX &&
           (n == 0 || statement_accept(&t->s, ",")))
        arguments[n++] = parse_or(t);
    statement_expect(&t->s, ")");
    return call(t, bytes_str(name), arguments, n);
}

static struct term parse_constant(struct translator *t, const struct token *token)
{
    const char *digits = token->text + (token->text[0] == '-');
    size_t len = strlen(digits);

    if (token->kind == TOKEN_STRING)
        return text_valid_length(bytes_of(token->text, token->len)) != token->len
                   ? none
                   : (struct term){KIND_TEXT, text_quoted(t->mem, '\'', token->text), token->text,
                                   false};
    if (strspn(digits, "0123456789.") != len || strchr(digits, '.') != strrchr(digits, '.'))
        return none;
    return term_of(strchr(digits, '.') != NULL ? KIND_DECIMAL : KIND_INTEGER,
                   digits == token->text ? digits : arena_printf(t->mem, "(%s)", token->text));
}

static struct term parse_primary(struct translator *t)
{
    struct statement *s = &t->s;
    const struct token *token;
    struct term x;

    if (statement_at_any(s, "_utf8mb4 _utf8mb3 _utf8 _ascii") ||
        (statement_at_any(s, "_latin1") && text_is_ascii(bytes_str(statement_peek(s, 1)->text))))
        statement_skip(s);
    token = statement_take(s);
    if (token->kind == TOKEN_STRING || token->kind == TOKEN_NUMBER)
        return parse_constant(t, token);
    if (token_is_symbol(token, '(')) {
        x = parse_or(t);
        statement_expect(s, ")");
        return x;
    }
    if (token_is(token, "NULL"))
        return term_of(KIND_NULL, "NULL");
    if (token_is(token, "TRUE") || token_is(token, "FALSE"))
        return term_of(KIND_BOOLEAN, token->text);
    if (token->kind == TOKEN_WORD && statement_accept(s, "("))
        return parse_call(t, token->text);
    if (token->kind != TOKEN_WORD && token->kind != TOKEN_QUOTED_NAME)
        return none;
    return parse_column(t, token->text);
}

/* MySQL computes with more bits than a column has, and gives NULL for a division by zero. */
static struct term compute(struct translator *t, struct term a, const char *symbol, struct term b)
{
    bool divides = strchr("/%", symbol[0]) != NULL;
    enum kind kind;

    a = as_value(t, a);
    b = as_value(t, b);
    kind = common_kind(a.kind, b.kind);
    if (!is_number(kind) || (divides && kind != KIND_INTEGER))
        return none;
    if (symbol[0] == '/')
        return term_of(kind, arena_printf(t->mem, "div(%s, nullif(%s, 0))", a.sql, b.sql));
    if (divides)
        b.sql = arena_printf(t->mem, "nullif(%s, 0)", b.sql);
    return term_of(kind, arena_printf(t->mem, "(%s::%s %s %s)", a.sql,
                                      kind == KIND_FLOAT ? "float8" : "numeric", symbol, b.sql));
}

static struct term parse_signed(struct translator *t)
{
    return statement_accept(&t->s, "-")
               ? compute(t, term_of(KIND_INTEGER, "0"), "-", parse_primary(t))
               : parse_primary(t);
}

static struct term parse_product(struct translator *t)
{
    struct term x = parse_signed(t);

    for (;;) {
        if (statement_accept(&t->s, "*"))
            x = compute(t, x, "*", parse_signed(t));
        else if (statement_accept(&t->s, "DIV"))
            x = compute(t, x, "/", parse_signed(t));
        else if (statement_accept(&t->s, "%") || statement_accept(&t->s, "MOD"))
            x = compute(t, x, "%", parse_signed(t));
        else
            return x;
    }
}

static struct term parse_sum(struct translator *t)
{
    struct term x = parse_product(t);

    while (token_is_symbol(statement_peek(&t->s, 0), '+') ||
           token_is_symbol(statement_peek(&t->s, 0), '-')) {
        const char *symbol = statement_take(&t->s)->text;

        x = compute(t, x, symbol, parse_product(t));
    }
    return x;
}

/* Text is only tested for equality, because the two systems sort it differently. */
static struct term compare(struct translator *t, struct term a, const char *symbol, struct term b)
{
    enum kind kind;

    a = as_value(t, a);
    b = as_value(t, b);
    kind = common_kind(a.kind, b.kind);
    if (kind == KIND_TEXT && text_in_list(bytes_str(symbol), "= <> !=")) {
        if (a.ignores_case || b.ignores_case)
            return term_of(KIND_BOOLEAN,
                           arena_printf(t->mem, "(lower(%s) %s lower(%s))", a.sql, symbol, b.sql));
    } else if (!is_number(kind) && (kind != KIND_TIME || t->use != USE_CHECK)) {
        return none;
    }
    return term_of(KIND_BOOLEAN, arena_printf(t->mem, "(%s %s %s)", a.sql, symbol, b.sql));
}

static struct term combine(struct translator *t, struct term a, const char *word, struct term b)
{
    a = as_condition(t, a);
    b = as_condition(t, b);
    /* IN and BETWEEN repeat their operand, so nesting could multiply the length. */
    if (strlen(a.sql) + strlen(b.sql) > SQL_BYTES_MAX)
        return none;
    return term_of(common_kind(a.kind, b.kind),
                   arena_printf(t->mem, "(%s %s %s)", a.sql, word, b.sql));
}

static struct term negate(struct translator *t, struct term x)
{
    x = as_condition(t, x);
    return term_of(x.kind, arena_printf(t->mem, "(NOT %s)", x.sql));
}

/* Parses IN or BETWEEN. */
static struct term parse_range(struct translator *t, struct term x)
{
    struct term result;

    if (statement_accept(&t->s, "BETWEEN")) {
        result = compare(t, x, ">=", parse_sum(t));
        statement_expect(&t->s, "AND");
        return combine(t, result, "AND", compare(t, x, "<=", parse_sum(t)));
    }
    statement_expect(&t->s, "IN (");
    result = compare(t, x, "=", parse_sum(t));
    while (statement_accept(&t->s, ","))
        result = combine(t, result, "OR", compare(t, x, "=", parse_sum(t)));
    statement_expect(&t->s, ")");
    return result;
}

static struct term parse_predicate(struct translator *t)
{
    static const char *const operators[][2] = {{"< >", "<>"}, {"! =", "<>"}, {"< =", "<="},
                                               {"> =", ">="}, {"<", "<"},    {">", ">"},
                                               {"=", "="}};
    struct statement *s = &t->s;
    struct term x = parse_sum(t);

    for (size_t i = 0; i < sizeof operators / sizeof operators[0]; i++)
        if (statement_accept(s, operators[i][0]))
            return compare(t, x, operators[i][1], parse_sum(t));
    if (statement_accept(s, "IS")) {
        const char *negation = statement_accept(s, "NOT") ? "NOT " : "";

        statement_expect(s, "NULL");
        return term_of(x.kind == KIND_NONE ? KIND_NONE : KIND_BOOLEAN,
                       arena_printf(t->mem, "(%s IS %sNULL)", x.sql, negation));
    }
    if (statement_accept(s, "NOT"))
        return negate(t, parse_range(t, x));
    return statement_at_any(s, "IN BETWEEN") ? parse_range(t, x) : x;
}

static struct term parse_not(struct translator *t)
{
    return statement_accept(&t->s, "NOT") ? negate(t, parse_predicate(t)) : parse_predicate(t);
}

static struct term parse_and(struct translator *t)
{
    struct term x = parse_not(t);

    while (statement_accept(&t->s, "AND"))
        x = combine(t, x, "AND", parse_not(t));
    return x;
}

static struct term parse_or(struct translator *t)
{
    struct term x;

    if (++t->depth > DEPTH_MAX)
        statement_fail(&t->s, "less nesting");
    x = parse_and(t);
    while (statement_accept(&t->s, "OR"))
        x = combine(t, x, "OR", parse_and(t));
    t->depth--;
    return x;
}

static struct term assign(struct translator *t, struct term x, const struct source_column *column)
{
    enum kind kind = kind_of(column);

    x = as_value(t, x);
    if (x.kind == KIND_TEXT && t->use == USE_DEFAULT && strcmp(column->type, "uuid") == 0)
        return term_of(KIND_OTHER, arena_printf(t->mem, "%s::uuid", x.sql));
    if (x.kind == KIND_JSON && kind == KIND_TEXT)
        return t->use == USE_DEFAULT ? term_of(kind, arena_printf(t->mem, "%s::text", x.sql))
                                     : none;
    if (kind == KIND_TIME && t->use != USE_DEFAULT)
        return none;
    return common_kind(x.kind, kind) != KIND_NONE ? x : none;
}

const char *expression_translate(const struct expression *e, enum expression_use use,
                                 const struct source_table *table,
                                 const struct source_column *column, struct arena *mem)
{
    struct translator t = {.use = use, .table = table};
    const char *sql = NULL;
    struct term x;

    if (e->n_tokens == 0 || e->n_tokens > TOKENS_MAX)
        return NULL;
    statement_init(&t.s);
    t.mem = &t.s.mem;
    for (size_t i = 0; i < e->n_tokens; i++)
        *ARRAY_PUSH(&t.s.tokens) = e->tokens[i];
    *ARRAY_PUSH(&t.s.tokens) = (struct token){.kind = TOKEN_END_OF_INPUT, .text = ""};
    x = parse_or(&t);
    if (column != NULL)
        x = assign(&t, x, column);
    else if (use == USE_CHECK)
        x = as_condition(&t, x);
    else if (x.kind == KIND_JSON || x.kind == KIND_NULL || x.literal != NULL)
        x = none;
    else if (use == USE_UNIQUE_INDEX && x.ignores_case && strncmp(x.sql, "lower(", 6) != 0)
        x.sql = arena_printf(t.mem, "lower(%s)", x.sql);
    if (x.kind != KIND_NONE && t.s.expected == NULL && statement_ended(&t.s))
        sql = arena_printf(mem, "(%s)", x.sql);
    statement_fini(&t.s);
    return sql;
}
