/*
 * The character classes of regular expressions. PostgreSQL takes them from the C library, whose
 * UTF-8 locales differ from PCRE2's own classes. The earlier text rules keep the latter.
 */
#include "sql/func/regex_reader.h"
#include "sql/types/text_rules.h"

/* The C library counts the digits of other scripts as letters. */
#define OTHER_DIGITS                                                                       \
    "\\x{660}-\\x{669}\\x{6f0}-\\x{6f9}\\x{7c0}-\\x{7c9}\\x{966}-\\x{96f}"                 \
    "\\x{9e6}-\\x{9ef}\\x{a66}-\\x{a6f}\\x{ae6}-\\x{aef}\\x{b66}-\\x{b6f}"                 \
    "\\x{be6}-\\x{bef}\\x{c66}-\\x{c6f}\\x{ce6}-\\x{cef}\\x{d66}-\\x{d6f}"                 \
    "\\x{de6}-\\x{def}\\x{e50}-\\x{e59}\\x{ed0}-\\x{ed9}\\x{f20}-\\x{f29}"                 \
    "\\x{1040}-\\x{1049}\\x{1090}-\\x{1099}\\x{17e0}-\\x{17e9}\\x{1810}-\\x{1819}"         \
    "\\x{1946}-\\x{194f}\\x{19d0}-\\x{19d9}\\x{1a80}-\\x{1a89}\\x{1a90}-\\x{1a99}"         \
    "\\x{1b50}-\\x{1b59}\\x{1bb0}-\\x{1bb9}\\x{1c40}-\\x{1c49}\\x{1c50}-\\x{1c59}"         \
    "\\x{a620}-\\x{a629}\\x{a8d0}-\\x{a8d9}\\x{a900}-\\x{a909}\\x{a9d0}-\\x{a9d9}"         \
    "\\x{a9f0}-\\x{a9f9}\\x{aa50}-\\x{aa59}\\x{abf0}-\\x{abf9}\\x{ff10}-\\x{ff19}"         \
    "\\x{104a0}-\\x{104a9}\\x{10d30}-\\x{10d39}\\x{11066}-\\x{1106f}\\x{110f0}-\\x{110f9}" \
    "\\x{11136}-\\x{1113f}\\x{111d0}-\\x{111d9}\\x{112f0}-\\x{112f9}\\x{11450}-\\x{11459}" \
    "\\x{114d0}-\\x{114d9}\\x{11650}-\\x{11659}\\x{116c0}-\\x{116c9}\\x{11730}-\\x{11739}" \
    "\\x{118e0}-\\x{118e9}\\x{11950}-\\x{11959}\\x{11c50}-\\x{11c59}\\x{11d50}-\\x{11d59}" \
    "\\x{11da0}-\\x{11da9}\\x{16a60}-\\x{16a69}\\x{16ac0}-\\x{16ac9}\\x{16b50}-\\x{16b59}" \
    "\\x{1d7ce}-\\x{1d7ff}\\x{1e140}-\\x{1e149}\\x{1e2f0}-\\x{1e2f9}\\x{1e950}-\\x{1e959}" \
    "\\x{1fbf0}-\\x{1fbf9}"
#define ALNUM      "\\p{Alphabetic}\\p{Nd}"
#define WORD       "0-9A-Z_a-z" ALNUM
#define ASCII_WORD "0-9A-Z_a-z"
#define ANY        "\\x{0}-\\x{10ffff}"
/* No-break spaces are not among them. */
#define SPACE                                                                               \
    "\\x{9}-\\x{d}\\x{20}\\x{1680}\\x{2000}-\\x{2006}\\x{2008}-\\x{200a}\\x{2028}\\x{2029}" \
    "\\x{205f}\\x{3000}"
#define NOT_SPACE                                                                                 \
    "\\x{0}-\\x{8}\\x{e}-\\x{1f}\\x{21}-\\x{167f}\\x{1681}-\\x{1fff}\\x{2007}\\x{200b}-\\x{2027}" \
    "\\x{202a}-\\x{205e}\\x{2060}-\\x{2fff}\\x{3001}-\\x{10ffff}"
#define GRAPH "\\p{L}\\p{M}\\p{N}\\p{P}\\p{S}\\p{Cf}\\p{Co}\\x{a0}\\x{2007}\\x{202f}"

struct spelling {
    const char *name; /* or the letter of an escape */
    const char *earlier;
    const char *ascii;
    const char *unicode; /* NULL: the same */
    const char *except;  /* from those */
};

static const struct spelling classes[] = {
    {"alnum", "[:alnum:]", "0-9A-Za-z", "0-9A-Za-z" ALNUM, NULL},
    {"alpha", "[:alpha:]", "A-Za-z", "A-Za-z\\p{Alphabetic}" OTHER_DIGITS, NULL},
    {"ascii", "\\x{0}-\\x{7f}", "\\x{0}-\\x{7f}", NULL, NULL},
    {"blank", "[:blank:]", "\\x{9}\\x{20}", NULL, NULL},
    {"cntrl", "[:cntrl:]", "\\x{0}-\\x{1f}\\x{7f}-\\x{9f}", NULL, NULL},
    {"digit", "[:digit:]", "0-9", NULL, NULL},
    {"graph", "[:graph:]", "\\x{21}-\\x{7e}", GRAPH, NULL},
    {"lower", "[:lower:]", "a-z", "\\p{Lowercase}\\x{1c5}\\x{1c8}\\x{1cb}\\x{1f2}", NULL},
    {"print", "[:print:]", "\\x{20}-\\x{7e}", GRAPH "\\p{Zs}", NULL},
    {"punct", "[:punct:]", "\\x{21}-\\x{2f}\\x{3a}-\\x{40}\\x{5b}-\\x{60}\\x{7b}-\\x{7e}", GRAPH,
     ALNUM},
    {"space", "[:space:]", "\\x{9}-\\x{d}\\x{20}", SPACE, NULL},
    {"upper", "[:upper:]", "A-Z", "\\p{Uppercase}\\p{Lt}", NULL},
    {"word", "[:word:]", ASCII_WORD, WORD, NULL},
    {"xdigit", "0-9A-Fa-f", "0-9A-Fa-f", NULL, NULL}};

static const struct spelling class_escapes[] = {
    {"d", "\\d", "0-9", NULL, NULL},
    {"D", "\\D", "\\x{0}-\\x{2f}\\x{3a}-\\x{10ffff}", NULL, NULL},
    {"s", "\\s", "\\x{9}-\\x{d}\\x{20}", SPACE, NULL},
    {"S", "\\S", "\\x{0}-\\x{8}\\x{e}-\\x{1f}\\x{21}-\\x{10ffff}", NOT_SPACE, NULL},
    {"w", "\\w", ASCII_WORD, WORD, NULL},
    {"W", "\\W", "\\x{0}-\\x{2f}\\x{3a}-\\x{40}\\x{5b}-\\x{5e}\\x{60}\\x{7b}-\\x{10ffff}", ANY,
     WORD}};

#define START(w)  "(?<![" w "])(?=[" w "])"
#define END(w)    "(?<=[" w "])(?![" w "])"
#define EDGE(w)   "(?:" START(w) "|" END(w) ")"
#define INSIDE(w) "(?!" EDGE(w) ")"

static const struct spelling constraints[] = {
    {"m", "\\b(?=\\w)", START(ASCII_WORD), START(WORD), NULL},
    {"M", "\\b(?<=\\w)", END(ASCII_WORD), END(WORD), NULL},
    {"y", "\\b", EDGE(ASCII_WORD), EDGE(WORD), NULL},
    {"Y", "\\B", INSIDE(ASCII_WORD), INSIDE(WORD), NULL}};

static bool find(const struct regex_reader *r, const struct spelling *all, size_t n,
                 struct bytes name, struct regex_class *out)
{
    for (const struct spelling *s = all; s < all + n; s++) {
        bool digits;

        if (!bytes_eq(name, bytes_str(s->name)))
            continue;
        digits = s->name[0] == 'd' || s->name[0] == 'D'; /* these were corrected earlier */
        if (digits ? !text_rules_are_corrected() : !text_rules_are_collated())
            *out = (struct regex_class){.members = s->earlier};
        else if ((r->traits.flags & REGEX_ASCII) != 0 || s->unicode == NULL)
            *out = (struct regex_class){.members = s->ascii};
        else
            *out = (struct regex_class){s->unicode, s->except};
        return true;
    }
    return false;
}

bool regex_class_called(const struct regex_reader *r, struct bytes name, struct regex_class *out)
{
    if ((r->traits.flags & REGEX_ANY_CASE) != 0 &&
        (bytes_eq(name, bytes_str("lower")) || bytes_eq(name, bytes_str("upper"))))
        name = bytes_str("alpha");
    return find(r, classes, sizeof classes / sizeof *classes, name, out);
}

bool regex_class_escape(const struct regex_reader *r, uint32_t letter, struct regex_escape *out)
{
    uint8_t name = (uint8_t)letter;
    struct regex_class found;

    if (find(r, class_escapes, sizeof class_escapes / sizeof *class_escapes, bytes_of(&name, 1),
             &found))
        *out = (struct regex_escape){ESCAPE_CLASS, .class = found};
    else if (find(r, constraints, sizeof constraints / sizeof *constraints, bytes_of(&name, 1),
                  &found))
        *out = (struct regex_escape){ESCAPE_CONSTRAINT, .text = found.members};
    else
        return false;
    return true;
}
