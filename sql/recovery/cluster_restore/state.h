/*
 * state.h - what a cluster restore stores in its system table.
 *
 * A restore, and a standby after it, works in *rounds*. A round takes the cluster from the state
 * of one source timestamp to that of another. It divides the user keys into *parts*, which the
 * nodes claim and load. Threads: that of the transaction.
 */
#ifndef MRD_SQL_RECOVERY_CLUSTER_RESTORE_STATE_H
#define MRD_SQL_RECOVERY_CLUSTER_RESTORE_STATE_H

#include "base/array.h"
#include "recovery/format/folder.h"
#include "txn/txn.h"

/* The numbers of all enums in this file are stored. */
enum restore_row_kind {
    RESTORE_ROW_STATE = 1,
    RESTORE_ROW_PART = 2,      /* by number */
    RESTORE_ROW_DEAD = 3,      /* by first key: a span that the source has dropped, but not we */
    RESTORE_ROW_SOURCE_JOB = 4 /* by the source's key: a schema change to continue after the end */
};

enum round_phase {
    ROUND_NONE = 0,
    ROUND_PLAN = 1, /* the catalog is written, and there are no parts yet */
    ROUND_LOAD = 2,
    ROUND_VERIFY = 3
};

enum round_method {
    ROUND_COMPARE = 0, /* writes the differences between the source's state and this cluster's */
    ROUND_CHANGES = 1, /* writes what incremental backups hold after the applied timestamp */
    ROUND_REVERT = 2   /* compares with this cluster's own last complete state */
};

struct restore_round {
    enum round_phase phase;
    enum round_method method;
    tstamp to; /* the source's timestamp; of ROUND_REVERT a local one */
    bool changed_objects;
    struct mvcc_digest catalog_digest; /* of the objects and sequences, unless ROUND_CHANGES */
};

enum promotion { PROMOTION_NONE = 0, PROMOTION_REQUESTED = 1, PROMOTION_DONE = 2 };

struct restore_state {
    uint64_t job; /* the last one that was started for it */
    const char *destination;
    const char *source; /* the cluster's id */
    tstamp requested;   /* the source timestamp of the first round */
    bool standby, drop_placement;
    uint64_t skip_sequences;
    int64_t keep_dropped_ns; /* how long after the source a standby drops a span */
    /* The destination of its fence, if this cluster follows its successor. Otherwise "". */
    const char *own_fence;

    tstamp applied; /* the source timestamp of the last complete round; 0: there is none */
    bool dirty;     /* a round has begun since then */
    struct restore_round round;
    tstamp dropped_to; /* no span that died later at the source has been dropped here */
    enum promotion promotion;
    tstamp promote_to; /* the source timestamp of a requested promotion; 0: the newest */
    /* Of a requested promotion: why it must do without the destination. Of one that is done: why it
     * may have lost data or left no fence. Otherwise "". */
    const char *warning;
    tstamp promoted_at; /* by the clock of this cluster; 0 before that, or if it is not known */
};

/* Reads the state into mem. ST_NOTFOUND: no restore was ever started in this cluster. */
enum status restore_state_get(struct txn *t, enum txn_lock lock, struct arena *mem,
                              struct restore_state *out, struct err *err) MRD_CHECKED;
/* The same from the value of the state's row, as a backup has it. */
enum status restore_state_decode(struct bytes value, struct arena *mem, struct restore_state *out,
                                 struct err *err) MRD_CHECKED;
enum status restore_state_put(struct txn *t, const struct restore_state *state,
                              struct err *err) MRD_CHECKED;

/* The right to write a part's keys. It is valid until it is replaced, whatever the time. */
struct part_claim {
    struct txn_id id; /* of the transaction that made it, on the loader's node; zero: no claim */
    tstamp expires;   /* before this, no other node takes the part */
};

struct restore_part {
    uint32_t number;
    struct key_span span;
    const char *regions;   /* " eu ch ": only their nodes may read the part; "": any node */
    enum round_phase done; /* the last phase that it has completed */
    struct bytes next;     /* the first key that the current phase has not processed */
    struct mvcc_digest source, target; /* without timestamps, of the keys processed so far */
    struct part_claim claim;
    uint32_t takeovers; /* of expired claims, since the last progress */
    struct err error;   /* that ended the last claim; its status is ST_OK if there was none */
};

enum status restore_part_get(struct txn *t, uint32_t number, enum txn_lock lock, struct arena *mem,
                             struct restore_part *out, struct err *err) MRD_CHECKED;
enum status restore_part_put(struct txn *t, const struct restore_part *part,
                             struct err *err) MRD_CHECKED;
/* Locks the part's row, and fails with ST_RETRY unless it still has the claim that `part` has. */
enum status restore_part_fence(struct txn *t, const struct restore_part *part, enum txn_lock lock,
                               struct err *err) MRD_CHECKED;
/* All parts by number, in mem. `t` is read-only. */
enum status restore_parts_list(struct txn *t, struct arena *mem, struct restore_part **out,
                               size_t *out_n, struct err *err) MRD_CHECKED;

struct pending_drop {
    struct key_span span;
    tstamp died; /* the source's timestamp; TSTAMP_MAX if release 0.2.0 wrote the row */
};

struct pending_drops {
    ARRAY_OF(struct pending_drop)
};

enum status restore_dead_put(struct txn *t, struct pending_drop drop, struct err *err) MRD_CHECKED;
enum status restore_dead_delete(struct txn *t, struct key_span span, struct err *err) MRD_CHECKED;
/* Appends all RESTORE_ROW_DEAD rows to *io, with their spans in mem. */
enum status restore_dead_list(struct txn *t, enum txn_lock lock, struct arena *mem,
                              struct pending_drops *io, struct err *err) MRD_CHECKED;

/* Replaces `key` by what all keys of that kind begin with. */
void restore_row_prefix(struct buf *key, enum restore_row_kind kind);

struct row_visitor {
    enum status (*fn)(void *arg, struct bytes key, struct bytes value, struct err *err);
    void *arg;
};

/* Visits the rows whose keys begin with the prefix. The visitor may write in `t`. */
enum status prefix_each(struct txn *t, struct bytes prefix, enum txn_lock lock,
                        struct row_visitor visitor, struct err *err) MRD_CHECKED;
enum status restore_rows_each(struct txn *t, enum restore_row_kind kind, enum txn_lock lock,
                              struct row_visitor visitor, struct err *err) MRD_CHECKED;
enum status restore_rows_delete(struct txn *t, enum restore_row_kind kind,
                                struct err *err) MRD_CHECKED;

#endif
