/* The fields of one line. */
#include "base/check.h"
#include "base/text.h"
#include "sql/copy/copy_int.h"
#include "sql/types/charset.h"
#include "sql/types/utf8.h"

/* Up to `max` digits of a number in base 8 or 16. */
static unsigned digits(const uint8_t **io_at, const uint8_t *end, int base, int max)
{
    unsigned v = 0;

    for (int n = 0; n < max && *io_at < end; n++, (*io_at)++) {
        int d = hex_value(**io_at);

        if (d < 0 || d >= base)
            break;
        v = v * (unsigned)base + (unsigned)d;
    }
    return v & 0xff;
}

/* What stands behind a backslash, *io_at, as one byte. *out_number: it was written as its code. */
static uint8_t unescape(const uint8_t **io_at, const uint8_t *end, bool *out_number)
{
    uint8_t c = *(*io_at)++;

    *out_number = (c >= '0' && c <= '7') || (c == 'x' && *io_at < end && hex_value(**io_at) >= 0);
    if (*out_number && c == 'x')
        return (uint8_t)digits(io_at, end, 16, 2);
    if (*out_number) {
        (*io_at)--;
        return (uint8_t)digits(io_at, end, 8, 3);
    }
    switch (c) {
    case 'b':
        return '\b';
    case 'f':
        return '\f';
    case 'n':
        return '\n';
    case 'r':
        return '\r';
    case 't':
        return '\t';
    case 'v':
        return '\v';
    default: /* a byte, no enum */
        return c;
    }
}

/* From a field's first backslash on: the rest of it goes to r->row, which has room. */
static enum status split_escaped(struct copy_reader *r, const uint8_t *start, const uint8_t **io_at,
                                 const uint8_t *end, struct bytes *out, struct err *err)
{
    uint8_t delimiter = (uint8_t)r->format.delimiter;
    size_t from = r->row.len;
    const uint8_t *at = *io_at;
    bool check = false;

    buf_put(&r->row, start, (size_t)(at - start));
    while (at < end && *at != delimiter) {
        uint8_t c = *at++;
        bool number = false;

        if (c == '\\')
            c = unescape(&at, end, &number);
        check |= number && (c == 0 || c >= 0x80);
        if (number && charset_passes_bytes(r->format.charset))
            r->row.len += utf8_put(c, buf_reserve(&r->row, 2));
        else
            buf_put_u8(&r->row, c);
    }
    *io_at = at;
    *out = bytes_of(r->row.ptr + from, r->row.len - from);
    return check ? utf8_check(*out, err) : ST_OK;
}

/* Room for all values that are not shown as they stand, so that they need not move. */
static void begin_split(struct copy_reader *r)
{
    buf_reset(&r->row);
    (void)buf_reserve(&r->row, r->text.len + 1);
    r->n_fields = 0;
}

/* A backslash behind which nothing comes says nothing. */
static size_t without_last_backslash(struct bytes line)
{
    size_t n = 0;

    while (n < line.len && line.ptr[line.len - 1 - n] == '\\')
        n++;
    return line.len - n % 2;
}

enum status copy_split_text(struct copy_reader *r, size_t n, struct err *err)
{
    const uint8_t *at = r->text.ptr, *end = at + without_last_backslash(r->text);
    uint8_t delimiter = (uint8_t)r->format.delimiter;
    enum status st = ST_OK;

    begin_split(r);
    if (n == 0 && r->text.len == 0)
        return ST_OK; /* a row without columns */
    for (;; at++) {
        const uint8_t *start = at;
        struct copy_field *f = copy_next_field(r, n);

        while (at < end && *at != delimiter && *at != '\\')
            at++;
        *f = (struct copy_field){.value = bytes_of(start, (size_t)(at - start))};
        if (at < end && *at == '\\')
            TRY(split_escaped(r, start, &at, end, &f->value, err));
        f->null = bytes_eq(bytes_of(start, (size_t)(at - start)), r->format.null);
        if (at == end)
            return ST_OK;
    }
out:
    return st;
}

/* A field with quotes in it, from the first one on. */
static enum status split_quoted(struct copy_reader *r, const uint8_t *start, const uint8_t **io_at,
                                const uint8_t *end, struct bytes *out, struct err *err)
{
    const struct copy_format *f = &r->format;
    uint8_t quote = (uint8_t)f->quote, escape = (uint8_t)f->escape;
    size_t from = r->row.len;
    const uint8_t *at = *io_at;
    bool open = false;

    buf_put(&r->row, start, (size_t)(at - start));
    while (at < end && (open || *at != (uint8_t)f->delimiter)) {
        uint8_t c = *at++;

        if (open && c == escape && at < end && (*at == escape || *at == quote))
            buf_put_u8(&r->row, *at++);
        else if (c == quote)
            open = !open;
        else
            buf_put_u8(&r->row, c);
    }
    if (open)
        return copy_bad(err, "unterminated CSV quoted field");
    *io_at = at;
    *out = bytes_of(r->row.ptr + from, r->row.len - from);
    return ST_OK;
}

enum status copy_split_csv(struct copy_reader *r, size_t n, struct err *err)
{
    const uint8_t *at = r->text.ptr, *end = at + r->text.len;
    uint8_t delimiter = (uint8_t)r->format.delimiter, quote = (uint8_t)r->format.quote;
    enum status st = ST_OK;

    begin_split(r);
    if (n == 0 && r->text.len == 0)
        return ST_OK;
    for (;; at++) {
        const uint8_t *start = at;
        struct copy_field *f = copy_next_field(r, n);

        while (at < end && *at != delimiter && *at != quote)
            at++;
        *f = (struct copy_field){.value = bytes_of(start, (size_t)(at - start))};
        if (at < end && *at == quote)
            TRY(split_quoted(r, start, &at, end, &f->value, err));
        else
            f->null = bytes_eq(f->value, r->format.null);
        if (at == end)
            return ST_OK;
    }
out:
    return st;
}
