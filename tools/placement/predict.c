#include "tools/placement/predict.h"

#include <stdio.h>

#include "tools/placement/check.h"
#include "tools/placement/json.h"

static const struct {
    const char *title, *name;
} ops[OPERATIONS] = {
    [OP_COMMIT] = {"commit", "commit"},
    [OP_COMMIT_TWO] = {"over 2 tablets", "commit_two_tablets"},
    [OP_WRITE] = {"single write", "single_write"},
    [OP_STRONG_READ] = {"strong read", "strong_read"},
    [OP_STALE_READ] = {"stale read", "stale_read"},
};

static void print_head(void)
{
    (void)printf(
        "Latency in milliseconds, p50 / p99, excluding the network between the client and its "
        "node.\n"
        "A node that is the tablet's leader also saves the round trips within its region.\n"
        "\n"
        "%-14s",
        "clients in");
    for (size_t i = 0; i < OPERATIONS; i++)
        (void)printf("  %15s", ops[i].title);
    (void)printf("  commit wait\n");
}

static void print_row(const char *region, const struct prediction *p)
{
    (void)printf("%-14s", region);
    for (size_t i = 0; i < OPERATIONS; i++)
        (void)printf("  %6.1f / %6.1f", (double)p->op[i].p50_ns / 1e6,
                     (double)p->op[i].p99_ns / 1e6);
    if (p->shown_wait.p50_ns == 0)
        (void)printf("  hidden\n");
    else
        (void)printf("  adds %.1f\n", (double)p->shown_wait.p50_ns / 1e6);
}

static void json_row(struct json *j, const char *region, const struct prediction *p)
{
    json_open(j, NULL, '{');
    json_text(j, "clients_in", region);
    for (size_t i = 0; i < OPERATIONS; i++) {
        json_open(j, ops[i].name, '{');
        json_ms(j, "p50_ms", p->op[i].p50_ns);
        json_ms(j, "p99_ms", p->op[i].p99_ns);
        json_close(j, '}');
    }
    json_ms(j, "commit_wait_ms", p->wait.p50_ns);
    json_ms(j, "commit_wait_shown_ms", p->shown_wait.p50_ns);
    json_close(j, '}');
}

/* No node before it is of its region, and one is up. */
static bool has_clients(const struct topology *t, size_t node)
{
    bool up = false;

    for (size_t i = 0; i < t->n; i++) {
        if (!locality_same(&t->nodes[i].at, &t->nodes[node].at, DOMAIN_REGION))
            continue;
        if (i < node)
            return false;
        up |= t->nodes[i].state == NODE_UP;
    }
    return up && *t->nodes[node].at.region != '\0';
}

enum placement_exit placement_predict(struct world *w)
{
    const struct topology *t = &w->topology;
    enum placement_exit rc = PLACEMENT_OK;
    struct json j = {0};
    struct layout l;
    struct err err;

    if (layout_choose(t, &w->policy, &l, &err) != ST_OK)
        return placement_impossible(w, &err);
    if (w->json)
        json_open(&j, NULL, '[');
    else
        print_head();
    for (size_t i = 0; i < t->n; i++) {
        const char *region = t->nodes[i].at.region;
        struct prediction p;

        if (!has_clients(t, i))
            continue;
        if (predict(t, &w->policy, &l, region, &p, &err) != ST_OK) {
            (void)fprintf(stderr, "meridian placement: clients in %s: %s\n", region, err.msg);
            rc = PLACEMENT_NO_ANSWER;
        } else if (w->json) {
            json_row(&j, region, &p);
        } else {
            print_row(region, &p);
        }
    }
    if (w->json)
        json_close(&j, ']');
    return rc;
}
