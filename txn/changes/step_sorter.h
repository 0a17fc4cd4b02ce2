/*
 * step_sorter.h - sorts the row changes of one commit by their steps.
 *
 * It keeps them in a write buffer, so what exceeds that memory goes to the node's engine.
 * Thread: one at a time.
 */
#ifndef MRD_TXN_CHANGES_STEP_SORTER_H
#define MRD_TXN_CHANGES_STEP_SORTER_H

#include "txn/changes/steps.h"

struct step_sorter;

/* An insert has an empty old_key, and a delete an empty new_key. */
struct numbered_change {
    struct step_id id;
    uint32_t table; /* the caller's own number for it */
    struct bytes old_key, old_value;
    struct bytes new_key, new_value;
};

struct step_sorter *step_sorter_new(struct txn_space *space);
void step_sorter_free(struct step_sorter *s); /* NULL is fine */

/* Copies the change. 53100 if it needs the disk, and that is full. */
enum status step_sorter_add(struct step_sorter *s, const struct numbered_change *c,
                            struct err *err) MRD_CHECKED;
/* Returns the next change, once all were added; it is valid until the next call. A delete and an
 * insert with one id come as the update that changed the row's key. ST_NOTFOUND: the end. */
enum status step_sorter_next(struct step_sorter *s, struct numbered_change *out,
                             struct err *err) MRD_CHECKED;

#endif
