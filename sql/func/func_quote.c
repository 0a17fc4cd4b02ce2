/* quote_ident() and its like, and format(): values that go into the text of a statement. */
#include <ctype.h>

#include "sql/func/func_int.h"
#include "sql/parse/deparse.h"
#include "sql/types/cast.h"
#include "sql/types/text_rules.h"
#include "sql/types/utf8.h"

static enum status take(struct buf *text, const struct func_env *env, struct arena *mem,
                        struct datum *out, struct err *err)
{
    enum status st = limit_length(env, text->len, err);

    if (st == ST_OK)
        st = func_put_text(arena_copy(mem, buf_bytes(text)), out);
    buf_fini(text);
    return st;
}

static void put_ident(struct buf *out, struct bytes name, struct arena *mem)
{
    deparse_ident(out, arena_strndup(mem, (const char *)name.ptr, name.len));
}

static void put_literal(struct buf *out, struct bytes text)
{
    deparse_literal(out, &(struct datum){.type = TYPE_TEXT, .s = text});
}

static enum status quote_ident(FUNC_ARGS)
{
    struct buf text = {0};

    (void)n;
    put_ident(&text, args[0].s, mem);
    return take(&text, env, mem, out, err);
}

/* NULL gives NULL, or its word where the function is called with it. */
static enum status quote_literal(FUNC_ARGS)
{
    struct buf text = {0};
    struct datum value = args[0];
    const struct cast *cast;
    enum status st = ST_OK;

    (void)n;
    if (value.null)
        return func_put_text(bytes_str("NULL"), out);
    /* Unlike format(), this goes by the cast to text, which for some types is not their output. */
    cast = value.type == TYPE_TEXT ? NULL : cast_find(value.type, TYPE_TEXT, CAST_EXPLICIT);
    if (cast != NULL && text_rules_are_corrected())
        st = cast_run(cast, env, &args[0], mem, &value, err);
    if (st != ST_OK)
        return st;
    put_literal(&text, datum_output(&value, env, mem));
    return take(&text, env, mem, out, err);
}

/* format() */

struct spec {
    bool width_given; /* by an argument: */
    size_t width_arg; /* this one; 0: the next */
    size_t arg;       /* 0: the next one */
    size_t width;
    bool left;
    uint8_t kind;
};

static enum status bad_format(const char *message, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", message);
}

static void skip(struct bytes *in)
{
    *in = bytes_of(in->ptr + 1, in->len - 1);
}

static enum status take_number(struct bytes *in, size_t *out, struct err *err)
{
    for (*out = 0; in->len > 0 && isdigit(in->ptr[0]); skip(in)) {
        *out = *out * 10 + (size_t)(in->ptr[0] - '0');
        if (*out > INT32_MAX)
            return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                           "number is out of range");
    }
    return ST_OK;
}

/* n$, if that stands there; else *out is 0. */
static enum status take_position(struct bytes *in, size_t *out, struct err *err)
{
    struct bytes at = *in;
    enum status st = take_number(&at, out, err);

    if (st != ST_OK || at.len == 0 || at.ptr[0] != '$' || at.ptr == in->ptr) {
        *out = 0;
        return st;
    }
    if (*out == 0)
        return bad_format("format specifies argument 0, but arguments are numbered from 1", err);
    *in = at;
    skip(in);
    return ST_OK;
}

/* Behind the %: [position$][-][width | *[position$]]kind */
static enum status read_spec(struct bytes *in, struct spec *out, struct err *err)
{
    enum status st;

    *out = (struct spec){0};
    st = take_position(in, &out->arg, err);
    if (st != ST_OK)
        return st;
    for (; in->len > 0 && in->ptr[0] == '-'; skip(in))
        out->left = true;
    out->width_given = in->len > 0 && in->ptr[0] == '*';
    if (out->width_given)
        skip(in);
    st = out->width_given ? take_position(in, &out->width_arg, err)
                          : take_number(in, &out->width, err);
    if (st != ST_OK)
        return st;
    if (in->len == 0)
        return bad_format("unterminated format() type specifier", err);
    out->kind = in->ptr[0];
    *in = bytes_of(in->ptr + 1, in->len - 1);
    if (memchr("sIL", out->kind, 3) != NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "unrecognized format() type specifier \"%c\"", out->kind);
    return err_hint(err, "For a single \"%%\" use \"%%%%\".");
}

static enum status put_spec(const struct spec *s, const struct datum *v, const struct func_env *env,
                            struct arena *mem, struct buf *out, struct err *err)
{
    struct buf text = {0};
    struct bytes value = v->null ? bytes_str("") : datum_output(v, env, mem);
    size_t blanks, len;
    enum status st = limit_value(env, mem, (uint64_t)out->len + s->width, err);

    if (st != ST_OK)
        return st;
    if (s->kind == 'I' && v->null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "null values cannot be formatted as an SQL identifier");
    if (s->kind == 'I')
        put_ident(&text, value, mem);
    else if (s->kind == 'L' && v->null)
        buf_put(&text, "NULL", 4);
    else if (s->kind == 'L')
        put_literal(&text, value);
    else
        buf_put(&text, value.ptr, value.len);
    len = utf8_count(buf_bytes(&text));
    blanks = len < s->width ? s->width - len : 0;
    for (size_t i = 0; !s->left && i < blanks; i++)
        buf_put_u8(out, ' ');
    buf_put(out, text.ptr, text.len);
    for (size_t i = 0; s->left && i < blanks; i++)
        buf_put_u8(out, ' ');
    buf_fini(&text);
    return limit_length(env, out->len, err);
}

/* Argument number `wanted`, or with 0 the next one. */
static enum status take_arg(size_t wanted, size_t n, size_t *io_next, size_t *out, struct err *err)
{
    *out = wanted != 0 ? wanted : *io_next;
    *io_next = *out + 1;
    return *out < n ? ST_OK : bad_format("too few arguments for format()", err);
}

/* Of any type whose text is an integer. A negative one aligns to the left. */
static enum status take_width(const struct datum *v, const struct func_env *env, struct arena *mem,
                              struct spec *io, struct err *err)
{
    struct datum width = {0};
    enum status st = ST_OK;

    if (!v->null)
        TRY(datum_from_text(TYPE_INT4, datum_output(v, env, mem), mem, &width, err));
    if (width.i == INT32_MIN)
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                       "number is out of range");
    io->left |= width.i < 0;
    io->width = (size_t)(width.i < 0 ? -width.i : width.i);
out:
    return st;
}

static enum status format(FUNC_ARGS)
{
    struct bytes in = args[0].s;
    struct buf text = {0};
    struct spec s;
    size_t next = 1, at;
    enum status st = ST_OK;

    if (args[0].null) {
        *out = datum_null(TYPE_TEXT);
        return ST_OK;
    }
    while (in.len > 0) {
        uint8_t c = in.ptr[0];

        in = bytes_of(in.ptr + 1, in.len - 1);
        if (c != '%' || (in.len > 0 && in.ptr[0] == '%')) {
            buf_put_u8(&text, c);
            if (c == '%')
                in = bytes_of(in.ptr + 1, in.len - 1);
            continue;
        }
        TRY(read_spec(&in, &s, err));
        if (s.width_given) {
            TRY(take_arg(s.width_arg, n, &next, &at, err));
            TRY(take_width(&args[at], env, mem, &s, err));
        }
        TRY(take_arg(s.arg, n, &next, &at, err));
        TRY(put_spec(&s, &args[at], env, mem, &text, err));
    }
    return take(&text, env, mem, out, err);
out:
    buf_fini(&text);
    return st;
}

#define QUOTE(fname, arg, is_lax, fn)                                                  \
    {                                                                                  \
        .name = fname, .n_args = 1, .args = {arg}, .result = TYPE_TEXT, .lax = is_lax, \
        .volatility = FUNC_STABLE, .call = fn                                          \
    }

static const struct func table[] = {
    QUOTE("quote_ident", TYPE_TEXT, false, quote_ident),
    QUOTE("quote_literal", TYPE_TEXT, false, quote_literal),
    QUOTE("quote_literal", FUNC_ANY, false, quote_literal),
    QUOTE("quote_nullable", TYPE_TEXT, true, quote_literal),
    QUOTE("quote_nullable", FUNC_ANY, true, quote_literal),
    {.name = "format",
     .n_args = 2, /* at least one */
     .args = {TYPE_TEXT, FUNC_ANY},
     .result = TYPE_TEXT,
     .lax = true,
     .variadic = true,
     .volatility = FUNC_STABLE,
     .call = format},
};

const struct func_table func_quote_table = {table, sizeof table / sizeof table[0]};
