/* Many rows by key at once. */
#include "base/check.h"
#include "base/key_order.h"
#include "sql/exec/exec_int.h"
#include "txn/gateway/bulk_reads.h"
#include "txn/gateway/prefetch.h"

enum { BATCH_FIRST = 8 };
/* After a call that has asked so many tablets on other nodes, the next batch may be a wide one. */
enum { WIDE_AFTER_REQUESTS = 3, WIDE_BYTES = 2 * 1024 * 1024 };

void lookups_begin(struct run *r, struct lookups *l, size_t batch)
{
    size_t most = l->batch > TXN_GETS_MAX ? l->batch : TXN_GETS_MAX; /* see plan_next_batch() */

    if (l->mem == NULL)
        l->mem = run_take(r);
    arena_reset(l->mem);
    l->batch = batch < most ? batch : most;
    l->items = arena_alloc(l->mem, l->batch * sizeof *l->items);
    l->place = NULL;
    l->with_key = NULL;
    l->n = l->at = 0;
}

size_t lookups_more(const struct lookups *l, uint64_t hint)
{
    size_t first = hint == 0 ? BATCH_FIRST : hint < TXN_GETS_MAX ? (size_t)hint : TXN_GETS_MAX;

    return l->batch == 0 ? first : l->batch * 2;
}

bool lookups_full(const struct lookups *l)
{
    return l->n == l->batch;
}

void lookups_add(struct lookups *l, struct bytes key)
{
    ASSERT(l->n < l->batch);
    l->items[l->n++] = (struct mvcc_item){.key = arena_copy(l->mem, key)};
}

/* The key space wants them in order; nothing to do if they came so. */
void lookups_sort(struct lookups *l)
{
    struct bytes *keys;
    const size_t *order;
    size_t i = 1;

    while (i < l->n && bytes_cmp(l->items[i - 1].key, l->items[i].key) <= 0)
        i++;
    if (i >= l->n)
        return;
    keys = arena_alloc(l->mem, l->n * sizeof *keys);
    for (i = 0; i < l->n; i++)
        keys[i] = l->items[i].key;
    order = key_order(keys, l->n, l->mem);
    l->place = arena_alloc(l->mem, l->n * sizeof *l->place);
    for (i = 0; i < l->n; i++) {
        l->items[i].key = keys[order[i]];
        l->place[order[i]] = i;
    }
}

/* A list of keys in many tablets takes a round trip for each batch, however wide that is. */
static void plan_next_batch(const struct node *n, struct lookups *l, uint64_t n_requests)
{
    bool is_key_list = n->plan->kind == PLAN_SCAN && n->plan->scan.point &&
                       (l == &n->scan.points || l == &n->scan.locked);
    size_t wide;

    if (!is_key_list)
        return;
    l->batch = l->batch < TXN_GETS_MAX ? l->batch : TXN_GETS_MAX;
    if (n_requests < WIDE_AFTER_REQUESTS || n->scan.wanted != 0 || n->scan.limit_hint != 0)
        return;
    wide = WIDE_BYTES * l->n / (l->mem->used + 1);
    if (wide > TXN_GETS_MAX)
        l->batch = wide < TXN_SCATTERED_KEYS_MAX ? wide : TXN_SCATTERED_KEYS_MAX;
}

/* rows: as txn_lock_rows has it; NULL: with `lock`, as txn_get_many has it. */
static enum status read_all(struct node *n, struct lookups *l, enum txn_lock lock,
                            const struct txn_locking *rows, struct err *err)
{
    struct txn *t = n->run->o.txn;
    uint64_t most_requests = 0;
    enum status st = ST_OK;

    lookups_sort(l);
    for (size_t done = 0, got; done < l->n; done += got) {
        struct mvcc_item *items = l->items + done;
        size_t left = l->n - done;
        uint64_t before = txn_round_trips(t);

        st = rows != NULL ? txn_lock_rows(t, items, left, rows, l->mem, &got, err)
                          : txn_get_many(t, items, left, lock, l->mem, &got, err);
        TRY(st);
        TRY(check_budget(l->mem, err));
        if (txn_round_trips(t) - before > most_requests)
            most_requests = txn_round_trips(t) - before;
    }
    plan_next_batch(n, l, most_requests);
out:
    if (st != ST_OK)
        l->n = 0;
    return st;
}

enum status lookups_read(struct node *n, struct lookups *l, enum txn_lock lock, struct err *err)
{
    return read_all(n, l, lock, NULL, err);
}

enum status lookups_lock(struct node *n, struct lookups *l, const struct txn_locking *how,
                         struct err *err)
{
    return read_all(n, l, TXN_LOCK_NONE, how, err);
}

const struct mvcc_item *lookups_next(struct lookups *l)
{
    size_t i = l->at;

    if (i == l->n)
        return NULL;
    l->at++;
    return &l->items[l->place == NULL ? i : l->place[i]];
}
