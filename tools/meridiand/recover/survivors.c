#include "tools/meridiand/recover/survivors.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/meridiand/recover/catalog_report.h"
#include "tools/meridiand/status/inspect.h"

enum { READ_BYTES = 64 * 1024, CACHE_BYTES = 256 << 20 };

static enum status name_source(const char *what, const char *path, enum status st, struct err *err)
{
    char cause[sizeof err->msg];

    if (st == ST_OK || strstr(err->msg, path) != NULL)
        return st;
    memcpy(cause, err->msg, sizeof cause);
    (void)snprintf(err->msg, sizeof err->msg, "could not read %s \"%.80s\": %.140s", what, path,
                   cause);
    return st;
}

static enum status add_entry(struct survivors *set, size_t *out, struct err *err)
{
    *out = set->n;
    if (set->n == STORE_NODES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a cluster has at most %d nodes", STORE_NODES_MAX);
    recover_report_init(&set->reports[set->n++]);
    return ST_OK;
}

static enum status system_error(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "%s", strerror(errno));
}

/* A store that is named twice, perhaps by different paths, counts once. */
static bool is_open(const struct survivors *set, const struct stat *file)
{
    for (size_t i = 0; i < set->n; i++)
        if (set->disks[i] != NULL && set->files[i].st_dev == file->st_dev &&
            set->files[i].st_ino == file->st_ino)
            return true;
    return false;
}

enum status survivors_add_directory(struct survivors *set, const char *dir, struct err *err)
{
    const struct engine_options opts = {
        .dir = dir, .cache_bytes = CACHE_BYTES, .store_keys = &set->store_keys};
    char path[PATH_MAX];
    struct stat file;
    enum status st;
    size_t i;

    TRY(inspect_check_directory(dir, err));
    (void)snprintf(path, sizeof path, "%s/WiredTiger", dir);
    if (stat(path, &file) != 0)
        TRY(system_error(err));
    if (is_open(set, &file))
        return ST_OK;
    TRY(add_entry(set, &i, err));
    set->files[i] = file;
    TRY(engine_wt_open(&opts, &set->disks[i], err));
    TRY(survivor_open(set->disks[i], &set->stores[i], err));
    TRY(recover_report_describe(&set->reports[i], set->stores[i], err));
    TRY(catalog_report_add(&set->reports[i], set->stores[i], err));
out:
    return name_source("the store in", dir, st, err);
}

static enum status read_report(const char *path, struct recover_report *r, struct err *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct buf all = {0};
    enum status st;
    ssize_t n = 0;

    if (fd < 0)
        return system_error(err);
    while (all.len < REPORT_FILE_BYTES_MAX &&
           (n = read(fd, buf_reserve(&all, READ_BYTES), READ_BYTES)) > 0)
        all.len += (size_t)n;
    st = n < 0 ? system_error(err) : recover_report_decode(r, buf_bytes(&all), err);
    (void)close(fd); /* it was only read */
    buf_fini(&all);
    return st;
}

enum status survivors_add_report(struct survivors *set, const char *path, struct err *err)
{
    enum status st;
    size_t i;

    TRY(add_entry(set, &i, err));
    st = read_report(path, &set->reports[i], err);
    if (st != ST_OK)
        (void)err_hint(err, "Write a report with: meridian recover inspect --data DIR --out FILE");
out:
    return name_source("report", path, st, err);
}

void survivors_close(struct survivors *set)
{
    for (size_t i = 0; i < set->n; i++) {
        recover_report_fini(&set->reports[i]);
        survivor_close(set->stores[i]);
        engine_close(set->disks[i]);
    }
    set->n = 0;
    keyring_fini(&set->store_keys);
}

static bool may_overwrite(const char *path)
{
    struct recover_report old;
    struct stat file;
    struct err err;
    bool is_report;

    if (stat(path, &file) != 0 || !S_ISREG(file.st_mode) || file.st_size == 0)
        return true;
    recover_report_init(&old);
    is_report = read_report(path, &old, &err) == ST_OK;
    recover_report_fini(&old);
    return is_report;
}

enum status survivors_save_report(const struct recover_report *r, const char *path, struct err *err)
{
    struct buf all = {0};
    size_t done = 0;
    ssize_t n = 0;
    bool saved;
    int fd;

    if (!may_overwrite(path))
        return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR,
                       "\"%s\" exists and is not a recovery report", path);
    recover_report_encode(&all, r);
    fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    while (fd >= 0 && done < all.len && (n = write(fd, all.ptr + done, all.len - done)) > 0)
        done += (size_t)n;
    saved = fd >= 0 && close(fd) == 0 && done == all.len;
    buf_fini(&all);
    return saved ? ST_OK
                 : err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "could not write \"%s\": %s", path,
                           strerror(errno));
}
