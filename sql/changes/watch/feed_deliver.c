/* Turns the events of a feed into messages in its watchers' outboxes. */
#include "base/check.h"
#include "base/text.h"
#include "sql/changes/stream/stream_token.h"
#include "sql/changes/watch/notify_log.h"
#include "sql/changes/watch/watch_int.h"
#include "sql/types/json.h"

enum { BATCHED_BYTES_MAX = 1024 * 1024 }; /* of one feed */

/* Messages. */

/* `token` is the timestamp of the payload's token, or 0. */
static void post(struct watcher *w, struct bytes payload, tstamp token)
{
    struct subscriber *s = w->subscriber;

    pthread_mutex_lock(&s->hub->mu);
    if (!w->removed)
        outbox_post_charged(s->o.outbox, &(struct notification){0, w->name, payload},
                            s->hub->memory);
    if (token > s->newest_token)
        s->newest_token = token;
    pthread_mutex_unlock(&s->hub->mu);
}

/* Posts the watcher's batch. Only the last message of a transaction has a token. */
static void post_batch(struct watcher *w, bool is_last)
{
    struct buf text = {0};

    if (w->target.root == NOTIFICATIONS_ROOT || (w->batch.len == 0 && !(is_last && w->is_begun)))
        return;
    buf_printf(&text, "{\"commit_ts\":\"%lld\",", (long long)w->event_ts);
    if (is_last) {
        buf_put_str(&text, "\"token\":\"");
        stream_token_put(&text, w->event_ts, &w->subscriber->o.cluster);
        buf_put_str(&text, "\",\"changes\":[");
    } else {
        buf_put_str(&text, "\"more\":true,\"changes\":[");
    }
    buf_put(&text, w->batch.ptr, w->batch.len);
    buf_put_str(&text, "]}");
    post(w, buf_bytes(&text), is_last ? w->event_ts : 0);
    w->is_begun = !is_last;
    ASSERT(w->feed->batched_bytes >= w->batch.len); /* WA3 */
    w->feed->batched_bytes -= w->batch.len;
    buf_fini(&w->batch);
    buf_fini(&text);
}

void feed_resolve(struct feed *f, tstamp ts)
{
    for (size_t i = 0; i < f->touched.n; i++) {
        struct watcher *w = f->touched.items[i];

        if (w->event_ts > ts)
            return; /* all of them are in the same transaction */
        post_batch(w, true);
        w->after = w->event_ts;
        w->touched_at = 0;
    }
    f->touched.n = 0;
    if (ts > f->resolved)
        f->resolved = ts;
}

void watcher_interrupt(struct watcher *w)
{
    struct watchers *touched = &w->feed->touched;

    w->n_seen = 0;
    if (w->touched_at == 0)
        return;
    post_batch(w, false);
    ASSERT(touched->items[w->touched_at - 1] == w);
    touched->items[w->touched_at - 1] = touched->items[--touched->n];
    touched->items[w->touched_at - 1]->touched_at = w->touched_at;
    w->touched_at = 0;
}

/* A listener has no message for errors, so its connection ends. */
static void fail_listener(struct watcher *w, const struct err *why)
{
    struct err fatal;

    (void)err_set(&fatal, ST_REJECT, why->sqlstate,
                  "terminating connection because notifications for it were lost");
    (void)err_detail(&fatal, "They were not delivered within the retained history.");
    (void)err_hint(&fatal, "Read notifications promptly, and avoid long transactions in a session "
                           "that listens.");
    pthread_mutex_lock(&w->subscriber->hub->mu);
    if (!w->removed)
        outbox_fail(w->subscriber->o.outbox, &fatal);
    pthread_mutex_unlock(&w->subscriber->hub->mu);
}

void watcher_fail(struct watcher *w, const struct err *why)
{
    struct watch_hub *h = w->subscriber->hub;
    struct buf text = {0};

    feed_leave(w);
    metric_add(h->m_failures, 1);
    if (w->target.root == NOTIFICATIONS_ROOT) {
        fail_listener(w, why);
        return;
    }
    buf_printf(&text, "{\"error\":{\"sqlstate\":\"%s\",\"message\":", why->sqlstate);
    json_put_string(&text, bytes_str(why->msg));
    buf_put_str(&text, "}}");
    pthread_mutex_lock(&h->mu);
    w->failed = true;
    if (!w->removed)
        outbox_post(w->subscriber->o.outbox, &(struct notification){0, w->name, buf_bytes(&text)});
    pthread_mutex_unlock(&h->mu);
    buf_fini(&text);
}

void subscriber_post_resolved(struct subscriber *s)
{
    struct buf token = {0};

    stream_token_put(&token, s->resolved, &s->o.cluster);
    pthread_mutex_lock(&s->hub->mu);
    s->is_overtaken = s->resolved < s->newest_token;
    if (!s->is_overtaken && s->n_unadopted == 0 && !outbox_is_full(s->o.outbox)) { /* WA4, WA9 */
        outbox_post(s->o.outbox,
                    &(struct notification){0, WATCH_RESOLVED_CHANNEL, buf_bytes(&token)});
        s->newest_token = s->resolved;
    }
    pthread_mutex_unlock(&s->hub->mu);
    buf_fini(&token);
}

/* Events. */

struct encoding {
    bool is_tried, is_done;
    struct change_text text;
};

/* Returns false if the change is still being converted. */
static bool give_change(struct feed *f, struct watcher *w, struct encoding *x)
{
    const struct stream_event *e = &f->held.change;
    size_t before = w->batch.len;
    struct err why;
    bool may_read;

    /* WA5: an interleaved child needs a privilege of its own. */
    if (watcher_may_read(w, e, &may_read, &why) != ST_OK ||
        (may_read && watcher_check_history(w, e, &why) != ST_OK)) {
        watcher_fail(w, &why);
        return true;
    }
    if (!may_read)
        return true;
    x->is_tried = true;
    x->is_done = x->is_done || feed_convert(f, &w->subscriber->o.payer, &x->text);
    if (!x->is_done)
        return false;
    if (x->text.st != ST_OK) {
        watcher_fail(w, &x->text.err);
        return true;
    }
    watcher_audit(w, e);
    if (before > 0)
        buf_put_u8(&w->batch, ',');
    buf_put(&w->batch, x->text.json.ptr, x->text.json.len);
    f->batched_bytes += w->batch.len - before;
    metric_add(f->hub->m_changes, 1);
    for (size_t i = 0, n = f->batched_bytes < BATCHED_BYTES_MAX ? 0 : f->touched.n; i < n; i++)
        post_batch(f->touched.items[i], false);
    return true;
}

static void give_notification(struct watcher *w, const struct stream_event *e)
{
    struct subscriber *s = w->subscriber;
    struct notification n;
    struct keynode *node;

    if (!notify_decode(e->new_value, &n))
        return; /* no version of Meridian writes such a row */
    pthread_mutex_lock(&s->hub->mu);
    node = keytree_find(&s->channels, bytes_str(n.channel));
    if (node != NULL && !w->removed &&
        e->ts > KEYTREE_OWNER(node, struct channel, by_name)->after) {
        outbox_post(s->o.outbox, &n);
        metric_add(s->hub->m_notifications, 1);
    }
    pthread_mutex_unlock(&s->hub->mu);
}

/* WA1: advances the watcher's position. False if an earlier reader has queued the event. */
static bool count_event(struct feed *f, struct watcher *w)
{
    if (w->event_ts != f->held.change.ts) {
        w->event_ts = f->held.change.ts;
        w->n_queued = w->n_seen = 0;
    }
    if (w->touched_at == 0) {
        *ARRAY_PUSH(&f->touched) = w;
        w->touched_at = f->touched.n;
    }
    w->last_event = f->held.number;
    if (++w->n_seen <= w->n_queued)
        return false;
    ASSERT(w->n_seen == w->n_queued + 1); /* WA1: no event is skipped */
    w->n_queued++;
    return true;
}

static void uncount_event(struct watcher *w)
{
    w->last_event = 0;
    w->n_seen--;
    w->n_queued--;
}

bool feed_deliver(struct feed *f)
{
    struct watch_hub *h = f->hub;
    const struct stream_event *e = &f->held.change;
    struct encoding x = {0};
    const size_t need = OUTBOX_COPIES * f->read_bytes;
    bool is_complete = true;

    feed_resolve(f, e->ts - 1);
    feed_match(f, e);
    for (size_t i = 0; i < h->matches.n && is_complete; i++) {
        struct watcher *w = h->matches.items[i];
        bool is_slow = outbox_is_full(w->subscriber->o.outbox);

        if (w->last_event == f->held.number)
            continue;
        /* WA10, WA12 */
        if (!is_slow && feed_has_room(f, need) && !subscriber_is_over_quota(w->subscriber)) {
            meter_count(h, w->subscriber);
            if (!count_event(f, w))
                continue;
            if (f->root == NOTIFICATIONS_ROOT)
                give_notification(w, e);
            else
                is_complete = give_change(f, w, &x);
            if (!is_complete)
                uncount_event(w);
            else if (need > 0)
                f->wanted_bytes = 0;
        } else if (f->owner == NULL) { /* WA3 */
            struct feed *own = hub_catch_up_feed(h, w->subscriber, f->root);

            feed_leave(w);
            feed_join(own, w);
            if (need > own->wanted_bytes)
                own->wanted_bytes = need;
            metric_add(h->m_slow, is_slow);
        } else {
            f->wanted_bytes = need;
            is_complete = false;
        }
    }
    if (x.is_tried)
        arena_trim(&h->event_mem);
    if (x.is_done || !x.is_tried)
        feed_end_conversion(f);
    return is_complete;
}
