/* Text that is written with escapes or quotes, read: unistr(), parse_ident(). */
#include <ctype.h>

#include "sql/func/func_int.h"
#include "sql/types/array.h"
#include "sql/types/type_ops.h"
#include "sql/types/utf8.h"

enum {
    HIGH_SURROGATE = 0xd800,
    LOW_SURROGATE = 0xdc00,
    SURROGATES = 0x400,
    CODE_POINT_MAX = 0x10ffff
};

/* unistr */

/* \XXXX, \uXXXX, \+XXXXXX or \UXXXXXXXX, whose backslash is at *io_at. */
static enum status take_escape(struct bytes s, size_t *io_at, uint32_t *out, struct err *err)
{
    size_t at = *io_at + 1;
    uint8_t mark = at < s.len ? s.ptr[at] : 0;
    size_t digits = mark == 'U' ? 8 : mark == '+' ? 6 : 4;
    uint32_t code = 0;

    at += mark == 'U' || mark == '+' || mark == 'u';
    for (; digits > 0; digits--, at++) {
        if (at >= s.len || !isxdigit(s.ptr[at]))
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "invalid Unicode escape");
        code = code << 4 |
               (uint32_t)(isdigit(s.ptr[at]) ? s.ptr[at] - '0' : tolower(s.ptr[at]) - 'a' + 10);
    }
    if (code == 0 || code > CODE_POINT_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "invalid Unicode code point: %04X", code);
    *io_at = at;
    *out = code;
    return ST_OK;
}

static bool is_escape(struct bytes s, size_t at)
{
    return at < s.len && s.ptr[at] == '\\' && (at + 1 == s.len || s.ptr[at + 1] != '\\');
}

/* One escape, or the two of a surrogate pair. */
static enum status take_character(struct bytes s, size_t *io_at, uint32_t *out, struct err *err)
{
    uint32_t high = 0, low = 0;
    enum status st = ST_OK;

    TRY(take_escape(s, io_at, &high, err));
    if (high < HIGH_SURROGATE || high >= LOW_SURROGATE + SURROGATES) {
        *out = high;
        return ST_OK;
    }
    if (high < LOW_SURROGATE && is_escape(s, *io_at))
        TRY(take_escape(s, io_at, &low, err));
    if (low < LOW_SURROGATE || low >= LOW_SURROGATE + SURROGATES)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "invalid Unicode surrogate pair");
    *out = 0x10000 + (high - HIGH_SURROGATE) * SURROGATES + (low - LOW_SURROGATE);
out:
    return st;
}

static enum status unistr(FUNC_ARGS)
{
    struct bytes s = args[0].s;
    uint8_t *text = arena_alloc(mem, s.len + 1); /* no escape is shorter than its character */
    size_t len = 0;
    enum status st = ST_OK;

    FUNC_UNUSED;
    for (size_t at = 0; at < s.len;) {
        uint32_t code = 0;

        if (is_escape(s, at)) {
            TRY(take_character(s, &at, &code, err));
            len += utf8_put(code, text + len);
        } else {
            text[len++] = s.ptr[at];
            at += s.ptr[at] == '\\' ? 2 : 1;
        }
    }
    st = func_put_text(bytes_of(text, len), out);
out:
    return st;
}

/* parse_ident */

static size_t skip_blanks(struct bytes s, size_t at)
{
    while (at < s.len && isspace(s.ptr[at]))
        at++;
    return at;
}

static bool is_name_byte(uint8_t c, bool first)
{
    return c >= 0x80 || c == '_' || isalpha(c) || (!first && (isdigit(c) || c == '$'));
}

/* A name with or without quotes, into `room`. Empty: none stands there. */
static struct bytes take_name(struct bytes s, size_t *io_at, uint8_t *room)
{
    size_t at = *io_at, len = 0;

    if (at < s.len && s.ptr[at] == '"') {
        for (at++; at < s.len; at++) {
            if (s.ptr[at] == '"' && (++at == s.len || s.ptr[at] != '"')) {
                *io_at = at;
                return bytes_of(room, len);
            }
            room[len++] = s.ptr[at];
        }
        return bytes_of(room, 0);
    }
    for (; at < s.len && is_name_byte(s.ptr[at], len == 0); at++)
        room[len++] = s.ptr[at] < 0x80 ? (uint8_t)tolower(s.ptr[at]) : s.ptr[at];
    *io_at = at;
    return bytes_of(room, len);
}

static enum status parse_ident(FUNC_ARGS)
{
    struct bytes s = args[0].s;
    bool strict = n == 1 || args[1].b;
    uint8_t *room = arena_alloc(mem, s.len + 1);
    struct datum name = {.type = TYPE_TEXT};
    struct buf items = {0};
    struct array_shape shape;
    size_t at = 0, n_names = 0;

    for (bool more = true; more; at += more) {
        at = skip_blanks(s, at);
        name.s = take_name(s, &at, room);
        array_put(&items, &name);
        n_names++;
        at = skip_blanks(s, at);
        more = name.s.len > 0 && at < s.len && s.ptr[at] == '.';
    }
    if (name.s.len == 0 || (strict && at < s.len)) {
        buf_fini(&items);
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "string is not a valid identifier: \"%.*s\"", (int)s.len,
                       (const char *)s.ptr);
    }
    shape = array_shape_of(n_names);
    return array_make(TYPE_ARRAY_OF(TEXT), &shape, &items, env, mem, out, err);
}

static const struct func table[] = {
    {.name = "unistr", .n_args = 1, .args = {TYPE_TEXT}, .result = TYPE_TEXT, .call = unistr},
    {.name = "parse_ident",
     .n_args = 1,
     .args = {TYPE_TEXT},
     .result = TYPE_ARRAY_OF(TEXT),
     .call = parse_ident},
    {.name = "parse_ident",
     .n_args = 2,
     .args = {TYPE_TEXT, TYPE_BOOL},
     .result = TYPE_ARRAY_OF(TEXT),
     .call = parse_ident},
};

const struct func_table func_escape_table = {table, sizeof table / sizeof table[0]};
