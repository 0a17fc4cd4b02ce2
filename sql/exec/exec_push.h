/*
 * exec_push.h - filters of scans that go along to a leader on another node, so that it sends what passes, not the table.
 *
 * Hides how they are written: the columns that they look at, where those stand in an entry, and the conditions
 * (sql/expr/expr_wire.h). The node that reads asks them of what comes as well, so whatever cannot be known there passes: a
 * condition that fails, or takes too long. Thread: a filter that was read belongs to one thread at a time.
 */
#ifndef MRD_SQL_EXEC_PUSH_H
#define MRD_SQL_EXEC_PUSH_H

#include "sql/expr/expr_wire.h"
#include "sql/plan/plan.h"
#include "sql/types/text_rules.h"

enum {
    PUSH_FORMAT = 1,
    PUSH_INTERLEAVED = 2,      /* the same, behind the tables in whose rows they lie */
    PUSH_CORRECTED_FORMAT = 3, /* precedes one of these two: TEXT_RULES_CORRECTED apply */
    PUSH_COLLATED_FORMAT = 4,  /* likewise, for TEXT_RULES_COLLATED */
    PUSH_DISSECTED_FORMAT = 5, /* and for TEXT_RULES_DISSECTED */
    PUSH_COLUMNS_MAX = 256,    /* that are looked at, or are parts of the key; more: it stays */
    PUSH_MEMORY_MAX = 8 * 1024 * 1024, /* of a row's values */
    PUSH_MS = 20                       /* of work in one answer */
};

/* Returns whether keys of other indexes may lie in the spans of the scan. The entries that an
 * interleaved index has in one ancestor's row are adjacent. */
bool push_meets_others(const struct plan *scan);
/* The first *out_n of the scan's filters, as many as can leave, into mem; empty: none can. `ev` has what stands still.
 * A scan of an interleaved table gets a filter in any case, with which the leader skips the other tables. */
struct bytes push_pack(const struct plan *scan, const struct eval *ev, struct arena *mem,
                       size_t *out_n);
/* For the key space: what becomes of them on the other side. */
const struct txn_filters *push_filters(void);

/* What partial aggregates (exec_partial.h) build on. */

/* How to decode the columns in `want`, and the first *out_n filters. More expressions may follow through *out_writer. False: nothing can leave. */
bool push_put_scan(struct buf *out, const struct plan *scan, const bool *want,
                   const struct eval *ev, struct expr_writer *out_writer, size_t *out_n);

/* The same as it was read. It must not be moved. */
struct pushed {
    struct arena mem;     /* of all that follows */
    struct arena row_mem; /* reset at each row */
    struct table table;   /* the columns that were sent, under their names */
    struct index indexes[2];
    bool *want;
    struct frame frame; /* the row at hand */
    struct bx **filters;
    size_t n_filters;
    enum text_rules rules; /* the gateway's: the thread follows them while it evaluates */
    struct func_env env;
    struct eval ev;
    struct expr_reader reader; /* for more expressions, as long as the bytes are at hand */
};
/* Of zeroed memory. False: malformed, or not known here; pushed_fini follows either way.
 * It leaves the thread with p->rules. */
bool pushed_init(struct pushed *p, struct rd *in);
void pushed_fini(struct pushed *p);
/* Decodes the row into the frame, and asks the filters. UNKNOWN: one of the two has failed. */
enum pushed_verdict { PUSHED_PASSES, PUSHED_FAILS, PUSHED_UNKNOWN };
enum pushed_verdict pushed_ask(struct pushed *p, struct bytes key, struct bytes value);

#endif
