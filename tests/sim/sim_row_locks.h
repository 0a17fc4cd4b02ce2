/*
 * sim_row_locks.h - steps of a transaction that may keep fewer locks than they take
 * (T35 to T37, T39). What a step notes as seen must be locked, or the history shows it.
 */
#ifndef MRD_TESTS_SIM_SIM_ROW_LOCKS_H
#define MRD_TESTS_SIM_SIM_ROW_LOCKS_H

#include "sim_session.h"

/* Locks the rows that the snapshot shows, or some of them. Of the others nothing is known. */
enum status row_locks_take(struct session *s, struct txn *t, struct err *err) MRD_CHECKED;
/* Waits for some keys, guards them, or locks them under a savepoint and rolls back.
 * The transaction passes txn_can_await(). */
enum status row_locks_step(struct session *s, struct txn *t, struct err *err) MRD_CHECKED;
/* Takes the lock that the writer of a reference to this key needs (T30). */
enum status row_locks_refer(struct session *s, struct txn *t, uint32_t parent,
                            struct err *err) MRD_CHECKED;

#endif
