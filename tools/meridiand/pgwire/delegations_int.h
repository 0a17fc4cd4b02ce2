/*
 * delegations_int.h - what the files of delegation share: delegations.c (the messages), delegate.c
 * and remote_batch.c (the gateway), proxies.c (the proxies of a node) and proxy.c (the batch of
 * one).
 *
 * All messages are one-way, and name their batch. docs/internals/delegation.md lists them.
 */
#ifndef MRD_TOOLS_MERIDIAND_DELEGATIONS_INT_H
#define MRD_TOOLS_MERIDIAND_DELEGATIONS_INT_H

#include "base/clock.h"
#include "sql/session/delegation.h"
#include "storage/waker.h"
#include "tools/meridiand/pgwire/delegations.h"
#include "tools/meridiand/pgwire/frontend_int.h"

enum {
    DELEGATION_FORMAT = 1,
    DELEGATION_BUCKETS = 256,
    DELEGATION_SILENT_NODES = 16,
    DELEGATION_POKE_MS = 400,
    DELEGATION_HOLD_MS = 1000,   /* F25 */
    DELEGATION_SILENCE_MS = 3000 /* plus two round trips, until a gateway counts as lost */
};

enum delegation_message {
    DELEGATION_RUN = 1, /* to the proxy, like the next */
    DELEGATION_POKE,
    DELEGATION_ALIVE, /* to the gateway, like the rest */
    DELEGATION_NOTICE,
    DELEGATION_RESULT,
    DELEGATION_ABSENT
};

/* What a POKE asks of the proxy. A later wish overrides an earlier one. */
enum delegation_wish {
    WISH_NONE = 0,
    WISH_CANCEL, /* the client has cancelled its statement */
    WISH_RECALL  /* the running transaction is to be given up */
};

/* What became of the transaction after those that a result reports. */
enum delegation_verdict {
    VERDICT_NOT_BEGUN = 1, /* or there is none */
    VERDICT_GIVEN_UP,      /* it has not committed, and never will */
    VERDICT_IN_DOUBT
};

/* The transactions at the start of a batch that have ended. */
struct progress {
    size_t n_in, n_out; /* bytes of their messages, and of their replies */
    size_t parse_at;    /* where the last Parse after the first Execute begins; 0: there is none */
    struct buf state;   /* delegation_put_state() */
};

/* A message that has arrived, with `rest` behind its header. */
struct delegation_msg {
    node_id from;
    uint64_t incarnation;
    enum delegation_message kind;
    struct txn_id batch;
    uint32_t pid; /* of the client's session */
    struct rd rest;
};

/* Another node's stand-in for a client's connection. */
struct proxy {
    struct delegations *all;
    node_id gateway;
    uint64_t incarnation;
    uint32_t pid;
    struct waker waker;

    /* Guarded by all->mu, as are changes of conn.s. */
    struct proxy *next;
    struct txn_id newest;       /* of the batches that it was sent */
    struct txn_id batch;        /* that it runs; start 0: it is idle */
    struct buf request;         /* of that batch; constant meanwhile */
    struct txn_id answered;     /* the last batch that it has run */
    struct buf result;          /* of that batch, for a gateway that has missed it */
    _Atomic int64_t heard_mono; /* when it last had a message, or became idle */
    unsigned n_approved;        /* notices that the gateway has confirmed */
    bool is_retired;            /* it is in no bucket, and its thread ends */
    _Atomic bool is_cancelled;
    _Atomic bool is_recalled;      /* the cancellation is not the client's */
    _Atomic int64_t answered_mono; /* when a transaction of the batch last ended, or 0 */
    _Atomic bool is_mute;          /* by a fault point */

    /* The rest belongs to its thread. */
    struct conn conn;
    struct buf identity; /* of conn.s */
    struct proxy_run *run;
};

struct delegations {
    struct rpc *rpc;
    struct txn_space *space;
    struct faults *faults;
    const char *build;
    struct delegation_hints hints;
    struct metric *m_batches, *m_returned, *m_lost, *m_proxies;

    pthread_mutex_t mu;        /* guards what follows; rpc's locks are taken under it */
    struct frontend *frontend; /* NULL: no proxy is started */
    struct remote_batch *batches[DELEGATION_BUCKETS]; /* by the session's id, like the next */
    struct proxy *proxies[DELEGATION_BUCKETS];
    struct silent_node {
        node_id node;
        int64_t poked_mono;
    } silent[DELEGATION_SILENT_NODES]; /* by their ids; they get no batch until they are heard */
    unsigned n_proxies;                /* in the buckets */
    unsigned n_threads;                /* of proxies, and the watcher */
    bool has_watcher;
    int64_t full_until_mono; /* no proxy is started before */
    pthread_cond_t ended;    /* a thread has */
    struct waker watcher;
};

/* delegations.c */
void delegation_begin_message(struct buf *out, enum delegation_message kind, struct txn_id batch,
                              uint32_t pid);
void delegation_send(struct delegations *d, node_id to, struct buf *message_take);
bool delegation_is_connected(struct delegations *d, node_id peer);
int64_t delegation_round_trip_ns(struct delegations *d, node_id peer); /* 0 if it is unknown */
/* Returns so many milliseconds and two round trips to the peer. */
int64_t delegation_wait_ns(struct delegations *d, node_id peer, int ms);
void progress_put(struct buf *out, const struct progress *p);
void progress_get(struct rd *in, struct progress *io);
void progress_copy(struct progress *to, const struct progress *from);

/* These two run on the receiving thread. */
void remote_batch_receive_locked(struct delegations *d, struct delegation_msg *msg);
void proxies_receive_locked(struct delegations *d, struct delegation_msg *msg);

/* proxy.c. Runs the batch in p->request, and appends its result. */
void proxy_run_batch(struct proxy *p, struct buf *out_result);
void proxy_close_session(struct proxy *p);
/* Appends the result of a batch that was not begun. */
void proxy_put_refusal(struct buf *out_result);

#endif
