/*
 * pg_schema.h - keeps the destination's schema equal to that of a PostgreSQL source.
 *
 * The log has no schema changes. So the catalog's fingerprint is polled, and when it changes, a new
 * dump is compared with the entries that are applied. Added ones are run, and any that is gone
 * stops the source. Thread: the shard's.
 */
#ifndef MRD_TOOLS_IMPORT_POSTGRES_PG_SCHEMA_H
#define MRD_TOOLS_IMPORT_POSTGRES_PG_SCHEMA_H

#include "tools/import/follow/shard.h"
#include "tools/import/postgres/pg_client.h"

/* The adapter's copy(). */
enum status pg_schema_copy(struct shard *s, struct err *err);
/* Refuses a superuser if an ordinary role owns an object of the source, or controls one of its
 * schemas in the destination. Creates those schemas. */
enum status pg_schema_check_trust(struct pg_client *source, struct mrd_conn *c,
                                  const struct import_options *o, struct err *err);
/* Compares the source's catalog, in its snapshot if one is open, with that of the last copy. */
enum status pg_schema_has_changed(struct shard *s, bool *out, struct err *err);
/* Prints the statements that --skip has passed over, and clears *io_complete if there are any. */
enum status pg_schema_report_skipped(struct shard *s, bool *io_complete, struct err *err);

#endif
