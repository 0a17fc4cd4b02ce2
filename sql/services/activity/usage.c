#include "sql/services/activity/usage.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "sql/catalog/catalog.h"

enum { STRIPES = 16, CACHE_LINE = 64 };

struct stripe {
    pthread_mutex_t mu;
    struct usage_rows rows; /* sorted by key; guarded by mu */
    char padding[CACHE_LINE];
};

struct usage {
    const struct activity_peers *peers;
    atomic_uint n_recorders; /* ever opened */
    struct stripe stripes[STRIPES];
};

struct usage *usage_new(const struct activity_peers *peers)
{
    struct usage *u = xcalloc(1, sizeof *u);

    u->peers = peers;
    for (size_t i = 0; i < STRIPES; i++)
        pthread_mutex_init(&u->stripes[i].mu, NULL);
    return u;
}

void usage_free(struct usage *u)
{
    for (size_t i = 0; u != NULL && i < STRIPES; i++) {
        pthread_mutex_destroy(&u->stripes[i].mu);
        ARRAY_FINI(&u->stripes[i].rows);
    }
    free(u);
}

const struct activity_peers *usage_peers(const struct usage *u)
{
    return u->peers;
}

static int key_cmp(struct usage_key a, struct usage_key b)
{
    if (a.table != b.table)
        return a.table < b.table ? -1 : 1;
    if (a.index != b.index)
        return a.index < b.index ? -1 : 1;
    return (a.database > b.database) - (a.database < b.database);
}

int usage_row_cmp(const void *a, const void *b)
{
    return key_cmp(((const struct usage_row *)a)->key, ((const struct usage_row *)b)->key);
}

void usage_list(struct usage *u, struct usage_rows *out)
{
    for (struct stripe *s = u->stripes; s < u->stripes + STRIPES; s++) {
        pthread_mutex_lock(&s->mu);
        for (size_t i = 0; i < s->rows.n; i++)
            *ARRAY_PUSH(out) = s->rows.items[i];
        pthread_mutex_unlock(&s->mu);
    }
}

void usage_reset(struct usage *u, uint32_t database)
{
    for (struct stripe *s = u->stripes; s < u->stripes + STRIPES; s++) {
        pthread_mutex_lock(&s->mu);
        for (size_t i = 0; i < s->rows.n; i++) {
            struct usage_row *row = &s->rows.items[i];

            if (row->key.database == database)
                *row =
                    (struct usage_row){row->key, {[USAGE_BACKENDS] = row->counts[USAGE_BACKENDS]}};
        }
        pthread_mutex_unlock(&s->mu);
    }
}

void usage_prune(struct usage *u, bool (*exists)(const void *arg, struct usage_key key),
                 const void *arg)
{
    for (struct stripe *s = u->stripes; s < u->stripes + STRIPES; s++) {
        size_t n_kept = 0;

        pthread_mutex_lock(&s->mu);
        for (size_t i = 0; i < s->rows.n; i++) {
            const struct usage_row *row = &s->rows.items[i];

            if (row->counts[USAGE_BACKENDS] != 0 || exists(arg, row->key))
                s->rows.items[n_kept++] = *row;
        }
        s->rows.n = n_kept;
        pthread_mutex_unlock(&s->mu);
    }
}

/* Recorders */

void usage_recorder_open(struct usage_recorder *r, struct usage *node, uint32_t database)
{
    *r = (struct usage_recorder){.node = node,
                                 .stripe = atomic_fetch_add(&node->n_recorders, 1) % STRIPES,
                                 .database = database};
    usage_add(r, 0, 0, USAGE_SESSIONS, 1);
    usage_add(r, 0, 0, USAGE_BACKENDS, 1);
    usage_flush(r);
}

void usage_recorder_close(struct usage_recorder *r)
{
    usage_add(r, 0, 0, USAGE_BACKENDS, -1);
    usage_flush(r);
    r->database = 0;
}

void usage_add(struct usage_recorder *r, uint32_t table, uint32_t index, enum usage_counter counter,
               int64_t n)
{
    if (r == NULL || r->database == 0 || catalog_is_temp(table))
        return;
    for (struct usage_row *row = r->rows; row < r->rows + r->n_rows; row++) {
        if (row->key.table == table && row->key.index == index) {
            row->counts[counter] += n;
            return;
        }
    }
    if (r->n_rows == USAGE_RECORDER_ROWS)
        usage_flush(r);
    r->rows[r->n_rows] = (struct usage_row){.key = {r->database, table, index}};
    r->rows[r->n_rows++].counts[counter] = n;
}

/* Returns the counts of a key, which are added if it is new. */
static int64_t *counts_locked(struct usage_rows *rows, struct usage_key key)
{
    size_t lo = 0, hi = rows->n;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;
        int order = key_cmp(rows->items[mid].key, key);

        if (order == 0)
            return rows->items[mid].counts;
        if (order < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    (void)ARRAY_PUSH(rows);
    memmove(&rows->items[lo + 1], &rows->items[lo], (rows->n - 1 - lo) * sizeof *rows->items);
    rows->items[lo] = (struct usage_row){.key = key};
    return rows->items[lo].counts;
}

static void add_locked(struct usage_rows *rows, const struct usage_row *row)
{
    int64_t *counts = counts_locked(rows, row->key);
    const int64_t *added = row->counts;

    for (int c = 0; c < USAGE_COUNTERS; c++)
        counts[c] += added[c];
    if ((added[USAGE_INSERTED] | added[USAGE_UPDATED] | added[USAGE_DELETED]) == 0)
        return;
    counts = counts_locked(rows, (struct usage_key){.database = row->key.database});
    for (int c = USAGE_INSERTED; c <= USAGE_DELETED; c++)
        counts[c] += added[c];
}

void usage_flush(struct usage_recorder *r)
{
    struct stripe *s;

    if (r->n_rows == 0)
        return;
    s = &r->node->stripes[r->stripe];
    pthread_mutex_lock(&s->mu);
    for (size_t i = 0; i < r->n_rows; i++)
        add_locked(&s->rows, &r->rows[i]);
    pthread_mutex_unlock(&s->mu);
    r->n_rows = 0;
}
