/*
 * func_extension.h - the extensions that there are, and their functions.
 *
 * All of their code is in the server. A built-in extension is installed in every database. The
 * others have names only where CREATE EXTENSION has installed them (sql/catalog/extension.h).
 * Constant tables; any thread.
 */
#ifndef MRD_SQL_FUNC_FUNC_EXTENSION_H
#define MRD_SQL_FUNC_FUNC_EXTENSION_H

#include "sql/func/func.h"

struct func_table;

enum { TRGM_MARK_ID = 24 }; /* stored */

struct extension {
    /* Of a built-in one: its oid, below those of users' objects, so that pg_dump leaves it out.
     * Of another: the id by which stored SQL names its type and functions; no object has it. */
    uint32_t id;
    const char *name, *version, *comment;
    const struct func_table *functions; /* NULL: it is built in */
    enum sql_type type;                 /* that it adds, or TYPE_UNKNOWN */
    /* Functions that it has in PostgreSQL but not here, each between two spaces; or NULL. */
    const char *missing;
};

static inline bool extension_is_built_in(const struct extension *e)
{
    return e->functions == NULL;
}

/* Returns NULL after the last. */
const struct extension *extension_at(size_t i);
/* These return NULL if there is none. The last two never return a built-in one. */
const struct extension *extension_named(const char *name);
const struct extension *extension_by_id(uint32_t id);
const struct extension *extension_of_function(const struct func *f);

/* Returns the next function of this name after `previous`, which is NULL at first; or NULL. */
const struct func *extension_next_function(const struct extension *e, const char *name,
                                           const struct func *previous);
/* 0A000 with a hint if the function is one of those that are missing. */
enum status extension_check_function(const struct extension *e, const char *name,
                                     struct err *err) MRD_CHECKED;

#endif
