#include "tools/meridiand/journal/journal.h"

#include <dirent.h>
#include <errno.h>
#include <pthread.h>
#include <sys/stat.h>

#include "base/check.h"
#include "storage/engine/staged_store.h"

enum { PAGE_BYTES = 4096, SEGMENTS_IN_SHARE = 8 };

static const unsigned share_percent[HISTORY_KINDS] = {
    [HISTORY_OF_SAMPLES] = 12, [HISTORY_OF_TABLET_LOAD] = 25, [HISTORY_OF_EVENTS] = 10,
    [HISTORY_OF_PROBLEMS] = 8, [HISTORY_OF_STATEMENTS] = 30,  [HISTORY_OF_WAITS] = 15};

struct block {
    struct block *next;
    uint64_t serial;
    int64_t time_us;
    size_t len;
    uint8_t rows[];
};

struct series {
    enum history_kind kind;
    uint64_t share_bytes;

    /* Guarded by the journal's mu. Only the writer changes the segments. */
    struct {
        ARRAY_OF(struct journal_segment)
    } segments; /* by number */
    struct block *first, *last;
    size_t queued_bytes;

    /* Owner: the writer. */
    bool can_append;     /* this process has written the newest segment */
    struct buf previous; /* the rows of that segment's last block */
    uint64_t last_number;
};

struct journal {
    struct segment_place place;
    struct logger *log;
    struct metric *m_stored, *m_queued;
    pthread_mutex_t mu; /* a leaf */
    uint64_t n_blocks;  /* guarded by mu */
    struct series series[HISTORY_KINDS];

    /* Owner: the writer. */
    uint64_t tight_bytes; /* written since the disk became tight */
    bool has_failed;
};

static int by_number(const void *a, const void *b)
{
    const struct journal_segment *x = a, *y = b;

    return (x->number > y->number) - (x->number < y->number);
}

static void list_segments(struct journal *j)
{
    DIR *dir = opendir(j->place.dir);
    const struct dirent *entry;

    if (dir == NULL)
        return;
    while ((entry = readdir(dir)) != NULL) {
        struct journal_segment s;
        struct stat info;
        size_t kind = 0;

        while (kind < HISTORY_KINDS &&
               !journal_segment_parse_name(entry->d_name, history_tables[kind].view.name, &s))
            kind++;
        if (kind == HISTORY_KINDS || fstatat(dirfd(dir), entry->d_name, &info, 0) != 0 ||
            !S_ISREG(info.st_mode))
            continue;
        s.size = (uint64_t)info.st_size;
        *ARRAY_PUSH(&j->series[kind].segments) = s;
    }
    (void)closedir(dir); /* it was only read */
}

struct journal *journal_open(const struct journal_options *options)
{
    struct journal *j = xcalloc(1, sizeof *j);
    struct buf dir = {0};

    buf_printf(&dir, "%s/" INCIDENT_HISTORY_DIR "%c", options->data_dir, '\0');
    j->place = (struct segment_place){(char *)dir.ptr, options->keys};
    j->log = options->log;
    j->m_stored = metrics_gauge(options->metrics, "meridian_incident_history_bytes",
                                "Disk space that the incident history takes.");
    j->m_queued = metrics_gauge(options->metrics, "meridian_incident_history_unwritten_bytes",
                                "Size of the incident history that is only in memory.");
    pthread_mutex_init(&j->mu, NULL);
    list_segments(j);
    for (int kind = 0; kind < HISTORY_KINDS; kind++) {
        struct series *s = &j->series[kind];

        s->kind = (enum history_kind)kind;
        s->share_bytes = options->bytes_max / 100 * share_percent[kind];
        if (s->segments.n == 0)
            continue;
        qsort(s->segments.items, s->segments.n, sizeof *s->segments.items, by_number);
        s->last_number = s->segments.items[s->segments.n - 1].number;
    }
    return j;
}

static void drop_first_locked(struct journal *j, struct series *s)
{
    struct block *b = s->first;

    s->first = b->next;
    s->queued_bytes -= b->len;
    metric_add(j->m_queued, -(int64_t)b->len);
    free(b);
}

void journal_close(struct journal *j)
{
    for (struct series *s = j->series; s < j->series + HISTORY_KINDS; s++) {
        while (s->first != NULL)
            drop_first_locked(j, s);
        ARRAY_FINI(&s->segments);
        buf_fini(&s->previous);
    }
    pthread_mutex_destroy(&j->mu);
    free(j->place.dir);
    free(j);
}

static struct block *block_new(uint64_t serial, int64_t time_us, struct bytes rows)
{
    struct block *b = xmalloc(sizeof *b + rows.len);

    *b = (struct block){.serial = serial, .time_us = time_us, .len = rows.len};
    memcpy(b->rows, rows.ptr, rows.len);
    return b;
}

static struct block *block_copy(const struct block *b)
{
    return block_new(b->serial, b->time_us, bytes_of(b->rows, b->len));
}

void journal_add(struct journal *j, enum history_kind kind, int64_t time_us,
                 const struct text_rows *rows)
{
    struct series *s = &j->series[kind];
    struct buf encoded = {0};
    struct block *b;

    text_rows_encode(rows, &encoded);
    if (rows->n > 0 && encoded.len <= SEGMENT_BLOCK_MAX) {
        pthread_mutex_lock(&j->mu);
        b = block_new(++j->n_blocks, time_us, buf_bytes(&encoded));
        *(s->first != NULL ? &s->last->next : &s->first) = b;
        s->last = b;
        s->queued_bytes += b->len;
        metric_add(j->m_queued, (int64_t)b->len);
        while (s->queued_bytes > JOURNAL_QUEUE_BYTES)
            drop_first_locked(j, s);
        pthread_mutex_unlock(&j->mu);
    }
    buf_fini(&encoded);
}

/* Writing */

static uint64_t space_of(const struct journal_segment *s)
{
    return (s->size / PAGE_BYTES + 1) * PAGE_BYTES;
}

/* Returns the space that remains in use. */
static uint64_t trim(struct journal *j, struct series *s, int64_t now_us)
{
    int64_t oldest_hour = journal_segment_hour_of(now_us) - JOURNAL_DAYS * 24;
    uint64_t used = 0;

    for (size_t i = 0; i < s->segments.n; i++)
        used += space_of(&s->segments.items[i]);
    for (size_t i = 0; i < s->segments.n;) {
        struct journal_segment due = s->segments.items[i];

        if (used <= s->share_bytes && due.hour >= oldest_hour) {
            i++;
            continue;
        }
        s->can_append &= i + 1 < s->segments.n;
        pthread_mutex_lock(&j->mu);
        ARRAY_REMOVE(&s->segments, i);
        pthread_mutex_unlock(&j->mu);
        journal_segment_remove(&j->place, &due);
        used -= space_of(&due);
    }
    return used;
}

static bool continues_newest(const struct series *s, int64_t time_us)
{
    const struct journal_segment *newest =
        s->can_append ? &s->segments.items[s->segments.n - 1] : NULL;

    return newest != NULL && newest->hour == journal_segment_hour_of(time_us) &&
           newest->size < SEGMENT_BYTES_MAX && newest->size < s->share_bytes / SEGMENTS_IN_SHARE;
}

/* A reader finds the block either in the queue or in its segment, never in both. */
static int write_block(struct journal *j, struct series *s, const struct block *b)
{
    bool continues = continues_newest(s, b->time_us);
    struct journal_segment to = {history_tables[s->kind].view.name, s->last_number + 1,
                                 journal_segment_hour_of(b->time_us), 0};
    struct bytes rows = bytes_of(b->rows, b->len);
    int error;

    if (continues)
        to = s->segments.items[s->segments.n - 1];
    error = journal_segment_append(
        &j->place, &to, continues ? buf_bytes(&s->previous) : bytes_of(NULL, 0), b->time_us, rows);
    if (error == ENOENT) /* the file has been deleted */
        s->can_append = false;
    if (error != 0)
        return error;
    pthread_mutex_lock(&j->mu);
    *(continues ? &s->segments.items[s->segments.n - 1] : ARRAY_PUSH(&s->segments)) = to;
    if (s->first != NULL && s->first->serial == b->serial)
        drop_first_locked(j, s);
    pthread_mutex_unlock(&j->mu);
    s->can_append = true;
    s->last_number = to.number;
    buf_assign(&s->previous, rows);
    return 0;
}

/* Events and problems are small, and they are what explains a full disk afterwards. */
static bool may_write(const struct journal *j, const struct series *s, bool disk_is_tight)
{
    if (s->share_bytes < PAGE_BYTES)
        return false;
    return !disk_is_tight || (j->tight_bytes < JOURNAL_TIGHT_BYTES &&
                              (s->kind == HISTORY_OF_EVENTS || s->kind == HISTORY_OF_PROBLEMS));
}

static int write_queue(struct journal *j, struct series *s, bool disk_is_tight)
{
    int error = 0;

    while (error == 0 && may_write(j, s, disk_is_tight)) {
        struct block *b;

        pthread_mutex_lock(&j->mu);
        b = s->first != NULL ? block_copy(s->first) : NULL;
        pthread_mutex_unlock(&j->mu);
        if (b == NULL)
            break;
        error = write_block(j, s, b);
        j->tight_bytes += disk_is_tight && error == 0 ? b->len : 0;
        free(b);
    }
    return error;
}

void journal_write(struct journal *j, struct journal_conditions now)
{
    uint64_t used = 0;
    int error = 0;

    if (!now.disk_is_tight)
        j->tight_bytes = 0;
    for (struct series *s = j->series; s < j->series + HISTORY_KINDS; s++) {
        int outcome = write_queue(j, s, now.disk_is_tight);

        error = outcome != 0 ? outcome : error;
        used += trim(j, s, now.now_us);
    }
    metric_set(j->m_stored, (int64_t)used);
    if (error != 0 && !j->has_failed)
        log_event(j->log, LOG_WARN, "node.history_unwritten", "file=\"%s\" message=\"%s\"",
                  j->place.dir, strerror(error));
    j->has_failed = error != 0;
}

/* Reading */

struct ranged_visitor {
    const struct journal_cursor *range;
    struct block_visitor visit;
};

static bool is_in_range(const struct journal_cursor *c, int64_t time_us)
{
    return time_us > c->from_us && time_us <= c->to_us;
}

static void visit_in_range(void *arg, int64_t time_us, struct bytes rows)
{
    const struct ranged_visitor *v = arg;

    if (is_in_range(v->range, time_us))
        v->visit.fn(v->visit.arg, time_us, rows);
}

/* Returns the position of the cursor's next segment, or the number of segments. */
static size_t find_next_locked(const struct series *s, const struct journal_cursor *c)
{
    size_t i = 0;

    while (i < s->segments.n && (s->segments.items[i].number < c->segment ||
                                 s->segments.items[i].hour < journal_segment_hour_of(c->from_us) ||
                                 s->segments.items[i].hour > journal_segment_hour_of(c->to_us)))
        i++;
    return i;
}

static struct block *copy_queue_locked(const struct series *s, const struct journal_cursor *c)
{
    struct block *first = NULL, **end = &first;

    for (const struct block *b = s->first; b != NULL; b = b->next) {
        if (is_in_range(c, b->time_us)) {
            *end = block_copy(b);
            end = &(*end)->next;
        }
    }
    return first;
}

void journal_read(struct journal *j, struct journal_cursor *cursor, struct block_visitor visit)
{
    const struct series *s = &j->series[cursor->kind];
    struct ranged_visitor ranged = {cursor, visit};
    struct journal_segment next = {0};
    struct block *queued = NULL;
    size_t i;

    pthread_mutex_lock(&j->mu);
    i = find_next_locked(s, cursor);
    if (i < s->segments.n)
        next = s->segments.items[i];
    cursor->has_ended = i + 1 >= s->segments.n;
    if (cursor->has_ended)
        queued = copy_queue_locked(s, cursor);
    pthread_mutex_unlock(&j->mu);
    cursor->segment = next.number + 1;
    if (next.size > 0 &&
        !journal_segment_read(&j->place, &next, (struct block_visitor){visit_in_range, &ranged}))
        cursor->has_met_damage = true;
    while (queued != NULL) {
        struct block *b = queued;

        visit.fn(visit.arg, b->time_us, bytes_of(b->rows, b->len));
        queued = b->next;
        free(b);
    }
}

void journal_read_newest(struct journal *j, enum history_kind kind, struct block_visitor visit)
{
    const struct series *s = &j->series[kind];
    struct journal_segment newest = {0};

    pthread_mutex_lock(&j->mu);
    if (s->segments.n > 0)
        newest = s->segments.items[s->segments.n - 1];
    pthread_mutex_unlock(&j->mu);
    if (newest.size > 0)
        (void)journal_segment_read(&j->place, &newest, visit); /* queries report damage */
}
