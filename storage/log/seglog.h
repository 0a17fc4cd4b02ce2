/*
 * seglog.h - the log of a store: the table LOG, and the segment files in front of it (L1 to L7).
 *
 * A batch of writes is appended to the current segment as one frame. The state of the log is that
 * of LOG after all frames, in order, and plog.h reads it so. Retiring the oldest segment moves what
 * is still needed of it into LOG. A store whose cluster version has no segments yet writes its
 * batches to LOG.
 *
 * Threads: one thread writes, one prepares and one retires; the other calls are for any thread.
 * Errors are those of engine_commit().
 */
#ifndef MRD_STORAGE_SEGLOG_H
#define MRD_STORAGE_SEGLOG_H

#include "base/ids.h"
#include "storage/engine/engine.h"

struct seglog;
struct store;

enum {
    SEGLOG_SEGMENT_BYTES = 16 * 1024 * 1024, /* the default size of a full segment */
    SEGLOG_KEPT_SEGMENTS = 16 /* the log is retired beyond the size of so many full segments */
};

struct seglog_options {
    struct engine *engine; /* borrowed, as is the logger */
    struct logger *log;
    uint64_t segment_bytes; /* 0: SEGLOG_SEGMENT_BYTES */
};

struct seglog *store_log(struct store *s);

/* Checks and replays the segments, and changes no file. ST_FATAL XX001 if one is damaged or
 * missing. */
enum status seglog_open(const struct seglog_options *opts, struct seglog **out,
                        struct err *err) MRD_CHECKED;
void seglog_close(struct seglog *l); /* accepts NULL */

/* Lets later batches go to segments. A store that has had one needs no such call. */
void seglog_enable(struct seglog *l);
bool seglog_is_enabled(const struct seglog *l);
/* Makes a batch of plog.h durable, after every earlier commit to LOG. A crash leaves all of the
 * groups' rows or none. After ST_RETRY or ST_REJECT it may be written again. */
enum status seglog_write(struct seglog *l, struct bytes rows, struct err *err) MRD_CHECKED;

/* Returns whether the current segment is half full and has no successor yet. */
bool seglog_wants_next(struct seglog *l);
/* Creates that successor if it is wanted and the disk has room. Otherwise seglog_write() does so
 * when it must. */
enum status seglog_prepare(struct seglog *l, struct err *err) MRD_CHECKED;

struct seglog_usage {
    uint32_t first;         /* the oldest segment; equal to `current` if none is finished */
    uint32_t current;       /* the segments below it are finished: they get no more frames */
    uint32_t first_kept;    /* the segments below it are finished and beyond the size limit */
    uint64_t file_bytes;    /* of all files, also those that wait for reuse */
    uint64_t written_bytes; /* of frames, since the log was opened */
    uint64_t segment_bytes;
};
struct seglog_usage seglog_usage(struct seglog *l);

/* Returns the first segment whose file another program has deleted, or 0. For the thread that
 * retires segments. */
uint32_t seglog_find_deleted(struct seglog *l);

/* Finishes all segments, so that the next frame begins a new and small one. No file that exists now
 * will be reused: those that were retired are deleted here, and the others when they are. */
enum status seglog_finish_segments(struct seglog *l, struct err *err) MRD_CHECKED;
/* Finds the next group after *io_group, from 0 on, that has entries in the segments below that
 * number, and the last of those entries. */
bool seglog_next_group_below(struct seglog *l, uint32_t segment, group_id *io_group,
                             slot_no *out_last);
bool seglog_oldest_has_entries(struct seglog *l);
/* Retires the oldest segment, which must be finished. *out_copied: the bytes of its entries that
 * were copied to LOG. No group may be forgotten, nor its entries dropped, meanwhile. */
enum status seglog_retire(struct seglog *l, uint64_t *out_copied, struct err *err) MRD_CHECKED;

/* Moves the log of a store that does not run into LOG, and deletes its segment files. */
enum status seglog_absorb(struct engine *e, struct err *err) MRD_CHECKED;

#endif
