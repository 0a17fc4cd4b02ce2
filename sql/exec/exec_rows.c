/* Rows that are kept: copies, order, hashing. */
#include "base/arena_array.h"
#include "base/check.h"
#include "sql/exec/exec_int.h"
#include "sql/limits_work.h"

void store_add(struct row_store *s, struct arena *mem, struct datum *row)
{
    ARENA_RESERVE(mem, s->rows, s->n, s->cap, 32);
    s->rows[s->n++] = row;
}

size_t store_growth(const struct row_store *s)
{
    return s->n < s->cap ? 0 : 2 * s->cap * sizeof *s->rows;
}

struct sorting {
    struct run *run;
    row_order *cmp;
    const void *arg;
    struct datum **tmp;
};

static inline enum status check_after_large_values(const struct sorting *s, struct err *err)
{
    return limit_look_is_due() ? limit_count(s->run->o.env, 0, err) : ST_OK;
}

static enum status merge_sort(struct sorting *s, struct datum **rows, size_t n, struct err *err)
{
    size_t half = n / 2, a = 0, b = half;
    enum status st = ST_OK;

    if (n < 2)
        return ST_OK;
    TRY(merge_sort(s, rows, half, err));
    TRY(merge_sort(s, rows + half, n - half, err));
    TRY(check_after_large_values(s, err));
    if (s->cmp(s->arg, rows[half - 1], rows[half]) <= 0)
        return ST_OK;
    memcpy(s->tmp, rows, n * sizeof *rows);
    for (size_t i = 0; i < n; i++) {
        if (b == n || (a < half && s->cmp(s->arg, s->tmp[a], s->tmp[b]) <= 0))
            rows[i] = s->tmp[a++];
        else
            rows[i] = s->tmp[b++];
        if (i % 64 == 63)
            TRY(run_check(s->run, err));
        TRY(check_after_large_values(s, err));
    }
out:
    return st;
}

enum status rows_sort(struct run *r, struct row_store *s, row_order *cmp, const void *arg,
                      struct arena *mem, struct err *err)
{
    struct sorting sorting = {r, cmp, arg, arena_alloc(mem, (s->n + 1) * sizeof *sorting.tmp)};

    return merge_sort(&sorting, s->rows, s->n, err);
}

struct datum *copy_row(const struct datum *row, size_t n, struct arena *mem)
{
    struct datum *copy = arena_alloc(mem, (n + 1) * sizeof *copy);

    for (size_t i = 0; i < n; i++)
        copy[i] = row[i].null ? row[i] : datum_copy(&row[i], mem);
    return copy;
}

struct datum *copy_slots(const struct datum *slots, const unsigned *which, size_t n,
                         struct arena *mem)
{
    struct datum *copy = arena_alloc(mem, (n + 1) * sizeof *copy);

    for (size_t i = 0; i < n; i++) {
        const struct datum *d = &slots[which[i]];

        copy[i] = d->null ? *d : datum_copy(d, mem);
    }
    return copy;
}

bool rows_equal(const struct datum *a, const struct datum *b, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (a[i].null != b[i].null || (!a[i].null && datum_cmp(&a[i], &b[i]) != 0))
            return false;
    }
    return true;
}

uint64_t row_hash(const struct datum *row, size_t n)
{
    uint64_t h = UINT64_C(0x9e3779b97f4a7c15);

    for (size_t i = 0; i < n; i++) {
        uint64_t v = row[i].null ? 1 : datum_hash(&row[i]);

        h = (h ^ v) * UINT64_C(0xff51afd7ed558ccd);
        h ^= h >> 32;
    }
    return h;
}

int datum_order(const struct datum *a, const struct datum *b, bool desc, bool nulls_first)
{
    int c;

    if (a->null || b->null) {
        if (a->null && b->null)
            return 0;
        return a->null == nulls_first ? -1 : 1;
    }
    c = datum_cmp(a, b);
    return desc ? -c : c;
}

/* Hash table: entries in order of arrival, chains through indexes. */
struct hash_table {
    struct arena *mem;
    size_t key_width;
    struct hash_entry *entries;
    uint32_t *next; /* of the same bucket; 0 ends, otherwise index + 1 */
    size_t n, cap;
    uint32_t *buckets;
    uint32_t *tails; /* last entry of each bucket: chains keep the order of arrival */
    size_t n_buckets;
};

struct hash_table *hash_new(struct arena *mem, size_t key_width)
{
    struct hash_table *t = arena_zalloc(mem, sizeof *t);

    t->mem = mem;
    t->key_width = key_width;
    t->n_buckets = 64;
    t->buckets = arena_zalloc(mem, t->n_buckets * sizeof *t->buckets);
    t->tails = arena_zalloc(mem, t->n_buckets * sizeof *t->tails);
    return t;
}

void hash_grow_in(struct hash_table *t, struct arena *mem)
{
    t->mem = mem;
}

size_t hash_count(const struct hash_table *t)
{
    return t->n;
}

struct hash_entry *hash_at(struct hash_table *t, size_t i)
{
    return &t->entries[i];
}

size_t hash_growth(const struct hash_table *t)
{
    size_t cap = t->cap == 0 ? 64 : t->cap * 2;

    return t->n < t->cap ? 0
                         : cap * (sizeof *t->entries + sizeof *t->next + sizeof *t->buckets +
                                  sizeof *t->tails);
}

static void link_entry(struct hash_table *t, size_t i)
{
    size_t b = t->entries[i].hash & (t->n_buckets - 1);

    t->next[i] = 0;
    if (t->buckets[b] == 0)
        t->buckets[b] = (uint32_t)i + 1;
    else
        t->next[t->tails[b] - 1] = (uint32_t)i + 1;
    t->tails[b] = (uint32_t)i + 1;
}

static void grow(struct hash_table *t)
{
    size_t cap = t->cap == 0 ? 64 : t->cap * 2;
    struct hash_entry *entries = arena_alloc(t->mem, cap * sizeof *entries);
    uint32_t *next = arena_zalloc(t->mem, cap * sizeof *next);

    if (t->n > 0)
        memcpy(entries, t->entries, t->n * sizeof *entries);
    t->entries = entries;
    t->next = next;
    t->cap = cap;
    if (cap > t->n_buckets) {
        t->n_buckets = cap;
        t->buckets = arena_alloc(t->mem, cap * sizeof *t->buckets);
        t->tails = arena_alloc(t->mem, cap * sizeof *t->tails);
    }
    memset(t->buckets, 0, t->n_buckets * sizeof *t->buckets);
    memset(t->tails, 0, t->n_buckets * sizeof *t->tails);
    for (size_t i = 0; i < t->n; i++)
        link_entry(t, i);
}

struct hash_entry *hash_find(struct hash_table *t, const struct datum *key, uint64_t hash,
                             size_t *io_pos)
{
    size_t i = *io_pos == 0 ? t->buckets[hash & (t->n_buckets - 1)] : t->next[*io_pos - 1];

    for (; i != 0; i = t->next[i - 1]) {
        struct hash_entry *e = &t->entries[i - 1];

        if (e->hash == hash && rows_equal(e->key, key, t->key_width)) {
            *io_pos = i;
            return e;
        }
    }
    return NULL;
}

struct hash_entry *hash_add(struct hash_table *t, struct datum *key, uint64_t hash)
{
    ASSERT(t->n < UINT32_MAX - 1);
    if (t->n == t->cap)
        grow(t);
    t->entries[t->n] = (struct hash_entry){.key = key, .hash = hash};
    link_entry(t, t->n);
    return &t->entries[t->n++];
}

void keep_datums(struct datum *to, const struct datum *from, size_t n, struct arena *mem)
{
    for (size_t i = 0; i < n; i++)
        to[i] = from[i].null ? from[i] : datum_copy(&from[i], mem);
}
