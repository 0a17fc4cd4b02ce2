/*
 * exec_current_of.h - finds the row of WHERE CURRENT OF at the weak isolation levels.
 *
 * A cursor that locks nothing knows its row by the key that it had in the cursor's snapshot. Other
 * transactions may have moved or deleted the row since (T35), and then this one (exec_moved.h).
 * No other order is possible, because a row stays locked once it is written.
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_CURRENT_OF_H
#define MRD_SQL_EXEC_CURRENT_OF_H

#include "sql/exec/exec.h"

struct cursor_row {
    struct bytes key;
    tstamp snapshot;
    uint64_t view;  /* the own writes that the cursor sees */
    size_t n_moved; /* moved_rows.n when that view was opened */
};

/* Takes the place of the scan of a relation with `current_of`, and locks the row. */
struct node;
enum status current_of_next(struct node *n, struct err *err) MRD_CHECKED;

#endif
