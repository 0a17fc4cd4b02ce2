/*
 * proof.h - what is noted of a commit, so that others can judge whether it kept the rules: tests/check/README.md.
 *
 * A gateway whose space was given a proof_taker notes when each commit came and when its client was answered, asks every leader
 * what it chose the timestamp by, and hands all of it over. Without a taker nothing is noted, and nothing more is sent.
 *
 * Pure data and its text form. Thread: whoever has the commit in hand.
 */
#ifndef MRD_TXN_PROOF_H
#define MRD_TXN_PROOF_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/ids.h"
#include "timesvc/tt.h"

enum { PROOF_CLOCK_MAX = 64 };

/* Of one group. Its leader fills it in; all zero but for `group` and `writes`: nobody knows, as the outcome had to be asked for. */
struct part_proof {
    group_id group;
    bool writes;
    node_id node;           /* with the term it is the ballot */
    uint64_t term;          /* 0: nothing is known */
    uint64_t slot;          /* where it stands in the log; 0: it was only read */
    tstamp ts;              /* what was chosen; 0: it was only read */
    tstamp until;           /* committed below it, or not at all; TSTAMP_MAX: no bound */
    struct tt_interval now; /* the leader's clock when it chose ts or until */
    tstamp lease_end;       /* likewise */
    tstamp passed;          /* what a majority of clocks said had passed when the part was done */
    char clock[PROOF_CLOCK_MAX]; /* what the leader's clock goes by */
};

struct proof_stamp {
    struct tt_interval now; /* may be void */
    int64_t watch_ns;       /* proof_taker.watch */
};

enum proof_outcome {
    PROOF_COMMITTED,
    PROOF_REPEATED, /* the caller's own id; perhaps it was an earlier attempt that was committed */
    PROOF_ABORTED,
    PROOF_UNKNOWN
};

struct commit_proof {
    node_id gateway;
    struct txn_id id;
    enum proof_outcome outcome;
    tstamp s; /* 0: none */
    struct proof_stamp arrived, answered;
    struct part_proof *parts;
    size_t n_parts;
};

struct proof_taker {
    int64_t (*watch)(void *arg); /* ns that all who are compared read alike */
    void (*take)(void *arg, const struct commit_proof *p); /* any thread; must not block */
    void *arg;
};

/* The text form. What a process writes begins with the head, which names its watch. */
void proof_write_head(struct buf *out, const char *watch);
void proof_write(struct buf *out, const struct commit_proof *p);

#endif
