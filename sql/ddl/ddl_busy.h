/*
 * ddl_busy.h - a change that cannot run beside the job of another one waits for that job.
 *
 * Deadlock detection does not see this wait. So the change first gives up its transaction, which is
 * possible only if that has done nothing else.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_DDL_DDL_BUSY_H
#define MRD_SQL_DDL_DDL_BUSY_H

#include "sql/ddl/ddl.h"

struct change;

/* Records that the change is being refused because of a job on this table. */
void ddl_note_busy(const struct ddl_env *env, uint32_t table);
bool ddl_is_busy(const struct ddl_env *env);
/* For IF NOT EXISTS: refuses in this way if the name, in the change's schema, is that of an index
 * which a job may yet fail to build (ddl_build.c). */
enum status ddl_check_index_built(const struct change *c, const char *name,
                                  struct err *err) MRD_CHECKED;
/* Call without any locks after such a refusal, which is in *err. ST_OK: the change should run
 * again. The refusal stands if the job is paused. `attempt` counts from 0. */
enum status ddl_await_job(const struct ddl_env *env, int attempt, struct err *err) MRD_CHECKED;

#endif
