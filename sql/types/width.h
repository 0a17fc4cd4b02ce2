/*
 * width.h - the bytes that a value takes in a row. Thread: any; a pure function.
 */
#ifndef MRD_SQL_TYPES_WIDTH_H
#define MRD_SQL_TYPES_WIDTH_H

#include "sql/types/type_ops.h"

/* The value is not NULL. As in PostgreSQL's statistics, a length counts as one byte. */
static inline uint32_t datum_width(const struct datum *v)
{
    const struct type_ops *ops = type_ops(v->type);
    struct buf packed = {0};
    uint32_t width;

    if (ops->info.wire_len > 0)
        return (uint32_t)ops->info.wire_len;
    if (ops->form == FORM_BYTES)
        return (uint32_t)v->s.len + 1;
    ops->pack(v, &packed);
    width = (uint32_t)packed.len + 1;
    buf_fini(&packed);
    return width;
}

#endif
