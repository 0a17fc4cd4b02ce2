/*
 * func_array.h - what ARRAY[...] and subscripts are computed by: functions without a name that users could call.
 */
#ifndef MRD_SQL_FUNC_ARRAY_H
#define MRD_SQL_FUNC_ARRAY_H

#include "sql/func/func.h"

/* ARRAY[a, b]: items of one type, which may be arrays of equal shape. Whoever calls it knows the result's type. */
extern const struct func func_array_of;
/* a[i][j]: the array, then its subscripts. */
extern const struct func func_array_item;
/* a[i:j][k:l]: the array, then two bounds for each dimension; these stand for one that is left out. */
extern const struct func func_array_slice;
/* n[i] of a name: byte i, from 0 on, as a "char". */
extern const struct func func_name_item;
/* UPDATE t SET a[i][j] = v, a[i:j] = b: the array, what is new, then subscripts as above. */
extern const struct func func_array_set_item;
extern const struct func func_array_set_slice;
enum { SLICE_FROM_FIRST = INT32_MIN, SLICE_TO_LAST = INT32_MAX };

#endif
