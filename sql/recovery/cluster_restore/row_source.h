/*
 * row_source.h - the rows of a key span in order, from a backup or from this cluster.
 *
 * Thread: a source belongs to one thread. Reading blocks.
 */
#ifndef MRD_SQL_RECOVERY_CLUSTER_RESTORE_ROW_SOURCE_H
#define MRD_SQL_RECOVERY_CLUSTER_RESTORE_ROW_SOURCE_H

#include "recovery/format/reader.h"
#include "sql/recovery/cluster_restore/state.h"

/* Which rows of this cluster to read. Everything is borrowed. */
struct own_rows {
    struct txn_space *space;
    const bool *cancel;
    /* 0: the present. The scan then moves on to a newer timestamp if its own has expired, so the
     * keys that it has not reached must not be written meanwhile. */
    tstamp ts;
    struct key_spans dead; /* left out; in any order */
};

struct row_source {
    struct backup_scan *backup; /* NULL: the rows are this cluster's */
    struct own_rows own;
    struct bytes end;
    struct buf position;   /* where the next scan begins */
    bool returned;         /* the row at `position` has been returned */
    struct bytes scan_end; /* the end, or where the next dead span begins */
    struct txn *txn;
    struct txn_scan *scan;
};

/* The span is borrowed, and its end is not empty. */
void row_source_open_own(struct row_source *s, const struct own_rows *own, struct key_span span);
void row_source_open_backup(struct row_source *s, struct backup_reader *reader,
                            struct key_span span, enum backup_scan_mode mode);
/* Returns the next row, valid until the next call. At the end its key is empty. */
enum status row_source_next(struct row_source *s, struct backup_record *out,
                            struct err *err) MRD_CHECKED;
void row_source_close(struct row_source *s); /* zeroed memory is fine */

/* The keys of all system tables, and of all user tables. In mem. */
struct key_span system_span(struct arena *mem);
struct key_span user_span(struct arena *mem);

#endif
