/*
 * composite.h - values of composite types: records whose fields the catalog prescribes.
 *
 * A value has the bytes of a record (record.h), names of fields included, so it is read and printed
 * without a catalog. Making one needs the definition, which comes from the func_env.
 * Pure functions; no threads.
 */
#ifndef MRD_SQL_TYPES_COMPOSITE_H
#define MRD_SQL_TYPES_COMPOSITE_H

#include "sql/types/cast.h"
#include "sql/types/record.h"
#include "sql/types/type_ops.h"

/* The fields of the type, all NULL, in mem. 42704 if env does not know it. */
enum status composite_fields(enum sql_type type, const struct func_env *env, struct arena *mem,
                             struct record_field **out, size_t *out_n, struct err *err) MRD_CHECKED;
/* record_make() for a type that may be composite. */
enum status composite_make(enum sql_type type, const struct record_field *fields, size_t n,
                           const struct func_env *env, struct arena *mem, struct datum *out,
                           struct err *err) MRD_CHECKED;

/* PostgreSQL's text and binary forms. out->type is set. */
enum status composite_input(const struct type_input *in, struct datum *out,
                            struct err *err) MRD_CHECKED;
enum status composite_receive(struct bytes wire, const struct func_env *env, struct arena *mem,
                              struct datum *out, struct err *err) MRD_CHECKED;

/* Casts a record by name if it has just the names of the type's fields, and else by position. */
extern const struct cast composite_cast_by_name;

/* Raises 42846. `to` may be TYPE_RECORD. */
enum status composite_cannot_cast(enum sql_type to, const char *why, struct err *err);

#endif
