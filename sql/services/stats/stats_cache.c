#include "sql/services/stats/stats_cache.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"

enum { WRITTEN_SLOTS = 1024, OUTGROWN_ROWS = 100, OUTGROWN_FACTOR = 4 };

struct stats_cache {
    struct txn_space *space;
    pthread_mutex_t refresh;     /* one reads at a time; taken before mu */
    pthread_mutex_t mu;          /* guards tables; a leaf */
    struct table_stats **tables; /* in order of id; owns a reference each */
    size_t n;
    uint64_t version;                 /* atomic */
    uint64_t written[WRITTEN_SLOTS];  /* atomic */
    uint64_t inserted[WRITTEN_SLOTS]; /* atomic */
};

struct stats_cache *stats_cache_new(struct txn_space *space)
{
    struct stats_cache *c = xcalloc(1, sizeof *c);

    c->space = space;
    c->version = 1;
    pthread_mutex_init(&c->refresh, NULL);
    pthread_mutex_init(&c->mu, NULL);
    return c;
}

void stats_unref(const struct table_stats *s)
{
    struct table_stats *own = (struct table_stats *)(uintptr_t)s; /* counted, whoever holds it */
    struct arena *mem;

    if (own == NULL || __atomic_sub_fetch(&own->refs, 1, __ATOMIC_ACQ_REL) > 0)
        return;
    mem = own->mem;
    arena_fini(mem);
    free(mem);
    free(own);
}

static void free_tables(struct table_stats **tables, size_t n)
{
    for (size_t i = 0; i < n; i++)
        stats_unref(tables[i]);
    free(tables);
}

void stats_cache_free(struct stats_cache *c)
{
    if (c == NULL)
        return;
    free_tables(c->tables, c->n);
    pthread_mutex_destroy(&c->refresh);
    pthread_mutex_destroy(&c->mu);
    free(c);
}

static size_t place_of(struct table_stats *const *tables, size_t n, uint32_t table)
{
    size_t lo = 0, hi = n;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (tables[mid]->table < table)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

const struct table_stats *stats_cache_get(struct stats_cache *c, uint32_t table)
{
    struct table_stats *found = NULL;
    size_t i;

    pthread_mutex_lock(&c->mu);
    i = place_of(c->tables, c->n, table);
    if (i < c->n && c->tables[i]->table == table) {
        found = c->tables[i];
        __atomic_add_fetch(&found->refs, 1, __ATOMIC_RELAXED);
    }
    pthread_mutex_unlock(&c->mu);
    return found;
}

bool stats_cache_next(struct stats_cache *c, uint32_t *io_table)
{
    size_t i;
    bool found;

    pthread_mutex_lock(&c->mu);
    i = place_of(c->tables, c->n, *io_table + 1);
    found = i < c->n;
    if (found)
        *io_table = c->tables[i]->table;
    pthread_mutex_unlock(&c->mu);
    return found;
}

uint64_t stats_cache_version(const struct stats_cache *c)
{
    return __atomic_load_n(&c->version, __ATOMIC_ACQUIRE);
}

/* Reading */

struct refresh {
    struct stats_cache *c;
    struct table_stats **tables;
    size_t n, cap;
    bool changed;
};

static struct table_stats *new_table(const struct table_stats *head)
{
    struct table_stats *s = xcalloc(1, sizeof *s);

    *s = *head;
    s->refs = 1;
    s->mem = xcalloc(1, sizeof *s->mem);
    arena_init(s->mem, 0);
    return s;
}

/* What is known already is taken over; the columns of others are read when the scan is at its end. */
static void note_table(void *arg, const struct table_stats *head)
{
    struct refresh *r = arg;
    const struct table_stats *known = stats_cache_get(r->c, head->table);

    r->tables = array_reserve(r->tables, &r->cap, r->n + 1, sizeof *r->tables);
    if (known == NULL || known->made != head->made) {
        stats_unref(known);
        known = new_table(head);
        r->changed = true;
    }
    r->tables[r->n++] = (struct table_stats *)(uintptr_t)known;
}

static enum status read_all(struct refresh *r, const struct txn_patience *how, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY};
    struct txn *t = NULL;
    enum status st;

    if (how != NULL) {
        opts.deadline_mono_ns = how->deadline_mono_ns;
        opts.cancel = how->cancel;
    }
    TRY(txn_begin(r->c->space, &opts, &t, err));
    TRY(stats_each(t, note_table, r, err));
    for (size_t i = 0; i < r->n; i++) {
        if (r->tables[i]->columns == NULL)
            TRY(stats_get_columns(t, r->tables[i]->mem, r->tables[i], err));
    }
    st = txn_answer(t, err);
out:
    txn_free(t);
    return st;
}

static void forget_changes(struct stats_cache *c, uint32_t table)
{
    __atomic_store_n(&c->written[table % WRITTEN_SLOTS], 0, __ATOMIC_RELAXED);
    __atomic_store_n(&c->inserted[table % WRITTEN_SLOTS], 0, __ATOMIC_RELAXED);
}

static void take_over(struct refresh *r)
{
    struct stats_cache *c = r->c;
    struct table_stats **old;
    size_t n_old;

    for (size_t i = 0; i < r->n; i++) {
        const struct table_stats *known = stats_cache_get(c, r->tables[i]->table);

        if (known != r->tables[i])
            forget_changes(c, r->tables[i]->table);
        stats_unref(known);
    }
    pthread_mutex_lock(&c->mu);
    old = c->tables;
    n_old = c->n;
    c->tables = r->tables;
    c->n = r->n;
    pthread_mutex_unlock(&c->mu);
    if (r->changed || n_old != r->n)
        __atomic_add_fetch(&c->version, 1, __ATOMIC_RELEASE);
    free_tables(old, n_old);
}

enum status stats_cache_refresh(struct stats_cache *c, const struct txn_patience *how,
                                struct err *err)
{
    struct refresh r = {.c = c};
    enum status st;

    pthread_mutex_lock(&c->refresh);
    st = read_all(&r, how, err);
    if (st == ST_OK)
        take_over(&r);
    else
        free_tables(r.tables, r.n);
    pthread_mutex_unlock(&c->refresh);
    return st;
}

/* Returns the statistics that the new ones have replaced, or NULL. */
static struct table_stats *replace_locked(struct stats_cache *c, struct table_stats *s_take)
{
    size_t i = place_of(c->tables, c->n, s_take->table);
    struct table_stats *old = NULL;

    if (i < c->n && c->tables[i]->table == s_take->table) {
        old = c->tables[i];
    } else {
        c->tables = xrealloc(c->tables, (c->n + 1) * sizeof(struct table_stats *));
        memmove(c->tables + i + 1, c->tables + i, (c->n++ - i) * sizeof(struct table_stats *));
    }
    c->tables[i] = s_take;
    return old;
}

/* It waits for a refresh that is under way, which could bring back the earlier statistics. If
 * another ANALYZE has overtaken the caller's, the next refresh corrects that. */
enum status stats_cache_put(struct stats_cache *c, const struct table_stats *s, struct err *err)
{
    struct table_stats *copy = new_table(s);
    enum status st;

    TRY(stats_copy_columns(s, copy->mem, copy, err));
    pthread_mutex_lock(&c->refresh);
    forget_changes(c, s->table);
    pthread_mutex_lock(&c->mu);
    copy = replace_locked(c, copy);
    pthread_mutex_unlock(&c->mu);
    __atomic_add_fetch(&c->version, 1, __ATOMIC_RELEASE);
    pthread_mutex_unlock(&c->refresh);
out:
    stats_unref(copy);
    return st;
}

/* Changes */

void stats_cache_wrote(struct stats_cache *c, uint32_t table, uint64_t rows)
{
    __atomic_add_fetch(&c->written[table % WRITTEN_SLOTS], rows, __ATOMIC_RELAXED);
}

uint64_t stats_cache_written(const struct stats_cache *c, uint32_t table)
{
    return __atomic_load_n(&c->written[table % WRITTEN_SLOTS], __ATOMIC_RELAXED);
}

void stats_cache_inserted(struct stats_cache *c, uint32_t table, uint64_t rows)
{
    uint64_t before =
        __atomic_fetch_add(&c->inserted[table % WRITTEN_SLOTS], rows, __ATOMIC_RELAXED);
    const struct table_stats *s;

    /* Cached plans are reconsidered each time the count passes a power of two. */
    if (before + rows < OUTGROWN_ROWS || (before ^ (before + rows)) <= before)
        return;
    s = stats_cache_get(c, table);
    if (s != NULL && stats_cache_outgrown(c, s))
        __atomic_add_fetch(&c->version, 1, __ATOMIC_RELEASE);
    stats_unref(s);
}

double stats_cache_growth(const struct stats_cache *c, uint32_t table)
{
    return (double)__atomic_load_n(&c->inserted[table % WRITTEN_SLOTS], __ATOMIC_RELAXED);
}

bool stats_cache_outgrown(const struct stats_cache *c, const struct table_stats *s)
{
    return stats_cache_growth(c, s->table) > OUTGROWN_ROWS + OUTGROWN_FACTOR * s->rows;
}
