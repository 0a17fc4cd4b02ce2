/*
 * expiry_wait.h - what the expiry of a restored table waits for.
 *
 * A dump or a restore may create foreign keys and triggers after the rows, and those decide whether
 * a row can be deleted. So it records their number in an option, and no row expires until as many
 * exist. One option counts the foreign keys that refer to the table. The other counts its *guards*:
 * its DELETE triggers and, for each table that a delete cascades to, that one's DELETE triggers and
 * the foreign keys to it. Pure functions over a snapshot.
 */
#ifndef MRD_SQL_CATALOG_EXPIRY_WAIT_H
#define MRD_SQL_CATALOG_EXPIRY_WAIT_H

#include "sql/catalog/catalog.h"

/* The numbers are stored as comments of constraint 0, which no table has. Every release can read
 * such an object, none shows it, and it is dropped with the table. */
#define AWAITED_REFERENCES_OBJECT "k0"
#define AWAITED_GUARDS_OBJECT     "k0guards"

struct expiry_wait {
    const char *option, *object;
    const char *counted; /* for messages */
    const char *missing; /* likewise, after a restore */
    size_t (*count)(const struct catalog *c, const struct table *t);
};

enum { WAIT_FOR_REFERENCES, WAIT_FOR_GUARDS, EXPIRY_WAITS };
extern const struct expiry_wait expiry_waits[EXPIRY_WAITS];

/* Returns the recorded number, which may have been reached, or 0. */
size_t expiry_recorded(const struct expiry_wait *w, const struct catalog *c, const struct table *t);
/* Returns the recorded number if some are missing, and otherwise 0. */
size_t expiry_awaited(const struct expiry_wait *w, const struct catalog *c, const struct table *t);
/* Returns the number that a restored copy of the table must wait for. */
size_t expiry_expected(const struct expiry_wait *w, const struct catalog *c, const struct table *t);

#endif
