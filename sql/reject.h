/*
 * reject.h - errors that point into the statement's text, and errors that many statements share.
 *
 * All of them return ST_REJECT. `pos` is a position in the text, or 0 for none. `err` may be NULL.
 */
#ifndef MRD_SQL_REJECT_H
#define MRD_SQL_REJECT_H

#include "base/status.h"

/* A macro, like err_set(), so that the log names the caller's line. It evaluates `err` twice. */
#define reject_at(err, pos, sqlstate, ...) \
    ((void)err_set(err, ST_REJECT, sqlstate, __VA_ARGS__), err_position(err, pos))

enum status reject_no_column(const char *name, int pos, struct err *err);
enum status reject_no_column_of(const char *name, const char *relation, int pos, struct err *err);
enum status reject_repeated_column(const char *name, int pos, struct err *err);
enum status reject_no_schema(const char *name, int pos, struct err *err);
enum status reject_relation_exists(const char *name, int pos, struct err *err);
enum status reject_not_a_table(const char *name, int pos, struct err *err);

#endif
