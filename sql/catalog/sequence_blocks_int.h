/* What sequence_blocks.c and sequence_next.c share. */
#ifndef MRD_SQL_SEQUENCE_BLOCKS_INT_H
#define MRD_SQL_SEQUENCE_BLOCKS_INT_H

#include <pthread.h>

#include "base/clock.h"
#include "sql/catalog/sequence_blocks.h"

enum {
    WAIT_NS = 10 * NS_PER_MS, /* between two checks whether the statement was cancelled */
    SEQUENCE_SHARDS = 31,     /* a prime, since tables and indexes take ids between sequences */
    DRIFT_PARTS = 64          /* monotonic clocks differ by less than one part in this many */
};

/* A call of sequence_next() that waits for a commit. It lives on the caller's stack. */
struct request {
    struct request *next;
    int64_t called_ns;
    bool uncached;
    bool served;
    int64_t counter;
};

/* What this node has of one sequence. */
struct block {
    uint32_t id;
    uint32_t version;      /* of the newest descriptor seen */
    uint64_t generation;   /* newest one known */
    tstamp schema_version; /* of the newest catalog under which it was taken or renewed */
    struct txn_id taker;   /* the transaction that took the block */
    /* The values not handed out yet: `left` of them from `next` on, `step` apart. */
    int64_t next, left, step;
    int64_t given; /* the last value handed out, if `any` */
    bool any;
    int64_t size;       /* of the next block, if CACHE does not fix it */
    int64_t got_ns;     /* when the block arrived */
    int64_t cost_ns;    /* how long the last commit took */
    int64_t asked_ns;   /* when the lease was requested */
    int64_t expires_ns; /* when it ends */
    bool busy;          /* a thread is changing the row */
    bool revoked;       /* since the last refill began */
    bool ordered;
    bool borrowed;            /* the values are from another node's block */
    bool lent;                /* another node may still have values of this block */
    int64_t loan_cost_ns;     /* how long the last loan took */
    node_id holder;           /* the node to borrow from ... */
    int64_t holder_until_ns;  /* ... until its lease ends, as far as is known */
    struct request *requests; /* oldest first */
};

/* The blocks of the sequences whose ids leave one remainder, so that no mutex is the node's. */
struct sequence_shard {
    pthread_mutex_t mu; /* guards all below, and the blocks */
    pthread_cond_t done;
    struct block **items; /* by id */
    size_t n, cap;
};

struct sequence_blocks {
    struct txn_space *space;
    struct sequence_peers peers;
    _Atomic size_t n_blocks; /* in all shards */
    struct sequence_shard shards[SEQUENCE_SHARDS];
};

static inline struct sequence_shard *sequence_shard_of(struct sequence_blocks *b, uint32_t id)
{
    return &b->shards[id % SEQUENCE_SHARDS];
}

/* A change of the row. `apply` runs once per attempt, with the id of that attempt. */
struct row_change {
    enum status (*apply)(struct row_change *c, struct txn_id txn, struct err *err);
    const struct object *seq;
    void *arg;
    struct sequence_schema *schema; /* or NULL */
    uint64_t known_generation;      /* one that `seq` is known to describe */
    struct sequence_state state;    /* as read; afterwards as committed */
    int64_t began_ns;               /* of the last attempt, before its transaction began */
    int64_t next_began_ns;          /* before the transaction of the next attempt */
    tstamp committed;
    bool skip; /* set by `apply`: the row is not written */
};

/* Runs the change in a transaction of its own, and retries after conflicts. After a commit with an
 * unknown outcome the next attempt starts from whatever the row holds, which may leave a gap. */
enum status sequence_change_row(struct txn_space *space, struct row_change *c,
                                const struct txn_patience *how, struct err *err) MRD_CHECKED;

/* With the row locked: if another node holds the block of this ordered sequence, borrows up to
 * n_values from it. If *out has none, no other node uses a block any longer. */
enum status sequence_ask_holder(struct sequence_blocks *b, const struct row_change *c,
                                uint32_t n_values, const struct txn_patience *how,
                                struct sequence_loan *out, struct err *err) MRD_CHECKED;
/* Limits the wait for another node to the statement's deadline. */
int64_t sequence_peer_timeout(const struct txn_patience *how, int64_t limit_ns);

/* Returns NULL if this node has no block of the sequence. The caller holds its shard's mutex. */
struct block *sequence_find_locked(const struct sequence_shard *h, uint32_t id);
/* Finds or creates the block. The caller holds its shard's mutex. */
struct block *sequence_block_locked(struct sequence_blocks *b, const struct object *seq);
void sequence_revoke_locked(struct block *k);
/* Is this the last block that was taken from the row? */
bool sequence_took_last(const struct block *k, const struct sequence_state *row);
/* Records that this node no longer uses the block. The lease of lent values stays in the row. */
void sequence_drop_lease(const struct block *k, struct sequence_state *io);
/* Sets the row back to the last value handed out, if the rest up to io->last is in this block. */
void sequence_return_unused(const struct block *k, const struct sequence *s,
                            struct sequence_state *io);
enum status sequence_check_cancelled(const struct txn_patience *how, struct err *err) MRD_CHECKED;

#endif
