/*
 * job_pieces.h - runs a job's slices on the nodes that lead its keys (J10).
 *
 * The job's own task cuts a span into *pieces*, one for each tablet. Each piece is a task on the
 * tablet's leader, which calls the kind's `step` with a `job.at` and `job.n_done` of its own, both
 * empty at first. There job_save() writes nothing, so it is no fence. A slice of a piece may be
 * repeated, and may commit after the job was paused or has ended. The kind must make both harmless.
 *
 * Thread: the task's, except for jobs_enable_pieces().
 */
#ifndef MRD_TXN_JOBS_JOB_PIECES_H
#define MRD_TXN_JOBS_JOB_PIECES_H

#include "base/key_span.h"
#include "txn/jobs/jobs.h"

struct rpc;

/* The first byte of job.at while a job is spread. Kinds that use pieces must not begin with it. */
enum { JOB_SPREAD_FORMAT = 0x80 };

/* Call it before rpc_start(). jobs_free() must then follow rpc_close(). */
void jobs_enable_pieces(struct jobs *j, struct rpc *rpc);

/* Returns the keys of the slice's piece, or NULL if the slice belongs to the job's own task. */
const struct key_span *job_piece_span(const struct job_slice *s);
/* Returns a timestamp that had passed when the slice began. */
tstamp job_slice_earliest(const struct job_slice *s);

/* Returns whether this task must continue with job_spread_step(). */
bool job_is_spread(const struct job_slice *s);
/* Returns whether job_spread_step() could start. It cannot once a slice has saved progress. */
bool job_may_spread(const struct job_slice *s);
/* A whole slice of the job's own task. It directs the pieces for about a second and saves their
 * progress, or returns the error of one that has failed. A piece has ended when its `at` equals
 * `final_at`, and the job gets that `at` when the ended pieces tile `keys`. If `keys` differ from
 * those of the previous slice, the work starts over. */
enum status job_spread_step(struct job_slice *s, struct key_span keys, struct bytes final_at,
                            struct err *err) MRD_CHECKED;

#endif
