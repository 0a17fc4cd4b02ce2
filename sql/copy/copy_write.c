#include "base/check.h"
#include "sql/copy/copy.h"
#include "sql/copy/copy_int.h"
#include "sql/types/type_ops.h"

enum { BINARY_FLAGS = 0, BINARY_EXTENSION = 0, BINARY_NULL = 0xffffffff, BINARY_LAST = 0xffff };

const uint8_t copy_signature[COPY_SIGNATURE_LEN] = {'P',  'G',  'C',  'O',  'P', 'Y',
                                                    '\n', 0xff, '\r', '\n', 0};

/* The letter behind the backslash; 0: the byte stands for itself. */
static char escape_letter(uint8_t c, char delimiter)
{
    switch (c) {
    case '\b':
        return 'b';
    case '\f':
        return 'f';
    case '\n':
        return 'n';
    case '\r':
        return 'r';
    case '\t':
        return 't';
    case '\v':
        return 'v';
    case '\\':
        return '\\';
    default: /* a byte, no enum */
        return c == (uint8_t)delimiter ? delimiter : 0;
    }
}

static void put_escaped(struct buf *out, struct bytes v, char delimiter)
{
    size_t done = 0;

    for (size_t i = 0; i < v.len; i++) {
        char letter = escape_letter(v.ptr[i], delimiter);

        if (letter == 0)
            continue;
        buf_put(out, v.ptr + done, i - done);
        buf_put_u8(out, '\\');
        buf_put_u8(out, (uint8_t)letter);
        done = i + 1;
    }
    buf_put(out, v.ptr + done, v.len - done);
}

/* Would it be read as something else without quotes? `alone`: it is all of its line. */
static bool needs_quotes(const struct copy_format *f, struct bytes v, bool alone)
{
    if (bytes_eq(v, f->null) || (alone && bytes_eq(v, bytes_str("\\."))))
        return true;
    for (size_t i = 0; i < v.len; i++) {
        char c = (char)v.ptr[i];

        if (c == f->delimiter || c == f->quote || c == '\n' || c == '\r')
            return true;
    }
    return false;
}

static void put_quoted(struct buf *out, const struct copy_format *f, struct bytes v)
{
    buf_put_u8(out, (uint8_t)f->quote);
    for (size_t i = 0; i < v.len; i++) {
        char c = (char)v.ptr[i];

        if (c == f->quote || c == f->escape)
            buf_put_u8(out, (uint8_t)f->escape);
        buf_put_u8(out, (uint8_t)c);
    }
    buf_put_u8(out, (uint8_t)f->quote);
}

/* A reader skips a byte order mark at the start of its input, so one in the data is protected. */
static bool begins_with_mark(struct bytes v)
{
    size_t len = strlen(COPY_BYTE_ORDER_MARK);

    return v.len >= len && memcmp(v.ptr, COPY_BYTE_ORDER_MARK, len) == 0;
}

static void write_binary(struct buf *out, const struct copy_field *fields, size_t n)
{
    put_be(out, (uint32_t)n, 2);
    for (size_t i = 0; i < n; i++) {
        put_be(out, fields[i].null ? BINARY_NULL : (uint32_t)fields[i].value.len, 4);
        if (!fields[i].null)
            buf_put(out, fields[i].value.ptr, fields[i].value.len);
    }
}

void copy_write(struct buf *out, const struct copy_format *f, const struct copy_field *fields,
                size_t n)
{
    if (f->form == COPY_BINARY) {
        write_binary(out, fields, n);
        return;
    }
    for (size_t i = 0; i < n; i++) {
        struct bytes v = fields[i].value;
        bool protect = i == 0 && !fields[i].null && begins_with_mark(v);

        if (i > 0)
            buf_put_u8(out, (uint8_t)f->delimiter);
        if (protect && f->form == COPY_TEXT)
            buf_put_u8(out, '\\');
        if (fields[i].null)
            buf_put(out, f->null.ptr, f->null.len);
        else if (f->form == COPY_TEXT)
            put_escaped(out, v, f->delimiter);
        else if (fields[i].quote || protect || needs_quotes(f, v, n == 1))
            put_quoted(out, f, v);
        else
            buf_put(out, v.ptr, v.len);
    }
    buf_put_u8(out, '\n');
}

void copy_write_begin(struct buf *out, const struct copy_format *f)
{
    if (f->form != COPY_BINARY)
        return;
    buf_put(out, copy_signature, sizeof copy_signature);
    put_be(out, BINARY_FLAGS, 4);
    put_be(out, BINARY_EXTENSION, 4);
}

void copy_write_end(struct buf *out, const struct copy_format *f)
{
    if (f->form == COPY_BINARY)
        put_be(out, BINARY_LAST, 2);
}
