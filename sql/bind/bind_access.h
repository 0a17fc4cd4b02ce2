/*
 * bind_access.h - questions about the objects that a bound statement uses. Thread: any.
 */
#ifndef MRD_SQL_BIND_ACCESS_H
#define MRD_SQL_BIND_ACCESS_H

struct bind_access;
struct object;

/* Returns one of the statement's tables that is neither built in nor temporary, or NULL. */
const struct object *bind_find_user_table(const struct bind_access *accesses);

#endif
