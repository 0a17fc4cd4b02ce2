/*
 * body_names.h - reads regclass literals and their like in a function's string body, when an index
 * or a generated column calls it.
 *
 * They must mean the same to every writer, so they follow the body's path and not the session's.
 * Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_BODY_NAMES_H
#define MRD_SQL_BIND_BODY_NAMES_H

#include "sql/types/env.h"

struct binder;

/* Returns the environment for datum_input() of a literal of the type. It is `env` itself for other
 * types, and outside such a body. */
const struct func_env *body_names_env(struct binder *b, const struct func_env *env,
                                      enum sql_type type);

#endif
