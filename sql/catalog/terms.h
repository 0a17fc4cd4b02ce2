/*
 * terms.h - the terms of inverted indexes: those of a row, and those that a search looks for.
 *
 * A term is a hash of the part's number and of something in its value. Only a lexeme is stored as
 * it is, so that a prefix is a range of terms. A search finds every row that matches, and may find
 * others: the caller tests each row again. Pure functions; no threads.
 */
#ifndef MRD_SQL_CATALOG_TERMS_H
#define MRD_SQL_CATALOG_TERMS_H

#include "sql/catalog/term_class.h"

/* Hashes are in [TERM_HASH_MIN, 2 * TERM_HASH_MIN). */
#define TERM_HASH_MIN (INT64_C(1) << 61)

enum {
    TERM_WORD_MAX = 64, /* bytes; the rest of a lexeme is left out */
    TERMS_ALL_MAX = 16, /* a search for all of more terms uses only so many */
    TERMS_ANY_MAX = 256 /* a search for any of more terms reads every row that has a value */
};

struct term {
    int64_t code;      /* a hash, or the number of a part and then: */
    struct bytes word; /* a lexeme */
};

/* In ascending order, each once. Words point into the value. */
struct terms {
    struct term *items;
    size_t n, cap;
};

/* Returns none if `row` is NULL or a partial index leaves it out. */
struct terms terms_of_row(const struct index *ix, const struct datum *row, struct arena *mem);
bool terms_have(const struct terms *terms, const struct term *term);
/* Returns the term of all rows in which the part is not NULL. Classes of btree_gin have none. */
struct term term_of_presence(size_t part);
/* Returns the term of a value, which is not NULL, in a hash index. */
struct term term_of_hashed_value(const struct datum *v);

/* What the entries of a matching row must be like. */
struct term_query {
    enum { TERM_QUERY_EXACT, TERM_QUERY_PREFIX, TERM_QUERY_GROUP } kind;
    struct term term;
    const struct term_query **members; /* of a group: at least `least` of them hold */
    size_t n, least;
};

/* Returns NULL if every row that has a value may match. Words point into `value`. */
const struct term_query *terms_of_search(const struct index *ix, size_t part, enum term_op op,
                                         const struct datum *value, const struct func_env *env,
                                         struct arena *mem);

#endif
