#include "sql/services/activity/statement_stats.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/hash.h"
#include "sql/parse/fingerprint.h"

enum {
    SHARDS = 16,
    SHARD_CHAINS = 256,
    SHARD_ENTRIES = STATEMENT_ENTRIES_MAX / SHARDS,
    SHARD_NAMED = 8,  /* rows in removed_named */
    SHARD_OWNERS = 64 /* roles and databases in removed_others */
};

static const char OTHER_TEXT[] = "<other>";

/* Guarded by its shard's mu. */
struct statement_entry {
    struct statement_entry *next;
    struct statement_row row;      /* its text follows the entry */
    struct statement_counts taken; /* the row's counts when its gain was last taken */
    int64_t usage;   /* calls, halved now and then so that old statements can be evicted */
    unsigned n_pins; /* slots that point to it */
};

struct shard {
    pthread_mutex_t mu; /* guards what follows */
    struct statement_entry *chains[SHARD_CHAINS];
    size_t n_entries, n_evictions;
    struct statement_counts evicted;
    /* The gains of evicted and reset entries that have not been taken yet. */
    struct statement_rows removed_named; /* the most important ones, which own their texts */
    struct statement_rows removed_others;
};

struct statement_stats {
    const struct activity_peers *peers;
    pthread_mutex_t mu; /* guards the list */
    struct statement_recorder *recorders;
    struct shard shards[SHARDS];
};

struct statement_stats *statement_stats_new(const struct activity_peers *peers)
{
    struct statement_stats *all = xcalloc(1, sizeof *all);

    all->peers = peers;
    pthread_mutex_init(&all->mu, NULL);
    for (size_t i = 0; i < SHARDS; i++)
        pthread_mutex_init(&all->shards[i].mu, NULL);
    return all;
}

static void forget_removed_locked(struct shard *shard)
{
    for (size_t i = 0; i < shard->removed_named.n; i++)
        free((char *)(uintptr_t)shard->removed_named.items[i].text);
    shard->removed_named.n = shard->removed_others.n = 0;
}

void statement_stats_free(struct statement_stats *all)
{
    if (all == NULL)
        return;
    ASSERT(all->recorders == NULL);
    statement_stats_reset(all, (struct statement_key){0});
    for (size_t i = 0; i < SHARDS; i++) {
        forget_removed_locked(&all->shards[i]);
        ARRAY_FINI(&all->shards[i].removed_named);
        ARRAY_FINI(&all->shards[i].removed_others);
        pthread_mutex_destroy(&all->shards[i].mu);
    }
    pthread_mutex_destroy(&all->mu);
    free(all);
}

const struct activity_peers *statement_stats_peers(const struct statement_stats *all)
{
    return all->peers;
}

/* Sums */

static struct statement_row *find_row(struct statement_rows *rows, struct statement_key key)
{
    for (size_t i = 0; i < rows->n; i++)
        if (memcmp(&rows->items[i].key, &key, sizeof key) == 0)
            return &rows->items[i];
    return NULL;
}

void statement_rows_add_other(struct statement_rows *io, const struct statement_row *row,
                              size_t owners_max)
{
    struct statement_key owner = {.database = row->key.database, .role = row->key.role};
    struct statement_row *sum = find_row(io, owner);

    if (sum == NULL && io->n >= owners_max) {
        owner = (struct statement_key){0};
        sum = find_row(io, owner);
    }
    if (sum != NULL)
        statement_counts_merge(&sum->counts, &row->counts);
    else
        *ARRAY_PUSH(io) = (struct statement_row){owner, OTHER_TEXT, row->counts};
}

/* Failures come first, because a statement that fails at once takes no time. */
int statement_row_by_importance(const void *a, const void *b)
{
    const struct statement_counts *x = &((const struct statement_row *)a)->counts;
    const struct statement_counts *y = &((const struct statement_row *)b)->counts;

    if ((x->errors > 0) != (y->errors > 0))
        return x->errors > 0 ? -1 : 1;
    return (x->total_ns < y->total_ns) - (x->total_ns > y->total_ns);
}

/* The table */

static uint64_t hash_of(struct statement_key key)
{
    return (key.fingerprint + key.role + ((uint64_t)key.database << 16)) *
               UINT64_C(0x9e3779b97f4a7c15) >>
           32;
}

static struct shard *shard_of(struct statement_stats *all, struct statement_key key)
{
    return &all->shards[hash_of(key) % SHARDS];
}

/* Returns the link to the key's entry, or the end of its chain. */
static struct statement_entry **find_locked(struct shard *shard, struct statement_key key)
{
    struct statement_entry **at = &shard->chains[hash_of(key) / SHARDS % SHARD_CHAINS];

    while (*at != NULL && memcmp(&(*at)->row.key, &key, sizeof key) != 0)
        at = &(*at)->next;
    return at;
}

/* Returns false if the entry has counted nothing since its gain was last taken. */
static bool take_gain_locked(struct statement_entry *e, struct statement_row *out)
{
    if (e->row.counts.calls == e->taken.calls && e->row.counts.total_ns == e->taken.total_ns)
        return false;
    *out = e->row;
    statement_counts_subtract(&out->counts, &e->taken);
    e->taken = e->row.counts;
    return true;
}

static void keep_gain_locked(struct shard *shard, struct statement_row gain)
{
    struct statement_rows *named = &shard->removed_named;
    struct statement_row *least = named->items;

    if (named->n < SHARD_NAMED) {
        *ARRAY_PUSH(named) = (struct statement_row){gain.key, xstrdup(gain.text), gain.counts};
        return;
    }
    for (size_t i = 1; i < named->n; i++)
        if (statement_row_by_importance(&named->items[i], least) > 0)
            least = &named->items[i];
    if (statement_row_by_importance(&gain, least) >= 0) {
        statement_rows_add_other(&shard->removed_others, &gain, SHARD_OWNERS);
        return;
    }
    statement_rows_add_other(&shard->removed_others, least, SHARD_OWNERS);
    free((char *)(uintptr_t)least->text);
    *least = (struct statement_row){gain.key, xstrdup(gain.text), gain.counts};
}

/* Sets the entry's counts to zero, but keeps their gain for statement_stats_take_gains(). */
static void clear_locked(struct shard *shard, struct statement_entry *e)
{
    struct statement_row gain;

    if (take_gain_locked(e, &gain))
        keep_gain_locked(shard, gain);
    e->row.counts = e->taken = (struct statement_counts){0};
}

static void remove_locked(struct shard *shard, struct statement_entry **at)
{
    struct statement_entry *e = *at;

    ASSERT(e->n_pins == 0);
    *at = e->next;
    shard->n_entries--;
    free(e);
}

/* Returns false if all entries are pinned. */
static bool evict_locked(struct shard *shard)
{
    bool decays = ++shard->n_evictions % SHARD_ENTRIES == 0;
    struct statement_entry **least = NULL;

    for (size_t i = 0; i < SHARD_CHAINS; i++) {
        for (struct statement_entry **at = &shard->chains[i]; *at != NULL; at = &(*at)->next) {
            if (decays)
                (*at)->usage /= 2;
            if ((*at)->n_pins == 0 && (least == NULL || (*at)->usage < (*least)->usage))
                least = at;
        }
    }
    if (least == NULL)
        return false;
    statement_counts_merge(&shard->evicted, &(*least)->row.counts);
    clear_locked(shard, *least);
    remove_locked(shard, least);
    return true;
}

static struct statement_entry *entry_new(struct statement_key key, struct bytes text)
{
    struct buf normalized = {0};
    struct statement_entry *e;

    fingerprint_normalize(text, STATEMENT_TEXT_MAX, &normalized);
    buf_put_u8(&normalized, 0);
    e = xcalloc(1, sizeof *e + normalized.len);
    e->row.key = key;
    e->row.text = memcpy(e + 1, normalized.ptr, normalized.len);
    buf_fini(&normalized);
    return e;
}

/* Pins the key's entry. If there is none, inserts fresh_take, which may be NULL. */
static struct statement_entry *pin(struct shard *shard, struct statement_key key,
                                   struct statement_entry *fresh_take)
{
    struct statement_entry *e;

    pthread_mutex_lock(&shard->mu);
    e = *find_locked(shard, key);
    if (e == NULL && fresh_take != NULL) {
        while (shard->n_entries >= SHARD_ENTRIES && evict_locked(shard))
            ;
        e = *find_locked(shard, key) = fresh_take;
        fresh_take = NULL;
        shard->n_entries++;
    }
    if (e != NULL)
        e->n_pins++;
    pthread_mutex_unlock(&shard->mu);
    free(fresh_take);
    return e;
}

/* Recorders */

static void flush_locked(struct statement_recorder *r, struct statement_slot *slot, bool unpin)
{
    struct statement_entry *e = slot->entry;
    struct shard *shard;

    if (e == NULL)
        return;
    shard = shard_of(r->all, e->row.key);
    pthread_mutex_lock(&shard->mu);
    statement_counts_merge(&e->row.counts, &slot->counts);
    e->usage += slot->counts.calls;
    e->n_pins -= unpin;
    pthread_mutex_unlock(&shard->mu);
    slot->counts = (struct statement_counts){0};
}

void statement_recorder_init(struct statement_recorder *r, struct statement_stats *all)
{
    *r = (struct statement_recorder){.all = all};
    pthread_mutex_init(&r->mu, NULL);
    pthread_mutex_lock(&all->mu);
    r->next = all->recorders;
    if (r->next != NULL)
        r->next->prev = r;
    all->recorders = r;
    pthread_mutex_unlock(&all->mu);
}

void statement_recorder_fini(struct statement_recorder *r)
{
    pthread_mutex_lock(&r->all->mu); /* no reader is using the recorder under this lock */
    for (size_t i = 0; i < STATEMENT_RECORDER_SLOTS; i++)
        flush_locked(r, &r->slots[i], true);
    *(r->prev != NULL ? &r->prev->next : &r->all->recorders) = r->next;
    if (r->next != NULL)
        r->next->prev = r->prev;
    pthread_mutex_unlock(&r->all->mu);
    pthread_mutex_destroy(&r->mu);
}

/* Prefers an unused slot. Otherwise it picks one at random, because replacing the oldest would
 * miss every time in a loop over more statements than slots. */
static struct statement_slot *choose_slot(struct statement_recorder *r, struct statement_key key)
{
    for (struct statement_slot *s = r->slots; s < r->slots + STATEMENT_RECORDER_SLOTS; s++)
        if (s->entry == NULL)
            return s;
    return &r->slots[hash_add(key.fingerprint, r->n_replaced++) % STATEMENT_RECORDER_SLOTS];
}

struct statement_slot *statement_recorder_load(struct statement_recorder *r,
                                               struct statement_key key, struct bytes text)
{
    struct statement_slot *slot = choose_slot(r, key);
    struct shard *shard = shard_of(r->all, key);
    struct statement_entry *e = pin(shard, key, NULL);

    if (e == NULL)
        e = pin(shard, key, entry_new(key, text));
    pthread_mutex_lock(&r->mu);
    flush_locked(r, slot, true);
    slot->key = key;
    slot->entry = e;
    pthread_mutex_unlock(&r->mu);
    return slot;
}

const char *statement_slot_text(const struct statement_slot *slot)
{
    return slot->entry->row.text;
}

/* Readers */

static void flush_recorders(struct statement_stats *all)
{
    pthread_mutex_lock(&all->mu);
    for (struct statement_recorder *r = all->recorders; r != NULL; r = r->next) {
        pthread_mutex_lock(&r->mu);
        for (size_t i = 0; i < STATEMENT_RECORDER_SLOTS; i++)
            flush_locked(r, &r->slots[i], false);
        pthread_mutex_unlock(&r->mu);
    }
    pthread_mutex_unlock(&all->mu);
}

void statement_stats_each(struct statement_stats *all,
                          void (*fn)(void *arg, const struct statement_row *row), void *arg)
{
    struct statement_row other = {.text = OTHER_TEXT};

    flush_recorders(all);
    for (struct shard *shard = all->shards; shard < all->shards + SHARDS; shard++) {
        pthread_mutex_lock(&shard->mu);
        for (size_t i = 0; i < SHARD_CHAINS; i++)
            for (const struct statement_entry *e = shard->chains[i]; e != NULL; e = e->next)
                if (e->row.counts.calls > 0)
                    fn(arg, &e->row);
        statement_counts_merge(&other.counts, &shard->evicted);
        pthread_mutex_unlock(&shard->mu);
    }
    if (other.counts.calls > 0)
        fn(arg, &other);
}

void statement_stats_take_gains(struct statement_stats *all,
                                void (*fn)(void *arg, const struct statement_row *row), void *arg)
{
    struct statement_row gain;

    flush_recorders(all);
    for (struct shard *shard = all->shards; shard < all->shards + SHARDS; shard++) {
        pthread_mutex_lock(&shard->mu);
        for (size_t i = 0; i < SHARD_CHAINS; i++)
            for (struct statement_entry *e = shard->chains[i]; e != NULL; e = e->next)
                if (take_gain_locked(e, &gain))
                    fn(arg, &gain);
        for (size_t i = 0; i < shard->removed_named.n; i++)
            fn(arg, &shard->removed_named.items[i]);
        for (size_t i = 0; i < shard->removed_others.n; i++)
            fn(arg, &shard->removed_others.items[i]);
        forget_removed_locked(shard);
        pthread_mutex_unlock(&shard->mu);
    }
}

static bool matches(struct statement_key key, struct statement_key which)
{
    return (which.fingerprint == 0 || which.fingerprint == key.fingerprint) &&
           (which.database == 0 || which.database == key.database) &&
           (which.role == 0 || which.role == key.role);
}

static void reset_chain_locked(struct shard *shard, struct statement_entry **at,
                               struct statement_key which)
{
    while (*at != NULL) {
        struct statement_entry *e = *at;
        bool is_reset = matches(e->row.key, which);

        if (is_reset)
            clear_locked(shard, e);
        if (is_reset && e->n_pins == 0)
            remove_locked(shard, at);
        else
            at = &e->next;
    }
}

void statement_stats_reset(struct statement_stats *all, struct statement_key which)
{
    flush_recorders(all);
    for (struct shard *shard = all->shards; shard < all->shards + SHARDS; shard++) {
        pthread_mutex_lock(&shard->mu);
        for (size_t i = 0; i < SHARD_CHAINS; i++)
            reset_chain_locked(shard, &shard->chains[i], which);
        if (matches((struct statement_key){0}, which))
            shard->evicted = (struct statement_counts){0};
        pthread_mutex_unlock(&shard->mu);
    }
}
