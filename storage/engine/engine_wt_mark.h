/*
 * engine_wt_mark.h - the log mark: a file that records how far WiredTiger's log has been synced.
 *
 * The log alone cannot show that its end is missing. The mark is written after each sync of the log
 * has returned, and is not synced with it, so any version of it that reaches the disk is a true
 * lower bound. It is exact after a crash of the process. After a power loss it is at least as new
 * as the last log_mark_sync().
 *
 * The mark is derived from the file operations that engine_wt_files.c observes, not from what the
 * library promises. Thread: any. `mu` is a leaf lock and is never held during a sync.
 */
#ifndef MRD_STORAGE_ENGINE_WT_MARK_H
#define MRD_STORAGE_ENGINE_WT_MARK_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/log.h"
#include "base/status.h"
#include "storage/engine/reserve.h"

#define LOG_MARK_FILE   "log.synced"
#define LOG_FILE_PREFIX "WiredTigerLog."

/* Records start at multiples of this. The first record of a file is its header. */
enum { LOG_ALIGN = 128 };

/* A position in the log. Files are numbered from 1; file 0 means no position. */
struct log_position {
    uint32_t file;
    uint64_t offset;
};

static inline bool log_position_before(struct log_position a, struct log_position b)
{
    return a.file != b.file ? a.file < b.file : a.offset < b.offset;
}

/* The progress of one open log file. Guarded by the mark's lock. */
struct log_progress {
    uint32_t file;
    uint64_t written;   /* end of the records that were written without a gap; 0: none yet */
    uint64_t synced;    /* the value of `written` when the last completed sync started */
    struct buf pending; /* extents that were written beyond a gap */
};

struct log_mark;

/* `dir` and `log` are borrowed until log_mark_open() and log_mark_close() respectively. */
struct log_mark *log_mark_new(const char *dir, struct logger *log);
/* Returns the stored position, or no position if the file is missing or unreadable. */
struct log_position log_mark_read(struct log_mark *m);
/* Creates the file if needed and keeps it current from now on. Call it after recovery. */
enum status log_mark_open(struct log_mark *m, struct reserve *r, struct err *err) MRD_CHECKED;
/* Makes the mark durable if it has changed. Blocks, so keep it off the commit path. */
void log_mark_sync(struct log_mark *m);
/* Syncs and frees the mark. Accepts NULL. */
void log_mark_close(struct log_mark *m);

/* Returns the number of the log file at `path`, or 0 for any other file. */
uint32_t log_file_number(const char *path);

/* File operations. A value from a _begin call goes to the _end call if the sync has succeeded. */
void log_mark_file_renamed(struct log_mark *m, uint32_t file);
uint32_t log_mark_directory_sync_begin(struct log_mark *m);
void log_mark_directory_sync_end(struct log_mark *m, uint32_t renamed);
void log_mark_file_written(struct log_mark *m, struct log_progress *p, uint64_t offset,
                           struct bytes data);
uint64_t log_mark_file_sync_begin(struct log_mark *m, const struct log_progress *p);
void log_mark_file_sync_end(struct log_mark *m, struct log_progress *p, uint64_t written);
bool log_mark_file_is_synced(struct log_mark *m, const struct log_progress *p);
void log_mark_file_closed(struct log_mark *m, struct log_progress *p);

#endif
