/*
 * terms.h - the terms of inverted indexes: those of a row, and those that a search looks for.
 *
 * A term is a hash of the part's number and of something in its value. All terms have one length.
 * A search finds every row that matches, and may find others: the caller tests each row again.
 * Pure functions; no threads.
 */
#ifndef MRD_SQL_CATALOG_TERMS_H
#define MRD_SQL_CATALOG_TERMS_H

#include "sql/catalog/extension.h"

/* Terms are in [TERM_MIN, 2 * TERM_MIN). */
#define TERM_MIN (INT64_C(1) << 61)

enum {
    TERMS_ALL_MAX = 16, /* a search for all of more terms uses only so many */
    TERMS_ANY_MAX = 256 /* a search for any of more terms reads every row that has a value */
};

enum term_op {
    TERM_CONTAINS,
    TERM_CONTAINED,
    TERM_OVERLAPS,
    TERM_EQUALS,
    TERM_LIKE, /* also ILIKE */
    TERM_HAS_KEY,
    TERM_HAS_ANY_KEY,
    TERM_HAS_ALL_KEYS
};

/* In ascending order, each once. */
struct terms {
    int64_t *items;
    size_t n, cap;
};

const char *term_class_name(enum term_class class);
/* Returns TERMS_NONE if there is no such class. */
enum term_class term_class_named(const char *name);
enum term_class term_class_default(enum sql_type type);
uint32_t term_class_oid(enum term_class class);
/* Returns the extension that provides the class, or NULL. */
const struct extension *term_class_extension(enum term_class class);
/* Returns what follows a part in CREATE INDEX: nothing for a default class. */
const char *term_class_text(const struct catalog *c, const struct search_path *path,
                            enum term_class class, struct arena *mem);
bool term_class_supports(enum term_class class, enum term_op op);
/* 42704 for TERMS_NONE; 42804 if the class is for another type. */
enum status term_class_check(enum term_class class, enum sql_type type,
                             struct err *err) MRD_CHECKED;
/* Can every index that has this column as a part hold its type? */
enum status terms_check_column(const struct table *t, uint16_t column, const struct column *c,
                               struct err *err) MRD_CHECKED;

/* Returns none if `row` is NULL or a partial index leaves it out. */
struct terms terms_of_row(const struct index *ix, const struct datum *row, struct arena *mem);
bool terms_have(const struct terms *terms, int64_t term);
/* A matching row has all of the terms if *out_all is set, and else at least one. */
struct terms terms_of_search(const struct index *ix, size_t part, enum term_op op,
                             const struct datum *value, struct arena *mem, bool *out_all);

#endif
