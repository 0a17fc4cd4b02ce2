/*
 * jobs.h - long work that survives the node it runs on.
 *
 * A job is a row of the system tables: what is to be done, how far it is, which node runs it and until when that is
 * sure (its lease, a TrueTime timestamp). Work is done in slices of some milliseconds, each a transaction that writes
 * its results and the job's row together, and only if the row still is as this task left it: whoever lost the job,
 * because it slept, or because somebody paused or cancelled it, changes nothing. So any node may take over a job
 * whose lease has passed, and every slice may be tried twice.
 *
 * What a job does is known to the layers above, which register kinds. Each running job has a thread
 * of its own, its *task*, so a slow job delays no other. One runner thread for each node starts and
 * stops the tasks, and renews their leases however long a slice takes.
 *
 * Threads: the runner is jobs_run(). Without one, whoever waits for a job does its slices. All other
 * calls come from any thread and may block it, as those of txn.h do.
 */
#ifndef MRD_PLACEMENT_JOBS_H
#define MRD_PLACEMENT_JOBS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/ids.h"
#include "base/log.h"
#include "base/status.h"
#include "timesvc/tt.h"
#include "txn/txn.h"

enum {
    JOBS_KINDS_MAX = 32,
    /* Tasks of one kind on a node. More jobs wait, or go to other nodes. Each kind has its own
     * bound, so that backfills, say, cannot hold up placement, finalization or backups. */
    JOBS_TASKS_PER_KIND = 16,
    JOBS_LEASE_MS = 5000, /* after that a silent node's jobs are taken over */
    JOBS_LOOK_MS = 3000,  /* how often a node looks for jobs that nobody told it of */
    JOBS_ENDED_MAX = 100  /* ended ones that are remembered */
};

enum job_state {
    JOB_RUNNING = 1, /* or about to */
    JOB_PAUSED,
    JOB_CANCELLING, /* somebody wants it undone */
    JOB_DONE,
    JOB_FAILED, /* and undone: see error */
    JOB_CANCELLED
};

struct job {
    uint64_t id;
    const char *kind;
    const char *what; /* for people: "index t_a_idx on t" */
    enum job_state state;
    struct bytes args;     /* the kind's; never change */
    struct bytes at;       /* the kind's: where to go on */
    uint64_t n_done;       /* rows, ranges ...: progress for people */
    const char *waits_for; /* the one fact that it waits for; "" none */
    int64_t
        lock_timeout_ns; /* a wait for a lock that lasts longer fails it with 55P03; 0: none does */
    tstamp not_before;   /* nothing can be done earlier; 0: now */
    node_id node;        /* runs it; 0 nobody */
    uint64_t incarnation; /* of that node */
    tstamp lease;         /* until then nobody else does */
    tstamp created, ended;
    struct err error; /* of a failed one */
    /* Of a failed one, if that has only the beginning of its texts: them all, in the form of
     * err_put_whole_texts(). Otherwise empty. */
    struct bytes whole_error;
};

/* Is the error a data exception, or one that a routine has raised? Its message is then not logged. */
bool job_error_may_quote_row(const struct job *job);
/* Returns the whole message of the job's error. */
const char *job_error_message(const struct job *job, struct arena *mem);
bool job_ended(const struct job *job);
const char *job_state_name(enum job_state state); /* "running", "paused" ... */

struct jobs;
struct job_task;
struct memory_pool;

/* A slice of work on a job. */
struct job_slice {
    struct job job;    /* as stored; the kind changes what is its own, and saves it */
    struct arena *mem; /* lives as long as the slice */
    tstamp now;        /* when it began: at or above true time then */
    uint32_t pace;     /* the kind's, kept from slice to slice in memory: 0 at first */
    struct buf bound;  /* likewise: a key, empty at first */
    tstamp age; /* of the first attempt at this slice: it grows older until it gets through */
    /* For txn_options.cancel: the job was paused, cancelled or taken over, or the node stops. */
    const bool *stop;
    /* Keeps the slice from holding its locks for long. Work that cannot be divided may clear it. */
    int64_t deadline_mono_ns;
    int64_t lock_timeout_ns; /* of each wait for a lock: 55P03 */
    struct job_task *task;
};

/* A kind has either `step` and perhaps `undo`, or `run` and perhaps `end`. Several jobs of a kind
 * may be in these at once. */
struct job_kind {
    const char *name; /* "index build" */
    void *arg;
    /* Does a slice of work in one transaction of job_begin() that ends with job_save(). ST_RETRY, ST_ABORT, ST_UNKNOWN, a lock
     * that others hold (55P03) and a lack of resources (class 53): it is tried again. Other errors: the job has failed, and is undone. */
    enum status (*step)(void *arg, struct job_slice *s, struct err *err);
    /* Takes back all that was done, in one transaction with job_save(); job.state already says how the job ends. NULL: it cannot be cancelled,
     * and nothing has to be taken back. */
    enum status (*undo)(void *arg, struct job_slice *s, struct err *err);
    /* Does all the work, as blocking code (job_task.h). ST_OK: the job is done. After an error that
     * would repeat a step, a new attempt starts. Any other error fails the job. The result of a
     * stopped task is ignored. */
    enum status (*run)(void *arg, struct job_task *task, struct err *err);
    /* Adds its writes to the transaction that ends the job, whose job->state is JOB_DONE,
     * JOB_FAILED or JOB_CANCELLED. It must be short. No fence passes after that transaction. */
    enum status (*end)(void *arg, const struct job *job, struct txn *t, struct err *err);
    /* Asked now and then while no job of the kind is there: is there work for one? `t` reads only. May be NULL. */
    enum status (*wanted)(void *arg, struct txn *t, bool *out, struct err *err);
    /* Returns why the job can no longer be cancelled, or NULL if it can. May be NULL. */
    const char *(*why_irrevocable)(const struct job *job);
    /* Whether this node may take the job. Any node may undo a cancelled one. NULL: it may. */
    bool (*may_take)(void *arg, const struct job *job);
    /* Whether the job may start until twice `tasks_max` are running. NULL: none may. */
    bool (*uses_reserve)(const struct job *job);
    /* Whether what the job works on is gone. The runner asks this unless a step has time left, and
     * then stops the task, so that the next one finds out. It must not block. May be NULL. */
    bool (*has_lost_target)(void *arg, const struct job *job);
    const char *wanted_what; /* of such a job */
    size_t tasks_max;        /* 0: JOBS_TASKS_PER_KIND */
    bool changes_data;       /* it writes rows or the schema, so it must pass the gate */
    bool restored;           /* a cluster restore continues the source's jobs of this kind */
};

struct jobs_options {
    struct txn_space *space; /* borrowed, as all below */
    struct tt *tt;
    struct logger *log;
    struct memory_pool *memory; /* is charged for the work of steps; may be NULL */
    node_id node;
    uint64_t incarnation; /* larger at each start of the node */
    int64_t lease_ns;     /* 0: JOBS_LEASE_MS */
    int64_t look_ns;      /* 0: JOBS_LOOK_MS */
};
struct jobs *jobs_new(const struct jobs_options *opts);
void jobs_register(struct jobs *j, const struct job_kind *kind); /* before anything runs; copied */
/* Is asked before each slice of a job that changes data. ST_RETRY makes the job wait. */
struct job_gate {
    enum status (*fn)(void *arg, const struct txn_patience *how, struct err *err);
    void *arg;
};
void jobs_set_gate(struct jobs *j, struct job_gate gate); /* before anything runs */
void jobs_run(struct jobs *j);  /* the runner's thread: returns after jobs_stop() */
void jobs_stop(struct jobs *j); /* jobs go on elsewhere; whoever waits for one gets 57P01 */
void jobs_free(struct jobs *j); /* NULL is fine; after the thread has ended */

/* A slice's transaction: read-write, with its age and deadline. */
enum status job_begin(struct job_slice *s, struct txn **out, struct err *err) MRD_CHECKED;
/* Into the slice's transaction: the job as it is now, with a new lease. Not ST_OK if the job is not this task's any
 * more: then nothing of the transaction may be committed. */
enum status job_save(struct job_slice *s, struct txn *t, struct err *err) MRD_CHECKED;
/* A whole slice that writes only the job. It also commits while disks are full. */
enum status job_save_alone(struct job_slice *s, struct err *err) MRD_CHECKED;

/* What a new job begins with: see struct job. */
struct job_order {
    const char *kind, *what;
    struct bytes args;
    int64_t lock_timeout_ns;
    bool unowned; /* the first node that looks for jobs and may take it runs it */
};
/* Makes a job in the transaction that makes it necessary. This node runs it, once jobs_kick() tells it. */
enum status job_create(struct jobs *j, struct txn *t, const struct job_order *order,
                       uint64_t *out_id, struct err *err) MRD_CHECKED;
void jobs_kick(struct jobs *j);

struct job_wait {
    const bool
        *cancel; /* set by another thread: the job is cancelled, and the wait ends with 57014 */
    const bool *leave;        /* set before *cancel: the wait ends, the job goes on; may be NULL */
    int64_t deadline_mono_ns; /* so it is when this time has come; 0: never */
    bool only_watches;        /* cancel and deadline end the wait, and the job goes on */
    void (*progress)(void *arg, const struct job *job); /* now and then; may be NULL */
    void *arg;
};
/* Until the job has ended. ST_OK: it is done. The job's own error if it has failed. */
enum status job_wait(struct jobs *j, uint64_t id, const struct job_wait *how,
                     struct err *err) MRD_CHECKED;

enum job_wish { JOB_PAUSE, JOB_RESUME, JOB_CANCEL };
/* How long who asks waits for the job's row. */
struct job_patience {
    const bool *cancel;                        /* may be NULL */
    int64_t deadline_mono_ns, lock_timeout_ns; /* 0: none */
};
/* 42704: no such job; 55000: it has ended, or cannot be cancelled. `how` may be NULL. */
enum status job_ask(struct jobs *j, uint64_t id, enum job_wish wish, const struct job_patience *how,
                    struct err *err) MRD_CHECKED;

/* All jobs that the transaction sees, by number. Into mem. */
enum status jobs_list(struct txn *t, enum txn_lock lock, struct arena *mem, struct job **out,
                      size_t *out_n, struct err *err) MRD_CHECKED;

#endif
