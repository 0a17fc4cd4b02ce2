/*
 * memspace.h - the key space of txn/txn.h in memory, for unit tests of sql.
 *
 * One process, one mutex, no node: an ordered map of versioned keys. Transactions read a snapshot taken at
 * their begin and are checked when they commit (a key or range that was read and has changed since is
 * 40001), which gives the same answers as locks without ever blocking. Own writes, tombstones, reverse
 * scans, rollback, schema versions and AS OF reads behave as txn.h promises.
 */
#ifndef MRD_TESTS_MEMSPACE_H
#define MRD_TESTS_MEMSPACE_H

#include "txn/admin/shown.h"
#include "txn/txn.h"

struct txn_space *memspace_new(void);
void memspace_free(struct txn_space *s);
/* The next n commits fail with ST_ABORT 40001, as if wounded. */
void memspace_wound(struct txn_space *s, int n);

/* It is this node's; 1 if nobody says so. Locks and their holders are what the test says: borrowed. */
struct memspace_shown {
    node_id node;
    struct txn_shown_lock *locks;
    size_t n_locks;
    struct txn_shown_holder *holders;
    size_t n_holders;
};
void memspace_show(struct txn_space *s, const struct memspace_shown *shown);

/* fn runs after every commit, on the thread that made it, and may use the space; its own commits do not call it. NULL: no
 * more. One thread at a time. */
void memspace_after_commit(struct txn_space *s, void (*fn)(void *arg), void *arg);

/* For txn_get(): a tombstone is found too, with an empty value. */
#define MEMSPACE_WITH_TOMBSTONES ((enum txn_lock)(TXN_LOCK_ROW_AND_KEY + 1))
/* What txn_get_written() has done in any space, and the horizon that it assumes. */
extern struct memspace_written {
    _Atomic uint64_t n_calls, n_refused;
    _Atomic tstamp horizon;
} memspace_written;

struct memspace_stats {
    uint64_t gets, scans, scanned, commits, aborts;
    uint64_t filters, packed; /* scans with a filter; those whose filter could go to another node */
    uint64_t dropped;         /* rows that the filter did not let pass */
    uint64_t kept_back;       /* rows that another node would not have sent */
    uint64_t lost;            /* of these, wanted ones: none, but where the statement was ending */
    uint64_t reduced;         /* rows that came in summaries */
};
/* Transactions, ended ones too, whose last reads neither txn_answer nor a commit has covered. */
uint64_t memspace_untold(struct txn_space *s);
struct memspace_stats memspace_stats(struct txn_space *s);
/* The last filter that could go to another node, as it would. */
struct bytes memspace_packed(const struct txn_space *s);

/* Wherever a scan takes summaries, they follow its first row, each of so many rows; 0: none does. Not while others use the space. */
enum { MEMSPACE_SLICE_ROWS = 5 }; /* unless a test says otherwise */
void memspace_reduce_by(struct txn_space *s, size_t n_rows);
/* The last reducer, packed. */
struct bytes memspace_reducer(const struct txn_space *s);

#endif
