/*
 * slot_rows.h - replication slots, as rows of a system table.
 *
 * Each call is a transaction of its own. The slot's advisory lock admits one session at a time, and
 * the row's `claim` rejects the writes of a session that has lost that lock (LR6).
 * Thread: any; calls block.
 */
#ifndef MRD_SQL_CHANGES_REPLICATION_SLOT_ROWS_H
#define MRD_SQL_CHANGES_REPLICATION_SLOT_ROWS_H

#include "sql/catalog/publication.h"

enum { SLOTS_MAX = 100 }; /* also the setting max_replication_slots */

struct slot_row {
    const char *name;
    /* The slot's database, and the publications that it has streamed last. */
    struct publication_names publications;
    bool temporary;
    bool streaming;
    uint32_t pid; /* of the session that has claimed it; 0 once that has released it */
    tstamp claim; /* identifies the last claim */
    tstamp confirmed, sent;
    tstamp quiet; /* `publications` have no change above `confirmed` and up to here (LR7) */
};

/* Returns the LSN at which a stream of the slot's last publications starts. */
static inline tstamp slot_restart_lsn(const struct slot_row *s)
{
    return s->quiet > s->confirmed ? s->quiet : s->confirmed;
}

/* All pointers are borrowed for the call. */
struct slot_table {
    struct txn_space *space;
    struct txn_patience how;
};

/* Returns all rows in order of name, in mem. */
enum status slot_rows_list(struct slot_table t, struct arena *mem, struct slot_row **out,
                           size_t *out_n, struct err *err) MRD_CHECKED;
/* The same in the caller's read-only transaction. */
enum status slot_rows_read(struct txn *t, struct arena *mem, struct slot_row **out, size_t *out_n,
                           struct err *err) MRD_CHECKED;
struct slot_claimant {
    uint32_t pid;
    /* Called with the row locked. An error leaves the claim to its present holder. */
    enum status (*check)(void *arg, struct err *err);
    void *arg;
};
/* Claims a slot for a session, and returns its row in mem. ST_NOTFOUND: there is none. */
enum status slot_row_claim(struct slot_table t, const char *name, struct slot_claimant by,
                           struct arena *mem, struct slot_row *out, struct err *err) MRD_CHECKED;
/* Writes a new row. 42710 if another session has created one of that name. */
enum status slot_row_create(struct slot_table t, const struct slot_row *row,
                            struct err *err) MRD_CHECKED;
/* 55006 if the slot was claimed or dropped by another session since. */
enum status slot_row_update(struct slot_table t, const struct slot_row *row,
                            struct err *err) MRD_CHECKED;
/* Does nothing in that case. */
enum status slot_row_delete(struct slot_table t, const struct slot_row *row,
                            struct err *err) MRD_CHECKED;

#endif
