/*
 * sequence.h - the row that records how far a sequence has got, and the arithmetic on it.
 *
 * The row is normally changed by transactions of its own (sequence_blocks.h), so a value is never
 * handed out again, whatever becomes of the transaction that asked. sequence_own.h is the
 * exception.
 *
 * Threads: any.
 */
#ifndef MRD_SQL_SEQUENCE_H
#define MRD_SQL_SEQUENCE_H

#include "sql/catalog/catalog.h"

/* Until when nodes may hand out values of the blocks that they hold. */
struct sequence_leases {
    struct txn_id taker; /* the transaction that took the last block; zero: unknown */
    tstamp taker_until;  /* expiry of that block */
    tstamp others_until; /* latest expiry of all other blocks */
};

/* The row. That of a bit-reversed sequence holds its counter. */
struct sequence_state {
    int64_t last;
    bool called;         /* `last` has been given; else it comes next */
    uint64_t generation; /* grows when blocks that were taken before are void */
    /* Stored behind the other fields, where older servers ignore it. Zero if it is absent. */
    struct sequence_leases leases;
    bool may_have_reserve; /* see sequence_reserve.h; it is never cleared */
};
/* The row's key and value, for readers that have no transaction. */
void sequence_key(struct buf *key, uint32_t id);
enum status sequence_decode(struct bytes value, struct sequence_state *out,
                            struct err *err) MRD_CHECKED;
/* Reads the row as it is stored. ST_NOTFOUND: dropped. */
enum status sequence_get_row(struct txn *t, uint32_t id, enum txn_lock lock,
                             struct sequence_state *out, struct err *err) MRD_CHECKED;
/* The same, advanced by its reserve. */
enum status sequence_get(struct txn *t, uint32_t id, enum txn_lock lock, struct sequence_state *out,
                         struct err *err) MRD_CHECKED;
enum status sequence_put(struct txn *t, uint32_t id, const struct sequence_state *s,
                         struct err *err) MRD_CHECKED;
enum status sequence_delete(struct txn *t, uint32_t id, struct err *err) MRD_CHECKED;

/* Would nextval() at position `a` return a later value than at `b`? */
bool sequence_is_ahead(const struct sequence *s, const struct sequence_state *a,
                       const struct sequence_state *b);

/* The following calls change a state in memory only. Those that take or set a value clear
 * leases.taker, and count its block among the others. */

void sequence_clear_taker(struct sequence_leases *l);
/* Consecutive counter values. */
struct sequence_range {
    int64_t first, n;
};
/* Takes `want` values, or fewer at the sequence's bound. 2200H if there is none. */
enum status sequence_take(const struct object *seq, struct sequence_state *io, int64_t want,
                          struct sequence_range *out, struct err *err) MRD_CHECKED;
/* What nextval() returns for a counter value. */
int64_t sequence_value(const struct sequence *s, int64_t counter);
/* Takes one value, and returns it as nextval() does. */
enum status sequence_advance(const struct object *seq, struct sequence_state *io, int64_t *out,
                             struct err *err) MRD_CHECKED;
/* Applies setval(), and begins a new generation. 22003 beyond the bounds. */
enum status sequence_reset(const struct object *seq, struct sequence_state *io, int64_t value,
                           bool called, struct err *err) MRD_CHECKED;

#endif
