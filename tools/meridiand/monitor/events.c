#include "tools/meridiand/monitor/events.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/log_tap.h"

struct event {
    int64_t time_us;
    enum log_level level;
    char *name, *fields;
};

struct events {
    struct logger *log;
    node_id node;
    struct timeline *timeline;
    pthread_mutex_t mu; /* a leaf; guards what follows */
    uint64_t n;         /* events so far */
    struct event ring[EVENTS_MAX];
};

static void record(void *arg, enum log_level level, const char *name, struct bytes fields)
{
    struct events *e = arg;
    struct event event, *slot;

    /* After a checksum error the engine's messages contain the bytes of the page. */
    if (strcmp(name, "engine.wiredtiger") == 0)
        fields = bytes_str("message=\"withheld, because it may contain rows; see the node's log\"");
    timeline_offer(e->timeline, level, name, fields);
    if (level > LOG_WARN)
        return;
    event = (struct event){.time_us = wall_clock_us(), .level = level, .name = xstrdup(name)};
    event.fields = xcalloc(1, fields.len + 1);
    if (fields.len > 0)
        memcpy(event.fields, fields.ptr, fields.len);
    pthread_mutex_lock(&e->mu);
    slot = &e->ring[e->n++ % EVENTS_MAX];
    free(slot->name);
    free(slot->fields);
    *slot = event;
    pthread_mutex_unlock(&e->mu);
}

struct events *events_new(struct logger *log, node_id node)
{
    struct events *e = xcalloc(1, sizeof *e);

    e->log = log;
    e->node = node;
    e->timeline = timeline_new(node);
    pthread_mutex_init(&e->mu, NULL);
    if (log != NULL)
        log_set_tap(log, (struct log_tap){record, e});
    return e;
}

void events_free(struct events *e)
{
    if (e == NULL)
        return;
    if (e->log != NULL)
        log_set_tap(e->log, (struct log_tap){0});
    for (size_t i = 0; i < EVENTS_MAX; i++) {
        free(e->ring[i].name);
        free(e->ring[i].fields);
    }
    timeline_free(e->timeline);
    pthread_mutex_destroy(&e->mu);
    free(e);
}

struct timeline *events_timeline(struct events *e)
{
    return e->timeline;
}

void events_rows(struct events *e, int64_t since_us, struct text_rows *out)
{
    pthread_mutex_lock(&e->mu);
    for (uint64_t i = e->n > EVENTS_MAX ? e->n - EVENTS_MAX : 0; i < e->n; i++) {
        const struct event *event = &e->ring[i % EVENTS_MAX];

        if (event->time_us <= since_us)
            continue;
        text_rows_put_number(out, event->time_us);
        text_rows_put_number(out, e->node);
        text_rows_put_text(out, event->level == LOG_ERROR ? "error" : "warn");
        text_rows_put_text(out, event->name);
        text_rows_put_text(out, event->fields);
    }
    pthread_mutex_unlock(&e->mu);
}
