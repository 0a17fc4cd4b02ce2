#include "cache_table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mutant.h"
#include "cache_holders.h"

#define BACKOFF_MIN_NS  ((int64_t)1000000000)
#define BACKOFF_MAX_NS  (30 * BACKOFF_MIN_NS)
#define DURATION_MAX_NS (60 * BACKOFF_MIN_NS) /* no leader grants more */

enum {
    BUCKETS_MIN = 64,
    DRIFT_PARTS = 1000, /* the clocks' rates may differ by one of so many */
    COUNTS_BYTES = 48   /* of a CACHE_COUNTS record */
};

struct entry_lease {
    struct cache_holder *holder;
    int64_t until; /* by the grant alone */
};

struct entry {
    struct entry *next_by_key, *next_by_id;
    uint64_t hash;
    void *result; /* NULL: the catalog's entry, or one that only remembers a backoff */
    uint64_t catalog;
    uint32_t key_len, n_leases, n_slots;
    bool was_hit, recently_hit;
    uint64_t id; /* of its leases; 0: it has none */
    struct entry *older, *newer;
    int64_t backoff_ns, backoff_until;
    size_t bytes;
    struct entry_lease leases[]; /* n_slots, and then the key */
};

struct bucket {
    struct entry *by_key, *by_id;
};

struct cache_table {
    struct cache_table_options o;
    struct bucket *buckets;
    size_t n_buckets; /* a power of two */
    size_t n_listed;
    struct entry *oldest, *newest; /* in the order of eviction */
    struct entry *catalog;         /* in no list; NULL: there is none */
    struct cache_holders holders;
    struct cache_fill *fills;
    struct cache_counts counts;
    int64_t reported_hits, reported_misses;
};

struct cache_table *cache_table_new(const struct cache_table_options *options)
{
    struct cache_table *t = calloc(1, sizeof *t);
    struct bucket *buckets = calloc(BUCKETS_MIN, sizeof *buckets);

    if (t == NULL || buckets == NULL) {
        free(t);
        free(buckets);
        return NULL;
    }
    t->o = *options;
    t->buckets = buckets;
    t->n_buckets = BUCKETS_MIN;
    return t;
}

const struct cache_counts *cache_table_counts(const struct cache_table *t)
{
    return &t->counts;
}

/* Entries. */

static uint64_t mix(uint64_t x)
{
    x *= 0x9e3779b97f4a7c15U;
    return x ^ (x >> 32);
}

/* The table's address is the seed, so that keys cannot be chosen to collide. */
static uint64_t hash_of(const struct cache_table *t, struct cache_key key)
{
    const unsigned char *at = key.ptr;
    uint64_t hash = mix((uintptr_t)t) ^ key.len, word;
    size_t left = key.len;

    for (; left >= sizeof word; left -= sizeof word, at += sizeof word) {
        memcpy(&word, at, sizeof word);
        hash = mix(mix(hash ^ word));
    }
    for (word = 0; left > 0; left--)
        word = word << 8 | *at++;
    return mix(mix(hash ^ word));
}

static struct bucket *bucket_of(const struct cache_table *t, uint64_t hash)
{
    return &t->buckets[hash & (t->n_buckets - 1)];
}

static struct entry *find(const struct cache_table *t, struct cache_key key, uint64_t hash)
{
    struct entry *e = bucket_of(t, hash)->by_key;

    while (e != NULL && (e->hash != hash || e->key_len != key.len ||
                         memcmp(&e->leases[e->n_slots], key.ptr, key.len) != 0))
        e = e->next_by_key;
    return e;
}

static struct entry **place_of_id(const struct cache_table *t, uint64_t id)
{
    struct entry **at = &bucket_of(t, mix(id))->by_id;

    while (*at != NULL && (*at)->id != id)
        at = &(*at)->next_by_id;
    return at;
}

static void link_buckets(struct cache_table *t, struct entry *e)
{
    e->next_by_key = bucket_of(t, e->hash)->by_key;
    bucket_of(t, e->hash)->by_key = e;
    if (e->id == 0)
        return;
    e->next_by_id = bucket_of(t, mix(e->id))->by_id;
    bucket_of(t, mix(e->id))->by_id = e;
}

static void grow(struct cache_table *t)
{
    struct bucket *buckets = calloc(2 * t->n_buckets, sizeof *buckets);

    if (buckets == NULL)
        return;
    free(t->buckets);
    t->buckets = buckets;
    t->n_buckets *= 2;
    for (struct entry *e = t->oldest; e != NULL; e = e->newer)
        link_buckets(t, e);
}

static void link_newest(struct cache_table *t, struct entry *e)
{
    e->older = t->newest;
    e->newer = NULL;
    *(t->newest != NULL ? &t->newest->newer : &t->oldest) = e;
    t->newest = e;
}

static void unlink_age(struct cache_table *t, const struct entry *e)
{
    *(e->older != NULL ? &e->older->newer : &t->oldest) = e->newer;
    *(e->newer != NULL ? &e->newer->older : &t->newest) = e->older;
}

static void return_leases(struct cache_table *t, struct entry *e, bool urgent)
{
    for (uint32_t i = 0; i < e->n_leases; i++) {
        holders_drop(&t->holders, e->leases[i].holder, e->id, urgent);
        holder_release(e->leases[i].holder);
    }
    e->n_leases = 0;
    e->id = 0;
}

static size_t own_bytes(const struct entry *e)
{
    return sizeof *e + e->n_slots * sizeof e->leases[0] + e->key_len + 2 * sizeof(struct bucket);
}

/* Takes the result and the leases from a listed entry. */
static void empty_entry(struct cache_table *t, struct entry *e, bool urgent)
{
    if (e->result == NULL)
        return;
    *place_of_id(t, e->id) = e->next_by_id;
    return_leases(t, e, urgent);
    t->o.release(e->result);
    e->result = NULL;
    t->counts.entries--;
    t->counts.bytes -= (int64_t)(e->bytes - own_bytes(e));
    e->bytes = own_bytes(e);
}

static void remove_entry(struct cache_table *t, struct entry *e, bool urgent)
{
    struct entry **at = &bucket_of(t, e->hash)->by_key;

    empty_entry(t, e, urgent);
    while (*at != e)
        at = &(*at)->next_by_key;
    *at = e->next_by_key;
    unlink_age(t, e);
    t->n_listed--;
    t->counts.bytes -= (int64_t)e->bytes;
    free(e);
}

static void remove_all(struct cache_table *t, bool urgent)
{
    for (struct entry *e = t->oldest, *newer; e != NULL; e = newer) {
        newer = e->newer;
        remove_entry(t, e, urgent);
    }
}

static void discard(struct cache_table *t, struct entry *unlisted, bool urgent)
{
    if (unlisted != NULL)
        return_leases(t, unlisted, urgent);
    free(unlisted);
}

/* The second-chance algorithm, which costs a hit one store. */
static void evict(struct cache_table *t, size_t bytes_max)
{
    while ((size_t)t->counts.bytes > bytes_max) {
        struct entry *e = t->oldest;

        if (e->recently_hit) {
            e->recently_hit = false;
            unlink_age(t, e);
            link_newest(t, e);
        } else {
            t->counts.evictions += e->result != NULL;
            remove_entry(t, e, false);
        }
    }
}

void cache_table_limit(struct cache_table *t, size_t bytes_max)
{
    t->o.bytes_max = bytes_max;
    evict(t, bytes_max);
}

void cache_table_free(struct cache_table *t)
{
    if (t == NULL)
        return;
    remove_all(t, false);
    discard(t, t->catalog, false);
    holders_fini(&t->holders);
    free(t->buckets);
    free(t);
}

/* Hits. */

static bool is_leased(const struct entry *e, int64_t now)
{
    for (uint32_t i = 0; i < e->n_leases; i++) {
        const struct entry_lease *l = &e->leases[i];

        if (l->holder->ended || (now >= l->until && now >= l->holder->until))
            return false;
    }
    return true;
}

static void note_use(const struct entry *e, int64_t now)
{
    for (uint32_t i = 0; i < e->n_leases; i++)
        e->leases[i].holder->used = now;
}

bool cache_table_has_catalog(const struct cache_table *t, int64_t now)
{
    return t->catalog != NULL && is_leased(t->catalog, now);
}

/* RL1 */
void *cache_table_get(struct cache_table *t, struct cache_key key, int64_t now,
                      bool *out_wants_lease)
{
    struct entry *e = find(t, key, hash_of(t, key));

    if (e == NULL || e->result == NULL || !is_leased(e, now) || !cache_table_has_catalog(t, now) ||
        (e->catalog != t->catalog->catalog && !MUTATED(cache_any_catalog_version))) {
        *out_wants_lease = t->o.bytes_max > 0 && (e == NULL || now >= e->backoff_until);
        t->counts.misses++;
        return NULL;
    }
    e->was_hit = e->recently_hit = true;
    note_use(e, now);
    note_use(t->catalog, now);
    t->counts.hits++;
    return e->result;
}

/* Fills. */

void cache_table_begin(struct cache_table *t, struct cache_fill *fill, int64_t now)
{
    fill->began = now;
    fill->revoked_id = 0;
    fill->next = t->fills;
    t->fills = fill;
}

static int64_t less_drift(uint64_t duration)
{
    return duration > DURATION_MAX_NS ? 0 : (int64_t)(duration - duration / DRIFT_PARTS);
}

static size_t count_grants(struct cache_reader message)
{
    struct cache_reader record;
    size_t n = 0;

    for (char kind; (kind = cache_read_record(&message, &record)) != '\0';)
        n += kind == CACHE_GRANT;
    return n;
}

/* RL3: the duration counts from before the request. */
static bool take_grant(struct cache_table *t, struct entry *e, struct cache_reader *record,
                       int64_t began)
{
    uint64_t name[HOLDER_NAME], duration;
    struct cache_holder *h;

    if (!cache_read_numbers(record, name, HOLDER_NAME) || !cache_read_number(record, &duration))
        return false;
    h = holders_get(&t->holders, name);
    if (h == NULL)
        return false;
    h->n_leases++;
    holders_note_lease(&t->holders, h, began, less_drift(duration));
    e->leases[e->n_leases++] = (struct entry_lease){h, began + less_drift(duration)};
    return true;
}

/* Ends the fill. Returns an unlisted entry, or NULL unless the grants are complete and valid. */
static struct entry *take_grants(struct cache_table *t, struct cache_fill *fill, const char *grants,
                                 struct cache_key key, int64_t now)
{
    int64_t began = MUTATED(cache_counted_from_receipt) ? now : fill->began;
    struct cache_reader message = {grants, grants + strlen(grants)}, record;
    size_t n = count_grants(message);
    struct cache_fill **at = &t->fills;
    bool granted = true, complete = false;
    uint64_t head[2];
    struct entry *e;

    while (*at != fill)
        at = &(*at)->next;
    *at = fill->next;
    if (cache_read_record(&message, &record) != CACHE_FILL ||
        !cache_read_numbers(&record, head, 2) || head[0] < fill->first_id ||
        head[0] >= fill->end_id || key.len > UINT32_MAX)
        return NULL;
    fill->first_id = head[0] + 1;
    e = malloc(sizeof *e + n * sizeof e->leases[0] + key.len);
    if (e == NULL)
        return NULL;
    *e = (struct entry){
        .id = head[0], .catalog = head[1], .n_slots = (uint32_t)n, .key_len = (uint32_t)key.len};
    memcpy(&e->leases[n], key.ptr, key.len);
    for (char kind; (kind = cache_read_record(&message, &record)) != '\0';) {
        granted = granted && (kind != CACHE_GRANT || take_grant(t, e, &record, began));
        complete |= kind == CACHE_KEEP;
    }
    note_use(e, now);
    if (granted && complete && (fill->revoked_id < e->id || MUTATED(cache_grant_after_revocation)))
        return e;
    discard(t, e, false);
    return NULL;
}

bool cache_table_finish(struct cache_table *t, struct cache_fill *fill,
                        const struct cache_answer *answer, int64_t now)
{
    const char *grants = answer->grants != NULL ? answer->grants : "";
    struct entry *e = take_grants(t, fill, grants, answer->key, now), *old;

    if (e == NULL || answer->result == NULL ||
        own_bytes(e) + answer->result_bytes > t->o.bytes_max) {
        discard(t, e, false);
        return false;
    }
    e->result = answer->result;
    e->bytes = own_bytes(e) + answer->result_bytes;
    e->hash = hash_of(t, answer->key);
    old = find(t, answer->key, e->hash);
    if (old != NULL) {
        e->backoff_ns = old->was_hit ? 0 : old->backoff_ns;
        remove_entry(t, old, false);
    }
    evict(t, t->o.bytes_max - e->bytes);
    if (++t->n_listed > t->n_buckets)
        grow(t);
    link_buckets(t, e);
    link_newest(t, e);
    t->counts.entries++;
    t->counts.bytes += (int64_t)e->bytes;
    if (t->catalog != NULL)
        note_use(t->catalog, now);
    return true;
}

void cache_table_finish_catalog(struct cache_table *t, struct cache_fill *fill, const char *grants,
                                int64_t now)
{
    struct entry *e =
        take_grants(t, fill, grants != NULL ? grants : "", (struct cache_key){"", 0}, now);

    if (e == NULL || e->n_leases == 0 || cache_table_has_catalog(t, now)) {
        discard(t, e, false);
        return;
    }
    discard(t, t->catalog, false);
    t->catalog = e;
}

/* Messages from leaders. */

/* RL9 */
static void back_off(struct entry *e, int64_t now)
{
    e->backoff_ns = e->backoff_ns == 0 ? BACKOFF_MIN_NS : 2 * e->backoff_ns;
    if (e->backoff_ns > BACKOFF_MAX_NS)
        e->backoff_ns = BACKOFF_MAX_NS;
    e->backoff_until = now + e->backoff_ns;
}

static void revoke_id(struct cache_table *t, uint64_t id, int64_t now)
{
    struct entry *e = *place_of_id(t, id);

    /* RL6: the revocation may have overtaken the grant. */
    for (struct cache_fill *f = t->fills; f != NULL; f = f->next)
        if (id >= f->first_id && id < f->end_id && id > f->revoked_id)
            f->revoked_id = id;
    if (t->catalog != NULL && t->catalog->id == id) {
        /* The schema change may write rows too, and must not wait for their leases then. */
        remove_all(t, true);
        discard(t, t->catalog, false);
        t->catalog = NULL;
    } else if (e != NULL) {
        t->counts.revocations++;
        if (e->was_hit) {
            remove_entry(t, e, false);
        } else {
            empty_entry(t, e, false);
            back_off(e, now);
        }
    }
}

static void end_holder(struct cache_table *t, struct cache_holder *h)
{
    for (struct cache_fill *f = t->fills; f != NULL; f = f->next)
        f->revoked_id = UINT64_MAX; /* any of them may get a grant of this holder */
    holders_end(&t->holders, h, CACHE_END_SEEN);
}

/* RL5: a renewal counts only together with all the revocations that it lists. */
static void take_record(struct cache_table *t, char kind, struct cache_reader *record, int64_t now)
{
    uint64_t name[HOLDER_NAME], renewal[2], id; /* renewal: token and duration */
    struct cache_holder *h;

    if (!cache_read_numbers(record, name, HOLDER_NAME) ||
        (kind == CACHE_EXTENDED && !cache_read_numbers(record, renewal, 2)))
        return;
    h = holders_get(&t->holders, name);
    if (h == NULL)
        return; /* nothing is acknowledged, so the leader waits for the leases to expire */
    if (kind == CACHE_ENDED)
        end_holder(t, h);
    while (cache_read_number(record, &id)) {
        revoke_id(t, id, now);
        if (h->n_dropped > 0 && h->dropped[h->n_dropped - 1] == id)
            h->n_dropped--; /* its entry has just queued it */
        holders_drop(&t->holders, h, id, true);
    }
    if (kind == CACHE_EXTENDED && record->at == record->end && renewal[0] <= (uint64_t)now) {
        int64_t began = MUTATED(cache_counted_from_receipt) ? now : (int64_t)renewal[0];
        int64_t duration = less_drift(renewal[1]);

        if (h->until < began + duration)
            h->until = began + duration;
        holders_note_lease(&t->holders, h, began, duration);
    }
}

void cache_table_receive(struct cache_table *t, const char *message, int64_t now)
{
    struct cache_reader records = {message, message + strlen(message)}, record;

    for (char kind; (kind = cache_read_record(&records, &record)) != '\0';)
        if (kind == CACHE_REVOKED || kind == CACHE_EXTENDED || kind == CACHE_ENDED)
            take_record(t, kind, &record, now);
}

/* Messages to leaders. */

int64_t cache_table_due(const struct cache_table *t)
{
    return t->holders.due;
}

bool cache_table_next_message(struct cache_table *t, int64_t now, uint64_t *out_node,
                              char out[CACHE_MESSAGE_MAX])
{
    size_t len =
        holders_next_message(&t->holders, now, out_node, out, CACHE_MESSAGE_MAX - COUNTS_BYTES);

    if (len == 0)
        return false;
    (void)snprintf(out + len, COUNTS_BYTES, "%c %" PRId64 " %" PRId64 ";", CACHE_COUNTS,
                   t->counts.hits - t->reported_hits, t->counts.misses - t->reported_misses);
    t->reported_hits = t->counts.hits;
    t->reported_misses = t->counts.misses;
    return true;
}

void cache_table_renew_now(struct cache_table *t)
{
    for (struct cache_holder *h = t->holders.first; h != NULL; h = h->next)
        h->renew_at = 0;
    t->holders.due = 0;
}

void cache_table_close(struct cache_table *t)
{
    for (struct cache_holder *h = t->holders.first; h != NULL; h = h->next)
        holders_end(&t->holders, h, CACHE_CLOSED);
}
