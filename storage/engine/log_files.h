/*
 * log_files.h - the numbered files in which an engine's store keeps its log segments.
 *
 * Hides whether they are files of the directory `log` or part of a memory disk. Content is durable
 * after log_file_sync(), and names are after log_files_sync(). A crash leaves each sector of an
 * unsynced write old or new. Errors and fault points are those of engine.h: a full disk is
 * ST_REJECT 53100, and after ST_FATAL no write to the files or the tables succeeds (E4).
 *
 * Threads: any. One thread at a time creates or renames files, and one at a time writes each file.
 */
#ifndef MRD_STORAGE_LOG_FILES_H
#define MRD_STORAGE_LOG_FILES_H

#include "base/array.h"
#include "storage/engine/engine.h"

struct log_files;
struct segment_file;

enum { LOG_SECTOR = 512 }; /* the unit that a disk writes atomically */

struct log_file_numbers {
    ARRAY_OF(uint32_t)
};

/* An overlay returns the files of its base, which its user must not change. */
struct log_files *engine_log_files(struct engine *e);
/* Syncs LOG if it has commits that were not synced, so that they are durable before whatever is
 * written to a file next (E1). */
enum status engine_sync_earlier_commits(struct engine *e, struct err *err) MRD_CHECKED;

/* Appends the numbers of all files, in no order. */
enum status log_files_list(struct log_files *d, struct log_file_numbers *out,
                           struct err *err) MRD_CHECKED;
/* ST_NOTFOUND: another program has deleted the file. */
enum status log_files_rename(struct log_files *d, uint32_t from, uint32_t to,
                             struct err *err) MRD_CHECKED;
/* A missing file is no error. */
enum status log_files_remove(struct log_files *d, uint32_t number, struct err *err) MRD_CHECKED;
enum status log_files_sync(struct log_files *d, struct err *err) MRD_CHECKED;
/* Returns the error that a commit would get now, before anything is written. */
enum status log_files_admit(struct log_files *d, struct err *err) MRD_CHECKED;
/* Adds to engine_stats.log_bytes. */
void log_files_count(struct log_files *d, uint64_t bytes);
/* Raises ST_FATAL XX001 with the file's name and the remedy. */
enum status log_files_damaged(struct log_files *d, uint32_t number, const char *reason,
                              struct err *err) MRD_CHECKED;

/* Opens a file and syncs it: a process that was killed may have left it unsynced. ST_NOTFOUND if it
 * is missing. */
enum status log_file_open(struct log_files *d, uint32_t number, struct segment_file **out,
                          uint64_t *out_size, struct err *err) MRD_CHECKED;
/* The file must not exist. ST_RETRY if the process is out of descriptors. */
enum status log_file_create(struct log_files *d, uint32_t number, struct segment_file **out,
                            struct err *err) MRD_CHECKED;
void log_file_close(struct segment_file *f); /* accepts NULL */
/* Returns whether another program has deleted the open file. It can still be read. */
bool log_file_is_deleted(struct segment_file *f);

/* Bytes beyond the end of the file are read as zeros. */
enum status log_file_read(struct segment_file *f, uint64_t offset, uint8_t *out, size_t len,
                          struct err *err) MRD_CHECKED;
/* Appends to a file that is being made. It may draw on the disk reserve. */
enum status log_file_extend(struct segment_file *f, uint64_t offset, struct bytes data,
                            struct err *err) MRD_CHECKED;
/* Overwrites whole sectors. Every failure is ST_FATAL, because some may have been written. */
enum status log_file_overwrite(struct segment_file *f, uint64_t offset, struct bytes data,
                               struct err *err) MRD_CHECKED;
/* Every failure is ST_FATAL. */
enum status log_file_sync(struct segment_file *f, struct err *err) MRD_CHECKED;

#endif
