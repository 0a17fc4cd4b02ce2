/*
 * successors.h - the tables of today that may have taken the place of a dropped one.
 *
 * A restored table has a new id and may be renamed, so it records its origin: the id of the first
 * table in its line of restores. Thread: any.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_SUCCESSORS_H
#define MRD_SQL_RECOVERY_RESTORE_SUCCESSORS_H

#include "sql/catalog/catalog.h"

/* The origin is stored as a comment on a constraint that no table has. Every release can read such
 * an object, none shows it, and it is dropped with the table. From cluster version 3 on, a
 * sequence has one too. */
#define ORIGIN_OBJECT "k0origin"

/* Returns the table's own id unless it was restored. */
uint32_t restore_origin(const struct catalog *c, uint32_t table);

/* Returns the next table of `now` that has the name or the origin of `was`, or NULL. There is none
 * while `was` itself exists. Both catalogs are this cluster's, and *io_at begins at 0. */
const struct object *restore_next_successor(const struct catalog *then, const struct object *was,
                                            const struct catalog *now, size_t *io_at);
/* Roles of different clusters are compared by their names. */
bool restore_has_same_owner(const struct catalog *then, const struct object *was,
                            const struct catalog *now, const struct object *is, bool same_cluster);

#endif
