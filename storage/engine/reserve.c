#include "storage/engine/reserve.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "storage/engine/engine_int.h"

enum { STEP_BYTES = 1024 * 1024, WAIT_NS = 50 * NS_PER_MS };

struct reserve {
    int fd;
    uint64_t bytes;          /* when it is whole; 0: there is none */
    pthread_mutex_t mu;      /* a leaf: the size of the file */
    _Atomic uint64_t has;    /* size of the file */
    _Atomic uint64_t unused; /* free on the disk at the last look */
    atomic_bool waits;
    bool low; /* guarded by mu */
};

static uint64_t low_mark(const struct reserve *r)
{
    return r->bytes / RESERVE_LOW_PART;
}

/* Free for this process; UINT64_MAX if the system does not say. */
static uint64_t free_bytes(const struct reserve *r)
{
    struct statvfs fs;

    if (fstatvfs(r->fd, &fs) != 0)
        return UINT64_MAX;
    return (uint64_t)fs.f_bavail * fs.f_frsize;
}

static bool is_low(const struct reserve *r, uint64_t unused, uint64_t within, bool was)
{
    uint64_t mark = was ? low_mark(r) * 3 / 2 : low_mark(r);

    return unused < mark && unused + within < mark;
}

/* All that is missing, or nothing: what is left free must not be low again. */
static void fill_locked(struct reserve *r, uint64_t within)
{
    uint64_t has = atomic_load(&r->has), missing = r->bytes - has, unused = free_bytes(r);

    if (missing == 0 || unused < missing || is_low(r, unused - missing, within, true))
        return;
    if (fallocate(r->fd, 0, (off_t)has, (off_t)missing) == 0)
        atomic_store(&r->has, r->bytes);
    else if (errno == EOPNOTSUPP)
        r->bytes = 0;
    else if (ftruncate(r->fd, (off_t)has) != 0) /* it may have been filled in part */
        r->bytes = 0;
}

enum status reserve_open(const char *dir, uint64_t bytes, struct reserve **out, struct err *err)
{
    struct reserve *r = xcalloc(1, sizeof *r);
    char path[4096];
    struct stat sb;
    enum status st = ST_OK;

    pthread_mutex_init(&r->mu, NULL);
    r->bytes = bytes / STEP_BYTES * STEP_BYTES;
    r->fd = -1;
    if (r->bytes == 0) {
        *out = r;
        return ST_OK;
    }
    (void)snprintf(path, sizeof path, "%s/reserve", dir); /* one that is cut cannot be opened */
    r->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
    if (r->fd < 0 || fstat(r->fd, &sb) != 0) {
        st = engine_errno(errno, path, err);
        goto out;
    }
    /* Blocks, not the length: a copy of the directory may have left holes. */
    if ((uint64_t)sb.st_blocks * 512 < (uint64_t)sb.st_size || (uint64_t)sb.st_size > r->bytes) {
        sb.st_size = 0;
        if (ftruncate(r->fd, 0) != 0) {
            st = engine_errno(errno, path, err);
            goto out;
        }
    }
    atomic_store(&r->has, (uint64_t)sb.st_size);
    (void)reserve_look(r, 0); /* whoever wants to know asks again */
    *out = r;
    r = NULL;
out:
    reserve_close(r);
    return st;
}

void reserve_close(struct reserve *r)
{
    if (r == NULL)
        return;
    if (r->fd >= 0)
        (void)close(r->fd); /* nothing was written through it */
    pthread_mutex_destroy(&r->mu);
    free(r);
}

/* A step at a time: whoever else fills the disk gets no more of it than need be. */
static bool give(struct reserve *r, uint64_t bytes)
{
    uint64_t has, step = (bytes / STEP_BYTES + 1) * STEP_BYTES;
    bool given = false;

    pthread_mutex_lock(&r->mu);
    has = atomic_load(&r->has);
    if (has > 0) {
        has -= step < has ? step : has;
        given = ftruncate(r->fd, (off_t)has) == 0;
        if (given)
            atomic_store(&r->has, has);
    }
    pthread_mutex_unlock(&r->mu);
    return given;
}

bool reserve_take(struct reserve *r, uint64_t bytes)
{
    if (r->bytes == 0)
        return false;
    if (give(r, bytes))
        return true;
    if (!atomic_load(&r->waits))
        return false;
    mono_sleep_until(mono_now() + WAIT_NS);
    return true;
}

void reserve_wait(struct reserve *r, bool waits)
{
    atomic_store(&r->waits, waits);
}

enum disk_room reserve_look(struct reserve *r, uint64_t within)
{
    enum disk_room room = DISK_ROOM;

    if (r->bytes == 0)
        return DISK_ROOM;
    pthread_mutex_lock(&r->mu);
    fill_locked(r, within);
    atomic_store(&r->unused, free_bytes(r));
    r->low = is_low(r, atomic_load(&r->unused), within, r->low);
    if (r->bytes > atomic_load(&r->has))
        room = DISK_SPENT;
    else if (r->low)
        room = DISK_LOW;
    pthread_mutex_unlock(&r->mu);
    return room;
}

bool reserve_is_spent(const struct reserve *r)
{
    return atomic_load_explicit(&r->has, memory_order_relaxed) < r->bytes;
}

uint64_t reserve_spare(const struct reserve *r)
{
    uint64_t unused = atomic_load(&r->unused);

    if (r->bytes == 0)
        return UINT64_MAX;
    return unused > low_mark(r) ? unused - low_mark(r) : 0;
}
