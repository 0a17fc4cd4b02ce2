/*
 * table_locking.h - strong locks on tables and their partitions (T38).
 *
 * A statement locks no table above those that it names. So a strong lock covers all partitions
 * below its table.
 *
 * Thread: the transaction's.
 */
#ifndef MRD_SQL_CATALOG_TABLE_LOCKING_H
#define MRD_SQL_CATALOG_TABLE_LOCKING_H

#include "base/array.h"
#include "sql/catalog/catalog.h"
#include "txn/tables/table_locks.h"

/* Zeroed memory is an empty one. The caller frees `items`. */
struct table_lock_list {
    ARRAY_OF(struct table_lock)
};

void table_locks_add(struct table_lock_list *l, struct table_lock lock);
/* Adds the relation and its partitions. */
void table_locks_add_tree(struct table_lock_list *l, const struct catalog *c,
                          struct table_lock lock);

/* Locks all keys with this prefix. */
enum status table_lock_prefix(struct txn *txn, struct bytes prefix, enum txn_lock lock,
                              struct err *err) MRD_CHECKED;
/* Locks all rows of a table. Unlike a table lock, this also stops jobs, nodes of an earlier
 * release, and gateways that were passed over. A shared lock admits FOR UPDATE (T39). */
enum status table_lock_rows(struct txn *txn, const struct table *t, enum txn_lock lock,
                            struct err *err) MRD_CHECKED;

#endif
