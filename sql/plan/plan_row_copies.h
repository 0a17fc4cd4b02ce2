/*
 * plan_row_copies.h - whether a scan can take its rows from the entries of its index
 * (catalog/row_copy.h). A pure function.
 */
#ifndef MRD_SQL_PLAN_PLAN_ROW_COPIES_H
#define MRD_SQL_PLAN_PLAN_ROW_COPIES_H

#include "sql/bind/bind.h"
#include "sql/catalog/row_copy.h"

/* A copy has neither the key nor the timestamp of its row, and reading it does not lock the row. */
static inline bool plan_reads_row_copies(const struct rte *r, const struct index *ix)
{
    return index_copies_rows(r->table, ix) && r->lock == TXN_LOCK_NONE && !r->marks_rows &&
           !r->want[table_row_id(r->table)];
}

#endif
