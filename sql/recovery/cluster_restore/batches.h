/*
 * batches.h - commits the rows of a part in a pipeline of small transactions.
 *
 * Each batch holds a shared lock on its part's row and checks the claim there (R3). A batch that
 * fails is not sent again: the caller continues from the last position that is surely committed.
 * Thread: the loader's.
 */
#ifndef MRD_SQL_RECOVERY_CLUSTER_RESTORE_BATCHES_H
#define MRD_SQL_RECOVERY_CLUSTER_RESTORE_BATCHES_H

#include <pthread.h>

#include "base/fault.h"
#include "sql/recovery/cluster_restore/state.h"

enum { LOAD_BATCHES_MAX = 4 }; /* in flight */

/* A point in a part: all keys below `next` are processed, and have this digest. */
struct load_position {
    struct buf next;
    struct mvcc_digest digest;
};

struct load_batch {
    struct load_batches *all;
    struct txn *txn;          /* NULL if it had nothing to write */
    struct load_position end; /* what its commit completes */
    bool ended;               /* guarded by all->mu, as the next */
    struct err error;
};

struct load_batches {
    struct txn_space *space; /* borrowed, as the next three */
    const bool *cancel;
    struct faults *faults;
    const struct restore_part *part;

    struct txn *filling;
    size_t n_keys, n_bytes; /* in `filling` */
    struct load_batch sent[LOAD_BATCHES_MAX];
    size_t oldest, n_sent; /* a ring */
    bool failed;
    struct load_position committed;

    pthread_mutex_t mu; /* a leaf */
    pthread_cond_t ended;
};

/* The borrowed fields are set and all others are zero. Begins at `next` with that digest. */
void load_batches_init(struct load_batches *b, struct bytes next, struct mvcc_digest digest);
/* Like load_batches_drain(), after an error. It must precede load_batches_fini(). */
void load_batches_settle(struct load_batches *b);
void load_batches_fini(struct load_batches *b);

/* Writes the row, or deletes it if it is a tombstone. */
enum status load_batches_add(struct load_batches *b, const struct backup_record *row,
                             struct err *err) MRD_CHECKED;
bool load_batches_is_full(const struct load_batches *b);
/* Starts the commit of what was added, which completes the keys below `next`. */
enum status load_batches_send(struct load_batches *b, struct bytes next, struct mvcc_digest digest,
                              struct err *err) MRD_CHECKED;
/* Waits for all batches in flight, and drops what was not sent. Returns the first error. */
enum status load_batches_drain(struct load_batches *b, struct err *err) MRD_CHECKED;

#endif
