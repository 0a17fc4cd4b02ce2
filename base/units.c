#include "base/units.h"

#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"

enum { FRACTION_DIGITS_MAX = 18 };

struct unit {
    const char *names; /* separated by blanks; compared without regard to case */
    int64_t factor;
};

static const struct unit durations[] = {
    {"ns nsec nanosecond nanoseconds", 1},
    {"us µs μs usec microsecond microseconds", 1000},
    {"ms msec millisecond milliseconds", 1000000},
    {"s sec secs second seconds", 1000000000},
    {"m min mins minute minutes", 60000000000},
    {"h hr hrs hour hours", 3600000000000},
    {"d day days", 86400000000000},
    {"w week weeks", 604800000000000},
    {NULL, 0},
};
static const struct unit sizes[] = {
    {"B byte bytes", 1},
    {"K KB Ki KiB", INT64_C(1) << 10},
    {"M MB Mi MiB", INT64_C(1) << 20},
    {"G GB Gi GiB", INT64_C(1) << 30},
    {"T TB Ti TiB", INT64_C(1) << 40},
    {NULL, 0},
};

/* A number without sign and the unit after it; false if it is neither. */
static bool split(const char *text, int64_t *out_number, const char **out_unit)
{
    char *end = NULL;
    long long v;

    if (!isdigit((unsigned char)*text))
        return false;
    errno = 0;
    v = strtoll(text, &end, 10);
    if (errno != 0)
        return false;
    while (*end == ' ')
        end++;
    *out_number = v;
    *out_unit = end;
    return true;
}

/* Reads a number with an optional fraction and a unit ("1.5 GB"), and advances *io_at past them.
 * The value is rounded down. Returns the unit, or NULL if the text is invalid or too large. */
static const struct unit *take_quantity(const char **io_at, const struct unit *unit, int64_t *out)
{
    int64_t whole = 0, fraction = 0, divisor = 1;
    const char *at = *io_at;
    size_t len;

    if (!split(at, &whole, &at))
        return NULL;
    if (*at == '.' && at[-1] != ' ' && isdigit((unsigned char)at[1])) {
        at++;
        for (int i = 0; i < FRACTION_DIGITS_MAX && isdigit((unsigned char)*at); i++, at++) {
            fraction = fraction * 10 + (*at - '0');
            divisor *= 10;
        }
        at += strspn(at, " ");
    }
    len = strcspn(at, " 0123456789");
    while (unit->names != NULL && !text_in_list(bytes_of(at, len), unit->names))
        unit++;
    if (unit->names == NULL)
        return NULL;
    fraction = (int64_t)((__int128)fraction * unit->factor / divisor);
    if (__builtin_mul_overflow(whole, unit->factor, out) ||
        __builtin_add_overflow(*out, fraction, out))
        return NULL;
    *io_at = at + len + strspn(at + len, " ");
    return unit;
}

/* One or more quantities in descending units: "1h30m", "1 day 12 hours". */
static bool sum_durations(const char *text, int64_t *out_ns)
{
    int64_t larger = INT64_MAX;

    *out_ns = 0;
    for (const char *m = strchr(text, 'M'); m != NULL; m = strchr(m + 1, 'M'))
        if (!isalpha((unsigned char)m[1]))
            return false; /* "M" could mean months */
    do {
        int64_t ns = 0;
        const struct unit *unit = take_quantity(&text, durations, &ns);

        if (unit == NULL || unit->factor >= larger || __builtin_add_overflow(*out_ns, ns, out_ns))
            return false;
        larger = unit->factor;
    } while (*text != '\0');
    return true;
}

enum status units_duration(const char *text, int64_t bare_ns, int64_t *out_ns, struct err *err)
{
    int64_t number = 0, ns = 0;
    const char *unit = "";
    bool ok = split(text, &number, &unit);

    if (ok && *unit == '\0')
        ok = (bare_ns != 0 || number == 0) && !__builtin_mul_overflow(number, bare_ns, &ns);
    else if (ok)
        ok = sum_durations(text, &ns);
    if (!ok) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "\"%s\" is not a duration",
                      text);
        (void)err_hint(err, "Write a number and a unit (ns, us, ms, s, min, h, d, w), such as "
                            "500ms, 1.5h, 1h30min or 7 days.");
        return ST_REJECT;
    }
    *out_ns = ns;
    return ST_OK;
}

enum status units_size(const char *text, int64_t *out_bytes, struct err *err)
{
    int64_t bytes = 0;
    const char *rest = "";
    bool ok = split(text, &bytes, &rest);

    if (ok && *rest != '\0') {
        rest = text;
        ok = take_quantity(&rest, sizes, &bytes) != NULL && *rest == '\0';
    }
    if (!ok) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "\"%s\" is not a size",
                      text);
        (void)err_hint(err, "Write a number and a unit (B, KB, MB, GB, TB), such as 512MB or "
                            "1.5GiB. Units are powers of 1024.");
        return ST_REJECT;
    }
    *out_bytes = bytes;
    return ST_OK;
}

enum status units_boolean(const char *what, const char *text, bool *out, struct err *err)
{
    bool on = text_in_list(bytes_of(text, strlen(text)), "true t on yes y 1");

    if (!on && !text_in_list(bytes_of(text, strlen(text)), "false f off no n 0"))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "%s must be true or false, not \"%s\"", what, text);
    *out = on;
    return ST_OK;
}

enum status units_number(const char *what, const char *text, int64_t min, int64_t max, int64_t *out,
                         struct err *err)
{
    int64_t number = 0;
    const char *unit = "";

    if (!split(text, &number, &unit) || *unit != '\0' || number < min || number > max)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "%s must be a number between %lld and %lld, not \"%s\"", what,
                       (long long)min, (long long)max, text);
    *out = number;
    return ST_OK;
}
