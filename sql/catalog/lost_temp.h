/*
 * lost_temp.h - temporary objects that have lost something which they need.
 *
 * A session that drops a table or a type, or changes the fields of a type, cannot see other
 * sessions' temporary objects. Their snapshots leave those out, but remember them, so that their
 * names do not silently come to mean permanent relations. Thread: the session's.
 */
#ifndef MRD_SQL_CATALOG_LOST_TEMP_H
#define MRD_SQL_CATALOG_LOST_TEMP_H

#include "sql/catalog/catalog.h"

struct lost_temp {
    uint32_t id;
    const char *name;
    const struct lost_temp *next;
};

/* The fields that the row types of a session's temporary columns had when they got their values.
 * A rollback does not change it. */
struct temp_fields *temp_fields_new(void);
void temp_fields_free(struct temp_fields *all); /* NULL is fine */

struct temp_check {
    struct temp_fields *known; /* NULL: changed types are not looked for */
    bool is_clean;             /* no rollback can bring other rows back */
};
/* catalog.c: as catalog_with_temp(), but also leaves out the tables with outdated values. */
enum status catalog_with_checked_temp(struct catalog *base, const struct txn_local *local,
                                      struct temp_check check, tstamp from, struct catalog **out,
                                      struct err *err) MRD_CHECKED;

/* The objects of a snapshot that is being made, by id. The temporary ones begin at `first`. */
struct temp_overlay {
    struct object *objects;
    size_t first, n;
    struct arena *mem;
    const struct txn_local *rows;
    struct temp_check check;
};
/* Takes the lost objects out of the overlay, and returns the relations among them. */
const struct lost_temp *lost_temp_remove(struct temp_overlay *g);

/* catalog.c: what that has returned for the snapshot. */
const struct lost_temp *catalog_lost_temp(const struct catalog *c);
/* Returns NULL if no temporary relation of this name has been lost. */
const struct lost_temp *lost_temp_named(const struct catalog *c, const char *name);
/* Adds the reason to the error that a relation does not exist, if it has been lost. */
enum status lost_temp_explain(const struct catalog *c, const char *name, enum status st,
                              struct err *err);

#endif
