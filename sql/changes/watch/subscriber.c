#include "sql/changes/watch/subscriber.h"

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/changes/watch/watch_int.h"

enum { SYNC_WAIT_MS = 1000, CANCEL_POLL_MS = 20 };

struct subscriber *subscriber_open(struct watch_hub *h, const struct subscriber_options *o)
{
    struct subscriber *s = xcalloc(1, sizeof *s);

    s->hub = h;
    s->o = *o;
    (void)outbox_ref(o->outbox);
    keytree_init(&s->watches, NULL);
    keytree_init(&s->channels, NULL);
    return s;
}

void subscriber_clear(struct subscriber *s)
{
    subscriber_unwatch(s, NULL);
    subscriber_unlisten(s, NULL);
    subscriber_end_commit(s, true);
}

void subscriber_close(struct subscriber *s)
{
    struct watch_hub *h;

    if (s == NULL)
        return;
    h = s->hub;
    subscriber_clear(s);
    ASSERT(!subscriber_is_active(s));
    ARRAY_FINI(&s->channel_list);
    pthread_mutex_lock(&h->mu);
    hub_send_locked(h, (struct command){.kind = COMMAND_CLOSE, .subscriber = s});
    pthread_mutex_unlock(&h->mu);
}

const struct cluster_id *subscriber_cluster(const struct subscriber *s)
{
    return &s->o.cluster;
}

bool subscriber_is_active(const struct subscriber *s)
{
    return s->watches.n > 0 || s->listener != NULL;
}

static struct watcher *add_watcher_locked(struct subscriber *s, const struct watch_options *o)
{
    size_t name_size = strlen(o->name) + 1;
    struct bytes values = o->target.values;
    struct watcher *w = xcalloc(1, sizeof *w + name_size + values.len);

    w->subscriber = s;
    w->name = memcpy(w->text, o->name, name_size);
    w->target = o->target;
    w->target.values.ptr = (const uint8_t *)w->text + name_size;
    if (values.len > 0)
        memcpy(w->text + name_size, values.ptr, values.len);
    w->role = o->role;
    w->chain = o->chain;
    w->audit = o->audit;
    w->checked = o->checked;
    w->after = o->after;
    w->by_name.key = bytes_str(w->name);
    s->n_unadopted++;
    hub_send_locked(s->hub, (struct command){.kind = COMMAND_ADD, .subscriber = s, .watcher = w});
    return w;
}

/* The hub posts nothing more for the watcher, and frees it. */
static void remove_watcher_locked(struct subscriber *s, struct watcher *w)
{
    ASSERT(!w->removed); /* WA6 */
    w->removed = true;
    hub_send_locked(s->hub,
                    (struct command){.kind = COMMAND_REMOVE, .subscriber = s, .watcher = w});
}

/* Watches. */

static struct watcher *watcher_of(struct keynode *node)
{
    return node == NULL ? NULL : KEYTREE_OWNER(node, struct watcher, by_name);
}

/* Matches a watch's own messages, and heartbeats, which were not computed for a new watch (WA4). */
static bool is_of_watch_or_heartbeat(void *watcher, const struct notification *n)
{
    const struct watcher *w = watcher;

    return n->pid == 0 &&
           (strcmp(n->channel, w->name) == 0 || strcmp(n->channel, WATCH_RESOLVED_CHANNEL) == 0);
}

static bool is_of_any_watch(void *subscriber, const struct notification *n)
{
    const struct subscriber *s = subscriber;

    return n->pid == 0 && (strcmp(n->channel, WATCH_RESOLVED_CHANNEL) == 0 ||
                           keytree_find(&s->watches, bytes_str(n->channel)) != NULL);
}

/* The values are also in the watcher's prefix, and in both ends of a span of its feed. */
static size_t watch_bytes(const char *name, const struct watch_target *target)
{
    return sizeof(struct watcher) + strlen(name) + 4 * target->values.len;
}

static enum status charge_watch(struct subscriber *s, const struct watch_options *o,
                                struct err *err)
{
    size_t more = watch_bytes(o->name, &o->target), limit = memory_statement_limit();

    if (s->watch_bytes + more > limit)
        return err_set(err, ST_REJECT, SQLSTATE_OUT_OF_MEMORY,
                       "the session's watches would exceed the limit of %zu bytes", limit);
    if (!memory_pool_admits(s->watch_bytes, more))
        return memory_pool_refuse(err);
    s->watch_bytes += more;
    memory_charge_set(&s->charge, s->watch_bytes);
    return ST_OK;
}

static void unwatch_locked(struct subscriber *s, struct watcher *w)
{
    s->watch_bytes -= watch_bytes(w->name, &w->target);
    memory_charge_set(&s->charge, s->watch_bytes);
    keytree_remove(&s->watches, &w->by_name);
    remove_watcher_locked(s, w);
}

enum status subscriber_watch(struct subscriber *s, const struct watch_options *o, struct err *err)
{
    struct watcher *w = watcher_of(keytree_find(&s->watches, bytes_str(o->name)));
    enum status st = ST_OK;

    pthread_mutex_lock(&s->hub->mu);
    if (w != NULL && !w->failed)
        TRY(err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT, "watch \"%s\" already exists",
                    o->name));
    if (w != NULL)
        unwatch_locked(s, w);
    if (s->watches.n == SUBSCRIBER_WATCHES_MAX)
        TRY(err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "a session cannot have more than %d watches", SUBSCRIBER_WATCHES_MAX));
    TRY(charge_watch(s, o, err));
    if (o->after > s->newest_start)
        s->newest_start = o->after;
    if (o->after > s->newest_token)
        s->newest_token = o->after;
    w = add_watcher_locked(s, o);
    w->number = s->n_started++;
    keytree_insert(&s->watches, &w->by_name);
    outbox_discard(s->o.outbox, is_of_watch_or_heartbeat, w);
out:
    pthread_mutex_unlock(&s->hub->mu);
    return st;
}

void subscriber_unwatch(struct subscriber *s, const char *name)
{
    struct watcher *w;

    pthread_mutex_lock(&s->hub->mu);
    if (name == NULL) {
        outbox_discard(s->o.outbox, is_of_any_watch, s);
        while (s->watches.root != NULL)
            unwatch_locked(s, watcher_of(s->watches.root));
    } else if ((w = watcher_of(keytree_find(&s->watches, bytes_str(name)))) != NULL) {
        outbox_discard(s->o.outbox, is_of_watch_or_heartbeat, w);
        unwatch_locked(s, w);
    }
    pthread_mutex_unlock(&s->hub->mu);
}

uint64_t subscriber_mark(const struct subscriber *s)
{
    return s != NULL ? s->n_started : 0;
}

void subscriber_unwatch_since(struct subscriber *s, uint64_t mark)
{
    struct keynode *next;

    if (subscriber_mark(s) <= mark)
        return;
    for (next = keytree_at_least(&s->watches, bytes_str("")); next != NULL;) {
        const struct watcher *w = watcher_of(next);

        next = keytree_after(&s->watches, next->key, next->rank);
        if (w->number >= mark)
            subscriber_unwatch(s, w->name);
    }
}

/* Channels. */

static struct channel *find_channel(const struct subscriber *s, const char *name)
{
    struct keynode *node = keytree_find(&s->channels, bytes_str(name));

    return node == NULL ? NULL : KEYTREE_OWNER(node, struct channel, by_name);
}

enum status subscriber_listen(struct subscriber *s, const char *channel, struct err *err)
{
    struct channel *c = find_channel(s, channel);
    size_t size = strlen(channel) + 1;
    enum status st;
    tstamp now;

    if (c != NULL) {
        c->is_leaving = false;
        return ST_OK;
    }
    if (s->channels.n == SUBSCRIBER_CHANNELS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "a session cannot listen on more than %d channels", SUBSCRIBER_CHANNELS_MAX);
    /* WA7: under the lock, so that no later commit is delivered before the channel is there. */
    pthread_mutex_lock(&s->hub->mu);
    TRY(change_clock_now(s->hub->space, &now, err));
    c = xcalloc(1, sizeof *c + size);
    c->by_name.key = bytes_str(memcpy(c->name, channel, size));
    c->after = MUTATED(listen_gets_earlier) ? 0 : now;
    c->is_new = true;
    keytree_insert(&s->channels, &c->by_name);
    *ARRAY_PUSH(&s->channel_list) = c;
    if (s->listener == NULL)
        s->listener = add_watcher_locked(s, &(struct watch_options){.name = "", .after = now});
out:
    pthread_mutex_unlock(&s->hub->mu);
    return st;
}

void subscriber_unlisten(struct subscriber *s, const char *channel)
{
    struct channel *c = channel == NULL ? NULL : find_channel(s, channel);

    if (c != NULL)
        c->is_leaving = true;
    for (size_t i = 0; channel == NULL && i < s->channel_list.n; i++)
        s->channel_list.items[i]->is_leaving = true;
}

static bool is_of_no_channel(void *subscriber, const struct notification *n)
{
    return n->pid != 0 && find_channel(subscriber, n->channel) == NULL;
}

void subscriber_end_commit(struct subscriber *s, bool committed)
{
    size_t n_kept = 0;

    pthread_mutex_lock(&s->hub->mu);
    for (size_t i = 0; i < s->channel_list.n; i++) {
        struct channel *c = s->channel_list.items[i];

        if (committed ? c->is_leaving : c->is_new) {
            keytree_remove(&s->channels, &c->by_name);
            free(c);
        } else {
            c->is_new = c->is_leaving = false;
            s->channel_list.items[n_kept++] = c;
        }
    }
    if (n_kept < s->channel_list.n)
        outbox_discard(s->o.outbox, is_of_no_channel, s);
    ASSERT(s->channels.n == n_kept);
    s->channel_list.n = n_kept;
    if (n_kept == 0 && s->listener != NULL) {
        remove_watcher_locked(s, s->listener);
        s->listener = NULL;
    }
    pthread_mutex_unlock(&s->hub->mu);
}

const char *subscriber_channel(const struct subscriber *s, size_t i)
{
    return i < s->channel_list.n ? s->channel_list.items[i]->name : NULL;
}

/* WA8: waits until the listener has reached the present. */
static void sync_listener(struct subscriber *s, const bool *cancel)
{
    int64_t until = mono_now() + SYNC_WAIT_MS * (int64_t)NS_PER_MS;
    struct watch_hub *h = s->hub;
    struct err ignored;
    tstamp now;

    if (change_clock_now(h->space, &now, &ignored) != ST_OK)
        return;
    admission_release();
    pthread_mutex_lock(&h->mu);
    hub_send_locked(h, (struct command){COMMAND_SYNC, s, s->listener, now});
    while (s->synced < now && mono_now() < until && !__atomic_load_n(cancel, __ATOMIC_RELAXED) &&
           !__atomic_load_n(&h->stop, __ATOMIC_RELAXED)) {
        struct timespec next = cond_deadline(CANCEL_POLL_MS * (int64_t)NS_PER_MS);

        (void)pthread_cond_timedwait(&h->synced, &h->mu, &next); /* the loop looks again */
    }
    pthread_mutex_unlock(&h->mu);
}

void subscriber_settle(struct subscriber *s, const bool *cancel)
{
    struct err ignored;

    /* It fails only if the clock has become unbounded, and that takes longer than the wait. */
    if (s->newest_start != 0 &&
        change_clock_wait(s->hub->space, s->newest_start, &ignored) == ST_OK)
        s->newest_start = 0;
    if (s->listener != NULL && !MUTATED(listen_not_flushed))
        sync_listener(s, cancel);
}
