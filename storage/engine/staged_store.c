#include "storage/engine/staged_store.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/durable_file.h"
#include "base/mutant.h"
#include "storage/engine/data_keys.h"
#include "storage/engine/engine_int.h"
#include "storage/engine/engine_wt_mark.h"

#define READY_DIR  "rewrite.ready"
#define MOVING_DIR "rewrite.moving"

/* The files that the copy might not overwrite. The file "WiredTiger" is always overwritten, and
 * until then shows that the directory has a store. */
static const char *const old_files[] = {"WiredTiger+(Log|Preplog|Tmplog).+([0-9])",
                                        "WiredTiger.turtle?(.set)",
                                        "@(WiredTiger|WiredTigerLAS|data|log|meta).wt",
                                        LOG_MARK_FILE,
                                        DATA_KEYS_FILE,
                                        DATA_KEYS_NEW_FILE};

/* The functions that return an int return 0 or an errno. */

static int join(const char *dir, const char *name, char out[static PATH_MAX])
{
    return snprintf(out, PATH_MAX, "%s/%s", dir, name) < PATH_MAX ? 0 : ENAMETOOLONG;
}

static bool is_directory(const char *path)
{
    struct stat info;

    return stat(path, &info) == 0 && S_ISDIR(info.st_mode);
}

static int step(struct faults *faults)
{
    return FAULT(faults, "rewrite.step") ? EIO : 0;
}

static int rename_state(const char *dir, const char *from, const char *to)
{
    char from_path[PATH_MAX], to_path[PATH_MAX];
    int error = join(dir, from, from_path);

    if (error == 0)
        error = join(dir, to, to_path);
    if (error == 0) /* what was done in the earlier state */
        error = durable_file_sync_parent(from_path);
    if (error == 0 && rename(from_path, to_path) != 0)
        error = errno;
    return error != 0 ? error : durable_file_sync_parent(to_path);
}

static int is_old_file(const struct dirent *entry)
{
    for (size_t i = 0; i < sizeof old_files / sizeof old_files[0]; i++)
        if (fnmatch(old_files[i], entry->d_name, FNM_EXTMATCH) == 0)
            return true;
    return false;
}

static int is_entry(const struct dirent *entry)
{
    return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

static void free_entries(struct dirent **entries, int n)
{
    for (int i = 0; i < n; i++)
        free(entries[i]);
    free(entries);
}

static int remove_old_files(const char *dir, struct faults *faults)
{
    struct dirent **entries = NULL;
    int n = scandir(dir, &entries, is_old_file, alphasort), error = n < 0 ? errno : 0;

    for (int i = 0; i < n && error == 0; i++) {
        char path[PATH_MAX];

        error = step(faults);
        if (error == 0)
            error = join(dir, entries[i]->d_name, path);
        if (error == 0 && unlink(path) != 0)
            error = errno;
    }
    free_entries(entries, n);
    return error;
}

/* Moves the content of `from` into `to`, merges their subdirectories, and removes `from`. The copy
 * has subdirectories of one level only. */
static int move_up(const char *from, const char *to, struct faults *faults)
{
    struct dirent **entries = NULL;
    int n = scandir(from, &entries, is_entry, alphasort), error = n < 0 ? errno : 0;
    char source[PATH_MAX], target[PATH_MAX];

    for (int i = 0; i < n && error == 0; i++) {
        error = step(faults);
        if (error == 0)
            error = join(from, entries[i]->d_name, source);
        if (error == 0)
            error = join(to, entries[i]->d_name, target);
        if (error == 0 && is_directory(source) && is_directory(target))
            error = move_up(source, target, faults);
        else if (error == 0 && rename(source, target) != 0)
            error = errno;
    }
    free_entries(entries, n);
    if (error == 0)
        error = join(to, "any", target);
    /* The new names are durable before the last trace of the old ones goes. */
    if (error == 0 && !MUTATED(moved_files_not_synced))
        error = durable_file_sync_parent(target);
    if (error == 0 && rmdir(from) != 0)
        error = errno;
    return error != 0 ? error : durable_file_sync_parent(from);
}

static int remove_entry(const char *path, const struct stat *info, int kind, struct FTW *at)
{
    (void)info;
    (void)kind;
    (void)at;
    return remove(path);
}

static int remove_tree(const char *dir, const char *name)
{
    char path[PATH_MAX];
    int error = join(dir, name, path);

    if (error == 0 && is_directory(path) && nftw(path, remove_entry, 4, FTW_DEPTH | FTW_PHYS) != 0)
        error = errno;
    return error;
}

enum status staged_store_commit(const char *dir, struct err *err)
{
    int error = rename_state(dir, STAGED_STORE_DIR, READY_DIR);

    return error == 0 ? ST_OK : engine_errno(error, READY_DIR, err);
}

enum status staged_store_discard(const char *dir, struct err *err)
{
    int error = remove_tree(dir, STAGED_STORE_DIR);

    return error == 0 ? ST_OK : engine_errno(error, STAGED_STORE_DIR, err);
}

bool staged_store_is_pending(const char *dir)
{
    char path[PATH_MAX];

    return (join(dir, READY_DIR, path) == 0 && is_directory(path)) ||
           (join(dir, MOVING_DIR, path) == 0 && is_directory(path));
}

enum status staged_store_settle(const char *dir, struct faults *faults, struct err *err)
{
    char path[PATH_MAX];
    int error = join(dir, READY_DIR, path);

    if (MUTATED(uncommitted_copy_used))
        (void)rename_state(dir, STAGED_STORE_DIR, READY_DIR);
    if (error == 0 && is_directory(path)) {
        error = durable_file_sync_parent(path); /* a crash may have preceded the commit's sync */
        if (error == 0)
            error = remove_old_files(dir, faults);
        if (error == 0)
            error = remove_tree(dir, INCIDENT_HISTORY_DIR);
        if (error == 0)
            error = rename_state(dir, READY_DIR, MOVING_DIR);
    }
    if (error == 0)
        error = join(dir, MOVING_DIR, path);
    if (error == 0 && is_directory(path)) {
        error = durable_file_sync_parent(path);
        if (error == 0 && MUTATED(resumed_exchange_removes))
            error = remove_old_files(dir, NULL);
        if (error == 0)
            error = move_up(path, dir, faults);
    }
    if (error != 0)
        return engine_errno(error, "could not put the rewritten store in place", err);
    return staged_store_discard(dir, err);
}
