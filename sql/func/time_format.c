#include "sql/func/time_format.h"

#include "sql/types/env.h"
#include <ctype.h>
#include <string.h>
#include <strings.h>

const char *const format_months[12] = {"January",   "February", "March",    "April",
                                       "May",       "June",     "July",     "August",
                                       "September", "October",  "November", "December"};
const char *const format_weekdays[7] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                        "Thursday", "Friday", "Saturday"};
const char *const format_roman[12] = {"I",   "II",   "III", "IV", "V",  "VI",
                                      "VII", "VIII", "IX",  "X",  "XI", "XII"};

/* Longer ones before their beginnings. All in one case, or a word with a capital. */
static const struct {
    const char *name;
    enum format_code code;
    int digits;
    bool word; /* "Month" is another form of it */
} codes[] = {
    {"A.D.", CODE_ERA_DOTS, 0, false}, {"B.C.", CODE_ERA_DOTS, 0, false},
    {"A.M.", CODE_PM_DOTS, 0, false},  {"P.M.", CODE_PM_DOTS, 0, false},
    {"AD", CODE_ERA, 0, false},        {"BC", CODE_ERA, 0, false},
    {"AM", CODE_PM, 0, false},         {"PM", CODE_PM, 0, false},
    {"CC", CODE_CC, 2, false},         {"DAY", CODE_DAY, 0, true},
    {"DDD", CODE_DDD, 3, false},       {"DD", CODE_DD, 2, false},
    {"DY", CODE_DY, 0, true},          {"D", CODE_D, 1, false},
    {"FF1", CODE_FF, 1, false},        {"FF2", CODE_FF, 2, false},
    {"FF3", CODE_FF, 3, false},        {"FF4", CODE_FF, 4, false},
    {"FF5", CODE_FF, 5, false},        {"FF6", CODE_FF, 6, false},
    {"FX", CODE_FX, 0, false},         {"HH24", CODE_HH24, 2, false},
    {"HH12", CODE_HH12, 2, false},     {"HH", CODE_HH12, 2, false},
    {"IDDD", CODE_IDDD, 3, false},     {"ID", CODE_ID, 1, false},
    {"IW", CODE_IW, 2, false},         {"IYYY", CODE_IYEAR, 4, false},
    {"IYY", CODE_IYEAR, 3, false},     {"IY", CODE_IYEAR, 2, false},
    {"I", CODE_IYEAR, 1, false},       {"J", CODE_J, 1, false},
    {"MI", CODE_MI, 2, false},         {"MM", CODE_MM, 2, false},
    {"MONTH", CODE_MONTH, 0, true},    {"MON", CODE_MON, 0, true},
    {"MS", CODE_MS, 3, false},         {"OF", CODE_OF, 0, false},
    {"Q", CODE_Q, 1, false},           {"RM", CODE_RM, 0, false},
    {"SSSSS", CODE_SSSS, 5, false},    {"SSSS", CODE_SSSS, 4, false},
    {"SS", CODE_SS, 2, false},         {"TZH", CODE_TZH, 0, false},
    {"TZM", CODE_TZM, 2, false},       {"TZ", CODE_TZ, 0, false},
    {"US", CODE_US, 6, false},         {"WW", CODE_WW, 2, false},
    {"W", CODE_W, 1, false},           {"Y,YYY", CODE_Y_YYY, 5, false},
    {"YYYY", CODE_YEAR, 4, false},     {"YYY", CODE_YEAR, 3, false},
    {"YY", CODE_YEAR, 2, false},       {"Y", CODE_YEAR, 1, false},
};

bool format_is_number(enum format_code code)
{
    switch ((int)code) {
    case CODE_ERA_DOTS:
    case CODE_ERA:
    case CODE_PM_DOTS:
    case CODE_PM:
    case CODE_DAY:
    case CODE_DY:
    case CODE_FX:
    case CODE_MONTH:
    case CODE_MON:
    case CODE_OF:
    case CODE_RM:
    case CODE_TZH:
    case CODE_TZ:
        return false;
    default:
        return true;
    }
}

/* "MONTH", "month", and "Month" where there is such a form. */
static bool is_written(struct bytes text, const char *name, bool word, enum letter_case *out)
{
    size_t len = strlen(name);
    bool upper = true, lower = true, first;

    if (text.len < len || strncasecmp((const char *)text.ptr, name, len) != 0)
        return false;
    first = isupper(text.ptr[0]) != 0;
    for (size_t i = 0; i < len; i++) {
        upper &= !islower(text.ptr[i]);
        lower &= !isupper(text.ptr[i]);
        first &= i == 0 || !isupper(text.ptr[i]);
    }
    *out = upper ? CASE_UPPER : lower ? CASE_LOWER : CASE_FIRST;
    return upper || lower || (word && first);
}

static bool read_code(struct bytes text, struct format_item *out)
{
    for (size_t i = 0; i < sizeof codes / sizeof codes[0]; i++) {
        if (is_written(text, codes[i].name, codes[i].word, &out->shown)) {
            out->kind = FORMAT_CODE;
            out->code = codes[i].code;
            out->digits = codes[i].digits;
            out->text = bytes_of(text.ptr, strlen(codes[i].name));
            return true;
        }
    }
    return false;
}

static size_t char_len(struct bytes text)
{
    size_t n = 1;

    while (n < text.len && (text.ptr[n] & 0xc0) == 0x80)
        n++;
    return n;
}

static struct bytes skip(struct bytes text, size_t n)
{
    return bytes_of(text.ptr + n, text.len - n);
}

static bool has_prefix(struct bytes text, const char *upper)
{
    return text.len >= 2 && strncasecmp((const char *)text.ptr, upper, 2) == 0 &&
           (isupper(text.ptr[0]) != 0) == (isupper(text.ptr[1]) != 0);
}

/* Behind TM it has no padding. */
static bool is_padded_name(struct bytes text)
{
    return (text.len >= 5 && strncasecmp((const char *)text.ptr, "month", 5) == 0) ||
           (text.len >= 3 && strncasecmp((const char *)text.ptr, "day", 3) == 0);
}

static struct format read_items(struct bytes text, struct arena *mem)
{
    struct format f = {arena_alloc(mem, (text.len + 1) * sizeof *f.items), 0};
    bool quoted = false;

    while (text.len > 0) {
        struct format_item item = {.kind = FORMAT_CHAR};

        if (!quoted) {
            for (; has_prefix(text, "FM") || has_prefix(text, "TM"); text = skip(text, 2)) {
                item.fill |= has_prefix(text, "FM") || is_padded_name(skip(text, 2));
                item.translated |= has_prefix(text, "TM");
            }
            if (read_code(text, &item)) {
                text = skip(text, item.text.len);
                item.ordinal = has_prefix(text, "TH");
                if (item.ordinal)
                    text = skip(text, 2);
                f.items[f.n++] = item;
                continue;
            }
        }
        if (text.len == 0)
            break;
        if (text.ptr[0] == '"') {
            quoted = !quoted;
            text = skip(text, 1);
            continue;
        }
        if (text.ptr[0] == '\\' && text.len > 1 && (quoted || text.ptr[1] == '"'))
            text = skip(text, 1);
        item.text = bytes_of(text.ptr, char_len(text));
        if (!quoted && text.ptr[0] < 0x7f && !isalnum(text.ptr[0]))
            item.kind = FORMAT_SEPARATOR;
        text = skip(text, item.text.len);
        f.items[f.n++] = item;
    }
    return f;
}

enum status format_check_language(const struct format *f, const struct func_env *env,
                                  struct err *err)
{
    if (env == NULL || env->style == NULL || !env->style->foreign_lc_time)
        return ST_OK;
    for (const struct format_item *x = f->items; x < f->items + f->n; x++) {
        if (x->kind != FORMAT_CODE || !x->translated ||
            (x->code != CODE_DAY && x->code != CODE_DY && x->code != CODE_MONTH &&
             x->code != CODE_MON))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "names of days and months in the language of lc_time are not supported");
        return err_hint(err, "Leave out TM to get the English names.");
    }
    return ST_OK;
}

enum status format_read(struct bytes text, struct arena *mem, struct format *out, struct err *err)
{
    if (text.len > FORMAT_BYTES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a format may have at most %d bytes", FORMAT_BYTES_MAX);
    *out = read_items(text, mem);
    return ST_OK;
}
