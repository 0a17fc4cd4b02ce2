/* bind_size.h - the limits on the size of a bound expression. Thread: the binder's. */
#ifndef MRD_SQL_BIND_BIND_SIZE_H
#define MRD_SQL_BIND_BIND_SIZE_H

#include "sql/bind/bind_int.h"

/* BETWEEN, IN, CASE and comparisons of rows use an operand several times. Nested, that multiplies
 * the work of all that walk the result, so it is limited (54001). */
enum status bind_limit_nodes(struct binder *b, const struct expr *e, struct bx *bound,
                             struct err *err) MRD_CHECKED;

#endif
