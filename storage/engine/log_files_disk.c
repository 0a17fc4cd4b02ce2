/* The log files of a store on disk. All names are relative to the store's directory descriptor, so
 * another store that has taken its path is never touched. */
#include "storage/engine/log_files_int.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "storage/engine/engine_int.h"

enum { NAME_BYTES = 4096 }; /* of the reserve, for a directory that has to grow */

struct disk_files {
    struct log_files base; /* first */
    int store_fd;          /* borrowed */
    int dir_fd;            /* -1 until the directory has been listed or made */
    bool is_dir_durable;
};

struct disk_file {
    struct segment_file base; /* first */
    int fd;
};

static struct disk_files *disk(struct log_files *d)
{
    return (struct disk_files *)d;
}

static int fd_of(struct segment_file *f)
{
    return ((struct disk_file *)f)->fd;
}

/* Returns whether a call that has just failed is worth another try. */
static bool may_retry(struct log_files *d, uint64_t bytes)
{
    return errno == EINTR ||
           ((errno == ENOSPC || errno == EDQUOT) && reserve_take(d->engine->reserve, bytes));
}

static int open_dir(struct disk_files *d)
{
    if (d->dir_fd < 0)
        d->dir_fd = openat(d->store_fd, LOG_FILES_DIR, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return d->dir_fd < 0 ? errno : 0;
}

static bool is_unlinked(int fd)
{
    struct stat sb;

    return fstat(fd, &sb) == 0 && sb.st_nlink == 0;
}

/* An earlier process may have made the directory without syncing its name. */
static int make_dir(struct disk_files *d)
{
    if (d->dir_fd >= 0 && is_unlinked(d->dir_fd)) {
        (void)close(d->dir_fd); /* nothing was written through it */
        d->dir_fd = -1;
        d->is_dir_durable = false;
    }
    if (d->is_dir_durable)
        return 0;
    while (mkdirat(d->store_fd, LOG_FILES_DIR, 0750) != 0 && errno != EEXIST)
        if (!may_retry(&d->base, NAME_BYTES))
            return errno;
    if (fsync(d->store_fd) != 0)
        return EIO; /* a failed sync is fatal, whatever its cause */
    d->is_dir_durable = true;
    return 0;
}

static int disk_list(struct log_files *d, struct log_file_numbers *out)
{
    int fd, error = open_dir(disk(d));
    DIR *dir;

    if (error != 0)
        return error == ENOENT ? 0 : error;
    fd = openat(disk(d)->dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return errno;
    dir = fdopendir(fd);
    if (dir == NULL) {
        error = errno;
        (void)close(fd); /* it was only read */
        return error;
    }
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        uint32_t number = (uint32_t)strtoul(entry->d_name, NULL, 10);
        char name[LOG_FILE_NAME_MAX];

        log_file_name(number, name);
        if (strcmp(name, entry->d_name) == 0)
            *ARRAY_PUSH(out) = number;
    }
    (void)closedir(dir); /* it was only read */
    return 0;
}

static int disk_rename(struct log_files *d, uint32_t from, uint32_t to)
{
    char old_name[LOG_FILE_NAME_MAX], new_name[LOG_FILE_NAME_MAX];

    log_file_name(from, old_name);
    log_file_name(to, new_name);
    while (renameat(disk(d)->dir_fd, old_name, disk(d)->dir_fd, new_name) != 0)
        if (!may_retry(d, NAME_BYTES))
            return errno;
    return 0;
}

static int disk_remove(struct log_files *d, uint32_t number)
{
    char name[LOG_FILE_NAME_MAX];

    if (disk(d)->dir_fd < 0)
        return ENOENT;
    log_file_name(number, name);
    return unlinkat(disk(d)->dir_fd, name, 0) != 0 ? errno : 0;
}

static int disk_sync_names(struct log_files *d)
{
    return disk(d)->dir_fd >= 0 && fsync(disk(d)->dir_fd) != 0 ? errno : 0;
}

static int open_file(struct log_files *d, uint32_t number, int flags, struct segment_file **out)
{
    char name[LOG_FILE_NAME_MAX];
    struct disk_file *f;
    int fd, error = open_dir(disk(d));

    if (error != 0)
        return error;
    log_file_name(number, name);
    while ((fd = openat(disk(d)->dir_fd, name, O_RDWR | O_CLOEXEC | flags, 0640)) < 0)
        if (!may_retry(d, NAME_BYTES))
            return errno;
    f = xmalloc(sizeof *f);
    *f = (struct disk_file){{d}, fd};
    *out = &f->base;
    return 0;
}

static int disk_open(struct log_files *d, uint32_t number, struct segment_file **out,
                     uint64_t *out_size)
{
    struct stat sb;
    int error = open_file(d, number, 0, out);

    if (error != 0)
        return error;
    if (fstat(fd_of(*out), &sb) != 0)
        return errno;
    *out_size = (uint64_t)sb.st_size;
    return 0;
}

static int disk_create(struct log_files *d, uint32_t number, struct segment_file **out)
{
    int error = ENOENT;

    /* Another program may delete the directory between the two calls. */
    for (int attempt = 0; attempt < 2 && error == ENOENT; attempt++) {
        error = make_dir(disk(d));
        if (error == 0)
            error = open_file(d, number, O_CREAT | O_EXCL, out);
    }
    return error;
}

static void disk_close(struct segment_file *f)
{
    (void)close(fd_of(f)); /* whatever counts was synced */
    free(f);
}

static int disk_read(struct segment_file *f, uint64_t offset, uint8_t *out, size_t len)
{
    size_t done = 0;

    while (done < len) {
        ssize_t n = pread(fd_of(f), out + done, len - done, (off_t)(offset + done));

        if (n == 0)
            break;
        if (n < 0 && errno != EINTR)
            return errno;
        done += n > 0 ? (size_t)n : 0;
    }
    memset(out + done, 0, len - done);
    return 0;
}

static int disk_write(struct segment_file *f, uint64_t offset, struct bytes data)
{
    for (size_t done = 0; done < data.len;) {
        ssize_t n = pwrite(fd_of(f), data.ptr + done, data.len - done, (off_t)(offset + done));

        if (n < 0 && !may_retry(f->files, data.len - done))
            return errno;
        done += n > 0 ? (size_t)n : 0;
    }
    return 0;
}

static int disk_sync(struct segment_file *f)
{
    return fdatasync(fd_of(f)) != 0 ? errno : 0; /* a second try might seem to succeed */
}

static bool disk_is_deleted(struct segment_file *f)
{
    return is_unlinked(fd_of(f));
}

static void disk_free(struct log_files *d)
{
    if (disk(d)->dir_fd >= 0)
        (void)close(disk(d)->dir_fd); /* nothing was written through it */
    free(d);
}

static const struct log_files_ops disk_ops = {
    .free = disk_free,
    .list = disk_list,
    .rename = disk_rename,
    .remove = disk_remove,
    .sync_names = disk_sync_names,
    .open = disk_open,
    .create = disk_create,
    .close = disk_close,
    .read = disk_read,
    .write = disk_write,
    .sync = disk_sync,
    .is_deleted = disk_is_deleted,
};

struct log_files *log_files_on_disk(struct engine *e, int dir_fd, const struct damage *damage,
                                    bool never_syncs)
{
    struct disk_files *d = xcalloc(1, sizeof *d);

    d->base.ops = &disk_ops;
    d->base.engine = e;
    d->base.damage = damage;
    d->base.never_syncs = never_syncs;
    d->store_fd = dir_fd;
    d->dir_fd = -1;
    return &d->base;
}
