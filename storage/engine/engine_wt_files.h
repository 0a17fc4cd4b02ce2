/*
 * engine_wt_files.h - the files of WiredTiger: as its own calls would treat them, but a full disk takes from the reserve.
 *
 * The library's threads (eviction, log, checkpoints) end everything when a write of theirs meets a full disk, so none may.
 * For engine_wt.c only.
 */
#ifndef MRD_STORAGE_ENGINE_WT_FILES_H
#define MRD_STORAGE_ENGINE_WT_FILES_H

#include <stddef.h>

#include "storage/engine/engine_wt_damage.h"
#include "storage/engine/engine_wt_mark.h"
#include "storage/engine/reserve.h"

/* The reserve, the mark and the damage are borrowed until the connection is closed. */
struct engine_wt_files {
    int dir_fd; /* borrowed: the store's directory, as it was opened */
    struct reserve *reserve;
    struct log_mark *mark;
    struct damage *damage;
    struct data_keys *keys;     /* borrowed; NULL: the store is not encrypted */
    _Atomic int64_t *read_mono; /* borrowed: set when a read has to wait for the disk */
    /* Runs once, when the library has locked the directory and has not yet read or changed the
     * store. Returning false makes wiredtiger_open fail. */
    bool (*on_locked)(void *arg);
    void *arg;
};

/* The part of wiredtiger_open's configuration that makes it use them. */
void engine_wt_files_config(const struct engine_wt_files *env, char *out, size_t size);

#endif
