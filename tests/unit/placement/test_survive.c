/* What is left of a policy's replicas after each failure. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/rng.h"
#include "placement/core/survive.h"

struct world {
    struct arena mem;
    struct topology t;
    struct policy p;
    struct layout l;
};

/* Nodes 1, 2 ...: a letter for the region, a digit for the zone in it; in capitals: it is down. */
static void make_world(struct world *w, const char *places, const char *policy)
{
    struct buf text = {0};
    struct err err;
    char line[80];

    arena_init(&w->mem, 0);
    for (size_t i = 0; places[2 * i] != '\0'; i++) {
        bool up = places[2 * i] >= 'a';
        int len = snprintf(line, sizeof line, "node %zu region=%c,zone=z%c%s\n", i + 1,
                           places[2 * i] | 0x20, places[2 * i + 1], up ? "" : " down");

        buf_put(&text, line, (size_t)len);
    }
    if (topology_parse(buf_bytes(&text), &w->mem, &w->t, &err) != ST_OK ||
        policy_parse(bytes_str(policy), &w->p, &err) != ST_OK)
        fail_msg("%s, %s: %s", places, policy, err.msg);
    buf_fini(&text);
}

static void close_world(struct world *w)
{
    arena_fini(&w->mem);
}

/* How many nodes, zones, regions may be lost, and the first failure of a zone or region that is too much. */
static void survived_is(const char *places, const char *policy, const char *expected)
{
    struct buf out = {0};
    struct failure f = {0};
    struct world w;
    struct err err;
    char most[3 * 4 + 1];
    int len = 0;

    make_world(&w, places, policy);
    if (layout_choose(&w.t, &w.p, &w.l, &err) != ST_OK)
        fail_msg("%s, %s: %s", places, policy, err.msg);
    for (int d = DOMAIN_NODE; d <= DOMAIN_REGION; d++)
        len += snprintf(most + len, sizeof most - (size_t)len, "%zu ",
                        survive_most(&w.t, &w.p, &w.l, (enum failure_domain)d, &f));
    buf_put(&out, most, (size_t)len);
    failure_print(&w.t, &f, &out);
    buf_put_u8(&out, 0);
    assert_string_equal(out.ptr, expected);
    buf_fini(&out);
    close_world(&w);
}

static void what_is_survived_is_known_of_common_layouts(void **state)
{
    (void)state;
    survived_is("a1a2a3", "voters (a 3)", "1 1 0 region a");
    survived_is("a1a1a1", "voters (a 3)", "1 0 0 region a");
    survived_is("a1a1a2a2", "voters (a 3)", "1 0 0 region a"); /* two are in one zone */
    survived_is("a1a2b1b2c1", "voters (a 2, b 2, c 1)", "2 2 1 regions a, b");
    survived_is("a1a2b1b2c1", "voters (a 2, b 2), witnesses (c 1)", "2 2 1 regions a, b");
    survived_is("a1b1", "voters (a 1, b 1)", "0 0 0 region a");
    survived_is("a1a2a3b1", "voters (a 3, b 1)",
                "1 1 0 region a"); /* four survive no more than three */
    survived_is("a1b1c1", "voters (a 1), witnesses (b 1, c 1)",
                "0 0 0 region a"); /* witnesses alone cannot lead */
    survived_is("a1a2a3a4a5", "voters (a 5)", "2 2 0 region a");
}

static void replicas_are_spread_over_zones_then_racks(void **state)
{
    static const char nodes[] = "node 1 region=a,zone=x,rack=r1\nnode 2 region=a,zone=x,rack=r1\n"
                                "node 3 region=a,zone=x,rack=r2\nnode 4 region=a,zone=y,rack=r1\n";
    struct world w;
    struct err err;

    (void)state;
    make_world(&w, "a1", "voters (a 2), witnesses (a 1)");
    assert_int_equal(topology_parse(bytes_str(nodes), &w.mem, &w.t, &err), ST_OK);
    assert_int_equal(layout_choose(&w.t, &w.p, &w.l, &err), ST_OK);
    assert_int_equal(w.t.nodes[w.l.at[0].node].node, 1);
    assert_int_equal(w.t.nodes[w.l.at[1].node].node, 4);
    assert_int_equal(w.t.nodes[w.l.at[2].node].node, 3);
    assert_int_equal(w.l.at[2].kind, REPLICA_WITNESS);
    w.t.nodes[0].replicas = 5; /* it has more than the others */
    assert_int_equal(layout_choose(&w.t, &w.p, &w.l, &err), ST_OK);
    assert_int_equal(w.t.nodes[w.l.at[0].node].node, 2);
    close_world(&w);
}

static void policy_without_nodes_is_refused_at_its_place(void **state)
{
    static const struct {
        const char *places, *policy, *msg, *more, *sqlstate;
        int position;
    } bad[] = {
        {"a1b1", "voters (a 1, mars 1)", "no node is in region \"mars\"",
         "Regions with nodes: a, b", "42704", 14},
        {"a1b1", "voters (a 1), residency (a, mars)", "no node is in region \"mars\"", "a, b",
         "42704", 29},
        {"a1a2b1", "voters (b 1, a 3)", "region \"a\" has too few nodes for 3 replicas",
         "2 nodes, 2 of them up", "53000", 14},
        {"a1A2b1", "voters (b 1, a 2)", "region \"a\" has too few nodes for 2 replicas",
         "2 nodes, 1 of them up", "53000", 14},
        {"a1a2", "voters (a 2), witnesses (a 1)", "for 3 replicas", "one replica of a tablet",
         "53000", 9},
    };

    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        struct world w;
        struct err err;

        make_world(&w, bad[i].places, bad[i].policy);
        assert_int_equal(layout_choose(&w.t, &w.p, &w.l, &err), ST_REJECT);
        if (strstr(err.msg, bad[i].msg) == NULL || err.position != bad[i].position ||
            strcmp(err.sqlstate, bad[i].sqlstate) != 0 ||
            (strstr(err.detail, bad[i].more) == NULL && strstr(err.hint, bad[i].more) == NULL))
            fail_msg("%s: %s %s; %s; %s at %d", bad[i].policy, err.sqlstate, err.msg, err.detail,
                     err.hint, err.position);
        close_world(&w);
    }
}

static void promise_that_is_not_kept_is_refused_with_the_failure_that_breaks_it(void **state)
{
    static const struct {
        const char *places, *policy, *detail;
        int position;
    } cases[] = {
        {"a1a2b1", "voters (a 2, b 1), survive region",
         "If region a is lost, 1 of 3 votes are left, and 2 are needed.", 28},
        {"a1a2a3", "survive 2 zones, voters (a 3)",
         "If zones a/z1, a/z2 are lost, 1 of 3 votes are left, and 2 are needed.", 9},
        {"a1b1c1", "voters (a 1), witnesses (b 1, c 1), survive node",
         "If node 1 is lost, only witnesses are left, and a witness cannot become leader.", 45},
        {"a1b1c1", "voters (a 1, b 1, c 1), survive region", NULL, 0},
        {"a1b1", "voters (a 1, b 1)", NULL, 0}, /* it promises nothing */
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct world w;
        struct err err;

        make_world(&w, cases[i].places, cases[i].policy);
        if (cases[i].detail == NULL) {
            assert_int_equal(policy_prove(&w.t, &w.p, &err), ST_OK);
        } else {
            assert_int_equal(policy_prove(&w.t, &w.p, &err), ST_REJECT);
            assert_string_equal(err.detail, cases[i].detail);
            assert_string_equal(err.sqlstate, "53000");
            assert_int_equal(err.position, cases[i].position);
        }
        close_world(&w);
    }
}

static void leader_goes_to_the_next_region_of_the_list(void **state)
{
    const struct {
        enum failure_domain domain;
        size_t lost;
        node_id leader;
    } cases[] = {
        {DOMAIN_NODE, 0, 4}, {DOMAIN_NODE, 3, 5}, {DOMAIN_REGION, 3, 3}, {DOMAIN_REGION, 2, 4}};
    struct aftermath after;
    struct world w;
    struct err err;

    (void)state;
    make_world(&w, "a1a2b1c1c2", "voters (a 2, b 1, c 2), leaders (c, b)");
    assert_int_equal(layout_choose(&w.t, &w.p, &w.l, &err), ST_OK);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct failure f = {.domain = cases[i].domain, .lost = {cases[i].lost}, .n = 1};

        survive_try(&w.t, &w.p, &w.l, &f, &after);
        assert_int_equal(after.outcome, OUTCOME_LEADS);
        assert_int_equal(w.t.nodes[after.leader].node, cases[i].leader);
    }
    close_world(&w);
}

/* The same question, asked stupidly: every set of nodes is lost, and who is there counts. */
static size_t most_by_hand(const struct world *w, enum failure_domain d)
{
    size_t least = SIZE_MAX;

    for (uint32_t set = 1; set < 1U << w->t.n; set++) {
        size_t votes = 0, rows = 0, domains = 0;
        bool whole = true;

        for (size_t i = 0; i < w->t.n; i++) {
            bool first = true;

            for (size_t k = 0; k < w->t.n && d != DOMAIN_NODE; k++) {
                if (!locality_same(&w->t.nodes[i].at, &w->t.nodes[k].at, d))
                    continue;
                whole &= (set >> i & 1) == (set >> k & 1);
                first &= k >= i;
            }
            domains += first && (set >> i & 1) != 0;
        }
        for (size_t i = 0; i < w->l.n_votes; i++) {
            bool there = (set >> w->l.at[i].node & 1) == 0;

            votes += there;
            rows += there && w->l.at[i].kind == REPLICA_VOTER;
        }
        if (whole && (2 * votes <= w->l.n_votes || rows == 0) && domains < least)
            least = domains;
    }
    return least - 1;
}

/* Does any other choice of as many nodes in each region survive more zones? */
static void no_layout_is_better(struct world *w, size_t most)
{
    const struct layout chosen = w->l;

    for (uint32_t set = 0; set < 1U << w->t.n; set++) {
        struct failure f = {0};
        struct layout l = {0};

        if ((size_t)__builtin_popcount(set) != chosen.n_votes)
            continue;
        for (size_t i = 0; i < w->t.n; i++)
            if ((set >> i & 1) != 0)
                l.at[l.n++].node = (uint32_t)i;
        l.n_votes = l.n;
        for (size_t r = 0; r < w->p.voters.n; r++) {
            uint32_t n = 0;

            for (size_t i = 0; i < l.n; i++)
                n += strcmp(w->t.nodes[l.at[i].node].at.region, w->p.voters.at[r].name) == 0;
            if (n != w->p.voters.at[r].n)
                l.n = 0;
        }
        if (l.n > 0 && survive_most(&w->t, &w->p, &l, DOMAIN_ZONE, &f) > most)
            fail_msg("another layout survives more");
    }
}

static void proof_and_layout_are_those_of_a_search_by_hand(void **state)
{
    enum { WORLDS = 1500 };
    size_t n_placed = 0;
    struct rng r;

    (void)state;
    rng_seed(&r, 7);
    for (int i = 0; i < WORLDS; i++) {
        char places[2 * 9 + 1] = "", policy[160];
        size_t n = rng_below(&r, 7) + 3;
        struct failure f = {0};
        struct world w;
        int len;

        for (size_t k = 0; k < n; k++)
            (void)snprintf(places + 2 * k, 3, "%c%d", "abc"[k < 3 ? k : rng_below(&r, 3)],
                           (int)rng_below(&r, 3));
        len = snprintf(policy, sizeof policy, "voters (a %d, b %d)", (int)rng_below(&r, 3) + 1,
                       (int)rng_below(&r, 3) + 1);
        if (i % 2 == 0)
            (void)snprintf(policy + len, sizeof policy - (size_t)len, ", witnesses (c %d)",
                           (int)rng_below(&r, 3) + 1);
        make_world(&w, places, policy);
        if (layout_choose(&w.t, &w.p, &w.l, NULL) == ST_OK) {
            n_placed++;
            for (int d = DOMAIN_NODE; d <= DOMAIN_REGION; d++) {
                size_t most = survive_most(&w.t, &w.p, &w.l, (enum failure_domain)d, &f);

                if (most != most_by_hand(&w, (enum failure_domain)d))
                    fail_msg("%s, %s: %zu %ss", places, policy, most,
                             domain_name((enum failure_domain)d));
                if (d == DOMAIN_ZONE && w.p.witnesses.n == 0)
                    no_layout_is_better(&w, most);
            }
        }
        close_world(&w);
    }
    assert_true(n_placed > WORLDS / 10);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_survived_is_known_of_common_layouts),
        cmocka_unit_test(replicas_are_spread_over_zones_then_racks),
        cmocka_unit_test(policy_without_nodes_is_refused_at_its_place),
        cmocka_unit_test(promise_that_is_not_kept_is_refused_with_the_failure_that_breaks_it),
        cmocka_unit_test(leader_goes_to_the_next_region_of_the_list),
        cmocka_unit_test(proof_and_layout_are_those_of_a_search_by_hand),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
