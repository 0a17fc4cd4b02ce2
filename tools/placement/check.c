#include "tools/placement/check.h"

#include <stdio.h>

#include "tools/placement/json.h"
#include "tools/placement/tablets.h"

struct check {
    const struct world *w;
    struct layout l;
    enum failure_domain
        domain; /* that the policy speaks of, or the widest that there are several of */
    bool kept;
    struct buf why; /* what the smallest failure does that is one too many, zero-terminated */
    struct json j;
};

/* placement/README.md has the same at length. */
static const char *const residency_gaps[] = {
    "Rows written earlier remain readable in the files of the nodes that held them. Only deleting "
    "the data directories of those nodes removes them.",
    "Values of key and index columns can appear on any node, in tablet boundaries, transaction "
    "anchor keys and job records.",
    "Rows pass through the node that a client is connected to, and large statements may spill them "
    "to its disk."};
enum { N_RESIDENCY_GAPS = sizeof residency_gaps / sizeof *residency_gaps };

void put_survived(const struct topology *t, const struct policy *p, const struct layout *l,
                  struct buf *out)
{
    for (int d = DOMAIN_NODE; d <= DOMAIN_REGION; d++) {
        const char *name = domain_name((enum failure_domain)d);
        struct failure f;
        size_t n = survive_most(t, p, l, (enum failure_domain)d, &f);

        buf_printf(out, d > 0 ? ", " : "");
        if (n > 1)
            buf_printf(out, "any %zu %ss", n, name);
        else
            buf_printf(out, "%s %s", n == 1 ? "any" : "no", name);
    }
}

/* Judging */

static void judge(struct check *c)
{
    const struct policy *p = &c->w->policy;
    struct failure f;
    size_t most;

    c->domain = p->n_survive > 0                   ? p->survive
                : p->voters.n + p->witnesses.n > 1 ? DOMAIN_REGION
                                                   : DOMAIN_ZONE;
    most = survive_most(&c->w->topology, p, &c->l, c->domain, &f);
    c->kept = most >= p->n_survive;
    buf_printf(&c->why, "if ");
    failure_explain(&c->w->topology, p, &c->l, &f, &c->why);
    buf_put_u8(&c->why, 0);
}

/* For people */

static void print_replicas(const struct check *c)
{
    (void)printf("%-12s  %4s  %-14s  %s\n", "replica", "node", "region", "zone");
    for (size_t i = 0; i < c->l.n; i++) {
        const struct topology_node *n = &c->w->topology.nodes[c->l.at[i].node];

        (void)printf("%-12s  %4u  %-14s  %s\n", replica_kind_name(c->l.at[i].kind), n->node,
                     n->at.region, n->at.zone);
    }
}

static bool print_failure(void *arg, const struct failure *f)
{
    static const char *const ends[] = {"", "none: no majority", "none: only witnesses"};
    const struct check *c = arg;
    struct aftermath after;
    struct buf lost = {0};

    survive_try(&c->w->topology, &c->w->policy, &c->l, f, &after);
    failure_print(&c->w->topology, f, &lost);
    (void)printf("%-24.*s  %6zu of %zu  %s\n", (int)lost.len, (const char *)lost.ptr,
                 after.votes_left, c->l.n_votes,
                 after.outcome == OUTCOME_LEADS ? c->w->topology.nodes[after.leader].at.region
                                                : ends[after.outcome]);
    buf_fini(&lost);
    return true;
}

static void print_notes(const struct check *c)
{
    const struct policy *p = &c->w->policy;

    if (c->l.n_votes % 2 == 0)
        (void)printf("Note: %zu votes tolerate no more failures than %zu do.\n", c->l.n_votes,
                     c->l.n_votes - 1);
    if (p->history_s > 0)
        (void)printf("Note: history takes effect only when the policy is set in SQL; apply only "
                     "moves replicas.\n");
    if (p->residency.n > 0)
        (void)printf("The residency applies to rows written after their tablets have moved. It "
                     "does not cover the following:");
    for (size_t i = 0; i < N_RESIDENCY_GAPS && p->residency.n > 0; i++)
        (void)printf("- %s\n", residency_gaps[i]);
}

static void print(struct check *c)
{
    const struct policy *p = &c->w->policy;
    struct buf text = {0};

    policy_print(p, &text);
    (void)printf("%.*s\n", (int)text.len, (const char *)text.ptr);
    print_replicas(c);
    (void)printf("\n%-24s  %11s  %s\n", "if this is lost", "votes left", "leader in");
    (void)survive_each(&c->w->topology, &c->l, c->domain, 1, print_failure, c);
    buf_reset(&text);
    put_survived(&c->w->topology, p, &c->l, &text);
    (void)printf("\n"
                 "Tolerates the simultaneous loss of: %.*s.\n",
                 (int)text.len, (const char *)text.ptr);
    if (p->n_survive == 0)
        (void)printf("Satisfied: the policy has no survival goal. However, %s.\n",
                     (const char *)c->why.ptr);
    else if (c->kept)
        (void)printf("Satisfied: the policy meets its survival goal.\n");
    else
        (void)printf("NOT SATISFIED: %s.\n", (const char *)c->why.ptr);
    print_notes(c);
    buf_fini(&text);
}

/* For programs */

static void json_policy(struct json *j, const struct world *w)
{
    struct buf text = {0};

    policy_print(&w->policy, &text);
    text.ptr[text.len - 1] = '\0'; /* in place of the last line's end */
    json_text(j, "policy", (const char *)text.ptr);
    buf_fini(&text);
}

static bool json_failure(void *arg, const struct failure *f)
{
    struct check *c = arg;
    struct aftermath after;
    struct buf lost = {0};

    survive_try(&c->w->topology, &c->w->policy, &c->l, f, &after);
    failure_print(&c->w->topology, f, &lost);
    buf_put_u8(&lost, 0);
    json_open(&c->j, NULL, '{');
    json_text(&c->j, "lost", (const char *)lost.ptr);
    json_number(&c->j, "votes_left", (int64_t)after.votes_left);
    json_number(&c->j, "votes_needed", (int64_t)after.votes_needed);
    json_text(&c->j, "leader_region",
              after.outcome == OUTCOME_LEADS ? c->w->topology.nodes[after.leader].at.region : NULL);
    json_close(&c->j, '}');
    buf_fini(&lost);
    return true;
}

static void json(struct check *c)
{
    const struct topology *t = &c->w->topology;

    json_open(&c->j, NULL, '{');
    json_policy(&c->j, c->w);
    json_bool(&c->j, "kept", c->kept);
    json_text(&c->j, "reason", c->kept ? NULL : (const char *)c->why.ptr);
    json_open(&c->j, "replicas", '[');
    for (size_t i = 0; i < c->l.n; i++) {
        const struct topology_node *n = &t->nodes[c->l.at[i].node];

        json_open(&c->j, NULL, '{');
        json_text(&c->j, "kind", replica_kind_name(c->l.at[i].kind));
        json_number(&c->j, "node", n->node);
        json_text(&c->j, "region", n->at.region);
        json_text(&c->j, "zone", n->at.zone);
        json_close(&c->j, '}');
    }
    json_close(&c->j, ']');
    json_open(&c->j, "failures", '[');
    (void)survive_each(t, &c->l, c->domain, 1, json_failure, c);
    json_close(&c->j, ']');
    json_open(&c->j, "residency_gaps", '[');
    for (size_t i = 0; i < N_RESIDENCY_GAPS && c->w->policy.residency.n > 0; i++)
        json_text(&c->j, NULL, residency_gaps[i]);
    json_close(&c->j, ']');
    json_open(&c->j, "may_be_lost", '{');
    for (int d = DOMAIN_NODE; d <= DOMAIN_REGION; d++) {
        struct failure f;

        json_number(&c->j, domain_name((enum failure_domain)d),
                    (int64_t)survive_most(t, &c->w->policy, &c->l, (enum failure_domain)d, &f));
    }
    json_close(&c->j, '}');
    json_close(&c->j, '}');
}

enum placement_exit placement_impossible(const struct world *w, const struct err *err)
{
    struct json j = {0};

    if (w->json) {
        json_open(&j, NULL, '{');
        json_policy(&j, w);
        json_bool(&j, "kept", false);
        json_text(&j, "reason", err->msg);
        json_close(&j, '}');
    } else {
        world_complain(w, err);
    }
    return PLACEMENT_BROKEN;
}

/* Of a cluster that runs: a policy with witnesses needs nodes that have no rows of its tablets. */
static enum placement_exit check_witnesses(struct world *w)
{
    struct plan_tablet *tablets;
    enum placement_exit rc;
    struct err err;
    size_t n;

    if (w->conn == NULL || w->policy.witnesses.n == 0)
        return PLACEMENT_OK;
    rc = world_find_tablets(w, &tablets, &n);
    for (size_t i = 0; rc == PLACEMENT_OK && i < n; i++)
        if (tablets[i].back == NULL &&
            layout_check_reachable(&w->topology, &w->policy, tablets[i].group, &tablets[i].is,
                                   &err) != ST_OK)
            return placement_impossible(w, &err);
    return rc;
}

enum placement_exit placement_check(struct world *w)
{
    struct check c = {.w = w};
    enum placement_exit rc;
    struct err err;

    if (layout_choose(&w->topology, &w->policy, &c.l, &err) != ST_OK)
        return placement_impossible(w, &err);
    rc = check_witnesses(w);
    if (rc != PLACEMENT_OK)
        return rc;
    judge(&c);
    if (w->json)
        json(&c);
    else
        print(&c);
    if (!c.kept && !w->json && policy_prove(&w->topology, &w->policy, &err) != ST_OK) {
        (void)fflush(stdout);
        *err.detail = '\0'; /* the report has it */
        world_complain(w, &err);
    }
    buf_fini(&c.why);
    return c.kept ? PLACEMENT_OK : PLACEMENT_BROKEN;
}
