/*
 * func_effects.h - refuses the built-in functions whose effects a rollback would not undo.
 *
 * EXPLAIN of a schema change evaluates users' expressions, also in guest sessions that have their
 * own environments. All of those run on the statement's thread, so the state is that thread's.
 */
#ifndef MRD_SQL_FUNC_FUNC_EFFECTS_H
#define MRD_SQL_FUNC_FUNC_EFFECTS_H

#include <stdbool.h>

#include "base/status.h"

/* Whoever sets it restores its previous value. */
extern _Thread_local bool thread_forbids_effects;

/* Returns 25006 while effects are forbidden. `what` completes "cannot ... in EXPLAIN". */
enum status func_effects_check(const char *what, struct err *err) MRD_CHECKED;

#endif
