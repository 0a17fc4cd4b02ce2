/*
 * bind_dml_int.h - what bind_dml.c and bind_conflict.c share.
 *
 * Thread: the binder's.
 */
#ifndef MRD_SQL_BIND_BIND_DML_INT_H
#define MRD_SQL_BIND_BIND_DML_INT_H

#include "sql/bind/bind_int.h"

/* Returns the position of the table's column that the statement calls by this name, or -1. */
int target_column(const struct dml *d, const char *name);
void scope_add_target(struct binder *b, struct block *k, struct rte *r, const struct dml *d);

/* The target of `d` must be bound already. */
enum status bind_conflict(struct binder *b, struct block *k, const struct on_conflict *c,
                          struct dml *d, struct err *err) MRD_CHECKED;

#endif
