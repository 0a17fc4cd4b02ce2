/* Plans: safe at each step, even at the end, and then there is nothing left to do. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/rng.h"
#include "placement/core/places.h"
#include "placement/core/plan.h"

enum { NODES_MAX = 14, TABLETS_MAX = 80, POLICIES = 3, DOMAINS = DOMAIN_REGION + 1, MB = 1 << 20 };

struct world {
    struct arena mem;
    struct topology t;
    struct policy policies[POLICIES];
    struct plan_tablet tablets[TABLETS_MAX];
    size_t n;
};

static void make_nodes(struct world *w, const char *const *places, size_t n)
{
    memset(w, 0, sizeof *w);
    arena_init(&w->mem, 0);
    topology_init(&w->t, n, &w->mem);
    for (size_t i = 0; i < n; i++) {
        w->t.nodes[i].node = (node_id)i + 1;
        (void)snprintf(w->t.nodes[i].at.region, LOCALITY_NAME_MAX, "%c", places[i][0]);
        (void)snprintf(w->t.nodes[i].at.zone, LOCALITY_NAME_MAX, "%s", places[i]);
    }
}

static void set_policy(struct world *w, size_t i, const char *text)
{
    struct err err;

    if (policy_parse(bytes_str(text), &w->policies[i], &err) != ST_OK)
        fail_msg("%s: %s", text, err.msg);
}

/* A tablet with voters on these nodes; the first one leads. */
static void add_tablet(struct world *w, size_t policy, const char *nodes, int64_t mb)
{
    struct plan_tablet *tb = &w->tablets[w->n++];

    *tb = (struct plan_tablet){.group = w->n, .policy = &w->policies[policy], .bytes = mb * MB};
    for (; *nodes != '\0'; nodes++)
        tb->is.now.at[tb->is.now.n++] = (struct replica){(uint32_t)(*nodes - '1'), REPLICA_VOTER};
    tb->is.now.n_votes = tb->is.now.n;
    tb->leader = tb->is.now.at[0].node;
    tb->preferred = tb->policy->leaders.n > 0 ? tb->leader : w->t.n;
}

static void survived(const struct world *w, const struct plan_tablet *tb, size_t out[DOMAINS])
{
    struct failure f;

    for (int d = 0; d < DOMAINS; d++)
        out[d] = survive_most(&w->t, tb->policy, &tb->is.now, (enum failure_domain)d, &f);
}

static bool some_voter_stays(const struct world *w, const struct layout *now,
                             const struct layout *to)
{
    for (size_t i = 0; i < now->n; i++) {
        const struct replica *r = layout_find(to, now->at[i].node);

        if (now->at[i].kind == REPLICA_VOTER && r != NULL && r->kind == REPLICA_VOTER &&
            w->t.nodes[r->node].state == NODE_UP)
            return true;
    }
    return false;
}

/* Carries a step out on `now`, after looking whether it can be done. */
static void apply(const struct world *w, const struct plan_step *s, struct plan_tablet *now)
{
    struct layout expected = now->is.now;

    if (s->kind == STEP_LEAD || s->kind == STEP_PREFER) {
        const struct replica *r = layout_find(&now->is.now, s->in);

        assert_non_null(r);
        assert_int_equal(r->kind, REPLICA_VOTER);
        assert_int_equal(w->t.nodes[s->in].state, NODE_UP);
        assert_int_not_equal(s->in, now->leader);
        now->leader = s->in;
        return;
    }
    for (size_t i = 0; i < expected.n && s->kind == STEP_REPLACE; i++)
        if (expected.at[i].node == s->out)
            expected.at[i].node = (uint32_t)s->in;
    if (s->kind == STEP_REPLACE)
        assert_true(layout_same(&expected, &s->to));
    for (size_t i = 0; i < s->to.n; i++) /* nothing is copied to who is away */
        assert_true(layout_find(&now->is.now, s->to.at[i].node) != NULL ||
                    w->t.nodes[s->to.at[i].node].state == NODE_UP);
    if (now->leader < w->t.n && w->t.nodes[now->leader].state == NODE_UP &&
        layout_find(&s->to, now->leader) == NULL && some_voter_stays(w, &now->is.now, &s->to))
        fail_msg("who leads goes without handing over");
    now->is.now = s->to;
    if (now->leader < w->t.n && layout_find(&s->to, now->leader) == NULL)
        now->leader = w->t.n;
}

/* Plans, looks at every step, and whether there is more to do. Returns the number of steps. */
static size_t check_plan(struct world *w)
{
    struct plan_tablet *now = test_malloc(sizeof w->tablets);
    size_t(*before)[DOMAINS] = test_malloc(TABLETS_MAX * sizeof *before);
    size_t(*end)[DOMAINS] = test_malloc(TABLETS_MAX * sizeof *end);
    struct plan p, again;
    size_t n;

    memcpy(now, w->tablets, sizeof w->tablets);
    for (size_t i = 0; i < w->n; i++)
        survived(w, &now[i], before[i]);
    plan_make(&w->t, w->tablets, w->n, &p);
    for (size_t i = 0; i < w->n; i++)
        survived(w, &w->tablets[i], end[i]);
    for (size_t i = 0; i < p.n; i++) {
        size_t k = p.steps[i].tablet, at[DOMAINS];

        apply(w, &p.steps[i], &now[k]);
        survived(w, &now[k], at);
        for (int d = 0; d < DOMAINS; d++)
            if (at[d] < before[k][d] && at[d] < end[k][d])
                fail_msg("step %zu: tablet %zu survives %zu %ss, before %zu, in the end %zu", i, k,
                         at[d], domain_name((enum failure_domain)d), before[k][d], end[k][d]);
    }
    for (size_t i = 0; i < w->n; i++)
        assert_true(layout_same(&now[i].is.now, &w->tablets[i].is.now));
    plan_make(&w->t, w->tablets, w->n, &again);
    if (again.n != 0)
        fail_msg("after %zu steps %zu more, the first for %s", p.n, again.n,
                 step_reason_name(again.steps[0].reason));
    n = p.n;
    plan_fini(&p);
    plan_fini(&again);
    test_free(now);
    test_free(before);
    test_free(end);
    return n;
}

static void dead_replica_is_replaced_in_its_region(void **state)
{
    static const char *const places[] = {"a1", "a2", "a3", "a3", "b1"};
    struct world w;
    struct plan p;

    (void)state;
    make_nodes(&w, places, 5);
    set_policy(&w, 0, "voters (a 3), survive zone");
    add_tablet(&w, 0, "123", 100);
    w.t.nodes[2].state = NODE_DOWN;
    plan_make(&w.t, w.tablets, 1, &p);
    assert_int_equal(p.n, 1);
    assert_int_equal(p.steps[0].kind, STEP_REPLACE);
    assert_int_equal(p.steps[0].reason, REASON_REPAIR);
    assert_int_equal(p.steps[0].out, 2);
    assert_int_equal(p.steps[0].in, 3);
    assert_int_equal(p.steps[0].copied, 100 * MB);
    plan_fini(&p);
    w.t.nodes[1].state = NODE_DOWN; /* nobody is left in its place */
    assert_int_equal(check_plan(&w), 0);
    arena_fini(&w.mem);
}

/* Three votes in three regions become five: with four in between, two of them in one region, that region could not be lost. */
static void more_voters_come_all_at_once_where_one_would_be_a_risk(void **state)
{
    static const char *const places[] = {"a1", "a2", "b1", "b2", "c1"};
    struct world w;
    struct plan p;

    (void)state;
    make_nodes(&w, places, 5);
    set_policy(&w, 0, "voters (a 2, b 2, c 1), leaders (b), survive region");
    add_tablet(&w, 0, "135", 100);
    plan_make(&w.t, w.tablets, 1, &p);
    assert_int_equal(p.n, 2);
    assert_int_equal(p.steps[0].kind, STEP_MEMBERS);
    assert_int_equal(p.steps[0].copied, 200 * MB);
    assert_int_equal(p.steps[1].kind, STEP_PREFER);
    assert_int_equal(w.t.nodes[p.steps[1].in].at.region[0], 'b');
    plan_fini(&p);
    arena_fini(&w.mem);
}

static void new_node_gets_its_share_and_then_nothing_moves(void **state)
{
    static const char *const places[] = {"a1", "a2", "a3", "a3"};
    int64_t bytes[4] = {0}, leaders[4] = {0}, all = 0;
    struct world w;
    size_t steps;

    (void)state;
    make_nodes(&w, places, 4);
    set_policy(&w, 0, "voters (a 3), survive zone");
    for (int i = 0; i < 60; i++)
        add_tablet(&w, 0, i % 3 == 0 ? "123" : i % 3 == 1 ? "213" : "321", 100 + i % 7);
    steps = check_plan(&w);
    for (size_t i = 0; i < w.n; i++) {
        for (size_t k = 0; k < 3; k++)
            bytes[w.tablets[i].is.now.at[k].node] += w.tablets[i].bytes;
        leaders[w.tablets[i].leader]++;
        all += w.tablets[i].bytes;
    }
    /* Zones 1 and 2 have one node each: only what zone 3 has can be shared. */
    assert_in_range(bytes[2], all * 45 / 100, all * 55 / 100);
    assert_in_range(bytes[3], all * 45 / 100, all * 55 / 100);
    for (size_t i = 0; i < 4; i++)
        assert_in_range(leaders[i], 13, 17);
    assert_in_range(steps, 30, 60);
    arena_fini(&w.mem);
}

static void balance_lasts_while_tablets_grow_by_chance(void **state)
{
    static const char *const places[] = {"a1", "a2", "a3", "a4", "a5"};
    struct world w;
    struct rng r;

    (void)state;
    rng_seed(&r, 1);
    make_nodes(&w, places, 5);
    set_policy(&w, 0, "voters (a 3)");
    for (int i = 0; i < 60; i++)
        add_tablet(&w, 0, "123", 100);
    assert_true(check_plan(&w) > 0);
    for (int round = 0; round < 20; round++) {
        for (size_t i = 0; i < w.n; i++)
            w.tablets[i].bytes += rng_between(&r, 0, 10) * MB;
        assert_int_equal(check_plan(&w), 0);
    }
    arena_fini(&w.mem);
}

static int64_t mb_on(const struct world *w, size_t node)
{
    int64_t sum = 0;

    for (size_t i = 0; i < w->n; i++)
        sum += layout_find(&w->tablets[i].is.now, node) != NULL ? w->tablets[i].bytes / MB : 0;
    return sum;
}

static void node_is_not_filled_above_its_capacity_and_a_full_one_gets_nothing(void **state)
{
    static const char *const places[] = {"a1", "a1", "a1", "a1", "a1", "a1"};
    struct world w;

    (void)state;
    make_nodes(&w, places, 6);
    set_policy(&w, 0, "voters (a 3)");
    for (int i = 0; i < 20; i++)
        add_tablet(&w, 0, "123", 100);
    w.t.nodes[0].capacity = w.t.nodes[3].capacity = 550 * MB;
    w.t.nodes[5].full = true;
    (void)check_plan(&w);
    assert_int_equal(mb_on(&w, 0), 500);
    assert_int_equal(mb_on(&w, 3), 500);
    assert_int_equal(mb_on(&w, 5), 0);
    arena_fini(&w.mem);
}

/* The leader of the second one is preferred; the third one is led elsewhere. */
static void drained_node_loses_its_leaders_and_then_its_replicas(void **state)
{
    static const char *const places[] = {"a1", "a2", "a3", "a3"};
    static const struct {
        size_t tablet;
        enum step_kind kind;
        enum step_reason reason;
    } expected[] = {{0, STEP_LEAD, REASON_DRAIN},
                    {1, STEP_PREFER, REASON_DRAIN},
                    {0, STEP_REPLACE, REASON_DRAIN},
                    {1, STEP_REPLACE, REASON_DRAIN},
                    {2, STEP_REPLACE, REASON_DRAIN}};
    struct world w;
    struct plan p;

    (void)state;
    make_nodes(&w, places, 4);
    set_policy(&w, 0, "voters (a 3)");
    set_policy(&w, 1, "voters (a 3), leaders (a)");
    add_tablet(&w, 0, "312", 100);
    add_tablet(&w, 1, "312", 100);
    add_tablet(&w, 0, "123", 100);
    w.t.nodes[2].state = NODE_DRAINING;
    plan_make(&w.t, w.tablets, w.n, &p);
    assert_in_range(p.n, 5, 6); /* leaders may be shared at the end */
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal(p.steps[i].tablet, expected[i].tablet);
        assert_int_equal(p.steps[i].kind, expected[i].kind);
        assert_int_equal(p.steps[i].reason, expected[i].reason);
    }
    for (size_t i = 0; i < w.n; i++)
        assert_null(layout_find(&w.tablets[i].is.now, 2));
    plan_fini(&p);
    assert_int_equal(check_plan(&w), 0);
    arena_fini(&w.mem);
}

static void tablet_goes_back_where_it_was(void **state)
{
    static const char *const places[] = {"a1", "a2", "a3", "b1", "b2"};
    const struct layout was = {{{0, REPLICA_VOTER}, {1, REPLICA_VOTER}, {2, REPLICA_VOTER}}, 3, 3};
    struct world w;
    struct plan p;

    (void)state;
    make_nodes(&w, places, 5);
    set_policy(&w, 0, "voters (b 2)");
    add_tablet(&w, 0, "453", 100);
    w.tablets[0].back = &was;
    plan_make(&w.t, w.tablets, 1, &p);
    assert_int_equal(p.n, 3); /* two replicas, and the leader before it goes */
    assert_true(layout_same(&w.tablets[0].is.now, &was));
    plan_fini(&p);
    arena_fini(&w.mem);
}

static void nobody_stays_preferred_without_a_reason(void **state)
{
    static const char *const places[] = {"a1", "a2", "a3"};
    struct world w;
    struct plan p;

    (void)state;
    make_nodes(&w, places, 3);
    set_policy(&w, 0, "voters (a 3)");
    add_tablet(&w, 0, "123", 100);
    w.tablets[0].preferred = 0;
    plan_make(&w.t, w.tablets, 1, &p);
    assert_int_equal(p.n, 1);
    assert_int_equal(p.steps[0].kind, STEP_PREFER);
    assert_int_equal(p.steps[0].in, w.t.n);
    plan_fini(&p);
    assert_int_equal(check_plan(&w), 0);
    arena_fini(&w.mem);
}

static void lead_goes_down_the_regions_while_nodes_are_slow_or_away_and_comes_back(void **state)
{
    static const char *const places[] = {"a1", "a2", "c1", "b1", "b2"};
    struct world w;

    (void)state;
    make_nodes(&w, places, 5);
    set_policy(&w, 0, "voters (a 2, b 2, c 1), leaders (a, b)");
    add_tablet(&w, 0, "12345", 100);
    w.t.nodes[0].slow = true;
    assert_int_equal(check_plan(&w), 1);
    assert_int_equal(w.tablets[0].preferred, 1);
    w.t.nodes[1].state = NODE_AWAY;
    assert_int_equal(check_plan(&w), 1);
    assert_int_equal(w.tablets[0].preferred, 3);
    w.t.nodes[0].slow = false;
    assert_int_equal(check_plan(&w), 1);
    assert_int_equal(w.tablets[0].preferred, 0);
    arena_fini(&w.mem);
}

/* Twelve tablets, led evenly; the first node leads the three busy ones. */
static void make_hot_spot(struct world *w, struct tablet_load busy)
{
    static const char *const places[] = {"a1", "a2", "a3"};

    make_nodes(w, places, 3);
    set_policy(w, 0, "voters (a 3)");
    for (int i = 0; i < 12; i++) {
        add_tablet(w, 0, i < 4 ? "123" : i < 8 ? "213" : "312", 100);
        w->tablets[i].load = i < 3 ? busy : (struct tablet_load){true, 5, 15, false};
    }
}

static void busy_tablets_are_led_apart_and_each_node_leads_as_many_as_before(void **state)
{
    int64_t load[3] = {0}, led[3] = {0};
    struct world w;

    (void)state;
    make_hot_spot(&w, (struct tablet_load){true, 5000, 5500, false});
    assert_int_equal(check_plan(&w), 4);
    for (size_t i = 0; i < w.n; i++) {
        load[w.tablets[i].leader] += w.tablets[i].load.least;
        led[w.tablets[i].leader]++;
    }
    for (size_t i = 0; i < 3; i++) {
        assert_in_range(load[i], 5000, 5100);
        assert_int_equal(led[i], 4);
    }
    arena_fini(&w.mem);
}

static void load_that_is_slight_unsteady_or_not_measured_moves_nothing(void **state)
{
    static const struct tablet_load loads[] = {
        {true, 50, 60, false}, {true, 0, 90000, false}, {false, 0, 0, false}};
    struct world w;

    (void)state;
    for (size_t i = 0; i < sizeof loads / sizeof *loads; i++) {
        make_hot_spot(&w, loads[i]);
        assert_int_equal(check_plan(&w), 0);
        arena_fini(&w.mem);
    }
    make_hot_spot(&w, (struct tablet_load){true, 5000, 5500, false});
    w.tablets[4].load.known = w.tablets[8].load.known = false; /* they may be as busy */
    assert_int_equal(check_plan(&w), 0);
    arena_fini(&w.mem);
}

/* Random worlds */

static size_t make_counts(struct rng *r, const char *word, uint32_t most, char *out, size_t size)
{
    size_t len = (size_t)snprintf(out, size, "%s (", word), n = 0;

    for (char c = 'a'; c <= 'c'; c++)
        if (n == 0 || rng_chance(r, 0.6))
            len += (size_t)snprintf(out + len, size - len, "%s%c %d", n++ > 0 ? ", " : "", c,
                                    (int)rng_below(r, most) + 1);
    return len + (size_t)snprintf(out + len, size - len, ")");
}

static void make_random_policy(struct rng *r, struct world *w, size_t i)
{
    char text[256];
    size_t len = make_counts(r, "voters", 2, text, sizeof text);

    if (rng_chance(r, 0.3))
        len += make_counts(r, ", witnesses", 1, text + len, sizeof text - len);
    if (rng_chance(r, 0.3))
        len += make_counts(r, ", read replicas", 1, text + len, sizeof text - len);
    if (rng_chance(r, 0.5))
        (void)snprintf(text + len, sizeof text - len, ", leaders (a)");
    set_policy(w, i, text);
}

static void make_random_world(struct rng *r, struct world *w)
{
    static const char *const zones[] = {"a1", "b1", "c1", "a2", "b2", "c2", "a3", "b3", "c3"};
    const char *places[NODES_MAX];
    size_t n = 5 + rng_below(r, NODES_MAX - 4);

    for (size_t i = 0; i < n; i++)
        places[i] = zones[i < 3 ? i : rng_below(r, 9)];
    make_nodes(w, places, n);
    for (size_t i = 0; i < POLICIES; i++)
        make_random_policy(r, w, i);
    w->n = rng_below(r, TABLETS_MAX) + 1;
    for (size_t i = 0; i < w->n; i++) {
        struct plan_tablet *tb = &w->tablets[i];

        /* It was placed for one policy, by and by, and has another one now. */
        *tb = (struct plan_tablet){.group = i + 1,
                                   .policy = &w->policies[rng_below(r, POLICIES)],
                                   .leader = n,
                                   .bytes = rng_between(r, 0, 1000) * MB,
                                   .load = {true, 0, rng_between(r, 0, 100), false}};
        for (size_t k = 0; k < n; k++)
            w->t.nodes[k].replicas = rng_between(r, 0, 5);
        if (layout_choose(&w->t, &w->policies[rng_below(r, POLICIES)], &tb->is.now, NULL) != ST_OK)
            w->n = i;
        else
            tb->leader = tb->is.now.at[0].node;
        tb->preferred = tb->policy->leaders.n > 0 ? tb->leader : n;
    }
    for (size_t i = 0; i < n; i++)
        if (rng_chance(r, 0.1))
            w->t.nodes[i].state = NODE_DOWN;
}

/* What saves the closer look must know as much. */
static void tablet_that_keeps_its_places_would_get_the_same(void **state)
{
    size_t n_kept = 0, n_all = 0;
    struct rng r;

    (void)state;
    for (uint64_t seed = 1; seed <= 500; seed++) {
        int64_t used[NODES_MAX];
        struct places ps;
        struct world w;

        rng_seed(&r, seed);
        make_random_world(&r, &w);
        places_init(&ps, &w.t);
        for (size_t i = 0; i < w.n; i++) {
            const struct plan_tablet *tb = &w.tablets[i];
            struct layout l;
            bool same;

            for (size_t k = 0; k < w.t.n; k++)
                used[k] = rng_between(&r, 0, 100);
            same = layout_near(&w.t, tb->policy, &tb->is, used, &l) && layout_same(&l, &tb->is.now);
            assert_true(same || !places_keep(&ps, tb->policy, &tb->is.now));
            n_kept += places_keep(&ps, tb->policy, &tb->is.now);
            n_all += same;
        }
        places_fini(&ps);
        arena_fini(&w.mem);
    }
    assert_true(n_kept > 0 && n_kept >= n_all * 9 / 10);
}

static void every_step_in_any_world_is_safe_and_the_next_plan_is_empty(void **state)
{
    enum { WORLDS = 1000 };
    size_t n_steps = 0;
    struct rng r;

    (void)state;
    for (uint64_t seed = 1; seed <= WORLDS; seed++) {
        struct world w;

        rng_seed(&r, seed);
        make_random_world(&r, &w);
        if (seed % 3 == 0)
            w.t.nodes[rng_below(&r, w.t.n)].capacity = rng_between(&r, 1, 10000) * MB;
        n_steps += check_plan(&w);
        arena_fini(&w.mem);
    }
    assert_true(n_steps > 10 * WORLDS);
}

static void count_led(const struct world *w, size_t out[static NODES_MAX + 1])
{
    memset(out, 0, (NODES_MAX + 1) * sizeof *out);
    for (size_t i = 0; i < w->n; i++)
        out[w->tablets[i].leader]++;
}

static void load_in_any_world_is_shared_by_one_plan(void **state)
{
    size_t n_steps = 0, before[NODES_MAX + 1], after[NODES_MAX + 1];
    struct rng r;

    (void)state;
    for (uint64_t seed = 1; seed <= 200; seed++) {
        struct world w;
        struct plan p;

        rng_seed(&r, seed);
        make_random_world(&r, &w);
        plan_make(&w.t, w.tablets, w.n, &p);
        plan_fini(&p);
        count_led(&w, before);
        for (size_t i = 0; i < w.n; i++) {
            int64_t load = rng_between(&r, 0, rng_chance(&r, 0.3) ? 5000 : 50);

            w.tablets[i].load = (struct tablet_load){true, load, load + load / 10, false};
        }
        plan_make(&w.t, w.tablets, w.n, &p);
        n_steps += p.n;
        plan_fini(&p);
        count_led(&w, after);
        assert_memory_equal(before, after, sizeof before);
        assert_int_equal(check_plan(&w), 0);
        arena_fini(&w.mem);
    }
    assert_true(n_steps > 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dead_replica_is_replaced_in_its_region),
        cmocka_unit_test(more_voters_come_all_at_once_where_one_would_be_a_risk),
        cmocka_unit_test(new_node_gets_its_share_and_then_nothing_moves),
        cmocka_unit_test(node_is_not_filled_above_its_capacity_and_a_full_one_gets_nothing),
        cmocka_unit_test(balance_lasts_while_tablets_grow_by_chance),
        cmocka_unit_test(drained_node_loses_its_leaders_and_then_its_replicas),
        cmocka_unit_test(tablet_goes_back_where_it_was),
        cmocka_unit_test(lead_goes_down_the_regions_while_nodes_are_slow_or_away_and_comes_back),
        cmocka_unit_test(nobody_stays_preferred_without_a_reason),
        cmocka_unit_test(busy_tablets_are_led_apart_and_each_node_leads_as_many_as_before),
        cmocka_unit_test(load_that_is_slight_unsteady_or_not_measured_moves_nothing),
        cmocka_unit_test(tablet_that_keeps_its_places_would_get_the_same),
        cmocka_unit_test(load_in_any_world_is_shared_by_one_plan),
        cmocka_unit_test(every_step_in_any_world_is_safe_and_the_next_plan_is_empty),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
