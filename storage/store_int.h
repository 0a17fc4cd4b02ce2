/*
 * store_int.h - what the threads of a store share; for storage/ only.
 */
#ifndef MRD_STORAGE_STORE_INT_H
#define MRD_STORAGE_STORE_INT_H

#include <pthread.h>
#include <stdatomic.h>

#include "storage/awake_set.h"
#include "storage/cluster/identities.h"
#include "storage/log/logwriter.h"
#include "storage/log/plog.h"
#include "storage/payload_budget.h"
#include "storage/registry.h"
#include "storage/retirer.h"
#include "storage/snapshot/snapshot_shell.h"
#include "storage/store.h"
#include "storage/store_runtime.h"
#include "storage/store_step.h"
#include "storage/upkeep.h"
#include "storage/worker.h"

/* Objects of the registry; what each counts stands where they are made. */
struct group_first;

struct store_metrics {
    struct metric *log_syncs, *log_bytes, *log_writer_ns, *log_writer_cpu_ns;
    struct metric *log_segment_bytes, *log_copied_bytes;
    struct hist *log_sync_ns;
    struct metric *worker_cpu_ns, *worker_rounds, *worker_drops, *messages_in, *messages_out;
    struct metric *slots_proposed, *commands_proposed, *commands_done, *queue_length;
    struct metric *slots_applied, *commands_applied, *writes_applied, *duplicates, *apply_ns;
    struct metric *apply_transactions, *worker_parallel_tasks, *worker_parallel_ns;
    struct metric *checkpoints, *checkpoint_ns, *versions_collected, *read_only;
    struct metric *groups_resting, *logs_too_long;
    struct metric *clock_contradictions, *clock_bound_ns, *clock_age_ns, *clock_distrusted;
    struct hist *commit_wait_ns;
    struct metric *snapshots_sent, *snapshots_installed, *snapshot_bytes, *strangers;
};

enum store_phase { STORE_OPENED, STORE_RUNNING, STORE_STOPPED };

/* Of the groups that LOG knows: which was split off from which, and when. */
struct birth {
    group_id child, parent;
    slot_no slot;
};

struct store {
    struct store_options o;  /* strings and voters are not kept */
    bool spaces_checkpoints; /* no interval was configured: see upkeep.c */
    struct engine *engine;   /* owned */
    struct seglog *log;      /* owned */
    struct retirer retirer;
    struct plog_identity identity;
    struct metrics *own_metrics; /* owned; only if none were given */
    struct store_metrics m;
    struct rpc *rpc;          /* borrowed */
    enum store_phase phase;   /* the wiring thread's */
    int64_t quiet_until_mono; /* store_quiet_until */
    struct awake_set awake;
    struct payload_budget payloads;
    struct registry *groups;                  /* owned */
    struct worker *worker;                    /* owned */
    struct waker *waker;                      /* the worker's */
    struct logwriter *logwriter;              /* owned */
    struct upkeep *upkeep;                    /* owned */
    struct snapshots *snapshots;              /* owned */
    struct identities *identities;            /* owned; the worker's */
    struct store_version *version;            /* owned */
    struct nodes *nodes;                      /* owned */
    void (*born)(void *arg, struct group *g); /* store_on_birth */
    void *born_arg;
    struct birth *births; /* owned; as they were when the store was opened */
    size_t n_births;
    char addr[RPC_ADDR_MAX + 1];
    atomic_uint full; /* enum store_full */
    atomic_bool failed;
    _Atomic node_id
        forked_by; /* this node knows a later start of this store, or more that it promised; 0: none */
    _Atomic node_id slow[STORE_NODES_MAX + 1]; /* store_set_slow; 0 behind the last */
    atomic_bool distrusted;                    /* the clocks of the others contradict this node's */
};

void store_refused(struct store *s, node_id by, enum rpc_refusal why); /* by another node */
void store_end_fork(struct store *s); /* notes durably that it was refused as a copy, and stops */
void store_look_at_disk(struct store *s); /* any thread */
/* On the worker, or before it runs. */
enum status store_make_group(struct store *s, group_id number, const struct group_first *first,
                             struct err *err) MRD_CHECKED;
/* The last slot of the group that is known to have split it; 0: none is. */
slot_no store_had_child(const struct store *s, group_id group);
/* The tablet holds keys now, or has ceased to: requests must find it, or not. The worker's. */
void store_place_group(struct store *s, struct group *g);

#endif
