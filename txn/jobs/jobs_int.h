/*
 * jobs_int.h - what the files of jobs share. For txn/jobs and placement/ only.
 */
#ifndef MRD_PLACEMENT_JOBS_INT_H
#define MRD_PLACEMENT_JOBS_INT_H

#include <pthread.h>

#include "txn/jobs/job_task.h"

/* This node's work on one job in one state, and the thread that does it. When the job is paused,
 * cancelled or taken over, the task is stopped, and the job's row decides whether another follows. */
struct job_task {
    /* Constant. */
    struct jobs *jobs;
    const struct job_kind *kind;
    uint64_t id;
    enum job_state state; /* JOB_RUNNING or JOB_CANCELLING */
    struct job_piece
        *piece; /* owns the task, which the runner does not know; NULL: the job's own */

    /* Only the runner uses these. */
    struct job_task *next;
    pthread_t thread;
    bool has_thread;

    /* Only the task uses these, until `over` is set. */
    struct job_slice s;
    struct arena mem;
    struct buf row, next_row; /* the job as it was last saved, and as this slice saves it */
    struct bytes at;          /* in `row`, as the next */
    uint64_t n_saved;
    int64_t due_mono;     /* of the next slice */
    int64_t blocked_mono; /* since when others hold a lock that it needs; 0: they do not */
    unsigned fails;       /* in a row */
    bool lost;            /* job_save() has found the row changed */
    bool has_ended_job;
    tstamp earliest;           /* it had passed when the slice began */
    struct job_spread *spread; /* owned; NULL unless it directs pieces */
    void *scratch;             /* owned; see job_scratch.h */
    void (*release_scratch)(void *scratch);

    /* Likewise, for the current attempt of a kind that has `run`. */
    uint64_t attempt;
    struct bytes checkpoint;
    struct buf result;
    bool returned; /* with `st` and `err`, which end the job */
    enum status st;
    struct err err;

    /* Any thread uses these. */
    _Atomic bool over;             /* the task does nothing more */
    _Atomic int64_t step_due_mono; /* when the running step should end; 0: none runs */
    _Atomic tstamp lease;
    _Atomic int64_t renew_mono;
    _Atomic uint64_t n_done; /* as `run` has reported it */
    bool stop;               /* set under mu, read atomically */
    pthread_mutex_t mu;      /* a leaf; guards what follows */
    pthread_cond_t wake;
    char status[256]; /* the next renewal stores it as job.waits_for */
    void (*on_stop)(void *arg);
    void *on_stop_arg;
};

static inline bool job_task_is_stopped(const struct job_task *task)
{
    return __atomic_load_n(&task->stop, __ATOMIC_SEQ_CST);
}

struct jobs {
    struct jobs_options o;
    struct job_kind kinds[JOBS_KINDS_MAX];
    size_t n_kinds;
    struct job_gate gate;
    const char *spill_dir;         /* borrowed; may be NULL */
    struct piece_host *piece_host; /* owned; NULL without jobs_enable_pieces() */
    _Atomic uint32_t n_spreads;

    /* Of the runner. */
    struct job_task *tasks; /* owned */
    struct arena mem;       /* of one round */
    int64_t look_mono;
    bool has_backlog; /* at the last look a job had to wait for a thread */

    bool stop; /* any thread sets it, by __atomic: also the `cancel` of the runner's transactions */
    pthread_mutex_t mu; /* a leaf; guards what follows */
    pthread_cond_t changed;
    bool kicked;
    bool threaded;  /* somebody is in jobs_run() */
    bool busy;      /* somebody without a thread runs jobs */
    uint64_t saves; /* tasks that have ended here: whoever waits looks again */
};

/* job_row.c */
void job_key(struct buf *out, uint64_t id);
void job_encode(struct buf *out, const struct job *job);
/* Into mem, id apart. */
enum status job_decode(struct bytes row, struct arena *mem, struct job *out,
                       struct err *err) MRD_CHECKED;
/* A number for a new job. */
enum status job_take_id(struct txn_space *space, uint64_t *out, struct err *err) MRD_CHECKED;
/* ST_NOTFOUND: there is none. */
enum status job_read(struct txn *t, uint64_t id, enum txn_lock lock, struct arena *mem,
                     struct job *out, struct err *err) MRD_CHECKED;
enum status job_write(struct txn *t, const struct job *job, struct err *err) MRD_CHECKED;

/* jobs.c */
const struct job_kind *jobs_kind(const struct jobs *j, const char *name);
bool jobs_stopping(struct jobs *j);
/* J2: the lease of a job. It grows with the distance of the nodes. */
int64_t jobs_lease_ns(const struct jobs *j);
int64_t jobs_slice_deadline(const struct jobs *j);
bool jobs_owns(const struct jobs *j, const struct job *job);
/* Gives the job to this node with a new lease, or to none if it has nothing to do now. */
enum status jobs_sign(struct jobs *j, struct job *job, struct err *err) MRD_CHECKED;
/* Records that the task's job has this lease, and puts off the next renewal. */
void jobs_note_lease(struct job_task *task, tstamp lease);
/* Looks for jobs and renews leases, where that is due. Returns the mono_now() of the next round. */
int64_t jobs_round(struct jobs *j);
void jobs_note_saved(struct jobs *j);

/* job_slice.c */
struct job_task *job_task_new(struct jobs *j, const struct job *job);
void *job_task_thread(void *arg);
/* Does one slice. False: the task has no more to do, and job_task_leave() follows. */
bool job_task_work(struct job_task *task);
void job_task_leave(struct job_task *task);
void job_task_stop(struct job_task *task); /* does not wait for it */
void job_task_free(struct job_task *task); /* waits for its thread */
/* Whether a slice that ended so is tried again. */
bool jobs_is_transient(enum status st, const struct err *err);

/* job_task.c */
void job_task_set_status(struct job_task *task, const char *status);
/* The slices of a kind that has `run`: one begins each attempt, and one ends the job. */
enum status job_attempts_step(struct job_task *task, struct err *err) MRD_CHECKED;
enum status job_attempts_end(struct job_task *task, struct err *err) MRD_CHECKED;
/* Calls `run`, after the slice that began an attempt. */
void job_attempts_run(struct job_task *task);

#endif
