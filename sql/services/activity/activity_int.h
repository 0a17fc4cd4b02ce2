/*
 * activity_int.h - what the two files of this room share: activity.c (the sessions of this node), activity_ask.c (all nodes).
 */
#ifndef MRD_SQL_ACTIVITY_INT_H
#define MRD_SQL_ACTIVITY_INT_H

#include <pthread.h>
#include <stdatomic.h>

#include "sql/services/activity/activity.h"

/* A session's transaction. All of it is zero while there is none. */
struct activity_txn {
    struct txn_id id;
    int64_t start_us;
    uint64_t n_writes;
    bool reads, is_spared;
};

enum { ACTIVITY_TXN_WORDS = sizeof(struct activity_txn) / sizeof(uint64_t) };

struct activity {
    struct activities *all;
    struct activity_options o; /* constant, as the next three */
    char user[ACTIVITY_NAME_MAX + 1];
    char client[ACTIVITY_CLIENT_MAX + 1];
    int64_t began_us;
    struct activity *next, *prev; /* guarded by all->mu */

    /* The transaction changes twice for each statement outside a block, so it is published under a
     * sequence lock, for which the session never waits. */
    struct activity_txn own_txn;  /* owner: the session */
    _Atomic uint64_t txn_version; /* odd while txn_words change */
    _Atomic uint64_t txn_words[ACTIVITY_TXN_WORDS];

    pthread_mutex_t mu; /* taken under all->mu; guards what follows */
    enum activity_state state;
    uint32_t role;
    int64_t state_us, statement_us;
    struct activity_advisory advisory;
    char application[ACTIVITY_NAME_MAX + 1];
    char statement[ACTIVITY_STATEMENT_MAX + 1];
};

struct activities {
    struct txn_space *space;
    const struct activity_peers *peers; /* NULL: none */
    struct trace_store *traces;
    struct ended_txns *ended; /* lock_holders.h */
    pthread_mutex_t mu;
    struct activity *first; /* guarded by mu */
};

/* Returns the transaction that the session has published. Any thread. */
struct activity_txn activity_txn_of(const struct activity *a);
/* May a session of this node have that number? */
bool activity_id_is_of(uint32_t id, node_id node);
/* The sessions of this node, behind those that are in the view already. */
void activities_show(struct activities *as, const struct activity_question *q, struct arena *mem,
                     struct activity_view *out);
/* CANCEL, END. False: there is no such session here. */
bool activities_stop(struct activities *as, const struct activity_question *q);
struct activity_session *view_add_session(struct activity_view *v, struct arena *mem);

#endif
