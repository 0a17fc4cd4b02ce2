/*
 * marks.h - finds the places where stored SQL refers to a type or a function by its id.
 *
 * A type is written "meridian.type"."106" and a function "meridian.function.105".f (see
 * sql/bind/kept.h). The scanner follows SQL's quoting, so a string literal or an identifier that
 * merely contains such text is never taken for a mark. Pure functions.
 */
#ifndef MRD_SQL_CATALOG_MARKS_H
#define MRD_SQL_CATALOG_MARKS_H

#include <stdbool.h>
#include <stdint.h>

struct mark {
    enum { MARK_TYPE, MARK_FUNCTION } kind;
    uint32_t id;
    const char *begin, *end; /* a function's mark includes its name */
    /* The opening quote of the string literal that is cast to the type, or NULL. */
    const char *literal;
};

/* Finds the next mark in deparsed SQL and advances *io_sql past it. *io_sql may be NULL. */
bool mark_next(const char **io_sql, struct mark *out);
/* Finds the next type mark in an error message, where quotes need not be balanced. */
bool mark_next_in_message(const char **io_text, struct mark *out);

#endif
