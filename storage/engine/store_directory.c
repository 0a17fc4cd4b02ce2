#include "storage/engine/store_directory.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "storage/engine/engine_int.h"

/* The directory, and its name in the directory above, durable. */
static enum status make_dir(const char *dir, struct err *err)
{
    char *copy = xstrdup(dir);
    int fd = -1;
    enum status st = ST_OK;

    if (mkdir(dir, 0750) != 0 && errno != EEXIST) {
        st = engine_errno(errno, dir, err);
        goto out;
    }
    fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || fsync(fd) != 0)
        st = engine_errno(errno, dir, err);
out:
    if (fd >= 0)
        (void)close(fd); /* nothing was written through it */
    free(copy);
    return st;
}

enum status store_directory_in_use(const char *dir, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                  "the store in \"%s\" is in use by another process", dir);
    return err_hint(err, "Stop the meridiand that runs on it, or use another data directory.");
}

/* WiredTiger's own lock belongs to the process, so it admits a second engine in the same one, which
 * would destroy the store. This one belongs to the descriptor. A file system that cannot lock a
 * directory has only WiredTiger's. */
enum status store_directory_lock(const char *dir, int *out_fd, struct err *err)
{
    enum status st = make_dir(dir, err);
    int fd;

    if (st != ST_OK)
        return st;
    fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return engine_errno(errno, dir, err);
    if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        (void)close(fd); /* nothing was written through it */
        return store_directory_in_use(dir, err);
    }
    *out_fd = fd;
    return ST_OK;
}

int store_directory_check(int dir_fd, const char *dir)
{
    struct stat own, found;

    if (fstat(dir_fd, &own) != 0 || stat(dir, &found) != 0)
        return errno == ENOENT ? ESTALE : errno;
    return own.st_dev == found.st_dev && own.st_ino == found.st_ino ? 0 : ESTALE;
}
