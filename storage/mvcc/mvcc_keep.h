/*
 * mvcc_keep.h - how long a range of keys keeps its history, where that is not what the store was told.
 *
 * It is an ordinary row under reserved keys, as those of mvcc_dead.h are, written by whoever owns the range. A store that has them finds them by itself; others are told. The
 * rows of both kinds are kept as long as the longest of all histories: a range that has died in one is removed only when it has passed. One range may
 * hold others that begin behind its first key: these count for their keys. Thread: any.
 */
#ifndef MRD_STORAGE_MVCC_KEEP_H
#define MRD_STORAGE_MVCC_KEEP_H

#include "storage/mvcc/horizons.h"
#include "storage/mvcc/mvcc.h"

enum { KEEP_MAX_S = 7 * 24 * 3600 };

struct keep_range {
    struct bytes start, end;
    int64_t ns; /* 0: as long as the longest that any other range has */
};

/* The row that says it; key and value may be NULL. */
void keep_row(struct buf *out_key, struct buf *out_value, const struct keep_range *r);
/* What it says, into mem. False: malformed. */
bool keep_parse(struct bytes key, struct bytes value, struct arena *mem, struct keep_range *out);
/* All such rows have keys in [start, end). */
void keep_rows(struct buf *out_start, struct buf *out_end);

struct keeps {
    int64_t ns; /* of all other keys */
    struct keep_range *at;
    size_t n; /* by start; none meets another */
};

/* As these rows say; ns: of all other keys. Into mem, with the keys. */
void keeps_make(const struct keep_range *rows, size_t n, int64_t ns, struct arena *mem,
                struct keeps *out);
/* As the rows in this engine say now. */
enum status keeps_load(struct engine *e, int64_t ns, struct arena *mem, struct keeps *out,
                       struct err *err) MRD_CHECKED;
void keeps_copy(const struct keeps *k, struct arena *mem, struct keeps *out);
/* Where the horizons should be at `now`, not above the limit, and never below what they were. They move in steps of a tenth of the history, which are the same for all
 * ranges that keep as much. The caller's, for free(). */
struct horizons *keeps_raise(const struct keeps *k, const struct horizons *before, tstamp now,
                             tstamp limit);
/* The earliest `now` at which keeps_raise takes a horizon in [start, end) past `written`, of those
 * that `h` has below it. 0 if all have passed it. An empty end is above all keys. */
tstamp keeps_due(const struct keeps *k, const struct horizons *h, struct bytes start,
                 struct bytes end, tstamp written);

#endif
