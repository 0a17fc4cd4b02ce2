#include "storage/engine/engine_wt_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>
#include <wiredtiger.h>
#include <wiredtiger_ext.h>

#include "base/check.h"
#include "base/clock.h"
#include "storage/engine/engine_wt_check.h"
#include "storage/engine/engine_wt_encryptor.h"
#include "storage/engine/store_directory.h"

enum {
    NAME_BYTES = 4096,             /* of the reserve, for a directory that has to grow */
    WRITE_BACK_BYTES = 1024 * 1024 /* of a table's file go to the disk together */
};

struct files {
    WT_FILE_SYSTEM fs; /* first */
    struct engine_wt_files env;
    pthread_mutex_t logs_mu; /* guards logs; taken before a file's and the mark's lock */
    struct file *logs;       /* the open log files */
    bool was_locked;         /* only the thread that opens the connection locks files */
};

struct file {
    WT_FILE_HANDLE fh; /* first */
    int fd;
    bool is_table, is_directory;
    bool is_new_turtle;      /* the next turtle file, which does not have its checksum yet */
    struct log_progress log; /* log.file is 0 unless this is a log file */
    struct file *next_log;
    _Atomic uint64_t written; /* bytes, since it was opened */
    pthread_mutex_t mu; /* a leaf; held through a write-back, so that no sync misses its error */
    int failed;         /* errno of a write-back */
};

/* The library finds it by its name in the program (CMakeLists.txt exports it). */
int engine_wt_files_init(WT_CONNECTION *conn, WT_CONFIG_ARG *config);

void engine_wt_files_config(const struct engine_wt_files *env, char *out, size_t size)
{
    int n =
        snprintf(out, size,
                 "extensions=[local={entry=engine_wt_files_init,early_load=true,"
                 "config={env=%" PRIdPTR "}}]%s",
                 (intptr_t)env, env->keys != NULL ? ",encryption=(name=" ENCRYPTOR_NAME ")" : "");

    ASSERT(n > 0 && (size_t)n < size && engine_wt_files_init != NULL);
}

static const struct engine_wt_files *env_of(WT_FILE_SYSTEM *fs)
{
    return &((struct files *)fs)->env;
}

static int fd_of(WT_FILE_HANDLE *fh)
{
    return ((struct file *)fh)->fd;
}

/* After an error: whether the call is worth another try. */
static bool again(WT_FILE_SYSTEM *fs, uint64_t bytes)
{
    return errno == EINTR ||
           ((errno == ENOSPC || errno == EDQUOT) && reserve_take(env_of(fs)->reserve, bytes));
}

/* -- a file -- */

static void add_log(struct file *f)
{
    struct files *files = (struct files *)f->fh.file_system;

    pthread_mutex_lock(&files->logs_mu);
    f->next_log = files->logs;
    files->logs = f;
    pthread_mutex_unlock(&files->logs_mu);
}

static void remove_log(struct file *f)
{
    struct files *files = (struct files *)f->fh.file_system;
    struct file **at = &files->logs;

    pthread_mutex_lock(&files->logs_mu);
    while (*at != f)
        at = &(*at)->next_log;
    *at = f->next_log;
    log_mark_file_closed(files->env.mark, &f->log);
    pthread_mutex_unlock(&files->logs_mu);
}

static int file_close(WT_FILE_HANDLE *fh, WT_SESSION *ws)
{
    struct file *f = (struct file *)fh;
    int rc;

    (void)ws;
    if (f->log.file != 0)
        remove_log(f);
    rc = f->fd >= 0 && close(f->fd) != 0 ? errno : 0;
    pthread_mutex_destroy(&f->mu);
    free(fh->name);
    free(fh);
    return rc;
}

static int file_lock(WT_FILE_HANDLE *fh, WT_SESSION *ws, bool lock)
{
    struct flock fl = {
        .l_type = lock ? F_WRLCK : F_UNLCK, .l_whence = SEEK_SET, .l_start = 0, .l_len = 1};
    struct files *files = (struct files *)fh->file_system;

    (void)ws;
    if (fcntl(fd_of(fh), F_SETLK, &fl) != 0)
        return errno;
    if (!lock || files->was_locked)
        return 0;
    files->was_locked = true;
    return files->env.on_locked(files->env.arg) ? 0 : WT_ERROR;
}

#ifdef __SANITIZE_THREAD__
/* TSan sees that a page is read here, but not the library's locks between that and whoever looks at it later. */
void AnnotateIgnoreWritesBegin(const char *file, int line);
void AnnotateIgnoreWritesEnd(const char *file, int line);
#define UNSEEN_BEGIN() AnnotateIgnoreWritesBegin(__FILE__, __LINE__)
#define UNSEEN_END()   AnnotateIgnoreWritesEnd(__FILE__, __LINE__)
#else
#define UNSEEN_BEGIN()
#define UNSEEN_END()
#endif

static ssize_t read_some(int fd, void *to, size_t len, wt_off_t offset)
{
    ssize_t n;

    UNSEEN_BEGIN();
    n = pread(fd, to, len, offset);
    UNSEEN_END();
    return n;
}

/* Reads as much as the kernel has in its page cache, and returns the length. A file system that
 * cannot tell has nothing there. */
static size_t read_cached(int fd, void *to, size_t len, wt_off_t offset)
{
    ssize_t n;

    UNSEEN_BEGIN();
    n = preadv2(fd, &(struct iovec){to, len}, 1, offset, RWF_NOWAIT);
    UNSEEN_END();
    return n > 0 ? (size_t)n : 0;
}

static int file_read(WT_FILE_HANDLE *fh, WT_SESSION *ws, wt_off_t offset, size_t len, void *buf)
{
    uint8_t *to = buf;
    size_t done = read_cached(fd_of(fh), to, len, offset);

    (void)ws;
    if (done < len)
        atomic_store_explicit(env_of(fh->file_system)->read_mono, mono_now(), memory_order_relaxed);
    while (done < len) {
        ssize_t n = read_some(fd_of(fh), to + done, len - done, offset + (wt_off_t)done);

        if (n < 0 && errno == EINTR)
            continue;
        if (n == 0)
            damage_note(env_of(fh->file_system)->damage, fh->name, "it is truncated");
        if (n <= 0)
            return n == 0 ? WT_ERROR : errno;
        done += (size_t)n;
    }
    return 0;
}

/*
 * Sends a table's pages to the disk as they are written, behind those that were sent before. Left to the sync that ends a checkpoint,
 * hundreds of megabytes would stand in the disk's queue before the next sync of the log, which every commit waits for.
 * The kernel tells of a failed write once, here, so it is kept for file_sync.
 */
static void write_back(struct file *f, size_t len)
{
    uint64_t before = atomic_fetch_add(&f->written, len);

    if (before / WRITE_BACK_BYTES == (before + len) / WRITE_BACK_BYTES)
        return;
    pthread_mutex_lock(&f->mu);
    if (sync_file_range(f->fd, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) != 0 &&
        errno != ENOSYS)
        f->failed = errno;
    pthread_mutex_unlock(&f->mu);
}

static int file_write(WT_FILE_HANDLE *fh, WT_SESSION *ws, wt_off_t offset, size_t len,
                      const void *buf)
{
    struct file *f = (struct file *)fh;
    const uint8_t *data = buf;

    (void)ws;
    if (f->is_table)
        write_back(f, len);
    for (size_t done = 0; done < len;) {
        ssize_t n = pwrite(f->fd, data + done, len - done, offset + (wt_off_t)done);

        if (n < 0 && again(fh->file_system, len - done))
            continue;
        if (n < 0)
            return errno;
        done += (size_t)n;
    }
    if (f->log.file != 0)
        log_mark_file_written(env_of(fh->file_system)->mark, &f->log, (uint64_t)offset,
                              bytes_of(data, len));
    return 0;
}

/* The library writes the next turtle file whole, syncs it once, and renames it into place. */
static int add_turtle_checksum(struct file *f, WT_SESSION *ws)
{
    struct buf content = {0}, trailer = {0};
    int rc = read_whole_file(f->fd, &content);
    size_t end = content.len;

    f->is_new_turtle = false;
    if (rc == 0) {
        if (env_of(f->fh.file_system)->keys != NULL)
            buf_put(&content, TURTLE_ENCRYPTED, strlen(TURTLE_ENCRYPTED));
        turtle_trailer(buf_bytes(&content), &trailer);
        buf_put(&content, trailer.ptr, trailer.len);
        rc = file_write(&f->fh, ws, (wt_off_t)end, content.len - end, content.ptr + end);
    }
    buf_fini(&content);
    buf_fini(&trailer);
    return rc;
}

static int file_size(WT_FILE_HANDLE *fh, WT_SESSION *ws, wt_off_t *out)
{
    struct stat sb;

    (void)ws;
    if (fstat(fd_of(fh), &sb) != 0)
        return errno;
    *out = sb.st_size;
    return 0;
}

static int sync_one(struct file *f)
{
    struct log_mark *mark = env_of(f->fh.file_system)->mark;
    uint64_t written = f->log.file != 0 ? log_mark_file_sync_begin(mark, &f->log) : 0;
    uint32_t renamed = f->is_directory ? log_mark_directory_sync_begin(mark) : 0;
    int rc;

    if (fdatasync(f->fd) != 0)
        return errno; /* never a second try: it might seem to succeed */
    if (f->log.file != 0)
        log_mark_file_sync_end(mark, &f->log, written);
    if (f->is_directory)
        log_mark_directory_sync_end(mark, renamed);
    pthread_mutex_lock(&f->mu);
    rc = f->failed;
    pthread_mutex_unlock(&f->mu);
    return rc;
}

/* When a commit fills a log file, the library starts the next file and syncs that one instead. The
 * commit would be acknowledged before a background thread has synced the file that holds it. */
static int sync_earlier_logs(const struct file *f)
{
    struct files *files = (struct files *)f->fh.file_system;
    int rc = 0;

    pthread_mutex_lock(&files->logs_mu);
    for (struct file *other = files->logs; rc == 0 && other != NULL; other = other->next_log)
        if (other->log.file < f->log.file && !log_mark_file_is_synced(files->env.mark, &other->log))
            rc = sync_one(other);
    pthread_mutex_unlock(&files->logs_mu);
    return rc;
}

static int file_sync(WT_FILE_HANDLE *fh, WT_SESSION *ws)
{
    struct file *f = (struct file *)fh;
    int rc = 0;

    if (f->is_new_turtle)
        rc = add_turtle_checksum(f, ws);
    else if (f->log.file != 0)
        rc = sync_earlier_logs(f);
    return rc != 0 ? rc : sync_one(f);
}

static int file_truncate(WT_FILE_HANDLE *fh, WT_SESSION *ws, wt_off_t size)
{
    (void)ws;
    while (ftruncate(fd_of(fh), size) != 0)
        if (!again(fh->file_system, NAME_BYTES))
            return errno;
    return 0;
}

/* -- names -- */

static int check_directory(WT_FILE_SYSTEM *fs, const char *dir)
{
    return store_directory_check(env_of(fs)->dir_fd, dir);
}

static int check_above(WT_FILE_SYSTEM *fs, const char *name)
{
    char *copy = xstrdup(name);
    int rc = check_directory(fs, dirname(copy));

    free(copy);
    return rc;
}

/* What was made, renamed or removed in the directory above is durable. */
static int sync_above(const char *name)
{
    char *copy = xstrdup(name);
    int rc = 0, fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (fd < 0 || fsync(fd) != 0)
        rc = errno;
    if (fd >= 0)
        (void)close(fd); /* nothing was written through it */
    free(copy);
    return rc;
}

static int open_flags(WT_FS_OPEN_FILE_TYPE type, uint32_t flags)
{
    int how = O_CLOEXEC;

    if (type == WT_FS_OPEN_FILE_TYPE_DIRECTORY)
        return how | O_RDONLY | O_DIRECTORY;
    how |= (flags & WT_FS_OPEN_READONLY) != 0 ? O_RDONLY : O_RDWR;
    if ((flags & WT_FS_OPEN_CREATE) != 0)
        how |= O_CREAT | ((flags & WT_FS_OPEN_EXCLUSIVE) != 0 ? O_EXCL : 0);
    return how;
}

static bool ends_with(const char *text, const char *suffix)
{
    size_t len = strlen(text), suffix_len = strlen(suffix);

    return len >= suffix_len && strcmp(text + len - suffix_len, suffix) == 0;
}

static int fs_open(WT_FILE_SYSTEM *fs, WT_SESSION *ws, const char *name, WT_FS_OPEN_FILE_TYPE type,
                   uint32_t flags, WT_FILE_HANDLE **out)
{
    int rc =
        type == WT_FS_OPEN_FILE_TYPE_DIRECTORY ? check_directory(fs, name) : check_above(fs, name);
    struct file *f;

    if (rc != 0)
        return rc;
    f = xcalloc(1, sizeof *f);
    f->fh = (WT_FILE_HANDLE){.file_system = fs,
                             .name = xstrdup(name),
                             .close = file_close,
                             .fh_lock = file_lock,
                             .fh_read = file_read,
                             .fh_size = file_size,
                             .fh_sync = file_sync,
                             .fh_truncate = file_truncate,
                             .fh_write = file_write};
    f->is_table = type == WT_FS_OPEN_FILE_TYPE_DATA;
    f->is_directory = type == WT_FS_OPEN_FILE_TYPE_DIRECTORY;
    f->is_new_turtle = (flags & WT_FS_OPEN_CREATE) != 0 && ends_with(name, TURTLE_FILE ".set");
    f->log.file = type == WT_FS_OPEN_FILE_TYPE_LOG ? log_file_number(name) : 0;
    pthread_mutex_init(&f->mu, NULL);
    if (f->log.file != 0)
        add_log(f);
    while ((f->fd = open(name, open_flags(type, flags), 0640)) < 0 && again(fs, NAME_BYTES))
        ;
    if (f->fd < 0)
        rc = errno;
    else if ((flags & WT_FS_OPEN_DURABLE) != 0)
        rc = sync_above(name);
    if (rc == ENOENT && f->is_table)
        damage_note(env_of(fs)->damage, name, "it is missing");
    if (rc == 0 && (flags & WT_FS_OPEN_ACCESS_RAND) != 0) /* no reading ahead; only advice */
        (void)posix_fadvise(f->fd, 0, 0, POSIX_FADV_RANDOM);
    if (rc == 0)
        *out = &f->fh;
    else
        (void)file_close(&f->fh, ws); /* `rc` is what to tell */
    return rc;
}

static int fs_exist(WT_FILE_SYSTEM *fs, WT_SESSION *ws, const char *name, bool *out)
{
    struct stat sb;
    int rc = stat(name, &sb) == 0 ? 0 : errno;

    (void)fs;
    (void)ws;
    *out = rc == 0;
    return rc == ENOENT ? 0 : rc;
}

static int fs_size(WT_FILE_SYSTEM *fs, WT_SESSION *ws, const char *name, wt_off_t *out)
{
    struct stat sb;

    (void)fs;
    (void)ws;
    if (stat(name, &sb) != 0)
        return errno;
    *out = sb.st_size;
    return 0;
}

static int fs_remove(WT_FILE_SYSTEM *fs, WT_SESSION *ws, const char *name, uint32_t flags)
{
    int rc = check_above(fs, name);

    (void)ws;
    if (rc != 0)
        return rc;
    if (unlink(name) != 0)
        return errno;
    return (flags & WT_FS_DURABLE) != 0 ? sync_above(name) : 0;
}

static int fs_rename(WT_FILE_SYSTEM *fs, WT_SESSION *ws, const char *from, const char *to,
                     uint32_t flags)
{
    int rc = check_above(fs, from);

    (void)ws;
    if (rc != 0)
        return rc;
    while (rename(from, to) != 0)
        if (!again(fs, NAME_BYTES))
            return errno;
    log_mark_file_renamed(env_of(fs)->mark, log_file_number(to));
    return (flags & WT_FS_DURABLE) != 0 ? sync_above(to) : 0;
}

static int fs_list_free(WT_FILE_SYSTEM *fs, WT_SESSION *ws, char **names, uint32_t n)
{
    (void)fs;
    (void)ws;
    for (uint32_t i = 0; i < n; i++)
        free(names[i]);
    free(names);
    return 0;
}

/* The library lists only its log files, PREFIX.NUMBER. It would take a copy such as "*.bak" for a
 * second file of that number. */
static bool is_numbered_file(const char *name, const char *prefix)
{
    size_t len = strlen(prefix);

    return strncmp(name, prefix, len) == 0 && name[len] == '.' &&
           name[len + 1 + strspn(name + len + 1, "0123456789")] == '\0';
}

static int list(const char *dir, const char *prefix, uint32_t max, char ***out, uint32_t *out_n)
{
    DIR *d = opendir(dir);
    struct dirent *e;
    char **names = NULL;
    uint32_t n = 0;

    if (d == NULL)
        return errno;
    while (n < max && (e = readdir(d)) != NULL) {
        if (strcmp(e->d_name, ".") == 0 || strcmp(e->d_name, "..") == 0 ||
            (prefix != NULL && !is_numbered_file(e->d_name, prefix)))
            continue;
        names = xrealloc(names, (n + 1) * sizeof *names);
        names[n++] = xstrdup(e->d_name);
    }
    (void)closedir(d); /* it was only read */
    *out = names;
    *out_n = n;
    return 0;
}

static int fs_list(WT_FILE_SYSTEM *fs, WT_SESSION *ws, const char *dir, const char *prefix,
                   char ***out, uint32_t *out_n)
{
    int rc = check_directory(fs, dir);

    (void)ws;
    return rc != 0 ? rc : list(dir, prefix, UINT32_MAX, out, out_n);
}

static int fs_list_single(WT_FILE_SYSTEM *fs, WT_SESSION *ws, const char *dir, const char *prefix,
                          char ***out, uint32_t *out_n)
{
    (void)fs;
    (void)ws;
    return list(dir, prefix, 1, out, out_n);
}

static int fs_end(WT_FILE_SYSTEM *fs, WT_SESSION *ws)
{
    (void)ws;
    pthread_mutex_destroy(&((struct files *)fs)->logs_mu);
    free(fs);
    return 0;
}

int engine_wt_files_init(WT_CONNECTION *conn, WT_CONFIG_ARG *config)
{
    WT_EXTENSION_API *api = conn->get_extension_api(conn);
    struct files *f = xcalloc(1, sizeof *f);
    WT_CONFIG_ITEM at;
    int rc = api->config_get(api, NULL, config, "env", &at);

    f->fs = (WT_FILE_SYSTEM){.fs_directory_list = fs_list,
                             .fs_directory_list_single = fs_list_single,
                             .fs_directory_list_free = fs_list_free,
                             .fs_exist = fs_exist,
                             .fs_open_file = fs_open,
                             .fs_remove = fs_remove,
                             .fs_rename = fs_rename,
                             .fs_size = fs_size,
                             .terminate = fs_end};
    pthread_mutex_init(&f->logs_mu, NULL);
    if (rc == 0) {
        /* Several stores live in one process, so it is no global, and the library passes on numbers only. */
        f->env = *(const struct engine_wt_files *)(intptr_t)at.val;
        if (f->env.keys != NULL)
            rc = encryptor_register(conn, f->env.keys, f->env.damage);
    }
    if (rc == 0)
        rc = conn->set_file_system(conn, &f->fs, NULL);
    if (rc != 0)
        (void)fs_end(&f->fs, NULL); /* cannot fail */
    return rc;
}
