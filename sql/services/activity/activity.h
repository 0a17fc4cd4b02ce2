/*
 * activity.h - what the sessions of a cluster are doing, and how one of them is told to stop.
 *
 * Each session says here what it does: the statement that runs, the transaction that is open. A node shows its own sessions, and the
 * locks at its leaders, to whoever asks on any node. How nodes ask one another is the server's: struct activity_peers.
 *
 * Threads: activity_work() to activity_set_advisory() are the session's; everything else comes from any thread.
 */
#ifndef MRD_SQL_ACTIVITY_H
#define MRD_SQL_ACTIVITY_H

#include <stdbool.h>

#include "sql/types/env.h"
#include "txn/admin/shown.h"
#include "txn/txn.h"

struct activities; /* the sessions of one node */
struct activity;   /* one of them */
struct trace_store;
struct wait_state;

enum {
    ACTIVITY_STATEMENT_MAX = 1023, /* bytes of a statement; the rest is cut off */
    ACTIVITY_NAME_MAX = 63,
    ACTIVITY_CLIENT_MAX = 107,
    ACTIVITY_LOCKS_MAX = 10000, /* that one node shows */
    ACTIVITY_WAIT_MS = 400      /* for the answer of another node */
};

enum activity_state {
    ACTIVITY_IDLE,
    ACTIVITY_ACTIVE,
    ACTIVITY_IN_TXN,
    ACTIVITY_FAILED /* in a transaction that can only be rolled back */
};
const char *activity_state_name(enum activity_state state); /* as PostgreSQL has it */

/* How the nodes of a cluster ask one another. NULL: there is only this one. */
struct activity_peers {
    void *arg;
    /* The others, at most n_max. */
    size_t (*nodes)(void *arg, node_id *out, size_t n_max);
    /* Asks these, all at once; `told` runs once for each, on this thread. answer.ptr NULL: nothing came in that time. */
    void (*ask)(void *arg, const node_id *nodes, size_t n, struct bytes question,
                int64_t timeout_ns, void (*told)(void *told_arg, node_id node, struct bytes answer),
                void *told_arg);
};

struct activities *activities_new(struct txn_space *space, const struct activity_peers *peers);
void activities_free(struct activities *as); /* without sessions; NULL is fine */
struct trace_store *activities_traces(const struct activities *as);
/* What another node has asked. */
void activities_answer(struct activities *as, struct bytes question, struct buf *out);

/* A session */

/* Its number, by which it can be told to stop: one that no other session of the cluster has. */
uint32_t activity_id(node_id node, uint32_t number);

struct activity_options {
    uint32_t id;
    uint32_t secret; /* for those who may cancel it without a session of their own */
    uint32_t database;
    /* Copied. client: its address, with the port behind the last colon. */
    const char *user, *client;
    /* Under a lock, from any thread: they must not block. */
    void (*cancel)(void *session); /* the statement that runs ends */
    void *session;
    void (*end)(void *end_arg); /* the session ends; NULL: it cannot be told to */
    void *end_arg;
    const struct wait_state *wait; /* borrowed; NULL: the session is not sampled */
    bool is_proxy; /* it works for the session with this id, and only its transaction is shown */
};
struct activity *activity_open(struct activities *as, const struct activity_options *opts);
void activity_close(struct activity *a); /* none of its callbacks runs afterwards */

void activity_end_session(struct activity *a); /* as pg_terminate_backend() does, but no cancel */
/* Terminates this node's sessions for which `is_due` holds. That runs under a lock. */
void activities_end_if(struct activities *as, bool (*is_due)(const void *session));

/* start_us is the present time if the caller has just read it, and otherwise 0. */
void activity_work(struct activity *a, const char *statement, int64_t start_us);
void activity_resume_work(struct activity *a); /* the last statement is active again */
struct activity_rest {
    enum activity_state state;
    const char *application;
    uint32_t role; /* that has connected; 0: not known yet */
    uint64_t n_writes;
};
void activity_rest(struct activity *a, const struct activity_rest *now);
void activity_begin_txn(struct activity *a, struct txn_id id, bool reads, int64_t start_us);
void activity_spare_txn(struct activity *a); /* activities_end_if() lets it finish */
void activity_end_txn(struct activity *a);

/* A session's part in waits for advisory locks. A field that does not apply is zero. */
struct activity_advisory {
    uint32_t holder;         /* a session for whose session-level lock it waits */
    struct txn_id requester; /* the transaction that is requesting a lock for it */
    struct txn_id beside;    /* the one that has the locks of its read-only transaction */
    struct txn_id locking;   /* whichever has locked points, by its lock id; not in views */
    struct func_lock wanted; /* the lock that `holder` has */
};
void activity_set_advisory(struct activity *a, const struct activity_advisory *now);

/* What is seen */

struct activity_session {
    uint32_t id;
    node_id node;
    uint32_t role;
    uint32_t database; /* 0: its node runs a release that does not tell */
    enum activity_state state;
    const char *user, *application, *client, *statement;
    /* Microseconds since 1970; 0: never, or not known. */
    int64_t began_us, state_us, statement_us, txn_us;
    struct txn_id txn; /* start 0: none */
    bool txn_reads;    /* it takes no locks */
    uint64_t n_writes;
    struct activity_advisory advisory;
    bool is_proxy; /* its session is missing from the view */
};

/* Several of them, or one question that is answered with yes or no. */
enum activity_what {
    ACTIVITY_SESSIONS = 1,
    ACTIVITY_HOLDERS = 2,
    ACTIVITY_LOCKS = 4,
    ACTIVITY_CANCEL = 8, /* session `id`, with its secret if it has one */
    ACTIVITY_END = 16
};
struct activity_question {
    unsigned what;
    uint32_t id;       /* 0: all sessions */
    uint32_t secret;   /* 0: somebody asks who may do it */
    struct txn_id txn; /* the session with this transaction; start 0: all */
};

/* In `mem`, as all that it points to. */
struct activity_view {
    struct activity_session *sessions; /* by id */
    size_t n_sessions, cap_sessions;
    struct txn_shown_holder *holders;
    size_t n_holders, cap_holders;
    struct txn_shown_lock *locks;
    size_t n_locks, cap_locks;
    node_id *silent; /* nodes that have not answered: what is theirs is missing */
    size_t n_silent;
    bool cut;  /* some node has more locks than it shows */
    bool done; /* CANCEL, END: there was such a session */
};
/* Asks one node, or all (0). Takes no longer than ACTIVITY_WAIT_MS, whoever is dead. */
void activities_ask(struct activities *as, node_id node, const struct activity_question *q,
                    struct arena *mem, struct activity_view *out);
/* Asks the node that a session with this number is on, whichever it may be. */
void activities_ask_of(struct activities *as, const struct activity_question *q, struct arena *mem,
                       struct activity_view *out);
/* Asks the transaction's gateway. Returns false if that answers that no session has it. */
bool activities_may_have_txn(struct activities *as, struct txn_id id);
/* Whose transaction it is; NULL: none of a session. */
const struct activity_session *activity_of_txn(const struct activity_view *v, struct txn_id id);
/* Returns NULL if the view has no such session. */
const struct activity_session *activity_of_id(const struct activity_view *v, uint32_t id);

#endif
