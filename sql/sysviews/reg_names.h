/*
 * reg_names.h - the text of regclass and its relatives, by today's catalog or an earlier one.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SYSVIEWS_REG_NAMES_H
#define MRD_SQL_SYSVIEWS_REG_NAMES_H

#include "sql/catalog/catalog.h"
#include "sql/types/env.h"

/* `c` is the catalog of one database. Returns ST_NOTFOUND if it has no such object. */
enum status reg_name(const struct catalog *c, const struct func_env *env, enum sql_type reg,
                     int64_t oid, struct arena *mem, struct bytes *out) MRD_CHECKED;

/* Prints the values of a change as at its commit, however late it is read. It begins zeroed. */
struct past_names {
    const struct func_env *session;
    const struct catalog *all;
    uint32_t database;
    struct catalog *view; /* a reference, or NULL; made when a value first needs it */
    struct func_catalog printer;
    struct func_env env;
};

/* Returns an environment that serves only to print values, until the next call. It borrows
 * `session`, and `all`, the cluster's catalog of that time. */
const struct func_env *past_names_env(struct past_names *n, const struct func_env *session,
                                      const struct catalog *all, uint32_t database);
void past_names_fini(struct past_names *n);

#endif
