/*
 * oversized.h - marks the tables that have been given a row above the ordinary limits.
 *
 * A restore or the load of a dump may store such a row, because it includes the defaults of added
 * columns. Another default would take it past what they accept, so ADD COLUMN has to know. The mark
 * stays until the table is dropped. Thread: the transaction's.
 */
#ifndef MRD_SQL_CATALOG_OVERSIZED_H
#define MRD_SQL_CATALOG_OVERSIZED_H

#include "txn/txn.h"

enum status oversized_mark(struct txn *t, uint32_t table_id, struct err *err) MRD_CHECKED;
enum status oversized_is_marked(struct txn *t, uint32_t table_id, struct arena *mem, bool *out,
                                struct err *err) MRD_CHECKED;
/* Tells whether the transaction itself has marked the table. Others do not see that yet. */
enum status oversized_is_marking(struct txn *t, uint32_t table_id, struct arena *mem, bool *out,
                                 struct err *err) MRD_CHECKED;
enum status oversized_forget(struct txn *t, uint32_t table_id, struct err *err) MRD_CHECKED;

#endif
