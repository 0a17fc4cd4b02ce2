/*
 * role_cycles.h - checks at a commit that no role becomes a member of itself.
 *
 * A grant does not lock the groups above its role, because whoever manages any group could then
 * hold it up. So two open grants may each add a part of a cycle. Thread: any.
 */
#ifndef MRD_SQL_CATALOG_ROLE_CYCLES_H
#define MRD_SQL_CATALOG_ROLE_CYCLES_H

#include "sql/catalog/change.h"

/* Returns ST_REJECT 0LP01 if the writes to `last`, the newest catalog of all databases, would close
 * a cycle of memberships. */
enum status role_cycles_check(struct catalog *last, const struct catalog_writes *w,
                              struct arena *mem, struct err *err) MRD_CHECKED;

#endif
