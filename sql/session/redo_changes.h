/*
 * redo_changes.h - starts a block again that has only altered tables online (Q4).
 *
 * Such a block has the definitions locked, but asks for table locks only when it goes on to read.
 * A writer that wants to lock or alter the table in between deadlocks with it, which PostgreSQL
 * avoids by making the ALTER TABLE wait. The client has seen nothing but command tags, so the block
 * can give way and make its changes once more. If they fail then, the running statement reports
 * the error that PostgreSQL's ALTER TABLE would have had after its wait.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_REDO_CHANGES_H
#define MRD_SQL_SESSION_REDO_CHANGES_H

#include "sql/session/session_int.h"

/* As session_may_begin_again(), but the block may have set savepoints, as drivers do.
 * session_begin_again() sets them again. */
static inline bool redo_is_first(const struct session *s)
{
    return s->state == SESSION_IN_TXN && !s->touched && !s->named;
}

/* These two enclose each statement without a plan. The second takes what the first has returned,
 * and `st` is the statement's outcome. */
struct redo_mark {
    struct buf changes;
    bool is_complete; /* they are all that the block has done */
};
struct redo_mark redo_begin_utility(struct session *s);
void redo_end_utility(struct session *s, struct redo_mark mark, const struct stmt *stmt,
                      enum status st);

/* Takes the locks that p needs on altered tables. Sets *io_stale if p must be planned again, which
 * may be for a new transaction. */
enum status redo_lock_altered(struct session *s, const struct prepared *p, bool *io_stale,
                              struct err *err) MRD_CHECKED;

#endif
