/*
 * driver.h - replicas go where they should be, by themselves.
 *
 * Two kinds of jobs. "placement" keeps the policies that are in force, and the nodes in balance: it comes when the planner sees steps, and ends when it sees none. "node drain" empties a node, ends its
 * process and removes it from the cluster; tablets without a policy keep the shape that they have. Both carry out steps of placement/core/plan.h, as many at a time as the nodes can take, and plan
 * anew from where things are: so whoever takes a job over from a dead node needs to know nothing. What a job waits for stands in its row. Keys that have a policy of their own get
 * tablets of their own.
 *
 * A node that is away is not replaced before `lost_after_ns`; until then tablets that are there stay as they are. Leaders that no policy names are shared by leaders.h.
 *
 * Threads: one steps driver_round; the jobs' runner and the calls below come from any.
 */
#ifndef MRD_PLACEMENT_DRIVER_H
#define MRD_PLACEMENT_DRIVER_H

#include "base/fault.h"
#include "placement/core/progress.h"
#include "placement/core/topology.h"
#include "placement/core/wanted.h"
#include "storage/store.h"
#include "txn/jobs/jobs.h"

struct driver;

enum { DRIVER_LOST_AFTER_S = 300, DRIVER_BALANCE_AFTER_S = 30 };

struct driver_options {
    struct store *store; /* borrowed, as all below */
    struct rpc *rpc;     /* NULL: no look at the placement is left out */
    struct txn_space *space;
    struct jobs *jobs;
    const struct topology_source *topology;
    const struct wanted_source *wanted; /* NULL: there are no policies */
    /* Lets this node's process end in good order. Returns at once. */
    void (*stop_node)(void *arg, node_id node);
    void *stop_arg;
    node_id node;
    int64_t lost_after_ns;
    int64_t balance_after_ns; /* see driver_is_unsettled */
    struct logger *log;
    struct metrics *metrics;
    struct faults *faults; /* may be NULL; see driver_permit.c */
};
/* Registers its kinds of jobs: before anything runs. */
struct driver *driver_new(const struct driver_options *opts);
int64_t driver_round(struct driver *d); /* blocks; returns how long to pause until the next */
void driver_stop(struct driver *d);     /* any thread: what blocks ends */
void driver_free(struct driver *d);     /* after the jobs have ended; NULL is fine */

/* Makes the job, or finds the one that there is. 42704: there is no such node; 53000: the others cannot take what it has, and why. */
enum status driver_drain(struct driver *d, node_id node, uint64_t *out_job,
                         struct err *err) MRD_CHECKED;
/* The nodes that jobs are emptying, the oldest job first; into `mem`. */
enum status driver_drained(struct driver *d, struct arena *mem, node_id **out, size_t *out_n,
                           struct err *err) MRD_CHECKED;
/* Those of them whose jobs this node drives now: that takes no catalog. Returns how many. */
size_t driver_draining(struct driver *d, node_id out[static STORE_NODES_MAX]);
/* Looks now, whether there is a job or not. ST_OK: every tablet is where it should be; else the error says what is left, or what is not known. */
enum status driver_check_done(struct driver *d, struct err *err) MRD_CHECKED;
/* Of one of its jobs, as the row has it. False: it is none, or has no plan yet. */
bool driver_progress(const struct job *job, struct course_progress *out);
/* Policies are not kept until further notice, whoever drives. Nodes are drained all the same. */
enum driver_wish { DRIVER_PAUSE, DRIVER_RESUME };
enum status driver_ask(struct driver *d, enum driver_wish wish, struct err *err) MRD_CHECKED;

/* A change by hand (manual.h) is under way on this node; or one was, or the node started, less than `balance_after_ns` ago. While any node says so tablets without a policy are not balanced: whoever starts
 * a node may be about to start another one, or to say what it is for. */
bool driver_is_unsettled(struct driver *d);
/* What people have placed by hand is balanced again. */
enum status driver_unpin_all(struct driver *d, struct err *err) MRD_CHECKED;

#endif
