/*
 * statement_stats.h - one node's statistics by database, role and fingerprint.
 *
 * Each session counts into its own recorder, which caches a few entries, so sessions that run the
 * same statement share no cache line. Readers first move all recorders' counts into the table.
 * Only normalized text is stored. When the table is full, the least used entry is folded into one
 * entry with a zero key.
 *
 * Threads: a recorder belongs to its session; the other calls come from any thread.
 * Lock order: the list of recorders, a recorder, a shard of the table.
 */
#ifndef MRD_SQL_STATEMENT_STATS_H
#define MRD_SQL_STATEMENT_STATS_H

#include <pthread.h>

#include "base/array.h"
#include "sql/services/activity/statement_counts.h"

enum {
    STATEMENT_ENTRIES_MAX = 5000, /* on one node, besides those that recorders cache */
    STATEMENT_TEXT_MAX = 1024,    /* bytes of normalized text */
    STATEMENT_RECORDER_SLOTS = 8
};

struct activity_peers; /* sql/services/activity/activity.h */
struct statement_stats;

struct statement_key {
    uint64_t fingerprint;
    uint32_t database, role;
};

/* peers is borrowed; NULL: there are no other nodes. */
struct statement_stats *statement_stats_new(const struct activity_peers *peers);
/* All recorders must be closed. NULL is fine. */
void statement_stats_free(struct statement_stats *all);
const struct activity_peers *statement_stats_peers(const struct statement_stats *all);

struct statement_slot {
    struct statement_key key;       /* owner: the session */
    struct statement_entry *entry;  /* pinned; NULL: unused. Changed under the recorder's mu */
    struct statement_counts counts; /* not yet in the entry; guarded by the recorder's mu */
};

struct statement_recorder {
    struct statement_stats *all;
    struct statement_recorder *next, *prev; /* guarded by the list's lock */
    pthread_mutex_t mu;
    struct statement_slot slots[STATEMENT_RECORDER_SLOTS];
    uint64_t n_replaced; /* owner: the session */
};

void statement_recorder_init(struct statement_recorder *r, struct statement_stats *all);
void statement_recorder_fini(struct statement_recorder *r);
/* Gives a slot to the key. `text` is normalized if the node does not know the key yet. */
struct statement_slot *statement_recorder_load(struct statement_recorder *r,
                                               struct statement_key key, struct bytes text);

/* Returns the slot for a key. It is valid until the next call. */
static inline struct statement_slot *
statement_recorder_slot(struct statement_recorder *r, struct statement_key key, struct bytes text)
{
    for (struct statement_slot *s = r->slots; s < r->slots + STATEMENT_RECORDER_SLOTS; s++)
        if (s->key.fingerprint == key.fingerprint && s->key.role == key.role && s->entry != NULL)
            return s;
    return statement_recorder_load(r, key, text);
}

/* Returns the normalized text. It is valid as long as the slot. */
const char *statement_slot_text(const struct statement_slot *slot);

struct statement_row {
    struct statement_key key;
    const char *text;
    struct statement_counts counts;
};

struct statement_rows {
    ARRAY_OF(struct statement_row)
};
/* Adds the counts to the row "<other>" of the same role and database, which has fingerprint 0.
 * Beyond `owners_max` such rows, it adds them to one with a zero key. */
void statement_rows_add_other(struct statement_rows *io, const struct statement_row *row,
                              size_t owners_max);
/* Compares two rows for qsort(). The more important one comes first. */
int statement_row_by_importance(const void *a, const void *b);

/* Calls fn for each entry with calls, under a lock. The row is borrowed for the call. */
void statement_stats_each(struct statement_stats *all,
                          void (*fn)(void *arg, const struct statement_row *row), void *arg);
/* The same for what has been counted since the last call, so only one reader may use it. Entries
 * that were evicted or reset meanwhile come too, but the less important of them are added up for
 * each role and database, with fingerprint 0. A key may come more than once. */
void statement_stats_take_gains(struct statement_stats *all,
                                void (*fn)(void *arg, const struct statement_row *row), void *arg);
/* Discards the counts of matching entries. A zero field of `which` matches everything. */
void statement_stats_reset(struct statement_stats *all, struct statement_key which);

#endif
