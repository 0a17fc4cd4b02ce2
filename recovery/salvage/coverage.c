#include "recovery/salvage/coverage.h"

static void shorten(struct key_span *span, struct bytes end)
{
    span->end = key_end_min(end, span->end);
}

/* The index of the first holding that ends above the key. */
static size_t find_holding(const struct recover_report *r, struct bytes key)
{
    size_t lo = 0, hi = r->holdings.n;

    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;

        if (key_before_end(key, r->holdings.items[mid].span.end))
            hi = mid;
        else
            lo = mid + 1;
    }
    return lo;
}

/* Shortens the span to keys that are alike in being dead or not, and returns which. */
static bool cut_at_dead(const struct coverage_walk *w, struct key_span *span)
{
    const struct recover_report *r = w->coverage->catalog;

    for (size_t i = 0; r != NULL && i < r->dead.n; i++) {
        const struct backup_dead_span *dead = &r->dead.items[i];

        if (dead->ts > w->dead_at || !key_span_overlaps(dead->span, *span))
            continue;
        if (key_span_contains(dead->span, span->start)) {
            shorten(span, dead->span.end);
            return true;
        }
        shorten(span, dead->span.start);
    }
    return false;
}

/* Ties go to the lowest node id, so that the order of the reports does not matter. */
static bool is_better(const struct recover_holding *h, node_id node,
                      const struct coverage_step *best)
{
    return best->holding == NULL || h->safe > best->holding->safe ||
           (h->safe == best->holding->safe && node < best->node);
}

static void choose_holding(const struct coverage_walk *w, struct coverage_step *step)
{
    for (size_t i = 0; i < w->coverage->n_reports; i++) {
        const struct recover_report *r = &w->coverage->reports[i];
        size_t at = find_holding(r, step->span.start);
        const struct recover_holding *h;

        if (at == r->holdings.n)
            continue;
        h = &r->holdings.items[at];
        if (!key_span_contains(h->span, step->span.start)) {
            shorten(&step->span, h->span.start);
            continue;
        }
        shorten(&step->span, h->span.end);
        if (h->horizon <= w->history && h->horizon <= h->safe && is_better(h, r->node, step)) {
            step->holding = h;
            step->node = r->node;
        }
    }
}

bool coverage_next(struct coverage_walk *w, struct coverage_step *out)
{
    while (!w->done) {
        struct coverage_step step = {.span = w->rest};
        bool dead = cut_at_dead(w, &step.span);

        if (!dead)
            choose_holding(w, &step);
        w->done = bytes_eq(step.span.end, w->rest.end);
        w->rest.start = step.span.end;
        if (!dead) {
            *out = step;
            return true;
        }
    }
    return false;
}

/* A lower timestamp disqualifies replicas and revives dropped keys, so the walk is repeated. */
tstamp coverage_highest(const struct coverage *c, struct key_span span, tstamp t,
                        struct coverage_step *out_limit)
{
    for (;;) {
        struct coverage_walk w = {.coverage = c, .rest = span, .dead_at = t, .history = t};
        struct coverage_step step;

        while (coverage_next(&w, &step)) {
            if (step.holding != NULL && step.holding->safe >= t)
                continue;
            *out_limit = step;
            if (step.holding == NULL)
                return 0;
            t = step.holding->safe;
        }
        if (t == w.history)
            return t;
    }
}

bool coverage_is_held(const struct coverage *c, struct key_span span, tstamp dead_at, tstamp since)
{
    struct coverage_walk w = {
        .coverage = c, .rest = span, .dead_at = dead_at, .history = TSTAMP_MAX};
    struct coverage_step step;

    while (coverage_next(&w, &step))
        if (step.holding == NULL || step.holding->safe < since)
            return false;
    return true;
}

static bool can_start(const struct coverage *c, node_id node)
{
    for (size_t i = 0; i < c->n_reports; i++)
        if (c->reports[i].node == node)
            return !c->reports[i].barred;
    return false;
}

static bool has_quorum(const struct coverage *c, const struct paxos_config *members)
{
    size_t voters = 0, left = 0, old_voters = 0, old_left = 0;

    for (size_t i = 0; i < members->n; i++) {
        const struct paxos_member *m = &members->members[i];
        bool survives = can_start(c, m->node);

        voters += m->part == PAXOS_PART_VOTER;
        left += m->part == PAXOS_PART_VOTER && survives;
        old_voters += m->old_part == PAXOS_PART_VOTER;
        old_left += m->old_part == PAXOS_PART_VOTER && survives;
    }
    return 2 * left > voters && (!members->joint || 2 * old_left > old_voters);
}

bool coverage_has_majority(const struct coverage *c)
{
    struct coverage_walk w = {.coverage = c, .history = TSTAMP_MAX};
    struct coverage_step step;

    while (coverage_next(&w, &step))
        if (step.holding == NULL || !has_quorum(c, step.holding->members))
            return false;
    return true;
}
