/*
 * stream_privileges.h - who may read the changes of a table.
 */
#ifndef MRD_SQL_CHANGES_STREAM_STREAM_PRIVILEGES_H
#define MRD_SQL_CHANGES_STREAM_STREAM_PRIVILEGES_H

#include "sql/catalog/last_catalog.h"
#include "sql/catalog/role_chain.h"
#include "sql/changes/stream/stream.h"

/* 42501 unless the session still has its roles in `now`, and the reading role still exists. That
 * differs from the chain's current role inside a SECURITY DEFINER function. */
enum status stream_check_role(const struct catalog *now, struct role_chain chain, uint32_t role,
                              struct err *err) MRD_CHECKED;

/* 42501 unless the role has SELECT on the table and USAGE on its schema in `now`, and no policy
 * applies to it. A dropped table has its privileges of `then`, or needs none if that is NULL. */
enum status stream_check_table(const struct catalog *now, uint32_t role, uint32_t table,
                               const struct catalog *then, struct err *err) MRD_CHECKED;

/* Returns the last catalog that had a dropped table, or NULL if none had it. *io_found
 * caches the catalogs, and the result is valid until the next call with it. */
enum status stream_last_catalog(struct last_catalog_search search, struct last_catalogs *io_found,
                                const struct catalog **out, struct err *err) MRD_CHECKED;

/* The rule of historical reads: if the table has lost a column, was rewritten or has left a closed
 * schema since the event, 42501 unless the role owns it now or could read it then. *io_past caches
 * the database's catalog of that time; it starts as NULL, and the caller releases it. */
enum status stream_check_history(const struct catalog *now, uint32_t database, uint32_t role,
                                 const struct stream_event *e, struct catalog **io_past,
                                 struct err *err) MRD_CHECKED;

#endif
