#include "storage/engine/engine_wt_mark.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/check.h"
#include "base/frame.h"
#include "storage/engine/engine_int.h"

enum { MARK_FORMAT = 1, MARK_BLOCK_BYTES = 4096 };

/* The content of the file, little-endian. It fits in one sector, so it is written atomically. */
struct stored_mark {
    uint32_t checksum; /* CRC-32C of the other fields */
    uint32_t format;
    uint64_t file;
    uint64_t offset;
};

struct extent {
    uint64_t start, end;
};

struct log_mark {
    const char *dir;
    struct logger *log;
    pthread_mutex_t mu;         /* guards the fields below */
    int fd;                     /* -1 until log_mark_open() */
    struct stored_mark *mapped; /* the file's content; NULL if it is written with pwrite() */
    struct log_position position;
    uint32_t current; /* oldest log file of this run that is not yet synced whole and closed */
    uint32_t renamed; /* newest log file that has its final name */
    uint32_t named;   /* newest log file whose name is durable */
    bool is_dirty;
    bool has_warned;
};

struct log_mark *log_mark_new(const char *dir, struct logger *log)
{
    struct log_mark *m = xcalloc(1, sizeof *m);

    m->dir = dir;
    m->log = log;
    m->fd = -1;
    pthread_mutex_init(&m->mu, NULL);
    return m;
}

static uint32_t checksum_of(const struct stored_mark *s)
{
    return crc32c(0, (const uint8_t *)s + sizeof s->checksum, sizeof *s - sizeof s->checksum);
}

static int open_file(const struct log_mark *m, int flags)
{
    char path[PATH_MAX];

    (void)snprintf(path, sizeof path, "%s/" LOG_MARK_FILE, m->dir); /* too long fails below */
    return open(path, flags | O_CLOEXEC, 0640);
}

struct log_position log_mark_read(struct log_mark *m)
{
    struct stored_mark s = {0};
    struct log_position found = {0};
    int fd = open_file(m, O_RDONLY);
    ssize_t n;

    if (fd < 0 && errno == ENOENT)
        return found;
    n = fd < 0 ? -1 : pread(fd, &s, sizeof s, 0);
    if (fd >= 0)
        (void)close(fd); /* it was only read */
    if (n == sizeof s && le32toh(s.checksum) == checksum_of(&s) && le32toh(s.format) == MARK_FORMAT)
        found = (struct log_position){(uint32_t)le64toh(s.file), le64toh(s.offset)};
    else
        log_event(m->log, LOG_WARN, "engine.log_mark_unreadable",
                  "file=" LOG_MARK_FILE " message=\"the log is checked without it\"");
    pthread_mutex_lock(&m->mu);
    m->position = found;
    pthread_mutex_unlock(&m->mu);
    return found;
}

/* Returns false, with errno set, if the write failed. */
static bool write_locked(struct log_mark *m)
{
    struct stored_mark s = {.format = htole32(MARK_FORMAT),
                            .file = htole64(m->position.file),
                            .offset = htole64(m->position.offset)};

    s.checksum = htole32(checksum_of(&s));
    ASSERT(m->fd >= 0);
    m->is_dirty = true;
    if (m->mapped == NULL)
        return pwrite(m->fd, &s, sizeof s, 0) == sizeof s;
    *m->mapped = s;
    return true;
}

/* The mark is written after every sync of the log, where a pwrite() costs about a tenth of the
 * commit rate. A mapping is used only on file systems that overwrite in place: on others a store
 * into it raises SIGBUS when the disk is full. */
static void map_locked(struct log_mark *m)
{
    struct statfs fs;
    void *page;

    if (fstatfs(m->fd, &fs) != 0 ||
        (fs.f_type != EXT4_SUPER_MAGIC && fs.f_type != XFS_SUPER_MAGIC && fs.f_type != TMPFS_MAGIC))
        return;
    page = mmap(NULL, sizeof *m->mapped, PROT_READ | PROT_WRITE, MAP_SHARED, m->fd, 0);
    m->mapped = page != MAP_FAILED ? page : NULL;
}

/* A stale mark is still a lower bound, so a failure weakens the check but endangers no data. */
static void warn_locked(struct log_mark *m, int error)
{
    if (!m->has_warned)
        log_event(m->log, LOG_WARN, "engine.log_mark_failed",
                  "file=" LOG_MARK_FILE " reason=\"%s\"", strerror(error));
    m->has_warned = true;
}

static int create_locked(struct log_mark *m)
{
    int dir_fd, error = 0;

    if (m->fd < 0)
        m->fd = open_file(m, O_RDWR | O_CREAT);
    if (m->fd < 0 || !write_locked(m))
        return errno;
    dir_fd = open(m->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd < 0 || fdatasync(m->fd) != 0 || fsync(dir_fd) != 0)
        error = errno;
    if (dir_fd >= 0)
        (void)close(dir_fd); /* nothing was written through it */
    return error;
}

enum status log_mark_open(struct log_mark *m, struct reserve *r, struct err *err)
{
    int error;

    pthread_mutex_lock(&m->mu); /* nothing commits yet, so these syncs delay nothing */
    do
        error = create_locked(m);
    while ((error == ENOSPC || error == EDQUOT) && reserve_take(r, MARK_BLOCK_BYTES));
    if (error == 0)
        map_locked(m);
    pthread_mutex_unlock(&m->mu);
    m->dir = NULL;
    return error == 0 ? ST_OK : engine_errno(error, LOG_MARK_FILE, err);
}

void log_mark_sync(struct log_mark *m)
{
    int fd, error;

    pthread_mutex_lock(&m->mu);
    fd = m->is_dirty ? m->fd : -1;
    m->is_dirty = false;
    pthread_mutex_unlock(&m->mu);
    if (fd < 0 || fdatasync(fd) == 0)
        return;
    error = errno;
    pthread_mutex_lock(&m->mu);
    warn_locked(m, error);
    pthread_mutex_unlock(&m->mu);
}

void log_mark_close(struct log_mark *m)
{
    if (m == NULL)
        return;
    log_mark_sync(m);
    if (m->mapped != NULL)
        (void)munmap(m->mapped, sizeof *m->mapped); /* cannot fail for a valid mapping */
    if (m->fd >= 0)
        (void)close(m->fd); /* it has just been synced */
    pthread_mutex_destroy(&m->mu);
    free(m);
}

uint32_t log_file_number(const char *path)
{
    const char *slash = strrchr(path, '/');
    const char *name = slash != NULL ? slash + 1 : path;
    unsigned long number;
    char *end;

    if (strncmp(name, LOG_FILE_PREFIX, strlen(LOG_FILE_PREFIX)) != 0)
        return 0;
    number = strtoul(name + strlen(LOG_FILE_PREFIX), &end, 10);
    return *end == '\0' && number <= UINT32_MAX ? (uint32_t)number : 0;
}

void log_mark_file_renamed(struct log_mark *m, uint32_t file)
{
    pthread_mutex_lock(&m->mu);
    if (file > m->renamed)
        m->renamed = file;
    pthread_mutex_unlock(&m->mu);
}

uint32_t log_mark_directory_sync_begin(struct log_mark *m)
{
    uint32_t renamed;

    pthread_mutex_lock(&m->mu);
    renamed = m->renamed;
    pthread_mutex_unlock(&m->mu);
    return renamed;
}

void log_mark_directory_sync_end(struct log_mark *m, uint32_t renamed)
{
    pthread_mutex_lock(&m->mu);
    ASSERT(renamed <= m->renamed); /* E8 */
    if (renamed > m->named)
        m->named = renamed;
    pthread_mutex_unlock(&m->mu);
}

/* Advances p->written over the pending extents that now adjoin it. */
static void close_gaps(struct log_progress *p)
{
    struct extent *pending = (void *)p->pending.ptr;
    size_t n = p->pending.len / sizeof *pending, i = 0;

    while (i < n) {
        if (pending[i].start != p->written) {
            i++;
            continue;
        }
        p->written = pending[i].end;
        pending[i] = pending[--n];
        i = 0;
    }
    p->pending.len = n * sizeof *pending;
}

/* Threads write their records out of order, and recovery stops at the first gap. */
void log_mark_file_written(struct log_mark *m, struct log_progress *p, uint64_t offset,
                           struct bytes data)
{
    static const uint8_t no_length[sizeof(uint32_t)];
    struct extent extent = {offset, offset + data.len};

    if (data.len < LOG_ALIGN || memcmp(data.ptr, no_length, sizeof no_length) == 0)
        return; /* not a record: the file is being filled with zeros */
    pthread_mutex_lock(&m->mu);
    if (m->current == 0)
        m->current = p->file;
    if (p->written == 0)
        p->written = LOG_ALIGN; /* the header was synced before the file got its name */
    buf_put(&p->pending, &extent, sizeof extent);
    close_gaps(p);
    pthread_mutex_unlock(&m->mu);
}

uint64_t log_mark_file_sync_begin(struct log_mark *m, const struct log_progress *p)
{
    uint64_t written;

    pthread_mutex_lock(&m->mu);
    written = p->written;
    pthread_mutex_unlock(&m->mu);
    return written;
}

/* A synced file counts only if its name and all earlier files are durable too. */
void log_mark_file_sync_end(struct log_mark *m, struct log_progress *p, uint64_t written)
{
    struct log_position reached = {p->file, written};

    pthread_mutex_lock(&m->mu);
    DCHECK(written <= p->written); /* E8: the mark never passes a gap */
    if (written > p->synced)
        p->synced = written;
    if (written > 0 && p->file == m->current && p->file <= m->named &&
        log_position_before(m->position, reached)) {
        m->position = reached;
        if (m->fd >= 0 && !write_locked(m))
            warn_locked(m, errno);
    }
    pthread_mutex_unlock(&m->mu);
}

bool log_mark_file_is_synced(struct log_mark *m, const struct log_progress *p)
{
    bool is_synced;

    pthread_mutex_lock(&m->mu);
    is_synced = p->synced == p->written;
    pthread_mutex_unlock(&m->mu);
    return is_synced;
}

void log_mark_file_closed(struct log_mark *m, struct log_progress *p)
{
    pthread_mutex_lock(&m->mu);
    if (p->file == m->current && p->written > 0 && p->synced == p->written && p->pending.len == 0)
        m->current++;
    pthread_mutex_unlock(&m->mu);
    buf_fini(&p->pending);
}
