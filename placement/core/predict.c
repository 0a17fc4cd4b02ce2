#include "placement/core/predict.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/rng.h"
#include "base/sort.h"

#define SEED 20260217
#define NORMAL_99 \
    2.3263478740408408 /* 99 of 100 values of a normal distribution lie below so many deviations */

struct world {
    const struct topology *t;
    const struct layout *l;
    size_t gateways[TOPOLOGY_NODES_MAX], n_gateways;
    size_t leaders[POLICY_VOTERS_MAX], n_leaders;
    struct rng rng;
};

static double normal(struct rng *r)
{
    double u = 1 - rng_unit(r), v = rng_unit(r); /* u > 0 */

    return sqrt(-2 * log(u)) * cos(2 * M_PI * v);
}

/* Log-normal: never negative, with a long tail to the right, as networks and disks are. */
static double draw(struct rng *r, const struct delay *d)
{
    if (d->p50_ns <= 0 || d->p99_ns <= d->p50_ns)
        return (double)d->p50_ns;
    return (double)d->p50_ns *
           exp(log((double)d->p99_ns / (double)d->p50_ns) / NORMAL_99 * normal(r));
}

/* Until a majority has synced what the leader sends. */
static double replicate(struct world *w, size_t leader)
{
    double acks[POLICY_VOTERS_MAX];

    for (size_t i = 0; i < w->l->n_votes; i++) {
        size_t node = w->l->at[i].node;

        acks[i] = draw(&w->rng, topology_rtt(w->t, leader, node)) +
                  draw(&w->rng, &w->t->nodes[node].sync);
    }
    qsort(acks, w->l->n_votes, sizeof *acks, sort_double);
    return acks[w->l->n_votes / 2];
}

/* From when the leader takes its timestamp, which lies a bound ahead of its clock, until it has passed on clocks that may be a bound behind. */
static double commit_wait(const struct world *w, size_t leader)
{
    return 2 * (double)w->t->nodes[leader].clock_ns;
}

static double larger(double a, double b)
{
    return a > b ? a : b;
}

static bool has_rows(const struct layout *l, size_t node)
{
    const struct replica *r = layout_find(l, node);

    return r != NULL && r->kind != REPLICA_WITNESS;
}

enum { WAIT = OPERATIONS, SHOWN_WAIT, COLUMNS };

/* There and back, from a client's node that is not the leader, unless there is no other. */
static double ask(struct world *w, size_t leader)
{
    size_t gateway;

    do
        gateway = w->gateways[rng_below(&w->rng, w->n_gateways)];
    while (gateway == leader && w->n_gateways > 1);
    return draw(&w->rng, topology_rtt(w->t, gateway, leader));
}

/* One client, once. */
static void draw_all(struct world *w, double out[COLUMNS])
{
    double tablets[2], asked = 0;

    for (int i = 1; i >= 0; i--) {
        size_t leader = w->leaders[rng_below(&w->rng, w->n_leaders)];
        double round = replicate(w, leader);

        asked = ask(w, leader);
        out[WAIT] = commit_wait(w, leader);
        out[SHOWN_WAIT] = larger(0, out[WAIT] - round);
        tablets[i] = asked + round + out[SHOWN_WAIT];
    }
    out[OP_COMMIT] = tablets[0];
    out[OP_COMMIT_TWO] = larger(tablets[0], tablets[1]);
    out[OP_WRITE] = tablets[0] + asked;
    out[OP_STRONG_READ] = asked;
    out[OP_STALE_READ] = has_rows(w->l, w->gateways[0]) ? 0 : asked;
}

/* Who may be the client's node. All of them have rows, or none has. */
static void find_gateways(struct world *w, const char *region)
{
    for (int with_rows = 1; with_rows >= 0 && w->n_gateways == 0; with_rows--)
        for (size_t i = 0; i < w->t->n; i++)
            if (w->t->nodes[i].state == NODE_UP && strcmp(w->t->nodes[i].at.region, region) == 0 &&
                (with_rows == 0 || has_rows(w->l, i)))
                w->gateways[w->n_gateways++] = i;
}

/* The voters in the region that the policy wants leaders in, or all. */
static void find_leaders(struct world *w, const struct policy *p)
{
    const struct failure none = {.domain = DOMAIN_NODE};
    struct aftermath now;

    survive_try(w->t, p, w->l, &none, &now);
    for (size_t i = 0; i < w->l->n_votes; i++)
        if (w->l->at[i].kind == REPLICA_VOTER &&
            (p->leaders.n == 0 || locality_same(&w->t->nodes[w->l->at[i].node].at,
                                                &w->t->nodes[now.leader].at, DOMAIN_REGION)))
            w->leaders[w->n_leaders++] = w->l->at[i].node;
}

static enum status need(bool known, const char *what, node_id a, node_id b, struct err *err)
{
    if (known)
        return ST_OK;
    if (b != 0)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "%s between nodes %u and %u is not known", what, a, b);
    return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                   "%s of node %u is not known", what, a);
}

/* All times that may be drawn are there. */
static enum status check_times(const struct world *w, struct err *err)
{
    const struct topology *t = w->t;
    enum status st = ST_OK;

    for (size_t i = 0; i < w->n_leaders; i++) {
        size_t leader = w->leaders[i];

        TRY(need(t->nodes[leader].clock_ns >= 0, "the clock bound", t->nodes[leader].node, 0, err));
        for (size_t k = 0; k < w->l->n_votes; k++)
            TRY(need(topology_rtt(t, leader, w->l->at[k].node)->p50_ns >= 0, "the round trip",
                     t->nodes[leader].node, t->nodes[w->l->at[k].node].node, err));
        for (size_t k = 0; k < w->n_gateways; k++)
            TRY(need(topology_rtt(t, w->gateways[k], leader)->p50_ns >= 0, "the round trip",
                     t->nodes[w->gateways[k]].node, t->nodes[leader].node, err));
    }
    for (size_t k = 0; k < w->l->n_votes; k++)
        TRY(need(t->nodes[w->l->at[k].node].sync.p50_ns >= 0, "the sync latency",
                 t->nodes[w->l->at[k].node].node, 0, err));
out:
    return st;
}

static struct delay quantiles(double *values)
{
    qsort(values, PREDICT_DRAWS, sizeof *values, sort_double);
    return (struct delay){(int64_t)values[PREDICT_DRAWS / 2],
                          (int64_t)values[PREDICT_DRAWS * 99 / 100]};
}

enum status predict(const struct topology *t, const struct policy *p, const struct layout *l,
                    const char *client_region, struct prediction *out, struct err *err)
{
    struct world *w = xcalloc(1, sizeof *w);
    double *drawn = xmalloc((size_t)COLUMNS * PREDICT_DRAWS * sizeof *drawn);
    enum status st = ST_OK;

    w->t = t;
    w->l = l;
    rng_seed(&w->rng, SEED);
    find_gateways(w, client_region);
    find_leaders(w, p);
    if (w->n_gateways == 0) {
        st = err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                     "region \"%s\" has no node that is up", client_region);
        goto out;
    }
    TRY(check_times(w, err));
    for (size_t i = 0; i < PREDICT_DRAWS; i++) {
        double one[COLUMNS];

        draw_all(w, one);
        for (size_t k = 0; k < COLUMNS; k++)
            drawn[k * PREDICT_DRAWS + i] = one[k];
    }
    for (size_t k = 0; k < OPERATIONS; k++)
        out->op[k] = quantiles(drawn + k * PREDICT_DRAWS);
    out->wait = quantiles(drawn + (size_t)WAIT * PREDICT_DRAWS);
    out->shown_wait = quantiles(drawn + (size_t)SHOWN_WAIT * PREDICT_DRAWS);
out:
    free(drawn);
    free(w);
    return st;
}
