/* Makes, reuses and deletes the files of segments. */
#include "storage/log/seglog_int.h"

#include "base/check.h"
#include "base/mutant.h"
#include "storage/engine/crash_point.h"

enum {
    SMALLEST_PART = 64, /* the first segment is this part of a full one */
    LOW_DISK_PART = 16, /* on a low disk none is larger than this part, unless its frame is */
    ROOM_PART = 4,      /* one that is larger takes at most this part of the disk's spare space */
    SPARES_MAX = SEGLOG_KEPT_SEGMENTS
};

static enum status delete_strays_locked(struct seglog *l, struct err *err)
{
    enum status st = ST_OK;

    if (l->strays.n == 0)
        return ST_OK;
    for (; l->strays.n > 0; l->strays.n--)
        TRY(log_files_remove(l->files, l->strays.items[l->strays.n - 1], err));
    TRY(log_files_sync(l->files, err));
out:
    return st;
}

static void discard_locked(struct seglog *l, struct segment s)
{
    log_file_close(s.file);
    *ARRAY_PUSH(&l->strays) = s.number;
}

/* A segment is written in full when it is made. A large one could take the last of a disk that has
 * just been freed, and so make the node refuse writes again. */
static uint32_t affordable_sectors(struct seglog *l)
{
    uint32_t least = (l->full_sectors + LOW_DISK_PART - 1) / LOW_DISK_PART;
    uint64_t share;

    if (engine_room(l->engine) != DISK_ROOM)
        return least;
    share = engine_spare_bytes(l->engine) / ROOM_PART / LOG_SECTOR;
    return share < least ? least : share > l->full_sectors ? l->full_sectors : (uint32_t)share;
}

/* Segments grow with the log, so that a new or idle node writes little in advance. */
static uint32_t usual_sectors(struct seglog *l)
{
    uint32_t smallest = (l->full_sectors + SMALLEST_PART - 1) / SMALLEST_PART;
    uint32_t largest = affordable_sectors(l);
    uint64_t wanted;

    pthread_mutex_lock(&l->mu);
    wanted = 2 * (l->sectors_written - l->sectors_at_finish);
    pthread_mutex_unlock(&l->mu);
    return wanted < smallest ? smallest : wanted > largest ? largest : (uint32_t)wanted;
}

/* Returns a segment without a file if there is no spare one. */
static struct segment take_spare_locked(struct seglog *l)
{
    struct segment s = {0};

    pthread_mutex_lock(&l->mu);
    if (l->spare.n > 0)
        s = l->spare.items[--l->spare.n];
    pthread_mutex_unlock(&l->mu);
    return s;
}

/* A file is reused as it is: its sectors have lower numbers, and so count as unused. */
static enum status make_file_locked(struct seglog *l, struct segment *s, uint32_t n_sectors,
                                    struct err *err)
{
    struct segment spare =
        n_sectors <= l->full_sectors ? take_spare_locked(l) : (struct segment){0};
    enum status st =
        spare.file == NULL ? ST_NOTFOUND : log_files_rename(l->files, spare.number, s->number, err);

    if (st == ST_NOTFOUND) {
        log_file_close(spare.file);
        s->n_sectors = usual_sectors(l);
        s->n_sectors = n_sectors > s->n_sectors ? n_sectors : s->n_sectors;
        return segment_create(s, err);
    }
    s->file = spare.file;
    s->n_sectors = spare.n_sectors;
    if (st != ST_OK)
        *ARRAY_PUSH(&l->strays) = spare.number;
    return st;
}

/* L4: the file is durable before LOG names it, and LOG names it before it gets a frame. */
static enum status add_segment_locked(struct seglog *l, uint32_t number, uint32_t n_sectors,
                                      struct err *err)
{
    struct segment s = {.engine = l->engine, .number = number};
    struct buf name = {0};
    enum status st;

    TRY(log_files_admit(l->files, err));
    TRY(delete_strays_locked(l, err));
    TRY(make_file_locked(l, &s, n_sectors, err));
    if (!MUTATED(segment_name_not_synced))
        TRY(log_files_sync(l->files, err));
    engine_crash_point(l->engine, "crash.segment_unnamed");
    seglog_add_name(&name, ROW_LAST_SEGMENT, number);
    if (!MUTATED(segment_used_unnamed) || number % 2 == 1)
        TRY(log_table_write(l->engine, buf_bytes(&name), err));
    engine_crash_point(l->engine, "crash.segment_named");
    pthread_mutex_lock(&l->mu);
    ASSERT(number == l->first + l->named.n);
    *ARRAY_PUSH(&l->named) = s;
    pthread_mutex_unlock(&l->mu);
    s.file = NULL;
out:
    if (s.file != NULL)
        discard_locked(l, s);
    buf_fini(&name);
    return st;
}

enum status seglog_need_segment(struct seglog *l, uint32_t n_sectors, struct err *err)
{
    enum status st = ST_OK;
    uint32_t number;
    bool exists;

    pthread_mutex_lock(&l->files_mu);
    pthread_mutex_lock(&l->mu);
    number = l->next.segment;
    exists = seglog_segment_locked(l, number).file != NULL;
    pthread_mutex_unlock(&l->mu);
    if (!exists)
        st = add_segment_locked(l, number, n_sectors, err);
    pthread_mutex_unlock(&l->files_mu);
    return st;
}

/* Returns the number of the segment that should be made in advance, or 0. */
static uint32_t wanted_number(struct seglog *l)
{
    uint32_t number = 0;

    pthread_mutex_lock(&l->mu);
    if (l->next.segment + 1 == l->first + l->named.n &&
        l->next.sector >= seglog_segment_locked(l, l->next.segment).n_sectors / 2)
        number = l->next.segment + 1;
    pthread_mutex_unlock(&l->mu);
    return number;
}

bool seglog_wants_next(struct seglog *l)
{
    return wanted_number(l) != 0;
}

enum status seglog_prepare(struct seglog *l, struct err *err)
{
    enum status st = ST_OK;
    uint32_t number;

    pthread_mutex_lock(&l->files_mu);
    number = wanted_number(l);
    if (number != 0 && engine_room(l->engine) == DISK_ROOM && engine_spare_bytes(l->engine) > 0)
        st = add_segment_locked(l, number, 1, err);
    pthread_mutex_unlock(&l->files_mu);
    return st;
}

enum status seglog_dispose(struct seglog *l, struct segment s, struct err *err)
{
    bool is_kept;
    enum status st;

    pthread_mutex_lock(&l->files_mu);
    pthread_mutex_lock(&l->mu);
    is_kept = s.n_sectors == l->full_sectors && l->spare.n < SPARES_MAX &&
              (s.number >= l->reusable_from || MUTATED(erased_segment_reused));
    if (is_kept)
        *ARRAY_PUSH(&l->spare) = s;
    pthread_mutex_unlock(&l->mu);
    if (!is_kept)
        discard_locked(l, s);
    st = delete_strays_locked(l, err);
    pthread_mutex_unlock(&l->files_mu);
    return st;
}

uint32_t seglog_find_deleted(struct seglog *l)
{
    for (uint32_t number = seglog_usage(l).first;; number++) {
        struct segment s;

        pthread_mutex_lock(&l->mu);
        s = seglog_segment_locked(l, number);
        pthread_mutex_unlock(&l->mu);
        if (s.file == NULL)
            return 0;
        if (log_file_is_deleted(s.file))
            return number;
    }
}

enum status seglog_finish_segments(struct seglog *l, struct err *err)
{
    enum status st;

    pthread_mutex_lock(&l->write_mu);
    pthread_mutex_lock(&l->files_mu);
    pthread_mutex_lock(&l->mu);
    l->reusable_from = l->first + (uint32_t)l->named.n;
    l->next = (struct frame_end){l->reusable_from, 0};
    l->sectors_at_finish = l->sectors_written;
    pthread_mutex_unlock(&l->mu);
    pthread_mutex_unlock(&l->write_mu);
    for (struct segment s; (s = take_spare_locked(l)).file != NULL;)
        discard_locked(l, s);
    st = delete_strays_locked(l, err);
    pthread_mutex_unlock(&l->files_mu);
    return st;
}
