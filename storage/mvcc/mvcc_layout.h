/*
 * mvcc_layout.h - the switch from the old form of versions to heads, and what is left of the old.
 *
 * No row is rewritten. A key gets a head at its next write, and the others stay in the old form.
 * A span is settled once each of its keys has at most one old-form version, which is a live row.
 * Collection then has no reason to read its rows again. Thread: any, except where noted.
 */
#ifndef MRD_STORAGE_MVCC_LAYOUT_H
#define MRD_STORAGE_MVCC_LAYOUT_H

#include "base/key_span.h"
#include "storage/engine/engine.h"

/* Makes all later writes use heads. FEATURE_HEADS must be in force, and a store that has it in
 * force must call this before its first write. The caller holds no cursor. */
enum status mvcc_enable_heads(struct engine *e, struct err *err) MRD_CHECKED;
bool mvcc_has_heads(struct engine *e);

/* The first part of a span that is not settled, and the settled spans that touch it. */
struct mvcc_unsettled {
    struct key_span span;
    struct bytes joined_start; /* of the settled span that ends at its start; else its own start */
    struct bytes next_start, next_end; /* the next settled span; empty if there is none */
};

/* Finds that part of `span`, whose start is not empty. The result is in mem. ST_NOTFOUND: the whole
 * span is settled. */
enum status mvcc_find_unsettled(struct engine_cursor *c, struct key_span span, struct arena *mem,
                                struct mvcc_unsettled *out, struct err *err) MRD_CHECKED;
/* Records in x that the part is settled up to `end`. One thread of a store settles spans. */
enum status mvcc_settle(struct engine_txn *x, const struct mvcc_unsettled *part, struct bytes end,
                        struct err *err) MRD_CHECKED;

#endif
