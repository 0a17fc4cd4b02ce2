/*
 * pg_loading.h - the checks and indexes that would stop the load of a stock pg_dump.
 *
 * A dump creates checks before the rows and indexes after them. Where that cannot work, the catalog
 * views show a dump another form. Pure functions; no code of a user's runs.
 */
#ifndef MRD_SQL_SYSVIEWS_PG_LOADING_H
#define MRD_SQL_SYSVIEWS_PG_LOADING_H

#include "sql/catalog/catalog.h"
#include "sql/catalog/uses.h"
#include "sql/types/env.h"

/* What a dump spends on analyzing one definition. A few short definitions can
 * expand to fill any memory, and the dump would wait for each. */
enum { PG_DUMP_BINDING_BYTES = 16 << 20 };

/* When a load tests rows against a valid check. The last two are shown as not validated, so that
 * pg_dump adds them after the rows. */
enum pg_check_time {
    CHECK_AS_USUAL,
    CHECK_AFTER_ROWS, /* its functions read tables, or need a search path */
    /* It is dumped as NOT VALID. It is such a check of a domain, or exceeds the limits of a
     * statement, as after the views that it reads were replaced. */
    CHECK_NEVER
};
/* For constraint `at` of the table or domain. CHECK_AS_USUAL unless the session is a dump. */
enum pg_check_time pg_dump_check_time(const struct catalog *c, const struct func_env *env,
                                      const struct object *o, size_t at);

/* Returns whether the session is a dump, and index `at` runs statements that may change a sequence.
 * A writer can run those and an index build cannot, so the index must precede the rows. It goes by
 * the words of the functions' bodies. */
bool pg_dump_cannot_backfill(const struct catalog *c, const struct func_env *env,
                             const struct table *t, size_t at);

/* Returns whether index `at` uses another object that needs the table, at any depth. */
bool pg_index_leads_back(const struct catalog *c, const struct table *t, size_t at);

/* If a dump creates the index before the rows, returns the objects that it uses and that need its
 * table first. A label then creates it (pg_labels.h). The caller frees the result. */
struct uses pg_index_awaits(const struct catalog *c, const struct func_env *env,
                            const struct table *t, const struct index *ix);

/* Returns what the bodies of functions need when a dump creates the table: those in its generated
 * columns, partition key and early indexes. What needs the table is left out. The caller frees the
 * result. */
struct uses pg_table_body_needs(const struct catalog *c, const struct func_env *env,
                                const struct table *t);

/* Returns whether the query of `o` must be created before the rows, and so before the keys, because
 * a table needs `o` at any depth. Otherwise pg_dump moves `o` and its users after the keys. */
bool pg_dump_cannot_postpone(const struct catalog *c, const struct object *o);

#endif
