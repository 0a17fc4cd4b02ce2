/*
 * tables.h - the work on the destination's tables before and after their rows are loaded.
 *
 * Each step can be repeated, so an import can be killed at any time. Thread: the plan's.
 */
#ifndef MRD_TOOLS_IMPORT_TABLES_H
#define MRD_TOOLS_IMPORT_TABLES_H

#include "tools/import/destination.h"
#include "tools/import/plan.h"

/* Creates the tables that do not exist, and reads the column types and the stored progress. */
enum status tables_prepare(struct mrd_conn *c, struct import_plan *p, struct err *err);
/* Creates one table unless it exists. */
enum status tables_create(struct mrd_conn *c, struct import_plan *p, struct target_table *t,
                          struct err *err);
/* Reads the column types of one table. */
enum status tables_describe(struct mrd_conn *c, struct import_plan *p, struct target_table *t,
                            struct err *err);
/* Adds the missing foreign keys of one table as NOT VALID. Failures are treated as below. */
enum status tables_add_foreign_keys(struct mrd_conn *c, struct import_plan *p,
                                    struct target_table *t, size_t *io_n_failed, struct err *err);
/* Advances sequences, adds foreign keys and collects statistics. A foreign key that cannot be
 * added or validated gets a note and is counted in *out_n_failed. */
enum status tables_finish(struct mrd_conn *c, struct import_plan *p, size_t *out_n_failed,
                          struct err *err);

#endif
