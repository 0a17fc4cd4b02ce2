#include "placement/core/plan.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/check.h"
#include "base/mutant.h"
#include "placement/core/hotspots.h"
#include "placement/core/replica_sets.h"

enum {
    SHARE = 10, /* a difference of one in so many is no reason to move anything */
    /* Once bytes move they are made so many times more even than that: else the next writes would move more. */
    CLOSER = 4,
    BYTES_LEAST = 4 << 20 /* a difference of less is not worth a move */
};

/* Where a tablet is to be in the end. All are found first, and steps made of what comes out: so no replica is copied to a node that it leaves again. */
struct aim {
    struct layout was, end;
    bool by_policy; /* else for balance alone */
    bool waits;     /* only what is lost, or must not be where it is, is replaced now */
};

struct planner {
    const struct topology *t;
    struct topology undrained; /* the same, if nobody were drained; its nodes are owned */
    struct plan_tablet *tablets;
    size_t n;
    struct plan *plan;
    int64_t *bytes; /* on each node */
    int64_t *led;   /* how many tablets each node leads */
    struct places places;
    int64_t all_led, n_up;
    struct aim **aims; /* of each tablet; NULL: it stays where it is. Owned */
    /* Balance: what moves is at most so many times smaller than the difference. 2: the receiver does not get more than the giver keeps. */
    int times;
};

const char *step_reason_name(enum step_reason r)
{
    static const char *const names[] = {"repair", "drain", "policy", "bytes", "leaders", "load"};

    return names[r];
}

static bool is_up(const struct planner *pl, size_t node)
{
    return pl->t->nodes[node].state == NODE_UP;
}

/* It is up, or will be soon. */
static bool counts(const struct planner *pl, size_t node)
{
    return node_state_counts(pl->t->nodes[node].state);
}

/* Who is up, or leaves in good order. */
static bool answers(const struct planner *pl, size_t node)
{
    return is_up(pl, node) || pl->t->nodes[node].state == NODE_DRAINING;
}

/* What is where */

static void count_bytes(struct planner *pl, const struct plan_tablet *tb, int sign)
{
    for (size_t i = 0; i < tb->is.now.n; i++) {
        size_t node = tb->is.now.at[i].node;
        struct place_region *r = &pl->places.regions[pl->places.region_of[node]];

        if (tb->is.now.at[i].kind == REPLICA_WITNESS)
            continue;
        pl->bytes[node] += sign * tb->bytes;
        r->bytes += is_up(pl, node) ? sign * tb->bytes : 0;
        r->stale = true;
    }
}

static void count_leader(struct planner *pl, const struct plan_tablet *tb, int sign)
{
    if (tb->leader == pl->t->n)
        return;
    pl->led[tb->leader] += sign;
    pl->all_led += sign;
}

/* Steps: each is said, and done here. */

static struct plan_step *add_step(struct planner *pl, size_t tablet, enum step_kind kind,
                                  enum step_reason reason)
{
    struct plan *p = pl->plan;

    p->steps = array_reserve(p->steps, &p->cap, p->n + 1, sizeof *p->steps);
    p->steps[p->n] = (struct plan_step){
        .tablet = tablet, .kind = kind, .reason = reason, .out = pl->t->n, .in = pl->t->n};
    return &p->steps[p->n++];
}

static void set_leader(struct planner *pl, struct plan_tablet *tb, size_t node)
{
    count_leader(pl, tb, -1);
    tb->leader = node;
    count_leader(pl, tb, 1);
}

/* A leader that was only set may be moved again, to share the tablets among all nodes. */
static void lead(struct planner *pl, size_t tablet, size_t node, enum step_reason reason)
{
    struct plan_tablet *tb = &pl->tablets[tablet];
    bool lasts = tb->policy->leaders.n > 0 || tb->preferred < pl->t->n;

    add_step(pl, tablet, lasts ? STEP_PREFER : STEP_LEAD, reason)->in = node;
    set_leader(pl, tb, node);
    if (lasts)
        tb->preferred = node;
}

/* Negative: node a has the better claim to lead, whatever each leads already. One that is slow would hand over again. */
static int compare_claims(const struct planner *pl, const struct policy *p, size_t a, size_t b)
{
    const struct topology_node *x = &pl->t->nodes[a], *y = &pl->t->nodes[b];

    if (x->slow != y->slow)
        return x->slow ? 1 : -1;
    return (int)policy_rank(p, x->at.region) - (int)policy_rank(p, y->at.region);
}

/* Of the voters that are up, and vote in `then` as well: the one with the best claim that leads the least. t->n: there is none. */
static size_t best_voter(const struct planner *pl, const struct plan_tablet *tb,
                         const struct layout *then)
{
    size_t best = pl->t->n;

    for (size_t i = 0; i < tb->is.now.n; i++) {
        size_t node = tb->is.now.at[i].node;
        const struct replica *r = layout_find(then, node);
        int order;

        if (tb->is.now.at[i].kind != REPLICA_VOTER || r == NULL || r->kind != REPLICA_VOTER ||
            !is_up(pl, node))
            continue;
        order = best == pl->t->n ? -1 : compare_claims(pl, tb->policy, node, best);
        if (order < 0 || (order == 0 && pl->led[node] < pl->led[best]))
            best = node;
    }
    return best;
}

static size_t wanted_leader(const struct planner *pl, const struct plan_tablet *tb)
{
    return best_voter(pl, tb, &tb->is.now);
}

static int64_t copied(const struct plan_tablet *tb, const struct layout *to)
{
    int64_t sum = 0;

    for (size_t i = 0; i < to->n; i++)
        if (to->at[i].kind != REPLICA_WITNESS && layout_find(&tb->is.now, to->at[i].node) == NULL)
            sum += tb->bytes;
    return sum;
}

/* Who leaves, before it does. Of too many the first ones are forgotten: their stores will refuse by themselves. */
static void remember(struct history *is, const struct layout *to)
{
    const size_t max = sizeof is->left.at / sizeof *is->left.at;

    for (size_t i = 0; i < is->now.n; i++) {
        const struct replica *gone = &is->now.at[i];

        if (layout_find(to, gone->node) != NULL || layout_find(&is->left, gone->node) != NULL)
            continue;
        if (is->left.n == max)
            memmove(&is->left.at[0], &is->left.at[1], --is->left.n * sizeof *is->left.at);
        is->left.at[is->left.n++] = *gone;
    }
}

/* A step on the way to `end`. Whoever leads and loses its vote hands over first, best to somebody who stays. Where no other voter does, the group itself sees to it. */
static void change(struct planner *pl, size_t tablet, const struct layout *to,
                   const struct layout *end, size_t out, size_t in, enum step_reason reason)
{
    struct plan_tablet *tb = &pl->tablets[tablet];
    const struct replica *stays = tb->leader < pl->t->n ? layout_find(to, tb->leader) : NULL;
    struct plan_step *s;

    if (tb->leader < pl->t->n && (stays == NULL || stays->kind != REPLICA_VOTER)) {
        size_t next = best_voter(pl, tb, end);

        if (next == pl->t->n)
            next = best_voter(pl, tb, to);
        if (next < pl->t->n && answers(pl, tb->leader)) {
            lead(pl, tablet, next, reason);
        } else {
            count_leader(pl, tb, -1);
            tb->leader = pl->t->n;
        }
    }
    s = add_step(pl, tablet, in < pl->t->n ? STEP_REPLACE : STEP_MEMBERS, reason);
    s->out = out;
    s->in = in;
    s->from = tb->is.now;
    s->to = *to;
    s->copied = copied(tb, to);
    count_bytes(pl, tb, -1);
    remember(&tb->is, to);
    tb->is.now = *to;
    count_bytes(pl, tb, 1);
}

/* Safety */

/* `to` survives as much as `now`, or as much as what is wanted in the end. A node that is drained has not gone yet. */
static bool is_safe(const struct planner *pl, const struct policy *p, const struct layout *now,
                    const struct layout *to, const struct layout *end)
{
    for (int d = DOMAIN_NODE; d <= DOMAIN_REGION && !MUTATED(step_that_survives_less); d++) {
        struct failure f;
        size_t then = survive_most(&pl->undrained, p, to, (enum failure_domain)d, &f);

        if (then < survive_most(&pl->undrained, p, now, (enum failure_domain)d, &f) &&
            then < survive_most(&pl->undrained, p, end, (enum failure_domain)d, &f))
            return false;
    }
    return true;
}

/* A replica of the same kind that comes in place of that one: best in the same region, so that each region has as many as before. */
static bool find_successor(const struct planner *pl, const struct plan_tablet *tb,
                           const struct layout *end, size_t old, bool in_region,
                           struct layout *out_to)
{
    const struct replica *goes = &tb->is.now.at[old];

    for (size_t k = 0; k < end->n; k++) {
        const struct replica *new = &end->at[k];
        bool same =
            locality_same(&pl->t->nodes[goes->node].at, &pl->t->nodes[new->node].at, DOMAIN_REGION);

        if (new->kind != goes->kind || same != in_region ||
            layout_find(&tb->is.now, new->node) != NULL)
            continue;
        *out_to = tb->is.now;
        out_to->at[old] = *new;
        if (is_safe(pl, tb->policy, &tb->is.now, out_to, end))
            return true;
    }
    return false;
}

static bool allows(const struct planner *pl, const struct policy *p, size_t node)
{
    return p->residency.n == 0 || policy_find(&p->residency, pl->t->nodes[node].at.region) != NULL;
}

/* All are where the policy allows replicas. */
static bool is_allowed(const struct planner *pl, const struct policy *p, const struct layout *l)
{
    bool all = true;

    for (size_t i = 0; i < l->n; i++)
        all &= allows(pl, p, l->at[i].node);
    return all;
}

/* A replica that goes, and the one that comes in its place. urgent: only for one that is lost, or must not be where it is. */
static bool next_replace(const struct planner *pl, const struct plan_tablet *tb,
                         const struct layout *end, bool urgent, struct layout *out_to,
                         size_t *out_out, size_t *out_in)
{
    for (int in_region = 1; in_region >= 0; in_region--)
        for (size_t i = 0; i < tb->is.now.n; i++) {
            size_t old = tb->is.now.at[i].node;

            if (layout_find(end, old) != NULL ||
                (urgent && counts(pl, old) && allows(pl, tb->policy, old)) ||
                !find_successor(pl, tb, end, i, in_region == 1, out_to))
                continue;
            *out_out = old;
            *out_in = out_to->at[i].node;
            return true;
        }
    return false;
}

/* Where all is to be */

/* As if it were there already. */
static struct aim *shift(struct planner *pl, size_t tablet, const struct layout *to)
{
    struct plan_tablet *tb = &pl->tablets[tablet];

    if (pl->aims[tablet] == NULL) {
        pl->aims[tablet] = xcalloc(1, sizeof **pl->aims);
        pl->aims[tablet]->was = tb->is.now;
    }
    count_bytes(pl, tb, -1);
    remember(&tb->is, to);
    tb->is.now = *to;
    count_bytes(pl, tb, 1);
    return pl->aims[tablet];
}

static bool keeps_promise(const struct planner *pl, const struct policy *p, const struct layout *l)
{
    struct failure f;

    return p->n_survive == 0 || survive_most(&pl->undrained, p, l, p->survive, &f) >= p->n_survive;
}

/* There is no reason to leave it for the other one. */
static bool keeps_more(const struct planner *pl, const struct policy *p, const struct layout *now,
                       const struct layout *end)
{
    return is_allowed(pl, p, now) && keeps_promise(pl, p, now) && !keeps_promise(pl, p, end) &&
           !MUTATED(regions_before_promise);
}

static bool has_away(const struct planner *pl, const struct layout *l)
{
    for (size_t i = 0; i < l->n; i++)
        if (pl->t->nodes[l->at[i].node].state == NODE_AWAY)
            return true;
    return false;
}

/* What the policy wants, lost replicas replaced. A tablet stays where it is rather than break a promise, as nodes may be drained that cannot be spared; and while one that is to stay is
 * away, none that is there is given up for the policy: it may be lost. */
static void aim(struct planner *pl, size_t tablet)
{
    struct plan_tablet *tb = &pl->tablets[tablet];
    const struct policy *p = tb->policy;
    struct layout end;
    struct aim *a;
    bool waits = false;

    if (tb->back == NULL && places_keep(&pl->places, p, &tb->is.now))
        return;
    if (tb->back != NULL) {
        end = *tb->back;
    } else if (!layout_near(pl->t, p, &tb->is, pl->bytes, &end) ||
               keeps_more(pl, p, &tb->is.now, &end)) {
        pl->plan->n_stuck += !tb->by_default;
        return;
    } else {
        waits = has_away(pl, tb->by_default ? &tb->is.now : &end) && !MUTATED(away_counts_as_there);
    }
    if (layout_same(&tb->is.now, &end))
        return;
    pl->plan->n_stuck += waits && !tb->by_default;
    a = shift(pl, tablet, &end);
    a->by_policy = true;
    a->waits = waits;
}

/* All are found: back to where they are. */
static void step_back(struct planner *pl, size_t tablet)
{
    struct plan_tablet *tb = &pl->tablets[tablet];
    struct aim *a = pl->aims[tablet];

    if (a == NULL)
        return;
    count_bytes(pl, tb, -1);
    a->end = tb->is.now;
    tb->is.now = a->was;
    count_bytes(pl, tb, 1);
}

/* Steps to get there */

static enum step_reason why_out(const struct planner *pl, const struct aim *a, size_t node)
{
    if (is_up(pl, node))
        return a->by_policy ? REASON_POLICY : REASON_BYTES;
    return answers(pl, node) ? REASON_DRAIN : REASON_REPAIR;
}

/* In a single step, after which the tablet may be another job's: what is lost or drained is replaced, and no more if that will do. It waits rather than give up others while some are away. */
static void carry_at_once(struct planner *pl, size_t tablet, const struct aim *a)
{
    struct plan_tablet *tb = &pl->tablets[tablet], then = *tb;
    size_t out = pl->t->n, in = pl->t->n, n = 0;
    struct layout to;

    while (next_replace(pl, &then, &a->end, true, &to, &out, &in)) {
        then.is.now = to;
        n++;
    }
    if (layout_same(&tb->is.now, &a->end) || (n == 0 && a->waits))
        return;
    if (n != 1)
        out = in = pl->t->n;
    to = n == 0 ? a->end : then.is.now;
    change(pl, tablet, &to, &a->end, out, in, REASON_DRAIN);
}

/* On the way it has come to where it keeps the promise, and in the end it would not. */
static bool ends_early(const struct planner *pl, const struct plan_tablet *tb, const struct aim *a)
{
    return a->by_policy && tb->back == NULL && keeps_more(pl, tb->policy, &tb->is.now, &a->end);
}

static void carry(struct planner *pl, size_t tablet, bool repair)
{
    struct plan_tablet *tb = &pl->tablets[tablet];
    const struct aim *a = pl->aims[tablet];
    struct layout to;
    size_t out, in;

    if (a == NULL)
        return;
    if (tb->stays) {
        if (!repair)
            carry_at_once(pl, tablet, a);
        return;
    }
    while (!ends_early(pl, tb, a) &&
           next_replace(pl, tb, &a->end, repair || a->waits, &to, &out, &in))
        change(pl, tablet, &to, &a->end, out, in, why_out(pl, a, out));
    if (!repair && !layout_same(&tb->is.now, &a->end) && !ends_early(pl, tb, a) &&
        !(a->waits && is_allowed(pl, tb->policy, &tb->is.now)))
        change(pl, tablet, &a->end, &a->end, pl->t->n, pl->t->n,
               a->by_policy ? REASON_POLICY : REASON_BYTES);
}

/* How many more nodes may be lost; -1: none is away. */
static int spare(const struct planner *pl, const struct plan_tablet *tb)
{
    struct failure f;
    bool away = false;

    for (size_t i = 0; i < tb->is.now.n; i++)
        away |= !counts(pl, tb->is.now.at[i].node);
    return away ? (int)survive_most(pl->t, tb->policy, &tb->is.now, DOMAIN_NODE, &f) : -1;
}

static void repair_all(struct planner *pl)
{
    int *spares = xcalloc(pl->n, sizeof *spares);

    for (size_t i = 0; i < pl->n; i++)
        spares[i] = spare(pl, &pl->tablets[i]);
    for (int k = 0; k < POLICY_VOTERS_MAX; k++)
        for (size_t i = 0; i < pl->n; i++)
            if (spares[i] == k)
                carry(pl, i, true);
    free(spares);
}

/* Clients wait for a leader, and for no replica: so leaders go first. */
static void drain_leaders(struct planner *pl)
{
    for (size_t i = 0; i < pl->n; i++) {
        const struct plan_tablet *tb = &pl->tablets[i];
        size_t to;

        if (tb->leader == pl->t->n || pl->t->nodes[tb->leader].state != NODE_DRAINING ||
            tb->back != NULL)
            continue;
        to = wanted_leader(pl, tb);
        if (to < pl->t->n)
            lead(pl, i, to, REASON_DRAIN);
    }
}

/* Balance */

static struct place_region *region_of(struct planner *pl, size_t node)
{
    struct place_region *r = &pl->places.regions[pl->places.region_of[node]];

    if (!r->stale)
        return r;
    r->least = INT64_MAX;
    for (size_t i = 0; i < r->n; i++)
        if (is_up(pl, r->nodes[i]) && pl->bytes[r->nodes[i]] < r->least)
            r->least = pl->bytes[r->nodes[i]];
    r->stale = false;
    return r;
}

/* By how much nodes of the region may differ. */
static int64_t region_share(const struct place_region *r)
{
    int64_t share = r->n_up == 0 ? 0 : r->bytes / (int64_t)r->n_up / SHARE;

    if (r->uneven)
        share /= CLOSER;
    return share < BYTES_LEAST ? BYTES_LEAST : share;
}

/* The policy lets all replicas stay there. In doubt nothing is moved for balance. */
static bool may_stay(struct planner *pl, const struct plan_tablet *tb, const struct history *is)
{
    struct layout end;

    if (!pl->places.racks)
        return places_keep(&pl->places, tb->policy, &is->now);
    return layout_near(pl->t, tb->policy, is, pl->bytes, &end) && layout_same(&is->now, &end);
}

/* Its store keeps no rows of this tablet. */
static bool has_witnessed(const struct history *is, size_t node)
{
    const struct replica *left = layout_find(&is->left, node);

    return left != NULL && left->kind == REPLICA_WITNESS;
}

static bool is_overfull(const struct planner *pl, size_t node)
{
    return pl->t->nodes[node].capacity != 0 && pl->bytes[node] > pl->t->nodes[node].capacity;
}

/* Another node of the region that is so much emptier that the replica is better there, and where the policy lets it stay. */
static bool find_emptier(struct planner *pl, const struct plan_tablet *tb, size_t replica,
                         struct layout *out_to)
{
    size_t from = tb->is.now.at[replica].node, best = pl->t->n;
    const struct place_region *r = region_of(pl, from);
    int64_t most = pl->bytes[from] - pl->times * tb->bytes - region_share(r);

    if (is_overfull(pl, from))
        most = INT64_MAX; /* any node with room is better */
    if (r->least >= most)
        return false;
    for (size_t k = 0; k < r->n; k++) {
        size_t i = r->nodes[k];
        struct history to;

        if (pl->bytes[i] >= most || !is_up(pl, i) || layout_find(&tb->is.now, i) != NULL ||
            !node_has_room(&pl->t->nodes[i], pl->bytes[i], tb->bytes) ||
            has_witnessed(&tb->is, i) || (best < pl->t->n && pl->bytes[i] >= pl->bytes[best]))
            continue;
        to = tb->is;
        to.now.at[replica].node = (uint32_t)i;
        if (!may_stay(pl, tb, &to) || !is_safe(pl, tb->policy, &tb->is.now, &to.now, &tb->is.now))
            continue;
        best = i;
        *out_to = to.now;
    }
    return best < pl->t->n;
}

static bool share_bytes(struct planner *pl, size_t tablet)
{
    struct plan_tablet *tb = &pl->tablets[tablet];
    bool any = false;

    if (tb->defers_balance)
        return false;
    for (size_t i = 0; i < tb->is.now.n && tb->bytes > 0 && tb->back == NULL && !tb->stays; i++) {
        size_t from = tb->is.now.at[i].node;
        struct layout to;

        if (tb->is.now.at[i].kind == REPLICA_WITNESS || !is_up(pl, from) ||
            !find_emptier(pl, tb, i, &to))
            continue;
        (void)shift(pl, tablet, &to);
        region_of(pl, from)->uneven = true;
        any = true;
    }
    return any;
}

/* One node leads so many more than the other that it should give it a tablet. */
static bool leads_more(const struct planner *pl, size_t from, size_t to)
{
    return (pl->led[from] - pl->led[to] - pl->times) * pl->n_up * SHARE > pl->all_led;
}

static bool share_leaders(struct planner *pl, size_t tablet)
{
    struct plan_tablet *tb = &pl->tablets[tablet];
    bool any = false;
    size_t to;

    if (tb->leader == pl->t->n || tb->back != NULL || tb->stays)
        return false;
    for (size_t i = 0; i < tb->is.now.n; i++)
        any |= leads_more(pl, tb->leader, tb->is.now.at[i].node);
    to = any ? wanted_leader(pl, tb) : pl->t->n;
    if (to == pl->t->n || !leads_more(pl, tb->leader, to))
        return false;
    set_leader(pl, tb, to);
    return true;
}

/* The first of the policy's regions leads that has a voter which is up and well; where it names none, nobody is preferred. */
static void place_leader(struct planner *pl, size_t tablet)
{
    struct plan_tablet *tb = &pl->tablets[tablet];
    size_t to = wanted_leader(pl, tb);

    if (tb->back != NULL)
        return;
    if (tb->policy->leaders.n == 0 && tb->preferred < pl->t->n) {
        tb->preferred = pl->t->n;
        add_step(pl, tablet, STEP_PREFER, REASON_POLICY);
    }
    if (to == pl->t->n || tb->policy->leaders.n == 0 ||
        (tb->leader < pl->t->n && is_up(pl, tb->leader) &&
         compare_claims(pl, tb->policy, tb->leader, to) <= 0))
        return;
    lead(pl, tablet, to, REASON_POLICY);
}

/* Until nothing is gained any more: each move makes the sum of squares smaller, or what is above capacities, so that ends. First without a move that goes too far, as the large ones would find each
 * other on one node. */
static void settle(struct planner *pl, bool (*share)(struct planner *pl, size_t tablet))
{
    for (pl->times = 2; pl->times > 0; pl->times--) {
        bool any = true;

        while (any) {
            any = false;
            for (size_t i = 0; i < pl->n; i++)
                any |= share(pl, i);
        }
    }
}

static bool may_have(void *planner, size_t tablet, const struct layout *layout)
{
    struct planner *pl = planner;
    const struct plan_tablet *tb = &pl->tablets[tablet];

    return tb->back == NULL && !tb->stays && !tb->defers_balance &&
           may_stay(pl, tb, &(struct history){.now = *layout}) &&
           keeps_promise(pl, tb->policy, layout);
}

static void shift_all(struct planner *pl, const struct layout *to)
{
    for (size_t i = 0; i < pl->n; i++)
        if (!layout_same(&pl->tablets[i].is.now, &to[i]))
            (void)shift(pl, i, &to[i]);
}

/* L14. The proposal replaces the balanced placement only if it has few peers after being balanced
 * itself. So the next plan has no reason to change it. */
static void reduce_peers(struct planner *pl)
{
    const struct replica_sets_input in = {&pl->places, pl->tablets, pl->n, may_have, pl};
    struct layout *balanced, *proposed;

    for (size_t i = 0; i < pl->n; i++)
        if (pl->aims[i] != NULL && pl->aims[i]->by_policy) /* repairs and policies go first */
            return;
    if (pl->plan->n_stuck > 0 || pl->t->n <= REPLICA_SETS_PEERS_MAX + 1 ||
        replica_sets_most_peers(pl->t, pl->tablets, pl->n) <= REPLICA_SETS_PEERS_MAX)
        return;
    balanced = xcalloc(2 * pl->n, sizeof *balanced);
    proposed = balanced + pl->n;
    for (size_t i = 0; i < pl->n; i++) {
        balanced[i] = pl->tablets[i].is.now;
        proposed[i] = pl->aims[i] != NULL ? pl->aims[i]->was : balanced[i];
    }
    if (replica_sets_propose(&in, proposed)) {
        shift_all(pl, proposed);
        for (size_t i = 0; i < pl->places.n_regions; i++)
            pl->places.regions[i].uneven = false;
        settle(pl, share_bytes);
        if (replica_sets_most_peers(pl->t, pl->tablets, pl->n) > REPLICA_SETS_PEERS_MAX)
            shift_all(pl, balanced);
    }
    free(balanced);
}

/* One step for each that comes out elsewhere, however often it changed hands until then. */
static void settle_leaders(struct planner *pl)
{
    size_t *was = xcalloc(pl->n + 1, sizeof *was);

    for (size_t i = 0; i < pl->n; i++)
        was[i] = pl->tablets[i].leader;
    settle(pl, share_leaders);
    for (size_t i = 0; i < pl->n; i++) {
        size_t to = pl->tablets[i].leader;

        if (to == was[i])
            continue;
        set_leader(pl, &pl->tablets[i], was[i]);
        lead(pl, i, to, REASON_LEADERS);
    }
    free(was);
}

static void share_load(struct planner *pl)
{
    size_t *to = xcalloc(pl->n + 1, sizeof *to);

    hotspots_share(pl->t, pl->tablets, pl->n, to);
    for (size_t i = 0; i < pl->n; i++)
        if (to[i] != pl->tablets[i].leader)
            lead(pl, i, to[i], REASON_LOAD);
    free(to);
}

/* Somebody else moves it: it leaves a node that is drained, and where it comes to is not known. */
static bool moves_elsewhere(const struct planner *pl, const struct plan_tablet *tb)
{
    for (size_t i = 0; i < tb->is.now.n && tb->back != NULL; i++)
        if (pl->t->nodes[tb->is.now.at[i].node].state == NODE_DRAINING)
            return true;
    return false;
}

/* Where something is missing for a moment, or still moves, the others look as if they had too much, or too little. */
static bool sees_all(const struct planner *pl)
{
    bool all = !pl->t->partial;

    for (size_t i = 0; i < pl->t->n; i++)
        all &= pl->t->nodes[i].state != NODE_AWAY;
    for (size_t i = 0; i < pl->n && all; i++)
        all = !moves_elsewhere(pl, &pl->tablets[i]);
    return all;
}

static struct topology_node *undrained_nodes(const struct topology *t)
{
    struct topology_node *nodes = xcalloc(t->n, sizeof *nodes);

    for (size_t i = 0; i < t->n; i++) {
        nodes[i] = t->nodes[i];
        if (nodes[i].state == NODE_DRAINING)
            nodes[i].state = NODE_UP;
    }
    return nodes;
}

void plan_make(const struct topology *t, struct plan_tablet *tablets, size_t n, struct plan *out)
{
    struct planner pl = {.t = t,
                         .undrained = *t,
                         .tablets = tablets,
                         .n = n,
                         .plan = out,
                         .bytes = xcalloc(t->n, sizeof *pl.bytes),
                         .led = xcalloc(t->n, sizeof *pl.led),
                         .aims = xcalloc(n + 1, sizeof *pl.aims)};
    bool balances;

    *out = (struct plan){0};
    places_init(&pl.places, t);
    pl.undrained.nodes = undrained_nodes(t);
    for (size_t i = 0; i < t->n; i++)
        pl.n_up += is_up(&pl, i);
    pl.n_up += pl.n_up == 0; /* it divides */
    for (size_t i = 0; i < n; i++) {
        if (tablets[i].policy->leaders.n > 0 || tablets[i].preferred < t->n)
            tablets[i].leader = tablets[i].preferred; /* others may lead for a while */
        count_bytes(&pl, &tablets[i], 1);
        count_leader(&pl, &tablets[i], 1);
    }
    drain_leaders(&pl);
    balances = sees_all(&pl) || MUTATED(balance_in_the_dark);
    for (size_t i = 0; i < n; i++)
        aim(&pl, i);
    if (balances && !t->unmeasured) {
        settle(&pl, share_bytes);
        reduce_peers(&pl);
    }
    for (size_t i = 0; i < n; i++)
        step_back(&pl, i);
    repair_all(&pl);
    for (size_t i = 0; i < n; i++)
        carry(&pl, i, false);
    for (size_t i = 0; i < n; i++)
        place_leader(&pl, i);
    if (balances)
        settle_leaders(&pl);
    if (balances && out->n == 0)
        share_load(&pl);
    places_fini(&pl.places);
    free(pl.bytes);
    free(pl.led);
    for (size_t i = 0; i < n; i++)
        free(pl.aims[i]);
    free(pl.aims);
    free(pl.undrained.nodes);
}

void plan_fini(struct plan *p)
{
    free(p->steps);
    *p = (struct plan){0};
}
