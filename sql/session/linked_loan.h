/*
 * linked_loan.h - a statement that waits for a row does not hold the tables that only its foreign
 * keys lead to (T43).
 *
 * It locks them before it runs, while PostgreSQL locks them when it checks the keys. So a
 * transaction that has the row and wants such a table would deadlock here, and not there.
 *
 * The statement starts again if such a table has changed during the wait, or its own has got a
 * column.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_LINKED_LOAN_H
#define MRD_SQL_SESSION_LINKED_LOAN_H

#include "sql/session/used_tables.h"
#include "txn/tables/table_locks.h"

struct routine_frame;

/* Only `before` is the caller's: what the transaction had used before the statement, or zero. */
struct linked_loan {
    struct table_loan loan; /* first */
    struct used_mark before, kept, all;
    struct session *s; /* NULL: there is no loan */
    const struct prepared *p;
    const struct routine_frame *frame;
    struct table_loan *outer;
    tstamp catalog_from;
    bool keeps_all; /* nothing was released for this wait */
};

/* Call after session_use_tables(), if p locks tables. If it has to start again after a wait, the
 * run fails as with session_use_partition(). */
void linked_loan_begin(struct linked_loan *l, struct session *s, const struct prepared *p);
/* The run is over. */
void linked_loan_end(struct linked_loan *l);

#endif
