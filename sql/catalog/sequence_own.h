/*
 * sequence_own.h - sequences whose rows a session reads and writes in its own transaction.
 *
 * These are temporary sequences, and those that the open transaction has created or locked (ALTER
 * SEQUENCE, TRUNCATE ... RESTART IDENTITY). A rollback undoes the writes to their rows but must not
 * undo nextval() or setval(), so the session also remembers the latest state. As in PostgreSQL,
 * what was taken after an ALTER SEQUENCE is forgotten when that statement is rolled back. The lock
 * stays, though, so what is taken after that goes to the sequence's reserve (sequence_reserve.h).
 * A row that could not be marked for one is written again if the transaction rolls back.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SEQUENCE_OWN_H
#define MRD_SQL_SEQUENCE_OWN_H

#include "sql/catalog/sequence.h"

/* Zeroed memory with a space is an empty set. */
struct own_sequences {
    struct txn_space *space; /* borrowed */
    bool has_savepoint;      /* the transaction has set one */
    struct own_lock *locks;  /* the rows that the transaction has locked */
    size_t n_locks, cap_locks;
    struct own_state *states;
    size_t n_states, cap_states;
};
void own_sequences_fini(struct own_sequences *own);

/* For a change of the sequence: locks its row and returns the current state. The lock outlives
 * ROLLBACK TO. ST_NOTFOUND: the sequence does not exist. */
enum status own_sequences_lock(struct own_sequences *own, struct txn *t, uint32_t id,
                               const struct txn_patience *how, struct sequence_state *out,
                               struct err *err) MRD_CHECKED;
bool own_sequences_has_lock(const struct own_sequences *own, uint32_t id);

/* Returns the current state. ST_NOTFOUND: the sequence does not exist. */
enum status own_sequences_get(struct own_sequences *own, struct txn *t, uint32_t id,
                              struct sequence_state *out, struct err *err) MRD_CHECKED;
/* nextval() and setval(), with the errors of sequence_next() and sequence_set(). */
enum status own_sequences_next(struct own_sequences *own, struct txn *t, const struct object *seq,
                               const struct txn_patience *how, int64_t *out,
                               struct err *err) MRD_CHECKED;
enum status own_sequences_set(struct own_sequences *own, struct txn *t, const struct object *seq,
                              int64_t value, bool called, const struct txn_patience *how,
                              struct err *err) MRD_CHECKED;

/* After ROLLBACK TO: writes the remembered states again. */
enum status own_sequences_restore(struct own_sequences *own, struct txn *t,
                                  struct err *err) MRD_CHECKED;
/* Forgets all but temporary sequences once the transaction has ended, either way. Before that it
 * writes what was taken from a sequence whose change was rolled back, which blocks. */
struct sequence_blocks;
void own_sequences_end_txn(struct own_sequences *own, struct sequence_blocks *blocks);

#endif
