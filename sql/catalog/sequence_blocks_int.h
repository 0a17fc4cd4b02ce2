/* What sequence_blocks.c and sequence_next.c share. */
#ifndef MRD_SQL_SEQUENCE_BLOCKS_INT_H
#define MRD_SQL_SEQUENCE_BLOCKS_INT_H

#include <pthread.h>

#include "base/clock.h"
#include "sql/catalog/sequence_blocks.h"

enum {
    WAIT_NS = 10 * NS_PER_MS, /* between two checks whether the statement was cancelled */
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
    uint32_t version;    /* of the newest descriptor seen */
    uint64_t generation; /* newest one known */
    struct txn_id taker; /* the transaction that took the block */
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
    uint32_t ordered_version; /* of the descriptor that `ordered` holds for; 0: none */
    struct request *requests; /* oldest first */
};

struct sequence_blocks {
    struct txn_space *space;
    pthread_mutex_t mu; /* guards all below, and the blocks */
    pthread_cond_t done;
    struct block **items; /* by id */
    size_t n, cap;
};

/* A change of the row. `apply` runs once per attempt, with the id of that attempt. */
struct row_change {
    enum status (*apply)(struct row_change *c, struct txn_id txn, struct err *err);
    const struct object *seq;
    void *arg;
    struct sequence_state state; /* as read; afterwards as committed */
    int64_t began_ns;            /* of the last attempt, before its transaction began */
    tstamp committed;
};

/* Runs the change in a transaction of its own, and retries after conflicts. After a commit with an
 * unknown outcome the next attempt starts from whatever the row holds, which may leave a gap. */
enum status sequence_change_row(struct txn_space *space, struct row_change *c,
                                const struct txn_patience *how, struct err *err) MRD_CHECKED;

/* Finds or creates the block. The caller holds b->mu. */
struct block *sequence_block_locked(struct sequence_blocks *b, const struct object *seq);
/* Is this the last block that was taken from the row? */
bool sequence_took_last(const struct block *k, const struct sequence_state *row);
/* Sets the row back to the last value handed out, if the rest up to io->last is in this block. */
void sequence_return_unused(const struct block *k, const struct sequence *s,
                            struct sequence_state *io);
enum status sequence_check_cancelled(const struct txn_patience *how, struct err *err) MRD_CHECKED;

#endif
