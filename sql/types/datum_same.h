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

#endif
