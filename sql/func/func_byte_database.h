/*
 * func_byte_database.h - the built-in functions that differ in a database in SQL_ASCII.
 *
 * Such a database holds each byte as a character (sql/types/charset.h). That is right for all
 * functions but those that look at the bytes of a text, or make a text of bytes. Pure functions.
 */
#ifndef MRD_SQL_FUNC_BYTE_DATABASE_H
#define MRD_SQL_FUNC_BYTE_DATABASE_H

#include "sql/func/func.h"
#include "sql/types/cast.h"

/* The func.collation of a copy that must be run by func_call_on_bytes(). No collation has it. */
enum { FUNC_ON_BYTES = 2 };

/* Returns f, or such a copy in mem. */
const struct func *func_for_byte_database(const struct func *f, struct arena *mem);
enum status func_call_on_bytes(const struct func *f, const struct func_env *env,
                               const struct datum *args, size_t n, struct arena *mem,
                               struct datum *out, struct err *err) MRD_CHECKED;
/* Returns the cast that replaces the usual one, or NULL. It does not take the charset from its
 * environment, so a job and a session give the same. */
const struct cast *cast_for_byte_database(enum sql_type from, enum sql_type to);

/* A json may have escapes for characters that the database cannot hold. The argument of a function
 * that would turn them into text must pass this cast, which fails with 0A000. */
extern const struct cast cast_checking_escapes;
bool func_reads_json_strings(const struct func *f, size_t arg);

#endif
