/*
 * jobs.h - long work that survives the node it runs on.
 *
 * A job is a row of the system tables: what is to be done, how far it is, which node runs it and until when that is
 * sure (its lease, a TrueTime timestamp). Work is done in slices of some milliseconds, each a transaction that writes
 * its results and the job's row together, and only if the row still is as this runner left it: whoever lost the job,
 * because it slept, or because somebody paused or cancelled it, changes nothing. So any node may take over a job
 * whose lease has passed, and every slice may be tried twice.
 *
 * What a job does is known to the floors above, which register kinds. One runner a node deals with its jobs in turn,
 * slice by slice: a small one does not wait for a large one.
 *
 * Threads: one thread runs jobs_run() (or, where there is none, whoever waits for a job runs them); all other calls
 * come from any thread and may block it, as those of txn.h do.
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
};

bool job_ended(const struct job *job);
const char *job_state_name(enum job_state state); /* "running", "paused" ... */

struct jobs;

/* A slice of work on a job. */
struct job_slice {
    struct job job;    /* as stored; the kind changes what is its own, and saves it */
    struct arena *mem; /* lives as long as the slice */
    tstamp now;        /* when it began: at or above true time then */
    uint32_t pace;     /* the kind's, kept from slice to slice in memory: 0 at first */
    tstamp age;       /* of the first attempt at this slice: it grows older until it gets through */
    const bool *stop; /* the node stops: for txn_options.cancel */
    int64_t deadline_mono_ns; /* of its operations: nothing may hold up the other jobs for long */
    int64_t lock_timeout_ns;  /* of each of their waits for a lock: 55P03 */
    struct buf row, next;     /* jobs': the row as it stands, and as a save leaves it */
    struct jobs *jobs;        /* jobs' */
    bool lost;                /* jobs': the row is no longer ours */
};

struct job_kind {
    const char *name; /* "index build" */
    void *arg;
    /* Does a slice of work in one transaction of job_begin() that ends with job_save(). ST_RETRY, ST_ABORT, ST_UNKNOWN, a lock
     * that others hold (55P03) and a lack of resources (class 53): it is tried again. Other errors: the job has failed, and is undone. */
    enum status (*step)(void *arg, struct job_slice *s, struct err *err);
    /* Takes back all that was done, in one transaction with job_save(); job.state already says how the job ends. NULL: it cannot be cancelled,
     * and nothing has to be taken back. */
    enum status (*undo)(void *arg, struct job_slice *s, struct err *err);
    /* Asked now and then while no job of the kind is there: is there work for one? `t` reads only. May be NULL. */
    enum status (*wanted)(void *arg, struct txn *t, bool *out, struct err *err);
    /* Whether this node may take the job. Any node may undo a cancelled one. NULL: it may. */
    bool (*may_take)(void *arg, const struct job *job);
    const char *wanted_what; /* of such a job */
    bool changes_data;       /* it writes rows or the schema, so it must pass the gate */
    bool restored;           /* a cluster restore continues the source's jobs of this kind */
};

struct jobs_options {
    struct txn_space *space; /* borrowed, as all below */
    struct tt *tt;
    struct logger *log;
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
/* Into the slice's transaction: the job as it is now, with a new lease. Not ST_OK if the job is not this runner's any
 * more: then nothing of the transaction may be committed. */
enum status job_save(struct job_slice *s, struct txn *t, struct err *err) MRD_CHECKED;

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
