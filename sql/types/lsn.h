/*
 * lsn.h - the type pg_lsn: an unsigned 64-bit position, written as "16/B374D848". Pure functions.
 */
#ifndef MRD_SQL_TYPES_LSN_H
#define MRD_SQL_TYPES_LSN_H

#include "sql/types/datum.h"

/* Returns false if the text is not an LSN. */
bool lsn_parse(struct bytes text, uint64_t *out);
const char *lsn_text(uint64_t lsn, struct arena *mem);

/* A datum has the top bit flipped, so that LSNs are ordered as its signed integer is. */
static inline struct datum datum_lsn(uint64_t lsn)
{
    return (struct datum){.type = TYPE_LSN, .i = (int64_t)lsn ^ INT64_MIN};
}

static inline uint64_t lsn_of(const struct datum *d)
{
    return (uint64_t)(d->i ^ INT64_MIN);
}

#endif
