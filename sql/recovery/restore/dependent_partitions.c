/* What partitions need once a dependent of their tree is back. */
#include "base/text.h"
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

struct table_key {
    const struct table *table;
    const struct constraint *key; /* may be NULL */
};

static void put_key_names(const struct catalogs *s, struct table_key was, struct table_key is,
                          struct buf *out)
{
    if (was.key == NULL || is.key == NULL || was.key->kind != CONSTRAINT_FOREIGN_KEY)
        return;
    if (table_constraint(is.table, was.key->name) == NULL &&
        table_index(is.table, was.key->name) == NULL)
        buf_printf(out, "ALTER TABLE %s RENAME CONSTRAINT %s TO %s;",
                   names_show_full(s->now, catalog_object_by_id(s->now, is.table->id), s->mem),
                   dump_ident(is.key->name, s->mem), dump_ident(was.key->name, s->mem));
    for (size_t i = 0; was.table->partitioning != NULL && i < was.table->partitioning->n; i++) {
        const struct object *then =
            catalog_object_by_id(s->then, was.table->partitioning->items[i].table);
        const struct object *now = counterpart(s, then);

        if (now != NULL && now->table->partition_of == is.table->id)
            put_key_names(
                s, (struct table_key){then->table, partition_constraint(then->table, was.key)},
                (struct table_key){now->table, partition_constraint(now->table, is.key)}, out);
    }
}

struct table_index {
    const struct table *table;
    const struct index *index; /* may be NULL */
};

static void put_index_names(const struct catalogs *s, struct table_index was, struct table_index is,
                            struct buf *out)
{
    const struct index *taken;

    if (was.index == NULL || is.index == NULL)
        return;
    if (catalog_object(s->now, is.table->schema, was.index->name) == NULL &&
        catalog_index(s->now, is.table->schema, was.index->name, &taken) == NULL)
        buf_printf(out, "ALTER INDEX %s RENAME TO %s;",
                   names_show_index(is.table, is.index, s->mem),
                   dump_ident(was.index->name, s->mem));
    for (size_t i = 0; was.table->partitioning != NULL && i < was.table->partitioning->n; i++) {
        const struct object *then =
            catalog_object_by_id(s->then, was.table->partitioning->items[i].table);
        const struct object *now = counterpart(s, then);

        if (now != NULL && now->table->partition_of == is.table->id)
            put_index_names(
                s, (struct table_index){then->table, partition_index(then->table, was.index)},
                (struct table_index){now->table, partition_index(now->table, is.index)}, out);
    }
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

        if (own->hidden || then < 0 || today == NULL || today->identity != IDENTITY_NONE ||
            !same_text(own->default_sql, above->columns[then].default_sql) ||
            same_text(own->default_sql, today->default_sql))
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
            put_key_names(&s, (struct table_key){d->object->table, k},
                          (struct table_key){is->table, table_constraint(is->table, k->name)},
                          &sql);
    } else if (d->kind == DEPENDENT_INDEX) {
        const struct index *ix = &d->object->table->indexes[d->at];
        const struct object *is = counterpart(&s, d->object);

        if (is != NULL)
            put_index_names(&s, (struct table_index){d->object->table, ix},
                            (struct table_index){is->table, table_index(is->table, ix->name)},
                            &sql);
    }
    return buf_finish(&sql, mem);
}
