#include "storage/tablet/changed_keys.h"

#include <stdlib.h>

#include "base/check.h"
#include "storage/tablet/tablet_int.h"

enum { CHUNK_BYTES = 4000 };

struct entry_header {
    tstamp ts;
    uint32_t key_len;
} __attribute__((packed));

/* Entries in the order in which they were applied: each a header and a key. */
struct key_chunk {
    struct key_chunk *next;
    tstamp newest_ts;
    size_t len, cap, n_entries;
    uint8_t data[];
};

struct changed_keys *tablet_changed_keys(struct tablet *t)
{
    return &t->changed_keys;
}

void changed_keys_init(struct changed_keys *c)
{
    *c = (struct changed_keys){0};
    pthread_mutex_init(&c->mu, NULL);
}

void changed_keys_fini(struct changed_keys *c)
{
    changed_keys_track(c, NULL);
    pthread_mutex_destroy(&c->mu);
}

void changed_keys_invalidate(struct changed_keys *c, tstamp ts)
{
    int64_t since = atomic_load_explicit(&c->since, memory_order_relaxed);

    while (since < ts && !atomic_compare_exchange_weak(&c->since, &since, ts))
        continue;
}

static void drop_oldest_locked(struct changed_keys *c)
{
    struct key_chunk *chunk = c->oldest;

    changed_keys_invalidate(c, chunk->newest_ts);
    atomic_fetch_sub(&atomic_load(&c->budget)->used_bytes, sizeof *chunk + chunk->cap);
    c->oldest = chunk->next;
    if (c->oldest == NULL)
        c->newest = NULL;
    free(chunk);
}

void changed_keys_track(struct changed_keys *c, struct changed_keys_budget *budget)
{
    pthread_mutex_lock(&c->mu);
    while (atomic_load(&c->budget) != budget && c->oldest != NULL)
        drop_oldest_locked(c);
    atomic_store(&c->budget, budget);
    pthread_mutex_unlock(&c->mu);
}

void changed_keys_trim(struct changed_keys *c, tstamp ts)
{
    pthread_mutex_lock(&c->mu);
    while (c->oldest != NULL && c->oldest->newest_ts <= ts)
        drop_oldest_locked(c);
    pthread_mutex_unlock(&c->mu);
}

/* Returns a chunk with room for `size` more bytes, or NULL if other tablets hold the budget. */
static struct key_chunk *chunk_with_room_locked(struct changed_keys *c, size_t size)
{
    struct changed_keys_budget *budget = atomic_load(&c->budget);
    size_t cap = size > CHUNK_BYTES ? size : CHUNK_BYTES;
    struct key_chunk *chunk = c->newest;

    if (chunk != NULL && chunk->cap - chunk->len >= size)
        return chunk;
    if (budget == NULL)
        return NULL;
    while (atomic_load(&budget->used_bytes) + sizeof *chunk + cap > budget->max_bytes) {
        if (c->oldest == NULL)
            return NULL;
        drop_oldest_locked(c);
    }
    atomic_fetch_add(&budget->used_bytes, sizeof *chunk + cap);
    chunk = xmalloc(sizeof *chunk + cap);
    *chunk = (struct key_chunk){.cap = cap};
    *(c->newest != NULL ? &c->newest->next : &c->oldest) = chunk;
    c->newest = chunk;
    return chunk;
}

static bool append_locked(struct changed_keys *c, struct bytes key, tstamp ts)
{
    const struct entry_header header = {ts, (uint32_t)key.len};
    struct key_chunk *chunk = chunk_with_room_locked(c, sizeof header + key.len);

    if (chunk == NULL)
        return false;
    memcpy(chunk->data + chunk->len, &header, sizeof header);
    memcpy(chunk->data + chunk->len + sizeof header, key.ptr, key.len);
    chunk->len += sizeof header + key.len;
    chunk->n_entries++;
    if (ts > chunk->newest_ts) /* decided transactions arrive out of timestamp order */
        chunk->newest_ts = ts;
    return true;
}

void changed_keys_note(struct changed_keys *c, const struct record_write *writes, size_t n,
                       tstamp ts)
{
    size_t n_listed = 0;

    if (n > 0 && ts > atomic_load_explicit(&c->last_write, memory_order_relaxed))
        atomic_store_explicit(&c->last_write, ts, memory_order_release);
    if (atomic_load_explicit(&c->budget, memory_order_relaxed) != NULL) {
        pthread_mutex_lock(&c->mu);
        while (n_listed < n && append_locked(c, writes[n_listed].key, ts))
            n_listed++;
        pthread_mutex_unlock(&c->mu);
    }
    if (n_listed < n)
        changed_keys_invalidate(c, ts);
}

tstamp changed_keys_newest(struct changed_keys *c)
{
    tstamp since = atomic_load(&c->since), newest = atomic_load(&c->last_write);

    return since > newest ? since : newest;
}

/* Copies the chunks that have entries above `from`, so that the worker is not kept waiting while
 * they are decoded. Returns the number of their entries. */
static size_t copy_entries_locked(const struct changed_keys *c, tstamp from, struct arena *mem,
                                  struct bytes *out)
{
    size_t len = 0, n_entries = 0;
    uint8_t *copy;

    for (const struct key_chunk *chunk = c->oldest; chunk != NULL; chunk = chunk->next)
        len += chunk->newest_ts > from ? chunk->len : 0;
    copy = arena_alloc(mem, len + 1);
    *out = bytes_of(copy, len);
    for (const struct key_chunk *chunk = c->oldest; chunk != NULL; chunk = chunk->next) {
        if (chunk->newest_ts <= from)
            continue;
        memcpy(copy, chunk->data, chunk->len);
        copy += chunk->len;
        n_entries += chunk->n_entries;
    }
    return n_entries;
}

static int by_key(const void *a, const void *b)
{
    return bytes_cmp(*(const struct bytes *)a, *(const struct bytes *)b);
}

static size_t sort_distinct(struct bytes *keys, size_t n)
{
    size_t n_distinct = 0;

    qsort(keys, n, sizeof *keys, by_key);
    for (size_t i = 0; i < n; i++) {
        if (n_distinct == 0 || !bytes_eq(keys[n_distinct - 1], keys[i]))
            keys[n_distinct++] = keys[i];
    }
    return n_distinct;
}

bool changed_keys_between(struct changed_keys *c, tstamp from, tstamp to, struct arena *mem,
                          const struct bytes **out, size_t *out_n)
{
    struct entry_header header;
    struct bytes entries = {0}, *keys;
    size_t n = 0;
    bool complete;

    pthread_mutex_lock(&c->mu);
    complete = atomic_load(&c->since) <= from;
    if (complete)
        n = copy_entries_locked(c, from, mem, &entries);
    pthread_mutex_unlock(&c->mu);
    if (!complete)
        return false;
    keys = arena_alloc(mem, (n + 1) * sizeof *keys);
    n = 0;
    for (size_t at = 0; at < entries.len; at += sizeof header + header.key_len) {
        memcpy(&header, entries.ptr + at, sizeof header);
        if (header.ts > from && header.ts <= to)
            keys[n++] = bytes_of(entries.ptr + at + sizeof header, header.key_len);
    }
    *out = keys;
    *out_n = sort_distinct(keys, n);
    return true;
}
