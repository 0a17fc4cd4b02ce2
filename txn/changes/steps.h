/*
 * steps.h - records the order of a transaction's row changes, and the rows that it overwrites.
 *
 * A commit stores only the last value of each key. A step adds what a replay of the transaction
 * needs: the change's number, and the row's value before it if the transaction wrote that itself.
 * A step is a tracked tombstone right behind its row's key, and its note holds the content. So it
 * is rolled back, placed, replicated and collected like the row, and no read sees it.
 * docs/internals/replication.md has the rules (LR4). Thread: the transaction's.
 */
#ifndef MRD_TXN_CHANGES_STEPS_H
#define MRD_TXN_CHANGES_STEPS_H

#include "storage/mvcc/mvcc_changes.h"
#include "txn/txn.h"

struct step_log;

/* Transactions that write different rows may commit with the same timestamp. */
struct step_id {
    uint64_t writer; /* tells those apart */
    uint64_t number; /* rises with each change of the writer, from 1; 0: there is no step */
};

struct step_change {
    struct bytes old_key, new_key; /* the first is empty for an insert, the second for a delete */
    bool needs_step;               /* even if its place in the order is known without one */
};

/* Call it right before the tracked writes of one row change. It does nothing until the cluster
 * version allows FEATURE_STEPS. */
enum status txn_record_step(struct txn *t, const struct step_change *c,
                            struct err *err) MRD_CHECKED;
void step_log_free(struct step_log *log);

/* One stored piece of a step. A change of a row's key has a step under each key. */
struct step_piece {
    struct step_id id;
    struct bytes row_key;
    bool rewrites;      /* the transaction had written this key before */
    bool has_row;       /* with `rewrites`: that write was no deletion */
    struct bytes value; /* with `has_row`: a part of what it wrote */
    bool continues;     /* the next piece has more of that */
};

static inline bool change_is_step(const struct row_change *c)
{
    return c->has_new && mvcc_note_is_step(c->new_value);
}
/* The result points into the change. XX001 if that is malformed. */
enum status step_decode(const struct row_change *c, struct step_piece *out,
                        struct err *err) MRD_CHECKED;

#endif
