#include "sql/exec/exec_foreign_batch.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/exec/exec_foreign_find.h"
#include "txn/gateway/key_fence.h"
#include "txn/gateway/prefetch.h"

enum {
    BATCH_EVENTS_MAX = 1024,
    BATCH_EVENT_BYTES = 256 * 1024,     /* fewer events, if their keys are long */
    BATCH_LIST_BYTES = 4 * 1024 * 1024, /* no more children are listed */
    PREFETCH_EVENTS = TXN_GETS_MAX,
    PREFETCH_ROWS = 512
};

struct batch_event {
    struct event e;
    size_t at;     /* its position in the queue */
    bool deferred; /* it is not settled now */
    /* EVENT_PARENT: */
    struct child_span span;
    bool listed; /* `children` is complete */
    struct child_list children;
};

struct event_batch {
    struct batch_event **events; /* in the order of the queue */
    size_t n, end;               /* end: the position in the queue after the last one */
    size_t current;              /* the one that is being settled */
    size_t n_prefetched;
    tstamp ts;
    struct batch_event **parents; /* those that can be listed, by constraint and key, each once */
    size_t n_parents;
};

static int link_cmp(const struct link *a, const struct link *b)
{
    if (a->child->id != b->child->id)
        return a->child->id < b->child->id ? -1 : 1;
    return (a->id > b->id) - (a->id < b->id);
}

static int by_parent_key(const void *a, const void *b)
{
    const struct event *x = &(*(struct batch_event *const *)a)->e;
    const struct event *y = &(*(struct batch_event *const *)b)->e;
    int order = link_cmp(x->link, y->link);

    return order != 0 ? order : referenced_key_cmp(x->link, x->values, y->values);
}

static int by_span(const void *a, const void *b)
{
    const struct batch_event *x = *(struct batch_event *const *)a;
    const struct batch_event *y = *(struct batch_event *const *)b;
    int order = link_cmp(x->e.link, y->e.link);

    return order != 0 ? order : bytes_cmp(x->span.start, y->span.start);
}

static struct batch_event *find_parent(const struct event_batch *b, const struct link *l,
                                       const struct datum *key)
{
    struct batch_event wanted = {.e = {.link = l, .values = (struct datum *)(uintptr_t)key}};
    const struct batch_event *pointer = &wanted;
    struct batch_event **found =
        bsearch(&pointer, b->parents, b->n_parents, sizeof *b->parents, by_parent_key);

    return found != NULL ? *found : NULL;
}

/* Starting a batch */

static enum status read_events(struct foreign *f, struct event_batch *b, struct err *err)
{
    size_t left = (f->end < f->events.n ? f->end : f->events.n) - f->at,
           most = left < BATCH_EVENTS_MAX ? left : BATCH_EVENTS_MAX;
    enum status st = ST_OK;

    b->events = arena_alloc(&f->batch_mem, most * sizeof *b->events);
    b->parents = arena_alloc(&f->batch_mem, most * sizeof *b->parents);
    b->end = f->at;
    while (b->end < f->events.n && b->end < f->end && b->n < most &&
           f->batch_mem.used < BATCH_EVENT_BYTES) {
        struct batch_event *next = arena_zalloc(&f->batch_mem, sizeof *next);

        next->at = b->end;
        TRY(event_read(f, &b->end, &f->batch_mem, &next->e, err));
        next->deferred = event_may_wait(f, &next->e);
        if (next->e.kind == EVENT_PARENT)
            next->span = child_span_of(f, &next->e, &f->batch_mem);
        b->events[b->n++] = next;
    }
out:
    return st;
}

/* From here on no other transaction can refer to the keys that the events remove. */
static enum status lock_parents(struct foreign *f, struct event_batch *b, struct err *err)
{
    struct mvcc_item *keys = arena_zalloc(f->e.row_mem, b->n * sizeof *keys);
    size_t n = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < b->n; i++) {
        if (b->events[i]->e.kind == EVENT_PARENT)
            TRY(gone_key(f, &b->events[i]->e, &keys[n++].key, err));
    }
    qsort(keys, n, sizeof *keys, items_by_key);
    if (n > 0)
        st = txn_fence_keys(f->e.txn, keys, n, f->e.row_mem, &b->ts, err);
out:
    return st;
}

/* Of several events for one key only one gets a list. */
static void index_parents(struct event_batch *b)
{
    size_t n = 0;

    for (size_t i = 0; i < b->n; i++) {
        if (b->events[i]->e.kind == EVENT_PARENT && !b->events[i]->deferred)
            b->parents[n++] = b->events[i];
    }
    qsort(b->parents, n, sizeof *b->parents, by_parent_key);
    for (size_t i = 0; i < n; i++) {
        if (b->n_parents > 0 && by_parent_key(&b->parents[b->n_parents - 1], &b->parents[i]) == 0)
            continue;
        b->parents[i]->listed = true;
        b->parents[b->n_parents++] = b->parents[i];
    }
}

/* Returns false if the list is given up. A constraint without an action is about to fail. */
static bool add_child(struct foreign *f, struct batch_event *parent, struct bytes row_key)
{
    struct child_list *list = &parent->children;
    enum fk_action action = event_action(&parent->e);

    parent->listed = action != FK_NO_ACTION && action != FK_RESTRICT && list->n < CHILD_LIST_MAX &&
                     f->batch_mem.used < BATCH_LIST_BYTES;
    if (!parent->listed)
        return false;
    if (list->n == 0)
        list->row_keys = arena_alloc(&f->batch_mem, CHILD_LIST_MAX * sizeof *list->row_keys);
    list->row_keys[list->n++] = arena_copy(&f->batch_mem, row_key);
    return true;
}

/* Lists the children of n events that have the span of `first`, with one scan. */
static enum status list_span(struct foreign *f, struct batch_event *first, size_t n,
                             struct err *err)
{
    struct child_reader r = {.f = f,
                             .link = first->e.link,
                             .span = first->span,
                             .ts = f->batch->ts,
                             .lock = TXN_LOCK_LOOSE};
    enum status st = ST_OK;

    ASSERT(n == 1 || !r.span.exact);
    while (n > 0 && !r.ended) {
        TRY(child_reader_next(&r, err));
        for (size_t i = 0; i < r.n_rows; i++) {
            struct batch_event *parent =
                r.span.exact ? first : find_parent(f->batch, r.link, r.rows[i].key);

            if (parent != NULL && parent->listed && !add_child(f, parent, r.rows[i].row_key))
                n--;
        }
    }
out:
    child_reader_close(&r);
    return st;
}

/* Prefetches the spans of the first events of `sorted`, and returns their number in *out_n. */
static enum status prefetch_spans(struct foreign *f, struct batch_event *const *sorted, size_t n,
                                  size_t *out_n, struct err *err)
{
    struct txn *t = f->e.txn;
    const tstamp snapshot = txn_fence_read_at(t, f->batch->ts);

    *out_n = n < PREFETCH_EVENTS ? n : PREFETCH_EVENTS;
    txn_prefetch_begin(t);
    for (size_t i = 0; i < *out_n; i++)
        txn_prefetch_scan(t, &(struct txn_scan_options){.start = sorted[i]->span.start,
                                                        .end = sorted[i]->span.end,
                                                        .lock = TXN_LOCK_LOOSE});
    (void)txn_fence_read_at(t, snapshot); /* returns the batch's timestamp */
    return txn_prefetch_fetch(t, NULL, err);
}

static enum status list_children(struct foreign *f, struct event_batch *b, struct err *err)
{
    struct batch_event **sorted = arena_alloc(&f->batch_mem, b->n * sizeof *sorted);
    size_t prefetched = 0, n;
    enum status st = ST_OK;

    index_parents(b);
    memcpy(sorted, b->parents, b->n_parents * sizeof *sorted);
    qsort(sorted, b->n_parents, sizeof *sorted, by_span);
    for (size_t i = 0; i < b->n_parents; i += n) {
        if (i >= prefetched) {
            TRY(prefetch_spans(f, &sorted[i], b->n_parents - i, &n, err));
            prefetched = i + n;
        }
        for (n = 1; i + n < b->n_parents && by_span(&sorted[i], &sorted[i + n]) == 0;)
            n++;
        TRY(list_span(f, sorted[i], n, err));
    }
    st = txn_fence_finish(f->e.txn, err);
out:
    return st;
}

static enum status start_batch(struct foreign *f, struct err *err)
{
    enum status st = ST_OK;

    batch_end(f);
    f->batch = arena_zalloc(&f->batch_mem, sizeof *f->batch);
    TRY(read_events(f, f->batch, err));
    TRY(lock_parents(f, f->batch, err));
    if (f->batch->ts != 0)
        st = list_children(f, f->batch, err);
out:
    return st;
}

/* Prefetching */

/* Queues the unique keys that a cascading update will give to the listed rows. */
static enum status prefetch_new_keys(struct foreign *f, const struct batch_event *parent,
                                     struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; parent->listed && i < parent->children.n; i++) {
        struct mvcc_item item = {.key = parent->children.row_keys[i]};
        struct datum *row;

        arena_reset(f->e.row_mem);
        st = txn_get(f->e.txn, item.key, TXN_LOCK_EXCLUSIVE, f->e.row_mem, &item.value, NULL, err);
        if (st == ST_NOTFOUND)
            continue;
        TRY(st);
        TRY(child_decode(f, parent->e.link, &item, &row, err));
        cascade_prefetch(f, &parent->e, row);
    }
    st = ST_OK;
out:
    return st;
}

/* Queues what settling the event will read first. Returns the number of rows that it locks. */
static size_t queue_event(struct foreign *f, const struct batch_event *next)
{
    const struct event *e = &next->e;

    if (e->kind == EVENT_KEY)
        key_prefetch(f, e);
    if (e->kind == EVENT_CHILD && !e->mixed)
        txn_prefetch_key(f->e.txn, e->parent_key, txn_fence_reference_lock(f->e.txn));
    if (!next->listed)
        return 0;
    for (size_t i = 0; i < next->children.n; i++)
        txn_prefetch_key(f->e.txn, next->children.row_keys[i], child_lock(e));
    return next->children.n;
}

static enum status prefetch_events(struct foreign *f, struct event_batch *b, struct err *err)
{
    struct event *children[PREFETCH_EVENTS];
    size_t end = b->current, n_rows = 0, n_children = 0;
    enum status st = ST_OK;

    txn_prefetch_begin(f->e.txn);
    for (; end < b->n && end - b->current < PREFETCH_EVENTS && n_rows < PREFETCH_ROWS; end++) {
        struct batch_event *next = b->events[end];

        if (next->deferred)
            continue;
        n_rows += queue_event(f, next);
        if (next->e.kind == EVENT_CHILD)
            children[n_children++] = &next->e;
    }
    b->n_prefetched = end;
    TRY(keep_parents(f, children, n_children, err));
    TRY(txn_prefetch_fetch(f->e.txn, NULL, err));
    for (size_t i = b->current; i < end; i++) {
        if (b->events[i]->listed && cascade_changes_keys(&b->events[i]->e))
            TRY(prefetch_new_keys(f, b->events[i], err));
    }
    st = txn_prefetch_fetch(f->e.txn, NULL, err);
out:
    return st;
}

enum status batch_prepare(struct foreign *f, struct err *err)
{
    struct event_batch *b = f->batch;
    enum status st = ST_OK;

    if (f->e.lock != TXN_LOCK_SHARED)
        return ST_OK;
    if (b == NULL || f->at >= b->end) {
        TRY(start_batch(f, err));
        b = f->batch;
    }
    while (b->events[b->current]->at < f->at)
        b->current++;
    if (b->current >= b->n_prefetched)
        st = prefetch_events(f, b, err);
out:
    return st;
}

void batch_end(struct foreign *f)
{
    f->batch = NULL;
    arena_reset(&f->batch_mem);
}

/* Settling */

bool batch_has_prefetched(const struct foreign *f, size_t end)
{
    const struct event_batch *b = f->batch;

    return b != NULL && end <= (b->n_prefetched < b->n ? b->events[b->n_prefetched]->at : b->end);
}

tstamp batch_ts(const struct foreign *f)
{
    return f->batch->ts;
}

const struct child_list *batch_take_children(struct foreign *f)
{
    struct batch_event *current = f->batch->events[f->batch->current];
    bool listed = current->listed && !f->fired;

    ASSERT(current->at == f->at);
    current->listed = false;
    return listed ? &current->children : NULL;
}

enum status batch_note_update(struct foreign *f, const struct table *t, const struct datum *old,
                              const struct datum *fresh, struct err *err)
{
    enum status st = ST_OK;

    for (const struct link *l = f->links; l != NULL; l = l->next) {
        const struct datum *key;
        struct batch_event *parent;

        if (l->constraint == NULL || l->child->id != t->id ||
            !columns_differ(old, fresh, l->columns, l->n))
            continue;
        TRY(referenced_key(f, l, fresh, &key, err));
        parent = key != NULL ? find_parent(f->batch, l, key) : NULL;
        if (parent != NULL)
            parent->listed = false;
    }
out:
    return st;
}
