/* The watchers of a feed: joining and leaving, their key spans, and finding those of an event. */
#include "base/check.h"
#include "base/keycodec.h"
#include "base/mutant.h"
#include "sql/changes/watch/notify_log.h"
#include "sql/changes/watch/watch_int.h"
#include "txn/changes/change_reader.h"

static struct watcher *watcher_of(struct keynode *node)
{
    return KEYTREE_OWNER(node, struct watcher, by_prefix);
}

static struct keynode *next_node(const struct feed *f, const struct keynode *node)
{
    return keytree_after(&f->by_prefix, node->key, node->rank);
}

static void list_add(struct watchers *list, struct watcher *w)
{
    w->index = list->n;
    *ARRAY_PUSH(list) = w;
}

/* Moves the last watcher into the gap. */
static void list_remove(struct watchers *list, struct watcher *w)
{
    ASSERT(list->items[w->index] == w);
    list->items[w->index] = list->items[--list->n];
    list->items[w->index]->index = w->index;
}

static void forget_prefix(struct feed *f, struct watcher *w)
{
    if (w->prefix == NULL)
        return;
    keytree_remove(&f->by_prefix, &w->by_prefix);
    free(w->prefix);
    w->prefix = NULL;
}

static enum status make_prefix(struct feed *f, struct watcher *w, struct err *err)
{
    struct buf prefix = {0};
    enum status st = ST_OK;

    forget_prefix(f, w);
    if (f->root == NOTIFICATIONS_ROOT)
        notify_put_prefix(&prefix, w->subscriber->o.database);
    else
        TRY(watch_target_prefix(&w->target, f->catalog, &prefix, err));
    w->prefix = memcpy(xmalloc(prefix.len), prefix.ptr, prefix.len);
    w->by_prefix = (struct keynode){.key = bytes_of(w->prefix, prefix.len), .rank = (uintptr_t)w};
    keytree_insert(&f->by_prefix, &w->by_prefix);
out:
    buf_fini(&prefix);
    return st;
}

void feed_join(struct feed *f, struct watcher *w)
{
    ASSERT(w->feed == NULL && w->target.root == f->root);
    w->feed = f;
    list_add(&f->joining, w);
}

tstamp watcher_position(const struct watcher *w)
{
    const struct feed *f = w->feed;

    return w->is_member && f->reader != NULL && f->resolved > w->after ? f->resolved : w->after;
}

void feed_leave(struct watcher *w)
{
    struct feed *f = w->feed;

    if (f == NULL)
        return;
    watcher_interrupt(w);
    w->after = watcher_position(w);
    forget_prefix(f, w);
    list_remove(w->is_member ? &f->members : &f->joining, w);
    f->n_left += w->is_member;
    w->is_member = false;
    w->feed = NULL;
}

/* Spans. */

static bool is_covered(const struct feed *f, struct bytes prefix)
{
    size_t low = 0, high = f->spans.n;

    while (low < high) { /* finds the first span that starts after the prefix */
        size_t middle = low + (high - low) / 2;

        if (bytes_cmp(f->spans.items[middle].start, prefix) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    if (low == 0)
        return false;
    return bytes_cmp(prefix, f->spans.items[low - 1].end) < 0 &&
           !bytes_starts(f->spans.items[low - 1].end, prefix);
}

bool feed_admit(struct feed *f)
{
    bool keeps_reader = f->reader != NULL && f->n_left <= f->members.n;
    struct err ignored; /* feed_add_spans() decides what it means */

    for (size_t i = 0; i < f->joining.n; i++) {
        struct watcher *w = f->joining.items[i];

        keeps_reader = keeps_reader && /* WA2 */
                       (w->after >= f->resolved || MUTATED(feed_ahead_of_member)) &&
                       make_prefix(f, w, &ignored) == ST_OK && is_covered(f, w->by_prefix.key);
    }
    if (!keeps_reader)
        feed_close(f);
    for (size_t i = 0; i < f->joining.n; i++) {
        f->joining.items[i]->is_member = true;
        list_add(&f->members, f->joining.items[i]);
    }
    ARRAY_FINI(&f->joining);
    return keeps_reader;
}

void feed_forget_spans(struct feed *f)
{
    arena_fini(&f->spans_mem);
    ARRAY_FINI(&f->spans);
    catalog_unref(f->catalog);
    f->catalog = NULL;
}

/* Adds the keys with a prefix, in ascending order. The prefixes of one tablet share a span. */
static void cover(struct feed *f, struct bytes prefix)
{
    struct key_span *last = f->spans.n == 0 ? NULL : &f->spans.items[f->spans.n - 1];
    struct buf end = {0};

    if (last != NULL && bytes_cmp(prefix, last->end) < 0)
        return; /* it lies within a shorter prefix */
    if (last == NULL || !change_keys_share_tablet(f->hub->space, last->end, prefix)) {
        last = ARRAY_PUSH(&f->spans);
        last->start = arena_copy(&f->spans_mem, prefix);
    }
    buf_assign(&end, prefix);
    (void)key_prefix_end(&end); /* it begins with an id, so it has an end */
    last->end = arena_copy(&f->spans_mem, buf_bytes(&end));
    buf_fini(&end);
}

void feed_add_spans(void *feed, struct catalog *c, struct change_reader *r)
{
    struct feed *f = feed;
    struct err why;

    if (f->reader != NULL) /* a schema change replaces it */
        feed_resolve(f, c->from - 1);
    feed_forget_spans(f);
    f->catalog = c == NULL ? NULL : catalog_ref(c);
    f->reader = r;
    for (size_t i = f->members.n; i-- > 0;) {
        struct watcher *w = f->members.items[i];

        /* A watch that starts after this catalog's version may need a later one. */
        if (make_prefix(f, w, &why) != ST_OK && c != NULL && w->after < c->from)
            watcher_fail(w, &why);
    }
    f->n_left = 0;
    for (struct keynode *node = keytree_at_least(&f->by_prefix, bytes_of(NULL, 0)); node != NULL;
         node = next_node(f, node))
        cover(f, node->key);
    change_reader_attach(r, f->hub->waiter);
    for (size_t i = 0; i < f->spans.n; i++)
        change_reader_add(r, f->spans.items[i].start, f->spans.items[i].end);
}

/* Matching. */

static void add_match(struct feed *f, struct watcher *w, const struct stream_event *e)
{
    if (e->ts > w->after && (e->table == NULL || watch_target_has(&w->target, e->table)))
        *ARRAY_PUSH(&f->hub->matches) = w;
}

/* Finds the prefixes of the key, from the longest to the shortest. The greatest prefix in the tree
 * that is not above the key is one of them, or shows how much of the key the next one can have. */
static void match_key(struct feed *f, const struct stream_event *e)
{
    struct bytes key = e->key;

    while (key.len > 0) {
        struct keynode *node = keytree_find(&f->by_prefix, key);
        size_t n = 0;

        if (node != NULL) {
            for (; node != NULL && bytes_eq(node->key, key); node = next_node(f, node))
                add_match(f, watcher_of(node), e);
            key.len--;
            continue;
        }
        node = keytree_below(&f->by_prefix, key);
        while (node != NULL && n < node->key.len && node->key.ptr[n] == key.ptr[n])
            n++;
        key.len = n;
    }
}

void feed_match(struct feed *f, const struct stream_event *e)
{
    f->hub->matches.n = 0;
    if (e->op != STREAM_SCHEMA && e->op != STREAM_TRUNCATE) {
        match_key(f, e);
        return;
    }
    for (size_t i = 0; i < f->members.n; i++)
        add_match(f, f->members.items[i], e);
}
