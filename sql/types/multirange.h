/*
 * multirange.h - the values of int4multirange and its relatives: sets of ranges.
 *
 * A datum's bytes, which are also stored, are its ranges in ascending order, each after its length.
 * No range is empty, and no two overlap or touch. Pure functions.
 */
#ifndef MRD_SQL_TYPES_MULTIRANGE_H
#define MRD_SQL_TYPES_MULTIRANGE_H

#include "sql/types/range.h"

struct multirange {
    struct range *items;
    size_t n;
};

static inline bool type_is_multirange(enum sql_type t)
{
    return t >= TYPE_INT4MULTIRANGE && t <= TYPE_DATEMULTIRANGE;
}

static inline enum sql_type multirange_range_type(enum sql_type multirange)
{
    return (enum sql_type)(multirange - TYPE_INT4MULTIRANGE + TYPE_INT4RANGE);
}

static inline enum sql_type multirange_type_of(enum sql_type range)
{
    return (enum sql_type)(range - TYPE_INT4RANGE + TYPE_INT4MULTIRANGE);
}

/* Decodes a multirange, or a range as the multirange that holds only it. There is room for one
 * item even if it has none. */
struct multirange multirange_of(const struct datum *d, struct arena *mem);
/* Sorts and merges any ranges, which it overwrites. */
enum status multirange_make(enum sql_type type, struct multirange ranges, struct arena *mem,
                            struct datum *out, struct err *err) MRD_CHECKED;
/* The result may share its bounds with the arguments. */
struct multirange multirange_intersect(struct multirange a, struct multirange b, struct arena *mem);

/* The cast from a range; out->type is set. */
enum status cast_to_multirange(const struct func_env *env, const struct datum *in,
                               struct arena *mem, struct datum *out, struct err *err) MRD_CHECKED;

#endif
