#include "tools/import/value.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <xxhash.h>

#include "tools/import/text.h"

enum { FRACTION_DIGITS_MAX = 6, FLOAT_BYTES_MAX = 400, UUID_DIGITS = 32 };
enum { SECONDS_PER_DAY = 86400, US_PER_SECOND = 1000000 };

static const char too_precise[] = "more digits after the point than the column holds";

/* The first entry that matches whole words of the name decides. */
static const struct named_type {
    const char *prefix;
    struct value_type type;
} named_types[] = {
    {"text", {VALUE_TEXT, -1}},
    {"json", {VALUE_TEXT, -1}},
    {"character varying", {VALUE_TEXT, -1}},
    {"character", {VALUE_PADDED_TEXT, -1}},
    {"smallint", {VALUE_NUMBER, 0}},
    {"integer", {VALUE_NUMBER, 0}},
    {"bigint", {VALUE_NUMBER, 0}},
    {"numeric", {VALUE_NUMBER, -1}},
    {"real", {VALUE_REAL, -1}},
    {"double precision", {VALUE_DOUBLE, -1}},
    {"boolean", {VALUE_BOOLEAN, -1}},
    {"bytea", {VALUE_BYTES, -1}},
    {"bit", {VALUE_BITS, -1}},
    {"uuid", {VALUE_UUID, -1}},
    {"date", {VALUE_DATE, 0}},
    {"timestamp", {VALUE_TIMESTAMP, FRACTION_DIGITS_MAX}},
    {"time", {VALUE_TIME, FRACTION_DIGITS_MAX}},
    {"interval", {VALUE_TIME, FRACTION_DIGITS_MAX}},
};

struct value_type value_type_named(const char *name, bool from_mysql)
{
    const struct value_type opaque = {VALUE_OPAQUE, -1};
    const char *modifier = strchr(name, '('), *comma = strchr(name, ',');
    bool has_zone = strstr(name, "with time zone") != NULL;

    for (size_t i = 0; i < sizeof named_types / sizeof named_types[0]; i++) {
        struct value_type type = named_types[i].type;
        size_t len = strlen(named_types[i].prefix);

        if (strncmp(name, named_types[i].prefix, len) != 0 || strchr(" (", name[len]) == NULL)
            continue;
        if (strchr(name, '[') != NULL ||
            (type.kind == VALUE_TIME && (has_zone || (name[0] == 'i' && !from_mysql))))
            return opaque;
        if (modifier != NULL && type.kind == VALUE_NUMBER)
            type.limit = comma != NULL ? (int)strtol(comma + 1, NULL, 10) : 0;
        else if (modifier != NULL)
            type.limit = (int)strtol(modifier + 1, NULL, 10);
        if (has_zone)
            type.kind = VALUE_TIMESTAMPTZ;
        return type;
    }
    return opaque;
}

static void mix(uint64_t *io_hash, const void *data, size_t len)
{
    *io_hash = XXH3_64bits_withSeed(data, len, *io_hash + 1);
}

static void mix_integer(uint64_t *io_hash, int64_t value)
{
    uint64_t little_endian = htole64((uint64_t)value);

    mix(io_hash, &little_endian, sizeof little_endian);
}

void value_hash_null(uint64_t *io_hash)
{
    *io_hash = XXH3_64bits_withSeed("", 0, ~*io_hash);
}

static bool accept(struct rd *r, char c)
{
    if (r->ptr == r->end || *r->ptr != (uint8_t)c)
        return false;
    r->ptr++;
    return true;
}

static void expect(struct rd *r, char c)
{
    r->bad |= !accept(r, c);
}

static struct bytes read_digits(struct rd *r)
{
    const uint8_t *start = r->ptr;

    while (r->ptr < r->end && text_is_digit(*r->ptr))
        r->ptr++;
    return bytes_of(start, (size_t)(r->ptr - start));
}

/* Reads a number of `min` to `max` digits. */
static int64_t read_integer(struct rd *r, size_t min, size_t max)
{
    int64_t value = 0;
    size_t n = 0;

    for (; n < max && r->ptr < r->end && text_is_digit(*r->ptr); n++)
        value = value * 10 + (*r->ptr++ - '0');
    r->bad |= n < min;
    return value;
}

/* Reads an optional point with its digits, and returns them without trailing zeros. */
static struct bytes read_fraction(struct rd *r)
{
    struct bytes digits = accept(r, '.') ? read_digits(r) : bytes_str("");

    while (digits.len > 0 && digits.ptr[digits.len - 1] == '0')
        digits.len--;
    return digits;
}

static const char *hash_number(struct bytes text, int scale, uint64_t *io_hash)
{
    struct rd r = rd_of(text);
    bool negative = !accept(&r, '+') && accept(&r, '-');
    struct bytes whole = read_digits(&r), fraction = read_fraction(&r);

    if (rd_left(&r) > 0 && text_in_list(text, "NaN")) {
        mix(io_hash, "NaN", 3);
        return NULL;
    }
    if (rd_left(&r) > 0 || text.len == 0)
        return "not a plain decimal number, such as -1234.5";
    if (scale >= 0 && fraction.len > (size_t)scale)
        return too_precise;
    while (whole.len > 0 && whole.ptr[0] == '0')
        whole = bytes_of(whole.ptr + 1, whole.len - 1);
    *io_hash += negative && whole.len + fraction.len > 0;
    mix(io_hash, whole.ptr, whole.len);
    if (fraction.len > 0)
        mix(io_hash, fraction.ptr, fraction.len);
    return NULL;
}

static const char *hash_float(struct bytes text, enum value_kind kind, uint64_t *io_hash)
{
    char copy[FLOAT_BYTES_MAX], *end;
    double value;
    int64_t bits;

    if (text.len == 0 || text.len >= sizeof copy)
        return "not a floating-point number";
    memcpy(copy, text.ptr, text.len);
    copy[text.len] = '\0';
    value = kind == VALUE_REAL ? strtof(copy, &end) : strtod(copy, &end);
    if (end != copy + text.len)
        return "not a floating-point number";
    if (isnan(value))
        value = NAN;
    memcpy(&bits, &value, sizeof bits);
    mix_integer(io_hash, bits);
    return NULL;
}

static const char *hash_boolean(struct bytes text, uint64_t *io_hash)
{
    bool value = text_in_list(text, "1 t true y yes on");

    mix_integer(io_hash, value);
    return value || text_in_list(text, "0 f false n no off") ? NULL : "not a boolean";
}

/* Hashes hexadecimal digits in any case, and returns their number; -1 for any other character. */
static int64_t hash_hex(struct bytes text, const char *ignored, uint64_t *io_hash)
{
    uint8_t piece[256];
    size_t n = 0;

    for (size_t i = 0; i < text.len; i++) {
        if (hex_value(text.ptr[i]) >= 0)
            piece[n++ % sizeof piece] = text.ptr[i] | 0x20;
        else if (text.ptr[i] != 0 && strchr(ignored, text.ptr[i]) != NULL)
            continue;
        else
            return -1;
        if (n % sizeof piece == 0)
            mix(io_hash, piece, sizeof piece);
    }
    mix(io_hash, piece, n % sizeof piece);
    return (int64_t)n;
}

static const char *hash_bytes(struct bytes text, uint64_t *io_hash)
{
    if (!bytes_starts(text, bytes_str("\\x")) ||
        hash_hex(bytes_of(text.ptr + 2, text.len - 2), "", io_hash) % 2 != 0)
        return "not \\x followed by pairs of hexadecimal digits";
    return NULL;
}

static const char *hash_bits(struct bytes text, uint64_t *io_hash)
{
    for (size_t i = 0; i < text.len; i++)
        if (text.ptr[i] != '0' && text.ptr[i] != '1')
            return "not a string of the digits 0 and 1";
    mix(io_hash, text.ptr, text.len);
    return NULL;
}

/* Reads hours, minutes and optional seconds, and returns the whole seconds. */
static int64_t read_time(struct rd *r, struct bytes *out_fraction)
{
    int64_t hours = read_integer(r, 1, 4), minutes, seconds = 0;

    expect(r, ':');
    minutes = read_integer(r, 2, 2);
    if (accept(r, ':')) {
        seconds = read_integer(r, 2, 2);
        *out_fraction = read_fraction(r);
    }
    r->bad |= minutes > 59 || seconds > 59;
    return (hours * 60 + minutes) * 60 + seconds;
}

static const char *hash_time(struct bytes text, int precision, uint64_t *io_hash)
{
    struct rd r = rd_of(text);
    struct bytes fraction = bytes_str("");
    bool negative = accept(&r, '-');
    int64_t seconds = read_time(&r, &fraction);

    if (r.bad || rd_left(&r) > 0)
        return "not a time of the form HH:MM:SS";
    mix_integer(io_hash, negative && (seconds > 0 || fraction.len > 0) ? ~seconds : seconds);
    mix(io_hash, fraction.ptr, fraction.len);
    return fraction.len > (size_t)precision ? too_precise : NULL;
}

/* Reads "-1 days +02:00:00.5" or "1 day", and returns the microseconds. */
static int64_t read_days_and_time(struct rd *r)
{
    struct bytes fraction = bytes_str("");
    int64_t sign = accept(r, '-') ? -1 : 1, us;
    int64_t days_us = sign * read_integer(r, 1, 3) * SECONDS_PER_DAY * US_PER_SECOND;

    for (const char *unit = " day"; *unit != '\0'; unit++)
        expect(r, *unit);
    (void)accept(r, 's');
    if (!accept(r, ' '))
        return days_us;
    sign = !accept(r, '+') && accept(r, '-') ? -1 : 1;
    us = read_time(r, &fraction);
    for (size_t i = 0; i < FRACTION_DIGITS_MAX; i++)
        us = us * 10 + (i < fraction.len ? fraction.ptr[i] - '0' : 0);
    return days_us + sign * us;
}

const char *value_from_server(struct value_type type, const char *text, struct arena *mem)
{
    struct rd r;
    int64_t us, seconds;

    if (type.kind != VALUE_TIME)
        return arena_strdup(mem, text);
    r = rd_of(bytes_str(text));
    us = read_days_and_time(&r);
    if (r.bad || rd_left(&r) > 0)
        return arena_strdup(mem, text);
    seconds = imaxabs(us) / US_PER_SECOND;
    return arena_printf(mem, "%s%02" PRId64 ":%02d:%02d.%06d", us < 0 ? "-" : "", seconds / 3600,
                        (int)(seconds / 60 % 60), (int)(seconds % 60),
                        (int)(imaxabs(us) % US_PER_SECOND));
}

/* Reads YYYY-MM-DD and returns its day number, or -1 if the calendar has no such day. */
static int64_t read_date(struct rd *r)
{
    static const int first_day[] = {0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365};
    int64_t year = read_integer(r, 4, 4), month, day, past = year - 1;
    bool leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);

    expect(r, '-');
    month = read_integer(r, 1, 2);
    expect(r, '-');
    day = read_integer(r, 1, 2);
    if (year < 1 || month < 1 || month > 12 || day < 1 ||
        day > first_day[month] - first_day[month - 1] + (leap && month == 2))
        return -1;
    return past * 365 + past / 4 - past / 100 + past / 400 + first_day[month - 1] +
           (leap && month > 2) + day;
}

/* Reads Z, +HH, +HHMM or +HH:MM, and returns the seconds east of UTC. */
static int64_t read_zone(struct rd *r)
{
    int64_t sign, minutes;

    (void)accept(r, ' ');
    if (accept(r, 'Z'))
        return 0;
    sign = accept(r, '-') ? -1 : (expect(r, '+'), 1);
    minutes = read_integer(r, 2, 2) * 60;
    if (accept(r, ':') || rd_left(r) > 0)
        minutes += read_integer(r, 2, 2);
    return sign * minutes * 60;
}

static const char *hash_timestamp(struct bytes text, struct value_type type, uint64_t *io_hash)
{
    struct rd r = rd_of(text);
    struct bytes fraction = bytes_str("");
    int64_t day = read_date(&r), seconds = 0, zone = 0;

    if (r.bad && text_in_list(text, "infinity -infinity")) {
        mix_integer(io_hash, text.ptr[0] == '-' ? INT64_MIN : INT64_MAX);
        return NULL;
    }
    if (accept(&r, ' ') || accept(&r, 'T')) {
        seconds = read_time(&r, &fraction);
        zone = rd_left(&r) > 0 ? read_zone(&r) : 0;
    }
    if (r.bad || rd_left(&r) > 0 || seconds >= SECONDS_PER_DAY)
        return "not a date of the form YYYY-MM-DD or YYYY-MM-DD HH:MM:SS";
    if (day < 0)
        return "no such day in the calendar";
    if (zone != 0 && type.kind != VALUE_TIMESTAMPTZ)
        return "the column cannot hold the time zone";
    if (seconds != 0 && type.kind == VALUE_DATE)
        return "the column cannot hold the time of day";
    mix_integer(io_hash, day * SECONDS_PER_DAY + seconds - zone);
    mix(io_hash, fraction.ptr, fraction.len);
    return fraction.len > (size_t)type.limit ? too_precise : NULL;
}

/* The server refuses text that is too long, but silently cuts blanks. */
static const char *hash_text(struct bytes text, int limit, uint64_t *io_hash)
{
    size_t n_characters = 0;

    mix(io_hash, text.ptr, text.len);
    if (limit < 0 || text.len <= (size_t)limit)
        return NULL;
    for (size_t i = 0; i < text.len; i++)
        n_characters += (text.ptr[i] & 0xc0) != 0x80;
    return n_characters > (size_t)limit ? "longer than the column allows" : NULL;
}

const char *value_hash(struct value_type type, struct bytes text, uint64_t *io_hash)
{
    switch (type.kind) {
    case VALUE_PADDED_TEXT:
        while (text.len > 0 && text.ptr[text.len - 1] == ' ')
            text.len--;
        return hash_text(text, type.limit, io_hash);
    case VALUE_TEXT:
        return hash_text(text, type.limit, io_hash);
    case VALUE_NUMBER:
        return hash_number(text, type.limit, io_hash);
    case VALUE_REAL:
    case VALUE_DOUBLE:
        return hash_float(text, type.kind, io_hash);
    case VALUE_BOOLEAN:
        return hash_boolean(text, io_hash);
    case VALUE_BYTES:
        return hash_bytes(text, io_hash);
    case VALUE_BITS:
        return hash_bits(text, io_hash);
    case VALUE_UUID:
        return hash_hex(text, "-{}", io_hash) == UUID_DIGITS ? NULL : "not a UUID";
    case VALUE_DATE:
    case VALUE_TIMESTAMP:
    case VALUE_TIMESTAMPTZ:
        return hash_timestamp(text, type, io_hash);
    case VALUE_TIME:
        return hash_time(text, type.limit, io_hash);
    case VALUE_OPAQUE:
        break;
    }
    mix(io_hash, "", 0);
    return NULL;
}
