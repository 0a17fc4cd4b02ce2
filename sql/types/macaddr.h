/*
 * macaddr.h - the values of macaddr and macaddr8: 6 or 8 bytes as one number. Pure functions.
 */
#ifndef MRD_SQL_TYPES_MACADDR_H
#define MRD_SQL_TYPES_MACADDR_H

#include "sql/types/datum.h"

/* A macaddr8 has its top bit flipped, so that addresses are ordered as the signed integer is. */
static inline struct datum datum_macaddr(enum sql_type type, uint64_t bits)
{
    return (struct datum){.type = type,
                          .i = type == TYPE_MACADDR8 ? (int64_t)bits ^ INT64_MIN
                                                     : (int64_t)(bits & (UINT64_MAX >> 16))};
}

static inline uint64_t macaddr_of(const struct datum *d)
{
    return (uint64_t)(d->type == TYPE_MACADDR8 ? d->i ^ INT64_MIN : d->i);
}

#endif
