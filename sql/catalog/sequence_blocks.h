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
 * A sequence with CACHE 1, the default, is ordered: a value exceeds those of every statement that
 * ended earlier, on any node. Only the last block taken is in use, and other nodes borrow from the
 * node that holds it. Borrowed values serve only statements that asked before the loan. A node
 * takes the next block only when the holder has ended its lease, or the lease has expired.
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

/* A request for values of an ordered sequence, to the node that holds its block. */
struct sequence_borrow {
    uint32_t id, version; /* of the sequence's descriptor */
    uint32_t n_values;
    bool or_revoke; /* the holder ends its lease if it lends nothing */
};

struct sequence_loan {
    struct sequence_range values; /* n is 0 if the node has none */
    uint64_t generation;
    int64_t lease_ns;                 /* the rest of the holder's lease */
    int64_t block_size, block_age_ns; /* for sizing the next block, whichever node takes it */
};

/* How the other nodes are reached. */
struct sequence_peers {
    /* Has each of them call sequence_revoke(). Best effort: it must return soon. */
    void (*revoke)(void *arg, uint32_t id);
    /* Has one call sequence_lend(). Returns false if there is no answer in time. */
    bool (*borrow)(void *arg, node_id from, const struct sequence_borrow *request,
                   int64_t timeout_ns, struct sequence_loan *out);
    void *arg;
};

struct sequence_blocks;
struct sequence_blocks *sequence_blocks_new(struct txn_space *space, struct sequence_peers peers);
void sequence_blocks_free(struct sequence_blocks *b); /* NULL is fine */
/* Records that this node no longer uses its blocks of ordered sequences, so that the others need
 * not wait for the leases. Best effort; it takes at most the time that the leases have left. */
void sequence_blocks_release(struct sequence_blocks *b);

/* What one statement has asked of sequences. Zero it when the statement begins. */
struct sequence_demand {
    int64_t first_mono_ns;
    int64_t n_borrowed;
};

/* How current the caller's descriptor is. ALTER SEQUENCE begins a new generation of the row, and
 * may have committed since the caller read the catalog, for example while it waited for the row.
 * If that cannot be ruled out, the call changes nothing, sets `generation` and returns ST_NOTFOUND.
 * The caller then reads the catalog again, which it must not do with the row locked, and repeats
 * the call with the same struct. */
struct sequence_schema {
    tstamp version;      /* of the catalog that the descriptor is from */
    uint64_t generation; /* the descriptor was read after this one began */
};

struct sequence_call {
    struct txn_patience how;
    struct sequence_schema *schema; /* NULL: the descriptor never changes */
    struct sequence_demand *demand; /* required by nextval() */
    /* The value must follow all that any node has taken, whatever this node has cached. */
    bool uncached;
};

/* nextval(). 2200H at the end of the sequence. */
enum status sequence_next(struct sequence_blocks *b, const struct object *seq,
                          const struct sequence_call *call, int64_t *out,
                          struct err *err) MRD_CHECKED;
/* Serves another node's nextval(). Does not block. */
struct sequence_loan sequence_lend(struct sequence_blocks *b,
                                   const struct sequence_borrow *request);
/* setval(). Returns once the blocks of other nodes have expired. 22003 beyond the bounds. */
enum status sequence_set(struct sequence_blocks *b, const struct object *seq, int64_t value,
                         bool called, const struct sequence_call *call,
                         struct err *err) MRD_CHECKED;
/* Brings a row that is still in `generation` to the state that a transaction reached with the row
 * locked, and could not commit. It goes back only if that transaction called setval(). */
enum status sequence_catch_up(struct sequence_blocks *b, const struct object *seq,
                              uint64_t generation, const struct sequence_state *reached,
                              const struct txn_patience *how, struct err *err) MRD_CHECKED;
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
