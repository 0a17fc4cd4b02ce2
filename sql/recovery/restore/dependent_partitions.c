/* What partitions need once a dependent of their tree is back. */
#include "base/text.h"
#include "sql/catalog/declared_options.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/trigger.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/sysviews/virtual_pg.h"

struct catalogs {
    const struct restore_spec *request;
    const struct catalog *then, *now;
    const struct func_env *env;
    struct arena *mem;
};

static const struct object *counterpart(const struct catalogs *s, const struct object *was)
{
    return dependent_counterpart(s->request, s->then, s->now, was, s->mem);
}

static void put_trigger_comment(const struct catalogs *s, const struct object *then,
                                const struct object *table, const struct object *now,
                                struct buf *out)
{
    const struct object *text = catalog_object(s->then, then->id, "");

    if (text != NULL && catalog_object(s->now, now->id, "") == NULL)
        buf_printf(out, "COMMENT ON TRIGGER %s ON %s IS %s;", dump_ident(trigger_name(now), s->mem),
                   names_show_full(s->now, table, s->mem), dump_literal(text->comment, s->mem));
}

/* Covers `was` and the partitions below it. `root` is the trigger that they inherit. One that was
 * in its state has taken today's. */
static void put_inherited_triggers(const struct catalogs *s, const struct object *was,
                                   const struct object *root, struct buf *out)
{
    const struct object *is = counterpart(s, was);
    const struct object *then = catalog_object(s->then, was->id, root->name);
    const struct object *same =
        s->request->same_cluster ? catalog_object_by_id(s->now, root->id) : NULL;
    const struct object *now =
        is != NULL ? catalog_object(s->now, is->id, (same != NULL ? same : root)->name) : NULL;
    const struct table *t = was->table;

    if (then == NULL || now == NULL || t == NULL)
        return;
    if (then->trigger->inherited && now->trigger->inherited)
        put_trigger_comment(s, then, is, now, out);
    if (then->trigger->inherited && now->trigger->inherited &&
        then->trigger->state != root->trigger->state) {
        struct object renamed = *then;

        renamed.name = now->name;
        buf_printf(out, "%s;", dump_trigger_state(s->now, is, &renamed, s->mem));
    }
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++)
        put_inherited_triggers(s, catalog_object_by_id(s->then, t->partitioning->items[i].table),
                               root, out);
}

/* The trigger was created enabled, and its state was set on the partitioned table alone. */
static void put_trigger_states(const struct catalogs *s, const struct dependent *d, struct buf *out)
{
    const struct object *is = counterpart(s, d->object);

    if (is != NULL && is->table != NULL && is->table->partitioning != NULL &&
        d->item->trigger->state != TRIGGER_ON_ORIGIN)
        buf_printf(out, "ALTER TABLE %s %s;", names_show_full(s->now, is, s->mem),
                   dump_trigger_action(d->item, s->mem));
    put_inherited_triggers(s, d->object, d->item, out);
}

struct table_pair {
    const struct table *was, *is;
};

/* Finds the next partition of the source that is still attached. *io_at begins at 0. */
static bool next_partition(const struct catalogs *s, struct table_pair parent, size_t *io_at,
                           struct table_pair *out)
{
    const struct partitioning *all = parent.was->partitioning;

    while (all != NULL && *io_at < all->n) {
        const struct object *then = catalog_object_by_id(s->then, all->items[(*io_at)++].table);
        const struct object *now = counterpart(s, then);

        if (now != NULL && now->table->partition_of == parent.is->id) {
            *out = (struct table_pair){then->table, now->table};
            return true;
        }
    }
    return false;
}

/* The keys are those of the comment in the two catalogs. */
static void put_part_comment(const struct catalogs *s, struct table_pair t, const char *was_key,
                             const char *is_key, const char *part, struct buf *out)
{
    const struct object *text = catalog_object(s->then, t.was->id, was_key);

    if (text != NULL && catalog_object(s->now, t.is->id, is_key) == NULL)
        buf_printf(out, "COMMENT ON %s IS %s;", part, dump_literal(text->comment, s->mem));
}

static void put_inherited_constraints(const struct catalogs *s, struct table_pair t,
                                      const struct constraint *was, const struct constraint *is,
                                      struct buf *out)
{
    const char *table = names_show_full(s->now, catalog_object_by_id(s->now, t.is->id), s->mem);
    struct table_pair below;

    if (was == NULL || is == NULL)
        return;
    put_part_comment(
        s, t, arena_printf(s->mem, COMMENT_OF_CONSTRAINT, was->id),
        arena_printf(s->mem, COMMENT_OF_CONSTRAINT, is->id),
        arena_printf(s->mem, "CONSTRAINT %s ON %s", dump_ident(is->name, s->mem), table), out);
    if (was->kind == CONSTRAINT_FOREIGN_KEY && table_constraint(t.is, was->name) == NULL &&
        table_index(t.is, was->name) == NULL)
        buf_printf(out, "ALTER TABLE %s RENAME CONSTRAINT %s TO %s;", table,
                   dump_ident(is->name, s->mem), dump_ident(was->name, s->mem));
    for (size_t at = 0; next_partition(s, t, &at, &below);)
        put_inherited_constraints(s, below, partition_constraint(below.was, was),
                                  partition_constraint(below.is, is), out);
}

static void put_index_options(const struct catalogs *s, const char *name,
                              const struct declared_options *was, const struct declared_options *is,
                              struct buf *out)
{
    const char *options = declared_options_text(was, s->mem);

    if (same_text(options, declared_options_text(is, s->mem)))
        return;
    for (size_t i = 0; is != NULL && i < is->n; i++)
        buf_printf(out, "ALTER INDEX %s RESET (%s);", name, is->items[i].name);
    if (options != NULL)
        buf_printf(out, "ALTER INDEX %s SET (%s);", name, options);
}

static void put_inherited_indexes(const struct catalogs *s, struct table_pair t,
                                  const struct index *was, const struct index *is, struct buf *out)
{
    const struct index *taken;
    struct table_pair below;
    const char *name;

    if (was == NULL || is == NULL)
        return;
    name = names_show_index(t.is, is, s->mem);
    put_part_comment(s, t, arena_printf(s->mem, COMMENT_OF_INDEX, was->id),
                     arena_printf(s->mem, COMMENT_OF_INDEX, is->id),
                     arena_printf(s->mem, "INDEX %s", name), out);
    put_index_options(s, name, was->declared, is->declared, out);
    if (catalog_object(s->now, t.is->schema, was->name) == NULL &&
        catalog_index(s->now, t.is->schema, was->name, &taken) == NULL)
        buf_printf(out, "ALTER INDEX %s RENAME TO %s;", name, dump_ident(was->name, s->mem));
    for (size_t at = 0; next_partition(s, t, &at, &below);)
        put_inherited_indexes(s, below, partition_index(below.was, was),
                              partition_index(below.is, is), out);
}

/* A restored partition has as its own what it had inherited. Attaching it leaves those that its
 * parent has dropped or changed since. */
static void put_disinherited(const struct catalogs *s, const struct object *partition,
                             struct buf *out)
{
    const struct object *now = counterpart(s, partition);
    const struct table *was = partition->table, *is = now != NULL ? now->table : NULL;

    for (size_t i = 0; is != NULL && i < was->n_constraints; i++) {
        const struct constraint *k = table_constraint(is, was->constraints[i].name);

        if (was->constraints[i].parent_id != 0 && k != NULL && k->parent_id == 0)
            buf_printf(out, "ALTER TABLE %s DROP CONSTRAINT %s;",
                       names_show_full(s->now, now, s->mem), dump_ident(k->name, s->mem));
    }
    for (size_t i = 0; is != NULL && i < was->n_indexes; i++) {
        const struct index *ix =
            was->indexes[i].parent_link != 0 ? table_index(is, was->indexes[i].name) : NULL;

        if (ix == NULL || ix->parent_link != 0)
            continue;
        if (ix->constraint || ix == table_primary_key(is))
            buf_printf(out, "ALTER TABLE %s DROP CONSTRAINT %s;",
                       names_show_full(s->now, now, s->mem), dump_ident(ix->name, s->mem));
        else
            buf_printf(out, "DROP INDEX %s;", names_show_index(is, ix, s->mem));
    }
}

/* A default that the partition had from its parent follows that, as in the other partitions. */
static void put_defaults(const struct catalogs *s, const struct dependent *d, struct buf *out)
{
    const struct pg_text_source text = {.catalog = s->now, .env = s->env, .mem = s->mem};
    const struct object *partition = counterpart(s, d->item), *parent = counterpart(s, d->object);
    const struct table *was = d->item->table, *above = d->object->table;

    for (size_t i = 0; partition != NULL && parent != NULL && i < was->n_columns; i++) {
        const struct column *own = &was->columns[i];
        int then = table_column(above, own->name), now = table_column(parent->table, own->name);
        const struct column *today = now >= 0 ? &parent->table->columns[now] : NULL;
        int restored = table_column(partition->table, own->name);

        if (own->hidden || then < 0 || today == NULL || today->identity != IDENTITY_NONE ||
            !same_text(own->default_sql, above->columns[then].default_sql) || restored < 0 ||
            same_text(partition->table->columns[restored].default_sql, today->default_sql))
            continue;
        buf_printf(out, "ALTER TABLE %s ALTER COLUMN %s ",
                   names_show_full(s->now, partition, s->mem), dump_ident(own->name, s->mem));
        if (today->default_sql == NULL)
            buf_printf(out, "DROP DEFAULT;");
        else
            buf_printf(out, "SET DEFAULT %s;", pg_default_text(&text, parent->table, today));
    }
}

const char *dependent_partitions_sql(const struct dependent *d, const struct restore_spec *r,
                                     const struct catalog *then, const struct catalog *now,
                                     const struct func_env *env, struct arena *mem)
{
    const struct catalogs s = {r, then, now, env, mem};
    struct buf sql = {0};

    if (d->kind == DEPENDENT_ATTACHMENT) {
        const struct trigger_list all = triggers_of(then, d->object->id);

        for (size_t i = 0; i < all.n; i++)
            put_inherited_triggers(&s, d->item, all.items[i], &sql);
        put_disinherited(&s, d->item, &sql);
        put_defaults(&s, d, &sql);
    } else if (d->kind == DEPENDENT_RULE && d->item->trigger != NULL) {
        put_trigger_states(&s, d, &sql);
    } else if (d->kind == DEPENDENT_CONSTRAINT && d->object->table != NULL) {
        const struct constraint *k = &d->object->table->constraints[d->at];
        const struct object *is = counterpart(&s, d->object);

        if (is != NULL)
            put_inherited_constraints(&s, (struct table_pair){d->object->table, is->table}, k,
                                      table_constraint(is->table, k->name), &sql);
    } else if (d->kind == DEPENDENT_INDEX) {
        const struct index *ix = &d->object->table->indexes[d->at];
        const struct object *is = counterpart(&s, d->object);

        if (is != NULL)
            put_inherited_indexes(&s, (struct table_pair){d->object->table, is->table}, ix,
                                  table_index(is->table, ix->name), &sql);
    }
    return buf_finish(&sql, mem);
}

bool dependent_index_is_inherited(const struct catalog *then, const struct table *t,
                                  const struct index *ix)
{
    const struct table *parent = partition_parent(then, t);
    const struct index *above = parent != NULL ? partition_parent_index(parent, ix) : NULL;

    return above != NULL && partition_index_is_valid(then, parent, above);
}
