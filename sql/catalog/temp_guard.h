/*
 * temp_guard.h - a search path for changes of permanent objects, which cannot use temporary ones.
 *
 * Such a change looks names up in a catalog without the session's temporary relations. With a
 * guarded path, a name that means one of them is not found, even if a permanent object has it too.
 * The guard remembers the name, so that the change can be refused.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_CATALOG_TEMP_GUARD_H
#define MRD_SQL_CATALOG_TEMP_GUARD_H

#include "sql/catalog/names.h"

struct temp_guard {
    struct search_path path; /* the guarded one */
    const struct search_path *original;
    const struct catalog *catalog; /* with the temporary objects; borrowed */
    const char *name;              /* the temporary relation that was named, or NULL */
    bool has_hidden;               /* a lookup of that name would have found something */
};

enum guarded_lookup { GUARDED_RELATION, GUARDED_TYPE, GUARDED_INDEX };

void temp_guard_init(struct temp_guard *g, const struct search_path *path,
                     const struct catalog *with_temp);
/* Returns the original of a guarded path, and any other path itself. */
const struct search_path *temp_guard_lift(const struct search_path *path);
/* Returns whether the path is guarded and the name means a temporary relation. */
bool temp_guard_covers(const struct search_path *path, const struct qual_name *name);
/* For names.c: returns whether the result of a lookup must be withheld, and remembers that. */
bool temp_guard_hides(const struct search_path *path, const struct qual_name *name,
                      enum guarded_lookup lookup, bool is_found);
/* Remembers a regclass value that is about to be stored, if its relation is temporary. Such a
 * literal is resolved by the session, and not through the path. */
void temp_guard_note_oid(const struct search_path *path, int64_t oid);
/* Returns the change's result `st`, or 0A000 if the change needed a temporary relation. */
enum status temp_guard_check(const struct temp_guard *g, enum status st,
                             struct err *err) MRD_CHECKED;

#endif
