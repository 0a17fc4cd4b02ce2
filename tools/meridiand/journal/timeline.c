#include "tools/meridiand/journal/timeline.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/redact.h"
#include "base/text.h"
#include "tools/meridiand/journal/journal.h"

enum { NAMES_MAX = 128, NAME_SIZE = 48, QUEUED_MAX = 2000, MINUTE_S = 60 };

static const char changes[] =
    "backup.completed clock.trusted cluster.mode_changed config.reloaded drill.restored "
    "group.leading job.ended job.taken node.decommissioned node.quorum_restored node.recovered "
    "node.stop placement.plan restore.finished rpc.down rpc.moved rpc.parted rpc.up "
    "standby.promoted store.key_rotated store.writable tablet.merge tablet.split time.bounded "
    "version.changed";

struct name_count {
    char name[NAME_SIZE];
    int64_t n;
};

struct timeline {
    node_id node;
    pthread_mutex_t mu; /* guards what follows */
    struct tt *tt;
    struct text_rows queued;
    int64_t minute_mono; /* since when the names have been counted */
    struct name_count counts[NAMES_MAX];
    size_t n_counts;
};

static void init_rows(struct text_rows *rows)
{
    text_rows_init(rows, history_tables[HISTORY_OF_EVENTS].view.n_columns);
}

struct timeline *timeline_new(node_id node)
{
    struct timeline *t = xcalloc(1, sizeof *t);

    t->node = node;
    t->minute_mono = mono_now();
    init_rows(&t->queued);
    pthread_mutex_init(&t->mu, NULL);
    return t;
}

void timeline_free(struct timeline *t)
{
    text_rows_fini(&t->queued);
    pthread_mutex_destroy(&t->mu);
    free(t);
}

void timeline_set_clock(struct timeline *t, struct tt *tt)
{
    pthread_mutex_lock(&t->mu);
    t->tt = tt;
    pthread_mutex_unlock(&t->mu);
}

static bool admit_locked(struct timeline *t, const char *name)
{
    size_t i = 0;

    while (i < t->n_counts && strncmp(t->counts[i].name, name, NAME_SIZE - 1) != 0)
        i++;
    if (i == NAMES_MAX)
        return false;
    if (i == t->n_counts) {
        t->counts[t->n_counts++].n = 0;
        (void)snprintf(t->counts[i].name, NAME_SIZE, "%s", name); /* a long name is cut */
    }
    return ++t->counts[i].n <= TIMELINE_REPEATS_MAX && text_rows_count(&t->queued) < QUEUED_MAX;
}

static void queue_locked(struct timeline *t, const struct timeline_event *e)
{
    struct text_rows *rows = &t->queued;
    struct tt_interval when = e->time_us != 0 ? e->when : t->tt != NULL ? tt_now(t->tt) : TT_VOID;

    text_rows_put_number(rows, e->time_us != 0 ? e->time_us : wall_clock_us());
    text_rows_put_number(rows, t->node);
    text_rows_put_text(rows, e->level == LOG_ERROR  ? "error"
                             : e->level == LOG_WARN ? "warn"
                                                    : "info");
    text_rows_put_text(rows, e->name);
    text_rows_put_bytes(rows, e->fields);
    text_rows_put_number(rows, tt_is_void(when) ? -1 : when.earliest / NS_PER_US);
    text_rows_put_number(rows, tt_is_void(when) ? -1 : (when.latest + NS_PER_US - 1) / NS_PER_US);
}

void timeline_add(struct timeline *t, const struct timeline_event *event)
{
    pthread_mutex_lock(&t->mu);
    if (admit_locked(t, event->name))
        queue_locked(t, event);
    pthread_mutex_unlock(&t->mu);
}

/* A link has several channels, which come and go together. */
static bool is_of_further_channel(const char *name, const char *fields)
{
    const char *channel = strncmp(name, "rpc.", 4) == 0 ? strstr(fields, " channel=") : NULL;

    return channel != NULL && channel[strlen(" channel=")] != '0';
}

void timeline_offer(struct timeline *t, enum log_level level, const char *name, struct bytes fields)
{
    struct buf text = {0}, shown = {0};

    if (level > LOG_WARN && !text_in_list(bytes_str(name), changes))
        return;
    buf_assign(&text, fields);
    buf_put_u8(&text, '\0');
    if (!is_of_further_channel(name, (const char *)text.ptr)) {
        redact_event(name, (const char *)text.ptr, &shown);
        timeline_add(t, &(struct timeline_event){level, name, .fields = buf_bytes(&shown)});
    }
    buf_fini(&text);
    buf_fini(&shown);
}

static void end_minute_locked(struct timeline *t)
{
    for (const struct name_count *c = t->counts; c < t->counts + t->n_counts; c++) {
        char fields[2 * NAME_SIZE];

        if (c->n <= TIMELINE_REPEATS_MAX)
            continue;
        (void)snprintf(fields, sizeof fields, "event=%.*s count=%" PRId64, NAME_SIZE, c->name,
                       c->n - TIMELINE_REPEATS_MAX); /* it fits */
        queue_locked(t, &(struct timeline_event){LOG_INFO, "history.events_omitted",
                                                 .fields = bytes_str(fields)});
    }
    t->n_counts = 0;
    t->minute_mono = mono_now();
}

void timeline_flush(struct timeline *t, struct journal *to)
{
    struct text_rows taken;

    pthread_mutex_lock(&t->mu);
    if (mono_now() - t->minute_mono >= MINUTE_S * (int64_t)NS_PER_S)
        end_minute_locked(t);
    taken = t->queued;
    init_rows(&t->queued);
    pthread_mutex_unlock(&t->mu);
    for (size_t i = 0; i < text_rows_count(&taken); i++) {
        const struct text_rows one = {
            .width = taken.width, .items = taken.items + i * taken.width, .n = taken.width};

        journal_add(to, HISTORY_OF_EVENTS, strtoll(one.items[0], NULL, 10), &one);
    }
    text_rows_fini(&taken);
}
