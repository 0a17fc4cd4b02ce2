/*
 * range.h - the values of int4range, int8range, numrange, tsrange, tstzrange and daterange.
 *
 * A datum's bytes, which are also stored, are PostgreSQL's byte of flags and then the finite bounds
 * as the items of an array have them. Ranges of integers and dates are always in the form [a,b).
 * Pure functions.
 */
#ifndef MRD_SQL_TYPES_RANGE_H
#define MRD_SQL_TYPES_RANGE_H

#include "sql/types/type_ops.h"

struct range_bound {
    struct datum value; /* NULL: there is no bound on this side */
    bool inclusive;
    bool upper;
};

struct range {
    bool empty; /* then both bounds are NULL */
    struct range_bound lower, upper;
};

static inline bool type_is_range(enum sql_type t)
{
    return t >= TYPE_INT4RANGE && t <= TYPE_DATERANGE;
}

/* Returns the type of the bounds. */
enum sql_type range_subtype(enum sql_type type);
/* True if the bounds are integers or dates, so that each value has a next one. */
bool range_is_discrete(enum sql_type type);

/* Returns a range without bounds, to be filled in. */
struct range range_unbounded(enum sql_type type);
struct range range_of(const struct datum *d, struct arena *mem);
/* Brings the range into its canonical form. 22000 if the bounds are reversed, 22003, 22008. */
enum status range_make(enum sql_type type, struct range r, struct arena *mem, struct datum *out,
                       struct err *err) MRD_CHECKED;

/* Compares the positions of two bounds, of either side, on the line of values. */
int range_bound_cmp(const struct range_bound *a, const struct range_bound *b);
/* Appends a code that sorts as range_bound_cmp() does. No code is a prefix of another. */
void range_put_bound_key(struct buf *out, const struct range_bound *b);

/* Returns the bound of what lies on the other side of b. */
static inline struct range_bound range_bound_beyond(const struct range_bound *b)
{
    return (struct range_bound){b->value, !b->inclusive, !b->upper};
}

static inline bool range_includes(const struct range *a, const struct range *b)
{
    return b->empty || (!a->empty && range_bound_cmp(&a->lower, &b->lower) <= 0 &&
                        range_bound_cmp(&a->upper, &b->upper) >= 0);
}

static inline bool range_precedes(const struct range *a, const struct range *b)
{
    return !a->empty && !b->empty && range_bound_cmp(&a->upper, &b->lower) < 0;
}

static inline bool range_overlaps(const struct range *a, const struct range *b)
{
    return !a->empty && !b->empty && !range_precedes(a, b) && !range_precedes(b, a);
}

/* Discrete ranges are canonical, so they too meet only in a value that exactly one of them has. */
static inline bool range_bounds_meet(const struct range_bound *end, const struct range_bound *start)
{
    return !end->value.null && !start->value.null && end->inclusive != start->inclusive &&
           datum_cmp(&end->value, &start->value) == 0;
}

static inline bool range_touches(const struct range *a, const struct range *b)
{
    return range_bounds_meet(&a->upper, &b->lower) || range_bounds_meet(&b->upper, &a->lower);
}

/* range_text.c */
enum status range_in(const struct type_input *in, struct datum *out, struct err *err) MRD_CHECKED;
struct bytes range_out(const struct datum *d, const struct func_env *env, struct arena *mem);

#endif
