/*
 * datum_same.h - equality of two values of any one type.
 *
 * Thread: any.
 */
#ifndef MRD_SQL_TYPES_DATUM_SAME_H
#define MRD_SQL_TYPES_DATUM_SAME_H

#include "sql/types/datum.h"
#include "sql/types/type_ops.h"

/* Two NULLs are the same. Not every type has an order, but those without one are kept as bytes. */
static inline bool datum_is_same(const struct datum *a, const struct datum *b)
{
    if (a->null || b->null)
        return a->null == b->null;
    return type_ops(a->type)->form == FORM_BYTES ? bytes_eq(a->s, b->s) : datum_cmp(a, b) == 0;
}

/* Returns whether two equal values, not NULL, are written differently, as 1.0 and 1.00 are. */
static inline bool datum_is_respelled(const struct datum *a, const struct datum *b)
{
    struct buf x = {0}, y = {0};
    bool differs;

    if (!type_key_is_inexact(a->type) ||
        (type_ops(a->type)->form == FORM_BYTES && bytes_eq(a->s, b->s)))
        return false;
    datum_to_binary(a, &x);
    datum_to_binary(b, &y);
    differs = !bytes_eq(buf_bytes(&x), buf_bytes(&y));
    buf_fini(&x);
    buf_fini(&y);
    return differs;
}

#endif
