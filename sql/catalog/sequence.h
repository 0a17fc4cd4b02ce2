/*
 * sequence.h - how far sequences have got, and the values that this node has taken from them.
 *
 * A sequence's state is a row of its own, changed by transactions of its own: what it gave is never given again, whatever
 * becomes of the transaction that asked. So that not every value costs a commit, a node takes them in blocks: CACHE says
 * how many; at 1 a block grows and shrinks with the demand. What is left of a block when its node ends is lost: a
 * gap. Blocks of two nodes are not in the order of time. A block that was taken before setval() on another node is used for
 * SEQUENCE_TRUST_MS at most.
 *
 * Threads: any. Calls may block as any transaction does, and none may be made by who has locked the row himself.
 */
#ifndef MRD_SQL_SEQUENCE_H
#define MRD_SQL_SEQUENCE_H

#include "sql/catalog/catalog.h"

enum {
    SEQUENCE_TRUST_MS = 1000,
    SEQUENCE_BLOCK_MAX = 4096, /* that a block grows to by itself */
    SEQUENCE_BLOCKS_MAX =
        10000 /* sequences that a node has blocks of; the longest unused one gives way */
};

/* The row. A reversed sequence's is its counter. */
struct sequence_state {
    int64_t last;
    bool called;         /* `last` has been given; else it comes next */
    uint64_t generation; /* grows when blocks that were taken before are void */
};
/* ST_NOTFOUND: dropped. */
enum status sequence_get(struct txn *t, uint32_t id, enum txn_lock lock, struct sequence_state *out,
                         struct err *err) MRD_CHECKED;
enum status sequence_put(struct txn *t, uint32_t id, const struct sequence_state *s,
                         struct err *err) MRD_CHECKED;
enum status sequence_delete(struct txn *t, uint32_t id, struct err *err) MRD_CHECKED;

/* The next value of a state that is one's own: it is not written yet. */
enum status sequence_advance(const struct object *seq, struct sequence_state *io, int64_t *out,
                             struct err *err) MRD_CHECKED;

/* For a sequence that the transaction has made or changed itself: nobody else can take its values, and they are a part of it. */
enum status sequence_next_own(struct txn *t, const struct object *seq, int64_t *out,
                              struct err *err) MRD_CHECKED;
enum status sequence_set_own(struct txn *t, const struct object *seq, int64_t value, bool called,
                             struct err *err) MRD_CHECKED;

/* txid_current() takes its values of this one, which is always there, and has no row until then. */
extern const struct object sequence_of_txns;

struct sequence_blocks;
struct sequence_blocks *sequence_blocks_new(struct txn_space *space);
void sequence_blocks_free(struct sequence_blocks *b); /* NULL is fine */

/* `seq` is an object that is a sequence; its name is for messages. 2200H at its end. */
enum status sequence_next(struct sequence_blocks *b, const struct object *seq,
                          const struct txn_patience *how, int64_t *out,
                          struct err *err) MRD_CHECKED;
/* 22003 beyond its bounds. */
enum status sequence_set(struct sequence_blocks *b, const struct object *seq, int64_t value,
                         bool called, const struct txn_patience *how, struct err *err) MRD_CHECKED;
/* Where no other node has taken values since, the row says how far this node's block goes: *io goes back to what was given. Not
 * where CACHE was asked for: there it is the block's end, as in PostgreSQL. */
void sequence_given(struct sequence_blocks *b, const struct object *seq, struct sequence_state *io);
/* This node gives nothing more of its block. */
void sequence_give_up(struct sequence_blocks *b, const struct object *seq);
/* What it gave last, as sequence_given() has it. */
enum status sequence_read(struct sequence_blocks *b, const struct object *seq,
                          const struct txn_patience *how, struct sequence_state *out,
                          struct err *err) MRD_CHECKED;

#endif
