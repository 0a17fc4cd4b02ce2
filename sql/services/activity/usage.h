/*
 * usage.h - how often databases, tables and indexes are used, for the pg_stat_* views.
 *
 * A session counts in its own recorder without a lock, and flushes that to its node's table when a
 * transaction ends. The table is striped by session, so a hot row is not a hot lock. Counts are
 * kept in memory only.
 *
 * Threads: a recorder belongs to its session; the other calls come from any thread. A stripe's lock
 * is a leaf.
 */
#ifndef MRD_SQL_SERVICES_ACTIVITY_USAGE_H
#define MRD_SQL_SERVICES_ACTIVITY_USAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/array.h"

struct activity_peers; /* sql/services/activity/activity.h */
struct usage;

/* The order is part of the answer to other nodes: append only. */
enum usage_counter {
    USAGE_SEQ_SCANS,   /* of a table */
    USAGE_INDEX_SCANS, /* of an index */
    USAGE_INSERTED,    /* these three of a table, and of its database */
    USAGE_UPDATED,
    USAGE_DELETED,
    USAGE_COMMITS, /* the rest of a database */
    USAGE_ROLLBACKS,
    USAGE_DEADLOCKS,
    USAGE_SESSIONS,
    USAGE_BACKENDS, /* the sessions that are open now; survives a reset */
    USAGE_COUNTERS
};

/* Ids. A database's key has no table, and a table's has no index. */
struct usage_key {
    uint32_t database, table, index;
};

struct usage_row {
    struct usage_key key;
    int64_t counts[USAGE_COUNTERS];
};

struct usage_rows {
    ARRAY_OF(struct usage_row)
};

/* peers is borrowed; NULL: there are no other nodes. */
struct usage *usage_new(const struct activity_peers *peers);
void usage_free(struct usage *u); /* NULL is fine */
const struct activity_peers *usage_peers(const struct usage *u);
/* Appends this node's rows. A key may occur several times. */
void usage_list(struct usage *u, struct usage_rows *out);
void usage_reset(struct usage *u, uint32_t database);
/* Forgets the rows of objects that no longer exist. */
void usage_prune(struct usage *u, bool (*exists)(const void *arg, struct usage_key key),
                 const void *arg);

/* Orders rows by key, for qsort() and bsearch(). */
int usage_row_cmp(const void *a, const void *b);

enum { USAGE_RECORDER_ROWS = 16 };

struct usage_recorder {
    struct usage *node;
    unsigned stripe;
    uint32_t database; /* 0: not logged in */
    struct usage_row rows[USAGE_RECORDER_ROWS];
    size_t n_rows;
};

/* Counts a new session. Until then a zeroed recorder ignores everything. */
void usage_recorder_open(struct usage_recorder *r, struct usage *node, uint32_t database);
void usage_recorder_close(struct usage_recorder *r);
/* Adds n to a counter. Temporary tables are not counted. r may be NULL. */
void usage_add(struct usage_recorder *r, uint32_t table, uint32_t index, enum usage_counter counter,
               int64_t n);
void usage_flush(struct usage_recorder *r);

#endif
