/*
 * current_of.h - turns WHERE CURRENT OF into a condition on the key of the cursor's row.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_CURRENT_OF_H
#define MRD_SQL_SESSION_CURRENT_OF_H

#include "sql/session/session_int.h"

/* Plans a cursor's query again with the hidden columns that WHERE CURRENT OF needs. */
enum status prepared_add_key(struct session *s, struct prepared *q, struct err *err) MRD_CHECKED;

struct at_cursor {
    struct stmt stmt; /* the UPDATE or DELETE with `where` as its condition */
    struct expr *where;
    const struct cursor_row *row; /* for rte.current_of of its target; or NULL */
};
/* Allocates in mem. 34000, 24000, 55000 */
enum status session_at_cursor(struct session *s, const struct stmt *stmt,
                              const struct catalog *catalog, struct arena *mem,
                              struct at_cursor *out, struct err *err) MRD_CHECKED;

#endif
