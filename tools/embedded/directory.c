#include "tools/embedded/directory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"

#define LOCK_FILE "lock"

static enum status io_error(const char *verb, const char *path, struct err *err)
{
    int error = errno;

    (void)err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "cannot %s the database directory \"%s\": %s",
                  verb, path, strerror(error));
    return error == ENOENT ? err_hint(err, "Create its parent directory first.") : ST_REJECT;
}

static bool has_entry(const char *dir, const char *name)
{
    char path[PATH_MAX];

    return snprintf(path, sizeof path, "%s/%s", dir, name) < (int)sizeof path &&
           access(path, F_OK) == 0;
}

bool embedded_dir_exists(const char *path)
{
    return has_entry(path, EMBEDDED_SUBDIR "/" LOCK_FILE);
}

static bool is_foreign(const char *name)
{
    return strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && strcmp(name, "lost+found") != 0 &&
           strcmp(name, EMBEDDED_SUBDIR) != 0;
}

/* Another process may be creating the database. It makes the lock file before any file of the
 * store, so the listing must come first. */
static enum status check_contents(const char *path, struct err *err)
{
    DIR *dir = opendir(path);
    bool foreign = false;

    if (dir == NULL)
        return io_error("open", path, err);
    for (const struct dirent *entry; !foreign && (entry = readdir(dir)) != NULL;)
        foreign = is_foreign(entry->d_name);
    (void)closedir(dir); /* it was only read */
    if (!foreign || embedded_dir_exists(path))
        return ST_OK;
    if (has_entry(path, "WiredTiger")) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "\"%s\" holds the store of a node, not an embedded database", path);
        return err_hint(err, "Start the node with meridiand, and connect to its SQL port.");
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "\"%s\" is not empty and holds no database", path);
    return err_hint(err, "Name a new or empty directory.");
}

/* The permissions of this directory are all that protects the socket. */
static enum status check_owner(const char *subdir, const char *path, struct err *err)
{
    struct stat info;

    if (stat(subdir, &info) != 0)
        return io_error("open", path, err);
    if (info.st_uid != geteuid()) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                      "the database in \"%s\" belongs to another user (uid %u)", path, info.st_uid);
        return err_hint(err, "Open it as that user.");
    }
    if ((info.st_mode & (S_IRWXG | S_IRWXO)) != 0 && chmod(subdir, S_IRWXU) != 0)
        return io_error("restrict access to", path, err);
    return ST_OK;
}

/* A store whose lock file was lost in a power failure would not be recognized. */
static enum status create_files(struct embedded_dir *d, struct err *err)
{
    static const char *const files[] = {EMBEDDED_CLOCK, LOCK_FILE};
    static const char *const dirs[] = {".", "..", "../.."};

    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++)
        if (mknodat(d->fd, files[i], S_IFREG | 0600, 0) != 0 && errno != EEXIST)
            return io_error("write to", d->path, err);
    for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
        int fd = openat(d->fd, dirs[i], O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        enum status st = fd >= 0 && fsync(fd) != 0 ? io_error("sync", d->path, err) : ST_OK;

        if (fd >= 0) /* the parent need not be readable */
            (void)close(fd);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

static void name_socket_dir(struct embedded_dir *d, const char *subdir)
{
    d->socket_dir_is_private =
        strlen(subdir) > EMBEDDED_SOCKET_DIR_MAX || strchr(subdir, ',') != NULL;
    if (d->socket_dir_is_private)
        (void)snprintf(d->socket_dir, sizeof d->socket_dir, "/proc/self/fd/%d", d->fd);
    else
        memcpy(d->socket_dir, subdir, strlen(subdir) + 1);
}

static enum status open_subdir(struct embedded_dir *d, struct err *err)
{
    char subdir[PATH_MAX + sizeof "/" EMBEDDED_SUBDIR];
    enum status st;

    (void)snprintf(subdir, sizeof subdir, "%s/" EMBEDDED_SUBDIR, d->path); /* it fits */
    if (mkdir(subdir, S_IRWXU) != 0 && errno != EEXIST)
        return io_error("write to", d->path, err);
    TRY(check_owner(subdir, d->path, err));
    d->fd = open(subdir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (d->fd < 0)
        return io_error("open", d->path, err);
    if (!embedded_dir_exists(d->path))
        TRY(create_files(d, err));
    d->lock_fd = openat(d->fd, LOCK_FILE, O_RDWR | O_CLOEXEC);
    if (d->lock_fd < 0)
        return io_error("lock", d->path, err);
    name_socket_dir(d, subdir);
out:
    return st;
}

enum status embedded_dir_open(const char *path, struct embedded_dir **out, struct err *err)
{
    struct embedded_dir *d = xcalloc(1, sizeof *d);
    enum status st;

    d->fd = d->lock_fd = -1;
    if (mkdir(path, S_IRWXU) != 0 && errno != EEXIST)
        TRY(io_error("create", path, err));
    d->path = realpath(path, NULL);
    if (d->path == NULL) {
        st = io_error("open", path, err);
        goto out;
    }
    TRY(check_contents(d->path, err));
    TRY(open_subdir(d, err));
    *out = d;
out:
    if (st != ST_OK)
        embedded_dir_close(d);
    return st;
}

void embedded_dir_close(struct embedded_dir *d)
{
    if (d == NULL)
        return;
    if (d->lock_fd >= 0)
        (void)close(d->lock_fd); /* nothing was written */
    if (d->fd >= 0)
        (void)close(d->fd);
    free(d->path);
    free(d);
}

static struct flock range_of(enum embedded_lock lock, short type)
{
    return (struct flock){.l_type = type, .l_whence = SEEK_SET, .l_start = lock, .l_len = 1};
}

enum status embedded_lock(struct embedded_dir *d, enum embedded_lock lock, enum embedded_mode mode,
                          struct err *err)
{
    struct flock range = range_of(lock, mode == EMBEDDED_WAIT_SHARED ? F_RDLCK : F_WRLCK);

    while (fcntl(d->lock_fd, mode == EMBEDDED_TRY ? F_SETLK : F_SETLKW, &range) != 0) {
        if (errno == EAGAIN || errno == EACCES)
            return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                           "the database in \"%s\" is already open", d->path);
        if (errno != EINTR)
            return io_error("lock", d->path, err);
    }
    return ST_OK;
}

void embedded_unlock(struct embedded_dir *d, enum embedded_lock lock)
{
    struct flock range = range_of(lock, F_UNLCK);

    (void)fcntl(d->lock_fd, F_SETLK, &range); /* at the latest it ends with the process */
}

struct embedded_holder embedded_holder(const struct embedded_dir *d, enum embedded_lock lock)
{
    struct flock range = range_of(lock, F_WRLCK);

    if (fcntl(d->lock_fd, F_GETLK, &range) != 0 || range.l_type == F_UNLCK)
        return (struct embedded_holder){0};
    return (struct embedded_holder){
        .held = true, .shared = range.l_type == F_RDLCK, .pid = range.l_pid > 0 ? range.l_pid : 0};
}
