/*
 * func_assign.h - an assignment through both subscripts and fields, such as SET a[1].f = v.
 *
 * Each step of the target is one call of a function that sets a part of its first argument. The
 * arguments of func_assign are the column, and then for each step from the column inwards: the
 * function's number, the count of its other arguments, and those. In all steps but the last, the
 * first of these is a NULL of the part's type. So no subscript is computed twice. Pure functions.
 */
#ifndef MRD_SQL_FUNC_ASSIGN_H
#define MRD_SQL_FUNC_ASSIGN_H

#include "sql/func/func.h"

extern const struct func func_assign;
int func_assign_step_number(const struct func *setter);

#endif
