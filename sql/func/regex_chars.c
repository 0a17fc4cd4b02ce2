/* The parts of a regular expression that stand for characters: escapes and bracket expressions. */
#include <ctype.h>

#include "sql/func/regex_reader.h"
#include "sql/types/text_rules.h"
#include "sql/types/utf8.h"

enum {
    SURROGATE_FIRST = 0xd800,
    SURROGATE_LAST = 0xdfff,
    UNICODE_LAST = 0x10ffff,
    ESCAPE_VALUE_MAX = 0x7ffffffe, /* PostgreSQL accepts these, though no text contains them */
    DIGITS_MAX = 255,
    OCTAL_MAX = 0xff
};

static const char bad_escape[] = "invalid escape \\ sequence";
static const char bad_brackets[] = "brackets [] not balanced";
static const char bad_range[] = "invalid character range";
static const char no_character[] = "[^\\x{0}-\\x{10ffff}]";

static void skip(struct regex_reader *r, size_t n)
{
    r->rest = bytes_of(r->rest.ptr + n, r->rest.len - n);
}

bool regex_accept(struct regex_reader *r, const char *text)
{
    if (!bytes_starts(r->rest, bytes_str(text)))
        return false;
    skip(r, strlen(text));
    return true;
}

uint32_t regex_next_char(struct regex_reader *r)
{
    uint32_t c = utf8_get(r->rest, 0);

    skip(r, utf8_step(r->rest, 0));
    return c;
}

void regex_emit(struct regex_reader *r, const char *text)
{
    buf_put(r->out, text, strlen(text));
}

static bool is_surrogate(uint32_t c)
{
    return c >= SURROGATE_FIRST && c <= SURROGATE_LAST;
}

static bool is_ascii_alnum(uint32_t c)
{
    return c < 0x80 && isalnum((int)c);
}

void regex_emit_char(struct regex_reader *r, uint32_t c)
{
    if (is_ascii_alnum(c))
        buf_put_u8(r->out, (uint8_t)c);
    else if (c > UNICODE_LAST || is_surrogate(c))
        regex_emit(r, no_character);
    else
        buf_printf(r->out, "\\x{%x}", c);
}

/* Whether the translation spells out the cases. In PostgreSQL a letter stands for its own lower and
 * upper case, while PCRE2 also takes all letters that map to those, and ignores the collation. */
static bool spells_cases(const struct regex_reader *r)
{
    return (r->traits.flags & REGEX_ANY_CASE) != 0 && text_rules_are_collated();
}

static uint32_t in_case(const struct regex_reader *r, uint32_t c, bool upper)
{
    if (c >= 0x80 && (r->traits.flags & REGEX_ASCII) != 0)
        return c;
    return utf8_char_in_case(c, upper);
}

void regex_emit_letter(struct regex_reader *r, uint32_t c)
{
    /* Of the letters of ASCII, only these have a third form. */
    bool differs =
        c < 0x80 ? (c | 0x20) == 'k' || (c | 0x20) == 's'
                 : c == 0xdf || utf8_char_in_case(c, true) != c || utf8_char_in_case(c, false) != c;

    if (!differs || !spells_cases(r)) {
        regex_emit_char(r, c);
        return;
    }
    regex_emit(r, "(?-i:");
    regex_emit_char(r, in_case(r, c, false));
    if (in_case(r, c, true) != in_case(r, c, false)) {
        regex_emit(r, "|");
        regex_emit_char(r, in_case(r, c, true));
    }
    regex_emit(r, ")");
}

/* The members of a bracket expression. */
struct members {
    struct buf plain;
    struct buf others; /* "|atom" for each class that has exceptions */
};

static void add_class(struct members *m, struct regex_class class)
{
    if (class.except == NULL)
        buf_printf(&m->plain, "%s", class.members);
    else
        buf_printf(&m->others, "|(?![%s])[%s]", class.except, class.members);
}

static void emit_members(struct regex_reader *r, const struct members *m, bool negated)
{
    bool grouped = spells_cases(r) || m->others.len > 0;

    if (grouped)
        regex_emit(r, spells_cases(r) ? "(?-i:" : "(?:");
    if (negated && m->others.len > 0) {
        regex_emit(r, "(?!");
        buf_put(r->out, m->others.ptr + 1, m->others.len - 1);
        regex_emit(r, ")");
    }
    if (m->plain.len == 0) {
        regex_emit(r, negated ? "[\\x{0}-\\x{10ffff}]" : no_character);
    } else {
        regex_emit(r, negated ? "[^" : "[");
        buf_put(r->out, m->plain.ptr, m->plain.len);
        regex_emit(r, "]");
    }
    if (!negated && m->others.len > 0)
        buf_put(r->out, m->others.ptr, m->others.len);
    if (grouped)
        regex_emit(r, ")");
}

void regex_emit_class(struct regex_reader *r, struct regex_class class)
{
    if (strlen(class.members) == 2) /* one of PCRE2's own escapes */
        regex_emit(r, class.members);
    else if (class.except != NULL) /* \W */
        buf_printf(r->out, "[^%s]", class.except);
    else
        buf_printf(r->out,
                   (r->traits.flags & REGEX_ASCII) != 0 && spells_cases(r) ? "(?-i:[%s])" : "[%s]",
                   class.members);
}

enum status regex_invalid(struct regex_reader *r, const char *reason)
{
    return err_set(r->err, ST_REJECT, SQLSTATE_INVALID_REGULAR_EXPRESSION,
                   "invalid regular expression: %s", reason);
}

/* Escapes */

/* Consumes up to `most` digits and returns how many. The value saturates. */
static size_t read_digits(struct regex_reader *r, unsigned base, size_t most, uint32_t *out)
{
    uint64_t value = 0;
    size_t n = 0;

    for (; n < most && isxdigit(regex_peek(r)); n++) {
        int c = tolower(regex_peek(r));
        unsigned digit = (unsigned)(isdigit(c) ? c - '0' : c - 'a' + 10);

        if (digit >= base)
            break;
        value = value * base + digit;
        value = value > UINT32_MAX ? UINT32_MAX : value;
        skip(r, 1);
    }
    *out = (uint32_t)value;
    return n;
}

static enum status read_hex(struct regex_reader *r, size_t least, size_t most, uint32_t *out)
{
    if (read_digits(r, 16, most, out) < least || *out > ESCAPE_VALUE_MAX)
        return regex_invalid(r, bad_escape);
    return ST_OK;
}

/* One digit other than 0 is a backreference. Several are one if there are that many groups so
 * far, and otherwise an octal character code. */
static enum status read_numeric_escape(struct regex_reader *r, struct regex_escape *out)
{
    struct bytes start = r->rest;

    if (regex_peek(r) != '0') {
        size_t n = read_digits(r, 10, DIGITS_MAX, &out->value);

        if (n == 1 || out->value <= r->traits.n_groups) {
            out->kind = ESCAPE_BACKREFERENCE;
            return ST_OK;
        }
        r->rest = start;
    }
    if (read_digits(r, 8, 3, &out->value) == 0)
        return regex_invalid(r, bad_escape);
    if (out->value > OCTAL_MAX) {
        r->rest = start;
        (void)read_digits(r, 8, 2, &out->value); /* there are three */
    }
    return ST_OK;
}

static bool find_letter_escape(uint32_t letter, struct regex_escape *out)
{
    static const struct {
        uint8_t letter;
        struct regex_escape means;
    } escapes[] = {
        {'a', {ESCAPE_CHARACTER, '\a', .text = NULL}},
        {'b', {ESCAPE_CHARACTER, '\b', .text = NULL}},
        {'B', {ESCAPE_CHARACTER, '\\', .text = NULL}},
        {'e', {ESCAPE_CHARACTER, 0x1b, .text = NULL}},
        {'f', {ESCAPE_CHARACTER, '\f', .text = NULL}},
        {'n', {ESCAPE_CHARACTER, '\n', .text = NULL}},
        {'r', {ESCAPE_CHARACTER, '\r', .text = NULL}},
        {'t', {ESCAPE_CHARACTER, '\t', .text = NULL}},
        {'v', {ESCAPE_CHARACTER, '\v', .text = NULL}},
        {'A', {ESCAPE_CONSTRAINT, 0, .text = "\\A"}},
        {'Z', {ESCAPE_CONSTRAINT, 0, .text = "\\z"}},
    };

    for (size_t i = 0; i < sizeof escapes / sizeof escapes[0]; i++) {
        if (escapes[i].letter == letter) {
            *out = escapes[i].means;
            return true;
        }
    }
    return false;
}

enum status regex_read_escape(struct regex_reader *r, struct regex_escape *out)
{
    uint32_t c;

    *out = (struct regex_escape){.kind = ESCAPE_CHARACTER};
    if (r->rest.len == 0)
        return regex_invalid(r, bad_escape);
    if (isdigit(regex_peek(r)))
        return read_numeric_escape(r, out);
    out->value = c = regex_next_char(r);
    if (!is_ascii_alnum(c) || find_letter_escape(c, out) || regex_class_escape(r, c, out))
        return ST_OK;
    if (c == 'u')
        return read_hex(r, 4, 4, &out->value);
    if (c == 'U')
        return read_hex(r, 8, 8, &out->value);
    if (c == 'x')
        return read_hex(r, 1, DIGITS_MAX, &out->value);
    if (c != 'c' || r->rest.len == 0)
        return regex_invalid(r, bad_escape);
    out->value = regex_next_char(r) & 0x1f;
    return ST_OK;
}

/* Bracket expressions */

/* One element: a character, or a class. */
struct element {
    struct regex_class class; /* without members for a character */
    uint32_t c;
    bool may_bound_range;
};

/* The names of POSIX's portable character set, by character code. */
static const char *const character_names[][2] = {{"NUL"},
                                                 {"SOH"},
                                                 {"STX"},
                                                 {"ETX"},
                                                 {"EOT"},
                                                 {"ENQ"},
                                                 {"ACK"},
                                                 {"BEL", "alert"},
                                                 {"BS", "backspace"},
                                                 {"HT", "tab"},
                                                 {"LF", "newline"},
                                                 {"VT", "vertical-tab"},
                                                 {"FF", "form-feed"},
                                                 {"CR", "carriage-return"},
                                                 {"SO"},
                                                 {"SI"},
                                                 {"DLE"},
                                                 {"DC1"},
                                                 {"DC2"},
                                                 {"DC3"},
                                                 {"DC4"},
                                                 {"NAK"},
                                                 {"SYN"},
                                                 {"ETB"},
                                                 {"CAN"},
                                                 {"EM"},
                                                 {"SUB"},
                                                 {"ESC"},
                                                 {"IS4", "FS"},
                                                 {"IS3", "GS"},
                                                 {"IS2", "RS"},
                                                 {"IS1", "US"},
                                                 {"space"},
                                                 {"exclamation-mark"},
                                                 {"quotation-mark"},
                                                 {"number-sign"},
                                                 {"dollar-sign"},
                                                 {"percent-sign"},
                                                 {"ampersand"},
                                                 {"apostrophe"},
                                                 {"left-parenthesis"},
                                                 {"right-parenthesis"},
                                                 {"asterisk"},
                                                 {"plus-sign"},
                                                 {"comma"},
                                                 {"hyphen", "hyphen-minus"},
                                                 {"period", "full-stop"},
                                                 {"slash", "solidus"},
                                                 {"zero"},
                                                 {"one"},
                                                 {"two"},
                                                 {"three"},
                                                 {"four"},
                                                 {"five"},
                                                 {"six"},
                                                 {"seven"},
                                                 {"eight"},
                                                 {"nine"},
                                                 {"colon"},
                                                 {"semicolon"},
                                                 {"less-than-sign"},
                                                 {"equals-sign"},
                                                 {"greater-than-sign"},
                                                 {"question-mark"},
                                                 {"commercial-at"},
                                                 ['['] = {"left-square-bracket"},
                                                 {"backslash", "reverse-solidus"},
                                                 {"right-square-bracket"},
                                                 {"circumflex", "circumflex-accent"},
                                                 {"underscore", "low-line"},
                                                 {"grave-accent"},
                                                 ['{'] = {"left-brace", "left-curly-bracket"},
                                                 {"vertical-line"},
                                                 {"right-brace", "right-curly-bracket"},
                                                 {"tilde"},
                                                 {"DEL"}};

static enum status find_character(struct regex_reader *r, struct bytes name, uint32_t *out)
{
    if (name.len > 0 && utf8_step(name, 0) == name.len) {
        *out = utf8_get(name, 0);
        return ST_OK;
    }
    for (uint32_t c = 0; c < sizeof character_names / sizeof character_names[0]; c++) {
        for (size_t i = 0; i < 2 && character_names[c][i] != NULL; i++) {
            if (bytes_eq(name, bytes_str(character_names[c][i]))) {
                *out = c;
                return ST_OK;
            }
        }
    }
    return regex_invalid(r, "invalid collating element");
}

/* Reads up to the end of [:name:], [.name.] or [=name=]. */
static enum status read_name(struct regex_reader *r, const char *closing, struct bytes *out)
{
    *out = bytes_of(r->rest.ptr, 0);
    for (; !regex_accept(r, closing); out->len++) {
        if (r->rest.len == 0)
            return regex_invalid(r, bad_brackets);
        skip(r, 1);
    }
    return ST_OK;
}

static enum status read_element(struct regex_reader *r, struct element *out)
{
    struct regex_escape escape;
    struct bytes name;
    enum status st = ST_OK;

    *out = (struct element){.may_bound_range = true};
    if (r->rest.len == 0)
        return regex_invalid(r, bad_brackets);
    if (regex_accept(r, "[:")) {
        TRY(read_name(r, ":]", &name));
        if (!regex_class_called(r, name, &out->class))
            return regex_invalid(r, "invalid character class");
    } else if (regex_accept(r, "[.")) {
        TRY(read_name(r, ".]", &name));
        TRY(find_character(r, name, &out->c));
    } else if (regex_accept(r, "[=")) { /* a character is equivalent only to itself */
        TRY(read_name(r, "=]", &name));
        TRY(find_character(r, name, &out->c));
        out->may_bound_range = false;
    } else if (regex_accept(r, "\\")) {
        TRY(regex_read_escape(r, &escape));
        if (escape.kind != ESCAPE_CHARACTER && escape.kind != ESCAPE_CLASS)
            return regex_invalid(r, bad_escape);
        out->class = escape.class;
        out->c = escape.value;
    } else {
        out->c = regex_next_char(r);
    }
    out->may_bound_range &= out->class.members == NULL;
out:
    return st;
}

/* A hyphen makes a range unless it is the first or the last element. */
static bool at_range(const struct regex_reader *r)
{
    return regex_peek(r) == '-' && !bytes_starts(r->rest, bytes_str("-]"));
}

/* Leaves out the code points that no text contains, which PCRE2 refuses. */
static void emit_range(struct regex_reader *r, uint32_t first, uint32_t last)
{
    first = is_surrogate(first) ? SURROGATE_LAST + 1 : first;
    last = is_surrogate(last) ? SURROGATE_FIRST - 1 : last > UNICODE_LAST ? UNICODE_LAST : last;
    if (first > last)
        return;
    regex_emit_char(r, first);
    if (first == last)
        return;
    regex_emit(r, "-");
    regex_emit_char(r, last);
}

/* Returns the first character from c on that may have another case. */
static uint32_t next_cased(uint32_t c)
{
    static const uint32_t gaps[][2] = {{0x590, 0x10a0},      {0x1400, 0x1c80},   {0x2d30, 0xa640},
                                       {0xabc0, 0xff21},     {0x11900, 0x16e40}, {0x16e80, 0x1e900},
                                       {0x1e944, UINT32_MAX}};

    for (size_t i = 0; i < sizeof gaps / sizeof gaps[0]; i++) {
        if (c >= gaps[i][0] && c < gaps[i][1])
            return gaps[i][1];
    }
    return c;
}

static void emit_other_cases(struct regex_reader *r, uint32_t first, uint32_t last)
{
    for (uint32_t c = next_cased(first); c <= last; c = next_cased(c + 1)) {
        for (int upper = 0; upper < 2; upper++) {
            uint32_t other = in_case(r, c, upper);

            if (other < first || other > last)
                regex_emit_char(r, other);
        }
    }
}

/* r->out is m->plain. */
static enum status read_member(struct regex_reader *r, struct members *m)
{
    struct element first, last;
    enum status st = ST_OK;

    TRY(read_element(r, &first));
    last = first;
    if (first.may_bound_range && at_range(r)) {
        skip(r, 1);
        TRY(read_element(r, &last));
        if (!last.may_bound_range || last.c < first.c)
            return regex_invalid(r, bad_range);
    }
    if (first.class.members != NULL)
        add_class(m, first.class);
    else if (first.c != last.c || !spells_cases(r) || in_case(r, first.c, false) == first.c ||
             in_case(r, first.c, true) ==
                 first.c) /* a letter in title case does not match itself */
        emit_range(r, first.c, last.c);
    if (first.class.members == NULL && spells_cases(r))
        emit_other_cases(r, first.c, last.c);
    if (at_range(r))
        return regex_invalid(r, bad_range);
out:
    return st;
}

enum status regex_read_brackets(struct regex_reader *r)
{
    bool negated = regex_accept(r, "^");
    struct buf *out = r->out;
    struct members m = {0};
    enum status st = ST_OK;

    r->out = &m.plain;
    if (negated && (r->traits.flags & REGEX_STOP_AT_LINES) != 0)
        regex_emit_char(r, '\n');
    do { /* a closing bracket is a member if it comes first */
        st = read_member(r, &m);
    } while (st == ST_OK && !regex_accept(r, "]"));
    r->out = out;
    if (st == ST_OK)
        emit_members(r, &m, negated);
    buf_fini(&m.plain);
    buf_fini(&m.others);
    return st;
}
