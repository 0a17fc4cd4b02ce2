/*
 * expiry_pieces.h - a pass of row expiry over a table of several tablets, on their leaders (J10).
 *
 * Each piece finds the first and the last row of its keys, and takes turns over the rows between
 * them. Repeating a turn is harmless, since a DELETE tests each row again. The job adds the results
 * of the pieces to the table's state, and directs them between the turns of other tables.
 *
 * Thread: the task's.
 */
#ifndef MRD_SQL_SERVICES_EXPIRY_PIECES_H
#define MRD_SQL_SERVICES_EXPIRY_PIECES_H

#include "base/key_span.h"
#include "sql/services/expiry_pass.h"

#define EXPIRY_PIECE_KIND "row expiry piece"

/* A piece's `at` begins with one of these. */
enum {
    EXPIRY_PIECE_AT_ROWS = 1, /* and its first and last key, and its state */
    EXPIRY_PIECE_AT_END = 2   /* and its state, unless it had no rows */
};

/* expiry_piece.c: the leader's side. */
void expiry_piece_register(struct sql_database *db);
void expiry_piece_put_args(struct buf *out, const struct progress *p);
/* Sets the span of the table's primary key, in mem. Returns false if pieces cannot use it. */
bool expiry_piece_keys(const struct expiry *x, const struct table *t, struct key_span *out);

/* expiry_spread.c: the job's side. */
/* Continues the spread passes of x->tables, and stops all others. Each slice begins with it. */
void expiry_spreads_resume(struct expiry *x);
/* Takes the place of a turn. Returns false if the job must take the turn itself. */
bool expiry_spread_begin(struct expiry *x, struct progress *p);
/* Directs the pieces until that time, but at least once, or until a pass has ended. Returns whether
 * any pass is still spread. */
bool expiry_spreads_direct(struct expiry *x, int64_t until_mono);
/* Follows a slice that was not saved, and so has lost results. */
void expiry_spreads_stop(struct job_slice *s);

#endif
