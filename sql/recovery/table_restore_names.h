/*
 * table_restore_names.h - keeps the names of the staging area out of the restored indexes.
 *
 * A function that is declared immutable may still show a name, as that of its database or of a
 * regclass. Functions are told the final name of a database. Schemas and tables have theirs only in
 * the transaction that publishes them, so that one rebuilds the indexes that then differ.
 *
 * Thread: the job's.
 */
#ifndef MRD_SQL_TABLE_RESTORE_NAMES_H
#define MRD_SQL_TABLE_RESTORE_NAMES_H

#include "sql/recovery/table_restore.h"

/* Makes the session store the texts of index expressions with the final names of schemas. */
enum status restore_announce_schemas(struct restore_run *run, struct err *err) MRD_CHECKED;

/* The ids of the staged tables whose indexes call users' functions, in the run's memory. */
struct computing_tables {
    uint32_t *ids;
    size_t n;
};
/* Both run in the publishing transaction: one before the objects get their names, and one after. */
enum status restore_list_computing(struct restore_run *run, struct computing_tables *out,
                                   struct err *err) MRD_CHECKED;
enum status restore_renew_indexes(struct restore_run *run, struct computing_tables all,
                                  struct err *err) MRD_CHECKED;

#endif
