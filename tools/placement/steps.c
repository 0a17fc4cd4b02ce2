#include "tools/placement/steps.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/arena_array.h"
#include "tools/placement/check.h"
#include "tools/placement/saved.h"
#include "tools/placement/tablets.h"

/* Statements */

static node_id number(const struct world *w, size_t node)
{
    return w->topology.nodes[node].node;
}

static void put_members(const struct world *w, const struct layout *to, struct buf *out)
{
    static const char *const parts[] = {"", " AS WITNESS", " AS LEARNER"};

    for (size_t i = 0; i < to->n; i++)
        buf_printf(out, "%s%" PRIu32 "%s", i > 0 ? ", " : "MOVE TO NODES ",
                   number(w, to->at[i].node), parts[to->at[i].kind]);
}

static const char *statement_of(struct world *w, group_id tablet, const struct plan_step *s)
{
    struct buf out = {0};
    const char *text;

    switch (s->kind) {
    case STEP_REPLACE:
        buf_printf(&out, "REPLACE NODE %" PRIu32 " WITH NODE %" PRIu32, number(w, s->out),
                   number(w, s->in));
        break;
    case STEP_MEMBERS:
        put_members(w, &s->to, &out);
        break;
    case STEP_LEAD:
        buf_printf(&out, "SET LEADER TO NODE %" PRIu32, number(w, s->in));
        break;
    case STEP_PREFER:
        buf_printf(&out, "PREFER NODE ");
        if (s->in < w->topology.n)
            buf_printf(&out, "%" PRIu32, number(w, s->in));
        else
            buf_printf(&out, "NONE");
        break;
    }
    text = arena_printf(&w->mem, "ALTER CLUSTER GROUP %" PRIu64 " %.*s", tablet, (int)out.len,
                        (const char *)out.ptr);
    buf_fini(&out);
    return text;
}

static bool is_new_witness(const struct plan_step *s)
{
    const struct replica *r = s->kind == STEP_REPLACE ? layout_find(&s->to, s->in) : NULL;

    return r != NULL && r->kind == REPLICA_WITNESS;
}

void steps_add(struct world *w, struct steps *s, group_id tablet, const struct plan_step *step)
{
    ARENA_RESERVE(&w->mem, s->at, s->n, s->cap, 64);
    s->copied += step->copied;
    s->at[s->n++] = (struct step){.tablet = tablet,
                                  .kind = step->kind,
                                  .reason = step_reason_name(step->reason),
                                  .statement = statement_of(w, tablet, step),
                                  .copied = step->copied,
                                  .new_witness = is_new_witness(step)};
}

/* Moments of lower safety */

static const char *risk_of(struct world *w, const struct layout *was, const struct plan_step *s)
{
    if (s->kind != STEP_REPLACE && s->kind != STEP_MEMBERS)
        return NULL;
    for (int i = DOMAIN_REGION; i >= DOMAIN_NODE; i--) {
        enum failure_domain d = (enum failure_domain)i;
        struct failure f;
        size_t before = survive_most(&w->topology, &w->policy, was, d, &f);
        size_t after = survive_most(&w->topology, &w->policy, &s->to, d, &f);

        if (after < before)
            return arena_printf(&w->mem, "survives the loss of %zu %s%s, not %zu", after,
                                domain_name(d), after == 1 ? "" : "s", before);
    }
    return NULL;
}

/* Rounds up to three significant bits, so that the choice between nodes that hold about the same
 * does not change with every write, or with each leader's own estimate. */
static int64_t coarse_size(int64_t bytes)
{
    int64_t unit = 1;

    while (bytes / unit >= 8)
        unit *= 2;
    return (bytes + unit - 1) / unit * unit;
}

static void add_all(struct world *w, struct plan_tablet *tablets, size_t n, struct steps *out)
{
    struct layout *was = arena_alloc(&w->mem, (n + 1) * sizeof *was);
    int64_t *bytes = arena_alloc(&w->mem, (n + 1) * sizeof *bytes);
    struct plan p;

    for (size_t i = 0; i < n; i++) {
        was[i] = tablets[i].is.now;
        bytes[i] = tablets[i].bytes;
        tablets[i].bytes = coarse_size(bytes[i]);
        out->n_residents += tablets[i].back != NULL;
    }
    plan_make(&w->topology, tablets, n, &p);
    for (size_t i = 0; i < p.n; i++) {
        size_t k = p.steps[i].tablet;

        if (bytes[k] > 0) /* so many copies, of the real size */
            p.steps[i].copied = p.steps[i].copied / tablets[k].bytes * bytes[k];
        steps_add(w, out, tablets[k].group, &p.steps[i]);
        out->at[i].risk = risk_of(w, &was[k], &p.steps[i]);
        out->n_risks += out->at[i].risk != NULL;
    }
    out->n_stuck = p.n_stuck;
    plan_fini(&p);
}

/* The hash: FNV-1a. It tells plans apart, and need not withstand anybody. */

static uint64_t hash_of(struct bytes text)
{
    uint64_t hash = 0xcbf29ce484222325;

    for (size_t i = 0; i < text.len; i++)
        hash = (hash ^ text.ptr[i]) * 0x100000001b3;
    return hash;
}

/* Describes what the plan is made for: the policy, the nodes, and each tablet's replicas. */
static struct buf describe_world(const struct world *w, const struct plan_tablet *tablets, size_t n)
{
    struct buf text = {0};

    policy_print(&w->policy, &text);
    for (size_t i = 0; i < w->topology.n; i++) {
        const struct topology_node *node = &w->topology.nodes[i];
        char at[LOCALITY_TEXT_MAX + 1];

        locality_print(&node->at, at);
        buf_printf(&text, "node %" PRIu32 " %s %s\n", node->node, at, node_state_name(node->state));
    }
    for (size_t i = 0; i < n; i++) {
        buf_printf(&text, "%s %" PRIu64, tablets[i].back != NULL ? "resident" : "tablet",
                   tablets[i].group);
        put_members(w, &tablets[i].is.now, &text);
    }
    return text;
}

/* The hash covers the world and every step that moves a replica or prefers a leader for the policy.
 * Other changes of leader are left out: who leads changes by itself. */
static void put_hash(const struct world *w, struct buf *io_text, struct steps *s)
{
    for (size_t i = 0; i < s->n; i++) {
        enum step_kind kind = s->at[i].kind;

        if (kind != STEP_LEAD && (kind != STEP_PREFER || w->policy.leaders.n > 0))
            buf_printf(io_text, "\n%s", s->at[i].statement);
    }
    (void)snprintf(s->hash, sizeof s->hash, "%016" PRIx64, hash_of(buf_bytes(io_text)));
}

enum placement_exit steps_find(struct world *w, struct steps *out)
{
    struct plan_tablet *tablets;
    enum placement_exit rc;
    struct layout l;
    struct buf text;
    struct err err;
    size_t n;

    *out = (struct steps){0};
    if (layout_choose(&w->topology, &w->policy, &l, &err) != ST_OK)
        return placement_impossible(w, &err);
    rc = world_find_tablets(w, &tablets, &n);
    if (rc != PLACEMENT_OK)
        return rc;
    out->before = saved_text(w, tablets, n);
    text = describe_world(w, tablets, n);
    add_all(w, tablets, n, out);
    put_hash(w, &text, out);
    buf_fini(&text);
    return PLACEMENT_OK;
}
