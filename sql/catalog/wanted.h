/*
 * wanted.h - the placement policies that are in force, by keys: for whoever moves replicas (placement/core/wanted.h).
 *
 * Ranges are as few as can be: what goes with the database between two tables that do not is one. With a policy of its own the database has all keys that are
 * no table's, from the first to the last: the catalog, sequences and statistics, and what dropped tables have left; but dropped keys that had a residency
 * keep the policy that they had until their rows are gone (sql/catalog/left.h). Any thread.
 */
#ifndef MRD_SQL_WANTED_H
#define MRD_SQL_WANTED_H

#include "placement/core/wanted.h"
#include "sql/catalog/placement.h"

/* Looks at the catalog that holds then; that may take as long as WANTED_PATIENCE_S where there is no majority. The cache is borrowed. */
enum { WANTED_PATIENCE_S = 5 };
struct wanted_source catalog_wanted(struct catalog_cache *cache);

/* The same of one catalog, and a transaction that reads at its time or later. */
enum status catalog_ranges(const struct catalog *c, struct txn *t, struct arena *mem,
                           struct wanted_range **out, size_t *out_n, struct err *err) MRD_CHECKED;
/* Only the ranges of the catalog's own objects, without those of dropped or uncommitted rows. */
enum status catalog_policy_ranges(const struct catalog *c, struct arena *mem,
                                  struct wanted_range **out, size_t *out_n,
                                  struct err *err) MRD_CHECKED;
/* Counts the keys at which those ranges begin or end, where tablets are or will be split. */
enum status catalog_count_borders(const struct catalog *all, size_t *out,
                                  struct err *err) MRD_CHECKED;
/* The transaction drops an index, or (0) the table: keys that have a residency in `c`, where they are not dropped yet, keep their policy. */
enum status catalog_keep_residency(struct txn *txn, const struct catalog *c, uint32_t table_id,
                                   uint32_t index_id, struct arena *mem,
                                   struct err *err) MRD_CHECKED;
/* Call before rows are written under an index id that the transaction may have made itself: if it
 * rolls back, they keep the residency that they have in c (new_ids_set_residency). */
enum status catalog_note_residency(struct txn *txn, const struct catalog *c, const struct table *t,
                                   uint32_t index_id, struct arena *mem,
                                   struct err *err) MRD_CHECKED;
/* Those that have a residency, of the keys which the table's indexes have now, or will have next. */
enum status catalog_resident_keys(const struct catalog *c, const struct table *t, struct arena *mem,
                                  struct wanted_range **out, size_t *out_n,
                                  struct err *err) MRD_CHECKED;
/* The keys that a policy of that place is for, or would be; the ranges have neither policy nor object. */
enum status catalog_keys_of(const struct catalog *c, const struct place *p, struct arena *mem,
                            struct wanted_range **out, size_t *out_n, struct err *err) MRD_CHECKED;
/* Rows of the table have residencies that exclude each other: there is no place where the keys of its next index could wait for all of them. */
bool catalog_residencies_clash(const struct catalog *c, const struct table *t);

#endif
