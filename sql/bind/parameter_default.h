/*
 * parameter_default.h - the value of a parameter that a call leaves out. Thread: the binder's.
 */
#ifndef MRD_SQL_BIND_PARAMETER_DEFAULT_H
#define MRD_SQL_BIND_PARAMETER_DEFAULT_H

#include "sql/bind/bind_int.h"
#include "sql/catalog/function.h"

/* `a` is a parameter of `f`. A call that is only to be printed gets a NULL of the right type. */
enum status bind_parameter_default(struct binder *b, const struct object *f,
                                   const struct function_arg *a, int pos, struct bx **out,
                                   struct err *err) MRD_CHECKED;

#endif
