/*
 * body_needs.h - what must exist before an index, a partition key or a generated column is created.
 *
 * Creating one binds the bodies of its functions. A body in quotes has no references (refs.h), so
 * only binding it tells what it names. Pure functions; no code of a user's runs.
 */
#ifndef MRD_SQL_BIND_BODY_NEEDS_H
#define MRD_SQL_BIND_BODY_NEEDS_H

#include "sql/catalog/catalog.h"
#include "sql/catalog/uses.h"
#include "sql/types/env.h"

/* Adds the functions that the column's expression calls at any depth, and the other objects that
 * their bodies name, except the table. */
void body_needs_of_column(const struct catalog *c, const struct func_env *env,
                          const struct table *t, const struct column *k, struct uses *io);
/* The same for the expressions and the condition of an index. */
void body_needs_of_index(const struct catalog *c, const struct func_env *env, const struct table *t,
                         const struct index *ix, struct uses *io);
/* The same for the generated columns and the partition key. */
void body_needs_of_table(const struct catalog *c, const struct func_env *env, const struct table *t,
                         struct uses *io);

#endif
