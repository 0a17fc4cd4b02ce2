/*
 * overlap.h - the commits of a pipeline that are in flight while its next transactions run (T50).
 *
 * A transaction that runs meanwhile is speculative: until they have succeeded it may neither show
 * anything, nor do what a rollback cannot undo, nor commit anywhere but behind them in their log.
 * If one fails, the transaction is *doomed*: it is cancelled, and the frontend runs it again.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_OVERLAP_H
#define MRD_SQL_SESSION_OVERLAP_H

#include "sql/session/session.h"
#include "sql/session/session_objectives.h"

enum { OVERLAP_MAX = 64 /* commits of a session that are in flight at once */ };

/* A commit in flight, with what a failure needs of its batch, which is over. */
struct left_commit {
    struct txn *txn; /* NULL: none */
    uint64_t again_from;
    int tries;
    int64_t deadline_mono_ns;
};

/* For the frontend: see sql_sink.overlap. */

/* Returns the number of commits that have not been settled. */
size_t session_n_overlapping(const struct session *s);
/* Waits until all have succeeded. False: the running batch is doomed, and its output is void. */
bool session_await_overlapping(struct session *s);
/* Settles the oldest, between batches, as session_settle() does. *out_repeats: all later batches
 * have been undone, and must run again. It is set if the commit surely failed. */
enum status session_settle_oldest(struct session *s, bool *out_repeats,
                                  struct err *err) MRD_CHECKED;

/* For a proxy, whose statements leave their commits unproposed (F20). */

/* Proposes that commit as one of them. If session_leaves() still holds, it could not overlap, and
 * the earlier ones have succeeded. Returns false if it is doomed, and has been dropped. */
bool session_overlap_unproposed(struct session *s);
/* Rolls it back, if there is one. */
void session_drop_unproposed(struct session *s);

/* For the session. All of these do nothing while no commit overlaps. */

struct overlap;
struct prepared;

/* Like session_await_overlapping(), but returns an error that the client never sees. */
enum status overlap_await(struct session *s, struct err *err) MRD_CHECKED;
/* Does the same unless the statement may run speculatively. */
enum status overlap_admit(struct session *s, const struct prepared *p, struct err *err) MRD_CHECKED;
/* Dooms the batch if its statement has timed out while earlier commits are in flight, since it may
 * only have waited for those. */
void overlap_note_error(struct session *s, const struct err *err);
/* Orders s->txn, which has just begun for writing, behind the commits. */
void overlap_follow(struct session *s);
/* Proposes the commit of s->txn and takes the transaction, if the frontend wants that and it can be
 * done. Otherwise *out_has_left is false, and on ST_OK all earlier commits have succeeded. */
enum status overlap_commit(struct session *s, bool *out_has_left, struct err *err) MRD_CHECKED;
/* Returns whether the running statement's commit has become one of them. */
bool overlap_has_statement(const struct session *s);
/* Keeps that statement's part in the objectives until its commit is settled. */
void overlap_count_later(struct session *s, enum objective_coverage coverage);
void overlap_close(struct session *s);

/* session_txn.c */
bool session_may_leave_commit(const struct session *s);
struct left_commit session_take_left_commit(struct session *s);
/* Leaves the session as if the commit's last statement had failed. Returns the client's status. */
enum status session_fail_left_commit(struct session *s, const struct left_commit *c, enum status st,
                                     struct err *err) MRD_CHECKED;

#endif
