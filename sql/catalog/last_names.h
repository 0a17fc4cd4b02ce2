/*
 * last_names.h - the names under which a transaction dropped what it had renamed.
 *
 * No version of the catalog has those names, so a search for the drop of a table or schema would
 * pass over it. A transaction notes each under a key of its own, which conflicts with nothing. Its
 * commit moves the notes into one row, whose earlier versions last as long as the catalog's.
 * Thread: the transaction's.
 */
#ifndef MRD_SQL_CATALOG_LAST_NAMES_H
#define MRD_SQL_CATALOG_LAST_NAMES_H

#include "sql/catalog/catalog.h"

struct last_name {
    uint32_t id;
    const char *schema; /* empty for a schema */
    const char *name;
};

struct last_names {
    struct last_name *items;
    size_t n;
};

/* Notes the name of `o`, which is being dropped, unless it has that name in `committed`. */
enum status last_names_note(struct txn *t, const struct catalog *own,
                            const struct catalog *committed, const struct object *o,
                            struct err *err) MRD_CHECKED;
/* Moves the transaction's notes into the row. It must exclude all other schema changes by now. */
enum status last_names_seal(struct txn *t, struct arena *mem, struct err *err) MRD_CHECKED;
/* Reads the names of the newest transaction that has noted any, as `t` sees it, into `mem`. */
enum status last_names_read(struct txn *t, struct arena *mem, struct last_names *out,
                            struct err *err) MRD_CHECKED;

#endif
