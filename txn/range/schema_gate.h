/*
 * schema_gate.h - the schema lease that this gateway holds, and which timestamps were taken under it.
 *
 * The lease is read without a lock. When a schema change calls it back the gate answers with a bound: no timestamp
 * above it was taken under the lease, and none will be. A reader therefore first raises `taken`, then looks whether
 * the lease is still there; a recall first takes the lease away, then reads `taken`. The leader of the catalog's tablet compares the version
 * of commits itself; those in other tablets are counted here, and bounded: while some that began before the recall are under way the answer is their
 * bound, and once the last one has ended a second, lower one.
 *
 * A recall that names rows takes only these. The rest of the lease stays for whoever uses none of them, under a number that each
 * further recall changes: for its holders that is the same as a lease taken away, and they look again whether they are concerned.
 *
 * Threads: any. The mutex (lock 5 in txn/README.md) is a leaf. No clock: a core.
 */
#ifndef MRD_TXN_SCHEMA_GATE_H
#define MRD_TXN_SCHEMA_GATE_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "txn/range/leader.h"
#include "txn/txn.h"

enum { GATE_RESTS_KEPT = 64 };

struct schema_gate {
    _Atomic uint32_t version;   /* odd: there is no whole lease, or it is being changed */
    _Atomic tstamp from, until; /* of the lease */
    _Atomic tstamp taken;       /* highest timestamp that a read-only transaction took */
    _Atomic bool used;          /* since the last renewal */
    /* Above, how many recalls there were; below, the commits that began since the last one and are under way. */
    _Atomic uint64_t commits;
    _Atomic tstamp commits_until; /* above all commits that were counted */
    _Atomic int64_t distance_ns;  /* added to GATE_COMMIT_MS for a commit's round trips */
    pthread_mutex_t mu;           /* guards changes, and what follows */
    uint64_t term, number;        /* of the lease */
    uint64_t fence_term, fence;   /* grants of this term with a smaller number are void */
    tstamp revoked_from, revoked_bound;
    bool torn;                    /* rows of this lease were called back by name */
    uint64_t rest, n_rests;       /* the number of what is left of it; 0: nothing is */
    struct schema_scope recalled; /* what that lacks */
    /* What the latest ones lacked, by number, for statements that are still running under them. */
    struct schema_scope lacked[GATE_RESTS_KEPT];
    uint32_t awaited;  /* commits under way that began before the last recall */
    node_id owed;      /* the leader that is to hear when they have ended; 0: nobody */
    tstamp owed_least; /* the bound without them */
};

void gate_init(struct schema_gate *g);
void gate_fini(struct schema_gate *g);

/* How long the whole lease still lasts; 0: there is none. */
tstamp gate_left(const struct schema_gate *g, tstamp latest);
/* Is the lease, or the rest of it, valid beyond `latest`? */
bool gate_is_held(struct schema_gate *g, tstamp latest);
/* The lease, if it is good for timestamps a little above `latest`, and for these rows; NULL: for all. */
bool gate_lease(struct schema_gate *g, tstamp latest, const struct schema_scope *uses,
                struct txn_schema_lease *out);
/* Returns whether the gate has a whole lease of the same catalog version. */
bool gate_is_current(const struct schema_gate *g, const struct txn_schema_lease *lease);
/* May the holder of the rest of a lease use these rows? */
bool gate_covers(struct schema_gate *g, const struct txn_schema_lease *lease,
                 const struct schema_scope *uses);
/* A grant has come. False: it was called back before it came; ask again. */
bool gate_put(struct schema_gate *g, const struct leader_lease *grant);
/* May a read-only transaction read at t with a plan made under the lease? If so t counts as taken. */
bool gate_take(struct schema_gate *g, const struct txn_schema_lease *lease, tstamp t);

/* A commit that was planned under the lease leaves for a leader that does not compare versions: below out->until what it has used is in force. False:
 * it is not any more, or nobody knows. */
enum { GATE_COMMIT_MS = 1000 }; /* so long it may take at most, and a schema change wait for it */
struct gate_pass {
    tstamp until;
    uint32_t recalls; /* that came before it */
};
bool gate_commit(struct schema_gate *g, const struct txn_schema_lease *lease, tstamp latest,
                 struct gate_pass *out);
/* Tells whether a schema change may be waiting for the commit that holds this pass. */
bool gate_recalled_since(const struct schema_gate *g, const struct gate_pass *pass);

/* What a leader is told that has called the leases back. */
struct gate_return {
    node_id leader;
    uint64_t term, fence;
    tstamp bound;
};
/* After each gate_commit, also one that returned false: no such commit will get a timestamp above `last`; 0: nor any. True: *out is to be said. */
bool gate_commit_ended(struct schema_gate *g, const struct gate_pass *pass, tstamp last,
                       struct gate_return *out);
/* Gives these rows of the lease back (NULL: all), and refuses grants below the fence. io->bound: no less; then the answer. */
void gate_recall(struct schema_gate *g, const struct schema_scope *rows, struct gate_return *io);

#endif
