#include "placement/splits.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "txn/admin/admin.h"

enum {
    PAUSE_MAX_MS = 30000,
    PAIRS_MAX = 64,  /* that are watched at a time */
    PAIRS_LOOKS = 10 /* in the time after which they are joined */
};

/* Two neighbours that could be one, since so many looks. */
struct pair {
    uint64_t group;
    int looks;
    bool seen; /* in this one */
};

struct splits {
    struct splits_options o;
    int64_t pause_ns; /* between two looks for what should be cut ... */
    int64_t left_ns;  /* ... until the next */
    int64_t pairs_ns; /* until the next look for pairs */
    struct pair pairs[PAIRS_MAX];
    size_t n_pairs;
    bool full; /* there are as many tablets as there may be, and more are wanted */
    struct metric *m_splits, *m_late, *m_full, *m_merges;
    bool stop; /* txn_patience.cancel */
};

struct splits *splits_new(const struct splits_options *opts)
{
    struct splits *s = xcalloc(1, sizeof *s);
    struct metrics *m = opts->metrics;

    s->o = *opts;
    if (s->o.tablets_max == 0)
        s->o.tablets_max = SPLITS_TABLETS_MAX;
    s->pause_ns = SPLITS_LOOK_MS * (int64_t)NS_PER_MS;
    s->m_splits =
        metrics_counter(m, "meridian_tablet_splits_total",
                        "Tablets that this node has split because of their size or load.");
    s->m_late = metrics_counter(m, "meridian_tablet_splits_put_off_total",
                                "Splits deferred because the tablet was busy.");
    s->m_merges = metrics_counter(m, "meridian_tablet_merges_total",
                                  "Tablets that this node has merged with an adjacent tablet.");
    s->m_full =
        metrics_gauge(m, "meridian_tablets_at_limit",
                      "1 while a tablet needs a split but the limit on tablets has been reached.");
    return s;
}

static bool is_stopping(const struct splits *s)
{
    return __atomic_load_n(&s->stop, __ATOMIC_RELAXED);
}

/* A family is cut only once its tablet begins with it, or within it. */
static struct bytes split_key(const struct splits *s, const struct txn_cut *c)
{
    struct bytes family = s->o.family_of != NULL ? s->o.family_of(s->o.family_arg, c->at) : c->at;

    return bytes_cmp(family, c->start) > 0 ? family : c->at;
}

/* False: it has to be tried again. */
static bool cut(struct splits *s, const struct txn_cut *c)
{
    struct txn_patience how = {.cancel = &s->stop};
    struct err err;

    if (txn_split(s->o.space, split_key(s, c), false, &how, &err) != ST_OK) {
        metric_add(s->m_late, 1);
        log_event(s->o.log, LOG_DEBUG, "tablet.split_put_off", "group=%llu why=\"%s\"",
                  (unsigned long long)c->group, err.msg);
        return false;
    }
    metric_add(s->m_splits, 1);
    log_event(s->o.log, LOG_INFO, "tablet.split", "group=%llu why=%s", (unsigned long long)c->group,
              c->why == TXN_TOO_LARGE ? "size" : "load");
    return true;
}

/* Somebody should know, once. */
static void note_full(struct splits *s, bool full)
{
    if (full && !s->full)
        log_event(s->o.log, LOG_WARN, "tablet.limit", "max=%zu", s->o.tablets_max);
    metric_set(s->m_full, full);
    s->full = full;
}

static void cut_all(struct splits *s)
{
    const int64_t least_ns = SPLITS_LOOK_MS * (int64_t)NS_PER_MS;
    const int64_t most_ns = PAUSE_MAX_MS * (int64_t)NS_PER_MS;
    bool all = true, full = false;
    struct txn_cut c = {.group = 0};
    struct arena mem;

    arena_init(&mem, 0);
    while (!full && !is_stopping(s) && txn_next_cut(s->o.space, &s->o.limits, c.group, &mem, &c)) {
        full = txn_count_tablets(s->o.space) >= s->o.tablets_max;
        if (!full)
            all &= cut(s, &c);
        arena_reset(&mem);
    }
    arena_fini(&mem);
    note_full(s, full);
    s->pause_ns = all ? least_ns : 2 * s->pause_ns;
    if (s->pause_ns > most_ns)
        s->pause_ns = most_ns;
}

/* Joining. */

static struct pair *pair_of(struct splits *s, uint64_t group)
{
    for (size_t i = 0; i < s->n_pairs; i++)
        if (s->pairs[i].group == group)
            return &s->pairs[i];
    if (s->n_pairs == PAIRS_MAX)
        return NULL;
    s->pairs[s->n_pairs] = (struct pair){.group = group};
    return &s->pairs[s->n_pairs++];
}

static void forget_unseen(struct splits *s)
{
    size_t kept = 0;

    for (size_t i = 0; i < s->n_pairs; i++) {
        struct pair p = s->pairs[i];

        if (p.seen)
            s->pairs[kept++] = (struct pair){.group = p.group, .looks = p.looks};
    }
    s->n_pairs = kept;
}

static void join(struct splits *s, const struct txn_pair *p)
{
    struct txn_patience how = {.cancel = &s->stop};
    struct err err;
    enum status st = txn_merge(s->o.space, p->at, &how, &err);

    if (st == ST_OK)
        metric_add(s->m_merges, 1);
    log_event(s->o.log, LOG_INFO, st == ST_OK ? "tablet.merge" : "tablet.merge_put_off",
              "group=%llu why=\"%s\"", (unsigned long long)p->group,
              st == ST_OK ? "small" : err.msg);
}

static void look_for_pairs(struct splits *s)
{
    struct txn_patience how = {.cancel = &s->stop};
    struct txn_pair p = {.group = 0};
    struct arena mem;

    arena_init(&mem, 0);
    while (!is_stopping(s) && txn_next_pair(s->o.space, &s->o.limits, p.group, &how, &mem, &p)) {
        struct pair *known = pair_of(s, p.group);

        if (known != NULL) {
            known->looks++;
            known->seen = known->looks < PAIRS_LOOKS;
            if (!known->seen)
                join(s, &p);
        }
        arena_reset(&mem);
    }
    arena_fini(&mem);
    forget_unseen(s);
}

int64_t splits_thaw_round(struct splits *s)
{
    txn_tend_frozen(s->o.space, &(struct txn_patience){.cancel = &s->stop});
    return SPLITS_LOOK_MS / 2 * (int64_t)NS_PER_MS;
}

int64_t splits_round(struct splits *s)
{
    const int64_t look_ns = SPLITS_LOOK_MS * (int64_t)NS_PER_MS;
    const struct txn_patience how = {.cancel = &s->stop};
    bool limited = s->o.limits.bytes != 0 || s->o.limits.keys_per_s != 0;

    txn_write_map(s->o.space, &how);
    if (s->left_ns <= 0) {
        cut_all(s);
        s->left_ns = s->pause_ns;
    }
    s->left_ns -= look_ns;
    if (limited && s->o.merge_after_ns != 0 && s->pairs_ns <= 0) {
        look_for_pairs(s);
        s->pairs_ns = s->o.merge_after_ns / PAIRS_LOOKS;
    }
    s->pairs_ns -= look_ns;
    return look_ns;
}

void splits_stop(struct splits *s)
{
    __atomic_store_n(&s->stop, true, __ATOMIC_RELAXED);
}

void splits_free(struct splits *s)
{
    free(s);
}
