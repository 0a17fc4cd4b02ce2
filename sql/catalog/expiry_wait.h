/*
 * expiry_wait.h - what the expiry of a restored table waits for.
 *
 * A dump or a restore may create foreign keys and triggers after the rows, and those decide whether
 * a row can be deleted. So it records them in options, and no row expires until they exist. One
 * option counts the foreign keys that refer to the table. The other lists its *guards*. For the
 * table and each table that a delete cascades to, these are its DELETE triggers and the foreign
 * keys to it. A table that an action updates adds its UPDATE triggers, its constraints and unique
 * indexes, and the foreign keys to it.
 *
 * A guard is known by its kind and the name of its table, as in "key:orders". So one that is
 * created again by hand counts, and a new one of another table does not. The table's own have no
 * name, because it may be restored under another. A restore follows the renames of other tables,
 * and so does a record while the table waits. Pure functions over a snapshot.
 */
#ifndef MRD_SQL_CATALOG_EXPIRY_WAIT_H
#define MRD_SQL_CATALOG_EXPIRY_WAIT_H

#include "sql/catalog/catalog.h"

/* The records are stored as comments of constraint 0, which no table has. Every release can read
 * such an object, none shows it, and it is dropped with the table. */
#define AWAITED_REFERENCES_OBJECT "k0"
#define AWAITED_GUARDS_OBJECT     "k0guards"

/* Gives the name that a table will have where a record is applied. Zeroed, each keeps its own. */
struct guard_naming {
    const char *(*name_of)(void *arg, const struct table *t);
    void *arg;
};

struct expiry_wait {
    const char *option, *object;
    const char *hint;    /* for a value that is not valid */
    const char *missing; /* for the warning of a restore */
    bool (*is_valid)(const char *record, struct arena *mem);
    /* Returns what the table lacks of the record, in words, or NULL. */
    const char *(*lack)(const struct catalog *c, const struct table *t, const char *record,
                        struct arena *mem);
    /* Returns a record of this one and of what the table has, or NULL if that is empty. */
    const char *(*widen)(const struct catalog *c, const struct table *t, const char *record,
                         struct guard_naming naming, struct arena *mem);
};

enum { WAIT_FOR_REFERENCES, WAIT_FOR_GUARDS, EXPIRY_WAITS };
extern const struct expiry_wait expiry_waits[EXPIRY_WAITS];

/* Returns the table's record, which may have been satisfied, or "". */
const char *expiry_recorded(const struct expiry_wait *w, const struct catalog *c,
                            const struct table *t);
/* Returns what the table waits for, as in "lacks key:orders", or NULL. */
const char *expiry_lack(const struct expiry_wait *w, const struct catalog *c, const struct table *t,
                        struct arena *mem);
/* Returns the record that a restored copy of the table must have, or NULL. */
const char *expiry_expected(const struct expiry_wait *w, const struct catalog *c,
                            const struct table *t, struct guard_naming naming, struct arena *mem);
/* Returns the guards that `t` is to wait for once `renamed`, a table of `before`, has the name that
 * it has in `after`. */
const char *expiry_guards_after_rename(const struct catalog *before, const struct catalog *after,
                                       const struct table *t, const struct object *renamed,
                                       struct arena *mem);

#endif
