#include "timesvc/tt_local.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/check.h"

enum { FORMAT = 1, BOOT_ID_BYTES = 36, RECORD_BYTES = 4 + BOOT_ID_BYTES + 3 * 8 };
enum { BOUND_NS = NS_PER_US };

/* The contents of the file. They fit in one sector, so a write replaces them atomically. */
struct record {
    char boot_id[BOOT_ID_BYTES]; /* zeros if unknown */
    int64_t raw_ns, utc_ns;      /* the base of the last mapping */
    int64_t limit_ns;            /* no reading exceeds it; 0 in a new file */
};

struct tt_local {
    int fd;
    char *path;
    struct record now; /* as last written */
};

static enum status io_error(const char *verb, const char *path, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "cannot %s the clock file \"%s\": %s", verb,
                   path, strerror(errno));
}

static void read_boot_id(char out[BOOT_ID_BYTES])
{
    int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);

    if (fd < 0 || read(fd, out, BOOT_ID_BYTES) != BOOT_ID_BYTES)
        memset(out, 0, BOOT_ID_BYTES);
    if (fd >= 0)
        (void)close(fd); /* it was only read */
}

static enum status read_record(int fd, const char *path, struct record *out, struct err *err)
{
    uint8_t raw[RECORD_BYTES + 1];
    ssize_t n = pread(fd, raw, sizeof raw, 0);
    struct rd rd = rd_of(bytes_of(raw, n > 0 ? n : 0));

    *out = (struct record){0};
    if (n <= 0)
        return n == 0 ? ST_OK : io_error("read", path, err);
    if (n == RECORD_BYTES && rd_u32(&rd) == FORMAT) {
        out->raw_ns = (int64_t)rd_u64(&rd);
        out->utc_ns = (int64_t)rd_u64(&rd);
        out->limit_ns = (int64_t)rd_u64(&rd);
        memcpy(out->boot_id, raw + RECORD_BYTES - BOOT_ID_BYTES, BOOT_ID_BYTES);
        if (out->raw_ns >= 0 && out->utc_ns >= 0 && out->utc_ns <= out->limit_ns &&
            out->limit_ns < INT64_MAX / 4 * 3)
            return ST_OK;
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                  "the clock file \"%s\" is damaged, or of a later release", path);
    return err_hint(err, "Check that the system clock is right, and then delete the file.");
}

static bool write_record(int fd, const struct record *r)
{
    struct buf b = {0};
    bool written;

    buf_put_u32(&b, FORMAT);
    buf_put_u64(&b, r->raw_ns);
    buf_put_u64(&b, r->utc_ns);
    buf_put_u64(&b, r->limit_ns);
    buf_put(&b, r->boot_id, BOOT_ID_BYTES);
    ASSERT(b.len == RECORD_BYTES);
    written = pwrite(fd, b.ptr, b.len, 0) == RECORD_BYTES;
    buf_fini(&b);
    return written;
}

static struct tt_map map_of(const struct record *r)
{
    return (struct tt_map){.base_raw_ns = r->raw_ns,
                           .base_utc_ns = r->utc_ns,
                           .rate_q = tt_q_of_ppb(-TT_LOCAL_SLOW_PPM * INT64_C(1000)),
                           .bound_ns = BOUND_NS,
                           .void_after_ns = r->raw_ns + (r->limit_ns - r->utc_ns)};
}

/* Within one boot the file holds the last mapping even if it was not synced. Otherwise only its
 * limit can be relied on. */
static tstamp highest_reading(const struct record *r, const char *boot_id, int64_t raw_ns)
{
    struct tt_map map = map_of(r);
    tstamp reading;

    if (boot_id[0] == '\0' || memcmp(boot_id, r->boot_id, BOOT_ID_BYTES) != 0 || raw_ns < r->raw_ns)
        return r->limit_ns;
    reading = tt_map_utc(&map, raw_ns);
    return reading < r->limit_ns ? reading : r->limit_ns;
}

enum status tt_local_open(const char *path, struct tt_local **out, struct err *err)
{
    struct tt_local *c = xcalloc(1, sizeof *c);
    struct record last;
    enum status st;

    c->path = xstrdup(path);
    c->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (c->fd < 0)
        TRY(io_error("open", path, err));
    TRY(read_record(c->fd, path, &last, err));
    read_boot_id(c->now.boot_id);
    c->now.raw_ns = mono_now();
    c->now.utc_ns = highest_reading(&last, c->now.boot_id, c->now.raw_ns) + 2 * (int64_t)BOUND_NS;
    *out = c;
out:
    if (st != ST_OK)
        tt_local_close(c, 0);
    return st;
}

enum status tt_local_step(struct tt_local *c, int64_t raw_ns, int64_t utc_ns, struct tt_map *out,
                          struct err *err)
{
    const int64_t ahead_ns = TT_LOCAL_LIMIT_S * (int64_t)NS_PER_S;
    struct tt_map last = map_of(&c->now);
    struct record next = c->now;
    tstamp own = tt_map_utc(&last, raw_ns) + 1; /* rounded up */
    bool renew;

    ASSERT(raw_ns >= c->now.raw_ns);
    next.raw_ns = raw_ns;
    next.utc_ns = own > utc_ns ? own : utc_ns;
    renew = next.limit_ns - next.utc_ns < ahead_ns / 2;
    if (renew)
        next.limit_ns = next.utc_ns + ahead_ns;
    if (!write_record(c->fd, &next) || (renew && fdatasync(c->fd) != 0))
        return io_error("write", c->path, err);
    c->now = next;
    *out = map_of(&next);
    return ST_OK;
}

void tt_local_close(struct tt_local *c, int64_t raw_ns)
{
    if (c == NULL)
        return;
    if (c->now.limit_ns != 0) {
        struct tt_map map = map_of(&c->now);

        c->now.limit_ns = tt_map_utc(&map, raw_ns);
        (void)write_record(c->fd, &c->now); /* if it is lost, the earlier limit holds */
    }
    if (c->fd >= 0)
        (void)close(c->fd);
    free(c->path);
    free(c);
}

enum status tt_local_highest(const char *path, int64_t raw_ns, tstamp *out, struct err *err)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    char boot_id[BOOT_ID_BYTES];
    struct record last = {0};
    enum status st = ST_OK;

    if (fd < 0 && errno != ENOENT)
        return io_error("open", path, err);
    if (fd >= 0) {
        st = read_record(fd, path, &last, err);
        (void)close(fd); /* it was only read */
    }
    read_boot_id(boot_id);
    if (st == ST_OK)
        *out = highest_reading(&last, boot_id, raw_ns);
    return st;
}
