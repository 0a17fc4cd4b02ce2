/*
 * guard.h - triggers that keep the application from writing rows whose source is not cut over.
 *
 * A writer locks its source's row in a table of open sources, so closing a source waits for the
 * transactions that have written to it. The import's own sessions fire no triggers.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_GUARD_H
#define MRD_TOOLS_IMPORT_FOLLOW_GUARD_H

#include "tools/import/destination.h"
#include "tools/import/plan.h"

#define GUARD_OPEN_SOURCES "meridian_import_open"

struct shard;

/* Returns the SQL expression for the source of a row. */
const char *guard_source_of_row(const struct import_options *o, struct arena *mem);
/* Creates what the triggers need. */
enum status guard_create(struct mrd_conn *c, struct import_plan *p, struct err *err);
/* Guards a table and turns its changes on, unless that is done. The table must be empty then. */
enum status guard_table(struct mrd_conn *c, struct import_plan *p, const struct target_table *t,
                        struct err *err);
/* Let the application write the source's rows, or stop it, and set the state to match (I8). The
 * caller commits. */
enum status guard_open(struct shard *s, struct err *err);
enum status guard_close(struct shard *s, struct err *err);
enum status guard_drop(struct mrd_conn *c, const char *sql_schema, struct err *err);

#endif
