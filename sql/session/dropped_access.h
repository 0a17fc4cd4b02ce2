/*
 * dropped_access.h - who may read a relation that is dropped while a snapshot is open.
 *
 * PostgreSQL makes the drop wait for such a transaction, and pg_dump relies on that. Here the drop
 * goes ahead, and the transaction keeps the access that its role had just before. Thread: the
 * session's.
 */
#ifndef MRD_SQL_SESSION_DROPPED_ACCESS_H
#define MRD_SQL_SESSION_DROPPED_ACCESS_H

#include "sql/catalog/last_catalog.h"

struct session;

struct dropped_access {
    tstamp since; /* the version of the roles when the transaction began; 0: still the same */
    struct last_catalogs found;
};

/* Returns the last catalog that had the relation, which is valid until the transaction ends. NULL
 * if the drop came before the transaction, or if the role would no longer be let in by that
 * catalog's privileges, or if the catalog cannot be read. */
const struct catalog *dropped_access_catalog(void *session, uint32_t relation);
void dropped_access_end_txn(struct dropped_access *d);

#endif
