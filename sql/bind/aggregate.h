/*
 * aggregate.h - aggregates made by CREATE AGGREGATE: binding their transition and final functions.
 *
 * Thread: that of the statement's session.
 */
#ifndef MRD_SQL_BIND_AGGREGATE_H
#define MRD_SQL_BIND_AGGREGATE_H

#include "sql/bind/bind.h"

struct binder;
struct routine_use;

/* Binds a call of the function with parameters of these types. *out is a BX_FUNC. The name is
 * as written; 42883. */
enum status aggregate_bind_named(const struct bind_options *opts, const struct qual_name *name,
                                 enum sql_type *types, size_t n, struct bx **out,
                                 struct err *err) MRD_CHECKED;
/* 42804 unless the step returns the state's type; 42P13 if it needs an initial value. types:
 * the state's, then the arguments'. */
enum status aggregate_check_step(const struct bind_options *opts, const struct aggregate_def *a,
                                 const struct bx *step, const enum sql_type *types, size_t n,
                                 struct err *err) MRD_CHECKED;

/* For the binder: the aggregate as the executor runs it for such arguments. Equal uses share
 * one. */
enum status aggregate_for(struct binder *b, const struct routine_use *use, const struct agg **out,
                          struct err *err) MRD_CHECKED;

#endif
