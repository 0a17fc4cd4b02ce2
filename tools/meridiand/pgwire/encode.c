#include "tools/meridiand/pgwire/encode.h"

#include <stdio.h>

#include "base/err_text.h"
#include "base/reason.h"
#include "sql/types/cast.h"
#include "sql/types/charset.h"

/* An untyped literal leaves as text, as in PostgreSQL. */
static const struct type_info *wire_type(enum sql_type t)
{
    return type_info(t == TYPE_UNKNOWN ? TYPE_TEXT : t);
}

static uint32_t wire_oid(enum sql_type t)
{
    return type_oid(t == TYPE_UNKNOWN ? TYPE_TEXT : t);
}

void encode_row_description(struct wire *w, const struct column_desc *cols, size_t n,
                            const struct formats *formats)
{
    size_t m = wire_begin(w, 'T');

    wire_put_u16(w, (uint16_t)n);
    for (size_t i = 0; i < n; i++) {
        const struct type_info *ti = wire_type(cols[i].type);

        wire_put_str(w, cols[i].name);
        wire_put_u32(w, cols[i].table_oid);
        wire_put_u16(w, (uint16_t)cols[i].column_number);
        wire_put_u32(w, wire_oid(cols[i].type));
        wire_put_u16(w, (uint16_t)ti->wire_len);
        wire_put_u32(w, (uint32_t)cols[i].typmod);
        wire_put_u16(w, format_is_binary(formats, i));
    }
    wire_end(w, m);
}

void encode_parameter_description(struct wire *w, const enum sql_type *params, size_t n)
{
    size_t m = wire_begin(w, 't');

    wire_put_u16(w, (uint16_t)n);
    for (size_t i = 0; i < n; i++)
        wire_put_u32(w, wire_oid(params[i]));
    wire_end(w, m);
}

/* Decimal digits of v, written from the end of a buffer of 20 characters; returns where they start. */
static char *int_digits(int64_t v, char *end)
{
    uint64_t u = v < 0 ? 0 - (uint64_t)v : (uint64_t)v;

    do {
        *--end = (char)('0' + u % 10);
        u /= 10;
    } while (u != 0);
    if (v < 0)
        *--end = '-';
    return end;
}

/* Digits are the same in every client encoding. The copy has a fixed size, so that it is inlined. */
static void put_int_text(struct wire *w, int64_t v)
{
    enum { DIGITS_MAX = 24 };
    char digits[2 * DIGITS_MAX] = "", *end = digits + DIGITS_MAX, *start = int_digits(v, end);
    uint8_t *field = buf_reserve(&w->out, 4 + DIGITS_MAX);
    uint32_t len = (uint32_t)(end - start);

    field[0] = field[1] = field[2] = 0;
    field[3] = (uint8_t)len;
    memcpy(field + 4, start, DIGITS_MAX);
    w->out.len += 4 + len;
}

static void put_text(struct wire *w, const struct datum *d, const struct func_env *env,
                     struct arena *row_mem)
{
    struct bytes text;

    if (d->type == TYPE_INT4 || d->type == TYPE_INT8 || d->type == TYPE_INT2) {
        put_int_text(w, d->i);
        return;
    }
    text = datum_output(d, env, row_mem);
    wire_put_u32(w, (uint32_t)text.len);
    buf_put(&w->out, text.ptr, text.len);
    if (charset_converts(w->charset)) {
        size_t from = w->out.len - text.len;

        charset_encode_tail(w->charset, &w->out, from);
        wire_set_u32(&w->out, from - 4, (uint32_t)(w->out.len - from));
    }
}

static void put_binary(struct wire *w, const struct datum *d, const struct func_env *env)
{
    size_t at = w->out.len;

    wire_put_u32(w, 0);
    datum_send(d, env, &w->out);
    wire_set_u32(&w->out, at, (uint32_t)(w->out.len - at - 4));
}

void encode_row(struct wire *w, const struct datum *values, size_t n, const struct formats *formats,
                const struct func_env *env, struct arena *row_mem)
{
    size_t m = wire_begin(w, 'D');

    wire_put_u16(w, (uint16_t)n);
    for (size_t i = 0; i < n; i++) {
        if (values[i].null)
            wire_put_u32(w, UINT32_MAX);
        else if (format_is_binary(formats, i))
            put_binary(w, &values[i], env);
        else
            put_text(w, &values[i], env, row_mem);
    }
    wire_end(w, m);
}

static void put_field(struct wire *w, char field, const char *value)
{
    if (value == NULL || *value == '\0')
        return;
    wire_put_u8(w, (uint8_t)field);
    wire_put_str(w, value);
}

static void put_number_field(struct wire *w, char field, int value)
{
    char text[16];

    if (value <= 0)
        return;
    (void)snprintf(text, sizeof text, "%d", value); /* eleven characters at most */
    put_field(w, field, text);
}

/* Where PostgreSQL's source raised it. Drivers know one by heart: they prepare the statement anew. */
static const char *routine(const struct err *err)
{
    return err->reason == REASON_RESULT_TYPE_CHANGED ? "RevalidateCachedQuery"
                                                     : sqlstate_name(err->sqlstate);
}

static void put_report(struct wire *w, char type, const char *severity, const struct err *err)
{
    const char *slash = err->file == NULL ? NULL : strrchr(err->file, '/');
    size_t m = wire_begin(w, type);

    put_field(w, 'S', severity);
    put_field(w, 'V', severity);
    put_field(w, 'C', err->sqlstate);
    wire_put_u8(w, 'M'); /* the one field that must be there even if empty */
    wire_put_str(w, err_text(err, ERR_MESSAGE));
    put_field(w, 'D', err_text(err, ERR_DETAIL));
    put_field(w, 'H', err_text(err, ERR_HINT));
    put_number_field(w, 'P', err->position);
    put_field(w, 'W', err_text(err, ERR_CONTEXT));
    put_field(w, 's', err_text(err, ERR_SCHEMA));
    put_field(w, 't', err_text(err, ERR_TABLE));
    put_field(w, 'c', err_text(err, ERR_COLUMN));
    put_field(w, 'd', err_text(err, ERR_DATATYPE));
    put_field(w, 'n', err_text(err, ERR_CONSTRAINT));
    put_field(w, 'F', slash == NULL ? err->file : slash + 1);
    put_number_field(w, 'L', err->line);
    put_field(w, 'R', routine(err));
    wire_put_u8(w, 0);
    wire_end(w, m);
}

void encode_error(struct wire *w, const char *severity, const struct err *err)
{
    put_report(w, 'E', severity, err);
}

void encode_notice(struct wire *w, const char *severity, const struct err *note)
{
    put_report(w, 'N', severity, note);
}

void encode_command_complete(struct wire *w, const char *tag)
{
    size_t m = wire_begin(w, 'C');

    wire_put_str(w, tag);
    wire_end(w, m);
}

void encode_parameter_status(struct wire *w, const char *name, const char *value)
{
    size_t m = wire_begin(w, 'S');

    wire_put_str(w, name);
    wire_put_str(w, value);
    wire_end(w, m);
}

void encode_ready(struct wire *w, enum session_state state)
{
    size_t m = wire_begin(w, 'Z');

    wire_put_u8(w, (uint8_t)state);
    wire_end(w, m);
}

void encode_bare(struct wire *w, char type)
{
    wire_end(w, wire_begin(w, type));
}
