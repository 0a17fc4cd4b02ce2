/*
 * left.h - the policies that the keys of dropped tables and indexes had, where they had a residency.
 *
 * The catalog forgets a policy with its object, and the rows are still there. So each dropped range has a note, which lasts as long as they do. A system table of
 * its own, no part of the catalog's versions. Thread: the transaction's.
 */
#ifndef MRD_SQL_LEFT_H
#define MRD_SQL_LEFT_H

#include "placement/core/wanted.h"
#include "txn/txn.h"

/* Appends a note: those parts of a range that have a residency. */
void left_encode(struct buf *out, const struct wanted_range *parts, size_t n);
/* Calls take() for each part of a note, in `mem`. */
enum status left_decode(struct bytes note, struct arena *mem,
                        void (*take)(void *arg, const struct wanted_range *part), void *arg,
                        struct err *err) MRD_CHECKED;

/* Stores the note of the dropped range that begins at `start`. */
enum status left_put(struct txn *t, struct bytes start, struct bytes note,
                     struct err *err) MRD_CHECKED;
/* ST_NOTFOUND: the range has no note. Else when it was dropped. Takes no lock. */
enum status left_since(struct txn *t, struct bytes start, struct arena *mem, tstamp *out,
                       struct err *err) MRD_CHECKED;
/* The rows are gone. Nothing happens if there is no note. */
enum status left_delete(struct txn *t, struct bytes start, struct err *err) MRD_CHECKED;
/* Each part of each note, in `mem`. Those of a table come before those of indexes that it had lost earlier, which they overlap. */
enum status left_each(struct txn *t, struct arena *mem,
                      void (*take)(void *arg, const struct wanted_range *part), void *arg,
                      struct err *err) MRD_CHECKED;

#endif
