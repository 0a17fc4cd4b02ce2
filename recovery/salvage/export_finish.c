/* Joins the survivors' parts into manifests. */
#include "base/version.h"
#include "recovery/format/salvaged.h"
#include "recovery/salvage/export.h"
#include "recovery/salvage/part.h"

static void add_nodes(struct recover_pending *nodes, const struct recover_pieces *pieces)
{
    for (size_t i = 0; i < pieces->n; i++) {
        size_t k = 0;

        while (k < nodes->n && nodes->nodes[k] != pieces->items[i].node)
            k++;
        if (k == nodes->n && k < STORE_NODES_MAX)
            nodes->nodes[nodes->n++] = pieces->items[i].node;
    }
}

/* The keys between the pieces belong to no table, or to one that is given up: they are empty. */
static struct backup_file cover_gaps(const struct recover_pieces *pieces, struct arena *mem)
{
    struct key_span *gaps = arena_alloc(mem, (pieces->n + 1) * sizeof *gaps);
    struct bytes at = {NULL, 0};
    size_t n = 0;

    for (size_t i = 0; i < pieces->n; i++) {
        if (!bytes_eq(at, pieces->items[i].span.start))
            gaps[n++] = (struct key_span){at, pieces->items[i].span.start};
        at = pieces->items[i].span.end;
    }
    if (at.len > 0)
        gaps[n++] = (struct key_span){.start = at};
    return (struct backup_file){.name = "", .region = "", .spans = gaps, .n_spans = n};
}

static struct backup_manifest describe(const struct recover_export *job, struct arena *mem)
{
    const struct recover_plan *plan = job->plan;
    struct backup_object *objects = arena_alloc(mem, (plan->tables.n + 1) * sizeof *objects);
    struct backup_property *hash = arena_alloc(mem, sizeof *hash);

    for (size_t i = 0; i < plan->tables.n; i++) {
        const struct recover_table *t = plan->tables.items[i].table;

        objects[i] = (struct backup_object){t->span, arena_printf(mem, "table %s", t->name)};
    }
    *hash = (struct backup_property){RECOVER_PLAN_PROPERTY, plan->hash};
    return (struct backup_manifest){.finished = job->now,
                                    .cluster_name = plan->cluster_name,
                                    .cluster_version = plan->cluster_version,
                                    .release = version_release(),
                                    .objects = objects,
                                    .n_objects = plan->tables.n,
                                    .properties = hash,
                                    .n_properties = 1};
}

static void describe_tables(const struct recover_plan *plan, struct backup_manifest *m,
                            struct arena *mem)
{
    struct backup_property *all =
        arena_alloc(mem, (m->n_properties + plan->tables.n) * sizeof *all);

    m->properties = memcpy(all, m->properties, m->n_properties * sizeof *all);
    for (size_t i = 0; i < plan->tables.n; i++) {
        const struct recover_outcome *o = &plan->tables.items[i];
        struct salvaged_table t = {.time = o->latest != 0 ? o->latest : plan->cut};

        t.read_at = o->fate == RECOVER_GIVEN_UP ? m->to : t.time;
        t.newest = o->newest != 0 ? o->newest : t.time;
        if (o->table->root == o->table->id)
            all[m->n_properties++] = salvaged_property(o->table->id, &t, mem);
    }
}

static enum status write_later(const struct recover_export *job, const struct recover_files *files,
                               struct arena *mem, struct err *err)
{
    const struct recover_plan *plan = job->plan;
    struct backup_manifest m = describe(job, mem);

    m.kind = BACKUP_LATEST;
    m.from = plan->cut;
    m.to = plan->cut + 1;
    for (size_t i = 0; i < plan->later.n; i++)
        m.to = plan->later.items[i].to > m.to ? plan->later.items[i].to : m.to;
    m.files = files->items;
    m.n_files = files->n;
    describe_tables(plan, &m, mem);
    return backup_manifest_write(&job->folder, &m, mem, err);
}

static enum status write_cut(const struct recover_export *job, struct recover_files *files,
                             struct arena *mem, struct err *err)
{
    const struct recover_plan *plan = job->plan;
    const struct recover_report *catalog = plan->catalog;
    struct backup_dead_span *dead = arena_alloc(mem, (catalog->dead.n + 1) * sizeof *dead);
    struct backup_file gaps = cover_gaps(&plan->pieces, mem);
    struct backup_manifest m = describe(job, mem);

    if (gaps.n_spans > 0)
        *ARRAY_PUSH(files) = gaps;
    for (size_t i = 0; i < catalog->dead.n; i++)
        if (catalog->dead.items[i].ts <= plan->cut)
            dead[m.n_dead++] = catalog->dead.items[i];
    m.kind = plan->method == RECOVER_FULL ? BACKUP_FULL : BACKUP_INCREMENTAL;
    m.from = plan->from;
    m.to = plan->cut;
    m.files = files->items;
    m.n_files = files->n;
    m.dead = dead;
    return backup_manifest_write(&job->folder, &m, mem, err);
}

enum status recover_export_finish(const struct recover_export *job, struct recover_pending *out,
                                  struct err *err)
{
    const struct recover_plan *plan = job->plan;
    struct recover_pending needed = {0};
    struct recover_part all = {0};
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    add_nodes(&needed, &plan->pieces);
    add_nodes(&needed, &plan->later);
    out->n = 0;
    for (size_t i = 0; i < needed.n; i++) {
        st = recover_part_load(plan, &job->folder, needed.nodes[i], &mem, &all, err);
        if (st == ST_NOTFOUND) {
            out->nodes[out->n++] = needed.nodes[i];
            st = ST_OK;
        }
        TRY(st);
    }
    if (out->n > 0)
        goto out;
    /* The backup at the cut comes last: once it exists, the plan is complete and has changed. */
    if (plan->later.n > 0)
        TRY(write_later(job, &all.later, &mem, err));
    if (plan->pieces.n > 0)
        TRY(write_cut(job, &all.files, &mem, err));
out:
    recover_part_fini(&all);
    arena_fini(&mem);
    return st;
}
