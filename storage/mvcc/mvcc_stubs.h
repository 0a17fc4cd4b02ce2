/*
 * mvcc_stubs.h - this store's list of the large values that have been replaced or deleted (T48).
 *
 * A writer that has not read a row cannot know that it has pieces. The edit that stores the write
 * sees the stub, and lists it in the same engine transaction. Thread: any.
 */
#ifndef MRD_STORAGE_MVCC_STUBS_H
#define MRD_STORAGE_MVCC_STUBS_H

#include "storage/engine/engine.h"
#include "storage/mvcc/large_format.h"

struct engine_editor;

struct replaced_stub {
    struct buf entry; /* its engine key; the caller frees it */
    struct bytes key; /* of its row; points into `entry` */
    struct large_stub stub;
};

/* Lists the stub of a row. It moves the edit's cursor. */
enum status mvcc_list_stub(struct engine_editor *ed, struct bytes key, struct large_stub stub,
                           struct err *err) MRD_CHECKED;
/* If the row is a piece, lists its value, which may have no stub, up to the highest piece that
 * was passed. One thread at a time calls it. */
enum status mvcc_list_piece(struct engine *e, struct bytes key, struct bytes value,
                            struct err *err) MRD_CHECKED;
/* Moves to the next entry, or from zeroed memory to the first. ST_NOTFOUND after the last. */
enum status mvcc_next_stub(struct engine *e, struct replaced_stub *io, struct err *err) MRD_CHECKED;
enum status mvcc_unlist_stub(struct engine *e, const struct replaced_stub *s,
                             struct err *err) MRD_CHECKED;

#endif
