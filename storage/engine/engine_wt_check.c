#include "storage/engine/engine_wt_check.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wiredtiger.h>

#include "base/check.h"
#include "base/frame.h"
#include "storage/engine/engine_int.h"

#define TRAILER_KEY       "Meridian checksum\n"
#define CHECKPOINT_KEY    "checkpoint_lsn=("
#define CRC32C_POLYNOMIAL 0x82f63b78U

/* A log record starts with its padded length and a CRC-32C that is computed with its field zero. */
enum { RECORD_CHECKSUM_AT = 4, RECORD_FLAGS_AT = 8, RECORD_HEADER_BYTES = 16, SECTOR_BYTES = 512 };

struct log_file {
    uint32_t number;
    char name[DAMAGE_NAME_MAX];
    struct buf content;
    uint64_t end; /* of the valid records */
};

/* -- files -- */

int read_whole_file(int fd, struct buf *out)
{
    struct stat sb;

    buf_reset(out);
    if (fstat(fd, &sb) != 0)
        return errno;
    (void)buf_reserve(out, (size_t)sb.st_size + 1); /* the bytes are used through out->ptr */
    ASSERT(out->ptr != NULL);
    while (out->len < (size_t)sb.st_size) {
        ssize_t n = pread(fd, out->ptr + out->len, (size_t)sb.st_size - out->len, (off_t)out->len);

        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            return n == 0 ? EIO : errno;
        out->len += (size_t)n;
    }
    out->ptr[out->len] = '\0';
    return 0;
}

static void make_path(const struct store_check *c, const char *name, char out[static PATH_MAX])
{
    (void)snprintf(out, PATH_MAX, "%s/%s", c->damage->dir, name); /* too long fails at open */
}

/* Returns ST_NOTFOUND if the file does not exist. A zero byte follows the content. */
static enum status load(const struct store_check *c, const char *name, struct buf *out,
                        struct err *err)
{
    char path[PATH_MAX];
    int fd, error;

    make_path(c, name, path);
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? ST_NOTFOUND : engine_errno(errno, path, err);
    error = read_whole_file(fd, out);
    (void)close(fd); /* it was only read */
    return error == 0 ? ST_OK : engine_errno(error, path, err);
}

/* -- the turtle file -- */

void turtle_trailer(struct bytes content, struct buf *out)
{
    buf_reset(out);
    buf_printf(out, TRAILER_KEY "%08" PRIx32 "\n", crc32c(0, content.ptr, content.len));
}

/* A file without a trailer was written by an earlier release. Its last line must be complete. */
static bool turtle_is_intact(const struct buf *turtle)
{
    const uint8_t *trailer = memmem(turtle->ptr, turtle->len, TRAILER_KEY, strlen(TRAILER_KEY));
    const char *last = strstr((const char *)turtle->ptr, ",version=(major=");
    struct buf expected = {0};
    size_t len;
    bool matches;

    if (trailer == NULL)
        return last != NULL && strstr(last, ")\n") != NULL;
    len = (size_t)(trailer - turtle->ptr);
    turtle_trailer(bytes_of(turtle->ptr, len), &expected);
    matches = bytes_eq(buf_bytes(&expected), bytes_of(trailer, turtle->len - len));
    buf_fini(&expected);
    return matches;
}

/* Returns no position if the store has not had a checkpoint yet. */
static struct log_position checkpoint_position(const char *turtle)
{
    const char *at = strstr(turtle, CHECKPOINT_KEY);
    struct log_position p = {0};
    char *end;

    if (at == NULL)
        return p;
    p.file = (uint32_t)strtoul(at + strlen(CHECKPOINT_KEY), &end, 10);
    if (*end == ',')
        p.offset = strtoull(end + 1, NULL, 10);
    return p;
}

/* The turtle file and the first log file are durable before any table is created. */
static bool was_created(const struct store_check *c)
{
    char path[PATH_MAX];

    make_path(c, "data.wt", path);
    return c->mark.file != 0 || access(path, F_OK) == 0;
}

/* -- log records -- */

static uint32_t u32_at(const struct log_file *f, uint64_t offset)
{
    uint32_t value;

    memcpy(&value, f->content.ptr + offset, sizeof value);
    return le32toh(value);
}

static bool is_zero(const struct log_file *f, uint64_t start, uint64_t end)
{
    const uint8_t *p = f->content.ptr + start;

    return start >= end || (p[0] == 0 && memcmp(p, p + 1, end - start - 1) == 0);
}

static bool has_header(const struct log_file *f, uint64_t offset)
{
    return offset + RECORD_HEADER_BYTES <= f->content.len;
}

static bool length_fits(const struct log_file *f, uint64_t offset, uint32_t len)
{
    return len > 0 && len % LOG_ALIGN == 0 && offset + len <= f->content.len;
}

/* Returns the stored checksum XOR the computed one, taking the record's length to be `len`. */
static uint32_t syndrome(const struct log_file *f, uint64_t offset, uint32_t len)
{
    const uint32_t head[] = {htole32(len), 0};
    uint32_t crc = crc32c(0, head, sizeof head);

    crc = crc32c(crc, f->content.ptr + offset + RECORD_FLAGS_AT, len - RECORD_FLAGS_AT);
    return crc ^ u32_at(f, offset + RECORD_CHECKSUM_AT);
}

static bool is_valid_record(const struct log_file *f, uint64_t offset)
{
    return has_header(f, offset) && length_fits(f, offset, u32_at(f, offset)) &&
           syndrome(f, offset, u32_at(f, offset)) == 0;
}

/* Log files are filled with zeros before use, so a sector that a write did not reach is zero. The
 * library ends a padded record with a nonzero byte. */
static bool may_be_torn(const struct log_file *f, uint64_t offset, uint32_t len)
{
    uint64_t end = offset + len;

    for (uint64_t at = offset; at < end;) {
        uint64_t next = (at / SECTOR_BYTES + 1) * SECTOR_BYTES;

        if (is_zero(f, at, next < end ? next : end))
            return true;
        at = next;
    }
    return f->content.ptr[end - 1] == 0;
}

/* A CRC is linear: a flipped bit leaves a syndrome that depends only on its distance to the end. */
static bool is_one_bit_error(uint32_t found, uint32_t len)
{
    uint32_t expected = 1;

    if (__builtin_popcount(found) == 1)
        return true; /* in the checksum itself */
    for (uint64_t bit = 0; bit < (uint64_t)len * CHAR_BIT; bit++) {
        expected = (expected >> 1) ^ ((expected & 1) != 0 ? CRC32C_POLYNOMIAL : 0);
        if (expected == found)
            return true;
    }
    return false;
}

/* Decides whether the invalid record at f->end was once written whole. False if in doubt. */
static bool was_complete(const struct log_file *f)
{
    uint32_t len;

    if (!has_header(f, f->end) || is_zero(f, f->end, f->end + RECORD_HEADER_BYTES))
        return false;
    len = u32_at(f, f->end);
    for (unsigned bit = 0; bit < sizeof len * CHAR_BIT; bit++) {
        uint32_t other = len ^ (1U << bit);

        if (length_fits(f, f->end, other) && syndrome(f, f->end, other) == 0)
            return true;
    }
    if (!length_fits(f, f->end, len) || may_be_torn(f, f->end, len))
        return false;
    return is_valid_record(f, f->end + len) || is_one_bit_error(syndrome(f, f->end, len), len);
}

/* WiredTiger shortens a file only between records, and appends only beyond the usual size. */
static bool was_truncated(const struct store_check *c, const struct log_file *f)
{
    uint64_t size = f->content.len;

    if (size >= c->log_file_bytes || is_zero(f, f->end, size))
        return false;
    return !has_header(f, f->end) || f->end + u32_at(f, f->end) > size;
}

/* Returns where the file before `f` ended when `f` was started. Returns 0 if `f` does not record
 * that, as the first file of a run does not. */
static uint64_t previous_end(const struct log_file *f)
{
    uint32_t type, op, size, file, offset;

    if (!is_valid_record(f, LOG_ALIGN) ||
        wiredtiger_struct_unpack(NULL, f->content.ptr + LOG_ALIGN + RECORD_HEADER_BYTES,
                                 LOG_ALIGN - RECORD_HEADER_BYTES, "IIIII", &type, &op, &size, &file,
                                 &offset) != 0)
        return 0;
    return type == WT_LOGREC_SYSTEM && op == WT_LOGOP_PREV_LSN ? offset : 0;
}

/* -- the log -- */

static void name_log_file(uint32_t number, char out[static DAMAGE_NAME_MAX])
{
    (void)snprintf(out, DAMAGE_NAME_MAX, LOG_FILE_PREFIX "%010" PRIu32, number);
}

/* Finds the end of the valid records from `start` on, and refuses what a crash cannot explain. */
static enum status check_log_file(const struct store_check *c, struct log_file *f, uint64_t start,
                                  struct err *err)
{
    uint64_t size = f->content.len;
    uint64_t synced = f->number == c->mark.file ? c->mark.offset : 0;

    if (size < start || size < synced)
        return damage_raise(c->damage, f->name, err,
                            "it has %" PRIu64 " bytes, but %" PRIu64 " were synced", size,
                            synced > start ? synced : start);
    if (!is_valid_record(f, 0))
        return damage_raise(c->damage, f->name, err, "its header is invalid");
    for (f->end = start; is_valid_record(f, f->end);)
        f->end += u32_at(f, f->end);
    if (f->end < synced || (f->number < c->mark.file && !is_zero(f, f->end, size)) ||
        was_complete(f))
        return damage_raise(c->damage, f->name, err, "the record at offset %" PRIu64 " is invalid",
                            f->end);
    if (was_truncated(c, f))
        return damage_raise(c->damage, f->name, err, "it ends within the record at offset %" PRIu64,
                            f->end);
    return ST_OK;
}

/* Follows the log from `start` as recovery will, until its end or a torn record. */
static enum status check_log(const struct store_check *c, struct log_position start,
                             struct err *err)
{
    uint32_t last_required = start.file > c->mark.file ? start.file : c->mark.file;
    struct log_file f = {0};
    char previous[DAMAGE_NAME_MAX];
    enum status st;

    for (f.number = start.file;; f.number++) {
        bool is_first = f.number == start.file;

        memcpy(previous, f.name, sizeof previous);
        name_log_file(f.number, f.name);
        st = load(c, f.name, &f.content, err);
        if (st == ST_NOTFOUND && f.number <= last_required)
            st = damage_raise(c->damage, f.name, err, "it is missing");
        if (st != ST_OK)
            break;
        if (!is_first && previous_end(&f) != 0 && previous_end(&f) != f.end) {
            if (f.number <= last_required)
                st = damage_raise(c->damage, previous, err,
                                  "its records end at offset %" PRIu64 ", but %" PRIu64
                                  " bytes were synced",
                                  f.end, previous_end(&f));
            break;
        }
        TRY(check_log_file(c, &f, is_first ? start.offset : 0, err));
        if (!is_zero(&f, f.end, f.content.len)) {
            log_event(c->log, LOG_WARN, "engine.log_torn",
                      "file=%s offset=%" PRIu64 " message=\"an incomplete write is discarded\"",
                      f.name, f.end);
            break;
        }
    }
out:
    buf_fini(&f.content);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Returns ST_NOTFOUND if the store has not been created. */
static enum status load_turtle(const struct store_check *c, struct buf *out, struct err *err)
{
    enum status st = load(c, TURTLE_FILE, out, err);

    if (st == ST_NOTFOUND && was_created(c)) /* WiredTiger would create an empty store over it */
        return damage_raise(c->damage, TURTLE_FILE, err, "it is missing");
    ASSERT(st != ST_OK || out->ptr != NULL);
    if (st == ST_OK && !turtle_is_intact(out))
        return damage_raise(c->damage, TURTLE_FILE, err, "it is incomplete or fails its checksum");
    return st;
}

enum status engine_wt_store_kind(const char *dir, uint32_t node, enum store_kind *out,
                                 struct err *err)
{
    struct buf turtle = {0};
    struct damage damage;
    enum status st;

    damage_init(&damage, dir, node);
    st = load_turtle(&(struct store_check){.damage = &damage}, &turtle, err);
    if (st == ST_NOTFOUND)
        *out = STORE_ABSENT;
    else if (st == ST_OK)
        *out = strstr((const char *)turtle.ptr, TURTLE_ENCRYPTED) != NULL ? STORE_ENCRYPTED
                                                                          : STORE_PLAIN;
    damage_fini(&damage);
    buf_fini(&turtle);
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status engine_wt_check(const struct store_check *c, struct err *err)
{
    struct buf turtle = {0};
    struct log_position start;
    enum status st = load_turtle(c, &turtle, err);

    if (st == ST_NOTFOUND)
        return ST_OK;
    if (st != ST_OK)
        goto out;
    /* A mark before the checkpoint is harmless: an earlier release may have run the store since. */
    start = checkpoint_position((const char *)turtle.ptr);
    if (start.file == 0 && !was_created(c))
        goto out;
    if (start.file == 0)
        start.file = 1;
    if (c->mark.file == 0)
        log_event(c->log, LOG_WARN, "engine.log_mark_missing",
                  "message=\"without log.synced, a lost end of the log looks like a torn write\"");
    st = check_log(c, start, err);
out:
    buf_fini(&turtle);
    return st;
}
