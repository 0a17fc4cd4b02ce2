/*
 * virtual_imports.h - meridian.imports and its gauges: the progress of `meridian import --follow`.
 *
 * The command keeps its progress in an ordinary table of each move, which any role could imitate.
 * So only stored values are read, no expression runs, and the amount is bounded. Thread: any.
 */
#ifndef MRD_SQL_SYSVIEWS_VIRTUAL_IMPORTS_H
#define MRD_SQL_SYSVIEWS_VIRTUAL_IMPORTS_H

#include "sql/bind/bind.h"

struct metrics;

extern const struct virtual_table virtual_imports_view;

void imports_register_gauges(struct metrics *m);
/* Sets the gauges from the moves of all databases. An unreadable one counts as stopped. */
void imports_update_gauges(struct txn_space *space, const struct catalog *all,
                           const struct txn_patience *how, struct metrics *m);

#endif
