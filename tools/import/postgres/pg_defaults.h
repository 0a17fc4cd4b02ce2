/*
 * pg_defaults.h - keeps the destination's default privileges from applying to a dump's objects.
 *
 * pg_dump prints an object's privileges as if none were in force, so it has no REVOKE for one that
 * the source has taken back. Thread: the connection's.
 */
#ifndef MRD_TOOLS_IMPORT_POSTGRES_PG_DEFAULTS_H
#define MRD_TOOLS_IMPORT_POSTGRES_PG_DEFAULTS_H

#include "tools/import/destination.h"

/* Runs a statement in one transaction with removing and restoring the user's default privileges. */
enum status pg_defaults_run_without(struct mrd_conn *c, const char *sql, struct err *err);

#endif
