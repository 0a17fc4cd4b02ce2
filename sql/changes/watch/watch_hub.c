#include "sql/changes/watch/watch_hub.h"

#include "base/check.h"
#include "base/clock.h"
#include "sql/changes/stream/stream_privileges.h"
#include "sql/changes/watch/watch_int.h"
#include "sql/limits_change.h"
#include "txn/changes/change_reader.h"

enum {
    BEAT_MS = 1000,
    REWIND_MAX_MS = 500 /* a shared feed goes back so far for a watcher that joins it */
};

static void make_metrics(struct watch_hub *h, struct metrics *m)
{
    h->m_watches = metrics_gauge(m, "meridian_watches", "Watches of this node's sessions.");
    h->m_listeners =
        metrics_gauge(m, "meridian_listeners", "Sessions that listen on at least one channel.");
    h->m_catching_up = metrics_gauge(m, "meridian_watches_catching_up",
                                     "Watches and listeners that lag and have a reader of their "
                                     "session's own.");
    h->m_lag = metrics_gauge(m, "meridian_watch_lag_ns",
                             "Largest lag of a shared reader of watches or notifications.");
    h->m_catch_up_lag = metrics_gauge(m, "meridian_watch_catch_up_lag_ns",
                                      "Largest lag of a watch or listener that is catching up.");
    h->m_changes =
        metrics_counter(m, "meridian_watch_changes_total", "Changes queued for watches.");
    h->m_notifications = metrics_counter(m, "meridian_notifications_delivered_total",
                                         "Notifications queued for listeners.");
    h->m_slow = metrics_counter(m, "meridian_watch_slow_total",
                                "Times that a watch or listener fell behind because its client "
                                "did not read.");
    h->m_failures = metrics_counter(m, "meridian_watch_failures_total",
                                    "Watches and listeners that ended with an error.");
    h->m_stream_lag =
        metrics_hist(m, "meridian_change_stream_lag_ns",
                     "Age of the first change that a call of meridian.changes() returns.");
}

struct watch_hub *watch_hub_new(struct txn_space *space, struct catalog_cache *cache,
                                const struct quotas *quotas, struct metrics *metrics,
                                struct memory_pool *memory)
{
    struct watch_hub *h = xcalloc(1, sizeof *h);
    pthread_condattr_t monotonic;

    h->space = space;
    h->cache = cache;
    h->quotas = quotas;
    h->memory = memory;
    h->waiter = change_waiter_new();
    if (metrics == NULL)
        metrics = h->own_metrics = metrics_new();
    make_metrics(h, metrics);
    pthread_mutex_init(&h->mu, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&h->synced, &monotonic);
    pthread_condattr_destroy(&monotonic);
    arena_init(&h->event_mem, LIMIT_CHANGE_COPIES * LIMIT_CHANGE_BYTES);
    return h;
}

/* Feeds. */

static struct feed *find_shared(const struct watch_hub *h, uint32_t root)
{
    for (size_t i = 0; i < h->feeds.n; i++)
        if (h->feeds.items[i]->root == root && h->feeds.items[i]->owner == NULL)
            return h->feeds.items[i];
    return NULL;
}

struct feed *hub_catch_up_feed(struct watch_hub *h, struct subscriber *s, uint32_t root)
{
    struct feed *f;

    for (size_t i = 0; i < s->feeds.n; i++)
        if (s->feeds.items[i]->root == root)
            return s->feeds.items[i];
    f = feed_new(h, root, s);
    *ARRAY_PUSH(&s->feeds) = f;
    *ARRAY_PUSH(&h->feeds) = f;
    return f;
}

static void drop_feed(struct watch_hub *h, size_t i)
{
    struct feed *f = h->feeds.items[i];

    for (size_t k = 0; f->owner != NULL && k < f->owner->feeds.n; k++)
        if (f->owner->feeds.items[k] == f)
            ARRAY_REMOVE(&f->owner->feeds, k);
    ARRAY_REMOVE(&h->feeds, i);
    feed_free(f);
}

/* Returns the shared feed, which is made if necessary, or NULL if `position` is too far behind. */
static struct feed *shared_feed_at(struct watch_hub *h, uint32_t root, tstamp position)
{
    struct feed *f = find_shared(h, root);
    tstamp front = f != NULL ? f->resolved : 0;
    struct err ignored;

    if (front == 0 && change_clock_now(h->space, &front, &ignored) != ST_OK)
        return NULL;
    if (position < front - REWIND_MAX_MS * (int64_t)NS_PER_MS)
        return NULL;
    if (f == NULL)
        *ARRAY_PUSH(&h->feeds) = f = feed_new(h, root, NULL);
    return f;
}

/* Moves the members of a catch-up feed that has just ended a round to the shared feed, if they
 * are close enough to it. */
static void promote(struct watch_hub *h, struct feed *f)
{
    struct feed *shared;

    if (f->owner == NULL || f->reader == NULL || f->through != 0 || f->members.n == 0 ||
        subscriber_is_held(f->owner))
        return;
    shared = shared_feed_at(h, f->root, f->resolved);
    while (shared != NULL && f->members.n > 0) {
        struct watcher *w = f->members.items[f->members.n - 1];

        feed_leave(w);
        feed_join(shared, w);
    }
}

/* Calls fn for each watcher of each feed. It may take its watcher out of the feed. */
static void each_watcher(struct watch_hub *h, void (*fn)(struct watch_hub *h, struct watcher *w))
{
    for (size_t i = 0; i < h->feeds.n; i++) {
        struct feed *f = h->feeds.items[i];

        for (size_t k = f->members.n; k-- > 0;)
            fn(h, f->members.items[k]);
        for (size_t k = f->joining.n; k-- > 0;)
            fn(h, f->joining.items[k]);
    }
}

/* Returns hub.current as the subscriber's database sees it. */
static const struct catalog *current_catalog(struct subscriber *s)
{
    if (s->catalog == NULL || s->catalog->from != s->hub->current->from) {
        catalog_unref(s->catalog);
        s->catalog = catalog_of_database(s->hub->current, s->o.database);
    }
    return s->catalog;
}

enum status watcher_may_read(const struct watcher *w, const struct stream_event *e, bool *out,
                             struct err *err)
{
    struct subscriber *s = w->subscriber;
    const struct catalog *now = current_catalog(s), *last = NULL;
    const uint32_t id = e->table->id;
    enum status st;

    *out = stream_check_table(now, w->role, id, e->catalog, NULL) == ST_OK;
    if (!*out || catalog_object_by_id(now, id) != NULL)
        return ST_OK;
    TRY(stream_last_catalog((struct last_catalog_search){.cache = s->hub->cache,
                                                         .how = {.cancel = &s->hub->stop},
                                                         .relation = id,
                                                         .has = e->ts - 1,
                                                         .lacks = now->version},
                            &s->dropped, &last, err));
    *out = stream_check_table(now, w->role, id, last, NULL) == ST_OK;
out:
    return st;
}

enum status watcher_check_history(const struct watcher *w, const struct stream_event *e,
                                  struct err *err)
{
    struct subscriber *s = w->subscriber;

    return stream_check_history(current_catalog(s), s->o.database, w->role, e, &s->past, err);
}

void watcher_audit(struct watcher *w, const struct stream_event *e)
{
    const struct catalog *c;

    if (w->audit.arg == NULL)
        return;
    c = current_catalog(w->subscriber);
    w->audit.note(w->audit.arg, catalog_object_by_id(c, e->table->id) != NULL ? c : e->catalog,
                  e->table->id);
}

static void check_privilege(struct watch_hub *h, struct watcher *w)
{
    struct err why;

    (void)h;
    /* A dropped table ends its watches when their feed reaches that schema change. */
    if (w->target.root != NOTIFICATIONS_ROOT &&
        (stream_check_role(current_catalog(w->subscriber), w->chain, w->role, &why) != ST_OK ||
         stream_check_table(current_catalog(w->subscriber), w->role, w->target.table, NULL, &why) !=
             ST_OK))
        watcher_fail(w, &why);
}

enum status hub_check_privileges(struct watch_hub *h, struct err *err)
{
    struct txn_schema_lease lease;
    struct catalog *was = h->current;
    enum status st;

    TRY(catalog_cache_current(h->cache, &(struct txn_patience){.cancel = &h->stop}, &lease,
                              &h->current, err));
    if (was == NULL || was->from != h->current->from || h->has_unchecked)
        each_watcher(h, check_privilege);
    h->has_unchecked = false;
    catalog_unref(was);
out:
    return st;
}

/* Commands. */

void hub_send_locked(struct watch_hub *h, struct command c)
{
    *ARRAY_PUSH(&h->commands) = c;
    change_waiter_wake(h->waiter);
}

static struct metric *gauge_of(const struct watch_hub *h, const struct watcher *w)
{
    return w->target.root == NOTIFICATIONS_ROOT ? h->m_listeners : h->m_watches;
}

static void adopt(struct watch_hub *h, struct watcher *w)
{
    struct feed *f = shared_feed_at(h, w->target.root, w->after);

    feed_join(f != NULL ? f : hub_catch_up_feed(h, w->subscriber, w->target.root), w);
    /* A REVOKE may have come between the session's check and this moment. */
    h->has_unchecked |= h->current != NULL && w->checked < h->current->from;
    metric_add(gauge_of(h, w), 1);
    pthread_mutex_lock(&h->mu);
    ASSERT(w->subscriber->n_unadopted > 0); /* WA4 */
    w->subscriber->n_unadopted--;
    pthread_mutex_unlock(&h->mu);
}

static void free_watcher(struct watch_hub *h, struct watcher *w)
{
    for (size_t i = h->syncs.n; i-- > 0;)
        if (h->syncs.items[i].watcher == w)
            ARRAY_REMOVE(&h->syncs, i);
    feed_leave(w);
    metric_add(gauge_of(h, w), -1);
    if (w->audit.arg != NULL)
        w->audit.release(w->audit.arg);
    free(w);
}

static void free_subscriber(struct watch_hub *h, struct subscriber *s)
{
    for (size_t i = h->feeds.n; i-- > 0 && s->feeds.n > 0;)
        if (h->feeds.items[i]->owner == s)
            drop_feed(h, i);
    ASSERT(s->feeds.n == 0);
    ARRAY_FINI(&s->feeds);
    catalog_unref(s->catalog);
    catalog_unref(s->past);
    last_catalogs_clear(&s->dropped);
    outbox_unref(s->o.outbox);
    free(s);
}

static void run_commands(struct watch_hub *h)
{
    struct commands taken;

    pthread_mutex_lock(&h->mu);
    taken = h->commands;
    h->commands = (struct commands){0};
    pthread_mutex_unlock(&h->mu);
    for (size_t i = 0; i < taken.n; i++) {
        const struct command *c = &taken.items[i];

        switch (c->kind) {
        case COMMAND_ADD:
            adopt(h, c->watcher);
            break;
        case COMMAND_REMOVE:
            free_watcher(h, c->watcher);
            break;
        case COMMAND_SYNC:
            *ARRAY_PUSH(&h->syncs) = *c;
            break;
        case COMMAND_CLOSE:
            free_subscriber(h, c->subscriber);
            break;
        }
    }
    ARRAY_FINI(&taken);
}

/* Wakes the sessions whose listeners have come far enough, or cannot until the client reads. */
static void finish_syncs(struct watch_hub *h)
{
    size_t n_before = h->syncs.n;

    for (size_t i = h->syncs.n; i-- > 0;) {
        const struct command *c = &h->syncs.items[i];

        if (c->watcher->feed != NULL && watcher_position(c->watcher) < c->ts &&
            !subscriber_is_held(c->subscriber))
            continue;
        pthread_mutex_lock(&h->mu);
        if (c->ts > c->subscriber->synced)
            c->subscriber->synced = c->ts;
        pthread_mutex_unlock(&h->mu);
        ARRAY_REMOVE(&h->syncs, i);
    }
    if (h->syncs.n < n_before)
        pthread_cond_broadcast(&h->synced);
}

/* Heartbeats. */

static void lower_resolved(struct watch_hub *h, struct watcher *w)
{
    struct subscriber *s = w->subscriber;

    (void)h;
    if (w->target.root != NOTIFICATIONS_ROOT &&
        (s->resolved == 0 || watcher_position(w) < s->resolved))
        s->resolved = watcher_position(w);
}

static void post_resolved(struct watch_hub *h, struct watcher *w)
{
    (void)h;
    if (w->subscriber->resolved != 0)
        subscriber_post_resolved(w->subscriber);
    w->subscriber->resolved = 0;
}

static tstamp least_position(const struct watchers *list, tstamp least)
{
    for (size_t i = 0; i < list->n; i++)
        if (watcher_position(list->items[i]) < least)
            least = watcher_position(list->items[i]);
    return least;
}

static const char *state_of(const struct feed *f)
{
    if (f->owner == NULL)
        return "following";
    if (outbox_is_full(f->owner->o.outbox))
        return "waiting for client";
    if (f->owner->resume_mono > mono_now())
        return "waiting for quota";
    return feed_has_room(f, f->wanted_bytes) ? "catching up" : "waiting for memory";
}

static struct func_stream describe(const struct feed *f, tstamp now)
{
    tstamp resolved = least_position(&f->members, least_position(&f->joining, now));

    return (struct func_stream){.table = f->root,
                                .pid = f->owner == NULL ? 0 : f->owner->o.pid,
                                .state = state_of(f),
                                .n_watchers = f->members.n + f->joining.n,
                                .resolved = resolved,
                                .lag_ns = now - resolved,
                                .awaited =
                                    f->reader == NULL ? 0 : change_reader_awaited(f->reader)};
}

static void publish_report(struct watch_hub *h, tstamp now)
{
    int64_t lag_ns = 0, catch_up_lag_ns = 0, n_catching_up = 0;

    pthread_mutex_lock(&h->mu);
    h->report.n = 0;
    for (size_t i = 0; i < h->feeds.n; i++) {
        struct func_stream row = describe(h->feeds.items[i], now);
        bool is_shared = h->feeds.items[i]->owner == NULL;
        int64_t *largest = is_shared ? &lag_ns : &catch_up_lag_ns;

        *ARRAY_PUSH(&h->report) = row;
        n_catching_up += is_shared ? 0 : (int64_t)row.n_watchers;
        if (row.lag_ns > *largest)
            *largest = row.lag_ns;
    }
    pthread_mutex_unlock(&h->mu);
    metric_set(h->m_lag, lag_ns);
    metric_set(h->m_catch_up_lag, catch_up_lag_ns);
    metric_set(h->m_catching_up, n_catching_up);
}

static bool has_reached_beat(const struct watch_hub *h)
{
    for (size_t i = 0; i < h->feeds.n; i++)
        if (h->feeds.items[i]->owner == NULL && h->feeds.items[i]->resolved < h->beat)
            return false;
    return true;
}

/* WA9: a busy feed would overtake every heartbeat of a session that also watches a quiet one. So
 * it waits for the others at the next beat, unless one of them is held up. */
static void choose_stopping_feeds(struct watch_hub *h)
{
    bool is_none_held_up = has_reached_beat(h);

    for (size_t i = 0; i < h->feeds.n; i++) {
        struct feed *f = h->feeds.items[i];

        f->stops_at_beat = false;
        if (!is_none_held_up || f->root == NOTIFICATIONS_ROOT)
            continue;
        for (size_t k = 0; k < f->members.n && !f->stops_at_beat; k++)
            f->stops_at_beat = f->members.items[k]->subscriber->is_overtaken;
    }
}

/* Once a second all shared feeds read up to one timestamp. The heartbeats leave when they have, or
 * at the next beat if a feed is held up. Returns the time until that beat. */
static int64_t keep_beat(struct watch_hub *h)
{
    const int64_t beat_ns = BEAT_MS * (int64_t)NS_PER_MS;
    struct err ignored;
    tstamp now;

    if (change_clock_now(h->space, &now, &ignored) != ST_OK)
        return beat_ns;
    if (h->reported < h->beat && (now >= h->next_beat || has_reached_beat(h))) {
        h->reported = h->beat;
        if (metric_get(h->m_watches) > 0 && has_reached_beat(h))
            (void)hub_check_privileges(h, &ignored); /* no change is delivered without a check */
        each_watcher(h, lower_resolved);
        each_watcher(h, post_resolved);
        choose_stopping_feeds(h);
        publish_report(h, now);
    }
    if (now >= h->next_beat) {
        h->beat = now - h->next_beat < beat_ns ? h->next_beat : now;
        h->next_beat = h->beat + beat_ns;
    }
    return h->next_beat - now;
}

/* The thread. */

/* Returns the timestamp that the feed is to reach without waiting for a change. */
static tstamp wanted_of(const struct watch_hub *h, const struct feed *f)
{
    tstamp want = h->beat;

    for (size_t i = 0; f->root == NOTIFICATIONS_ROOT && i < h->syncs.n; i++)
        if (h->syncs.items[i].ts > want)
            want = h->syncs.items[i].ts;
    return want;
}

/* Steps every feed once. Returns how long the thread may sleep, or -1 without feeds. */
static int64_t step_feeds(struct watch_hub *h)
{
    int64_t sleep_ns = keep_beat(h);
    tstamp reported = h->reported;

    for (size_t i = 0; i < h->feeds.n;) {
        struct feed *f = h->feeds.items[i];
        int64_t pause_ns;

        if (f->members.n + f->joining.n == 0) {
            drop_feed(h, i);
            continue;
        }
        pause_ns = feed_step(f, wanted_of(h, f));
        promote(h, f);
        if (pause_ns >= 0 && pause_ns < sleep_ns)
            sleep_ns = pause_ns;
        i++;
    }
    finish_syncs(h);
    if (h->feeds.n > 0)
        return reported < h->beat && has_reached_beat(h) ? 0 : sleep_ns;
    publish_report(h, 0);
    catalog_unref(h->current);
    h->current = NULL;
    return -1;
}

void watch_hub_run(struct watch_hub *h)
{
    while (!__atomic_load_n(&h->stop, __ATOMIC_RELAXED)) {
        int64_t sleep_ns;

        run_commands(h);
        sleep_ns = step_feeds(h);
        if (sleep_ns != 0)
            change_waiter_wait(h->waiter, sleep_ns);
    }
    for (size_t i = 0; i < h->feeds.n; i++)
        feed_close(h->feeds.items[i]);
}

void watch_hub_stop(struct watch_hub *h)
{
    __atomic_store_n(&h->stop, true, __ATOMIC_RELAXED);
    change_waiter_wake(h->waiter);
}

void watch_hub_free(struct watch_hub *h)
{
    run_commands(h);
    while (h->feeds.n > 0)
        drop_feed(h, h->feeds.n - 1);
    ARRAY_FINI(&h->feeds);
    ARRAY_FINI(&h->syncs);
    ARRAY_FINI(&h->matches);
    ARRAY_FINI(&h->meter.served);
    ARRAY_FINI(&h->report);
    catalog_unref(h->current);
    arena_fini(&h->event_mem);
    change_waiter_free(h->waiter);
    pthread_cond_destroy(&h->synced);
    pthread_mutex_destroy(&h->mu);
    if (h->own_metrics != NULL)
        metrics_free(h->own_metrics);
    free(h);
}

void watch_hub_observe_stream_lag(struct watch_hub *h, int64_t lag_ns)
{
    hist_add(h->m_stream_lag, lag_ns);
}

void watch_hub_each_stream(struct watch_hub *h, void (*fn)(void *arg, const struct func_stream *s),
                           void *arg)
{
    struct func_stream row;

    for (size_t i = 0;; i++) { /* fn allocates from a budget, so it runs outside the lock */
        bool is_there;

        pthread_mutex_lock(&h->mu);
        is_there = i < h->report.n;
        if (is_there)
            row = h->report.items[i];
        pthread_mutex_unlock(&h->mu);
        if (!is_there)
            return;
        fn(arg, &row);
    }
}
