/*
 * bind_system_view.h - system views that a query defines, and xmin of the catalog's rows.
 * Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_BIND_SYSTEM_VIEW_H
#define MRD_SQL_BIND_BIND_SYSTEM_VIEW_H

#include "sql/bind/bind_int.h"

/* Binds a view without a `fill` function as a subquery, which is none of the block's yet. */
enum status bind_derived_view(struct binder *b, struct block *k, const struct virtual_table *v,
                              struct rte **out, struct err *err) MRD_CHECKED;

/* Returns xmin of c's relation, or NULL unless that is a system view. All rows have the same one,
 * which every schema change replaces. So a tool that looks for changed objects misses none. */
struct bx *bind_catalog_xmin(struct binder *b, const struct scope_column *c, unsigned level,
                             int pos);

#endif
