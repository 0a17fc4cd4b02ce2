/* Foreign keys, in an order in which partitions keep their own. */
#include "sql/catalog/partition.h"
#include "sql/catalog/table_job.h"
#include "sql/recovery/dump/dump_int.h"

static bool has_printed_partition(const struct dumper *d, uint32_t table)
{
    const struct partitioning *p = catalog_table_by_id(d->catalog, table)->partitioning;

    for (size_t i = 0; p != NULL && i < p->n; i++) {
        if (dump_is_printed(d, p->items[i].table) || has_printed_partition(d, p->items[i].table))
            return true;
    }
    return false;
}

/* Once the partition stands alone, the table above it lacks the rows that the key refers to. */
static bool refers_to_former_tree(const struct dumper *d, const struct table *t,
                                  const struct foreign_key *key)
{
    if (d->o->detach_partitions && d->o->attaches_later && !dump_is_printed(d, key->parent) &&
        has_printed_partition(d, key->parent))
        return true;
    while (t != NULL && t->id != key->parent)
        t = partition_parent(d->catalog, t);
    return t != NULL && d->o->detach_partitions && !dump_is_printed(d, t->id);
}

/* Returns the table's partition at this position if it is printed, else NULL. */
static const struct object *printed_partition(const struct dumper *d, const struct table *t,
                                              size_t at)
{
    uint32_t id = t->partitioning->items[at].table;

    return dump_is_printed(d, id) ? catalog_object_by_id(d->catalog, id) : NULL;
}

/* A new key adopts an equal one of each partition. So a partition's copy that has its own name or
 * a comment comes just before it. `above` is the key that `k` is inherited from, or NULL. */
static void put_foreign_key(const struct dumper *d, const struct object *o,
                            const struct constraint *k, const struct constraint *above)
{
    const struct table *t = o->table;
    const struct dump_statement about = {.part = DUMP_FOREIGN_KEY, .table = t, .constraint = k};

    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++) {
        const struct object *partition = printed_partition(d, t, i);
        const struct constraint *copy =
            partition != NULL ? partition_constraint(partition->table, k) : NULL;

        if (copy != NULL)
            put_foreign_key(d, partition, copy, k);
    }
    if (above != NULL && strcmp(k->name, above->name) == 0 &&
        dump_comment(d, o->id, arena_printf(d->mem, COMMENT_OF_CONSTRAINT, k->id)) == NULL)
        return;
    dump_add_constraint(d, o, k, about);
    dump_constraint_comment(d, o, k->id, k->name, about);
}

static void put_table_key(const struct dumper *d, const struct object *o,
                          const struct constraint *k)
{
    if (k->kind == CONSTRAINT_FOREIGN_KEY && !k->foreign->interleaved &&
        !constraint_is_tentative(k) && !dump_omits_key(d, k->foreign) &&
        !refers_to_former_tree(d, o->table, k->foreign))
        put_foreign_key(d, o, k, NULL);
}

/* A partition's own keys follow those of the table above it, or these would adopt them. */
static void put_foreign_keys(const struct dumper *d, const struct object *o)
{
    const struct table *t = o->table;

    for (size_t i = 0; !dump_is_attached(d, t) && i < t->n_constraints; i++) {
        if (t->constraints[i].parent_id != 0)
            put_table_key(d, o, &t->constraints[i]);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].parent_id == 0)
            put_table_key(d, o, &t->constraints[i]);
    }
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++) {
        if (printed_partition(d, t, i) != NULL)
            put_foreign_keys(d, printed_partition(d, t, i));
    }
}

void dump_foreign_keys(const struct dumper *d, const struct object *o)
{
    if (o->table != NULL &&
        (o->table->partition_of == 0 || !dump_is_printed(d, o->table->partition_of)))
        put_foreign_keys(d, o);
}
