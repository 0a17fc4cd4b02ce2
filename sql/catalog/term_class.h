/*
 * term_class.h - the operator classes of inverted indexes: their names, types and operators.
 *
 * Pure functions; no threads.
 */
#ifndef MRD_SQL_CATALOG_TERM_CLASS_H
#define MRD_SQL_CATALOG_TERM_CLASS_H

#include "sql/catalog/extension.h"

enum term_op {
    TERM_CONTAINS,
    TERM_CONTAINED,
    TERM_OVERLAPS,
    TERM_EQUALS,
    TERM_LIKE, /* also ILIKE */
    TERM_SIMILAR,
    TERM_HAS_KEY, /* from here on, the value has another type than the column */
    TERM_HAS_ANY_KEY,
    TERM_HAS_ALL_KEYS,
    TERM_MATCHES
};

const char *term_class_name(enum term_class class);
/* Returns TERMS_NONE if there is no such class. */
enum term_class term_class_named(const char *name);
enum term_class term_class_default(enum sql_type type);
uint32_t term_class_oid(enum term_class class);
/* Returns the extension that provides the class, or NULL. */
const struct extension *term_class_extension(enum term_class class);
bool term_class_supports(enum term_class class, enum term_op op);
/* 42704 for TERMS_NONE; 42804 if the class is for another type. */
enum status term_class_check(enum term_class class, enum sql_type type,
                             struct err *err) MRD_CHECKED;
/* Can every index that has this column as a part hold its type? */
enum status terms_check_column(const struct table *t, uint16_t column, const struct column *c,
                               struct err *err) MRD_CHECKED;

#endif
