#include "txn/core/load.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/rng.h"
#include "txn/core/load_hot.h"

enum {
    SAMPLES = 128,
    SAMPLES_LEAST = 8, /* fewer say nothing */
    LEAST_PART = 4     /* of the keys lies on either side of a border that is worth it */
};

/* Each key of a window has the same chance to be in it. */
struct sample {
    struct buf keys[SAMPLES];
    size_t n;
    uint64_t n_seen;
};

struct load {
    struct load_options o;
    _Atomic uint64_t counted[LOAD_KINDS];
    pthread_mutex_t mu; /* guards what follows */
    struct rng rng;
    struct sample *now, *last, *before; /* owned; NULL: nothing was sampled */
    uint64_t counted_then[LOAD_KINDS];  /* when the window began */
    int64_t began_mono;                 /* 0: not yet */
    struct load_rates rates;
    uint64_t
        least_busy[LOAD_BUSY_WINDOWS]; /* keys a second of the last windows, the latest first */
    uint64_t n_windows;                /* that have ended since load_restart or load_forget */
};

struct load *load_new(const struct load_options *opts)
{
    struct load *l = xcalloc(1, sizeof *l);

    l->o = *opts;
    if (l->o.every == 0)
        l->o.every = LOAD_EVERY;
    if (l->o.window_ns == 0)
        l->o.window_ns = LOAD_WINDOW_S * (int64_t)NS_PER_S;
    rng_seed(&l->rng, 1);
    pthread_mutex_init(&l->mu, NULL);
    return l;
}

static void free_sample(struct sample **io)
{
    for (size_t i = 0; *io != NULL && i < SAMPLES; i++)
        buf_fini(&(*io)->keys[i]);
    free(*io);
    *io = NULL;
}

static void free_samples(struct load *l)
{
    free_sample(&l->now);
    free_sample(&l->last);
    free_sample(&l->before);
}

void load_free(struct load *l)
{
    if (l == NULL)
        return;
    free_samples(l);
    pthread_mutex_destroy(&l->mu);
    free(l);
}

bool load_count(struct load *l, enum load_kind kind, size_t n, size_t *out_i)
{
    uint64_t before = atomic_fetch_add_explicit(&l->counted[kind], n, memory_order_relaxed);

    *out_i = l->o.every - 1 - before % l->o.every;
    return *out_i < n;
}

void load_sample(struct load *l, struct bytes key)
{
    struct sample *s;
    uint64_t at;

    pthread_mutex_lock(&l->mu);
    if (l->now == NULL)
        l->now = xcalloc(1, sizeof *l->now);
    s = l->now;
    at = s->n < SAMPLES ? s->n++ : rng_below(&l->rng, s->n_seen + 1);
    s->n_seen++;
    if (at < SAMPLES) {
        buf_assign(&s->keys[at], key);
    }
    pthread_mutex_unlock(&l->mu);
}

static uint64_t rate_locked(struct load *l, enum load_kind kind, int64_t ns)
{
    uint64_t n = atomic_load_explicit(&l->counted[kind], memory_order_relaxed);
    uint64_t more = n - l->counted_then[kind];

    l->counted_then[kind] = n;
    return (uint64_t)((double)more * NS_PER_S / (double)ns + 0.5);
}

static void end_window_locked(struct load *l, int64_t ns)
{
    struct sample *oldest = l->before;

    for (size_t i = LOAD_BUSY_WINDOWS - 1; i > 0; i--)
        l->least_busy[i] = l->least_busy[i - 1];
    l->rates.reads = rate_locked(l, LOAD_READ, ns);
    l->rates.writes = rate_locked(l, LOAD_WRITE, ns);
    l->least_busy[0] = l->rates.reads + l->rates.writes;
    l->n_windows++;
    l->before = l->last;
    l->last = l->now;
    l->now = NULL;
    free_sample(&oldest);
}

bool load_turn(struct load *l, int64_t mono_ns)
{
    bool busy;

    pthread_mutex_lock(&l->mu);
    if (l->began_mono == 0) {
        l->began_mono = mono_ns;
    } else if (mono_ns - l->began_mono >= l->o.window_ns) {
        end_window_locked(l, mono_ns - l->began_mono);
        l->began_mono = mono_ns;
    }
    busy = l->now != NULL || l->last != NULL;
    pthread_mutex_unlock(&l->mu);
    return busy;
}

void load_forget(struct load *l)
{
    pthread_mutex_lock(&l->mu);
    free_samples(l);
    memset(l->least_busy, 0, sizeof l->least_busy);
    l->n_windows = 0;
    pthread_mutex_unlock(&l->mu);
}

void load_restart(struct load *l)
{
    pthread_mutex_lock(&l->mu);
    l->n_windows = 0;
    pthread_mutex_unlock(&l->mu);
}

struct load_span load_span(struct load *l)
{
    struct load_span s = {.least = UINT64_MAX};

    pthread_mutex_lock(&l->mu);
    s.known = l->n_windows > LOAD_BUSY_WINDOWS; /* the first one had begun earlier */
    for (size_t i = 0; i < LOAD_BUSY_WINDOWS; i++) {
        s.least = l->least_busy[i] < s.least ? l->least_busy[i] : s.least;
        s.most = l->least_busy[i] > s.most ? l->least_busy[i] : s.most;
    }
    pthread_mutex_unlock(&l->mu);
    return s;
}

struct load_rates load_rates(struct load *l)
{
    struct load_rates r;

    pthread_mutex_lock(&l->mu);
    r = l->rates;
    pthread_mutex_unlock(&l->mu);
    return r;
}

static bool is_busy(const struct load *l, uint64_t above_per_s)
{
    for (size_t i = 0; i < LOAD_BUSY_WINDOWS; i++)
        if (l->least_busy[i] <= above_per_s)
            return false;
    return l->last != NULL && l->before != NULL && l->last->n >= SAMPLES_LEAST &&
           l->before->n >= SAMPLES_LEAST;
}

/* How many of the keys lie on the side of `at` where fewer are. */
static size_t smaller_side(const struct sample *s, struct bytes at)
{
    size_t below = 0;

    for (size_t i = 0; i < s->n; i++)
        below += bytes_cmp(buf_bytes(&s->keys[i]), at) < 0;
    return below < s->n - below ? below : s->n - below;
}

static struct bytes middle(const struct sample *s, struct bytes least)
{
    struct bytes best = bytes_of(NULL, 0);
    size_t most = 0;

    for (size_t i = 0; i < s->n; i++) {
        struct bytes key = buf_bytes(&s->keys[i]);
        size_t side = bytes_cmp(key, least) < 0 ? 0 : smaller_side(s, key);

        if (side > most) {
            best = key;
            most = side;
        }
    }
    return best;
}

bool load_middle(struct load *l, uint64_t above_per_s, struct bytes least, struct arena *mem,
                 struct bytes *out_at)
{
    struct bytes at;
    bool found = false;

    pthread_mutex_lock(&l->mu);
    if (is_busy(l, above_per_s)) {
        at = middle(l->before, least);
        found = at.len > 0 && smaller_side(l->before, at) >= l->before->n / LEAST_PART &&
                smaller_side(l->last, at) >= l->last->n / LEAST_PART;
        if (found)
            *out_at = arena_copy(mem, at);
    }
    pthread_mutex_unlock(&l->mu);
    return found;
}

/* Boyer-Moore majority vote: if a key has the majority, it is the candidate that remains. */
static struct bytes majority_candidate(const struct sample *s)
{
    struct bytes candidate = bytes_of(NULL, 0);
    size_t lead = 0;

    for (size_t i = 0; i < s->n; i++) {
        if (lead == 0)
            candidate = buf_bytes(&s->keys[i]);
        lead = bytes_eq(candidate, buf_bytes(&s->keys[i])) ? lead + 1 : lead - 1;
    }
    return candidate;
}

uint64_t load_hot_key(struct load *l, struct arena *mem, struct bytes *out_key)
{
    uint64_t per_s = 0;

    pthread_mutex_lock(&l->mu);
    if (l->last != NULL && l->last->n >= SAMPLES_LEAST) {
        struct bytes key = majority_candidate(l->last);
        size_t hits = 0;

        for (size_t i = 0; i < l->last->n; i++)
            hits += bytes_eq(key, buf_bytes(&l->last->keys[i]));
        if (2 * hits > l->last->n) {
            per_s = (l->rates.reads + l->rates.writes) * hits / l->last->n;
            *out_key = arena_copy(mem, key);
        }
    }
    pthread_mutex_unlock(&l->mu);
    return per_s;
}
