/*
 * table_restore_pieces.h - loads a large table of a restore on the leaders of its tablets (J10).
 *
 * The pieces tile the keys of the staged table. Each reads the source's keys that differ from its
 * own only in the ids at their start, so together they read every row once. A batch writes the same
 * keys and values when it is repeated, and commits only while the staged table has the version that
 * the job has named (RT2).
 *
 * Thread: the task's.
 */
#ifndef MRD_SQL_RECOVERY_TABLE_RESTORE_PIECES_H
#define MRD_SQL_RECOVERY_TABLE_RESTORE_PIECES_H

#include "sql/recovery/restore/load.h"
#include "sql/recovery/table_restore.h"

#define RESTORE_PIECE_KIND "table restore piece"

/* A piece's `at` is one of these, a byte of flags, and for the first its last key of the source. */
enum { RESTORE_PIECE_AT_ROWS = 1, RESTORE_PIECE_AT_END = 2 };
enum {
    RESTORE_PIECE_STALE_OIDS = 1, /* see restore_loaded */
    RESTORE_PIECE_NO_SOURCE = 2   /* its node cannot open the source, so it has given up */
};

/* table_restore_piece.c: the leader's side. */
void restore_piece_register(struct sql_database *db);
/* `o` has the version of the staged table, and `staged` its keys. */
void restore_piece_put_args(struct buf *out, const struct restore_run *run,
                            const struct restore_load_options *o, struct key_span staged);

/* table_restore_spread.c: the job's side. Loads the table of `o` in pieces, and saves a checkpoint
 * behind it. ST_NOTFOUND, with no error set: the caller must load it, from `o->after`. */
enum status restore_load_in_pieces(struct restore_run *run, const struct restore_load_options *o,
                                   const char *status, struct restore_loaded *out,
                                   struct err *err) MRD_CHECKED;

#endif
