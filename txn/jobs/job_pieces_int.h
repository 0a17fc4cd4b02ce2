/*
 * job_pieces_int.h - what the two sides of a spread job share.
 *
 * The job's task sends each node an *assignment*: all the pieces that the node should run now. The
 * node starts those that it has room for, stops those that are no longer listed, and replies with
 * their state when one has ended or a second has passed. The next assignment follows at once. So
 * any message may be lost or repeated, and pieces that are no longer polled stop by themselves.
 *
 *   assignment  format, owner's node and run, job id, job row, final `at`; then for each piece:
 *               id, span, `at`, n_done
 *   reply       for each piece that was started: id, whether it is over, job row, status
 */
#ifndef MRD_TXN_JOBS_JOB_PIECES_INT_H
#define MRD_TXN_JOBS_JOB_PIECES_INT_H

#include "txn/jobs/job_rpc.h"
#include "txn/jobs/job_spread.h"
#include "txn/jobs/jobs_int.h"

enum { ASSIGNMENT_FORMAT = 1, PIECE_POLL_MS = 1000 };

/* job_piece_host.c. All but the first accept a node without pieces. */
struct job_rpc *piece_host_rpc(const struct jobs *j);
void piece_host_round(struct jobs *j); /* the runner's: ends pieces that are no longer polled */
void piece_host_stop(struct jobs *j);  /* waits for all pieces */
void piece_host_free(struct jobs *j);

/* These are called by the task of a piece. */
/* Publishes the slice's job row. Returns whether the piece has more to do. */
bool piece_publish(struct job_task *task);
void piece_note_over(struct job_task *task);

#endif
