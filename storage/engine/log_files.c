#include "storage/engine/log_files_int.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "base/mutant.h"
#include "storage/engine/engine_int.h"
#include "storage/engine/engine_wt_damage.h"

struct log_files *engine_log_files(struct engine *e)
{
    return e->log_files;
}

enum status engine_sync_earlier_commits(struct engine *e, struct err *err)
{
    struct engine_txn *x;
    enum status st;

    if (!atomic_exchange(&e->has_unsynced_log, false))
        return ST_OK;
    TRY(engine_begin(e, &x, err));
    TRY(engine_commit(x, ENGINE_SYNC, err));
out:
    if (st != ST_OK)
        atomic_store(&e->has_unsynced_log, true);
    return st;
}

void log_file_name(uint32_t number, char out[static LOG_FILE_NAME_MAX])
{
    (void)snprintf(out, LOG_FILE_NAME_MAX, "%010" PRIu32 ".seg", number); /* it fits */
}

static enum status note_failure(struct log_files *d, enum status st)
{
    if (st == ST_FATAL)
        atomic_store(&d->engine->failed, true); /* E4 */
    return st;
}

static enum status result(struct log_files *d, int error, const char *what, struct err *err)
{
    if (error == 0)
        return ST_OK;
    if (error == EMFILE || error == ENFILE)
        return err_set(err, ST_RETRY, SQLSTATE_IO_ERROR, "%s: too many open files", what);
    return note_failure(d, engine_errno(error, what, err));
}

static enum status fatal_result(struct log_files *d, int error, const char *what, struct err *err)
{
    char text[128];

    if (error == 0)
        return ST_OK;
    return note_failure(d, err_set(err, ST_FATAL, SQLSTATE_IO_ERROR, "%s: %s", what,
                                   strerror_r(error, text, sizeof text)));
}

enum status log_files_admit(struct log_files *d, struct err *err)
{
    if (atomic_load_explicit(&d->engine->failed, memory_order_relaxed))
        return err_set(err, ST_FATAL, SQLSTATE_IO_ERROR,
                       "the log is unavailable after an earlier failure");
    return note_failure(d, engine_fault(d->engine, "engine.commit", ENOSPC, err));
}

enum status log_files_list(struct log_files *d, struct log_file_numbers *out, struct err *err)
{
    return fatal_result(d, d->ops->list(d, out), "could not list the store's directory \"log\"",
                        err);
}

enum status log_files_rename(struct log_files *d, uint32_t from, uint32_t to, struct err *err)
{
    int error = d->ops->rename(d, from, to);

    return error == ENOENT ? ST_NOTFOUND : result(d, error, "could not rename a log segment", err);
}

enum status log_files_remove(struct log_files *d, uint32_t number, struct err *err)
{
    int error = d->ops->remove(d, number);

    return result(d, error == ENOENT ? 0 : error, "could not remove a log segment", err);
}

/* Returns the errno of an injected failure, or 0. */
static int begin_sync(struct log_files *d, bool *out_skips)
{
    int64_t error;

    *out_skips = true;
    if (faults_hit(d->engine->faults, "engine.sync", &error))
        return error != 0 ? (int)error : EIO;
    *out_skips = d->never_syncs || FAULT(d->engine->faults, "engine.nosync");
    return 0;
}

enum status log_files_sync(struct log_files *d, struct err *err)
{
    bool skips;
    int error = begin_sync(d, &skips);

    return fatal_result(d, skips ? error : d->ops->sync_names(d),
                        "could not sync the directory of the log segments", err);
}

void log_files_count(struct log_files *d, uint64_t bytes)
{
    atomic_fetch_add_explicit(&d->bytes, bytes, memory_order_relaxed);
}

enum status log_files_damaged(struct log_files *d, uint32_t number, const char *reason,
                              struct err *err)
{
    char name[LOG_FILE_NAME_MAX], path[sizeof LOG_FILES_DIR + LOG_FILE_NAME_MAX];

    log_file_name(number, name);
    (void)snprintf(path, sizeof path, LOG_FILES_DIR "/%s", name); /* it fits */
    return damage_raise(d->damage, path, err, "%s", reason);
}

enum status log_file_open(struct log_files *d, uint32_t number, struct segment_file **out,
                          uint64_t *out_size, struct err *err)
{
    struct segment_file *f = NULL;
    int error = d->ops->open(d, number, &f, out_size);

    if (error == ENOENT)
        return ST_NOTFOUND;
    if (error == 0 && !MUTATED(found_frames_not_synced))
        error = d->ops->sync(f);
    if (error == 0)
        *out = f;
    else
        log_file_close(f);
    return fatal_result(d, error, "could not open a log segment", err);
}

enum status log_file_create(struct log_files *d, uint32_t number, struct segment_file **out,
                            struct err *err)
{
    return result(d, d->ops->create(d, number, out), "could not create a log segment", err);
}

void log_file_close(struct segment_file *f)
{
    if (f != NULL)
        f->files->ops->close(f);
}

bool log_file_is_deleted(struct segment_file *f)
{
    return f->files->ops->is_deleted != NULL && f->files->ops->is_deleted(f);
}

enum status log_file_read(struct segment_file *f, uint64_t offset, uint8_t *out, size_t len,
                          struct err *err)
{
    return fatal_result(f->files, f->files->ops->read(f, offset, out, len),
                        "could not read a log segment", err);
}

enum status log_file_extend(struct segment_file *f, uint64_t offset, struct bytes data,
                            struct err *err)
{
    return result(f->files, f->files->ops->write(f, offset, data), "could not create a log segment",
                  err);
}

enum status log_file_overwrite(struct segment_file *f, uint64_t offset, struct bytes data,
                               struct err *err)
{
    return fatal_result(f->files, f->files->ops->write(f, offset, data),
                        "could not write to a log segment", err);
}

enum status log_file_sync(struct segment_file *f, struct err *err)
{
    bool skips;
    int error = begin_sync(f->files, &skips);

    atomic_fetch_add_explicit(&f->files->syncs, 1, memory_order_relaxed);
    return fatal_result(f->files, skips ? error : f->files->ops->sync(f),
                        "could not sync a log segment", err);
}
