/* A commit that runs in a thread of its own, so that the test can act while it is under way. */
#ifndef MRD_TESTS_TXN_COMMITTING_H
#define MRD_TESTS_TXN_COMMITTING_H

#include "txn_world.h"

struct committing {
    pthread_t thread;
    struct txn *t;
    enum status st;
    tstamp ts;
    struct err err;
    atomic_bool ended;
};

static inline void *commit_thread(void *arg)
{
    struct committing *c = arg;

    c->st = txn_commit_wait(c->t, &c->ts, &c->err);
    atomic_store(&c->ended, true);
    return NULL;
}

static inline void start_commit(struct committing *c, struct txn *t)
{
    *c = (struct committing){.t = t};
    pthread_create(&c->thread, NULL, commit_thread, c);
}

static inline bool nothing_in_flight(void *arg)
{
    struct leader_stats stats;

    leader_stats(arg, &stats);
    return stats.in_flight == 0;
}

#endif
