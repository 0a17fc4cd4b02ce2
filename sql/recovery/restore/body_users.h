/*
 * body_users.h - the indexes, generated columns and partition keys that need an object only
 * because a function's quoted body names it.
 *
 * Such a body has no references, but DROP ... CASCADE follows it. Thread: any.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_BODY_USERS_H
#define MRD_SQL_RECOVERY_RESTORE_BODY_USERS_H

#include "sql/bind/refs.h"
#include "sql/catalog/uses.h"

/* Adds the objects that this part of a table needs through its functions, and those functions. */
void body_needs_of_part(const struct catalog *c, const struct table *t, enum ref_part part,
                        size_t at, struct uses *io);
/* Returns a list like that of refs_to() for each object of the catalog, by position, in mem. */
const struct ref_link *const *body_users(const struct catalog *c, struct arena *mem);

#endif
