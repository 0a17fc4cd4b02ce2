#include "storage/log/segment.h"

#include "base/check.h"
#include "base/frame.h"
#include "base/mutant.h"
#include "storage/engine/crash_point.h"
#include "storage/engine/data_keys.h"
#include "storage/log/log_rows.h"

enum {
    SECTOR_HEADER = 12,
    SECTOR_BODY = LOG_SECTOR - SECTOR_HEADER,
    SEGMENT_FRAME_HEADER = 13,
    BLOCK_HEADER = 4,
    BLOCK_BYTES = 2048, /* a larger write has a block of its own */
    /* Larger writes give the file large folios, and every later sync walks a whole folio. */
    CREATE_SECTORS = 8,
    WRITE_SECTORS = 2048,
    SCRATCH_KEPT_BYTES = 4 * 1024 * 1024
};

struct sector_header {
    uint32_t crc, segment, frame;
};

static uint32_t get_u32(const uint8_t *at)
{
    uint32_t v;

    memcpy(&v, at, sizeof v);
    return le32toh(v);
}

static void set_u32(uint8_t *at, uint32_t v)
{
    v = htole32(v);
    memcpy(at, &v, sizeof v);
}

static struct sector_header header_of(const uint8_t *sector)
{
    return (struct sector_header){get_u32(sector), get_u32(sector + 4), get_u32(sector + 8)};
}

static uint32_t sector_crc(const struct segment *s, uint32_t position, const uint8_t *sector)
{
    uint8_t seed[8];

    set_u32(seed, position);
    set_u32(seed + 4, s->n_sectors);
    return crc32c(crc32c(0, seed, sizeof seed), sector + 4, LOG_SECTOR - 4);
}

static bool is_valid(const struct segment *s, uint32_t position, const uint8_t *sector)
{
    return header_of(sector).crc == sector_crc(s, position, sector);
}

static size_t sectors_for(size_t body_bytes)
{
    return (body_bytes + SECTOR_BODY - 1) / SECTOR_BODY;
}

static enum status damaged(const struct segment *s, const char *reason, struct err *err)
{
    return log_files_damaged(engine_log_files(s->engine), s->number, reason, err);
}

static struct block_place place_at(const struct segment *s, uint32_t frame, size_t at, size_t len)
{
    return (struct block_place){.segment = s->number,
                                .sector = frame + (uint32_t)(at / SECTOR_BODY),
                                .len = (uint32_t)len,
                                .offset = (uint16_t)(at % SECTOR_BODY)};
}

/* Returns NULL if the store's frames are not sealed. */
static struct data_keys *frame_keys(struct engine *e)
{
    return MUTATED(frames_not_sealed) ? NULL : engine_data_keys(e);
}

/* A sealed block is valid only at its own place. */
static struct bytes associated_data(struct block_place place, uint8_t out[static 12])
{
    set_u32(out, place.segment);
    set_u32(out + 4, place.sector);
    set_u32(out + 8, place.offset);
    return bytes_of(out, 12);
}

static uint8_t frame_format(struct engine *e)
{
    return frame_keys(e) != NULL ? SEGMENT_FORMAT_SEALED : SEGMENT_FORMAT_PLAIN;
}

/* Writing. */

void log_frame_fini(struct log_frame *f)
{
    ARRAY_FINI(&f->blocks);
    buf_fini(&f->body);
    buf_fini(&f->sectors);
}

void log_frame_plan(struct log_frame *f, struct engine *e, struct bytes rows)
{
    size_t overhead = BLOCK_HEADER + (frame_keys(e) != NULL ? SEAL_OVERHEAD : 0);
    struct rd r = rd_of(rows);
    struct bytes *block = NULL;
    struct row_write w;

    f->blocks.n = 0;
    for (const uint8_t *start = r.ptr; log_rows_next(&r, &w); start = r.ptr) {
        if (block == NULL || r.ptr - block->ptr > BLOCK_BYTES) {
            block = &ARRAY_PUSH(&f->blocks)->rows;
            block->ptr = start;
        }
        block->len = (size_t)(r.ptr - block->ptr);
    }
    ASSERT(!r.bad); /* this process has built it */
    f->n_sectors = (uint32_t)sectors_for(SEGMENT_FRAME_HEADER + rows.len + f->blocks.n * overhead);
}

enum status segment_create(struct segment *s, struct err *err)
{
    uint8_t sectors[CREATE_SECTORS][LOG_SECTOR] = {{0}};
    enum status st;

    TRY(log_file_create(engine_log_files(s->engine), s->number, &s->file, err));
    for (uint32_t at = 0, n; at < s->n_sectors; at += n) {
        for (n = 0; n < CREATE_SECTORS && at + n < s->n_sectors; n++)
            set_u32(sectors[n], sector_crc(s, at + n, sectors[n]));
        TRY(log_file_extend(s->file, (uint64_t)at * LOG_SECTOR, bytes_of(sectors, n * LOG_SECTOR),
                            err));
        engine_crash_point(s->engine, "crash.segment_partial");
    }
    TRY(log_file_sync(s->file, err));
out:
    return st;
}

static void encode_body(const struct segment *s, uint32_t sector, struct log_frame *f)
{
    struct data_keys *keys = frame_keys(s->engine);
    size_t padding;

    buf_reset(&f->body);
    buf_put_u8(&f->body, frame_format(s->engine));
    buf_put_u32(&f->body, f->n_sectors);
    buf_put_u32(&f->body, f->previous.segment);
    buf_put_u32(&f->body, f->previous.sector);
    for (size_t i = 0; i < f->blocks.n; i++) {
        struct frame_block *b = &f->blocks.items[i];
        size_t len = b->rows.len + (keys != NULL ? SEAL_OVERHEAD : 0);
        uint8_t associated[12];

        buf_put_u32(&f->body, (uint32_t)len);
        b->place = place_at(s, sector, f->body.len, len);
        if (keys != NULL)
            data_keys_seal(keys, associated_data(b->place, associated), b->rows,
                           buf_extend(&f->body, len));
        else
            buf_put(&f->body, b->rows.ptr, len);
    }
    ASSERT(sectors_for(f->body.len) == f->n_sectors);
    padding = (size_t)f->n_sectors * SECTOR_BODY - f->body.len;
    memset(buf_extend(&f->body, padding), 0, padding);
}

enum status segment_write(const struct segment *s, uint32_t sector, struct log_frame *f,
                          struct err *err)
{
    enum status st = ST_OK;

    ASSERT(sector <= s->n_sectors && f->n_sectors <= s->n_sectors - sector);
    encode_body(s, sector, f);
    for (uint32_t done = 0, n; done < f->n_sectors; done += n) {
        buf_reset(&f->sectors);
        for (n = 0; n < WRITE_SECTORS && done + n < f->n_sectors; n++) {
            uint8_t *to = buf_extend(&f->sectors, LOG_SECTOR);

            set_u32(to + 4, s->number);
            set_u32(to + 8, sector);
            memcpy(to + SECTOR_HEADER, f->body.ptr + (size_t)(done + n) * SECTOR_BODY, SECTOR_BODY);
            set_u32(to, sector_crc(s, sector + done + n, to));
        }
        TRY(log_file_overwrite(s->file, (uint64_t)(sector + done) * LOG_SECTOR,
                               buf_bytes(&f->sectors), err));
        engine_crash_point(s->engine, "crash.frame_unsynced");
    }
    if (!MUTATED(frame_not_synced))
        TRY(log_file_sync(s->file, err));
    log_files_count(engine_log_files(s->engine), (uint64_t)f->n_sectors * LOG_SECTOR);
out:
    if (f->body.cap > SCRATCH_KEPT_BYTES)
        buf_fini(&f->body);
    return st;
}

/* Reading. */

/* Moves the bodies of n sectors together, to the start of the first one. */
static void join_bodies(uint8_t *sectors, size_t n)
{
    for (size_t i = 0; i < n; i++)
        memmove(sectors + i * SECTOR_BODY, sectors + i * LOG_SECTOR + SECTOR_HEADER, SECTOR_BODY);
}

/* Sets *out_rows to the block's rows. Those of a sealed block are written to `room`, which has
 * place.len bytes. */
static enum status open_block(const struct segment *s, struct block_place place,
                              const uint8_t *stored, uint8_t *room, struct bytes *out_rows,
                              struct err *err)
{
    struct data_keys *keys = frame_keys(s->engine);
    uint8_t associated[12];

    if (keys == NULL) {
        *out_rows = bytes_of(stored, place.len);
        return ST_OK;
    }
    if (place.len < SEAL_OVERHEAD || !data_keys_unseal(keys, associated_data(place, associated),
                                                       bytes_of(stored, place.len), room))
        return damaged(s, "a block cannot be decrypted", err);
    *out_rows = bytes_of(room, place.len - SEAL_OVERHEAD);
    return ST_OK;
}

static size_t room_for(const struct segment *s, size_t stored_len)
{
    return frame_keys(s->engine) != NULL ? stored_len : 0;
}

enum status segment_read(const struct segment *s, struct block_place place, struct buf *scratch,
                         struct bytes *out_rows, struct err *err)
{
    size_t n = sectors_for((size_t)place.offset + place.len);
    uint8_t *sectors;
    enum status st;

    ASSERT(place.segment == s->number);
    buf_reset(scratch);
    sectors = buf_extend(scratch, n * LOG_SECTOR + room_for(s, place.len));
    TRY(log_file_read(s->file, (uint64_t)place.sector * LOG_SECTOR, sectors, n * LOG_SECTOR, err));
    for (uint32_t i = 0; i < n && !MUTATED(read_sectors_unchecked); i++) {
        const uint8_t *sector = sectors + (size_t)i * LOG_SECTOR;

        if (!is_valid(s, place.sector + i, sector) || header_of(sector).segment != s->number)
            return damaged(s, "a sector has changed since it was written", err);
    }
    join_bodies(sectors, n);
    st = open_block(s, place, sectors + place.offset, sectors + n * LOG_SECTOR, out_rows, err);
out:
    return st;
}

/* Decodes the complete frame at that sector, and overwrites the sectors. f->body gets the rows of
 * sealed blocks. */
static enum status decode_frame(const struct segment *s, uint32_t sector, uint8_t *sectors,
                                struct log_frame *f, struct err *err)
{
    size_t len = (size_t)f->n_sectors * SECTOR_BODY;
    struct rd r = rd_of(bytes_of(sectors, len));
    enum status st = ST_OK;

    join_bodies(sectors, f->n_sectors);
    if (rd_u8(&r) != frame_format(s->engine))
        return damaged(s, "a frame has an unknown format, or is not encrypted like the store", err);
    (void)rd_u32(&r); /* the caller has read n_sectors */
    f->previous.segment = rd_u32(&r);
    f->previous.sector = rd_u32(&r);
    f->blocks.n = 0;
    buf_reset(&f->body);
    (void)buf_reserve(&f->body, room_for(s, len) + 1); /* the blocks' rows must not move */
    for (size_t n; rd_left(&r) >= BLOCK_HEADER && (n = rd_u32(&r)) != 0;) {
        struct frame_block *b = ARRAY_PUSH(&f->blocks);
        const uint8_t *stored = rd_take(&r, n);

        if (stored == NULL)
            return damaged(s, "a block is longer than its frame", err);
        b->place = place_at(s, sector, (size_t)(stored - sectors), n);
        TRY(open_block(s, b->place, stored, buf_extend(&f->body, room_for(s, n)), &b->rows, err));
    }
out:
    return st;
}

static bool is_in_frame(const struct segment *s, const uint8_t *data, uint32_t position,
                        uint32_t frame)
{
    struct sector_header h = header_of(data + (size_t)position * LOG_SECTOR);

    return h.segment == s->number && h.frame == frame;
}

/* Returns the number of sectors of the frame that begins there, or 0 unless all are written. */
static uint32_t complete_sectors(const struct segment *s, const uint8_t *data, uint32_t frame)
{
    uint32_t n;

    if (frame == s->n_sectors || !is_in_frame(s, data, frame, frame))
        return 0;
    n = get_u32(data + (size_t)frame * LOG_SECTOR + SECTOR_HEADER + 1);
    if (n > s->n_sectors - frame)
        return 0;
    for (uint32_t i = 1; i < n && !MUTATED(torn_frame_accepted); i++)
        if (!is_in_frame(s, data, frame + i, frame))
            return 0;
    return n;
}

/* L3: a crash leaves each sector old or new, and both are valid. */
static enum status check_sectors(const struct segment *s, uint8_t *data, struct err *err)
{
    for (uint32_t i = 0; i < s->n_sectors; i++) {
        uint8_t *sector = data + (size_t)i * LOG_SECTOR;

        if (MUTATED(invalid_sector_is_unused) && !is_valid(s, i, sector))
            set_u32(sector + 4, 0);
        else if (!is_valid(s, i, sector))
            return damaged(s, "a sector fails its checksum, or the file's size has changed", err);
        if (header_of(sector).segment > s->number)
            return damaged(s, "it holds a later segment", err);
    }
    return ST_OK;
}

/* L3: a frame is written only after the one before it was synced. So behind the last complete frame
 * only sectors of one more frame can be in use. */
static enum status check_rest(const struct segment *s, const uint8_t *data, uint32_t end,
                              bool *out_is_torn, struct err *err)
{
    *out_is_torn = false;
    for (uint32_t i = end; i < s->n_sectors; i++) {
        struct sector_header h = header_of(data + (size_t)i * LOG_SECTOR);

        if (h.segment == s->number && h.frame != end && !MUTATED(torn_frame_hides_later))
            return damaged(s, "a frame is incomplete although a later one was written", err);
        *out_is_torn |= h.segment == s->number;
    }
    return ST_OK;
}

static enum status open_file(struct segment *s, struct err *err)
{
    uint64_t size;
    enum status st = log_file_open(engine_log_files(s->engine), s->number, &s->file, &size, err);

    if (st == ST_NOTFOUND)
        return damaged(s, "it is missing", err);
    if (st != ST_OK)
        return st;
    if (size == 0 || size % LOG_SECTOR != 0 || size / LOG_SECTOR > UINT32_MAX)
        return damaged(s, "its size has changed", err);
    s->n_sectors = (uint32_t)(size / LOG_SECTOR);
    return ST_OK;
}

enum status segment_open(struct segment *s, struct segment_replay *replay, struct err *err)
{
    struct log_frame f = {0};
    uint8_t *data = NULL;
    uint32_t end = 0;
    enum status st;

    TRY(open_file(s, err));
    data = xmalloc((size_t)s->n_sectors * LOG_SECTOR);
    TRY(log_file_read(s->file, 0, data, (size_t)s->n_sectors * LOG_SECTOR, err));
    TRY(check_sectors(s, data, err));
    while ((f.n_sectors = complete_sectors(s, data, end)) > 0) {
        TRY(decode_frame(s, end, data + (size_t)end * LOG_SECTOR, &f, err));
        end += f.n_sectors;
        TRY(replay->on_frame(replay->arg, &f, (struct frame_end){s->number, end}, err));
    }
    TRY(check_rest(s, data, end, &replay->is_torn, err));
out:
    log_frame_fini(&f);
    free(data);
    return st;
}

enum status segment_check_unused(struct engine *e, uint32_t number, struct err *err)
{
    struct segment s = {.engine = e, .number = number};
    uint8_t sector[LOG_SECTOR];
    uint64_t size;
    enum status st;

    TRY(log_file_open(engine_log_files(e), number, &s.file, &size, err));
    s.n_sectors = (uint32_t)(size / LOG_SECTOR);
    TRY(log_file_read(s.file, 0, sector, sizeof sector, err));
    if (is_valid(&s, 0, sector) && header_of(sector).segment == number)
        st = damaged(&s, "it is newer than the store's other files", err);
out:
    log_file_close(s.file);
    return st == ST_NOTFOUND ? ST_OK : st;
}
