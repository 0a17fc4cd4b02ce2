#include "txn/core/wants.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/core/keytree.h"

enum {
    PRESENT = 0x8000,
    /* Hot: wanted by two of the last four attempts, or by a quarter of all that are remembered. */
    LAST_FOUR = 0x7800,
    HOT_OF_LAST_FOUR = 2,
    HOT_OF_ALL = 4
};

static void drop(struct wants *w, size_t i)
{
    free(w->at[i].key);
    w->at[i] = w->at[--w->n];
}

void wants_clear(struct wants *w)
{
    while (w->n > 0)
        drop(w, w->n - 1);
    w->n_present = 0;
}

void wants_begin(struct wants *w)
{
    if (w->n_present == 0)
        return;
    w->n_present = 0;
    for (size_t i = w->n; i-- > 0;) {
        w->at[i].attempts >>= 1;
        if (w->at[i].attempts == 0)
            drop(w, i);
    }
}

/* w->n: it is not there. */
static size_t find(const struct wants *w, uint64_t hash)
{
    size_t i = 0;

    while (i < w->n && w->at[i].hash != hash)
        i++;
    return i;
}

static void drop_coldest(struct wants *w)
{
    size_t coldest = 0;

    for (size_t i = 1; i < w->n; i++)
        if (w->at[i].attempts < w->at[coldest].attempts)
            coldest = i;
    ASSERT(w->at[coldest].attempts < PRESENT);
    drop(w, coldest);
}

void wants_add(struct wants *w, struct bytes key)
{
    uint64_t hash;
    size_t i;

    if (w->n_present == WANTS_MAX)
        return;
    hash = key_hash(key);
    i = find(w, hash);
    if (i == w->n) {
        if (w->n == WANTS_MAX)
            drop_coldest(w);
        i = w->n++;
        w->at[i] = (struct want){.hash = hash};
    } else if (w->at[i].attempts >= PRESENT) {
        return;
    } else if (w->at[i].key == NULL) {
        w->at[i].key = memcpy(xmalloc(key.len), key.ptr, key.len);
        w->at[i].len = (uint32_t)key.len;
    }
    w->at[i].attempts |= PRESENT;
    w->n_present++;
}

bool wants_has(const struct wants *w, struct bytes key)
{
    return w->n > 0 && find(w, key_hash(key)) < w->n;
}

static bool is_hot(const struct want *want)
{
    return __builtin_popcount(want->attempts & LAST_FOUR) >= HOT_OF_LAST_FOUR ||
           __builtin_popcount(want->attempts) >= HOT_OF_ALL;
}

static int by_key(const void *a, const void *b)
{
    return bytes_cmp(*(const struct bytes *)a, *(const struct bytes *)b);
}

size_t wants_hot(const struct wants *w, struct bytes out[WANTS_MAX])
{
    size_t n = 0;

    for (size_t i = 0; i < w->n; i++)
        if (is_hot(&w->at[i]))
            out[n++] = bytes_of(w->at[i].key, w->at[i].len);
    qsort(out, n, sizeof *out, by_key);
    return n;
}
