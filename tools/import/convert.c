#include "tools/import/convert.h"

#include "tools/import/column_type.h"
#include "tools/import/text.h"

enum { BITS_MAX = 64 };

void conversion_set_origin(struct conversion *how, const struct source_column *column)
{
    if (column->type == NULL)
        how->origin = ORIGIN_CSV;
    else if (strcmp(column->type, "bit") == 0)
        how->origin = ORIGIN_BITS;
    else
        how->origin = column_type_is_binary(column) ? ORIGIN_BINARY : ORIGIN_TEXT;
    how->n_bits = column->length < 1 ? 1 : column->length > BITS_MAX ? BITS_MAX : column->length;
}

void convert_scratch_fini(struct convert_scratch *scratch)
{
    buf_fini(&scratch->first);
    buf_fini(&scratch->second);
}

const char *rule_description(enum rule rule)
{
    static const char *const descriptions[N_RULES] = {
        [RULE_NONE] = "unchanged",
        [RULE_ZERO_DATE_TO_NULL] = "zero dates that became NULL",
        [RULE_ZERO_DATE_TO_INFINITY] = "zero dates that became -infinity",
        [RULE_LATIN1_READ_AS_UTF8] = "latin1 values that were read as UTF-8",
        [RULE_LATIN1_LOOKS_LIKE_UTF8] = "latin1 values that look like UTF-8 (see --latin1-as-utf8)",
        [RULE_GENERATED_VALUE_ABSENT] = "generated values that the dump lacks and that are NULL",
        [RULE_GENERATED_VALUE_COMPUTED] =
            "generated values that the dump lacks and that are not verified",
    };

    return descriptions[rule];
}

static void decode_bits(const struct conversion *how, enum field_form form, struct buf *out,
                        struct converted *v)
{
    uint64_t bits = 0;
    bool fits = true;

    for (size_t i = 0; i < v->text.len; i++) {
        bool is_decimal = form == FIELD_NUMBER;

        fits &= !is_decimal || text_is_digit(v->text.ptr[i]);
        fits &= !__builtin_mul_overflow(bits, is_decimal ? 10 : 256, &bits);
        fits &= !__builtin_add_overflow(bits, v->text.ptr[i] - (is_decimal ? '0' : 0), &bits);
    }
    if (!fits || (how->n_bits < BITS_MAX && bits >> how->n_bits != 0)) {
        v->problem = "more bits than the column holds";
        return;
    }
    if (how->type.kind == VALUE_NUMBER)
        buf_printf(out, "%llu", (unsigned long long)bits);
    for (int i = how->n_bits - 1; i >= 0 && how->type.kind != VALUE_NUMBER; i--)
        buf_put_u8(out, (uint8_t)('0' + (bits >> i & 1)));
    v->text = buf_bytes(out);
}

/* Leaves UTF-8 in v->text. `charset` is the one that the bytes are in. */
static void decode_text(const struct conversion *how, enum charset charset,
                        struct convert_scratch *scratch, struct converted *v)
{
    if (charset == CHARSET_OTHER) {
        v->problem = "the dump has the raw bytes of an unsupported character set";
        return;
    }
    if ((charset != CHARSET_LATIN1 && how->column_charset != CHARSET_LATIN1) ||
        text_is_ascii(v->text))
        return;
    if (charset == CHARSET_LATIN1) {
        text_put_from_latin1(&scratch->first, v->text);
        v->text = buf_bytes(&scratch->first);
    }
    if (how->column_charset != CHARSET_LATIN1 || !text_put_as_latin1(&scratch->second, v->text) ||
        text_valid_length(buf_bytes(&scratch->second)) != scratch->second.len)
        return;
    v->rule = how->latin1_as_utf8 ? RULE_LATIN1_READ_AS_UTF8 : RULE_LATIN1_LOOKS_LIKE_UTF8;
    if (how->latin1_as_utf8)
        v->text = buf_bytes(&scratch->second);
}

/* Brings a value of MySQL into the form that a CSV file would have. */
static void decode(const struct conversion *how, enum field_form form, enum charset row_charset,
                   struct convert_scratch *scratch, struct converted *v)
{
    enum value_kind kind = how->type.kind;

    if (how->origin == ORIGIN_BITS) {
        decode_bits(how, form, &scratch->first, v);
    } else if (kind == VALUE_BYTES ||
               (kind == VALUE_UUID && how->origin == ORIGIN_BINARY && v->text.len == 16)) {
        buf_put(&scratch->first, "\\x", kind == VALUE_BYTES ? 2 : 0);
        text_put_hex(&scratch->first, v->text);
        v->text = buf_bytes(&scratch->first);
    } else if (form == FIELD_BINARY && kind == VALUE_NUMBER && how->origin == ORIGIN_TEXT) {
        v->problem = "a binary literal in a numeric column";
    } else if (how->origin == ORIGIN_TEXT) {
        bool is_raw = form == FIELD_BINARY || row_charset == CHARSET_BINARY;

        if (form == FIELD_UTF8)
            decode_text(how, CHARSET_UTF8, scratch, v);
        else
            decode_text(how, is_raw ? how->column_charset : row_charset, scratch, v);
    }
}

static bool is_zero_date(struct bytes text)
{
    static const char zero[] = "0000-00-00 00:00:00.000000";

    return text.len >= strlen("0000-00-00") && bytes_starts(bytes_str(zero), text);
}

/* Cuts ".0", which the server refuses in an integer. */
static struct bytes without_zero_fraction(struct bytes text)
{
    size_t len = text.len;

    while (len > 0 && text.ptr[len - 1] == '0')
        len--;
    return len > 1 && text.ptr[len - 1] == '.' ? bytes_of(text.ptr, len - 1) : text;
}

/* Writes a number such as 1.5E+3 with plain digits. Other text is left for the check to refuse. */
static void expand_exponent(struct buf *out, struct converted *v)
{
    enum { TEXT_BYTES_MAX = 127, EXPONENT_MAX = 1000 };
    char text[TEXT_BYTES_MAX + 1] = "", *digits, *end;
    long whole, n, point;

    if (v->text.len == 0 || v->text.len > TEXT_BYTES_MAX ||
        (memchr(v->text.ptr, 'e', v->text.len) == NULL &&
         memchr(v->text.ptr, 'E', v->text.len) == NULL))
        return;
    memcpy(text, v->text.ptr, v->text.len);
    digits = text + (text[0] == '-' || text[0] == '+');
    whole = (long)strspn(digits, "0123456789");
    if (digits[whole] == '.')
        memmove(digits + whole, digits + whole + 1, strlen(digits + whole));
    n = (long)strspn(digits, "0123456789");
    if (n == 0 || (digits[n] | 0x20) != 'e' || memchr(v->text.ptr, 0, v->text.len) != NULL ||
        !text_is_digit(digits[n + 1 + (digits[n + 1] == '-' || digits[n + 1] == '+')]))
        return;
    point = strtol(digits + n + 1, &end, 10);
    if (*end != '\0' || point > EXPONENT_MAX || point < -EXPONENT_MAX)
        return;
    point += whole;
    buf_reset(out);
    buf_put_str(out, text[0] == '-' ? "-" : "");
    for (long i = point > 0 ? 0 : point - 1; i < n || i < point; i++) {
        buf_put_str(out, i == point ? "." : "");
        buf_put_u8(out, i >= 0 && i < n ? (uint8_t)digits[i] : '0');
    }
    v->text = buf_bytes(out);
}

static void normalize(const struct conversion *how, struct convert_scratch *scratch,
                      struct converted *v)
{
    enum value_kind kind = how->type.kind;

    if (kind == VALUE_TEXT || kind == VALUE_PADDED_TEXT || kind == VALUE_OPAQUE) {
        size_t valid = text_valid_length(v->text);

        if (valid < v->text.len)
            v->problem = v->text.ptr[valid] == 0 ? "text with a zero byte" : "not valid UTF-8";
        return;
    }
    v->text = text_trim(v->text);
    if (kind == VALUE_NUMBER)
        expand_exponent(&scratch->second, v);
    if (how->origin == ORIGIN_CSV && v->text.len == 0) {
        v->is_null = true;
    } else if (kind == VALUE_NUMBER && how->type.limit == 0) {
        v->text = without_zero_fraction(v->text);
    } else if ((kind == VALUE_DATE || kind == VALUE_TIMESTAMP || kind == VALUE_TIMESTAMPTZ) &&
               is_zero_date(v->text)) {
        v->rule = how->not_null ? RULE_ZERO_DATE_TO_INFINITY : RULE_ZERO_DATE_TO_NULL;
        v->is_null = !how->not_null;
        v->text = bytes_str("-infinity");
    }
}

struct converted convert_value(const struct conversion *how, enum field_form form,
                               enum charset row_charset, struct bytes value,
                               struct convert_scratch *scratch, uint64_t *io_hash)
{
    struct converted v = {.text = value, .is_null = form == FIELD_NULL};

    buf_reset(&scratch->first);
    buf_reset(&scratch->second);
    if (!v.is_null && how->origin != ORIGIN_CSV)
        decode(how, form, row_charset, scratch, &v);
    if (!v.is_null && v.problem == NULL)
        normalize(how, scratch, &v);
    if (v.is_null)
        value_hash_null(io_hash);
    else if (v.problem == NULL)
        v.problem = value_hash(how->type, v.text, io_hash);
    return v;
}
