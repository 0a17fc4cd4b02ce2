/*
 * jsonpath.h - SQL/JSON paths: '$.shares[*] ? (@.role == "editor").user'.
 *
 * A value of type jsonpath is the text that PostgreSQL prints for it (jsonpath_print). It is parsed where it is used. What a path gives is in
 * sql/func/func_jsonpath.c. Pure functions; no threads.
 */
#ifndef MRD_SQL_JSONPATH_H
#define MRD_SQL_JSONPATH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/bytes.h"
#include "base/status.h"

enum jsonpath_kind {
    JSONPATH_NULL,
    JSONPATH_BOOL,
    JSONPATH_NUMBER,
    JSONPATH_STRING,
    JSONPATH_VARIABLE, /* $name */
    JSONPATH_ROOT,     /* $ */
    JSONPATH_CURRENT,  /* @ */
    JSONPATH_LAST,     /* of the array whose subscript this is */

    /* Predicates: from OR to EXISTS. */
    JSONPATH_OR,
    JSONPATH_AND,
    JSONPATH_NOT,
    JSONPATH_IS_UNKNOWN,
    JSONPATH_EQUAL,
    JSONPATH_NOT_EQUAL,
    JSONPATH_LESS,
    JSONPATH_LESS_EQUAL,
    JSONPATH_GREATER,
    JSONPATH_GREATER_EQUAL,
    JSONPATH_STARTS_WITH,
    JSONPATH_LIKE_REGEX,
    JSONPATH_EXISTS,

    JSONPATH_ADD,
    JSONPATH_SUB,
    JSONPATH_MUL,
    JSONPATH_DIV,
    JSONPATH_MOD,
    JSONPATH_PLUS,
    JSONPATH_MINUS,

    /* What is asked of each item that came so far. */
    JSONPATH_KEY,
    JSONPATH_ANY_KEY,   /* .* */
    JSONPATH_ANY_ITEM,  /* [*] */
    JSONPATH_ITEMS,     /* [1, 3 to last] */
    JSONPATH_ANY_LEVEL, /* .**{1 to 2} */
    JSONPATH_FILTER,
    JSONPATH_TYPE,
    JSONPATH_SIZE,
    JSONPATH_ABS,
    JSONPATH_FLOOR,
    JSONPATH_CEILING,
    JSONPATH_DOUBLE,
    JSONPATH_DATETIME,
    JSONPATH_KEYVALUE
};

#define JSONPATH_LEVEL_LAST UINT32_MAX

struct jsonpath_range {
    struct jsonpath *from, *to; /* to: NULL for a single item */
};

struct jsonpath {
    enum jsonpath_kind kind;
    struct jsonpath *next; /* what is asked of each of its results; NULL: they are the path's */
    struct jsonpath *left, *right; /* operands; that of a unary one, of EXISTS and FILTER is left */
    struct bytes text; /* STRING, VARIABLE, KEY, LIKE_REGEX: what it says. NUMBER: as json has it */
    bool yes;          /* BOOL. DATETIME: it has a template, in `text` */
    const char *flags; /* LIKE_REGEX: some of "ismxq" in this order */
    uint32_t first, last; /* ANY_LEVEL */
    struct jsonpath_range *items;
    size_t n_items;
};

static inline bool jsonpath_is_predicate(const struct jsonpath *p)
{
    return p->kind >= JSONPATH_OR && p->kind <= JSONPATH_EXISTS && p->next == NULL;
}

/* 42601; 54001 if it is nested too deep. Into mem. */
enum status jsonpath_parse(struct bytes text, struct arena *mem, bool *out_strict,
                           struct jsonpath **out, struct err *err) MRD_CHECKED;
enum status jsonpath_print(bool strict, const struct jsonpath *p, struct buf *out,
                           struct err *err) MRD_CHECKED;
/* "+", "==", "like_regex", "type" ... */
const char *jsonpath_word(enum jsonpath_kind kind);

#endif
