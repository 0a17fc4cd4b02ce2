#include "tools/import/follow/binlog_value.h"

#include <inttypes.h>
#include <time.h>

#include "tools/import/column_type.h"
#include "tools/import/text.h"

enum { GROUP_DIGITS = 9, DECIMAL_DIGITS_MAX = 81, SCALE_MAX = 6, FRACTION_BITS = 24 };

static const uint32_t powers_of_ten[] = {1,      10,      100,      1000,      10000,
                                         100000, 1000000, 10000000, 100000000, 1000000000};

/* The declared types that each type of the log can stand for, and its fixed size. */
static const struct type_info {
    unsigned type, size;
    const char *names;
} types[] = {
    {TYPE_TINY, 1, "tinyint bool boolean"},
    {TYPE_SHORT, 2, "smallint"},
    {TYPE_INT24, 3, "mediumint"},
    {TYPE_LONG, 4, "int integer"},
    {TYPE_LONGLONG, 8, "bigint"},
    {TYPE_FLOAT, 4, "float"},
    {TYPE_DOUBLE, 8, "double real float"},
    {TYPE_DECIMAL, 0, "decimal numeric"},
    {TYPE_YEAR, 1, "year"},
    {TYPE_DATE, 3, "date"},
    {TYPE_TIME, 0, "time"},
    {TYPE_DATETIME, 0, "datetime"},
    {TYPE_TIMESTAMP, 0, "timestamp"},
    {TYPE_BIT, 0, "bit"},
    {TYPE_ENUM, 0, "enum"},
    {TYPE_SET, 0, "set"},
    {TYPE_VARCHAR, 0, "varchar varbinary vector"},
    {TYPE_STRING, 0, "char binary uuid inet4 inet6"},
    {TYPE_BLOB, 0, "tinytext text mediumtext longtext tinyblob blob mediumblob longblob json"},
    {TYPE_JSON, 0, "json"},
    {TYPE_VECTOR, 0, "vector"},
    {TYPE_GEOMETRY, 0,
     "geometry point linestring polygon multipoint multilinestring multipolygon "
     "geometrycollection geomcollection"},
    {TYPE_TYPED_ARRAY, 4, ""},
};

static const struct type_info *find_type(unsigned type)
{
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++)
        if (types[i].type == type)
            return &types[i];
    return NULL;
}

void binlog_column_init(struct binlog_column *c, unsigned type, struct rd *metadata)
{
    const struct type_info *info = find_type(type);
    unsigned first;

    *c = (struct binlog_column){.type = type, .size = info != NULL ? info->size : 0};
    switch (type) {
    case TYPE_FLOAT:
    case TYPE_DOUBLE:
        (void)rd_u8(metadata);
        break;
    case TYPE_BLOB:
    case TYPE_JSON:
    case TYPE_VECTOR:
    case TYPE_GEOMETRY:
        c->size = rd_u8(metadata);
        metadata->bad |= c->size > 4;
        break;
    case TYPE_TIME:
    case TYPE_DATETIME:
    case TYPE_TIMESTAMP:
        c->scale = rd_u8(metadata);
        metadata->bad |= c->scale > SCALE_MAX;
        break;
    case TYPE_VARCHAR:
        c->size = rd_u16(metadata);
        break;
    case TYPE_BIT:
        c->size = rd_u8(metadata) != 0;
        c->size += rd_u8(metadata);
        break;
    case TYPE_DECIMAL:
        c->size = rd_u8(metadata);
        c->scale = rd_u8(metadata);
        break;
    case TYPE_STRING: /* The real type comes first, with two high bits of the size folded in. */
        first = rd_u8(metadata);
        c->type = first | 0x30;
        c->size = rd_u8(metadata) | ((first & 0x30) ^ 0x30) << 4;
        metadata->bad |= c->type != TYPE_STRING &&
                         ((c->type != TYPE_ENUM && c->type != TYPE_SET) || c->size > 8);
        break;
    case TYPE_TYPED_ARRAY: /* The type of the elements comes first, and then their metadata. */
        first = rd_u8(metadata);
        (void)rd_take(metadata, first == TYPE_VARCHAR                           ? 3
                                : first == TYPE_DECIMAL                         ? 2
                                : first >= TYPE_TIMESTAMP && first <= TYPE_TIME ? 1
                                                                                : 0);
        break;
    default:
        break;
    }
}

static uint64_t read_big_endian(struct rd *r, size_t n)
{
    uint64_t value = 0;

    while (n-- > 0)
        value = value << 8 | rd_u8(r);
    return value;
}

/* Groups of nine digits take four bytes, and a shorter group at either end takes fewer. The first
 * bit is set for a positive number. All bits of a negative one are inverted. */
void binlog_put_decimal(struct buf *out, struct rd *r, unsigned digits, unsigned scale)
{
    static const uint8_t group_bytes[] = {0, 1, 1, 2, 2, 3, 3, 4, 4, 4};
    bool negative, is_first = true, has_digit = false;

    r->bad |= digits == 0 || digits > DECIMAL_DIGITS_MAX || scale > digits || rd_left(r) == 0;
    if (r->bad)
        return;
    negative = (*r->ptr & 0x80) == 0;
    buf_put_str(out, negative ? "-" : "");
    for (unsigned left = digits, n; left > 0; left -= n, is_first = false) {
        uint64_t value, sign;

        n = left > scale ? (left - scale - 1) % GROUP_DIGITS + 1
                         : (left < GROUP_DIGITS ? left : GROUP_DIGITS);
        sign = UINT64_C(1) << (8 * group_bytes[n] - 1);
        value = read_big_endian(r, group_bytes[n]) ^ (is_first ? sign : 0);
        value ^= negative ? 2 * sign - 1 : 0;
        r->bad |= value >= powers_of_ten[n];
        if (left == scale)
            buf_put_str(out, has_digit ? "." : "0.");
        if (has_digit || left <= scale)
            buf_printf(out, "%0*" PRIu64, (int)n, value);
        else if (value > 0 || (scale == 0 && left == n))
            buf_printf(out, "%" PRIu64, value);
        has_digit |= value > 0;
    }
}

static void put_fraction(struct buf *out, uint64_t microseconds, unsigned scale)
{
    if (scale > 0)
        buf_printf(out, ".%0*" PRIu64, (int)scale, microseconds / powers_of_ten[SCALE_MAX - scale]);
}

void binlog_put_time(struct buf *out, int64_t packed, unsigned scale)
{
    uint64_t all = packed < 0 ? -(uint64_t)packed : (uint64_t)packed;
    unsigned fields = (unsigned)(all >> FRACTION_BITS);

    buf_printf(out, "%s%02u:%02u:%02u", packed < 0 ? "-" : "", fields >> 12 & 1023,
               fields >> 6 & 63, fields & 63);
    put_fraction(out, all & 0xffffff, scale);
}

void binlog_put_datetime(struct buf *out, uint64_t packed, unsigned scale)
{
    unsigned day = (unsigned)(packed >> 41), months = day >> 5;

    buf_printf(out, "%04u-%02u-%02u ", months / 13, months % 13, day & 31);
    binlog_put_time(out, (int64_t)(packed & ((UINT64_C(1) << 41) - 1)), scale);
}

/* A fraction takes a byte for each two digits. Returns the microseconds of its unit. */
static uint32_t fraction_unit(unsigned scale)
{
    return powers_of_ten[SCALE_MAX - (scale + 1) / 2 * 2];
}

/* The fields and the fraction form one number with an offset, so that times sort as bytes. */
static void put_time(struct buf *out, struct rd *r, unsigned scale)
{
    unsigned bits = (scale + 1) / 2 * 8;
    int64_t value = (int64_t)read_big_endian(r, 3 + bits / 8) - (INT64_C(0x800000) << bits);
    int64_t size = value < 0 ? -value : value;
    int64_t packed = (size >> bits << FRACTION_BITS) +
                     (size & ((INT64_C(1) << bits) - 1)) * fraction_unit(scale);

    binlog_put_time(out, value < 0 ? -packed : packed, scale);
}

static void put_datetime(struct buf *out, struct rd *r, const struct binlog_column *c)
{
    uint64_t whole = read_big_endian(r, c->type == TYPE_TIMESTAMP ? 4 : 5);
    uint64_t microseconds = read_big_endian(r, (c->scale + 1) / 2) * fraction_unit(c->scale);
    time_t seconds = (time_t)whole;
    struct tm t;

    if (c->type == TYPE_DATETIME || whole + microseconds == 0) {
        binlog_put_datetime(out, (whole & 0x7fffffffff) << FRACTION_BITS | microseconds, c->scale);
        return;
    }
    (void)gmtime_r(&seconds, &t); /* 32 bits are always in range */
    buf_printf(out, "%04d-%02d-%02d %02d:%02d:%02d", t.tm_year + 1900, t.tm_mon + 1, t.tm_mday,
               t.tm_hour, t.tm_min, t.tm_sec);
    put_fraction(out, microseconds, c->scale);
}

static void put_integer(struct buf *out, uint64_t value, unsigned size, bool is_unsigned)
{
    uint64_t sign = UINT64_C(1) << (8 * size - 1);

    if (is_unsigned || (value & sign) == 0)
        buf_printf(out, "%" PRIu64, value);
    else
        buf_printf(out, "-%" PRIu64, 2 * sign - value);
}

/* A query adds zero to a FLOAT, which drops the sign of a zero, and rounds a DOUBLE(M,D). */
static void put_float(struct buf *out, uint64_t bits, unsigned size, int scale)
{
    uint32_t low = (uint32_t)bits;
    double wide;
    float narrow;

    memcpy(&wide, &bits, sizeof wide);
    memcpy(&narrow, &low, sizeof narrow);
    if (size == sizeof narrow)
        wide = narrow == 0 ? 0 : narrow;
    if (size == sizeof wide && scale >= 0 && scale <= DECIMAL_DIGITS_MAX)
        buf_printf(out, "%.*f", scale, wide);
    else
        buf_printf(out, "%.17g", wide);
}

/* Unlike inet_ntop(), MariaDB also abbreviates a single group of zeros. */
static void put_inet6(struct buf *out, const uint8_t *a)
{
    size_t gap = 8, gap_len = 0;

    for (size_t i = 0, len = 0; i < 8; i++) {
        len = a[2 * i] == 0 && a[2 * i + 1] == 0 ? len + 1 : 0;
        if (len > gap_len) {
            gap = i + 1 - len;
            gap_len = len;
        }
    }
    for (size_t i = 0; i < 8; i++) {
        if (i == gap) {
            buf_put_str(out, i == 0 ? "::" : ":");
            i += gap_len - 1;
        } else if (i == 6 && gap == 0 &&
                   (gap_len == 6 || (gap_len == 5 && a[10] == 0xff && a[11] == 0xff))) {
            buf_printf(out, "%u.%u.%u.%u", a[12], a[13], a[14], a[15]);
            return;
        } else {
            buf_printf(out, "%x%s", a[2 * i] << 8 | a[2 * i + 1], i < 7 ? ":" : "");
        }
    }
}

/* The log leaves out the padding of a value of fixed size. */
static void put_fixed(struct buf *out, struct bytes value, unsigned size, const char *type,
                      struct rd *r)
{
    uint8_t whole[1024] = {0};

    r->bad |= value.len > size || size > sizeof whole;
    if (r->bad)
        return;
    memcpy(whole, value.ptr, value.len);
    if (strcmp(type, "uuid") == 0)
        text_put_uuid(out, whole);
    else if (strcmp(type, "inet6") == 0)
        put_inet6(out, whole);
    else if (strcmp(type, "inet4") == 0)
        buf_printf(out, "%u.%u.%u.%u", whole[0], whole[1], whole[2], whole[3]);
    else
        buf_put(out, whole, size);
}

static const char *put_labels(struct buf *out, uint64_t value, const struct binlog_column *c,
                              const struct source_column *column)
{
    size_t n = c->labels != NULL ? c->n_labels : column->labels.n;
    bool is_first = true;

    if (c->labels == NULL && source_column_labels_are_suspect(column))
        return "a label with \"?\" requires binlog_row_metadata = FULL";
    if (c->type == TYPE_ENUM ? value > n : n > 64 || (n < 64 && value >> n != 0))
        return "the binary log has a label that the definition lacks";
    for (size_t i = 0; i < n; i++) {
        struct bytes label = c->labels != NULL ? c->labels[i] : bytes_str(column->labels.items[i]);

        if (c->type == TYPE_ENUM ? value != i + 1 : (value >> i & 1) == 0)
            continue;
        buf_put_str(out, is_first ? "" : ",");
        buf_put(out, label.ptr, label.len);
        is_first = out->len == 0;
    }
    return NULL;
}

static void read_scalar(struct rd *r, const struct binlog_column *c,
                        const struct source_column *column, struct buf *out)
{
    uint64_t value;

    if (c->type == TYPE_DECIMAL) {
        binlog_put_decimal(out, r, c->size, c->scale);
    } else if (c->type == TYPE_TIME) {
        put_time(out, r, c->scale);
    } else if (c->type == TYPE_DATETIME || c->type == TYPE_TIMESTAMP) {
        put_datetime(out, r, c);
    } else {
        value = rd_little_endian(r, c->size);
        if (c->type == TYPE_FLOAT || c->type == TYPE_DOUBLE)
            put_float(out, value, c->size, column->scale);
        else if (c->type == TYPE_YEAR)
            buf_printf(out, "%" PRIu64, value > 0 ? value + 1900 : 0);
        else if (c->type == TYPE_DATE)
            buf_printf(out, "%04u-%02u-%02u", (unsigned)value >> 9, (unsigned)value >> 5 & 15,
                       (unsigned)value & 31);
        else
            put_integer(out, value, c->size, column->is_unsigned);
    }
}

/* Returns false if the type is not a string of bytes. */
static bool read_string(struct rd *r, const struct binlog_column *c, struct bytes *out)
{
    if (c->type == TYPE_BIT)
        *out = rd_raw(r, c->size);
    else if (c->type == TYPE_VARCHAR || c->type == TYPE_STRING)
        *out = rd_raw(r, rd_little_endian(r, c->size > UINT8_MAX ? 2 : 1));
    else if (c->type == TYPE_BLOB || c->type == TYPE_JSON || c->type == TYPE_VECTOR ||
             c->type == TYPE_GEOMETRY || c->type == TYPE_TYPED_ARRAY)
        *out = rd_raw(r, rd_little_endian(r, c->size));
    else
        return false;
    return true;
}

struct binlog_value binlog_value_read(struct rd *r, const struct binlog_column *c,
                                      const struct source_table *table,
                                      const struct source_column *column, struct buf *scratch)
{
    static const struct source_column hidden = {.type = "", .scale = -1};
    const struct type_info *info = find_type(c->type);
    struct binlog_value v = {.form = FIELD_STRING, .text = bytes_str("")};
    bool is_raw = false;

    if (info == NULL)
        return (struct binlog_value){.problem = "its type in the binary log is not supported"};
    if (column != NULL && !text_in_list(bytes_str(column->type), info->names))
        return (struct binlog_value){.problem = "it has another type in the binary log"};
    column = column != NULL ? column : &hidden;
    buf_reset(scratch);
    (void)text_of(scratch);
    if (c->type == TYPE_ENUM || c->type == TYPE_SET) {
        v.problem = put_labels(scratch, rd_little_endian(r, c->size), c, column);
        is_raw = c->labels != NULL;
    } else if (!read_string(r, c, &v.text)) {
        read_scalar(r, c, column, scratch);
    } else if (c->type == TYPE_JSON) {
        r->bad |= r->bad || !binlog_put_json(scratch, v.text);
    } else if (c->type == TYPE_STRING && strcmp(column->type, "char") != 0) {
        put_fixed(scratch, v.text, c->size, column->type, r);
    } else {
        if (source_column_charset(table, column) != CHARSET_UTF8)
            v.form = FIELD_BINARY;
        return v;
    }
    if (is_raw && source_column_charset(table, column) != CHARSET_UTF8)
        v.form = FIELD_BINARY;
    v.text = buf_bytes(scratch);
    return v;
}
