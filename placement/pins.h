/*
 * pins.h - the keys whose replicas people have placed by hand: where no policy is in force, those stay where they are.
 *
 * Rows of database 0, table 24: from the key at which a tablet began to that at which it ended. So both halves of a split stay pinned.
 * Threads: any; each call is a part of the caller's transaction.
 */
#ifndef MRD_PLACEMENT_PINS_H
#define MRD_PLACEMENT_PINS_H

#include "placement/core/view.h"
#include "txn/txn.h"

enum status pins_add(struct txn *t, struct key_span range, struct err *err) MRD_CHECKED;
enum status pins_clear(struct txn *t, struct err *err) MRD_CHECKED;
/* By start; those that meet or overlap are one. Into `mem`. */
enum status pins_list(struct txn *t, struct arena *mem, struct key_span **out, size_t *out_n,
                      struct err *err) MRD_CHECKED;

#endif
