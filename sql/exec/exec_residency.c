/*
 * An empty table takes no row before its residency is in force. A table begins in whatever tablet has its keys, and so do the keys that TRUNCATE gives it; rows
 * that were written there would stay in the files of those nodes. A table that has rows is not held up: its tablets may take hours to move.
 */
#include "sql/exec/exec_residency.h"

#include "base/clock.h"
#include "base/key_span.h"
#include "placement/core/topology.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/wanted.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_write.h"
#include "sql/limits.h"
#include "txn/admin/tablet_list.h"

enum { RESIDENCY_WAIT_S = 60, LOOK_MS = 250 };

struct inspection {
    struct txn_space *space;
    const struct func_env *env;
    struct txn_patience how;
    struct catalog catalog; /* unwatched: the statement does not rest on policies */
    struct arena *mem;
    struct topology nodes;
};

static bool is_outside(const struct residency_probe *probe, const struct wanted_range *keys,
                       node_id node)
{
    size_t at = topology_find(probe->nodes, node);

    return at == probe->nodes->n ||
           policy_find(&keys->policy->residency, probe->nodes->nodes[at].at.region) == NULL;
}

enum status residency_find_outside(const struct residency_probe *probe,
                                   const struct wanted_range *keys, node_id *io_node,
                                   struct err *err)
{
    /* J8: until then a step that earlier policies permitted may still add a replica. */
    tstamp settled = probe->since + WANTED_SETTLE_MS * (int64_t)NS_PER_MS;
    struct txn_tablets tablets;
    enum status st;

    TRY(txn_tablets_after(probe->space, KEY_SPAN_OF(keys), settled, probe->how, probe->mem,
                          &tablets, err));
    for (size_t k = 0; k < tablets.n && *io_node == 0; k++) {
        const struct txn_tablet *tablet = &tablets.items[k];

        for (size_t i = 0; i < tablet->n_replicas; i++)
            if (is_outside(probe, keys, tablet->replicas[i]))
                *io_node = tablet->replicas[i];
        /* One that is no member any more leads, and logs, until it has handed over. */
        if (is_outside(probe, keys, tablet->leader))
            *io_node = tablet->leader;
    }
out:
    return st;
}

/* *out_node: one that has a replica of the table's keys, and must not; 0: there is none. */
static enum status inspect(struct inspection *in, const struct table *t, node_id *out_node,
                           struct err *err)
{
    const struct topology_source *source = in->env->topology;
    const struct residency_probe probe = {in->space, &in->how, &in->nodes, in->catalog.version,
                                          in->mem};
    struct wanted_range *keys;
    size_t n;
    enum status st;

    *out_node = 0;
    arena_reset(in->mem);
    TRY(catalog_resident_keys(&in->catalog, t, in->mem, &keys, &n, err));
    source->look(source->arg, in->mem, &in->nodes);
    for (size_t i = 0; i < n && *out_node == 0; i++)
        TRY(residency_find_outside(&probe, &keys[i], out_node, err));
out:
    return st;
}

/* By what is committed, and without a lock. */
static enum status has_rows(const struct run *r, const struct table *t, bool *out, struct err *err)
{
    const struct txn_options opts = {.mode = TXN_READ_ONLY, .cancel = r->o.cancel};
    struct txn *txn = NULL;
    enum status st;

    TRY(txn_begin(r->o.space, &opts, &txn, err));
    st = place_has_rows(txn, t, TXN_LOCK_NONE, out, err);
out:
    txn_free(txn);
    return st;
}

static enum status refuse(const struct table *t, node_id outside, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "the residency of table \"%s\" is not in effect yet", t->name);
    (void)err_detail(err, "Its first rows would be written on node %u.", outside);
    return err_hint(err, "Tablets move after the schema change commits. Run \"meridian placement "
                         "watch\" to follow their progress.");
}

/* Nobody else sees a catalog of the session's own, so nothing would move. */
static int64_t end_of_patience(const struct catalog *c)
{
    return mono_now() + (c->from < 0 ? 0 : RESIDENCY_WAIT_S * (int64_t)NS_PER_S);
}

static enum status await(struct run *r, struct inspection *in, const struct table *t,
                         struct err *err)
{
    const int64_t until = end_of_patience(&in->catalog);
    node_id outside = 0;
    bool filled;
    enum status st;

    TRY(has_rows(r, t, &filled, err));
    if (filled)
        return ST_OK;
    if (t->n_levels > 0) /* a dump may load it before its parent */
        TRY(has_rows(r, place_root(&in->catalog, t), &filled, err));
    if (filled) /* the family has rows, and may be on its way */
        TRY(inspect(in, place_root(&in->catalog, t), &outside, err));
    if (outside != 0)
        return ST_OK;
    for (;;) {
        TRY(inspect(in, t, &outside, err));
        if (outside == 0)
            return ST_OK;
        if (mono_now() >= until)
            return refuse(t, outside, err);
        mono_sleep_until(mono_now() + LOOK_MS * (int64_t)NS_PER_MS);
        r->ticks = 0; /* so that it looks at the clock */
        TRY(run_check(r, err));
    }
out:
    return st;
}

enum status residency_await(struct run *r, const struct table *t, struct err *err)
{
    struct cleared_table *cleared = &r->o.pool->cleared[t->id % RUN_POOL_CLEARED];
    struct inspection in;
    enum status st = ST_OK;

    if ((cleared->id == t->id && cleared->catalog == r->o.catalog->from) ||
        r->o.env->topology == NULL || catalog_is_temp(t->id))
        return ST_OK;
    in = (struct inspection){.space = r->o.space,
                             .env = r->o.env,
                             .how = {r->o.deadline_mono_ns, r->o.cancel},
                             .catalog = *r->o.catalog};
    in.catalog.watch = NULL;
    if (place_has_residency(&in.catalog, t)) {
        in.mem = run_take(r);
        TRY(await(r, &in, t, err));
        for (size_t i = 0; i < t->n_indexes; i++)
            TRY(catalog_note_residency(r->o.txn, &in.catalog, t, t->indexes[i].id, in.mem, err));
    }
    *cleared = (struct cleared_table){t->id, r->o.catalog->from};
out:
    return st;
}

/* *out_node is that of inspect(). */
static enum status inspect_new(struct txn_space *space, const struct catalog *c,
                               const struct func_env *env, const struct table *t, node_id *out_node,
                               struct err *err)
{
    struct arena mem;
    struct inspection in = {.space = space,
                            .env = env,
                            .how = {env->deadline_mono_ns, env->cancel},
                            .catalog = *c,
                            .mem = &mem};
    enum status st;

    *out_node = 0;
    in.catalog.watch = NULL;
    if (env->topology == NULL || catalog_is_temp(t->id) || !place_has_residency(&in.catalog, t))
        return ST_OK;
    arena_init(&mem, 0);
    st = inspect(&in, t, out_node, err);
    arena_fini(&mem);
    return st;
}

enum status residency_check_new(struct txn_space *space, const struct catalog *c,
                                const struct func_env *env, const struct table *t, struct err *err)
{
    node_id outside;
    enum status st = inspect_new(space, c, env, t, &outside, err);

    return st == ST_OK && outside != 0 ? refuse(t, outside, err) : st;
}

enum status residency_await_tablets(struct txn_space *space, const struct catalog *c,
                                    const struct func_env *env, const struct table *t,
                                    struct err *err)
{
    const int64_t until = end_of_patience(c);
    node_id outside;
    enum status st;

    for (;;) {
        TRY(inspect_new(space, c, env, t, &outside, err));
        if (outside == 0 || mono_now() >= until)
            return ST_OK;
        mono_sleep_until(mono_now() + LOOK_MS * (int64_t)NS_PER_MS);
        TRY(limit_time(env, err));
    }
out:
    return st;
}
