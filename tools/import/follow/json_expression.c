#include "tools/import/follow/json_expression.h"

#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "tools/import/text.h"

enum { DECIMAL_DIGITS_MAX = 65, DECIMAL_SCALE_MAX = 30, INTEGER_DIGITS = 18 };

static size_t string_length(const char *at)
{
    size_t len = 1;

    while (at[len] != '"' && at[len] != '\0')
        len += at[len] == '\\' && at[len + 1] != '\0' ? 2 : 1;
    return len + (at[len] == '"');
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static size_t token_length(const char *at)
{
    if (*at == '"')
        return string_length(at);
    return *at == '-' || is_digit(*at) ? strspn(at, "-+.eE0123456789") : 1;
}

static bool is_integer(const char *number, size_t len)
{
    return strspn(number, "-0123456789") == len;
}

static bool has_exponent(const char *number, size_t len)
{
    return strspn(number, "-.0123456789") < len;
}

static bool is_read_exactly(const char *number, size_t len)
{
    return is_integer(number, len) ? len <= INTEGER_DIGITS
                                   : len <= DBL_DIG && !has_exponent(number, len);
}

/* Returns the number of digits from the first to the last one that is not zero. */
static int significant_digits(const char *number, size_t len)
{
    int n = 0, n_zeros = 0;

    for (size_t i = 0; i < len; i++) {
        if (number[i] == '0') {
            n_zeros += n > 0;
        } else if (is_digit(number[i])) {
            n += n_zeros + 1;
            n_zeros = 0;
        }
    }
    return n;
}

/* Returns whether the number, which has no exponent, is the shortest form of a double. */
static bool is_double(const char *number, size_t len)
{
    int n = significant_digits(number, len);
    double value = strtod(number, NULL);
    char text[DBL_DECIMAL_DIG + 16];

    if (n <= DBL_DIG || n > DBL_DECIMAL_DIG)
        return n <= DBL_DIG;
    (void)snprintf(text, sizeof text, "%.*e", n - 2, value);
    if (strtod(text, NULL) == value)
        return false;
    (void)snprintf(text, sizeof text, "%.*e", n - 1, value);
    return strtold(text, NULL) == strtold(number, NULL);
}

static void put_number(struct buf *out, const char *number, size_t len)
{
    size_t whole = strspn(number, "-0123456789"), scale = whole < len ? len - whole - 1 : 0;
    double value = strtod(number, NULL);
    bool is_decimal = !has_exponent(number, len) && scale <= DECIMAL_SCALE_MAX &&
                      whole - (*number == '-') + scale <= DECIMAL_DIGITS_MAX &&
                      (scale == 0 || !is_double(number, len));

    if (is_decimal)
        buf_put(out, number, len);
    else if (isfinite(value))
        buf_printf(out, "%.16e", value);
    else
        buf_printf(out, "CAST('%.*s' AS JSON)", (int)len, number); /* which MySQL refuses */
}

bool json_put_exact_expression(struct buf *out, const char *json)
{
    size_t start = out->len, len;
    bool is_needed = false;

    buf_put_str(out, "CAST(");
    for (const char *at = json; *at != '\0'; at += len) {
        len = token_length(at);
        if (*at == '"') {
            buf_put_str(out, "JSON_UNQUOTE(_utf8mb4 X'");
            text_put_hex(out, bytes_of(at, len));
            buf_put_str(out, "')");
        } else if (*at == '-' || is_digit(*at)) {
            is_needed |= !is_read_exactly(at, len);
            put_number(out, at, len);
        } else if (*at == '{' || *at == '[') {
            buf_put_str(out, *at == '{' ? "JSON_OBJECT(" : "JSON_ARRAY(");
        } else if (*at == '}' || *at == ']') {
            buf_put_u8(out, ')');
        } else if (*at == ':' || *at == ',') {
            buf_put_u8(out, ',');
        } else if (strchr("aeflnrstu", *at) != NULL) { /* true, false and null */
            buf_put_u8(out, (uint8_t)*at);
        }
    }
    buf_put_str(out, " AS JSON)");
    if (!is_needed)
        out->len = start;
    return is_needed;
}
