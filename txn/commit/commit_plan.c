#include "txn/commit/commit_plan.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/admin/version.h"

enum { LISTED_PARTS_MAX = 64 };

struct leg *many_add_leg(struct many *m, group_id group)
{
    struct leg *g = xcalloc(1, sizeof *g);

    g->m = m;
    g->group = group;
    if (m->n_legs == m->cap_legs) {
        m->cap_legs = m->cap_legs == 0 ? 4 : m->cap_legs * 2;
        m->legs = xrealloc(m->legs, m->cap_legs * sizeof(struct leg *));
    }
    m->legs[m->n_legs++] = g;
    return g;
}

void many_drop_legs(struct many *m)
{
    for (size_t i = 0; i < m->n_legs; i++) {
        buf_fini(&m->legs[i]->short_anchors);
        free(m->legs[i]);
    }
    m->n_legs = 0;
}

/* T51: with the whole list in every request and log, the cost would grow with its square. */
static void shorten_anchors(struct many *m)
{
    const size_t max = m->s->o.listed_parts_max != 0 ? m->s->o.listed_parts_max : LISTED_PARTS_MAX;
    struct rd keys = record_anchor_keys(buf_bytes(&m->anchors));
    const struct bytes first = rd_bytes(&keys);

    if (m->n_writers <= max || !version_allows(txn_cluster_version(m->s), FEATURE_SHORT_ANCHORS))
        return;
    for (size_t i = 1; i < m->n_writers; i++)
        record_put_short_anchors(&m->legs[i]->short_anchors, m->n_writers, first, rd_bytes(&keys));
}

void many_plan_recovery(struct many *m, const struct leader_part *p)
{
    buf_put(&m->anchors, p->anchors.ptr, p->anchors.len);
    m->n_writers = m->sole_part != 0 ? 2 : record_n_anchors(p->anchors);
    for (size_t i = 0; i < m->n_writers; i++)
        (void)many_add_leg(m, 0);
    if (m->sole_part == 0)
        shorten_anchors(m);
}

static int by_anchor(const void *a, const void *b)
{
    const struct leg *const *x = a;
    const struct leg *const *y = b;

    return bytes_cmp((*x)->anchor, (*y)->anchor);
}

/* Wherever writes have gone ahead of the commit. */
static void plan_ahead(struct many *m)
{
    for (const struct txn_part *p = &m->t->part; p != NULL; p = p->more) {
        struct leg *g;

        if (p->ahead.count == 0)
            continue;
        g = many_add_leg(m, p->group);
        g->ahead = p->ahead;
        g->anchor = buf_bytes(&p->first);
    }
    qsort(m->legs, m->n_legs, sizeof(struct leg *), by_anchor);
}

/* Runs of writes that lie in one tablet, as far as is known. */
static void plan_writers(struct many *m)
{
    const struct record_write *writes;
    struct leg *g = NULL;
    size_t n = 0;

    writes = m->t->has_writes ? wbuf_writes(&m->t->writes, &n) : NULL;
    for (size_t i = 0; i < n; i++) {
        group_id at = routes_find(&m->s->routes, writes[i].key, false, NULL).group;

        if (g == NULL || g->group != at) {
            g = many_add_leg(m, at);
            g->writes = &writes[i];
            g->anchor = writes[i].key;
        }
        g->n_writes++;
    }
}

/* T46: the home takes part even if a rollback or a split has left it without writes. Its anchor is
 * then its first key, which no split takes away. */
static void plan_home(struct many *m)
{
    const struct txn *t = m->t;
    struct leg *home;

    m->home = 0;
    if (t->home == 0 || m->n_legs == 0 || MUTATED(first_writer_stores_id))
        return;
    while (m->home < m->n_legs && m->legs[m->home]->group != t->home)
        m->home++;
    if (m->home < m->n_legs)
        return;
    if (MUTATED(home_without_writes_left_out)) {
        m->home = 0;
        return;
    }
    home = many_add_leg(m, t->home);
    home->anchor = buf_bytes(&t->home_start);
    for (; m->home > 0 && by_anchor(&m->legs[m->home - 1], &home) > 0; m->home--)
        m->legs[m->home] = m->legs[m->home - 1];
    m->legs[m->home] = home;
}

/* T18: a voter may have merged with the tablet after it. Pinned locks would then keep the
 * transaction from writing there until they expire. */
static void plan_neighbors(struct many *m)
{
    struct arena mem;

    arena_init(&mem, 0);
    for (size_t i = 0; i < m->n_writers; i++) {
        const struct leg *g = m->legs[i];
        struct bytes start;
        group_id before;

        if (g->term != 0)
            continue;
        start = routes_find(&m->s->routes, g->anchor, false, &mem).range.start;
        before = start.len == 0 ? 0 : routes_find(&m->s->routes, start, true, NULL).group;
        for (size_t k = m->n_writers; k < m->n_legs; k++)
            if (m->legs[k]->group == before)
                m->legs[k]->neighbor = g->anchor;
    }
    arena_fini(&mem);
}

void many_plan(struct many *m)
{
    many_drop_legs(m);
    if (m->t->n_ahead > 0)
        plan_ahead(m);
    else
        plan_writers(m);
    plan_home(m);
    m->n_writers = m->n_legs;
    for (const struct txn_part *p = &m->t->part; p != NULL; p = p->more) {
        struct leg *g = NULL;

        if (p->at == 0)
            continue;
        if (p->term == 0 && p->released_by_attempt && p->ahead.count == 0 &&
            !MUTATED(retried_participant_claims_locks))
            continue; /* T32: a participant without locks must say so, in case it is rerouted */
        for (size_t i = 0; i < m->n_writers && g == NULL; i++)
            if (m->legs[i]->group == p->group)
                g = m->legs[i];
        if (g == NULL && p->term == 0 && m->n_writers > 0)
            continue; /* no lock was granted there, and such a vote would reach another tablet */
        if (g == NULL)
            g = many_add_leg(m, p->group);
        g->term = p->term;
        g->hold = p->hold;
        g->rests = p->rests;
        g->at = p->at;
    }
    for (size_t i = 1; i < m->n_writers; i++) /* participants are numbered in key order */
        ASSERT(bytes_cmp(m->legs[i - 1]->anchor, m->legs[i]->anchor) <= 0);
    /* T46: the home's request is bound to its locks, so no other tablet can answer it. */
    ASSERT(m->t->home == 0 || m->n_writers == 0 || m->legs[m->home]->term != 0 ||
           m->legs[m->home]->group != m->t->home);
    if (m->n_legs > m->n_writers)
        plan_neighbors(m);
    buf_reset(&m->anchors);
    if (m->n_writers > 0) {
        struct bytes *keys = xcalloc(m->n_writers, sizeof *keys);

        for (size_t i = 0; i < m->n_writers; i++)
            keys[i] = m->legs[i]->anchor;
        record_put_anchors(&m->anchors, keys, m->n_writers);
        free(keys);
        shorten_anchors(m);
    }
}
