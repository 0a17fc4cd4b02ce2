/*
 * request.h - what a gateway asks of a leader, and what it gets: one form for a leader on this node and for one
 * that is reached by messages (wire.h), so that both ways run the same code.
 *
 * Thread: a request belongs to one thread at a time.
 */
#ifndef MRD_TXN_REQUEST_H
#define MRD_TXN_REQUEST_H

#include "txn/admin/admin.h"
#include "txn/cache/cache_gateway.h"
#include "txn/range/leader.h"
#include "txn/rpc/request_kinds.h"
#include "txn/rpc/route.h"
#include "txn/txn.h"

enum {
    REQUEST_SLICE_BYTES = 256 * 1024,
    REQUEST_SLICE_ROWS = 512,
    REQUEST_SPANS_MAX = 256, /* of one VALIDATE or SCANS */
    REQUEST_SIFT_ROWS = 8192 /* looked at for one answer to a filter, or to a long remote scan */
};

/* Modes of GETS besides those of lock.h: not the row is locked, but that it has one, which is the point behind its key. ROW_AND_KEY: both, exclusively. */
enum { REQUEST_KEY_SHARED = LOCK_EXCLUSIVE + 1, REQUEST_KEY_EXCLUSIVE, REQUEST_ROW_AND_KEY };
/* Modes of GET and GETS for TXN_LOCK_AWAIT to TXN_LOCK_NEW_KEY, in the same order (T36). */
enum {
    REQUEST_AWAIT = REQUEST_ROW_AND_KEY + 1,
    REQUEST_AWAIT_DELETER,
    REQUEST_IF_ABSENT,
    REQUEST_NEW_KEY
};

/* Modes of GETS for txn_get_written(), with `t` as its `since`. The second locks no span. */
enum { REQUEST_WRITTEN = REQUEST_NEW_KEY + 1, REQUEST_WRITTEN_KEYS };

struct request {
    enum request_kind kind;
    /* Which one is asked. 0: whoever holds the key. Afterwards it is the one that has answered. */
    group_id group;
    struct leader_ref ref; /* reads with a lock, LOCK, COMMIT; gateway always */
    int mode;              /* enum lock_mode, or one of those above; 0: at t, without a lock */
    tstamp t;
    struct bytes start, end; /* GET, LOCK: start is the key */
    bool reverse;            /* SCAN */
    bool
        background; /* its keys are not counted as load; of a SCAN, which counts as one, other nodes are not told */
    uint64_t limit;
    uint32_t max_rows;
    struct mvcc_item *items; /* GETS: keys, filled with what was found */
    size_t n_items;
    bool visible; /* GETS with a lock: only what is there at t is locked, and found */
    enum txn_patience_for_locks wait; /* of these */
    struct key_span *spans;           /* VALIDATE, SCANS; GET, GETS: reads to validate first */
    size_t n_spans;
    struct leader_commit commit; /* COMMIT, PREPARE; OUTCOME: its id; INTENTS: its writes */
    uint32_t number;             /* INTENTS; UNLOCK: the savepoint */
    struct leader_part part;     /* PREPARE, FATE, DECIDE, KNOWN */
    group_id child;              /* SPLIT; THAW: as leader_thaw's right */
    uint64_t generation;         /* SPLIT, FREEZE to VOID */
    bool stays;                  /* SPLIT */
    struct leader_border border; /* MERGE: the right one's */
    /* COMMIT, PREPARE, VOTE: what the leader went by comes here; NULL: nobody asks. */
    struct part_proof *proof;
    bool look; /* OUTCOME: an id that is not known is not buried, but ST_NOTFOUND */
    /* SCAN: as in txn.h. The gateway asks it of what comes, too. */
    bool (*filter)(void *arg, struct bytes key, struct bytes value);
    void *filter_arg;
    mvcc_skip_fn *skip;
    struct bytes (*filter_packed)(void *arg);
    struct {
        struct bytes key;       /* with `t`, the position of the first change that is wanted */
        tstamp want;            /* it may wait until the span is complete through this timestamp */
    } changes;                  /* CHANGES; `limit` is the size of the answer in bytes */
    struct lease_request lease; /* CACHE_LEASE, with `spans` and `t` */
    struct bytes packed;        /* as it came from another node */
    struct bytes reducer;       /* SCAN: packed; empty: rows come one by one */
    const struct txn_reducers *reducers; /* of the node that runs the request */
    bool
        wants_cause; /* from another node: the gateway reads what an answer WAITS says of the lock */
};

struct request_row {
    struct bytes key, value; /* an empty key: a summary */
    tstamp ts;
};

/* A second use overwrites the first; rows keep their room. */
struct answer {
    struct arena *mem; /* of value, values of items, rows and resume; borrowed */
    struct mvcc_read seen;
    struct route
        where; /* it is not here, but there; also of WHERE. Bytes in mem, or none if it is NULL */
    struct txn_tablet *tablet;     /* TABLET: in mem */
    struct leader_fate fate;       /* PREPARE, FATE */
    struct leader_border border;   /* FREEZE, VOID */
    struct leader_carried carried; /* CARRIED */
    tstamp ts;                     /* GET, COMMIT, OUTCOME, VOTE, POINT */
    struct bytes value;            /* GET */
    size_t n_got;                  /* GETS, VALIDATE, INTENTS: items that are answered */
    struct request_row *rows;
    size_t n_rows, cap_rows, row_bytes;
    bool done;           /* SCAN, DIGEST, OUTCOME: no tablet is left to ask */
    struct bytes resume; /* VALIDATE: as leader_validate has it */
    bool is_validated;   /* GET, GETS: all of the request's spans are */
    struct leader_lease lease;
    struct mvcc_digest digest;
    struct conflict cause; /* it still waits: for what */
};

void answer_fini(struct answer *a); /* zeroed memory is fine */
void answer_add(struct answer *a, struct bytes key, tstamp ts, struct bytes value); /* copies */

/* The key that says whose it is; below: the keys just below it. An empty one that is not below: the first. */
struct bytes request_key(const struct request *rq, bool *out_below);
static inline bool request_validates_first(const struct request *rq)
{
    return rq->n_spans > 0 && (rq->kind == REQUEST_GET || rq->kind == REQUEST_GETS);
}

/* T28: asks another node for a longer slice. Without locks a high limit means nothing else. */
static inline void request_widen_scan(struct request *rq)
{
    if (rq->limit == 0 && rq->mode == 0 && rq->reducer.len == 0)
        rq->limit = REQUEST_SIFT_ROWS;
}

/* Must it be answered by the group that is named, as that holds the locks? */
bool request_is_bound(const struct request *rq);
/* Does the transaction hold locks there afterwards, or may it? */
bool request_locks(enum request_kind kind);

/* As leader.h's operations: w->parked, then run it again. COMMIT: the end comes through rq->commit.done. */
enum status request_run(struct leader *l, struct request *rq, struct answer *a,
                        struct leader_wait *w, struct err *err) MRD_CHECKED;

#endif
