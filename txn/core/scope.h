/*
 * scope.h - a set of catalog rows, as schema leases know them: what a change writes, or what a plan has looked up.
 *
 * The floor above names each row by a number. A set has a bit for each of SCOPE_SLOTS classes of numbers, so it may
 * seem to hold a row that it does not: then somebody waits for a change that is none of its business, never the other way round.
 * A value; zeroed it is empty.
 */
#ifndef MRD_TXN_CORE_SCOPE_H
#define MRD_TXN_CORE_SCOPE_H

#include <stdbool.h>
#include <stdint.h>

enum { SCOPE_WORDS = 16, SCOPE_SLOTS = 64 * SCOPE_WORDS };

struct schema_scope {
    uint64_t bits[SCOPE_WORDS];
};

/* Numbers that are close to each other never share a slot. */
static inline void scope_add(struct schema_scope *s, uint64_t row)
{
    s->bits[row % SCOPE_SLOTS / 64] |= UINT64_C(1) << row % 64;
}

static inline bool scope_has(const struct schema_scope *s, uint64_t row)
{
    return (s->bits[row % SCOPE_SLOTS / 64] >> row % 64 & 1) != 0;
}

static inline void scope_join(struct schema_scope *s, const struct schema_scope *other)
{
    for (int i = 0; i < SCOPE_WORDS; i++)
        s->bits[i] |= other->bits[i];
}

static inline bool scope_meets(const struct schema_scope *a, const struct schema_scope *b)
{
    uint64_t both = 0;

    for (int i = 0; i < SCOPE_WORDS; i++)
        both |= a->bits[i] & b->bits[i];
    return both != 0;
}

#endif
