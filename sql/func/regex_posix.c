#include "sql/func/regex_posix.h"

#include <ctype.h>
#include <string.h>

/* What a quantifier would apply to. */
enum last { LAST_NOTHING, LAST_ANCHOR, LAST_BORDER, LAST_ATOM, LAST_QUANTIFIER };

struct reader {
    struct bytes text;
    size_t at;
    enum last last;
    bool bad;
    struct buf *out;
};

static bool comes(const struct reader *r, const char *s)
{
    return bytes_starts(bytes_of(r->text.ptr + r->at, r->text.len - r->at), bytes_str(s));
}

static bool take(struct reader *r, const char *s)
{
    bool found = comes(r, s);

    r->at += found ? strlen(s) : 0;
    return found;
}

static void put(struct reader *r, const char *s, enum last what)
{
    r->bad |= what == LAST_QUANTIFIER && r->last != LAST_ATOM;
    r->last = what;
    buf_put(r->out, s, strlen(s));
}

static void copy(struct reader *r, enum last what)
{
    put(r, (char[]){(char)r->text.ptr[r->at++], '\0'}, what);
}

/* The next character stands for itself. Behind a last backslash there is none, which stays an error. */
static void copy_literal(struct reader *r)
{
    if (r->at == r->text.len || ispunct(r->text.ptr[r->at]) || isspace(r->text.ptr[r->at]))
        buf_put_u8(r->out, '\\');
    if (r->at < r->text.len)
        copy(r, LAST_ATOM);
}

/* Behind the opening bracket of a set, in which a backslash is no escape. */
static void copy_set(struct reader *r)
{
    bool in_class = false;

    put(r, take(r, "^") ? "[^" : "[", LAST_ATOM);
    if (comes(r, "]"))
        copy(r, LAST_ATOM);
    while (r->at < r->text.len && (in_class || !comes(r, "]"))) {
        in_class = comes(r, "[:") || (in_class && !comes(r, "]"));
        if (comes(r, "\\"))
            buf_put_u8(r->out, '\\');
        copy(r, LAST_ATOM);
    }
    if (comes(r, "]"))
        copy(r, LAST_ATOM);
}

/* Behind the opening brace of {m,n}. */
static void copy_bound(struct reader *r, const char *closing)
{
    put(r, "{", LAST_QUANTIFIER);
    while (r->at < r->text.len && (isdigit(r->text.ptr[r->at]) || comes(r, ",")))
        buf_put_u8(r->out, r->text.ptr[r->at++]);
    r->bad |= !take(r, closing);
    buf_put_u8(r->out, '}');
}

static bool digit_follows(const struct reader *r)
{
    return r->at + 1 < r->text.len && isdigit(r->text.ptr[r->at + 1]);
}

bool regex_from_extended(struct bytes pattern, struct buf *out)
{
    struct reader r = {.text = pattern, .out = out};
    size_t open = 0;

    while (r.at < r.text.len) {
        char c = (char)r.text.ptr[r.at];

        if (take(&r, "\\") || (c == ')' && open == 0)) {
            copy_literal(&r);
        } else if (take(&r, "[")) {
            copy_set(&r);
        } else if (digit_follows(&r) && take(&r, "{")) {
            copy_bound(&r, "}");
        } else {
            open += (c == '(') - (c == ')');
            copy(&r, strchr("*+?", c) != NULL    ? LAST_QUANTIFIER
                     : strchr("(|^$", c) != NULL ? LAST_NOTHING
                                                 : LAST_ATOM);
        }
    }
    return !r.bad;
}

/* Behind a backslash. */
static void basic_escape(struct reader *r)
{
    if (comes(r, "(")) {
        copy(r, LAST_NOTHING);
    } else if (comes(r, ")")) {
        copy(r, LAST_ATOM);
    } else if (take(r, "{")) {
        copy_bound(r, "\\}");
    } else if (take(r, "<")) {
        put(r, "\\m", LAST_BORDER);
    } else if (take(r, ">")) {
        put(r, "\\M", LAST_BORDER);
    } else if (r->at < r->text.len && isdigit(r->text.ptr[r->at]) && !comes(r, "0")) {
        buf_printf(r->out, "(?:\\%c", r->text.ptr[r->at++]); /* no further digit belongs to it */
        put(r, ")", LAST_ATOM);
    } else {
        copy_literal(r);
    }
}

/* ^, $ and * are special only where they make sense. */
static bool is_basic_literal(const struct reader *r)
{
    if (comes(r, "^"))
        return r->last != LAST_NOTHING;
    if (comes(r, "$"))
        return r->at + 1 < r->text.len && !comes(r, "$\\)");
    if (comes(r, "*"))
        return r->last == LAST_NOTHING || r->last == LAST_ANCHOR;
    return strchr("|+?{}()", r->text.ptr[r->at]) != NULL;
}

bool regex_from_basic(struct bytes pattern, struct buf *out)
{
    struct reader r = {.text = pattern, .out = out};

    while (r.at < r.text.len) {
        if (take(&r, "\\"))
            basic_escape(&r);
        else if (take(&r, "["))
            copy_set(&r);
        else if (is_basic_literal(&r))
            copy_literal(&r);
        else
            copy(&r, comes(&r, "*") ? LAST_QUANTIFIER : comes(&r, "^") ? LAST_ANCHOR : LAST_ATOM);
    }
    return !r.bad;
}
