/*
 * exclusion.h - the descriptor of an exclusion constraint.
 *
 * The constraint is an ordered index without unique keys. Whatever order was declared, its parts
 * with = come first, then those with &&, then those with <>. So the rows that can conflict with a
 * given one are a span of the index. Pure functions.
 */
#ifndef MRD_SQL_EXCLUSION_H
#define MRD_SQL_EXCLUSION_H

#include "sql/catalog/catalog.h"
#include "sql/catalog/extension.h"

/* Descriptors store these numbers. The method changes nothing but the definition's text. */
enum exclusion_method { EXCLUSION_BTREE = 1, EXCLUSION_GIST = 2, EXCLUSION_HASH = 3 };

struct exclusion {
    enum exclusion_method method;
    size_t n_equal, n_overlap;               /* parts; the remaining ones have <> */
    uint8_t declared[CATALOG_KEY_PARTS_MAX]; /* the part of each element, as they were written */
};

const char *exclusion_method_name(const struct exclusion *x);
/* Returns "=", "&&" or "<>". */
const char *exclusion_operator(const struct exclusion *x, size_t part);
/* Returns btree_gist if the index is a constraint that needs it, or else NULL. */
const struct extension *exclusion_extension(const struct table *t, const struct index *ix);

void exclusion_encode(struct buf *out, const struct index *ix);
/* Sets io->exclusion, in mem. io may be NULL if r is bad already. */
void exclusion_decode(struct rd *r, struct arena *mem, const struct table *t, struct index *io);

#endif
