/*
 * binlog_json.c - prints MySQL's binary JSON exactly as the server does, because a json column
 * keeps its text.
 */
#include "tools/import/follow/binlog_value.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "tools/import/text.h"

enum json_type {
    SMALL_OBJECT,
    LARGE_OBJECT,
    SMALL_ARRAY,
    LARGE_ARRAY,
    LITERAL,
    INT16,
    UINT16,
    INT32,
    UINT32,
    INT64,
    UINT64,
    DOUBLE,
    STRING,
    OPAQUE = 15
};

enum { DEPTH_MAX = 101, PLAIN_DIGITS_MAX = 15, BASE64_LINE_BYTES = 57, TYPE_VAR_STRING = 253 };

static bool put_value(struct buf *out, unsigned type, struct rd r, int depth);

static void put_string(struct buf *out, struct bytes text)
{
    static const char special[] = "\"\\\b\f\n\r\t", letters[] = "\"\\bfnrt";

    buf_put_u8(out, '"');
    for (size_t i = 0; i < text.len; i++) {
        const char *found = memchr(special, text.ptr[i], sizeof special - 1);

        if (found != NULL)
            buf_printf(out, "\\%c", letters[found - special]);
        else if (text.ptr[i] < ' ')
            buf_printf(out, "\\u%04x", text.ptr[i]);
        else
            buf_put_u8(out, text.ptr[i]);
    }
    buf_put_u8(out, '"');
}

/* Prints the fewest digits that identify the value. A whole number gets ".0". */
static bool put_double(struct buf *out, uint64_t bits)
{
    char text[32], digits[32];
    int n = 0, point;
    double value;

    memcpy(&value, &bits, sizeof value);
    if (!isfinite(value))
        return false;
    buf_put_str(out, signbit(value) ? "-" : "");
    value = fabs(value);
    do
        (void)snprintf(text, sizeof text, "%.*e", n++, value);
    while (n < 17 && strtod(text, NULL) != value);
    digits[0] = text[0];
    memcpy(digits + 1, text + 2, (size_t)n - 1);
    point = (int)strtol(strchr(text, 'e') + 1, NULL, 10) + 1;
    if (point <= -PLAIN_DIGITS_MAX || (point > PLAIN_DIGITS_MAX && n <= point)) {
        buf_printf(out, "%c%s%.*se%d", digits[0], n > 1 ? "." : "", n - 1, digits + 1, point - 1);
        return true;
    }
    for (int i = point > 0 ? 0 : point - 1; i < n || i <= point; i++) {
        buf_put_str(out, i == point ? "." : "");
        buf_put_u8(out, i >= 0 && i < n ? (uint8_t)digits[i] : '0');
    }
    return true;
}

static void put_base64(struct buf *out, struct bytes data)
{
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

    for (size_t at = 0; at < data.len; at += 3) {
        size_t n = data.len - at < 3 ? data.len - at : 3;
        uint32_t group = 0;

        buf_put_str(out, at > 0 && at % BASE64_LINE_BYTES == 0 ? "\\n" : "");
        for (size_t i = 0; i < 3; i++)
            group = group << 8 | (i < n ? data.ptr[at + i] : 0);
        for (size_t i = 0; i < 4; i++)
            buf_put_u8(out, i <= n ? (uint8_t)letters[group >> (18 - 6 * i) & 63] : '=');
    }
}

/* Prints a value of an SQL type that JSON lacks. */
static bool put_opaque(struct buf *out, struct rd *in)
{
    unsigned type = rd_u8(in);
    struct bytes data = rd_bytes(in);
    struct rd r;

    if (in->bad)
        return false;
    r = rd_of(data);
    if (type == TYPE_DECIMAL) {
        unsigned digits = rd_u8(&r), scale = rd_u8(&r);

        binlog_put_decimal(out, &r, digits, scale);
        return !r.bad;
    }
    if (type == TYPE_VAR_STRING) {
        put_string(out, data);
        return true;
    }
    buf_put_u8(out, '"');
    if (type == TYPE_OLD_TIME) {
        binlog_put_time(out, (int64_t)rd_u64(&r), 6);
    } else if (type == TYPE_DATE || type == TYPE_OLD_DATETIME || type == TYPE_OLD_TIMESTAMP) {
        binlog_put_datetime(out, rd_u64(&r), 6);
        out->len -= type == TYPE_DATE ? strlen(" 00:00:00.000000") : 0;
    } else {
        buf_printf(out, "base64:type%u:", type);
        put_base64(out, data);
    }
    buf_put_u8(out, '"');
    return !r.bad;
}

static struct rd from_offset(struct rd whole, uint64_t offset)
{
    (void)rd_take(&whole, offset);
    return whole;
}

/* A container has its count and size, an entry for each key, an entry for each value, and then the
 * data. A value's entry holds its offset, or the value itself if that fits. */
static bool put_container(struct buf *out, unsigned type, struct rd whole, int depth)
{
    bool is_object = type == SMALL_OBJECT || type == LARGE_OBJECT;
    size_t width = type == LARGE_OBJECT || type == LARGE_ARRAY ? 4 : 2;
    struct rd keys = whole, values;
    uint64_t n = rd_little_endian(&keys, width), size = rd_little_endian(&keys, width);

    if (keys.bad || size > rd_left(&whole) || size < 2 * width || depth > DEPTH_MAX)
        return false;
    keys.end = whole.end = whole.ptr + size;
    values = from_offset(keys, is_object ? n * (width + 2) : 0);
    buf_put_u8(out, is_object ? '{' : '[');
    /* Entries can share data, so only the length of the output bounds the work. */
    for (uint64_t i = 0; i < n && out->len <= ROW_BYTES_MAX; i++) {
        struct rd entry = from_offset(values, 1);
        /* GCC 16 warns of a null pointer if the type and the offset are read separately. */
        uint64_t type_and_offset = rd_little_endian(&values, 1 + width);
        uint64_t offset = type_and_offset >> 8;
        unsigned item = type_and_offset & 0xff;
        bool is_inline = item >= LITERAL && item <= (width == 4 ? UINT32 : UINT16);

        buf_put_str(out, i > 0 ? ", " : "");
        if (is_object) {
            struct rd key = from_offset(whole, rd_little_endian(&keys, width));

            put_string(out, rd_raw(&key, rd_u16(&keys)));
            buf_put_str(out, ": ");
            values.bad |= key.bad || keys.bad;
        }
        if (values.bad ||
            !put_value(out, item, is_inline ? entry : from_offset(whole, offset), depth + 1))
            return false;
    }
    buf_put_u8(out, is_object ? '}' : ']');
    return true;
}

static bool put_value(struct buf *out, unsigned type, struct rd r, int depth)
{
    static const char *const literals[] = {"null", "true", "false"};

    if (type <= LARGE_ARRAY)
        return put_container(out, type, r, depth);
    if (type == LITERAL && !r.bad && rd_left(&r) > 0 && *r.ptr < 3)
        buf_put_str(out, literals[*r.ptr]);
    else if (type == INT16)
        buf_printf(out, "%d", (int16_t)rd_u16(&r));
    else if (type == INT32)
        buf_printf(out, "%" PRId32, (int32_t)rd_u32(&r));
    else if (type == INT64)
        buf_printf(out, "%" PRId64, (int64_t)rd_u64(&r));
    else if (type == UINT16 || type == UINT32 || type == UINT64)
        buf_printf(out, "%" PRIu64, rd_little_endian(&r, (size_t)2 << (type - UINT16) / 2));
    else if (type == STRING)
        put_string(out, rd_bytes(&r));
    else if (type == DOUBLE ? !put_double(out, rd_u64(&r)) : type != OPAQUE || !put_opaque(out, &r))
        return false;
    return !r.bad;
}

bool binlog_put_json(struct buf *out, struct bytes document)
{
    struct rd r = rd_of(document);
    unsigned type = rd_u8(&r);

    if (document.len > 0)
        return put_value(out, type, r, 0);
    buf_put_str(out, "null"); /* the implicit default of a NOT NULL column */
    return true;
}
