/*
 * journal.h - the progress of imports, stored in three tables of the destination's schema.
 *
 * A batch's record commits together with its rows (invariant I1). Later releases must be able to
 * resume from these tables. Thread: any, with its own connection.
 */
#ifndef MRD_TOOLS_IMPORT_JOURNAL_H
#define MRD_TOOLS_IMPORT_JOURNAL_H

#include "tools/import/batch.h"
#include "tools/import/destination.h"

#define JOURNAL_REJECTS "meridian_import_rejects"

enum status journal_create(struct mrd_conn *c, const struct import_plan *p, struct err *err);
/* Records the table's streams, after checking that they continue what is stored. Progress of an
 * empty table is discarded. Runs in the caller's transaction. */
enum status journal_register(struct mrd_conn *c, const struct import_plan *p,
                             const struct target_table *t, struct err *err);
/* Sets n_loaded, n_rejected and checksum. */
enum status journal_read_totals(struct mrd_conn *c, const struct import_plan *p,
                                struct target_table *t, struct err *err);

/* Returns ST_OK if the batch is recorded, and ST_NOTFOUND if it is not. Fails if another one with
 * its number is. */
enum status journal_find_batch(struct mrd_conn *c, const struct import_plan *p,
                               const struct batch *b, struct err *err);
/* Records the batch and its rejected rows. Runs in the caller's transaction. */
enum status journal_add_batch(struct mrd_conn *c, const struct import_plan *p, struct batch *b,
                              struct err *err);
/* Fails if more batches are recorded than the stream had in the last pass. */
enum status journal_check_end(struct mrd_conn *c, const struct import_plan *p,
                              const struct stream *s, struct err *err);
/* Raises the error for a stream that differs from what was imported, from this row on. */
enum status journal_source_changed(const struct stream *s, int64_t row, struct err *err);

/* Returns source, source_table, source_row, source_line and reason of the first rejected rows. */
enum status journal_query_rejects(struct mrd_conn *c, const struct import_plan *p,
                                  const struct target_table *t, int limit,
                                  struct mrd_rows **out_rows, struct err *err);

#endif
