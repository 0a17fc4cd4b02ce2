/*
 * called_routines.h - the functions and procedures that a serializable transaction has called.
 *
 * Its results rest on their definitions as on the rows that it has read, so it cannot commit after
 * another transaction has changed one (Q4). Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_CALLED_ROUTINES_H
#define MRD_SQL_SESSION_CALLED_ROUTINES_H

#include <stdbool.h>

struct object;
struct routine;
struct session;

/* Implements func_catalog.note_call. */
void session_note_called(void *session, const struct object *routine);
/* For the list of a plan, whose routines may be inlined or folded, and so never called. */
void session_note_planned(struct session *s, const struct routine *first);
bool session_has_called(const struct session *s, const struct object *routine);

#endif
