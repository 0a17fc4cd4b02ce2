/*
 * jobs_int.h - what the files of jobs share. For placement/ only.
 */
#ifndef MRD_PLACEMENT_JOBS_INT_H
#define MRD_PLACEMENT_JOBS_INT_H

#include <pthread.h>

#include "txn/jobs/job_task.h"

/* A job that this node runs. The runner's. */
struct held {
    struct held *next;
    struct job_slice s;
    struct arena mem;
    int64_t due_mono;      /* not before */
    int64_t saved_mono;    /* its lease was written */
    int64_t blocked_mono;  /* since then others hold a lock that it needs; 0: they do not */
    unsigned fails;        /* in a row */
    char why[128];         /* the last of them */
    struct job_task *task; /* the attempt that runs here, of a job_task_kind; or NULL */
    int64_t pause_ns;      /* between a successful slice and the next */
};

struct jobs {
    struct jobs_options o;
    struct job_kind kinds[JOBS_KINDS_MAX];
    size_t n_kinds;
    struct job_task_kind task_kinds[JOBS_KINDS_MAX]; /* at the index of their job_kind */
    struct job_gate gate;

    /* Of the runner. */
    struct held *held;
    int64_t look_mono;
    struct job_task *stopped_tasks; /* owned; a list of those whose thread is not joined yet */

    bool stop; /* any thread sets it, by __atomic: also the `cancel` of the runner's transactions */
    pthread_mutex_t mu; /* a leaf; guards what follows */
    pthread_cond_t wake, changed;
    bool kicked;
    bool threaded;  /* somebody is in jobs_run() */
    bool busy;      /* somebody without a thread runs jobs */
    uint64_t saves; /* by this node's runner: whoever waits looks again */
};

/* job_row.c */
void job_key(struct buf *out, uint64_t id);
void job_encode(struct buf *out, const struct job *job);
/* Into mem, id apart. */
enum status job_decode(struct bytes row, struct arena *mem, struct job *out,
                       struct err *err) MRD_CHECKED;
/* A number for a new job. */
enum status job_take_id(struct txn_space *space, uint64_t *out, struct err *err) MRD_CHECKED;
/* ST_NOTFOUND: there is none. *out_row may be NULL. */
enum status job_read(struct txn *t, uint64_t id, enum txn_lock lock, struct arena *mem,
                     struct job *out, struct bytes *out_row, struct err *err) MRD_CHECKED;
enum status job_write(struct txn *t, const struct job *job, struct err *err) MRD_CHECKED;

/* jobs.c */
const struct job_kind *jobs_kind(const struct jobs *j, const char *name);
bool jobs_stopping(struct jobs *j);
/* J2: the lease of a job, which also bounds its slices. It grows with the distance of the nodes. */
int64_t jobs_lease_ns(const struct jobs *j);
/* One look, if it is time, and one slice of each job at hand. Returns when there is something to do again, a
 * mono_now() time. */
int64_t jobs_round(struct jobs *j);
void jobs_note_saved(struct jobs *j);
/* Whether a slice that ended so is tried again. */
bool jobs_is_transient(enum status st, const struct err *err);

/* job_task.c */
/* Tells the job's task, if it has one, to stop. Does not wait for it. */
void job_task_detach(struct jobs *j, struct held *h);
/* True once, when the job's task has returned. */
bool job_task_has_news(struct held *h);
/* Waits for the threads of all detached tasks, and frees them. */
void job_tasks_join(struct jobs *j);

#endif
