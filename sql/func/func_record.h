/*
 * func_record.h - what the binder makes of row values. Nobody calls these functions by name.
 *
 * A shape is a record of NULLs: it says what the fields are called, and their types. Constant; pure functions.
 */
#ifndef MRD_SQL_FUNC_RECORD_H
#define MRD_SQL_FUNC_RECORD_H

#include "sql/func/func.h"

/* ROW(a, b): a shape, the name of the relation whose whole row it is (or NULL), and the values from ROW_FIRST_VALUE on. */
extern const struct func func_row;
/* The same on the side of an outer join that may have no row: NULL if all values are. There may be one more than the shape has fields. */
extern const struct func func_row_or_null;
enum { ROW_FIRST_VALUE = 2 };
/* (r).name: the record, the field's number and name, and a NULL of the type that it must have (42804). */
extern const struct func func_field;
/* SET c.a.b = v: a composite value, v, and the numbers of the fields a and b. */
extern const struct func func_set_field;
/* A composite value, and a blank record whose fields have the declarations that it is to get. */
extern const struct func func_declare_fields;
/* r IS NULL: all fields are; r IS NOT NULL: none is. */
extern const struct func func_record_is_null, func_record_is_not_null;

static inline bool func_makes_row(const struct func *f)
{
    return f == &func_row || f == &func_row_or_null;
}

/* The fields of a record, or NULLs if it is NULL, which must be n of these types (42804). */
enum status record_spread(const struct datum *record, const enum sql_type *types, size_t n,
                          struct arena *mem, struct datum *out, struct err *err) MRD_CHECKED;

#endif
