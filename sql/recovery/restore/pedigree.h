/*
 * pedigree.h - which columns of a restored table, and which labels of a restored enum, are the same
 * as in the objects that it descends from.
 *
 * A restore gives everything new ids. So a restored object records, for each of its parts, the
 * object in which that part was first created and its id there. Ids are those of one cluster
 * (RT11). Thread: any.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_PEDIGREE_H
#define MRD_SQL_RECOVERY_RESTORE_PEDIGREE_H

#include "sql/catalog/catalog.h"

/* A hidden comment, like ORIGIN_OBJECT. It holds the id of the first object of the line, and then
 * five numbers for each part: see struct part_record. */
#define PEDIGREE_OBJECT "k0pedigree"

/* Valid for as long as the catalog is. */
struct pedigree {
    uint32_t object, first;
    const char *parts;
};

struct pedigree pedigree_of(const struct catalog *c, uint32_t object);
/* Are the objects the same, or was one restored from the other, or both from a third? */
static inline bool pedigree_meets(struct pedigree a, struct pedigree b)
{
    return a.first == b.first;
}
/* Returns the id that a part of `from` has in `to`, or 0. It may have been dropped there. */
uint32_t pedigree_find(struct pedigree from, uint32_t part, struct pedigree to);
/* For one column in two tables: has ALTER COLUMN TYPE ... USING run on only one of them? */
bool pedigree_is_converted(struct pedigree from, const struct column *was, struct pedigree to,
                           const struct column *is);

/* Returns the comment for `staged`, a table or enum that has just been created from `was`. */
const char *pedigree_text(const struct catalog *then, const struct object *was,
                          const struct object *staged, struct arena *mem);
/* Returns the labels of `was` with the names that they have in `is`. */
const struct enum_def *pedigree_labels(struct pedigree from, const struct enum_def *was,
                                       struct pedigree to, const struct enum_def *is,
                                       struct arena *mem);

#endif
