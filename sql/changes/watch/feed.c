/*
 * A feed reads in rounds. It chooses a timestamp, delivers every event through it, and only then
 * admits new watchers. No step waits for a tablet, so one thread serves all feeds.
 */
#include "base/check.h"
#include "base/clock.h"
#include "sql/changes/stream/stream_token.h"
#include "sql/changes/watch/watch_int.h"
#include "txn/changes/change_reader.h"

enum {
    STEP_EVENTS = 512,
    STEP_MS = 10,
    FULL_OUTBOX_POLL_MS = 10,
    RETRY_MS = 200,
};

struct feed *feed_new(struct watch_hub *h, uint32_t root, struct subscriber *owner)
{
    struct feed *f = xcalloc(1, sizeof *f);

    f->hub = h;
    f->root = root;
    f->owner = owner;
    keytree_init(&f->by_prefix, NULL);
    return f;
}

void feed_close(struct feed *f)
{
    feed_end_conversion(f);
    for (size_t i = 0; i < f->members.n; i++) {
        struct watcher *w = f->members.items[i];

        watcher_interrupt(w);
        w->after = watcher_position(w);
    }
    if (f->root == NOTIFICATIONS_ROOT)
        change_reader_close(f->reader);
    stream_close(f->stream);
    f->stream = NULL;
    f->reader = NULL;
    f->through = 0;
    f->held.number = 0;
    f->read_bytes = 0;
    feed_charge(f, 0);
    feed_forget_spans(f);
}

void feed_free(struct feed *f)
{
    while (f->members.n > 0)
        feed_leave(f->members.items[0]);
    while (f->joining.n > 0)
        feed_leave(f->joining.items[0]);
    feed_close(f);
    ARRAY_FINI(&f->members);
    ARRAY_FINI(&f->joining);
    ARRAY_FINI(&f->touched);
    free(f);
}

static bool follows(void *feed, const struct catalog *c, const struct table *t)
{
    (void)c;
    return t->changes && watch_root_of(t) == ((const struct feed *)feed)->root;
}

/* Opens the source at the least position of the members, and starts a round to the present. */
static enum status open_source(struct feed *f, struct err *err)
{
    struct watch_hub *h = f->hub;
    struct stream_options o = {.space = h->space,
                               .cache = h->cache,
                               .env = &h->env,
                               .how = {.cancel = &h->stop},
                               .follows = follows,
                               .follows_arg = f,
                               .announces_tables = true,
                               .add_spans = feed_add_spans,
                               .spans_arg = f,
                               .after = TSTAMP_MAX};
    enum status st;

    for (size_t i = 0; i < f->members.n; i++)
        if (f->members.items[i]->after < o.after)
            o.after = f->members.items[i]->after;
    f->resolved = f->opened = o.after;
    TRY(change_clock_now(h->space, &f->through, err));
    if (f->root == NOTIFICATIONS_ROOT)
        feed_add_spans(f, NULL, change_reader_open(h->space, o.after));
    else
        st = stream_open(&o, &f->stream, err);
out:
    return st;
}

/* Chooses the end of the next round: a change that has arrived, or else `want` once it is due. */
static enum status begin_round(struct feed *f, tstamp want, int64_t *out_pause_ns, struct err *err)
{
    struct watch_hub *h = f->hub;
    enum status st;

    if (f->joining.n > 0 || f->reader == NULL || f->n_left > f->members.n)
        if (!feed_admit(f))
            return open_source(f, err);
    if (f->owner != NULL)
        return change_clock_now(h->space, &f->through, err);
    if (want > f->resolved) {
        f->through = want;
        return ST_OK;
    }
    if (f->stops_at_beat && h->reported < h->beat) {
        *out_pause_ns = -1;
        return ST_OK;
    }
    TRY(change_reader_poll(f->reader, h->next_beat, &f->through, out_pause_ns, err));
    if (f->stops_at_beat && f->through > h->next_beat && h->next_beat > f->resolved)
        f->through = h->next_beat;
out:
    return st;
}

/* Reads the next event into f->held. */
static enum status read_event(struct feed *f, struct err *err)
{
    struct row_change c;
    enum status st;

    f->read_bytes = 0;
    if (f->stream != NULL) {
        TRY(stream_next(f->stream, f->through, &f->held.change, err));
        f->read_bytes = feed_event_bytes(&f->held.change);
    } else {
        TRY(change_reader_next(f->reader, f->through, &(struct txn_patience){0}, &c, err));
        f->held.change = (struct stream_event){
            .op = STREAM_INSERT, .ts = c.at.ts, .key = c.at.key, .new_value = c.new_value};
    }
    f->held.number = ++f->hub->n_events;
    f->held.is_large = f->read_bytes > 0;
out:
    return st;
}

static enum status continue_round(struct feed *f, int64_t *out_pause_ns, struct err *err)
{
    const int64_t end_mono = mono_now() + STEP_MS * (int64_t)NS_PER_MS;
    enum status st = ST_OK;

    *out_pause_ns = change_clock_until(f->hub->space, f->through);
    if (*out_pause_ns > 0)
        return ST_OK;
    meter_start(f->hub);
    for (int i = 0; i < STEP_EVENTS; i++) {
        if (f->held.number == 0 && (st = read_event(f, err)) != ST_OK)
            break;
        if (i == 0 && f->stream != NULL) /* the whole round has passed, as has any REVOKE in it */
            TRY(hub_check_privileges(f->hub, err));
        if (!feed_deliver(f)) {
            *out_pause_ns = FULL_OUTBOX_POLL_MS * (int64_t)NS_PER_MS;
            return ST_OK;
        }
        f->held.number = 0;
        if (f->held.is_large || mono_now() > end_mono) /* WA11: other feeds get their turn */
            break;
    }
    if (st != ST_NOTFOUND)
        return st;
    st = ST_OK;
    if (change_reader_is_pending(f->reader)) {
        *out_pause_ns = -1;
    } else {
        feed_resolve(f, f->through);
        f->through = 0;
        f->wanted_bytes = 0;
    }
out:
    return st;
}

/* Errors that no retry cures end the watchers that are furthest behind; the others go on. */
static void recover(struct feed *f, struct err *why)
{
    bool is_too_old = strcmp(why->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0;

    feed_close(f);
    if (is_too_old && f->resolved > f->opened) /* CS12 */
        return;
    if (!is_too_old && strcmp(why->sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE) != 0) {
        f->retry_at_mono = mono_now() + RETRY_MS * (int64_t)NS_PER_MS;
        return;
    }
    why->st = stream_token_explain(why->st, why);
    for (size_t i = f->members.n; i-- > 0;)
        if (f->members.items[i]->after <= f->resolved)
            watcher_fail(f->members.items[i], why);
}

int64_t feed_step(struct feed *f, tstamp want)
{
    int64_t pause_ns = f->retry_at_mono - mono_now();
    enum status st = ST_OK;
    struct err err;

    if (pause_ns > 0)
        return pause_ns;
    if (!feed_reserve(f))
        return FULL_OUTBOX_POLL_MS * (int64_t)NS_PER_MS;
    err_clear(&err);
    pause_ns = 0;
    if (f->owner != NULL) { /* it also pays for reading */
        meter_start(f->hub);
        meter_count(f->hub, f->owner);
    }
    if (f->through == 0)
        st = begin_round(f, want, &pause_ns, &err);
    if (st == ST_OK && f->through != 0)
        st = continue_round(f, &pause_ns, &err);
    meter_stop(f->hub, f->held.is_large && f->held.number == 0);
    if (st != ST_OK) {
        recover(f, &err);
        return 0;
    }
    /* The step may have read a large change, and the next feed needs to know. */
    if ((f->read_bytes > 0 || f->charged > 0) && !feed_reserve(f))
        return FULL_OUTBOX_POLL_MS * (int64_t)NS_PER_MS;
    return pause_ns;
}
