/*
 * The cache holds committed data only: own writes are merged in above it. An answer stays true
 * because it was read at a fixed timestamp, or under a lock that lasts as long as the answer.
 */
#include "txn/gateway/prefetch.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/mutant.h"
#include "storage/mvcc/large_format.h"
#include "txn/admin/version.h"
#include "txn/core/keytree.h"
#include "txn/gateway/idle_tablets.h"
#include "txn/gateway/near.h"
#include "txn/gateway/ordered_fan_out.h"
#include "txn/gateway/prefetch_cache.h"
#include "txn/gateway/scattered_gets.h"
#include "txn/gateway/txn_fan_out.h"
#include "txn/space_int.h"

enum {
    SCATTERED_TABLETS_MIN = 4,             /* spans in fewer are requested in turn */
    GENERATION_MIN_BYTES = 512 * 1024,     /* a batch that finds more starts a new generation */
    GENERATION_MAX_BYTES = 2 * 1024 * 1024 /* no more is fetched into one generation */
};

/* Everything but the keys that an answer depends on. */
struct read_kind {
    bool scan;
    bool visible;   /* request.visible */
    int mode;       /* request.mode */
    tstamp t;       /* 0 for a read of the newest version */
    uint64_t limit; /* of a scan */
};

struct entry {
    struct keynode node; /* the key, or the start of the span */
    struct read_kind kind;
    struct bytes end; /* of the span */
    bool answered;
    union {
        struct mvcc_item item;
        struct {
            struct request_row *rows;
            size_t n_rows;
            struct bytes resume; /* empty: the slice covers the span */
        } slice;
    };
};

struct generation {
    struct arena mem;
    struct keytree entries;
};

struct prefetch {
    struct generation generations[2];
    struct generation *current;
    struct {
        ARRAY_OF(struct entry *)
    } queue;
    uint64_t n_entries;
    bool recording, recorded, fetching;
};

static struct prefetch *prefetch_of(struct txn *t)
{
    if (t->prefetch != NULL)
        return t->prefetch;
    t->prefetch = xcalloc(1, sizeof *t->prefetch);
    t->prefetch->current = &t->prefetch->generations[0];
    for (size_t i = 0; i < 2; i++) {
        arena_init(&t->prefetch->generations[i].mem, 0);
        keytree_init(&t->prefetch->generations[i].entries, NULL);
    }
    return t->prefetch;
}

void txn_prefetch_clear(struct txn *t)
{
    if (t->prefetch == NULL)
        return;
    for (size_t i = 0; i < 2; i++)
        arena_fini(&t->prefetch->generations[i].mem);
    ARRAY_FINI(&t->prefetch->queue);
    free(t->prefetch);
    t->prefetch = NULL;
}

uint64_t txn_round_trips(const struct txn *t)
{
    return t->n_calls;
}

static void drop_queue(struct prefetch *p)
{
    for (size_t i = 0; i < p->queue.n; i++)
        if (!p->queue.items[i]->answered)
            keytree_remove(&p->current->entries, &p->queue.items[i]->node);
    p->queue.n = 0;
}

void prefetch_forget(struct txn *t)
{
    t->prefetch->queue.n = 0;
    for (size_t i = 0; i < 2; i++) {
        arena_reset(&t->prefetch->generations[i].mem);
        keytree_init(&t->prefetch->generations[i].entries, NULL);
    }
}

void txn_prefetch_begin(struct txn *t)
{
    struct prefetch *p = t->prefetch;

    if (p == NULL || p->recording)
        return;
    drop_queue(p);
    if (p->current->mem.used < GENERATION_MIN_BYTES)
        return;
    p->current = &p->generations[p->current == &p->generations[0]];
    arena_reset(&p->current->mem);
    keytree_init(&p->current->entries, NULL);
}

/* Lookup */

static int kind_cmp(const struct read_kind *a, const struct read_kind *b)
{
    if (a->scan != b->scan)
        return a->scan - b->scan;
    if (a->visible != b->visible)
        return a->visible - b->visible;
    if (a->mode != b->mode)
        return a->mode - b->mode;
    if (a->t != b->t)
        return a->t < b->t ? -1 : 1;
    return (a->limit > b->limit) - (a->limit < b->limit);
}

static struct read_kind kind_of(const struct request *rq)
{
    return (struct read_kind){.scan = rq->kind == REQUEST_SCAN,
                              .visible = rq->visible,
                              .mode = rq->mode,
                              .t = rq->mode == 0 || rq->visible ? rq->t : 0,
                              .limit = rq->limit};
}

/* Returns whether a read in mode `held` has taken the locks of a read in mode `wanted`. */
static bool mode_covers(int held, int wanted)
{
    return held == wanted || ((held == LOCK_EXCLUSIVE || held == REQUEST_ROW_AND_KEY) &&
                              (wanted == LOCK_SHARED || wanted == LOCK_EXCLUSIVE ||
                               (wanted >= REQUEST_AWAIT && wanted <= REQUEST_NEW_KEY)));
}

static struct entry *find(struct prefetch *p, const struct read_kind *kind, struct bytes start,
                          struct bytes end)
{
    for (size_t i = 0; i < 2; i++) {
        const struct keytree *tree = &p->generations[i].entries;

        for (struct keynode *n = keytree_find(tree, start); n != NULL && bytes_eq(n->key, start);
             n = keytree_after(tree, n->key, n->rank)) {
            struct entry *e = KEYTREE_OWNER(n, struct entry, node);
            struct read_kind same_mode = *kind;

            same_mode.mode = e->kind.mode;
            if (kind_cmp(&e->kind, &same_mode) == 0 && mode_covers(e->kind.mode, kind->mode) &&
                bytes_eq(e->end, end))
                return e;
        }
    }
    return NULL;
}

bool prefetch_takes(const struct txn *t, struct bytes key)
{
    const struct prefetch *p = t->prefetch;

    for (size_t i = 0; i < 2; i++) {
        const struct keynode *n = keytree_find(&p->generations[i].entries, key);

        if (n != NULL && bytes_eq(n->key, key))
            return true;
    }
    return p->recording;
}

/* Queueing */

/* Returns whether each read of this kind waits for another node, or for an idle tablet, and can be
 * batched. */
static bool is_batchable(struct txn *t, const struct read_kind *kind, struct bytes start,
                         struct bytes end)
{
    if (txn_check_key(t->s, start, NULL) != ST_OK || local_has(t->local, start) ||
        txn_is_private(t, start))
        return false;
    if (kind->scan && (end.len > TXN_KEY_MAX || bytes_cmp(start, end) >= 0 ||
                       !version_allows(txn_cluster_version(t->s), FEATURE_BATCHED_READS)))
        return false;
    return (space_leads(t->s, start) == NULL || wake_tablet_of_key(t->s, start)) &&
           (kind->mode != 0 ||
            space_applied_at(t->s, start, kind->scan ? end : start, false, kind->t) == NULL);
}

/* Returns false if the read cannot be batched. */
static bool enqueue(struct txn *t, const struct read_kind *kind, struct bytes start,
                    struct bytes end)
{
    struct prefetch *p;
    struct arena *mem;
    struct entry *e;

    if (!is_batchable(t, kind, start, end))
        return false;
    p = prefetch_of(t);
    mem = &p->current->mem;
    if (mem->used >= GENERATION_MAX_BYTES || find(p, kind, start, end) != NULL)
        return true;
    e = arena_zalloc(mem, sizeof *e);
    e->node.key = arena_copy(mem, start);
    e->node.rank = ++p->n_entries;
    e->kind = *kind;
    e->end = arena_copy(mem, end);
    keytree_insert(&p->current->entries, &e->node);
    *ARRAY_PUSH(&p->queue) = e;
    return true;
}

void txn_prefetch_key(struct txn *t, struct bytes key, enum txn_lock lock)
{
    int mode = txn_key_mode(t, key, lock);
    struct read_kind kind = {.mode = mode, .t = mode == 0 ? t->read_ts : 0};

    (void)enqueue(t, &kind, key, bytes_of(NULL, 0));
}

void txn_prefetch_scan(struct txn *t, const struct txn_scan_options *scan)
{
    int mode = txn_lock_mode(t, scan->lock);
    struct read_kind kind = {
        .scan = true, .mode = mode, .t = mode == 0 ? t->read_ts : 0, .limit = scan->limit};

    if (!scan->reverse)
        (void)enqueue(t, &kind, scan->start, scan->end);
}

void txn_prefetch_record(struct txn *t)
{
    struct prefetch *p = prefetch_of(t);

    p->recording = true;
    p->recorded = false;
}

bool txn_prefetch_stop_recording(struct txn *t)
{
    t->prefetch->recording = false;
    return t->prefetch->recorded;
}

/* Fetching */

static void op_for(struct txn *t, const struct read_kind *kind, struct op *op)
{
    int mode = MUTATED(prefetch_without_locks) ? 0 : kind->mode;

    txn_op_init(t, op, kind->scan ? REQUEST_SCANS : REQUEST_GETS, mode);
    op->rq.visible = kind->visible;
    op->rq.limit = kind->limit;
    if (kind->t != 0)
        op->rq.t = kind->t;
    op->a.mem = &t->prefetch->current->mem;
}

/* Sends one request for entries of one kind, and answers the first *out_n of them. */
static enum status fetch_keys(struct txn *t, struct entry *const *entries, size_t n, size_t *out_n,
                              struct err *err)
{
    struct mvcc_item items[TXN_GETS_MAX];
    struct op op;
    enum status st = ST_OK;

    op_for(t, &entries[0]->kind, &op);
    op.rq.items = items;
    op.rq.n_items = n < TXN_GETS_MAX ? n : TXN_GETS_MAX;
    for (size_t i = 0; i < op.rq.n_items; i++)
        items[i] = (struct mvcc_item){.key = entries[i]->node.key};
    TRY(gets_are_scattered(t, items, op.rq.n_items, op.rq.mode, TXN_KEY_ORDER)
            ? gets_run_scattered(t, &op, err)
            : txn_op_run(t, &op, err));
    for (size_t i = 0; i < op.a.n_got; i++) {
        entries[i]->item = items[i];
        entries[i]->answered = true;
    }
    *out_n = op.a.n_got;
out:
    op_fini(&op);
    return st;
}

/* Distributes the answer to a SCANS request. A row without a key ends each slice. */
static size_t take_slices(struct entry *const *entries, const struct answer *a)
{
    size_t n = 0, first = 0;

    for (size_t i = 0; i < a->n_rows; i++) {
        struct entry *e;

        if (a->rows[i].key.len > 0)
            continue;
        e = entries[n++];
        e->slice.n_rows = i - first;
        e->slice.rows = arena_alloc(a->mem, (i - first + 1) * sizeof *a->rows);
        memcpy(e->slice.rows, &a->rows[first], (i - first) * sizeof *a->rows);
        e->slice.resume = a->rows[i].value;
        e->answered = true;
        first = i + 1;
    }
    return n;
}

/* Asks for the first entries, as many as fit into a request. `spans` has room for them. */
static void init_spans(struct txn *t, struct entry *const *entries, size_t n,
                       struct key_span *spans, struct op *op)
{
    uint64_t limit = entries[0]->kind.limit;

    op_for(t, &entries[0]->kind, op);
    op->rq.max_rows =
        limit > 0 && limit < REQUEST_SLICE_ROWS ? (uint32_t)limit : REQUEST_SLICE_ROWS;
    op->rq.spans = spans;
    op->rq.n_spans = n < REQUEST_SPANS_MAX ? n : REQUEST_SPANS_MAX;
    for (size_t i = 0; i < op->rq.n_spans; i++)
        spans[i] = (struct key_span){entries[i]->node.key, entries[i]->end};
}

/* Entries of one kind, in key order. Each is requested from the tablet in which it starts. */
struct scattered_spans {
    struct txn *t;
    struct entry *const *entries;
    size_t n;
};

/* Returns the first entry without an answer that starts at or above the key, or n. */
static size_t first_open(const struct scattered_spans *s, struct bytes key)
{
    size_t low = 0, high = s->n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (bytes_cmp(s->entries[middle]->node.key, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    while (low < s->n && s->entries[low]->answered)
        low++;
    return low;
}

static bool skip_to_span(void *arg, struct key_span *io_keys)
{
    const struct scattered_spans *s = arg;
    size_t i = first_open(s, io_keys->start);

    if (i < s->n)
        io_keys->start = s->entries[i]->node.key;
    return i < s->n;
}

static bool prepare_spans(void *arg, struct key_span keys, struct async_op *a)
{
    const struct scattered_spans *s = arg;
    size_t first = first_open(s, keys.start), n = 0;

    if (s->t->prefetch->current->mem.used >= GENERATION_MAX_BYTES)
        return false;
    while (first + n < s->n && key_before_end(s->entries[first + n]->node.key, keys.end))
        n++;
    ASSERT(n > 0);
    init_spans(s->t, &s->entries[first], n, arena_alloc(&a->mem, n * sizeof keys), &a->op);
    return true;
}

static void take_spans(void *arg, const struct op *op, struct key_span *io_covered)
{
    const struct scattered_spans *s = arg;
    struct answer copy = {.mem = &s->t->prefetch->current->mem};
    size_t next = first_open(s, io_covered->start);

    for (size_t i = 0; i < op->a.n_rows; i++)
        answer_add(&copy, op->a.rows[i].key, op->a.rows[i].ts, op->a.rows[i].value);
    next += take_slices(&s->entries[next], &copy);
    answer_fini(&copy);
    if (next < s->n)
        io_covered->end = key_end_min(io_covered->end, s->entries[next]->node.key);
}

/* Answers the first entries at once, if they lie in many tablets. It takes no locks, because
 * REQUEST_SCANS cannot carry the savepoint by which a refusal would release them. */
static enum status fetch_scattered_spans(struct txn *t, struct entry *const *entries, size_t n,
                                         size_t *out_n, struct err *err)
{
    struct scattered_spans s = {t, entries, n};
    const struct ordered_work work = {&s, entries[0]->kind.mode, skip_to_span, prepare_spans,
                                      take_spans};
    const struct key_span keys = {entries[0]->node.key, entries[n - 1]->end};
    struct buf end = {0};
    enum status st = ST_OK;

    *out_n = 0;
    if (work.mode != 0 || n < SCATTERED_TABLETS_MIN || !txn_may_fan_out_in_order(t, work.mode) ||
        !txn_is_scattered(t, keys, work.mode, SCATTERED_TABLETS_MIN, skip_to_span, &s))
        return ST_OK;
    st = ordered_fan_out(t, keys, &work, &end, err);
    while (st == ST_OK && *out_n < n && entries[*out_n]->answered)
        ++*out_n;
    for (size_t i = *out_n; i < n; i++)
        entries[i]->answered = false;
    buf_fini(&end);
    return st;
}

/* As fetch_keys(), for spans. */
static enum status fetch_spans(struct txn *t, struct entry *const *entries, size_t n, size_t *out_n,
                               struct err *err)
{
    struct key_span spans[REQUEST_SPANS_MAX];
    struct op op;
    size_t n_done;
    enum status st = fetch_scattered_spans(t, entries, n, &n_done, err);

    *out_n = n_done;
    if (st != ST_OK || n_done == n || t->prefetch->current->mem.used >= GENERATION_MAX_BYTES)
        return st;
    init_spans(t, &entries[n_done], n - n_done, spans, &op); /* this one may wait */
    TRY(txn_op_run(t, &op, err));
    *out_n += take_slices(&entries[n_done], &op.a);
    ASSERT(*out_n > n_done && *out_n <= n_done + op.rq.n_spans);
out:
    op_fini(&op);
    return st;
}

static int by_kind_and_key(const void *a, const void *b)
{
    const struct entry *x = *(struct entry *const *)a, *y = *(struct entry *const *)b;
    int order = kind_cmp(&x->kind, &y->kind);

    return order != 0 ? order : bytes_cmp(x->node.key, y->node.key);
}

enum status txn_prefetch_fetch(struct txn *t, size_t *out_n, struct err *err)
{
    struct prefetch *p = t->prefetch;
    size_t done = 0, run_end = 0, got = 0;
    enum status st = ST_OK;

    if (out_n != NULL)
        *out_n = 0;
    if (p == NULL || p->queue.n == 0 || p->recording)
        return ST_OK;
    p->fetching = true;
    TRY(txn_usable(t, err));
    qsort(p->queue.items, p->queue.n, sizeof *p->queue.items, by_kind_and_key);
    for (; done < p->queue.n && p->current->mem.used < GENERATION_MAX_BYTES; done += got) {
        struct entry **next = &p->queue.items[done];
        const struct read_kind *kind = &next[0]->kind;

        while (run_end < p->queue.n && kind_cmp(&p->queue.items[run_end]->kind, kind) == 0)
            run_end++;
        if (kind->mode != 0)
            TRY(txn_validate(t, err));
        TRY((kind->scan ? fetch_spans : fetch_keys)(t, next, run_end - done, &got, err));
        for (size_t i = 1; kind->mode == 0 && i < got; i++)
            txn_ready_replica(t, next[i - 1]->node.key, next[i]->node.key);
    }
out:
    p->fetching = false;
    drop_queue(p);
    if (out_n != NULL)
        *out_n = done;
    return st;
}

/* Answering */

static const struct mvcc_item *cached_item(struct prefetch *p, const struct read_kind *kind,
                                           struct bytes key)
{
    const struct entry *e = find(p, kind, key, bytes_of(NULL, 0));
    bool key_only = kind->mode == REQUEST_KEY_SHARED || kind->mode == REQUEST_KEY_EXCLUSIVE;

    /* A lock on a row's existence does not keep the row from being inserted. */
    return e == NULL || !e->answered || (key_only && !e->item.found) ? NULL : &e->item;
}

static bool answer_gets(struct prefetch *p, const struct read_kind *kind, struct request *rq,
                        struct answer *a)
{
    for (a->n_got = 0; a->n_got < rq->n_items; a->n_got++) {
        struct mvcc_item *item = &rq->items[a->n_got];
        const struct mvcc_item *cached = cached_item(p, kind, item->key);

        if (cached == NULL)
            break;
        item->found = cached->found;
        item->ts = cached->ts;
        item->value = arena_copy(a->mem, cached->found ? cached->value : bytes_of(NULL, 0));
        item->moved = arena_copy(a->mem, cached->moved);
    }
    return a->n_got > 0;
}

static bool answer_get(struct prefetch *p, const struct read_kind *kind, const struct request *rq,
                       struct answer *a, enum status *out_st)
{
    const struct mvcc_item *cached = cached_item(p, kind, rq->start);

    if (cached == NULL || rq->kind == REQUEST_LOCK)
        return cached != NULL;
    if (cached->found) {
        a->value = arena_copy(a->mem, cached->value);
        a->ts = cached->ts;
    }
    *out_st = cached->found ? ST_OK : ST_NOTFOUND;
    return true;
}

static bool answer_scan(struct prefetch *p, const struct read_kind *kind, const struct request *rq,
                        struct answer *a)
{
    const struct entry *e = find(p, kind, rq->start, rq->end);

    if (e == NULL || !e->answered)
        return false;
    for (size_t i = 0; i < e->slice.n_rows; i++) {
        const struct request_row *row = &e->slice.rows[i];

        if (large_passes(rq->filter, rq->filter_arg, row->key, row->value))
            answer_add(a, row->key, row->ts, row->value);
    }
    a->done = e->slice.resume.len == 0;
    a->resume = arena_copy(a->mem, e->slice.resume);
    return true;
}

/* Returns false if the request cannot be batched. */
static bool record(struct txn *t, const struct read_kind *kind, const struct request *rq)
{
    if (rq->kind != REQUEST_GETS)
        return enqueue(t, kind, rq->start, rq->end);
    if (!enqueue(t, kind, rq->items[0].key, bytes_of(NULL, 0)))
        return false;
    for (size_t i = 1; i < rq->n_items; i++)
        (void)enqueue(t, kind, rq->items[i].key, bytes_of(NULL, 0));
    return true;
}

bool prefetch_answer(struct txn *t, struct request *rq, struct answer *a, enum status *out_st)
{
    struct prefetch *p = t->prefetch;
    struct read_kind kind = kind_of(rq);
    bool answered;

    if (p->fetching || rq->reverse || rq->reducer.len > 0 || rq->wait != TXN_WAITS)
        return false;
    *out_st = ST_OK;
    if (rq->kind == REQUEST_GETS)
        answered = answer_gets(p, &kind, rq, a);
    else if (rq->kind == REQUEST_SCAN)
        answered = answer_scan(p, &kind, rq, a);
    else if (rq->kind == REQUEST_GET || rq->kind == REQUEST_LOCK)
        answered = answer_get(p, &kind, rq, a, out_st);
    else
        return false;
    if (answered || !p->recording || !record(t, &kind, rq))
        return answered;
    p->recorded = true;
    *out_st = ST_RETRY;
    return true;
}
