#include "sql/types/jsonpath.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/arena_array.h"
#include "sql/limits.h"
#include "sql/types/json.h"
#include "sql/types/numeric.h"
#include "sql/types/utf8.h"

/* Words */

static const char *const words[] = {
    [JSONPATH_OR] = "||",
    [JSONPATH_AND] = "&&",
    [JSONPATH_EQUAL] = "==",
    [JSONPATH_NOT_EQUAL] = "!=",
    [JSONPATH_LESS] = "<",
    [JSONPATH_LESS_EQUAL] = "<=",
    [JSONPATH_GREATER] = ">",
    [JSONPATH_GREATER_EQUAL] = ">=",
    [JSONPATH_STARTS_WITH] = "starts with",
    [JSONPATH_LIKE_REGEX] = "like_regex",
    [JSONPATH_ADD] = "+",
    [JSONPATH_SUB] = "-",
    [JSONPATH_MUL] = "*",
    [JSONPATH_DIV] = "/",
    [JSONPATH_MOD] = "%",
    [JSONPATH_PLUS] = "+",
    [JSONPATH_MINUS] = "-",
    [JSONPATH_TYPE] = "type",
    [JSONPATH_SIZE] = "size",
    [JSONPATH_ABS] = "abs",
    [JSONPATH_FLOOR] = "floor",
    [JSONPATH_CEILING] = "ceiling",
    [JSONPATH_DOUBLE] = "double",
    [JSONPATH_DATETIME] = "datetime",
    [JSONPATH_KEYVALUE] = "keyvalue",
};

const char *jsonpath_word(enum jsonpath_kind kind)
{
    return words[kind];
}

/* Tokens */

enum token_kind {
    TOKEN_END,
    TOKEN_SIGN, /* in `text`: "(", "&&" ... */
    TOKEN_WORD, /* a name without quotes: all but those of keys may be keywords */
    TOKEN_STRING,
    TOKEN_NUMBER,
    TOKEN_VARIABLE
};

struct token {
    enum token_kind kind;
    struct bytes raw;  /* as it was written */
    struct bytes text; /* what it says */
};

struct parser {
    struct bytes text;
    size_t at;
    struct token next;
    struct arena *mem;
    struct err *err;
    unsigned filters, subscripts; /* around: @ and last mean something there */
    unsigned n_chained;           /* binary operators so far */
};

/* A chain of operators is read in a loop, but is a tree as deep as it is long for all who walk it. */
static enum status count_chained(struct parser *p)
{
    enum { CHAINED_MAX = 5000 };

    if (++p->n_chained <= CHAINED_MAX)
        return ST_OK;
    return err_set(p->err, ST_REJECT, SQLSTATE_STATEMENT_TOO_COMPLEX,
                   "a jsonpath may have at most %d binary operators", CHAINED_MAX);
}

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\n' || c == '\r' || c == '\f';
}

static bool is_plain(uint8_t c)
{
    return c != 0 && strchr("?%$.[]{}()|&!=<>@#,*:-+/\\\"", c) == NULL && !is_blank(c);
}

static enum status bad_syntax(struct parser *p)
{
    if (p->next.kind == TOKEN_END)
        return err_set(p->err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "syntax error at end of jsonpath input");
    return err_set(p->err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                   "syntax error at or near \"%.*s\" of jsonpath input", (int)p->next.raw.len,
                   (const char *)p->next.raw.ptr);
}

static void skip_blanks(struct parser *p)
{
    while (p->at < p->text.len) {
        const uint8_t *s = p->text.ptr + p->at;
        size_t left = p->text.len - p->at;

        if (is_blank(s[0])) {
            p->at++;
        } else if (left >= 2 && s[0] == '/' && s[1] == '*') {
            const uint8_t *end = memmem(s + 2, left - 2, "*/", 2);

            if (end == NULL)
                return;
            p->at = (size_t)(end + 2 - p->text.ptr);
        } else {
            return;
        }
    }
}

static void put_char(struct buf *out, unsigned c)
{
    uint8_t bytes[4];

    buf_put(out, bytes, utf8_put(c, bytes));
}

/* n hexadecimal digits at `at`, which moves behind them; false if there are fewer. */
static bool read_hex(struct parser *p, size_t least, size_t most, unsigned *out)
{
    size_t n = 0;

    for (*out = 0; n < most && p->at < p->text.len && isxdigit(p->text.ptr[p->at]); n++) {
        uint8_t c = p->text.ptr[p->at++];

        *out = *out * 16 + (unsigned)(isdigit(c) ? c - '0' : (c | 0x20) - 'a' + 10);
    }
    return n >= least;
}

static bool read_unicode(struct parser *p, unsigned *out)
{
    bool braces = p->at < p->text.len && p->text.ptr[p->at] == '{';

    p->at += braces;
    if (!read_hex(p, braces ? 1 : 4, braces ? 6 : 4, out))
        return false;
    if (braces && (p->at == p->text.len || p->text.ptr[p->at++] != '}'))
        return false;
    return *out > 0 && *out < 0x110000;
}

/* Behind a backslash. */
static bool read_escape(struct parser *p, struct buf *out)
{
    static const char letters[] = "bfnrtv", plain[] = "\b\f\n\r\t\v";
    uint8_t c = p->text.ptr[p->at++];
    const char *at = strchr(letters, c);
    unsigned code, low;

    if (c == 'x') {
        if (!read_hex(p, 2, 2, &code) || code == 0)
            return false;
        put_char(out, code);
        return true;
    }
    if (c != 'u') {
        buf_put_u8(out, at == NULL ? c : (uint8_t)plain[at - letters]);
        return true;
    }
    if (!read_unicode(p, &code))
        return false;
    if (code >= 0xd800 && code < 0xdc00) { /* half of a character */
        if (p->at + 2 > p->text.len || memcmp(p->text.ptr + p->at, "\\u", 2) != 0)
            return false;
        p->at += 2;
        if (!read_unicode(p, &low) || low < 0xdc00 || low >= 0xe000)
            return false;
        code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
    }
    put_char(out, code);
    return code < 0xdc00 || code >= 0xe000;
}

/* Up to the closing quote, or as long as there are letters of a name. */
static bool read_text(struct parser *p, bool quoted, struct bytes *out)
{
    struct buf text = {0};
    bool good = true, closed = !quoted;

    while (good && p->at < p->text.len) {
        uint8_t c = p->text.ptr[p->at];

        if (quoted ? c == '"' : c != '\\' && !is_plain(c)) {
            p->at += quoted;
            closed = true;
            break;
        }
        p->at++;
        if (c == '\\')
            good = p->at < p->text.len && read_escape(p, &text);
        else
            buf_put_u8(&text, c);
    }
    *out = arena_copy(p->mem, buf_bytes(&text));
    buf_fini(&text);
    return good && closed;
}

static size_t digits_at(const struct parser *p, size_t at)
{
    size_t n = 0;

    while (at + n < p->text.len && isdigit(p->text.ptr[at + n]))
        n++;
    return n;
}

static bool read_number(struct parser *p, struct bytes *out)
{
    size_t start = p->at, end = start + digits_at(p, start), exponent;

    if (end > start + 1 && p->text.ptr[start] == '0')
        return false;
    if (end < p->text.len && p->text.ptr[end] == '.')
        end += 1 + digits_at(p, end + 1);
    if (end < p->text.len && (p->text.ptr[end] | 0x20) == 'e') {
        exponent = end + 1;
        exponent += exponent < p->text.len &&
                    (p->text.ptr[exponent] == '+' || p->text.ptr[exponent] == '-');
        if (digits_at(p, exponent) == 0)
            return false;
        end = exponent + digits_at(p, exponent);
    }
    p->at = end;
    *out = bytes_of(p->text.ptr + start, end - start);
    return end == p->text.len || !is_plain(p->text.ptr[end]);
}

static void read_sign(struct parser *p)
{
    static const char *const doubles[] = {"&&", "||", "**", "==", "!=", "<>", "<=", ">="};
    const uint8_t *s = p->text.ptr + p->at;
    size_t n = 1;

    for (size_t i = 0; i < sizeof doubles / sizeof doubles[0]; i++)
        if (p->text.len - p->at >= 2 && memcmp(s, doubles[i], 2) == 0)
            n = 2;
    p->next.kind = TOKEN_SIGN;
    p->next.text = bytes_of(s, n);
    p->at += n;
}

static enum status advance(struct parser *p)
{
    size_t start;
    uint8_t c, then;
    bool good = true;

    skip_blanks(p);
    start = p->at;
    c = start < p->text.len ? p->text.ptr[start] : 0;
    then = start + 1 < p->text.len ? p->text.ptr[start + 1] : 0;
    p->next = (struct token){.kind = TOKEN_END};
    if (start == p->text.len)
        return ST_OK;
    if (isdigit(c) || (c == '.' && isdigit(then))) {
        p->next.kind = TOKEN_NUMBER;
        good = read_number(p, &p->next.text);
    } else if (c == '"') {
        p->at++;
        p->next.kind = TOKEN_STRING;
        good = read_text(p, true, &p->next.text);
    } else if (c == '$' && (then == '"' || then == '\\' || is_plain(then))) {
        p->at += 1 + (then == '"');
        p->next.kind = TOKEN_VARIABLE;
        good = read_text(p, then == '"', &p->next.text);
    } else if (c == '\\' || is_plain(c)) {
        p->next.kind = TOKEN_WORD;
        good = read_text(p, false, &p->next.text);
    } else {
        read_sign(p);
    }
    p->next.raw = bytes_of(p->text.ptr + start, p->at - start);
    return good ? ST_OK : bad_syntax(p);
}

/* Grammar */

static bool sees(const struct parser *p, const char *sign)
{
    return p->next.kind == TOKEN_SIGN && bytes_eq(p->next.text, bytes_str(sign));
}

/* Keywords are in any case; null, true and false are in small letters. */
static bool sees_word(const struct parser *p, const char *word)
{
    return p->next.kind == TOKEN_WORD && p->next.text.len == strlen(word) &&
           strncasecmp((const char *)p->next.text.ptr, word, p->next.text.len) == 0;
}

static enum status expect(struct parser *p, const char *sign)
{
    return sees(p, sign) ? advance(p) : bad_syntax(p);
}

static enum status expect_word(struct parser *p, const char *word)
{
    return sees_word(p, word) ? advance(p) : bad_syntax(p);
}

static struct jsonpath *node(struct parser *p, enum jsonpath_kind kind, struct jsonpath *left,
                             struct jsonpath *right)
{
    struct jsonpath *n = arena_zalloc(p->mem, sizeof *n);

    n->kind = kind;
    n->left = left;
    n->right = right;
    n->flags = "";
    return n;
}

static enum status parse_any(struct parser *p, struct jsonpath **out);
static enum status parse_sum(struct parser *p, struct jsonpath **out);

static enum status predicate(struct parser *p, struct jsonpath **out)
{
    enum status st = parse_any(p, out);

    return st != ST_OK ? st : jsonpath_is_predicate(*out) ? ST_OK : bad_syntax(p);
}

/* Operands are no predicates: (@ > 1) == true is none of the standard's. */
static enum status check_operands(struct parser *p, const struct jsonpath *n)
{
    if (jsonpath_is_predicate(n->left) || (n->right != NULL && jsonpath_is_predicate(n->right)))
        return bad_syntax(p);
    return ST_OK;
}

static enum status parse_number(struct parser *p, struct jsonpath **out)
{
    const struct numeric *v;
    enum status st = ST_OK;

    *out = node(p, JSONPATH_NUMBER, NULL, NULL);
    TRY(numeric_from_text(p->next.text, p->mem, &v, p->err));
    (*out)->text = numeric_text(v, p->mem);
out:
    return st;
}

static enum status parse_exists(struct parser *p, struct jsonpath **out)
{
    struct jsonpath *of;
    enum status st = ST_OK;

    TRY(advance(p));
    TRY(expect(p, "("));
    TRY(parse_sum(p, &of));
    *out = node(p, JSONPATH_EXISTS, of, NULL);
    TRY(check_operands(p, *out));
    TRY(expect(p, ")"));
out:
    return st;
}

/* A word by itself. */
static enum status parse_word(struct parser *p, struct jsonpath **out)
{
    bool yes = bytes_eq(p->next.text, bytes_str("true"));

    if (sees_word(p, "exists"))
        return parse_exists(p, out);
    if (sees_word(p, "last")) {
        if (p->subscripts == 0)
            return err_set(p->err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "LAST is allowed only in array subscripts");
        *out = node(p, JSONPATH_LAST, NULL, NULL);
    } else if (bytes_eq(p->next.text, bytes_str("null"))) {
        *out = node(p, JSONPATH_NULL, NULL, NULL);
    } else if (yes || bytes_eq(p->next.text, bytes_str("false"))) {
        *out = node(p, JSONPATH_BOOL, NULL, NULL);
        (*out)->yes = yes;
    } else {
        return bad_syntax(p);
    }
    return advance(p);
}

static enum status parse_primary(struct parser *p, struct jsonpath **out)
{
    enum status st = ST_OK;

    if (p->next.kind == TOKEN_WORD)
        return parse_word(p, out);
    if (sees(p, "(")) {
        TRY(advance(p));
        TRY(parse_any(p, out));
        return expect(p, ")");
    }
    if (p->next.kind == TOKEN_NUMBER) {
        TRY(parse_number(p, out));
    } else if (p->next.kind == TOKEN_STRING || p->next.kind == TOKEN_VARIABLE) {
        *out =
            node(p, p->next.kind == TOKEN_STRING ? JSONPATH_STRING : JSONPATH_VARIABLE, NULL, NULL);
        (*out)->text = p->next.text;
    } else if (sees(p, "$")) {
        *out = node(p, JSONPATH_ROOT, NULL, NULL);
    } else if (sees(p, "@")) {
        if (p->filters == 0)
            return err_set(p->err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "@ is not allowed in root expressions");
        *out = node(p, JSONPATH_CURRENT, NULL, NULL);
    } else {
        return bad_syntax(p);
    }
    TRY(advance(p));
out:
    return st;
}

static enum status parse_level(struct parser *p, uint32_t *out)
{
    char *end;
    unsigned long v;

    if (sees_word(p, "last")) {
        *out = JSONPATH_LEVEL_LAST;
        return advance(p);
    }
    if (p->next.kind != TOKEN_NUMBER)
        return bad_syntax(p);
    v = strtoul(arena_printf(p->mem, "%.*s", (int)p->next.text.len, (const char *)p->next.text.ptr),
                &end, 10);
    if (*end != '\0' || v >= JSONPATH_LEVEL_LAST)
        return bad_syntax(p);
    *out = (uint32_t)v;
    return advance(p);
}

/* Behind ** */
static enum status parse_levels(struct parser *p, struct jsonpath *n)
{
    enum status st = ST_OK;

    n->last = JSONPATH_LEVEL_LAST;
    TRY(advance(p));
    if (!sees(p, "{"))
        return ST_OK;
    TRY(advance(p));
    TRY(parse_level(p, &n->first));
    n->last = n->first;
    if (sees_word(p, "to")) {
        TRY(advance(p));
        TRY(parse_level(p, &n->last));
    }
    TRY(expect(p, "}"));
out:
    return st;
}

/* The method that the word names; KEY: none. */
static enum jsonpath_kind method_of(const struct token *name)
{
    for (int k = JSONPATH_TYPE; k <= JSONPATH_KEYVALUE; k++)
        if (name->kind == TOKEN_WORD && name->text.len == strlen(words[k]) &&
            strncasecmp((const char *)name->text.ptr, words[k], name->text.len) == 0)
            return (enum jsonpath_kind)k;
    return JSONPATH_KEY;
}

/* Behind a point. */
static enum status parse_member(struct parser *p, struct jsonpath **out)
{
    struct token name;
    enum status st = ST_OK;

    if (sees(p, "**")) {
        *out = node(p, JSONPATH_ANY_LEVEL, NULL, NULL);
        return parse_levels(p, *out);
    }
    if (sees(p, "*")) {
        *out = node(p, JSONPATH_ANY_KEY, NULL, NULL);
        return advance(p);
    }
    if (p->next.kind != TOKEN_WORD && p->next.kind != TOKEN_STRING)
        return bad_syntax(p);
    name = p->next;
    TRY(advance(p));
    *out = node(p, sees(p, "(") ? method_of(&name) : JSONPATH_KEY, NULL, NULL);
    (*out)->text = name.text;
    if (!sees(p, "("))
        return ST_OK;
    if ((*out)->kind == JSONPATH_KEY)
        return bad_syntax(p);
    TRY(advance(p));
    if ((*out)->kind == JSONPATH_DATETIME && p->next.kind == TOKEN_STRING) {
        (*out)->yes = true;
        (*out)->text = p->next.text;
        TRY(advance(p));
    }
    TRY(expect(p, ")"));
out:
    return st;
}

static enum status parse_range(struct parser *p, struct jsonpath_range *out)
{
    enum status st = ST_OK;

    *out = (struct jsonpath_range){0};
    TRY(parse_sum(p, &out->from));
    if (sees_word(p, "to")) {
        TRY(advance(p));
        TRY(parse_sum(p, &out->to));
    }
    if (jsonpath_is_predicate(out->from) || (out->to != NULL && jsonpath_is_predicate(out->to)))
        return bad_syntax(p);
out:
    return st;
}

/* Behind [ */
static enum status parse_subscripts(struct parser *p, struct jsonpath **out)
{
    struct jsonpath *n = *out = node(p, JSONPATH_ITEMS, NULL, NULL);
    enum status st = ST_OK;

    if (sees(p, "*")) {
        n->kind = JSONPATH_ANY_ITEM;
        TRY(advance(p));
        return expect(p, "]");
    }
    p->subscripts++;
    for (bool more = true; more;) {
        ARENA_EXTEND(p->mem, n->items, n->n_items);
        TRY(parse_range(p, &n->items[n->n_items++]));
        more = sees(p, ",");
        if (more)
            TRY(advance(p));
    }
    p->subscripts--;
    TRY(expect(p, "]"));
out:
    return st;
}

/* Behind ? */
static enum status parse_filter(struct parser *p, struct jsonpath **out)
{
    struct jsonpath *of;
    enum status st = ST_OK;

    TRY(expect(p, "("));
    p->filters++;
    TRY(predicate(p, &of));
    p->filters--;
    *out = node(p, JSONPATH_FILTER, of, NULL);
    TRY(expect(p, ")"));
out:
    return st;
}

static enum status parse_path(struct parser *p, struct jsonpath **out)
{
    struct jsonpath *end;
    enum status st = ST_OK;

    TRY(limit_stack(p->err));
    TRY(parse_primary(p, out));
    for (end = *out; end->next != NULL;)
        end = end->next;
    while (sees(p, ".") || sees(p, "[") || sees(p, "?")) {
        uint8_t sign = p->next.text.ptr[0];

        if ((*out)->kind == JSONPATH_EXISTS && (*out)->next == NULL && end == *out)
            return bad_syntax(p);
        TRY(advance(p));
        TRY(sign == '.'   ? parse_member(p, &end->next)
            : sign == '[' ? parse_subscripts(p, &end->next)
                          : parse_filter(p, &end->next));
        end = end->next;
    }
out:
    return st;
}

static enum status parse_unary(struct parser *p, struct jsonpath **out)
{
    enum jsonpath_kind kind = sees(p, "+") ? JSONPATH_PLUS : JSONPATH_MINUS;
    struct jsonpath *of;
    enum status st = ST_OK;

    if (!sees(p, "+") && !sees(p, "-"))
        return parse_path(p, out);
    TRY(limit_stack(p->err));
    TRY(advance(p));
    TRY(parse_unary(p, &of));
    *out = node(p, kind, of, NULL);
    TRY(check_operands(p, *out));
out:
    return st;
}

/* a op b op c, from the left; the operators are kinds from `first` to `last`. */
static enum status parse_chain(struct parser *p, enum jsonpath_kind first, enum jsonpath_kind last,
                               enum status (*operand)(struct parser *p, struct jsonpath **out),
                               struct jsonpath **out)
{
    struct jsonpath *right;
    enum status st = ST_OK;

    TRY(operand(p, out));
    for (int k = first; k <= (int)last;) {
        if (!sees(p, words[k])) {
            k++;
            continue;
        }
        TRY(count_chained(p));
        TRY(advance(p));
        TRY(operand(p, &right));
        *out = node(p, (enum jsonpath_kind)k, *out, right);
        TRY(check_operands(p, *out));
        k = first;
    }
out:
    return st;
}

static enum status parse_product(struct parser *p, struct jsonpath **out)
{
    return parse_chain(p, JSONPATH_MUL, JSONPATH_MOD, parse_unary, out);
}

static enum status parse_sum(struct parser *p, struct jsonpath **out)
{
    return parse_chain(p, JSONPATH_ADD, JSONPATH_SUB, parse_product, out);
}

static enum status parse_flags(struct parser *p, struct jsonpath *n)
{
    static const char known[] = "ismxq";
    char flags[sizeof known] = "";
    size_t count = 0;

    if (!sees_word(p, "flag"))
        return ST_OK;
    if (advance(p) != ST_OK || p->next.kind != TOKEN_STRING)
        return bad_syntax(p);
    for (size_t i = 0; i < p->next.text.len; i++)
        if (p->next.text.ptr[i] == 0 || strchr(known, p->next.text.ptr[i]) == NULL)
            return err_set(p->err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "unrecognized flag character \"%c\" in LIKE_REGEX predicate",
                           p->next.text.ptr[i]);
    for (size_t k = 0; known[k] != '\0'; k++)
        if (memchr(p->next.text.ptr, known[k], p->next.text.len) != NULL)
            flags[count++] = known[k];
    n->flags = arena_strdup(p->mem, flags);
    if (strchr(flags, 'x') != NULL && strchr(flags, 'q') == NULL)
        return err_set(p->err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "XQuery \"x\" flag (expanded regular expressions) is not implemented");
    return advance(p);
}

static enum status parse_text_test(struct parser *p, struct jsonpath **io)
{
    bool regex = sees_word(p, "like_regex");
    enum status st = ST_OK;

    TRY(advance(p));
    if (!regex)
        TRY(expect_word(p, "with"));
    if (p->next.kind != TOKEN_STRING && (regex || p->next.kind != TOKEN_VARIABLE))
        return bad_syntax(p);
    if (regex) {
        *io = node(p, JSONPATH_LIKE_REGEX, *io, NULL);
        (*io)->text = p->next.text;
        TRY(advance(p));
        TRY(parse_flags(p, *io));
    } else {
        struct jsonpath *with;

        TRY(parse_primary(p, &with));
        *io = node(p, JSONPATH_STARTS_WITH, *io, with);
    }
    TRY(check_operands(p, *io));
out:
    return st;
}

static enum status parse_test(struct parser *p, struct jsonpath **out)
{
    struct jsonpath *of, *right;
    bool bracket = sees(p, "(");
    enum status st = ST_OK;

    TRY(limit_stack(p->err));
    if (sees(p, "!")) {
        TRY(advance(p));
        if (!sees(p, "(") && !sees_word(p, "exists"))
            return bad_syntax(p);
        TRY(parse_primary(p, &of));
        *out = node(p, JSONPATH_NOT, of, NULL);
        return jsonpath_is_predicate(of) ? ST_OK : bad_syntax(p);
    }
    TRY(parse_sum(p, out));
    if (bracket && jsonpath_is_predicate(*out) && sees_word(p, "is")) {
        TRY(advance(p));
        *out = node(p, JSONPATH_IS_UNKNOWN, *out, NULL);
        return expect_word(p, "unknown");
    }
    if (sees_word(p, "starts") || sees_word(p, "like_regex"))
        return parse_text_test(p, out);
    for (int k = JSONPATH_EQUAL; k <= JSONPATH_GREATER_EQUAL; k++) {
        if (!sees(p, words[k]) && !(k == JSONPATH_NOT_EQUAL && sees(p, "<>")))
            continue;
        TRY(advance(p));
        TRY(parse_sum(p, &right));
        *out = node(p, (enum jsonpath_kind)k, *out, right);
        return check_operands(p, *out);
    }
out:
    return st;
}

static enum status parse_logic(struct parser *p, bool any, struct jsonpath **out)
{
    const char *sign = any ? "||" : "&&";
    struct jsonpath *right;
    enum status st = ST_OK;

    TRY(any ? parse_logic(p, false, out) : parse_test(p, out));
    while (sees(p, sign)) {
        if (!jsonpath_is_predicate(*out))
            return bad_syntax(p);
        TRY(count_chained(p));
        TRY(advance(p));
        TRY(any ? parse_logic(p, false, &right) : parse_test(p, &right));
        if (!jsonpath_is_predicate(right))
            return bad_syntax(p);
        *out = node(p, any ? JSONPATH_OR : JSONPATH_AND, *out, right);
    }
out:
    return st;
}

/* An expression or a predicate. */
static enum status parse_any(struct parser *p, struct jsonpath **out)
{
    return parse_logic(p, true, out);
}

enum status jsonpath_parse(struct bytes text, struct arena *mem, bool *out_strict,
                           struct jsonpath **out, struct err *err)
{
    struct parser p = {.text = text, .mem = mem, .err = err};
    enum status st = ST_OK;

    TRY(advance(&p));
    *out_strict = sees_word(&p, "strict");
    if (*out_strict || sees_word(&p, "lax"))
        TRY(advance(&p));
    TRY(parse_any(&p, out));
    if (p.next.kind != TOKEN_END)
        st = bad_syntax(&p);
out:
    return st;
}
