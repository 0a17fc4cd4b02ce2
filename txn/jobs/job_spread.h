/*
 * job_spread.h - pieces (job_pieces.h) for a kind that saves their list itself.
 *
 * It is for a job that does other work besides, has several spans in progress, or has `run` instead
 * of `step`. The pieces are slices of a second kind, of which no job exists. That kind's
 * `tasks_max`, if set, limits the pieces of one spread on a node.
 *
 * Thread: the task's. job_spread_free() may also follow the task's end.
 */
#ifndef MRD_TXN_JOBS_JOB_SPREAD_H
#define MRD_TXN_JOBS_JOB_SPREAD_H

#include "txn/jobs/job_pieces.h"

struct job_spread;

/* job_spread_open() copies everything but `arg`. */
struct job_spread_order {
    const char *kind;  /* whose `step` does the pieces */
    struct bytes args; /* their job.args */
    struct key_span keys;
    /* An earlier job_spread_state.list. If it is empty or for other keys, the work starts over. */
    struct bytes saved;
    /* A piece has ended when its `at` begins with these bytes. The rest is its result. */
    struct bytes final_at;
    /* Takes the result of each piece once, when the piece leaves the list. So what it gathers must
     * be saved together with the list. May be NULL. */
    void (*take_result)(void *arg, struct bytes result);
    void *arg;
    bool joins_small; /* small neighbours with one leader may share a piece */
};

struct job_spread_state {
    struct bytes list;  /* the pieces that remain, for the kind to save */
    uint64_t n_done;    /* the sum over all pieces */
    uint64_t n_ongoing; /* its part in those that remain */
    const char *status; /* why some piece does not advance, or "" */
};

/* Returns whether this node and the cluster's version allow pieces. */
bool job_can_spread(const struct job_task *task);

enum status job_spread_open(struct job_task *task, const struct job_spread_order *order,
                            struct job_spread **out, struct err *err) MRD_CHECKED;
/* Tells the nodes to stop the pieces, without waiting for that. NULL is fine. */
void job_spread_free(struct job_spread *spread);

/* Assigns pieces and takes reports until that time, but at least once, or until no piece remains.
 * Pieces stop if it is not called for 10 s. After an error, which may be that of a piece, the
 * spread can only be freed. */
enum status job_spread_direct(struct job_spread *spread, int64_t until_mono,
                              struct err *err) MRD_CHECKED;
bool job_spread_is_done(const struct job_spread *spread);
bool job_spread_has_keys(const struct job_spread *spread, struct key_span keys);
struct job_spread_state job_spread_state(const struct job_spread *spread, struct arena *mem);

#endif
