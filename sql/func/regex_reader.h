/*
 * regex_reader.h - the state of the regular expression parser, shared by regex_syntax.c (the
 * structure of a pattern) and regex_chars.c (escapes and bracket expressions).
 */
#ifndef MRD_SQL_REGEX_READER_H
#define MRD_SQL_REGEX_READER_H

#include "sql/func/regex_syntax.h"

struct regex_reader {
    struct bytes rest; /* of the pattern */
    struct buf *out;
    struct buf *parts;                /* of the outline; NULL if none is made */
    uint32_t n_backreferences;        /* so far, of those that take part in a match */
    enum regex_preference preference; /* of the innermost open group, so far */
    struct regex_traits traits;
    uint32_t open_groups[REGEX_NESTING_MAX]; /* their numbers; 0 if one does not capture */
    unsigned depth;
    unsigned n_lookarounds; /* that enclose the current position */
    struct err *err;
};

enum regex_escape_kind {
    ESCAPE_CHARACTER,
    ESCAPE_CLASS,      /* \d and its like */
    ESCAPE_CONSTRAINT, /* \y and its like */
    ESCAPE_BACKREFERENCE
};

/* Each is what stands between the brackets of one of PCRE2's classes. */
struct regex_class {
    const char *members;
    const char *except; /* or NULL */
};

struct regex_escape {
    enum regex_escape_kind kind;
    uint32_t value;   /* the character, or the number of the group */
    const char *text; /* PCRE2's spelling of a constraint */
    struct regex_class class;
};

/* The next byte, or 0 at the end. */
static inline uint8_t regex_peek(const struct regex_reader *r)
{
    return r->rest.len > 0 ? r->rest.ptr[0] : 0;
}

/* Consumes `text` if it comes next. */
bool regex_accept(struct regex_reader *r, const char *text);
/* Consumes one character. The pattern must not be at its end. */
uint32_t regex_next_char(struct regex_reader *r);
void regex_emit(struct regex_reader *r, const char *text);
/* Writes an atom that matches exactly this character. */
void regex_emit_char(struct regex_reader *r, uint32_t c);
/* The same, but in any case if the flags say so. */
void regex_emit_letter(struct regex_reader *r, uint32_t c);
/* Writes an atom that matches a member of the class. */
void regex_emit_class(struct regex_reader *r, struct regex_class class);
/* Raises 2201B. */
enum status regex_invalid(struct regex_reader *r, const char *reason);

/* Parses what follows a backslash. */
enum status regex_read_escape(struct regex_reader *r, struct regex_escape *out) MRD_CHECKED;
/* Parses and writes what follows the opening bracket of a bracket expression. */
enum status regex_read_brackets(struct regex_reader *r) MRD_CHECKED;

/* regex_classes.c */
/* Finds [:name:]. Returns false if there is none. */
bool regex_class_called(const struct regex_reader *r, struct bytes name, struct regex_class *out);
/* Finds the class or the word constraint of an escape, such as \w or \y. */
bool regex_class_escape(const struct regex_reader *r, uint32_t letter, struct regex_escape *out);

#endif
