/*
 * sequence_blocks.h - the values that this node has taken from sequences, and hands out.
 *
 * So that not every value costs a commit, a node takes them in blocks: CACHE n at a time, or by
 * default as many as demand calls for. The unused rest of a block becomes a gap, unless no other
 * node has taken values since.
 *
 * A block is leased. The sequence's row records until when any node may use one, and setval()
 * waits for that time. So no value from before a setval() is handed out after it has returned.
 * A setval() that goes back takes effect only after that wait. It first revokes the leases, so that
 * nodes wait for it too, instead of handing out values that it is about to give again.
 *
 * An ordered sequence (explicit CACHE 1) serves a statement only from blocks that were taken after
 * the statement first asked. So its values exceed those of every statement that ended earlier, on
 * any node. Concurrent statements of a node share one commit.
 *
 * Threads: any. Calls run transactions of their own and block as those do. The caller's
 * transaction must not hold the lock on the sequence's row (see sequence_own.h).
 */
#ifndef MRD_SQL_SEQUENCE_BLOCKS_H
#define MRD_SQL_SEQUENCE_BLOCKS_H

#include "sql/catalog/sequence.h"

enum {
    /* A lease is longer than the minimum where commits are slow. */
    SEQUENCE_LEASE_MIN_MS = 1000,
    SEQUENCE_LEASE_MAX_MS = 5000,
    /* Size that a block grows to without CACHE. */
    SEQUENCE_BLOCK_MAX = 4096,
    /* Sequences that a node keeps blocks of. The least recently leased one is evicted. */
    SEQUENCE_BLOCKS_MAX = 10000
};

/* The source of txid_current(). It always exists, and has no row until it is first used. */
extern const struct object sequence_of_txns;

struct sequence_blocks;
struct sequence_blocks *sequence_blocks_new(struct txn_space *space);
void sequence_blocks_free(struct sequence_blocks *b); /* NULL is fine */

/* What one statement has taken from ordered sequences. Zero it when the statement begins. */
struct sequence_demand {
    int64_t first_mono_ns;
    int64_t n_taken;
};

struct sequence_call {
    struct txn_patience how;
    /* The catalog that holds the sequence; NULL: it is not ordered. */
    const struct catalog *catalog;
    struct sequence_demand *demand; /* required */
    /* The value must follow all that any node has taken, whatever this node has cached. */
    bool uncached;
};

/* nextval(). 2200H at the end of the sequence. */
enum status sequence_next(struct sequence_blocks *b, const struct object *seq,
                          const struct sequence_call *call, int64_t *out,
                          struct err *err) MRD_CHECKED;
/* How setval() reaches the other nodes. */
struct sequence_peers {
    /* Has each of them call sequence_revoke(). Best effort: it must return soon. */
    void (*revoke)(void *arg, uint32_t id);
    void *arg;
};
/* setval(). Returns once the blocks of other nodes have expired. 22003 beyond the bounds. */
enum status sequence_set(struct sequence_blocks *b, const struct object *seq, int64_t value,
                         bool called, struct sequence_peers peers, const struct txn_patience *how,
                         struct err *err) MRD_CHECKED;
/* Ends this node's lease, so that its next value needs the lock on the row. Does not block. */
void sequence_revoke(struct sequence_blocks *b, uint32_t id);
/* Reads the row, adjusted by sequence_given(). */
enum status sequence_read(struct sequence_blocks *b, const struct object *seq,
                          const struct txn_patience *how, struct sequence_state *out,
                          struct err *err) MRD_CHECKED;
/* If this node took the last block, sets io->last back to the last value that it handed out. With
 * CACHE n it stays at the end of the block, as in PostgreSQL. */
void sequence_given(struct sequence_blocks *b, const struct object *seq, struct sequence_state *io);
/* The same for a caller that has locked the row and will write it. Also ends this node's lease. */
void sequence_suspend(struct sequence_blocks *b, const struct object *seq,
                      struct sequence_state *io);

#endif
