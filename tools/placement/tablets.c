#include "tools/placement/tablets.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "meridian.h"

enum { LEADERLESS_S = 5, AGAIN_MS = 100 };

static enum replica_kind read_kind(const char *name)
{
    for (int k = REPLICA_VOTER; k <= REPLICA_READ; k++)
        if (strcmp(replica_kind_name((enum replica_kind)k), name) == 0)
            return (enum replica_kind)k;
    return REPLICA_READ; /* of a later version: it is left alone */
}

static int by_group(const void *a, const void *b)
{
    const struct plan_tablet *x = a, *y = b;

    return (x->group > y->group) - (x->group < y->group);
}

struct plan_tablet *tablets_find(struct plan_tablet *all, size_t n, group_id group)
{
    const struct plan_tablet key = {.group = group};

    return n == 0 ? NULL : bsearch(&key, all, n, sizeof *all, by_group);
}

/* Voters come first, then witnesses, as the rows do. */
static void add_replica(const struct world *w, struct plan_tablet *tb, struct mrd_rows *r)
{
    size_t node = topology_find(&w->topology, (node_id)mrd_get_int64(r, 1));
    struct layout *l = &tb->is.now;

    if (node == w->topology.n || l->n == sizeof l->at / sizeof *l->at)
        return;
    l->at[l->n++] = (struct replica){(uint32_t)node, read_kind(mrd_get_text(r, 2))};
    if (l->at[l->n - 1].kind != REPLICA_READ)
        l->n_votes = l->n;
    if (mrd_get_bool(r, 3))
        tb->leader = node;
    if (mrd_get_bool(r, 4))
        tb->preferred = node;
}

/* residency: "eu, uk" */
static bool is_allowed(const struct policy *p, const char *residency)
{
    struct policy_list regions = {.n = 0};

    while (*residency != '\0' && regions.n < POLICY_REGIONS_MAX) {
        size_t len = strcspn(residency, ", ");

        (void)snprintf(regions.at[regions.n++].name, LOCALITY_NAME_MAX + 1, "%.*s", (int)len,
                       residency);
        residency += len + strspn(residency + len, ", ");
    }
    return policy_is_inside(p, &regions);
}

static enum placement_exit find_replicas(struct world *w, struct plan_tablet *all, size_t n)
{
    struct mrd_rows *r;

    if (mrd_query(
            w->conn,
            "SELECT tablet_id, node, kind, leads, preferred, residency FROM meridian.replicas "
            "WHERE kind IS NOT NULL "
            "ORDER BY kind = 'read replica', kind = 'witness', tablet_id, node",
            &r) != MRD_OK)
        return world_no_answer(mrd_error(w->conn)->message);
    while (mrd_next(r) == MRD_OK) {
        struct plan_tablet *tb = tablets_find(all, n, (group_id)mrd_get_int64(r, 0));

        if (tb != NULL)
            add_replica(w, tb, r);
        if (tb != NULL && !mrd_is_null(r, 5) && !is_allowed(&w->policy, mrd_get_text(r, 5)))
            tb->back = &tb->is.now;
    }
    mrd_rows_close(r);
    return PLACEMENT_OK;
}

/* *out_unmeasured: so many tablets have no size yet, and count as empty. */
static enum placement_exit find_tablets(struct world *w, struct plan_tablet **out, size_t *out_n,
                                        size_t *out_unmeasured)
{
    struct plan_tablet *all;
    struct mrd_rows *r;
    size_t n = 0;

    if (mrd_query(w->conn,
                  "SELECT tablet_id, coalesce(bytes, 0), reads_per_s + writes_per_s, bytes IS NULL "
                  "FROM meridian.tablets ORDER BY tablet_id",
                  &r) != MRD_OK)
        return world_no_answer(mrd_error(w->conn)->message);
    for (*out_unmeasured = 0; mrd_next(r) == MRD_OK; n++)
        *out_unmeasured += mrd_get_bool(r, 3);
    all = arena_zalloc(&w->mem, n * sizeof *all);
    mrd_rewind(r);
    for (size_t i = 0; i < n && mrd_next(r) == MRD_OK; i++)
        all[i] =
            (struct plan_tablet){.group = (group_id)mrd_get_int64(r, 0),
                                 .policy = &w->policy,
                                 .leader = w->topology.n,
                                 .preferred = w->topology.n,
                                 .bytes = mrd_get_int64(r, 1),
                                 .load = {true, mrd_get_int64(r, 2), mrd_get_int64(r, 2), false}};
    mrd_rows_close(r);
    *out = all;
    *out_n = n;
    return find_replicas(w, all, n);
}

/* NULL: all have some. */
static const struct plan_tablet *without_replicas(const struct plan_tablet *all, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (all[i].is.now.n == 0)
            return &all[i];
    return NULL;
}

/* Its leader tells of a tablet's replicas: between two leaders it seems to have none.
 * Its size is measured anew after a split or a change of leader. */
enum placement_exit world_find_tablets(struct world *w, struct plan_tablet **out, size_t *out_n)
{
    int64_t until = mono_now() + LEADERLESS_S * (int64_t)NS_PER_S;

    for (;;) {
        size_t n_unmeasured = 0;
        enum placement_exit rc = find_tablets(w, out, out_n, &n_unmeasured);
        const struct plan_tablet *missing =
            rc == PLACEMENT_OK ? without_replicas(*out, *out_n) : NULL;
        bool late = mono_now() >= until;

        if (rc != PLACEMENT_OK || (missing == NULL && n_unmeasured == 0))
            return rc;
        if (late && missing == NULL) {
            (void)fprintf(stderr,
                          "meridian placement: the sizes of %zu tablet%s are not measured yet, and "
                          "count as 0\n",
                          n_unmeasured, n_unmeasured == 1 ? "" : "s");
            return rc;
        }
        if (late)
            return world_no_answer(arena_printf(&w->mem,
                                                "the leader of tablet %llu has not reported",
                                                (unsigned long long)missing->group));
        mono_sleep_until(mono_now() + AGAIN_MS * (int64_t)NS_PER_MS);
    }
}
