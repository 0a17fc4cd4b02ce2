#include "tools/meridiand/journal/journal_segment.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zstd.h>

#include "base/check.h"
#include "base/frame.h"

enum { SEGMENT_FORMAT = 1 }; /* the kind of its frames */
enum { LEVEL = 3, NAME_SIZE = 64, POSITION_SIZE = 8 + NAME_SIZE };
enum { FILE_BYTES_MAX = SEGMENT_BYTES_MAX + 2 * SEGMENT_BLOCK_MAX };

int64_t journal_segment_hour_of(int64_t time_us)
{
    return time_us < 0 ? 0 : time_us / (3600 * INT64_C(1000000));
}

static const char *name_of(const struct journal_segment *s, char out[static NAME_SIZE])
{
    (void)snprintf(out, NAME_SIZE, "%s.%" PRIu64 ".%" PRId64, s->table, s->number,
                   s->hour); /* it fits */
    return out;
}

static const char *path_of(const struct segment_place *place, const struct journal_segment *s,
                           char out[static PATH_MAX])
{
    char name[NAME_SIZE];

    /* The store has longer paths, and has opened. */
    (void)snprintf(out, PATH_MAX, "%s/%s", place->dir, name_of(s, name));
    return out;
}

bool journal_segment_parse_name(const char *name, const char *table, struct journal_segment *out)
{
    const char *dot = strchr(name, '.');
    struct journal_segment s = {.table = table};
    char expected[NAME_SIZE], *end;

    if (dot == NULL)
        return false;
    s.number = strtoull(dot + 1, &end, 10);
    if (*end != '.' || s.number == 0 || s.number > INT64_MAX)
        return false;
    s.hour = strtoll(end + 1, NULL, 10);
    if (strcmp(name_of(&s, expected), name) != 0)
        return false;
    *out = s;
    return true;
}

static struct bytes position_of(const struct journal_segment *s, uint64_t offset,
                                uint8_t out[static POSITION_SIZE])
{
    be64_put(out, offset);
    return bytes_of(out, sizeof offset + strlen(name_of(s, (char *)out + sizeof offset)));
}

static void compress(struct bytes previous, struct bytes rows, struct buf *out)
{
    ZSTD_CCtx *context = ZSTD_createCCtx();
    size_t room = ZSTD_compressBound(rows.len), len;

    ASSERT(context != NULL);
    len = ZSTD_compress_usingDict(context, buf_reserve(out, room), room, rows.ptr, rows.len,
                                  previous.ptr, previous.len, LEVEL);
    ASSERT(!ZSTD_isError(len)); /* it fails only for lack of memory */
    out->len += len;
    ZSTD_freeCCtx(context);
}

/* A failed write may leave a part of the block, which the next one overwrites. */
static int write_at_end(const struct segment_place *place, const struct journal_segment *s,
                        struct bytes block)
{
    char path[PATH_MAX];
    ssize_t written;
    int fd, error;

    if (s->size == 0 && mkdir(place->dir, 0700) != 0 && errno != EEXIST)
        return errno;
    fd = open(path_of(place, s, path), O_WRONLY | O_CLOEXEC | (s->size == 0 ? O_CREAT : 0), 0600);
    if (fd < 0)
        return errno;
    written = pwrite(fd, block.ptr, block.len, (off_t)s->size);
    error = written < 0 ? errno : (size_t)written < block.len ? ENOSPC : 0;
    if (close(fd) != 0 && error == 0)
        error = errno;
    if (error != 0 && s->size == 0)
        (void)unlink(path); /* otherwise it expires like any other file */
    return error;
}

int journal_segment_append(const struct segment_place *place, struct journal_segment *s,
                           struct bytes previous, int64_t time_us, struct bytes rows)
{
    struct buf plain = {0}, block = {0};
    size_t at = frame_begin(&block, SEGMENT_FORMAT);
    uint8_t position[POSITION_SIZE];
    int error;

    ASSERT(rows.len <= SEGMENT_BLOCK_MAX);
    buf_put_u64(&plain, (uint64_t)time_us);
    compress(previous, rows, &plain);
    if (place->keys != NULL)
        data_keys_seal(place->keys, position_of(s, s->size, position), buf_bytes(&plain),
                       buf_extend(&block, plain.len + SEAL_OVERHEAD));
    else
        buf_put(&block, plain.ptr, plain.len);
    frame_end(&block, at);
    error = write_at_end(place, s, buf_bytes(&block));
    if (error == 0)
        s->size += block.len;
    buf_fini(&plain);
    buf_fini(&block);
    return error;
}

struct reader {
    const struct segment_place *place;
    const struct journal_segment *segment;
    ZSTD_DCtx *context;
    struct buf plain, previous, rows;
};

/* Leaves the block's rows in r->previous. */
static bool decode_block(struct reader *r, uint64_t offset, struct bytes payload,
                         int64_t *out_time_us)
{
    uint8_t position[POSITION_SIZE];
    struct buf swapped;
    struct rd in;
    size_t len;

    if (r->place->keys != NULL) {
        buf_reset(&r->plain);
        if (payload.len <= SEAL_OVERHEAD ||
            !data_keys_unseal(r->place->keys, position_of(r->segment, offset, position), payload,
                              buf_extend(&r->plain, payload.len - SEAL_OVERHEAD)))
            return false;
        payload = buf_bytes(&r->plain);
    }
    in = rd_of(payload);
    *out_time_us = (int64_t)rd_u64(&in);
    len = in.bad ? 0 : ZSTD_getFrameContentSize(in.ptr, rd_left(&in));
    if (len == 0 || len > SEGMENT_BLOCK_MAX)
        return false;
    buf_reset(&r->rows);
    if (ZSTD_decompress_usingDict(r->context, buf_extend(&r->rows, len), len, in.ptr, rd_left(&in),
                                  r->previous.ptr, r->previous.len) != len)
        return false;
    swapped = r->previous;
    r->previous = r->rows;
    r->rows = swapped;
    return true;
}

static bool visit_blocks(struct reader *r, struct bytes file, struct block_visitor visit)
{
    for (size_t at = 0; at < file.len;) {
        struct frame frame;
        struct err ignored;
        int64_t time_us;
        enum status st = frame_parse(bytes_of(file.ptr + at, file.len - at), 2 * SEGMENT_BLOCK_MAX,
                                     &frame, &ignored);

        if (st == ST_RETRY)
            return true;
        if (st != ST_OK || frame.kind != SEGMENT_FORMAT ||
            !decode_block(r, at, frame.payload, &time_us))
            return false;
        visit.fn(visit.arg, time_us, buf_bytes(&r->previous));
        at += frame.size;
    }
    return true;
}

bool journal_segment_read(const struct segment_place *place, const struct journal_segment *s,
                          struct block_visitor visit)
{
    size_t size = s->size < FILE_BYTES_MAX ? s->size : FILE_BYTES_MAX;
    struct reader r = {.place = place, .segment = s};
    char path[PATH_MAX];
    int fd = open(path_of(place, s, path), O_RDONLY | O_CLOEXEC);
    uint8_t *file;
    ssize_t len;
    bool is_whole;

    if (fd < 0)
        return errno == ENOENT;
    file = xmalloc(size + 1);
    len = read(fd, file, size);
    (void)close(fd); /* it was only read */
    r.context = ZSTD_createDCtx();
    ASSERT(r.context != NULL);
    is_whole = len >= 0 && visit_blocks(&r, bytes_of(file, (size_t)len), visit);
    ZSTD_freeDCtx(r.context);
    buf_fini(&r.plain);
    buf_fini(&r.previous);
    buf_fini(&r.rows);
    free(file);
    return is_whole;
}

void journal_segment_remove(const struct segment_place *place, const struct journal_segment *s)
{
    char path[PATH_MAX];

    (void)unlink(path_of(place, s, path)); /* the next start finds it again */
}
