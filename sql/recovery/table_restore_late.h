/*
 * table_restore_late.h - what names an index that the staging area lacks.
 *
 * An index of a table in use comes back in the transaction that publishes the restored objects, and
 * so does one whose function needs the final name of a schema or table. That transaction therefore
 * also creates the views, materialized views, functions and domains that name such an index,
 * directly or not. These are the late objects. Defaults, checks, triggers and policies wait in the
 * same way. In the copy of a schema, only views are late objects.
 *
 * Thread: the job's.
 */
#ifndef MRD_SQL_TABLE_RESTORE_LATE_H
#define MRD_SQL_TABLE_RESTORE_LATE_H

#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/table_restore.h"

/* Sets the run's `omitted`, `is_late` and `postpones_parts` from its `late_indexes`, and adds the
 * dependent indexes that are missing `today` to its `omitted_indexes`. */
void restore_choose_late(struct restore_run *run, const struct catalog *today);
/* A generated column cannot be added after its rows, so one that would have to wait keeps only its
 * values, with a warning. That replaces `run->named`, and sets *io_has_changed. */
enum status restore_mend_generated(struct restore_run *run, const struct catalog *today,
                                   bool *io_has_changed, struct err *err) MRD_CHECKED;
/* Is index `at` of the source's table tried again under the final names if the staging area cannot
 * build it? Its functions may name a restored schema or relation. */
bool restore_retries_index(const struct restore_run *run, uint32_t table, size_t at);
/* Do references of `o`, an object of `run->named`, lead to an omitted index or a late object? */
bool restore_lacks_need(const struct restore_run *run, const struct object *o, struct refs some);

/* Below, `then` is a catalog of the source with the names that the restored objects have now. */

/* Returns a flag for each of its objects: it is late, and the staging area has not had it. */
bool *restore_late_objects(struct restore_run *run, const struct catalog *then);
/* Do the references lead to an object that has such a flag? */
bool restore_needs_late(const struct catalog *then, const struct object *o, struct refs some,
                        const bool *is_late);
/* Creates a late object with its rows, but no index. After ST_REJECT the caller undoes it. */
enum status restore_create_late(struct restore_run *run, struct catalog *then,
                                const struct object *o, struct err *err) MRD_CHECKED;
/* Lists the parts of restored objects that may have had to wait. */
struct dependents restore_late_parts(struct restore_run *run, const struct catalog *then,
                                     const bool *is_late);
/* Finds the object of such a part in `now`, and returns whether that lacks the part. */
bool restore_lacks_part(const struct catalog *then, const struct catalog *now, struct dependent *io,
                        struct arena *mem);

/* Warns, and returns the statement for a policy that admits no rows. It takes the place of one that
 * cannot be restored, because leaving out a restrictive one would show more rows. */
const char *restore_closed_policy(struct restore_run *run, const struct catalog *then,
                                  const struct object *policy, const char *why);
/* Runs that if the policy of `d` is still missing. */
enum status restore_close_missing_policy(struct restore_run *run, const struct catalog *then,
                                         struct dependent d, struct err *err) MRD_CHECKED;
/* table_restore_publish.c: creates the late views of a schema's copy, in the staging area. */
enum status restore_add_late_views(struct restore_run *run, struct err *err) MRD_CHECKED;
/* A copy or a database gets no more parts when it is published, so this reports what it lacks. */
enum status restore_give_up_parts(struct restore_run *run, struct err *err) MRD_CHECKED;

#endif
