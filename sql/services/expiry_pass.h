/*
 * expiry_pass.h - a pass of row expiry over one table: its state, and the turns that advance it.
 *
 * Thread: the task's.
 */
#ifndef MRD_SQL_SERVICES_EXPIRY_PASS_H
#define MRD_SQL_SERVICES_EXPIRY_PASS_H

#include "sql/services/expiry.h"

enum {
    PAUSE_MIN_S = 2,
    PAUSE_MAX_S = 600,
    /* A table is scanned ten times per ttl, and rests ten times as long as the scan took. */
    PAUSE_FACTOR = 10
};

enum pass_flag {
    PASS_OPEN = 1,     /* the pass has begun and not ended */
    PASS_BACKWARD = 2, /* it scans in descending key order */
    PASS_FAILED = 4,   /* it has had an error */
    PASS_SLOW_ROW = 8, /* it has left a row to the background thread */
    PASS_SPREAD = 16   /* it runs in pieces (expiry_pieces.h) */
};

/* The state of one table. It is stored in job.at. */
struct progress {
    const struct table *table;
    size_t n_in_database; /* tables with a ttl; not stored */
    unsigned flags;       /* of the current or the last pass */
    const char *key;      /* the last row that the pass has dealt with; "": none */
    size_t scan_rows, delete_rows;
    tstamp last_turn; /* when it ended */
    int64_t rest_ns;  /* the least time from then to the next turn */
    int64_t scan_ns;  /* spent on scanning in this pass */
    /* Rows that a foreign key kept, in this pass and in the one that it repeats (0: none). */
    uint64_t n_referenced, n_referenced_before;
    const char *sqlstate, *error; /* the last error; "" after a pass without one */

    /* While PASS_SPREAD is set. `last_turn` is then the time at which the pass began. */
    struct bytes pieces;   /* those that remain */
    uint64_t n_counted;    /* their rows that job.n_done includes */
    const char *waits_for; /* why one of them does not advance; not stored */

    /* In the state of one piece: the keys of its first and its last row. Otherwise NULL. */
    const char *first, *last;
};

struct expiry {
    struct sql_database *db;
    struct job_slice *slice;
    const struct catalog *catalog;
    struct progress *tables; /* all that have a ttl, by id */
    size_t n_tables;
    int64_t began_mono_ns;
};

static inline int64_t clamp(int64_t v, int64_t least, int64_t most)
{
    return v < least ? least : v > most ? most : v;
}

tstamp expiry_now(const struct expiry *x);

/* Returns the state of a table that has had no pass. */
struct progress pass_new(const struct table *t);
void pass_write(struct buf *out, const struct progress *p);
/* The caller sets the table. */
struct progress pass_read(struct rd *r, struct arena *mem);

uint32_t pass_database(const struct expiry *x, const struct progress *p);
/* Returns why no row of the table can expire yet, or NULL. */
const char *pass_obstacle(const struct expiry *x, const struct table *t);
/* Begins a pass unless one is open, scans the next rows, and deletes those that are due. */
void pass_take_turn(const struct expiry *x, struct progress *p);
void pass_note_failure(const struct expiry *x, struct progress *p, const struct err *why);
void pass_end(struct progress *p);

#endif
