#include "placement/core/hotspots.h"

#include <stdlib.h>

#include "base/check.h"

enum {
    GAIN_PART = 16 /* a swap that shifts less than one such part of the margin is not worth it */
};

struct sharing {
    const struct topology *t;
    const struct plan_tablet *tablets;
    size_t n;
    size_t *leaders;           /* of each tablet */
    struct tablet_load *loads; /* of each node: the sum of what it leads; owned, as all below */
    size_t *led;               /* how many tablets each node leads */
    /* The tablets that have a replica on node i are held[first[i]] to held[first[i + 1] - 1]. */
    size_t *held, *first;
    int64_t margin; /* keys a second by which nodes may differ */
};

static void count(struct sharing *s, size_t tablet, int sign)
{
    const struct tablet_load *load = &s->tablets[tablet].load;
    struct tablet_load *sum = &s->loads[s->leaders[tablet]];

    sum->known &= load->known;
    s->led[s->leaders[tablet]] += (size_t)sign;
    sum->least += sign * load->least;
    sum->most += sign * load->most;
}

static void add_up(struct sharing *s)
{
    int64_t all = 0, n_busy = 0;

    for (size_t i = 0; i < s->t->n; i++)
        s->loads[i].known = s->t->nodes[i].state == NODE_UP && !s->t->nodes[i].slow;
    for (size_t i = 0; i < s->n; i++)
        if (s->leaders[i] < s->t->n)
            count(s, i, 1);
    for (size_t i = 0; i < s->t->n; i++) {
        all += s->loads[i].most;
        n_busy += s->loads[i].most > 0;
    }
    s->margin = n_busy == 0 ? 0 : all / n_busy / HOTSPOTS_SHARE;
    if (s->margin < HOTSPOTS_LEAST)
        s->margin = HOTSPOTS_LEAST;
}

/* A counting sort of all replicas by node. */
static void find_held(struct sharing *s)
{
    s->first = xcalloc(s->t->n + 2, sizeof *s->first);
    for (size_t i = 0; i < s->n; i++)
        for (size_t k = 0; k < s->tablets[i].is.now.n; k++)
            s->first[s->tablets[i].is.now.at[k].node + 2]++;
    for (size_t i = 2; i < s->t->n + 2; i++)
        s->first[i] += s->first[i - 1];
    s->held = xcalloc(s->first[s->t->n + 1] + 1, sizeof *s->held);
    for (size_t i = 0; i < s->n; i++)
        for (size_t k = 0; k < s->tablets[i].is.now.n; k++)
            s->held[s->first[s->tablets[i].is.now.at[k].node + 1]++] = i;
}

/* Where a policy names regions, or the clients have one, the lead stays in its region. */
static bool may_lead(const struct sharing *s, size_t tablet, size_t node)
{
    const struct plan_tablet *tb = &s->tablets[tablet];
    const struct replica *r = layout_find(&tb->is.now, node);

    return r != NULL && r->kind == REPLICA_VOTER && tb->back == NULL && !tb->stays &&
           ((tb->policy->leaders.n == 0 && !tb->load.guards_region) ||
            locality_same(&s->t->nodes[node].at, &s->t->nodes[s->leaders[tablet]].at,
                          DOMAIN_REGION));
}

/* It may, and would keep it: no other voter leads two tablets less, and would be given this one. */
static bool may_take(const struct sharing *s, size_t tablet, size_t node)
{
    const struct layout *l = &s->tablets[tablet].is.now;

    for (size_t i = 0; i < l->n_votes; i++) {
        size_t other = l->at[i].node;

        if (s->led[other] + 2 <= s->led[node] && s->t->nodes[other].state == NODE_UP &&
            may_lead(s, tablet, other))
            return false;
    }
    return may_lead(s, tablet, node);
}

/* So much may go from one node to the other, and they differ by less afterwards. Not positive: nothing. */
static int64_t room(const struct sharing *s, size_t from, size_t to)
{
    if (!s->loads[from].known || !s->loads[to].known)
        return 0;
    return s->loads[from].least - s->loads[to].most - s->margin;
}

/* The quietest tablet that `to` leads, and that could go the other way; s->n: none is quiet enough. */
static size_t find_partner(struct sharing *s, size_t busy, size_t to)
{
    const struct tablet_load *gives = &s->tablets[busy].load;
    size_t from = s->leaders[busy], best = s->n;

    if (s->held == NULL)
        find_held(s);
    for (size_t k = s->first[from]; k < s->first[from + 1]; k++) {
        size_t i = s->held[k];
        const struct tablet_load *gets = &s->tablets[i].load;

        if (s->leaders[i] == to && 2 * gets->most <= gives->least &&
            gives->most - gets->least < room(s, from, to) && may_take(s, i, from) &&
            (best == s->n || gets->most < s->tablets[best].load.most))
            best = i;
    }
    return best;
}

static void hand_over(struct sharing *s, size_t tablet, size_t to)
{
    count(s, tablet, -1);
    s->leaders[tablet] = to;
    count(s, tablet, 1);
}

/* With the voter that has least to do, of those that have a tablet to give for it. */
static bool swap(struct sharing *s, size_t busy)
{
    const struct plan_tablet *tb = &s->tablets[busy];
    size_t from = s->leaders[busy], to = s->t->n, partner = s->n;

    if (from == s->t->n || tb->load.least < s->margin / GAIN_PART)
        return false;
    for (size_t k = 0; k < tb->is.now.n; k++) {
        size_t node = tb->is.now.at[k].node, found;

        if (room(s, from, node) <= tb->load.least / 2 || !may_take(s, busy, node) ||
            (partner < s->n && s->loads[node].most >= s->loads[to].most))
            continue;
        found = find_partner(s, busy, node);
        if (found < s->n) {
            partner = found;
            to = node;
        }
    }
    if (partner == s->n)
        return false;
    hand_over(s, busy, to);
    hand_over(s, partner, from);
    return true;
}

void hotspots_share(const struct topology *t, const struct plan_tablet *tablets, size_t n,
                    size_t *out_leaders)
{
    struct sharing s = {.t = t,
                        .tablets = tablets,
                        .n = n,
                        .leaders = out_leaders,
                        .loads = xcalloc(t->n + 1, sizeof *s.loads),
                        .led = xcalloc(t->n + 1, sizeof *s.led)};
    bool any = true;

    for (size_t i = 0; i < n; i++)
        out_leaders[i] = tablets[i].leader;
    add_up(&s);
    /* Each swap makes the sum of the squares of the nodes' loads smaller, so this ends. */
    while (any) {
        any = false;
        for (size_t i = 0; i < n; i++)
            any |= swap(&s, i);
    }
    free(s.loads);
    free(s.led);
    free(s.held);
    free(s.first);
}
