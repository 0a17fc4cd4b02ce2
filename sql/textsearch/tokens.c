/* A function match_x() returns where the x that starts at `at` ends, or 0 if there is none. */
#include "sql/textsearch/tokens.h"

#include <strings.h>
#include <unictype.h>

#include "sql/limits.h"
#include "sql/types/utf8.h"

enum { EMAIL_DEPTH_MAX = 16 }; /* of "a@b@c@...", where each part decides about the one before it */

struct scanner {
    struct bytes text;
    uint64_t work;     /* characters looked at, some of them many times */
    bool in_script;    /* or in a style: there, everything but tags is blank */
    struct buf tokens; /* of struct ts_token */
};

struct match {
    enum ts_token_kind kind;
    size_t end; /* 0: none */
};

/* Characters. The end of the text reads as 0, which no text contains. */

static uint32_t char_at(struct scanner *s, size_t at)
{
    s->work++;
    if (at >= s->text.len)
        return 0;
    return s->text.ptr[at] < 0x80 ? s->text.ptr[at] : utf8_get(s->text, at);
}

static bool is_among(uint32_t c, const char *set)
{
    return c != 0 && c < 0x80 && strchr(set, (int)c) != NULL;
}

static bool is_digit(uint32_t c)
{
    return c >= '0' && c <= '9';
}

static bool is_hex_digit(uint32_t c)
{
    return is_digit(c) || is_among(c, "abcdefABCDEF");
}

static bool is_ascii_letter(uint32_t c)
{
    return (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
}

static bool is_ascii_alphanumeric(uint32_t c)
{
    return is_ascii_letter(c) || is_digit(c);
}

static bool is_letter(uint32_t c)
{
    return c < 0x80 ? is_ascii_letter(c) : uc_is_alpha(c) || uc_is_property_alphabetic(c);
}

bool ts_is_alphanumeric(uint32_t c)
{
    return is_digit(c) || is_letter(c);
}

/* An accent or the like, which continues a word but does not start one. */
static bool is_mark(uint32_t c)
{
    return c >= 0x80 && uc_is_general_category_withtable(c, UC_CATEGORY_MASK_M);
}

static bool is_in_word(uint32_t c)
{
    return ts_is_alphanumeric(c) || is_mark(c);
}

static bool is_space(uint32_t c)
{
    return c < 0x80 ? c == ' ' || (c >= '\t' && c <= '\r') : uc_is_space(c);
}

static bool is_in_xml_name(uint32_t c)
{
    return ts_is_alphanumeric(c) || is_among(c, ":_.-");
}

static bool is_in_file_name(uint32_t c)
{
    return is_ascii_alphanumeric(c) || c == '_' || c == '-';
}

static bool is_in_url(uint32_t c)
{
    return c > ' ' && c < 0x7f && !is_among(c, "\"<>\\^`{|}");
}

static bool is_blank(uint32_t c)
{
    return !ts_is_alphanumeric(c) && !is_among(c, "<-+&/");
}

static size_t skip(struct scanner *s, size_t at, bool (*in_run)(uint32_t c))
{
    while (at < s->text.len && in_run(char_at(s, at)))
        at += utf8_step(s->text, at);
    return at;
}

static bool has_at(const struct scanner *s, size_t at, const char *word)
{
    return s->text.len - at >= strlen(word) &&
           strncasecmp((const char *)s->text.ptr + at, word, strlen(word)) == 0;
}

/* Markup */

static size_t match_entity(struct scanner *s, size_t at)
{
    size_t first = at + 1, end = first;

    if (has_at(s, first, "#x"))
        end = skip(s, first += 2, is_hex_digit);
    else if (char_at(s, first) == '#')
        end = skip(s, first += 1, is_digit);
    else if (is_ascii_letter(char_at(s, first)) || is_among(char_at(s, first), ":_"))
        end = skip(s, first, is_in_xml_name);
    return end > first && char_at(s, end) == ';' ? end + 1 : 0;
}

static size_t match_attributes(struct scanner *s, size_t at)
{
    uint32_t quote = 0, c;

    for (; (c = char_at(s, at)) != 0; at += utf8_step(s->text, at)) {
        if (quote != 0 && c == '\\' && at + 1 < s->text.len)
            at++;
        else if (quote != 0)
            quote = c == quote ? 0 : quote;
        else if (c == '\'' || c == '"')
            quote = c;
        else if (c == '>')
            return at + 1;
        else if (!is_ascii_alphanumeric(c) && !is_among(c, "=-_#/:.&?%~") && !is_space(c))
            break;
    }
    return 0;
}

static size_t match_comment(struct scanner *s, size_t at)
{
    const uint8_t *end = memmem(s->text.ptr + at, s->text.len - at, "-->", 3);

    s->work += end == NULL ? s->text.len - at : 0;
    return end == NULL ? 0 : (size_t)(end - s->text.ptr) + 3;
}

static size_t match_tag(struct scanner *s, size_t at)
{
    bool closes = char_at(s, at + 1) == '/';
    size_t name = at + 1 + closes, end;

    if (has_at(s, at, "<!--"))
        return match_comment(s, at + 4);
    if (has_at(s, at, "<!d") || (has_at(s, at, "<?") && char_at(s, at + 2) == 'x'))
        return match_attributes(s, at + 3);
    if (!is_ascii_letter(char_at(s, name)) && (closes || !is_among(char_at(s, name), ":_")))
        return 0;
    end = skip(s, name, is_in_xml_name);
    if (has_at(s, end, "/>"))
        return end + 2;
    if (char_at(s, end) != '>' && !is_space(char_at(s, end)))
        return 0;
    if ((end - name == strlen("script") && has_at(s, name, "script")) ||
        (end - name == strlen("style") && has_at(s, name, "style")))
        s->in_script = !closes;
    return match_attributes(s, end);
}

/* Numbers */

static size_t match_exponent(struct scanner *s, size_t at)
{
    size_t first = at + 1 + is_among(char_at(s, at + 1), "+-");

    return is_among(char_at(s, at), "eE") && is_digit(char_at(s, first)) ? skip(s, first, is_digit)
                                                                         : 0;
}

static bool has_fraction(struct scanner *s, size_t at)
{
    return char_at(s, at) == '.' && is_digit(char_at(s, at + 1));
}

/* What continues the digits of an integer, which end at `at`. */
static struct match match_number(struct scanner *s, size_t at)
{
    size_t n_fractions = 0, end;

    for (; has_fraction(s, at); n_fractions++)
        at = skip(s, at + 1, is_digit);
    if (n_fractions > 1)
        return (struct match){TS_VERSION, at};
    if ((end = match_exponent(s, at)) != 0)
        return (struct match){TS_SCIENTIFIC, end};
    return (struct match){TS_DECIMAL, n_fractions == 1 ? at : 0};
}

/* A sign before a version is blank. */
static struct match match_signed(struct scanner *s, size_t at)
{
    size_t end = skip(s, at + 1, is_digit);
    struct match m = match_number(s, end);

    if (end == at + 1)
        return (struct match){0};
    if (m.kind == TS_VERSION)
        return (struct match){TS_BLANK, at + 1};
    return m.end != 0 ? m : (struct match){TS_SIGNED, end};
}

/* Addresses */

/* The rest of a path, after the character `last`, which is one of "/~." or else a dot in a name. */
static size_t match_path(struct scanner *s, size_t at, uint32_t last)
{
    for (size_t end = 0;; last = char_at(s, at++)) {
        uint32_t c = char_at(s, at);

        if (c != '-' && is_in_file_name(c)) {
            do
                end = at = skip(s, at + 1, is_in_file_name);
            while (char_at(s, at) == '.' && char_at(s, at + 1) != '-' &&
                   is_in_file_name(char_at(s, at + 1)));
            if (char_at(s, at) != '/')
                return end;
        } else if (c == '.' && last == '.') {
            c = char_at(s, ++at);
            if (c != '/')
                return c == 0 || is_space(c) ? at : end;
            end = at;
        } else if (!is_among(c, last == '/' ? ".~" : "/")) {
            return end;
        }
    }
}

static struct match match_word(struct scanner *s, size_t at, int depth);

/* The "@" is at `at`. */
static size_t match_email(struct scanner *s, size_t at, int depth)
{
    struct match host;

    if (char_at(s, at) != '@' || depth == EMAIL_DEPTH_MAX ||
        !is_ascii_alphanumeric(char_at(s, at + 1)))
        return 0;
    host = match_word(s, at + 1, depth + 1);
    return host.kind == TS_HOST ? host.end : 0;
}

/* A host ends with its last label that follows a dot and is two or more letters, or with a port. */
static struct match match_address(struct scanner *s, size_t at, int depth)
{
    size_t host = 0, email;

    for (bool after_dot = false;; after_dot = char_at(s, at++) == '.') {
        size_t first = at, letters = skip(s, first, is_ascii_letter);

        at = skip(s, letters, is_ascii_alphanumeric);
        if (after_dot && at == letters && at - first >= 2)
            host = at;
        if (!is_among(char_at(s, at), ".-_") || !is_ascii_alphanumeric(char_at(s, at + 1)))
            break;
    }
    if ((email = match_email(s, at, depth)) != 0)
        return (struct match){TS_EMAIL, email};
    if (host != 0 && char_at(s, host) == ':' && is_digit(char_at(s, host + 1)))
        host = skip(s, host + 1, is_digit);
    return (struct match){TS_HOST, host};
}

/* Words */

struct letters {
    size_t end;
    bool digits, other; /* it has digits; it has characters outside ASCII */
};

static void read_letters(struct scanner *s, size_t at, struct letters *io)
{
    io->end = skip(s, at, is_in_word);
    for (; at < io->end; at++) {
        io->digits |= is_digit(s->text.ptr[at]);
        io->other |= s->text.ptr[at] >= 0x80;
    }
}

/* A part after a hyphen must have a letter. */
static bool starts_part(struct scanner *s, size_t at)
{
    size_t after_digits = skip(s, at, is_digit);
    uint32_t c = char_at(s, after_digits);

    return is_letter(c) || (after_digits > at && is_mark(c));
}

static struct match match_hyphenated(struct scanner *s, struct letters word)
{
    size_t first_end = word.end;

    while (char_at(s, word.end) == '-' && starts_part(s, word.end + 1))
        read_letters(s, word.end + 1, &word);
    return (struct match){word.digits  ? TS_NUM_HYPHENATED
                          : word.other ? TS_HYPHENATED
                                       : TS_ASCII_HYPHENATED,
                          word.end > first_end ? word.end : 0};
}

/* What continues a word that is no number and no host. */
static struct match match_after_word(struct scanner *s, struct letters word, int depth)
{
    uint32_t c = char_at(s, word.end), next = char_at(s, word.end + 1);

    if (c == '-')
        return match_hyphenated(s, word);
    if (word.other && !word.digits)
        return (struct match){0};
    if (c == '/' || (c == '.' && next != '-' && is_in_file_name(next)))
        return (struct match){TS_FILE, match_path(s, word.end + 1, c)};
    if (!word.digits && has_at(s, word.end, "://"))
        return (struct match){TS_PROTOCOL, word.end + 3};
    return (struct match){TS_EMAIL, word.other ? match_email(s, word.end, depth) : 0};
}

/* Whatever starts with a letter or a digit. */
static struct match match_word(struct scanner *s, size_t at, int depth)
{
    size_t digits_end = skip(s, at, is_digit), end;
    struct letters word = {0};
    struct match m = {0};

    if (digits_end > at && (end = match_exponent(s, digits_end)) != 0)
        return (struct match){TS_SCIENTIFIC, end};
    read_letters(s, at, &word);
    if (!word.other && is_among(char_at(s, word.end), ".-_@"))
        m = match_address(s, at, depth);
    if (m.end != 0)
        return m;
    if (word.end == digits_end) {
        m = char_at(s, word.end) == '/' ? (struct match){TS_FILE, match_path(s, word.end + 1, '/')}
                                        : match_number(s, word.end);
        return m.end != 0 ? m : (struct match){TS_UNSIGNED, word.end};
    }
    m = match_after_word(s, word, depth);
    if (m.end != 0)
        return m;
    return (struct match){word.digits  ? TS_NUM_WORD
                          : word.other ? TS_WORD
                                       : TS_ASCII_WORD,
                          word.end};
}

/* Tokens */

static struct match match_token(struct scanner *s, size_t at)
{
    uint32_t c = char_at(s, at);
    struct match m = {0};
    const uint8_t *tag;

    if (c == '<' && (m.end = match_tag(s, at)) != 0)
        return (struct match){TS_TAG, m.end};
    if (s->in_script) {
        tag = memchr(s->text.ptr + at + 1, '<', s->text.len - at - 1);
        return (struct match){TS_BLANK, tag == NULL ? s->text.len : (size_t)(tag - s->text.ptr)};
    }
    if (ts_is_alphanumeric(c))
        return match_word(s, at, 0);
    if (c == '-' || c == '+')
        m = match_signed(s, at);
    else if (c == '&')
        m = (struct match){TS_ENTITY, match_entity(s, at)};
    else if (c == '~' || c == '/' || (c == '.' && is_among(char_at(s, at + 1), "./")))
        m = (struct match){TS_FILE, match_path(s, at + 1, c)};
    return m.end != 0 ? m
                      : (struct match){TS_BLANK, skip(s, at + utf8_step(s->text, at), is_blank)};
}

static size_t add(struct scanner *s, enum ts_token_kind kind, size_t at, size_t end)
{
    struct ts_token token = {kind, bytes_of(s->text.ptr + at, end - at)};

    buf_put(&s->tokens, &token, sizeof token);
    return end;
}

/* A hyphen after the last part is no sign of a number. */
static size_t add_parts(struct scanner *s, size_t at, size_t end)
{
    while (at < end) {
        struct letters part = {0};

        read_letters(s, at, &part);
        at = add(s, part.digits ? TS_NUM_PART : part.other ? TS_PART : TS_ASCII_PART, at, part.end);
        if (char_at(s, at) == '-' && is_in_word(char_at(s, at + 1)))
            at = add(s, TS_BLANK, at, at + 1);
    }
    return at;
}

/* Returns where the next token starts. */
static size_t add_token(struct scanner *s, size_t at)
{
    struct match m = match_token(s, at);

    if (m.kind == TS_HOST && char_at(s, m.end) == '/' && is_in_url(char_at(s, m.end + 1))) {
        size_t end = add(s, TS_URL, at, skip(s, m.end, is_in_url));

        return add(s, TS_URL_PATH, add(s, TS_HOST, at, m.end), end);
    }
    (void)add(s, m.kind, at, m.end);
    return m.kind >= TS_NUM_HYPHENATED && m.kind <= TS_HYPHENATED ? add_parts(s, at, m.end) : m.end;
}

enum status ts_tokenize(struct bytes text, const struct func_env *env, struct arena *mem,
                        struct ts_tokens *out, struct err *err)
{
    struct scanner s = {.text = text};
    uint64_t work = 0;
    enum status st = ST_OK;

    for (size_t at = 0; at < text.len; s.work = 0) {
        at = add_token(&s, at);
        TRY(limit_work(env, &work, s.work, err));
    }
    out->n = s.tokens.len / sizeof *out->items;
    out->items = arena_alloc(mem, s.tokens.len + 1);
    if (out->n > 0)
        memcpy(out->items, s.tokens.ptr, s.tokens.len);
out:
    buf_fini(&s.tokens);
    return st;
}
