/*
 * skip.h - the objects that RESTORE ... WITH (skip) leaves out.
 *
 * Thread: any; pure functions over a snapshot.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_SKIP_H
#define MRD_SQL_RECOVERY_RESTORE_SKIP_H

#include "sql/recovery/restore/check.h"

/* Sets io->skipped to the tables, views and functions in the list `names`, their sequences, and
 * the views and functions that depend on them. Warns of those dependents and of foreign keys.
 * 2BP01 if any other object needs one of them. The result lives in c->then->mem. */
enum status restore_choose_skipped(const struct restore_check *c, const char *names,
                                   struct restore_spec *io, struct err *err) MRD_CHECKED;

#endif
