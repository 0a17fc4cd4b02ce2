#include "sql/recovery/restore/regions.h"

#include "sql/catalog/wanted.h"

/* The regions that all residencies so far allow. */
struct common_regions {
    struct policy_list list;
    const struct table *first; /* with a residency; NULL: all regions are allowed */
};

static void intersect(struct policy_list *io, const struct policy_list *other)
{
    size_t n = 0;

    for (size_t i = 0; i < io->n; i++) {
        if (policy_find(other, io->at[i].name) != NULL)
            io->at[n++] = io->at[i];
    }
    io->n = n;
}

static enum status refuse(const struct table *t, const char *why, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "no node can restore table \"%s\" inside its residency", t->name);
    (void)err_detail(err, "One node handles all rows of a restore, and %s.", why);
    return err_hint(err, "Add WITH (allow_transit) to let the rows pass through any node. Tables "
                         "with one residency each can be restored separately instead.");
}

static enum status add_table(struct common_regions *common, const struct catalog *c,
                             const struct table *t, struct arena *mem, struct err *err)
{
    struct wanted_range *keys;
    size_t n;
    enum status st;

    if (t->n_levels > 0) /* its rows lie under the keys of its root */
        TRY(add_table(common, c, place_root(c, t), mem, err));
    TRY(catalog_resident_keys(c, t, mem, &keys, &n, err));
    for (size_t i = 0; i < n; i++) {
        if (common->first == NULL)
            *common = (struct common_regions){keys[i].policy->residency, t};
        intersect(&common->list, &keys[i].policy->residency);
        if (common->list.n == 0)
            return refuse(t, "their residencies have no region in common", err);
    }
out:
    return st;
}

static bool allows(const struct restore_spec *r, const struct topology_node *node,
                   struct arena *mem)
{
    return strstr(r->regions, arena_printf(mem, " %s ", node->at.region)) != NULL;
}

enum status restore_choose_regions(struct restore_spec *r, const struct catalog *then,
                                   const struct catalog *now, const struct topology_source *nodes,
                                   struct arena *mem, struct err *err)
{
    struct common_regions common = {0};
    struct topology topology;
    enum status st = ST_OK;

    r->regions = "";
    if (nodes == NULL || r->drop_placement)
        return ST_OK;
    if (r->kind == RESTORE_REPLACE) {
        for (size_t i = 0; i < r->n_tables; i++)
            TRY(add_table(&common, now, catalog_table_by_id(now, r->tables[i].current), mem, err));
    } else {
        for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
            if (o->table != NULL && restore_includes(r, then, o))
                TRY(add_table(&common, then, o->table, mem, err));
        }
    }
    if (common.first == NULL)
        return ST_OK;
    r->regions = " ";
    for (size_t i = 0; i < common.list.n; i++)
        r->regions = arena_printf(mem, "%s%s ", r->regions, common.list.at[i].name);
    nodes->look(nodes->arg, mem, &topology);
    for (size_t i = 0; i < topology.n; i++) {
        if (node_state_counts(topology.nodes[i].state) && allows(r, &topology.nodes[i], mem))
            return ST_OK;
    }
    (void)refuse(common.first, "no node that is up is in an allowed region", err);
    st = err_hint(err, "Start a node there. WITH (allow_transit) lets the rows pass through any "
                       "node, and WITH (placement = 'drop') restores them without a residency.");
out:
    return st;
}

bool restore_may_run_on(const struct restore_spec *r, const struct topology_source *nodes,
                        node_id node)
{
    struct topology topology;
    struct arena mem;
    size_t at;
    bool may;

    if (r->regions[0] == '\0')
        return true;
    arena_init(&mem, 0);
    nodes->look(nodes->arg, &mem, &topology);
    at = topology_find(&topology, node);
    may = at < topology.n && allows(r, &topology.nodes[at], &mem);
    arena_fini(&mem);
    return may;
}
