/*
 * journal.h - the files in which a node keeps its incident history.
 *
 * Each table has a share of the space, and loses its oldest segments when that is used up or when
 * they are seven days old. Blocks wait in a bounded queue until journal_write() stores them, so a
 * full or hanging disk delays no caller. Nothing is synced, and no failure stops the node.
 *
 * Thread: journal_write() from one thread at a time; the others from any.
 */
#ifndef MRD_TOOLS_MERIDIAND_JOURNAL_JOURNAL_H
#define MRD_TOOLS_MERIDIAND_JOURNAL_JOURNAL_H

#include "base/metrics.h"
#include "sql/sysviews/history_tables.h"
#include "tools/meridiand/journal/journal_segment.h"
#include "tools/meridiand/monitor/rows.h"

enum {
    JOURNAL_DAYS = 7,
    JOURNAL_QUEUE_BYTES = 512 * 1024, /* of one table; beyond it the oldest blocks are dropped */
    JOURNAL_TIGHT_BYTES = 256 * 1024  /* of events and problems, written although space is short */
};

struct journal;

struct journal_options { /* all borrowed */
    const char *data_dir;
    struct data_keys *keys; /* NULL: the store is not encrypted */
    uint64_t bytes_max;
    struct logger *log;
    struct metrics *metrics;
};

/* Lists the files that earlier runs have left. */
struct journal *journal_open(const struct journal_options *options);
void journal_close(struct journal *j); /* discards what is not written */

/* Queues the rows as one block. Reads find it by time_us. */
void journal_add(struct journal *j, enum history_kind kind, int64_t time_us,
                 const struct text_rows *rows);

struct journal_conditions {
    int64_t now_us;     /* a time that has certainly passed; 0: unknown, so nothing expires */
    bool disk_is_tight; /* most blocks stay in the queue */
};
/* Writes the queued blocks, and removes the segments that are due. */
void journal_write(struct journal *j, struct journal_conditions now);

/* A position in the blocks of one table whose times are in (from_us, to_us]. */
struct journal_cursor {
    enum history_kind kind;
    int64_t from_us, to_us;
    uint64_t segment; /* the lowest number that is still to be read */
    bool has_ended, has_met_damage;
};
/* Visits the blocks of the next segment. The queue follows the last one. */
void journal_read(struct journal *j, struct journal_cursor *cursor, struct block_visitor visit);
/* Visits the blocks of a table's newest segment. */
void journal_read_newest(struct journal *j, enum history_kind kind, struct block_visitor visit);

#endif
