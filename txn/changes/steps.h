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

enum { STEP_IMAGES_MAX = 64 * 1024 * 1024 }; /* bytes of one transaction */

struct step_log;

/* With an image, a step's value is the row before or after the change. */
enum step_image { IMAGE_NONE, IMAGE_OLD, IMAGE_NEW };

/* Transactions that write different rows may commit with the same timestamp. */
struct step_id {
    uint64_t writer; /* tells those apart */
    uint64_t number; /* rises with each change of the writer, from 1; 0: there is no step */
};

struct step_change {
    struct bytes old_key, new_key; /* the first is empty for an insert, the second for a delete */
    bool needs_step;               /* even if its place in the order is known without one */
    struct bytes old_value, new_value; /* only for txn_record_images() */
};

/* Call it right before the tracked writes of one row change. It does nothing until the cluster
 * version allows FEATURE_STEPS. */
enum status txn_record_step(struct txn *t, const struct step_change *c,
                            struct err *err) MRD_CHECKED;
/* Returns whether the transaction has recorded anything, or made a change that needs no step. */
bool txn_has_steps(const struct txn *t);

/* Records something other than a row change at this place in the order, as an image under a key
 * that begins with `prefix`. All later changes get steps. It does nothing if the value equals that
 * of the last event, or before the cluster version allows FEATURE_STEPS. */
enum status txn_record_event(struct txn *t, struct bytes prefix, struct bytes value,
                             struct err *err) MRD_CHECKED;

/* Rows in a bulk-load span (T27) are not tracked, so their steps hold the whole rows, as *images*.
 * Returns whether a change of this key needs those: only after an event. */
bool txn_needs_images(const struct txn *t, struct bytes key);
/* Returns false if the key is too long for a step, or the images have reached STEP_IMAGES_MAX. */
bool txn_has_room_for_images(const struct txn *t, const struct step_change *c);
/* Makes a little more room, for the small tables that follow a large one. */
void txn_extend_images(struct txn *t);
/* It records them even without room. 54000 if a key is too long. */
enum status txn_record_images(struct txn *t, const struct step_change *c,
                              struct err *err) MRD_CHECKED;

/* Returns whether the transaction has written a key in [start, end) outside a bulk-load span. */
enum status txn_has_tracked_span(struct txn *t, struct bytes start, struct bytes end, bool *out,
                                 struct err *err) MRD_CHECKED;

/* What the caller remembers about the last event or image. It is not stored, and goes if that is
 * rolled back. */
struct step_mark {
    uint32_t kind, id, detail;
    uint64_t seq; /* of the transaction's last write when it was added */
};

void txn_add_mark(struct txn *t, uint32_t kind, uint32_t id, uint32_t detail);
/* Returns the first mark of this kind at or after (id, detail), or NULL. It is valid until marks
 * are added or rolled back. */
const struct step_mark *txn_seek_mark(const struct txn *t, uint32_t kind, uint32_t id,
                                      uint32_t detail);

/* Tells the log that the transaction has undone the writes after number `seq`. */
void step_log_go_back(struct step_log *log, uint64_t seq);
void step_log_free(struct step_log *log);

/* One stored piece of a step. A change of a row's key has a step under each key. */
struct step_piece {
    struct step_id id;
    struct bytes row_key;
    bool rewrites;      /* the transaction had written this key before */
    bool has_row;       /* with `rewrites`: that write was no deletion */
    struct bytes value; /* with `has_row`: a part of what it wrote */
    bool continues;     /* the next piece has more of that */
    enum step_image image;
};

static inline bool change_is_step(const struct row_change *c)
{
    return c->has_new && mvcc_note_is_step(c->new_value);
}
/* The result points into the change. XX001 if that is malformed. */
enum status step_decode(const struct row_change *c, struct step_piece *out,
                        struct err *err) MRD_CHECKED;

#endif
