/*
 * type_decl.h - what a declaration says beyond the type of its values: a domain and a collation.
 *
 * A value has only the base type. The binder derives the rest for every expression
 * (sql/bind/bind_declared.c). Zeroed memory means no domain and the default collation.
 */
#ifndef MRD_SQL_TYPES_TYPE_DECL_H
#define MRD_SQL_TYPES_TYPE_DECL_H

#include <stdbool.h>
#include <stdint.h>

/* Descriptors store these numbers, which are also the OIDs in pg_collation. The basic ones order
 * by bytes, and all but the default one know only the letters of ASCII. For the higher numbers see
 * sql/catalog/collations.h. */
enum {
    COLLATION_NONE = 0, /* none was chosen, so the default applies */
    COLLATION_DEFAULT = 100,
    COLLATION_C = 950,
    COLLATION_POSIX = 951,
    COLLATION_UCS_BASIC = 962,
    COLLATION_CONFLICT = 999,  /* two different ones were combined, so none applies */
    COLLATION_BY_ICU = 1 << 20 /* only in func.collation: plus the number of a collator */
};

struct type_decl {
    uint32_t domain;
    uint32_t collation;
    bool domain_items; /* it is an array of the domain */
    bool is_explicit;  /* the collation comes from a COLLATE in the same expression */
    bool is_written;   /* that COLLATE stands right here */
};

static inline bool collation_is_basic(uint32_t collation)
{
    return collation <= COLLATION_UCS_BASIC;
}

static inline bool collation_is_default(uint32_t collation)
{
    return collation == COLLATION_NONE || collation == COLLATION_DEFAULT;
}

static inline bool collation_is_ascii(uint32_t collation)
{
    return collation >= COLLATION_C && collation <= COLLATION_UCS_BASIC;
}

#endif
