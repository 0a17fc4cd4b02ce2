/*
 * op.h - one request of this gateway until it has an answer: finds the leader, waits, asks again.
 *
 * Runs on the caller's thread (op_run) or by kicks on the space's threads (op_start). A leader on this node is asked
 * by a call, another one by a message; an operation that has to wait there is asked for again in between, so that
 * neither side waits for the other without bound.
 *
 * Without a deadline an operation ends after op_timeout without a leader; while a leader has it parked (on a lock)
 * it waits on. What has proposed nothing can be given up at any time; a commit that has, or may have, is settled: one whose
 * fate is unknown becomes a question for its outcome.
 */
#ifndef MRD_TXN_OP_H
#define MRD_TXN_OP_H

#include "txn/gateway/abandoned.h"
#include "txn/range/schema_gate.h"
#include "txn/rpc/op_trace.h"
#include "txn/rpc/pool.h"
#include "txn/rpc/request.h"
#include "txn/txn.h"

struct call_batch;
struct txn_space;
struct op_reply;

enum op_phase { OP_TRY, OP_PARKED, OP_CALLED, OP_PAUSED, OP_OVER };

struct op {
    struct task task; /* first */
    struct txn_space *s;
    struct request rq;
    struct answer a;
    group_id addressed; /* the tablet that its transaction expects to answer; 0: any */
    node_id node;       /* ask this one; 0: the leader */
    bool once;          /* ... and end with ST_RETRY if it cannot answer */
    node_id
        at; /* where locks of the transaction are; 0: nowhere yet. Rises with the first request */
    int64_t deadline_mono_ns; /* 0: none */
    int64_t lock_timeout_ns;  /* of each wait; 0: none */
    const bool *cancel;       /* may be NULL */
    /* op_run: it waits for a lock since 10 ms, since 20, 40 and so on, then once a second; an error ends it. NULL: nobody asks. */
    enum status (*waits_long)(void *arg, struct op *op, struct err *err);
    void *waits_arg;
    void (*finished)(struct op *op, enum status st, struct err *err); /* op_start: its last act */
    struct txn_told told;                                             /* op_leave: set before */
    /* The commit's pass at the schema gate, or NULL. A versioned commit gets one here if it leaves
     * the catalog's tablet. After op_leave, if the commit succeeds while its owner is away, the
     * pass is ended for it and pass->until is 0 after op_run. */
    struct gate_pass *pass;
    bool may_yield; /* a commit that can be retried: it gives way to a schema change (T8) */
    struct call_batch *batch; /* sends its requests to other nodes; borrowed, or NULL */
    /* It ends with ST_RETRY and `handed_back` where it would repeat a request that still waits. */
    bool hands_back;
    struct op_trace trace;
    /* The operation's own, as what follows. */
    bool handed_back;
    _Atomic unsigned n_batch_holds; /* of op_hold_batch(), which its next run releases */
    enum op_phase phase;
    bool in_doubt; /* a commit left, and its answer was lost */
    group_id
        locked_in; /* ... where it may have locks: whoever says how it ended may be another one */
    bool repeated; /* it did, and was sent again: what the last copy met is not the end */
    bool follows; /* nobody leads any more where its locks were: whoever leads the group is asked */
    bool asks_around; /* the last try was not with the leader that is known here */
    bool
        moved; /* ended with ST_RETRY: the group where the transaction has locks does not hold the key any more */
    unsigned n_tries, n_hops;   /* nodes that were asked where the tablet is, and that knew */
    node_id better;             /* whoever was asked last says that this one leads; 0: not that */
    int64_t alone_since;        /* no leader has answered since */
    bool was_extended;          /* ... or since it first heard of another leader after that */
    int64_t waits_since;        /* a leader keeps it waiting since then; 0: none does */
    int64_t first_wait;         /* when any leader first kept it waiting; 0: none has */
    int64_t waited_ns;          /* in earlier waits; counted only under a lock timeout */
    int64_t long_at;            /* when waits_long is due; 0: it does not wait */
    _Atomic bool interrupted;   /* ... at once */
    _Atomic int64_t alarm_mono; /* of an asynchronous one; see alarm.h */
    int64_t due, pause_ns;      /* PAUSED */
    struct leader *leader;      /* on this node, which was asked last */
    struct leader_wait wait;
    _Atomic bool woken;
    struct op_reply *reply; /* CALLED */
    node_id called;         /* a reply from another node is awaited from this one ... */
    int64_t call_until;     /* ... until then */
    int64_t called_mono;    /* when that call was sent */
    node_id led;            /* as it was called: whom this node took for the leader */
    unsigned n_calls;       /* to other nodes, in all */
    node_id denied;         /* the last one that was called, and knew nothing of the tablet */
    unsigned n_silent;      /* calls since the last word */
    struct abandoned left;  /* nodes that did not answer a lock request */
    bool may_arrive;        /* a copy of the request may still be on its way to one of them */
    enum status st;
    struct err err;       /* why not yet, or why not */
    struct op_list *list; /* if it is asynchronous */
    struct op *next, *prev;
};

/* mem: of what the answer holds. */
void op_init(struct op *op, struct txn_space *s, enum request_kind kind, struct arena *mem);
void op_again(struct op *op); /* it has ended, and will be run once more */
/* After it has ended: the lock timeout for a repetition, which goes on with the same wait. */
int64_t op_lock_timeout_left(const struct op *op);
void op_limit(struct op *op, const struct txn_patience *how); /* how NULL: as long as op_timeout */
void op_fini(struct op *op);
enum status op_run(struct op *op, struct err *err) MRD_CHECKED;
/* Returns the status of an operation that has ended, and its error in err. */
enum status op_result(const struct op *op, struct err *err) MRD_CHECKED;
/* Runs a commit until it has been proposed on this node, and leaves it there: true, and `told` runs once. False: it will not run.
 * Either way op_run goes on from there. */
bool op_leave(struct op *op);
/* Of op_run: waits_long is due now. Any thread, as long as the operation has not ended. */
void op_interrupt(struct op *op);
/* op_conflict.c: an error that ends a wait says what was waited for, and for how long. Returns err->st. */
enum status op_say_cause(const struct op *op, int64_t now, struct err *err);
/* Notes that a leader keeps the operation waiting. */
void op_note_wait(struct op *op);
/* Puts the time since the first wait into the request, for a leader that has not seen it. */
void op_report_wait(struct op *op);
void op_start(struct op *op);
/* The same, but its first steps are the caller's, who holds no lock: as far as it gets without waiting. `finished` may run before it returns. What it proposes
 * is quiet: store_rouse comes after the last one. */
void op_start_here(struct op *op);

#endif
