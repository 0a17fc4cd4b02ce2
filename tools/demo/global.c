/*
 * meridian demo --global: nine nodes in three regions, with the ways between them as long as in the world. A policy moves the data while clients in all regions write,
 * a region dies and comes back; what clients wait is predicted beforehand, and measured.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/demo/global_int.h"
#include "tools/placement/world.h"

enum {
    MEASURE_MS = 6000,
    MOVE_MS = 120000,
    BACK_MS = 60000,
    LOOK_MS = 200,
    HOUR_MS = 3600000,
    PAST_MS = 2500
};

const char *const global_regions[GLOBAL_REGIONS] = {"eu", "us", "asia"};
static const char *const localities[GLOBAL_NODES] = {
    "region=eu,zone=eu-1",     "region=eu,zone=eu-2",     "region=eu,zone=eu-3",
    "region=us,zone=us-1",     "region=us,zone=us-2",     "region=us,zone=us-3",
    "region=asia,zone=asia-1", "region=asia,zone=asia-2", "region=asia,zone=asia-3"};
static const int rtt_ms[GLOBAL_REGIONS][GLOBAL_REGIONS] = {{1, 30, 80}, {30, 1, 80}, {80, 80, 1}};

#define NEAR_POLICY "voters (eu 3)" /* where it begins */
#define WIDE_POLICY "voters (eu 2, us 2, asia 1), leaders (eu, us), survive region"

/* What is not yet as the policy wants it: tablets without five votes or a leader in eu, and the job that sees to that. */
static const char unsettled[] =
    "SELECT (SELECT count(*) FROM (SELECT r.tablet_id FROM meridian.replicas r JOIN meridian.nodes "
    "n ON n.node = r.node "
    "GROUP BY r.tablet_id HAVING sum(CASE WHEN r.kind = 'voter' THEN 1 ELSE 0 END) <> 5 "
    "OR sum(CASE WHEN r.leads AND n.region = 'eu' THEN 1 ELSE 0 END) <> 1) t) "
    "+ (SELECT count(*) FROM meridian.jobs WHERE kind = 'placement' AND state IN ('waiting', "
    "'running'))";

void global_options(struct local_options *o)
{
    o->n_nodes = GLOBAL_NODES;
    o->n_founders = GLOBAL_ZONES;
    o->localities = localities;
    o->net_faults = true;
}

/* Half of a round trip each way: the other node adds its half. */
static enum status set_ways(const struct local_cluster *lc, int node, struct err *err)
{
    char text[GLOBAL_NODES * 32];
    size_t len = 0;

    for (int i = 1; i <= GLOBAL_NODES; i++)
        if (i != node)
            len +=
                (size_t)snprintf(text + len, sizeof text - len, "%d delay=%dus\n", i,
                                 500 * rtt_ms[(node - 1) / GLOBAL_ZONES][(i - 1) / GLOBAL_ZONES]);
    return local_cluster_set_network(lc, node, text, err);
}

static bool start_nodes(struct local_cluster *lc, int first, int last)
{
    struct err err;
    enum status st = ST_OK;

    for (int i = first; i <= last; i++) {
        TRY(set_ways(lc, i, &err));
        TRY(local_cluster_start(lc, i, &err));
    }
    st = local_cluster_wait_writable(lc, BACK_MS, &err);
out:
    if (st != ST_OK)
        (void)fprintf(stderr, "demo: %s\n", err.msg);
    return st == ST_OK;
}

static bool run(struct mrd_conn *c, const char *sql)
{
    (void)printf("\n    %s;\n", sql);
    return mrd_run(c, sql, NULL) == MRD_OK || demo_failed(c, sql);
}

/* Until the policy is kept. */
static bool await_settled(struct mrd_conn *c, int ms)
{
    int64_t until = mono_now() + ms * (int64_t)NS_PER_MS;
    int64_t left = 1;

    while (left > 0 && mono_now() < until) {
        struct mrd_rows *r = NULL;

        if (mrd_query(c, unsettled, &r) != MRD_OK || mrd_next(r) != MRD_OK) {
            mrd_rows_close(r);
            return demo_failed(c, "querying the replicas");
        }
        left = mrd_get_int64(r, 0);
        mrd_rows_close(r);
        mono_sleep_until(mono_now() + LOOK_MS * (int64_t)NS_PER_MS);
    }
    if (left > 0)
        (void)fprintf(stderr, "demo: the policy was not satisfied within %d s\n", ms / 1000);
    return left == 0;
}

/* Predicted and measured */

/* As `meridian placement predict` does it; `lost`: a region that answers nobody, GLOBAL_REGIONS: none. */
struct forecast {
    const char *policy;
    size_t lost;
    struct prediction of[GLOBAL_REGIONS];
    bool known[GLOBAL_REGIONS];
};

static void lose(struct topology *t, size_t region)
{
    for (size_t i = 0; i < t->n; i++) {
        if (strcmp(t->nodes[i].at.region, global_regions[region]) != 0)
            continue;
        t->nodes[i].state = NODE_DOWN;
        for (size_t k = 0; k < t->n; k++)
            *topology_rtt(t, k, i) =
                (struct delay){HOUR_MS * (int64_t)NS_PER_MS, HOUR_MS * (int64_t)NS_PER_MS};
    }
}

static bool predict_all(struct mrd_conn *c, struct forecast *f)
{
    struct world w = {.conn = c};
    struct layout l;
    struct err err;
    bool ok;

    arena_init(&w.mem, 0);
    ok = world_ask_topology(&w) == PLACEMENT_OK;
    if (ok && (policy_parse(bytes_str(f->policy), &w.policy, &err) != ST_OK ||
               layout_choose(&w.topology, &w.policy, &l, &err) != ST_OK)) {
        (void)fprintf(stderr, "demo: %s\n", err.msg);
        ok = false;
    }
    if (ok && f->lost < GLOBAL_REGIONS)
        lose(&w.topology, f->lost);
    for (size_t i = 0; ok && i < GLOBAL_REGIONS; i++)
        f->known[i] =
            predict(&w.topology, &w.policy, &l, global_regions[i], &f->of[i], &err) == ST_OK;
    arena_fini(&w.mem);
    return ok;
}

static void print_cell(bool known, double ms)
{
    if (known)
        (void)printf("%9.1f ", ms);
    else
        (void)printf("%9s ", "-");
}

static void compare(const struct global_load *load, const struct forecast *f)
{
    static const enum operation ops[] = {OP_WRITE, OP_STRONG_READ, OP_STALE_READ};

    (void)printf(
        "\n"
        "    median, ms         single write          strong read           historical read\n"
        "    clients in         predicted  measured   predicted  measured   predicted  measured\n");
    for (size_t i = 0; i < GLOBAL_REGIONS; i++) {
        (void)printf("    %-17s", global_regions[i]);
        for (size_t k = 0; k < sizeof ops / sizeof *ops; k++) {
            int64_t took = recent_quantile(&load->clients[i].took[ops[k]], RECENT_MAX, 0.5);

            (void)printf("  ");
            print_cell(f->known[i], (double)f->of[i].op[ops[k]].p50_ns / NS_PER_MS);
            print_cell(took >= 0, (double)took / NS_PER_MS);
        }
        (void)printf("\n");
    }
    (void)printf("\n");
    (void)fflush(stdout);
}

/* The story */

static bool found(struct local_cluster *lc, struct mrd_conn *c)
{
    demo_say("Nine nodes are running in eu, us and asia, each in its own zone. Round trips: 30 ms "
             "between eu and us, 80 ms to asia, 1 ms within a region.\n"
             "  Data and logs: %s",
             local_cluster_dir(lc));
    demo_say("The console, on a node that stays up: http://127.0.0.1:%d/",
             local_cluster_http_port(lc, GLOBAL_NODES));
    demo_say("The cluster was bootstrapped in eu, which holds all replicas so far.");
    return run(c, "CREATE TABLE notes (id BIGINT PRIMARY KEY, region TEXT NOT NULL)") &&
           run(c, "ALTER TABLE notes SPLIT AT VALUES (1000000), (2000000)") && global_map(c);
}

static bool apply_policy(struct mrd_conn *c, struct global_load *load)
{
    struct forecast near = {.policy = NEAR_POLICY, .lost = GLOBAL_REGIONS},
                    wide = {.policy = WIDE_POLICY, .lost = GLOBAL_REGIONS};
    int64_t began, longest[GLOBAL_REGIONS];

    demo_say(
        "A client in each region repeatedly writes a note, reads it, and runs a historical read.");
    if (!global_load_measure(load, MEASURE_MS) || !predict_all(c, &near))
        return false;
    compare(load, &near);
    demo_say(
        "Losing eu would stop all writes. Change the placement while the clients keep running:");
    if (!predict_all(c, &wide) || !global_load_await(load, BACK_MS, longest))
        return false;
    began = mono_now();
    if (!run(c, "ALTER DATABASE meridian SET PLACEMENT (" WIDE_POLICY ")") ||
        !await_settled(c, MOVE_MS) || !global_load_await(load, BACK_MS, longest) || !global_map(c))
        return false;
    demo_say("All replicas are in place after %.0f s. No statement failed; the longest took %.0f "
             "ms in eu, %.0f in us, %.0f in asia.",
             (double)(mono_now() - began) / NS_PER_S, (double)longest[0] / NS_PER_MS,
             (double)longest[1] / NS_PER_MS, (double)longest[2] / NS_PER_MS);
    if (!global_load_measure(load, MEASURE_MS))
        return false;
    demo_say("Measured client latency, and the prediction made before any replica moved:");
    compare(load, &wide);
    return true;
}

static bool lose_region(struct local_cluster *lc, struct mrd_conn *c, struct global_load *load)
{
    struct forecast f = {.policy = WIDE_POLICY, .lost = 0};
    int64_t longest[GLOBAL_REGIONS];

    if (!predict_all(c, &f) || !global_load_await(load, BACK_MS, longest))
        return false;
    demo_say("SIGKILL to all nodes in eu.");
    for (int i = 1; i <= GLOBAL_ZONES; i++)
        local_cluster_kill(lc, i);
    if (!global_load_await(load, BACK_MS, longest)) {
        (void)fprintf(stderr, "demo: writes did not resume within %d ms\n", BACK_MS);
        return false;
    }
    demo_say("All clients continue: the longest pause was %.1f s in us, %.1f s in asia, and %.1f s "
             "for the client in eu, which reconnected to another region.",
             (double)longest[1] / NS_PER_S, (double)longest[2] / NS_PER_S,
             (double)longest[0] / NS_PER_S);
    if (!global_load_measure(load, MEASURE_MS) || !global_map(c))
        return false;
    compare(load, &f);
    return true;
}

static bool heal_region(struct local_cluster *lc, struct mrd_conn *c, struct global_load *load)
{
    int64_t began = mono_now();

    demo_say("Restarting the nodes in eu.");
    if (!start_nodes(lc, 1, GLOBAL_ZONES) || !await_settled(c, BACK_MS) || !global_map(c))
        return false;
    demo_say("After %.0f s they have caught up and are the leaders again.",
             (double)(mono_now() - began) / NS_PER_S);
    return !load->failed;
}

static bool story(struct local_cluster *lc, struct mrd_conn *c, struct global_load *load)
{
    if (!found(lc, c))
        return false;
    demo_part("A policy, live");
    mono_sleep_until(mono_now() + PAST_MS * (int64_t)NS_PER_MS); /* the table, too, needs a past */
    if (!global_load_start(load, lc) || !apply_policy(c, load))
        return false;
    demo_part("A region dies");
    return lose_region(lc, c, load) && heal_region(lc, c, load);
}

bool demo_global(struct local_cluster *lc)
{
    struct global_load *load = xcalloc(1, sizeof *load);
    char where[DEMO_WHERE_MAX];
    struct mrd_conn *c = NULL;
    bool ok;

    demo_part("Three regions");
    local_cluster_where(lc, GLOBAL_ZONES + 1, where, sizeof where); /* us: it is not killed */
    ok = start_nodes(lc, 1, GLOBAL_ZONES) && start_nodes(lc, GLOBAL_ZONES + 1, GLOBAL_NODES) &&
         mrd_connect(where, &c, NULL) == MRD_OK && story(lc, c, load);
    global_load_stop(load);
    ok = ok && global_load_check(load, c);
    free(load);
    mrd_close(c);
    return ok;
}
