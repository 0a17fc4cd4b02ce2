/*
 * seglog_int.h - the state of a segment log, and how plog.c reads it. For storage/log only.
 *
 * The lock order is write_mu, files_mu, retire_lock, mu. Only `mu` is never held during I/O.
 */
#ifndef MRD_STORAGE_SEGLOG_INT_H
#define MRD_STORAGE_SEGLOG_INT_H

#include <pthread.h>
#include <stdatomic.h>

#include "storage/log/log_index.h"
#include "storage/log/seglog.h"

struct segments {
    ARRAY_OF(struct segment)
};

struct seglog {
    struct engine *engine;   /* borrowed */
    struct log_files *files; /* the engine's */
    uint32_t full_sectors;   /* the size of a full segment */
    atomic_bool is_enabled;

    pthread_mutex_t write_mu; /* held while a frame is written; guards the next two */
    struct log_frame frame;
    struct frame_end previous;

    pthread_mutex_t files_mu; /* held while a file is made or disposed of; guards the next two */
    struct log_file_numbers strays; /* files that LOG does not name, which are to be deleted */
    uint32_t reusable_from;         /* the files of earlier segments are not reused */

    /* Shared by a reader, and exclusive while a retired segment leaves the index. So a place that a
     * reader has found stays valid, and a row that it has not found is in its snapshot of LOG. */
    pthread_rwlock_t retire_lock;

    pthread_mutex_t mu;    /* guards what follows */
    uint32_t first;        /* the number of named.items[0] */
    struct segments named; /* those that LOG names, without gaps */
    struct segments spare; /* retired files that wait for reuse; changed under files_mu too */
    struct frame_end next; /* where the next frame goes; that segment may not exist yet */
    uint64_t sectors_written;
    uint64_t sectors_at_finish; /* sectors_written when all segments were last finished */
    struct log_index index;
};

/* Returns the segment with that number, or one without a file if there is none. */
struct segment seglog_segment_locked(const struct seglog *l, uint32_t number);
/* Adds the write that makes LOG name its first or last segment. */
void seglog_add_name(struct buf *rows, enum row_kind kind, uint32_t number);
/* Makes sure that the segment of `next` exists. If this call makes it, it has at least so many
 * sectors. */
enum status seglog_need_segment(struct seglog *l, uint32_t n_sectors, struct err *err) MRD_CHECKED;
/* Keeps the file of a retired segment for reuse, or deletes it. Takes the file. */
enum status seglog_dispose(struct seglog *l, struct segment s, struct err *err) MRD_CHECKED;

/* Copies the value of a group's promise, head or chosen slot. ST_NOTFOUND if it has none. */
enum status seglog_get(struct seglog *l, enum row_kind kind, group_id group, struct buf *out,
                       struct err *err) MRD_CHECKED;
/* Drops what the segments hold of a group whose row of voters was deleted. */
void seglog_forget(struct seglog *l, group_id group);

/* Reads entries. It may hold an engine cursor, and delays the retiring of a segment. */
struct seglog_reader {
    struct seglog *log;
    struct engine_cursor *table; /* opened when it is first needed */
    struct row_key table_key;    /* the row on which that stands; no length if on none */
    struct block_place cached;   /* the block in `rows`; segment 0: none */
    struct bytes rows;
    struct buf scratch;
};

void seglog_reader_init(struct seglog_reader *r, struct seglog *l);
void seglog_reader_fini(struct seglog_reader *r);
/* Finds the group's first entry at or above a slot. Its row is valid until the next call.
 * ST_NOTFOUND if there is none. */
enum status seglog_seek(struct seglog_reader *r, group_id group, slot_no from,
                        struct row_write *out, struct err *err) MRD_CHECKED;
enum status seglog_read_at(struct seglog_reader *r, struct entry_place place, struct row_write *out,
                           struct err *err) MRD_CHECKED;

#endif
