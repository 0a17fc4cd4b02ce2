/*
 * A destination that is a directory, usually a mounted share. The directory itself is never
 * created: if the share is not mounted, backups must fail instead of filling the local disk.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/cipher.h"
#include "base/clock.h"
#include "base/durable_file.h"
#include "base/hex.h"
#include "recovery/destination/destination_int.h"

/* The limits of a location and of an object's path keep the result below PATH_MAX. */
static void full_path(const struct destination_call *c, char out[static PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, "%s/%s", c->entry->directory, c->path);
}

/* Returns ST_NOTFOUND only if the object is missing and the destination is there. */
static enum status fail(const struct destination_call *c, const char *verb, int error,
                        struct err *err)
{
    struct stat info;

    if (error == ENOENT && stat(c->entry->directory, &info) != 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_IO_ERROR,
                      "directory \"%s\" of backup destination \"%s\" does not exist",
                      c->entry->directory, c->entry->name);
        return err_hint(err, "Create or mount it. All nodes must see the same files in it.");
    }
    (void)destination_fail(c, error == ENOENT ? ST_NOTFOUND : ST_REJECT, verb, strerror(error),
                           err);
    if (error == ENOSPC || error == EDQUOT)
        (void)err_hint(err, "Free space in the destination. Earlier backups are intact.");
    return error == ENOENT ? ST_NOTFOUND : ST_REJECT;
}

/* Creates the directories below the destination's own that lead to `path`. Syncs also those that
 * exist, because the writer that created one may not have synced it yet. */
static int make_parents(char *path, size_t root_len)
{
    int error = 0;

    for (char *slash = strchr(path + root_len + 1, '/'); slash != NULL && error == 0;
         slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        error = mkdir(path, 0750) != 0 && errno != EEXIST ? errno : durable_file_sync_parent(path);
        *slash = '/';
    }
    return error;
}

static enum status put(const struct destination_call *c, struct bytes data, struct err *err)
{
    char path[PATH_MAX], temporary[PATH_MAX + 16], digits[9];
    uint8_t random[4];
    int error;

    full_path(c, path);
    cipher_random(random, sizeof random);
    (void)snprintf(temporary, sizeof temporary, "%s.%s.tmp", path,
                   hex_encode(bytes_of(random, sizeof random), digits));
    error = make_parents(path, strlen(c->entry->directory));
    if (error == 0)
        error = durable_file_create(temporary, 0640, data);
    if (error == 0 && rename(temporary, path) != 0) {
        error = errno;
        (void)unlink(temporary); /* retention removes it if this fails too */
    }
    if (error == 0)
        error = durable_file_sync_parent(path);
    if (error == 0)
        return ST_OK;
    if (fail(c, "write", error, err) == ST_NOTFOUND)
        return destination_fail(c, ST_REJECT, "write", strerror(error), err);
    return ST_REJECT;
}

static int read_range(int fd, uint64_t offset, size_t len, struct buf *out)
{
    struct stat info;

    if (fstat(fd, &info) != 0)
        return errno;
    if (offset >= (uint64_t)info.st_size)
        return 0;
    if (len > info.st_size - offset)
        len = info.st_size - offset;
    while (out->len < len) {
        size_t left = len - out->len;
        ssize_t n = pread(fd, buf_reserve(out, left), left, (off_t)(offset + out->len));

        if (n == 0)
            break;
        if (n < 0 && errno != EINTR)
            return errno;
        out->len += n < 0 ? 0 : (size_t)n;
    }
    return 0;
}

static enum status get(const struct destination_call *c, uint64_t offset, size_t len,
                       struct buf *out, struct err *err)
{
    char path[PATH_MAX];
    int fd, error;

    full_path(c, path);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return fail(c, "read", errno, err);
    error = read_range(fd, offset, len, out);
    (void)close(fd); /* nothing was written */
    return error == 0 ? ST_OK : fail(c, "read", error, err);
}

static enum status size(const struct destination_call *c, uint64_t *out, struct err *err)
{
    char path[PATH_MAX];
    struct stat info;

    full_path(c, path);
    if (stat(path, &info) != 0)
        return fail(c, "find", errno, err);
    *out = (uint64_t)info.st_size;
    return ST_OK;
}

static enum status remove_file(const struct destination_call *c, struct err *err)
{
    char path[PATH_MAX];
    enum status st;
    int error;

    full_path(c, path);
    /* Synced, so that no manifest reappears after its files are gone. */
    error = unlink(path) != 0 ? errno : durable_file_sync_parent(path);
    st = error == 0 ? ST_OK : fail(c, "delete", error, err);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static int read_directory(DIR *dir, struct destination_found *found)
{
    for (;;) {
        struct destination_object object = {0};
        struct dirent *entry;
        struct stat info;

        errno = 0;
        entry = readdir(dir);
        if (entry == NULL)
            return errno;
        if (entry->d_name[0] == '.')
            continue;
        if (fstatat(dirfd(dir), entry->d_name, &info, 0) != 0) {
            if (errno == ENOENT) /* renamed or deleted meanwhile */
                continue;
            return errno;
        }
        object.name = entry->d_name;
        object.is_folder = S_ISDIR(info.st_mode);
        if (!object.is_folder) {
            object.size = (uint64_t)info.st_size;
            object.modified = info.st_mtim.tv_sec * (tstamp)NS_PER_S + info.st_mtim.tv_nsec;
        }
        destination_found_add(found, object);
    }
}

static enum status list(const struct destination_call *c, struct destination_found *found,
                        struct err *err)
{
    char path[PATH_MAX];
    enum status st;
    DIR *dir;
    int error;

    full_path(c, path);
    dir = opendir(path);
    error = dir == NULL ? errno : read_directory(dir, found);
    if (dir != NULL)
        (void)closedir(dir); /* nothing was written */
    st = error == 0 ? ST_OK : fail(c, "list", error, err);
    return st == ST_NOTFOUND ? ST_OK : st;
}

const struct destination_ops destination_directory_ops = {put, get, size, remove_file, list};
