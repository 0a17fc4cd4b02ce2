/* to_char of numbers, and to_number: patterns as 'FM9,999.00', in the C locale. */
#include <float.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "sql/func/func_int.h"
#include "sql/types/numeric.h"
#include "sql/types/utf8.h"

/* Patterns */

enum word {
    NINE,
    ZERO,
    POINT,
    COMMA,
    EEEE,
    FM,
    MI,
    PL,
    PR,
    RN,
    SG,
    TH,
    SIGN,
    MONEY,
    SHIFT,
    IGNORED,
    TEXT
};

static const struct {
    const char *text;
    enum word word;
} words[] = {{"9", NINE},  {"0", ZERO},    {".", POINT}, {"D", POINT},   {",", COMMA},
             {"G", COMMA}, {"EEEE", EEEE}, {"FM", FM},   {"MI", MI},     {"PL", PL},
             {"PR", PR},   {"RN", RN},     {"SG", SG},   {"TH", TH},     {"SP", IGNORED},
             {"S", SIGN},  {"L", MONEY},   {"V", SHIFT}, {"B", IGNORED}, {"C", IGNORED}};

enum { PATTERN_MAX = 4096 }; /* bytes */

struct part {
    enum word word;
    struct bytes text; /* as written; of TEXT, one character */
};

struct pattern {
    struct part *parts;
    size_t n;
    bool has[TEXT + 1];
    int before, after, shift; /* places before and behind the point, and behind V */
    int first_zero;           /* the place from which zeros lead; -1: they do not */
    int zeros_end;            /* places up to the last 0 */
    int sign_at;              /* places before S; -1: it is behind the point */
};

static const char *conflict(const struct pattern *p, enum word w)
{
    bool loose_sign = p->has[MI] || p->has[PL] || p->has[SG];

    if (p->has[EEEE])
        return "\"EEEE\" must be the last pattern used";
    if ((w == NINE || w == ZERO) && p->has[PR])
        return "digits must be ahead of \"PR\"";
    if (w == POINT && p->has[POINT])
        return "multiple decimal points";
    if ((w == POINT && p->has[SHIFT]) || (w == SHIFT && p->has[POINT]))
        return "cannot use \"V\" and decimal point together";
    if ((w == SIGN && (p->has[SIGN] || loose_sign || p->has[PR])) ||
        ((w == MI || w == PL || w == SG || w == PR) && p->has[SIGN]) || (w == PR && loose_sign))
        return "cannot use \"S\" or \"PR\" and another sign together";
    if (w == EEEE &&
        (loose_sign || p->has[SIGN] || p->has[PR] || p->has[FM] || p->has[RN] || p->has[SHIFT]))
        return "\"EEEE\" is incompatible with other formats";
    return NULL;
}

static void count_word(struct pattern *p, enum word w)
{
    if (w == ZERO && p->first_zero < 0 && !p->has[POINT])
        p->first_zero = p->before;
    if (w == NINE && p->has[SHIFT])
        p->shift++;
    else if (w == NINE || w == ZERO)
        ++*(p->has[POINT] ? &p->after : &p->before);
    if (w == ZERO)
        p->zeros_end = p->before + p->after;
    if (w == SIGN)
        p->sign_at = p->has[POINT] ? -1 : p->before;
    p->has[w] = true;
}

/* The word that `rest` begins with, in capitals or in small letters. */
static struct part word_at(struct bytes rest)
{
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        size_t len = strlen(words[i].text);

        if (len <= rest.len && strncasecmp((const char *)rest.ptr, words[i].text, len) == 0 &&
            (rest.ptr[0] >= 'a') == (rest.ptr[len - 1] >= 'a'))
            return (struct part){words[i].word, bytes_of(rest.ptr, len)};
    }
    return (struct part){TEXT, bytes_of(rest.ptr, utf8_offset(rest, 1))};
}

/* Returns the setting whose locale would change this part, or NULL. */
static const char *foreign_locale(const struct func_env *env, struct part part)
{
    const struct text_style *style = env != NULL ? env->style : NULL;

    if (style != NULL && style->foreign_lc_monetary && part.word == MONEY)
        return "lc_monetary";
    if (style != NULL && style->foreign_lc_numeric && (part.word == POINT || part.word == COMMA) &&
        part.text.ptr[0] != '.' && part.text.ptr[0] != ',')
        return "lc_numeric";
    return NULL;
}

static enum status pattern_read(const struct func_env *env, struct bytes s, struct arena *mem,
                                struct pattern *p, struct err *err)
{
    bool quoted = false;

    if (s.len > PATTERN_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "the pattern is too long");
    *p = (struct pattern){.parts = arena_alloc(mem, (s.len + 1) * sizeof *p->parts),
                          .first_zero = -1};
    for (size_t at = 0; at < s.len;) {
        bool escaped = s.ptr[at] == '\\' && at + 1 < s.len && (quoted || s.ptr[at + 1] == '"');
        struct bytes rest = bytes_of(s.ptr + at + escaped, s.len - at - escaped);
        struct part part = {TEXT, bytes_of(rest.ptr, utf8_offset(rest, 1))};

        if (!quoted && !escaped)
            part = word_at(rest);
        at += escaped + part.text.len;
        if (!escaped && rest.ptr[0] == '"') {
            quoted = !quoted;
            continue;
        }
        if (part.word != TEXT && conflict(p, part.word) != NULL)
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "%s", conflict(p, part.word));
        if (foreign_locale(env, part) != NULL) {
            (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                          "number formats in the locale of %s are not supported",
                          foreign_locale(env, part));
            return err_hint(err, "Write the character itself instead of \"%c\".", part.text.ptr[0]);
        }
        count_word(p, part.word);
        p->parts[p->n++] = part;
    }
    return ST_OK;
}

/* Writing */

struct writer {
    const struct pattern *p;
    struct buf out;
    const char *digits, *at; /* without a sign; the next of them */
    const char *last;        /* with FM, the last of them that is shown; NULL: all are */
    char sign;
    int empty;             /* places before the first digit */
    int place, last_place; /* behind which a trailing sign stands */
    bool sign_due, brackets, sign_trails, in_digits;
    bool spent; /* a float has fewer digits than the pattern: the text ends with them */
};

static void put(struct writer *w, char c)
{
    w->spent |= c == '\0';
    if (!w->spent)
        buf_put(&w->out, &c, 1);
}

static void put_blank(struct writer *w)
{
    if (!w->p->has[FM])
        put(w, ' ');
}

static void put_leading_sign(struct writer *w)
{
    if (w->p->has[SIGN] && w->sign_trails)
        return;
    w->sign_due = false;
    if (w->p->has[SIGN])
        put(w, w->sign);
    else if (w->sign == '-')
        put(w, w->brackets ? '<' : '-');
    else if (w->brackets || !w->p->has[FM])
        put(w, ' ');
}

static void put_place(struct writer *w, enum word word)
{
    const struct pattern *p = w->p;
    bool padded = p->first_zero >= 0 && p->first_zero <= w->place;
    bool lone_zero = p->first_zero < 0 && w->at == w->digits && *w->at == '0' && p->after != 0;
    bool whole = w->last != NULL && *w->last == '.';

    w->in_digits = false;
    if (w->sign_due && (w->place >= w->empty || p->first_zero == w->place) && (!lone_zero || whole))
        put_leading_sign(w);
    if (w->place < w->empty) {
        w->in_digits = padded;
        padded ? put(w, '0') : put_blank(w);
    } else {
        bool shown = w->last == NULL || w->at <= w->last || word == ZERO;

        w->in_digits = *w->at != '.' && shown && !lone_zero;
        if (w->in_digits || *w->at == '.' || (shown && whole))
            put(w, *w->at);
        else if (shown)
            put_blank(w);
        w->at += *w->at != '\0';
    }
    if (w->place++ != w->last_place || w->at == w->last)
        return;
    if (w->brackets && !w->sign_due)
        put(w, w->sign == '+' ? ' ' : '>');
    else if (p->has[SIGN] && w->sign_trails)
        put(w, w->sign);
}

static void put_ordinal(struct writer *w, bool small)
{
    size_t len = strlen(w->digits);
    char last = w->digits[len - 1];
    bool teen = len > 1 && w->digits[len - 2] == '1';
    const char *end = teen || last < '1' || last > '3' ? "TH" : &"STNDRD"[2 * (last - '1')];

    if (last < '0' || last > '9' || w->sign == '-' || w->p->has[POINT])
        return;
    put(w, (char)(end[0] | (small ? 0x20 : 0)));
    put(w, (char)(end[1] | (small ? 0x20 : 0)));
}

static void put_part(struct writer *w, const struct part *part)
{
    enum word word = part->word;

    if (word == NINE || word == ZERO || word == POINT)
        put_place(w, word);
    else if (word == COMMA)
        w->in_digits ? put(w, ',') : put_blank(w);
    else if (word == MI || word == PL || word == SG)
        word == SG || (word == MI) == (w->sign == '-') ? put(w, w->sign) : put_blank(w);
    else if (word == MONEY)
        put(w, ' ');
    else if (word == TH)
        put_ordinal(w, part->text.ptr[0] == 't');
    for (size_t i = 0; word == TEXT && i < part->text.len; i++)
        put(w, (char)part->text.ptr[i]);
}

/* FM leaves out the zeros at the end, but for those that the pattern asks for. */
static const char *last_shown(const struct writer *w)
{
    const char *point = strchr(w->digits, '.'), *end = w->digits + strlen(w->digits) - 1,
               *last = end;
    int wanted = w->p->zeros_end - w->empty;

    if (!w->p->has[FM] || !w->p->has[POINT] || point == NULL)
        return NULL;
    while (*last == '0' && last - w->digits > wanted)
        last--;
    return last;
}

/* `number` is rounded to the pattern's places already. */
static struct bytes write_places(const struct pattern *p, const char *number, struct arena *mem)
{
    struct writer w = {
        .p = p, .sign = *number == '-' ? '-' : '+', .digits = number + (*number == '-')};
    int before = p->before + p->shift;
    bool loose = p->has[MI] || p->has[PL] || p->has[SG];

    w.empty = before - (int)strcspn(w.digits, ".");
    if (w.empty < 0) {
        char *marks = arena_zalloc(mem, (size_t)(before + p->after) + 2);

        memset(marks, '#', (size_t)(before + p->after) + 1);
        marks[before] = '.';
        w.digits = marks;
        w.empty = 0;
    }
    w.at = w.digits;
    w.last = last_shown(&w);
    w.sign_due = loose ? !p->has[MI] && !p->has[SG] : w.sign == '-' || !p->has[FM] || p->has[SIGN];
    w.brackets = p->has[PR] && (loose || w.sign == '-' || !p->has[FM]);
    w.sign_trails = p->sign_at < 0 || p->sign_at == before;
    w.last_place = before + p->after - 2 + (w.sign_due || w.empty > 0) + p->has[POINT];
    for (size_t i = 0; i < p->n; i++)
        put_part(&w, &p->parts[i]);
    return buf_finish_bytes(&w.out, mem);
}

static struct bytes write_roman(const struct pattern *p, double value, struct arena *mem)
{
    static const char *const signs[] = {"M",  "CM", "D",  "CD", "C",  "XC", "L",
                                        "XL", "X",  "IX", "V",  "IV", "I"};
    static const int worth[] = {1000, 900, 500, 400, 100, 90, 50, 40, 10, 9, 5, 4, 1};
    int left = value >= 1 && value <= 3999 ? (int)value : 0;
    const char *text = left == 0 ? "###############" : "";
    struct buf out = {0};

    for (size_t i = 0; left > 0; i++)
        for (; left >= worth[i]; left -= worth[i])
            text = arena_printf(mem, "%s%s", text, signs[i]);
    for (const struct part *part = p->parts; part < p->parts + p->n; part++) {
        size_t from = out.len;

        if (part->word == TEXT)
            buf_put(&out, part->text.ptr, part->text.len);
        if (part->word == RN)
            buf_printf(&out, "%*s", p->has[FM] ? 0 : 15, text);
        for (; part->word == RN && part->text.ptr[0] == 'r' && from < out.len; from++)
            out.ptr[from] |= 0x20;
    }
    return buf_finish_bytes(&out, mem);
}

static const char *c_string(struct bytes s, struct arena *mem)
{
    return arena_printf(mem, "%.*s", (int)s.len, (const char *)s.ptr);
}

/* v times 10^shift, rounded to so many places, as text. */
static enum status shifted(const struct numeric *v, int shift, int places, struct arena *mem,
                           const char **out, struct err *err)
{
    const struct numeric *power;
    enum status st = ST_OK;

    TRY(numeric_from_text(bytes_str(arena_printf(mem, "1e%d", shift)), mem, &power, err));
    TRY(numeric_mul(v, power, mem, &v, err));
    TRY(numeric_round(v, places, NUMERIC_ROUND, mem, &v, err));
    *out = c_string(numeric_text(v, mem), mem);
out:
    return st;
}

static enum status write_exponent(const struct pattern *p, const struct datum *d, struct arena *mem,
                                  const char **out, struct err *err)
{
    const char *digits;
    int point, first, exponent;
    enum status st = ST_OK;

    if (d->type == TYPE_NUMERIC ? numeric_is_nan(d->n) || numeric_is_inf(d->n) : !isfinite(d->d)) {
        char *marks = arena_zalloc(mem, (size_t)(p->before + p->after) + 7);

        memset(marks, '#', (size_t)(p->before + p->after) + 6);
        marks[0] = ' ';
        marks[p->before + 1] = '.';
        *out = marks;
        return ST_OK;
    }
    if (d->type != TYPE_NUMERIC) {
        *out = arena_printf(mem, "% .*e", p->after, d->d);
        return ST_OK;
    }
    digits = c_string(numeric_text(numeric_abs(d->n, mem), mem), mem);
    point = (int)strcspn(digits, ".");
    first = (int)strspn(digits, "0.");
    exponent = digits[first] == '\0' ? 0 : point - first - (first < point);
    TRY(shifted(d->n, -exponent, p->after, mem, &digits, err));
    *out = arena_printf(mem, "%s%se%+03d", *digits == '-' ? "" : " ", digits, exponent);
out:
    return st;
}

static const char *float_digits(struct pattern *p, const struct datum *d, struct arena *mem)
{
    double v = d->d * pow(10, p->shift);
    int room = (d->type == TYPE_FLOAT4 ? FLT_DIG : DBL_DIG) -
               (int)strlen(arena_printf(mem, "%.0f", fabs(v)));

    if (!isfinite(v))
        return isnan(v) ? "NaN" : v < 0 ? "-Infinity" : "Infinity";
    if (p->after > room)
        p->after = room > 0 ? room : 0;
    return arena_printf(mem, "%.*f", p->after, v);
}

static enum status number_to_char(FUNC_ARGS)
{
    struct datum d = args[0];
    struct pattern p;
    const char *text;
    enum status st = ST_OK;

    (void)env;
    (void)n;
    if (d.type == TYPE_INT4 || d.type == TYPE_INT8)
        d = (struct datum){.type = TYPE_NUMERIC, .n = numeric_from_int(d.i, mem)};
    TRY(pattern_read(env, args[1].s, mem, &p, err));
    if (p.has[EEEE]) {
        TRY(write_exponent(&p, &d, mem, &text, err));
        return func_put_text(bytes_str(text), out);
    }
    if (p.has[RN])
        p.shift = p.after = 0;
    if (d.type == TYPE_NUMERIC)
        TRY(shifted(d.n, p.shift, p.after, mem, &text, err));
    else
        text = float_digits(&p, &d, mem);
    st = func_put_text(
        p.has[RN] ? write_roman(&p, strtod(text, NULL), mem) : write_places(&p, text, mem), out);
out:
    return st;
}

/* Reading */

struct reader {
    const struct pattern *p;
    const char *at;
    struct buf number; /* its first byte is the sign, or a blank */
    int before, after; /* digits read */
    bool point;
};

static void read_sign(struct reader *r)
{
    if (*r->at == '-' || *r->at == '+')
        r->number.ptr[0] = (uint8_t)*r->at++;
    else if (*r->at == '<' && r->p->has[PR] && *r->at++ != '\0')
        r->number.ptr[0] = '-';
}

static void read_place(struct reader *r, enum word word)
{
    const struct pattern *p = r->p;
    bool took = false;

    r->at += *r->at == ' ';
    if (r->number.ptr[0] == ' ' && word != POINT && r->before + r->after == 0)
        read_sign(r);
    if (*r->at >= '0' && *r->at <= '9') {
        if (r->point && r->after == p->after) {
            r->at++;
            return;
        }
        ++*(r->point ? &r->after : &r->before);
        took = true;
    } else if (*r->at == '.' && p->has[POINT] && !r->point) {
        took = r->point = true;
    }
    if (took)
        buf_put(&r->number, r->at, 1);
    if (r->number.ptr[0] == ' ' && r->before + r->after > 0) {
        const char *sign = took ? r->at + 1 : r->at;
        bool asked =
            took ? p->has[SIGN] : !p->has[SIGN] && (p->has[MI] || p->has[PL] || p->has[SG]);

        if (asked && (*sign == '-' || *sign == '+')) {
            r->number.ptr[0] = (uint8_t)*sign;
            r->at = sign;
        }
    }
    r->at += *r->at != '\0';
}

/* Up to n characters that are no part of a number. */
static void skip_text(struct reader *r, int n)
{
    for (; n > 0 && strchr("0123456789.,+-", *r->at) == NULL; n--)
        r->at += utf8_offset(bytes_str(r->at), 1);
}

static void read_part(struct reader *r, enum word word)
{
    if (word == NINE || word == ZERO || word == POINT)
        read_place(r, word);
    else if (word == COMMA)
        r->at += *r->at == ',' && !r->p->has[FM];
    else if ((*r->at == '-' && (word == MI || word == SG)) ||
             (*r->at == '+' && (word == PL || word == SG)))
        read_sign(r);
    else if (word == MI || word == PL || word == SG || word == MONEY)
        skip_text(r, 1);
    else if (word == TH && !r->p->has[POINT] && r->number.ptr[0] != '-')
        skip_text(r, 2);
    else if (word == TEXT)
        r->at += utf8_offset(bytes_str(r->at), 1);
}

static enum status to_number(FUNC_ARGS)
{
    struct pattern p;
    struct reader r = {.p = &p};
    const struct numeric *power;
    enum status st = ST_OK;

    (void)env;
    (void)n;
    *out = datum_null(TYPE_NUMERIC);
    TRY(pattern_read(env, args[1].s, mem, &p, err));
    if (p.has[EEEE] || p.has[RN])
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "\"%s\" not supported for input", p.has[RN] ? "RN" : "EEEE");
    if (args[1].s.len == 0)
        return ST_OK;
    r.at = c_string(bytes_of(args[0].s.ptr, utf8_clip(args[0].s, 4 * PATTERN_MAX)), mem);
    buf_put_u8(&r.number, ' ');
    for (size_t i = 0; i < p.n && *r.at != '\0'; i++)
        read_part(&r, p.parts[i].word);
    TRY(numeric_from_text(buf_bytes(&r.number), mem, &out->n, err));
    TRY(numeric_fit(out->n, p.before + p.shift + r.after, r.after, mem, &out->n, err));
    if (p.has[SHIFT]) {
        TRY(numeric_power(numeric_from_int(10, mem), numeric_from_int(-p.shift, mem), mem, &power,
                          err));
        TRY(numeric_mul(out->n, power, mem, &out->n, err));
    }
    out->null = false;
out:
    buf_fini(&r.number);
    return st;
}

#define F(fname, from, to, fn)                                               \
    {                                                                        \
        .name = fname, .n_args = 2, .args = {from, TYPE_TEXT}, .result = to, \
        .volatility = FUNC_STABLE, .call = fn                                \
    }

static const struct func table[] = {
    F("to_char", TYPE_INT4, TYPE_TEXT, number_to_char),
    F("to_char", TYPE_INT8, TYPE_TEXT, number_to_char),
    F("to_char", TYPE_NUMERIC, TYPE_TEXT, number_to_char),
    F("to_char", TYPE_FLOAT4, TYPE_TEXT, number_to_char),
    F("to_char", TYPE_FLOAT8, TYPE_TEXT, number_to_char),
    F("to_number", TYPE_TEXT, TYPE_NUMERIC, to_number),
};

const struct func_table func_to_number_table = {table, sizeof table / sizeof table[0]};
