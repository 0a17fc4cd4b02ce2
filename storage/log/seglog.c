/* Opens the log, appends frames, and retires segments. */
#include "storage/log/seglog_int.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mutant.h"
#include "storage/engine/crash_point.h"
#include "storage/log/plog.h"

enum { COPY_BYTES = 1024 * 1024 }; /* of one transaction that retires a segment */
enum { SEGMENT_MIB_MAX = 256 };    /* a start reads each segment into memory */

struct segment seglog_segment_locked(const struct seglog *l, uint32_t number)
{
    ASSERT(number >= l->first);
    return number - l->first < l->named.n ? l->named.items[number - l->first] : (struct segment){0};
}

/* Opening. */

void seglog_add_name(struct buf *rows, enum row_kind kind, uint32_t number)
{
    struct row_key key = node_key(kind);
    struct buf value = {0};

    buf_put_u8(&value, PLOG_FORMAT);
    buf_put_u32(&value, number);
    log_rows_add(rows, key_bytes(&key), buf_bytes(&value));
    buf_fini(&value);
}

static enum status malformed_names(struct err *err)
{
    return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                   "the store's record of its log segments is damaged");
}

/* Leaves *io_number as it is if LOG has no such row. */
static enum status read_name(struct engine *e, enum row_kind kind, uint32_t *io_number,
                             struct err *err)
{
    struct row_key key = node_key(kind);
    struct buf row = {0};
    enum status st = log_table_get(e, &key, &row, err);

    if (st == ST_OK) {
        struct rd r = rd_of(buf_bytes(&row));
        uint8_t format = rd_u8(&r);

        *io_number = rd_u32(&r);
        if (r.bad || rd_left(&r) != 0 || format != PLOG_FORMAT || *io_number == 0)
            st = malformed_names(err);
    }
    buf_fini(&row);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* L4: each frame names the end of the one before, so the lost end of a segment is noticed. */
static enum status replay_frame(void *arg, const struct log_frame *f, struct frame_end end,
                                struct err *err)
{
    struct seglog *l = arg;
    struct frame_end named = f->previous.segment >= l->first ? f->previous : (struct frame_end){0};

    if ((named.segment != l->previous.segment || named.sector != l->previous.sector) &&
        !MUTATED(frame_chain_unchecked))
        return log_files_damaged(l->files, named.segment != 0 ? named.segment : end.segment,
                                 "its frames do not end where the next one says", err);
    for (size_t i = 0; i < f->blocks.n; i++)
        if (!log_index_add(&l->index, &f->blocks.items[i]))
            return log_files_damaged(l->files, end.segment, "a block is malformed", err);
    l->previous = end;
    return ST_OK;
}

static enum status replay(struct seglog *l, uint32_t last, struct logger *log, struct err *err)
{
    struct segment_replay how = {.on_frame = replay_frame, .arg = l};
    enum status st = ST_OK;
    uint32_t torn = 0;

    for (uint32_t number = l->first; number <= last; number++) {
        struct segment *s = ARRAY_PUSH(&l->named);

        *s = (struct segment){.engine = l->engine, .number = number};
        TRY(segment_open(s, &how, err));
        torn = how.is_torn ? number : torn;
    }
    if (torn != 0 && torn >= l->previous.segment) /* otherwise an earlier start has reported it */
        log_event(log, LOG_WARN, "engine.log_torn",
                  "segment=%" PRIu32 " message=\"discarded a write that was never synced\"", torn);
out:
    return st;
}

/* L4: a segment gets frames only once LOG names it. One with frames above `last` shows that LOG has
 * lost a synced commit. */
static enum status find_strays(struct seglog *l, uint32_t last, struct err *err)
{
    struct log_file_numbers all = {0};
    enum status st;

    TRY(log_files_list(l->files, &all, err));
    for (size_t i = 0; i < all.n; i++) {
        if (all.items[i] > last)
            TRY(segment_check_unused(l->engine, all.items[i], err));
        if (all.items[i] > last || all.items[i] < l->first)
            *ARRAY_PUSH(&l->strays) = all.items[i];
    }
out:
    ARRAY_FINI(&all);
    return st;
}

/* L5: a group's row of voters is durable before its first frame, and is deleted last. So the frames
 * of a group without that row are those of a forgotten one. */
static enum status drop_forgotten_groups(struct seglog *l, struct err *err)
{
    struct buf row = {0};
    enum status st = ST_OK;

    for (group_id id = 0; st == ST_OK && (id = log_index_next_group(&l->index, id)) != 0;) {
        struct row_key key = group_key(ROW_VOTERS, id);

        st = log_table_get(l->engine, &key, &row, err);
        if (st == ST_NOTFOUND && !MUTATED(forgotten_group_replayed))
            log_index_forget(&l->index, id);
        if (st == ST_NOTFOUND)
            st = ST_OK;
    }
    buf_fini(&row);
    return st;
}

static struct seglog *seglog_new(const struct seglog_options *opts)
{
    struct seglog *l = xcalloc(1, sizeof *l);
    uint64_t bytes = opts->segment_bytes != 0 ? opts->segment_bytes : SEGLOG_SEGMENT_BYTES;

    ASSERT(bytes >= LOG_SECTOR);
    l->engine = opts->engine;
    l->files = engine_log_files(opts->engine);
    l->full_sectors = (uint32_t)(bytes / LOG_SECTOR);
    l->first = 1;
    pthread_mutex_init(&l->write_mu, NULL);
    pthread_mutex_init(&l->files_mu, NULL);
    pthread_rwlock_init(&l->retire_lock, NULL);
    pthread_mutex_init(&l->mu, NULL);
    return l;
}

enum status seglog_open(const struct seglog_options *opts, struct seglog **out, struct err *err)
{
    struct seglog *l;
    uint32_t last = 0;
    enum status st;

    if (opts->segment_bytes > (uint64_t)SEGMENT_MIB_MAX << 20)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "log-segment must be at most %dMB", SEGMENT_MIB_MAX);
    l = seglog_new(opts);
    TRY(read_name(l->engine, ROW_FIRST_SEGMENT, &l->first, err));
    TRY(read_name(l->engine, ROW_LAST_SEGMENT, &last, err));
    TRY(last == UINT32_MAX || l->first > last + 1 ? malformed_names(err) : ST_OK);
    TRY(replay(l, last, opts->log, err));
    TRY(find_strays(l, last, err));
    TRY(drop_forgotten_groups(l, err));
    /* L4: no sector is written twice under one number, or two attempts could form a frame. */
    l->next = (struct frame_end){last + 1, 0};
    if (MUTATED(start_continues_segment) && l->previous.segment != 0)
        l->next = l->previous;
    atomic_store(&l->is_enabled, last != 0);
    *out = l;
    l = NULL;
out:
    seglog_close(l);
    return st;
}

static void close_segments(struct segments *all)
{
    for (size_t i = 0; i < all->n; i++)
        log_file_close(all->items[i].file);
    ARRAY_FINI(all);
}

void seglog_close(struct seglog *l)
{
    if (l == NULL)
        return;
    close_segments(&l->named);
    close_segments(&l->spare);
    ARRAY_FINI(&l->strays);
    log_index_fini(&l->index);
    log_frame_fini(&l->frame);
    pthread_mutex_destroy(&l->write_mu);
    pthread_mutex_destroy(&l->files_mu);
    pthread_rwlock_destroy(&l->retire_lock);
    pthread_mutex_destroy(&l->mu);
    free(l);
}

/* Writing. */

void seglog_enable(struct seglog *l)
{
    atomic_store(&l->is_enabled, true);
}

bool seglog_is_enabled(const struct seglog *l)
{
    return atomic_load(&l->is_enabled);
}

/* The rare rows about other nodes go to LOG, where they are read. They depend on no group's. */
static enum status write_node_rows(struct seglog *l, struct bytes rows, struct err *err)
{
    struct rd r = rd_of(rows);
    struct buf found = {0};
    struct row_write w;
    enum status st = ST_OK;

    while (log_rows_next(&r, &w))
        if (w.key.len > 0 && (w.key.ptr[0] == ROW_PEER || w.key.ptr[0] == ROW_NODE))
            log_rows_add(&found, w.key, w.value);
    if (found.len > 0)
        st = log_table_write(l->engine, buf_bytes(&found), err);
    buf_fini(&found);
    return st;
}

/* Moves l->next on until the frame fits there. */
static enum status find_room(struct seglog *l, struct segment *out, struct err *err)
{
    enum status st = ST_OK;

    while (st == ST_OK) {
        bool fits;

        pthread_mutex_lock(&l->mu);
        *out = seglog_segment_locked(l, l->next.segment);
        fits = out->file != NULL && l->frame.n_sectors <= out->n_sectors - l->next.sector;
        if (out->file != NULL && !fits)
            l->next = (struct frame_end){l->next.segment + 1, 0};
        pthread_mutex_unlock(&l->mu);
        if (fits)
            break;
        if (out->file == NULL)
            st = seglog_need_segment(l, l->frame.n_sectors, err);
    }
    return st;
}

static void publish_frame(struct seglog *l)
{
    pthread_mutex_lock(&l->mu);
    for (size_t i = 0; i < l->frame.blocks.n; i++) {
        bool is_valid = log_index_add(&l->index, &l->frame.blocks.items[i]);

        ASSERT(is_valid);
    }
    l->next.sector += l->frame.n_sectors;
    l->sectors_written += l->frame.n_sectors;
    l->previous = l->next;
    pthread_mutex_unlock(&l->mu);
}

enum status seglog_write(struct seglog *l, struct bytes rows, struct err *err)
{
    struct segment s;
    enum status st;

    if (!seglog_is_enabled(l))
        return log_table_write(l->engine, rows, err);
    pthread_mutex_lock(&l->write_mu);
    TRY(log_files_admit(l->files, err));
    TRY(write_node_rows(l, rows, err));
    if (!MUTATED(frame_before_earlier_commits))
        TRY(engine_sync_earlier_commits(l->engine, err));
    log_frame_plan(&l->frame, l->engine, rows);
    l->frame.previous = l->previous;
    TRY(find_room(l, &s, err));
    TRY(segment_write(&s, l->next.sector, &l->frame, err));
    publish_frame(l);
out:
    pthread_mutex_unlock(&l->write_mu);
    return st;
}

/* Retiring. */

struct seglog_usage seglog_usage(struct seglog *l)
{
    struct seglog_usage u = {.segment_bytes = (uint64_t)l->full_sectors * LOG_SECTOR};

    pthread_mutex_lock(&l->mu);
    u.first = u.first_kept = l->first;
    u.current = l->next.segment;
    u.written_bytes = l->sectors_written * LOG_SECTOR;
    for (size_t i = l->named.n; i-- > 0;) {
        const struct segment *s = &l->named.items[i];

        u.file_bytes += (uint64_t)s->n_sectors * LOG_SECTOR;
        if (u.file_bytes > SEGLOG_KEPT_SEGMENTS * u.segment_bytes && s->number < u.current &&
            s->number >= u.first_kept)
            u.first_kept = s->number + 1;
    }
    u.file_bytes += l->spare.n * u.segment_bytes;
    pthread_mutex_unlock(&l->mu);
    return u;
}

bool seglog_next_group_below(struct seglog *l, uint32_t segment, group_id *io_group,
                             slot_no *out_last)
{
    pthread_mutex_lock(&l->mu);
    do {
        *io_group = log_index_next_group(&l->index, *io_group);
        *out_last = log_index_last_below(&l->index, *io_group, segment);
    } while (*io_group != 0 && *out_last == 0);
    pthread_mutex_unlock(&l->mu);
    return *io_group != 0;
}

bool seglog_oldest_has_entries(struct seglog *l)
{
    bool has;

    pthread_mutex_lock(&l->mu);
    has = log_index_has_entries_in(&l->index, l->first);
    pthread_mutex_unlock(&l->mu);
    return has;
}

/* Leaves the last part of the entries in rest->rows. Writing the earlier parts is harmless: as long
 * as LOG names the segment, its frames take precedence over those rows. */
static enum status copy_entries(struct seglog *l, struct segment_rest *rest, uint64_t *out_copied,
                                struct err *err)
{
    struct seglog_reader r;
    struct row_write w;
    enum status st = ST_OK;

    *out_copied = 0;
    seglog_reader_init(&r, l);
    for (size_t i = 0; i < rest->entries.n; i++) {
        if (rest->rows.len >= COPY_BYTES) {
            TRY(log_table_write(l->engine, buf_bytes(&rest->rows), err));
            buf_reset(&rest->rows);
        }
        TRY(seglog_read_at(&r, rest->entries.items[i], &w, err));
        log_rows_add(&rest->rows, w.key, w.value);
        *out_copied += w.value.len;
    }
out:
    seglog_reader_fini(&r);
    return st;
}

static void drop_oldest(struct seglog *l)
{
    pthread_rwlock_wrlock(&l->retire_lock);
    pthread_mutex_lock(&l->mu);
    log_index_retire(&l->index, l->first++);
    ARRAY_REMOVE(&l->named, 0);
    pthread_mutex_unlock(&l->mu);
    pthread_rwlock_unlock(&l->retire_lock);
}

/* A frame that is written meanwhile may cut or replace a row that is being copied. That frame lies
 * in a later segment, so it still overrides the copy. */
enum status seglog_retire(struct seglog *l, uint64_t *out_copied, struct err *err)
{
    struct segment_rest rest = {0};
    struct segment oldest;
    enum status st;

    pthread_mutex_lock(&l->mu);
    ASSERT(l->first < l->next.segment);
    oldest = seglog_segment_locked(l, l->first);
    log_index_collect(&l->index, oldest.number, &rest);
    pthread_mutex_unlock(&l->mu);
    TRY(copy_entries(l, &rest, out_copied, err));
    seglog_add_name(&rest.rows, ROW_FIRST_SEGMENT, oldest.number + 1);
    if (MUTATED(segment_removed_before_retired))
        TRY(log_files_remove(l->files, oldest.number, err));
    engine_crash_point(l->engine, "crash.retirement_unrecorded");
    TRY(log_table_write(l->engine, buf_bytes(&rest.rows), err)); /* L5 */
    engine_crash_point(l->engine, "crash.retirement_recorded");
    if (*out_copied > 0)
        engine_crash_point(l->engine, "crash.entries_copied");
    drop_oldest(l);
    TRY(seglog_dispose(l, oldest, err));
out:
    buf_fini(&rest.rows);
    ARRAY_FINI(&rest.entries);
    return st;
}

enum status seglog_absorb(struct engine *e, struct err *err)
{
    struct seglog *l = NULL;
    uint64_t copied;
    enum status st;

    TRY(seglog_open(&(struct seglog_options){.engine = e}, &l, err));
    TRY(seglog_finish_segments(l, err));
    while (l->named.n > 0)
        TRY(seglog_retire(l, &copied, err));
out:
    seglog_close(l);
    return st;
}
