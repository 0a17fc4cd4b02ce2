/* Links: foreign keys with their tables, columns and keys looked up. */
#include "base/check.h"
#include "sql/catalog/partition.h"
#include "sql/exec/exec_foreign_int.h"

static const struct table *table_of(const struct foreign *f, uint32_t id)
{
    if (f->e.find_table != NULL)
        return f->e.find_table(f->e.finder, id);
    if (f->e.altered != NULL && id == f->e.altered->id)
        return f->e.altered;
    return catalog_table_by_id(f->e.catalog, id);
}

static struct link *find_link(const struct foreign *f, const struct constraint *k, uint32_t parent)
{
    struct link *l = f->links;

    while (l != NULL && (l->constraint != k || l->parent->id != parent))
        l = l->next;
    return l;
}

static struct link *new_link(struct foreign *f, const struct table *child,
                             const struct constraint *k, const struct table *parent,
                             const uint32_t *parent_ids)
{
    const struct foreign_key *fk = k->foreign;
    struct link *l = arena_alloc(f->e.mem, sizeof *l);

    *l = (struct link){.id = k->id,
                       .deferrable = fk->deferrable,
                       .deferred = fk->deferred,
                       .no_actions = f->e.no_actions,
                       .constraint = k,
                       .foreign = fk,
                       .child = child,
                       .parent = parent,
                       .named = l,
                       .key = table_key_of(parent, parent_ids, fk->n),
                       .n = fk->n,
                       .noted = f->has_followed, /* an outdated link may have checks */
                       .next = f->links};
    ASSERT(l->key != NULL);
    l->columns = arena_alloc(f->e.mem, 2 * fk->n * sizeof *l->columns);
    l->parent_columns = l->columns + fk->n;
    for (size_t i = 0; i < fk->n; i++) {
        l->columns[i] = table_column_of_id(child, fk->columns[i]);
        l->parent_columns[i] = table_column_of_id(parent, parent_ids[i]);
    }
    return f->links = l;
}

const struct link *link_of(struct foreign *f, const struct table *child, const struct constraint *k,
                           const struct table *parent)
{
    const struct foreign_key *fk = k->foreign;
    struct link *named = find_link(f, k, fk->parent), *l;

    if (named == NULL)
        named = new_link(f, child, k, fk->parent == child->id ? child : table_of(f, fk->parent),
                         fk->parent_columns);
    if (parent == NULL || parent->id == fk->parent)
        return named;
    l = find_link(f, k, parent->id);
    if (l != NULL)
        return l;
    l = new_link(f, child, k, parent,
                 partition_column_ids(named->parent, fk->parent_columns, fk->n, parent, f->e.mem));
    l->named = named;
    return l;
}

static const struct constraint *climb(const struct catalog *c, const struct link *l,
                                      const struct table **out_table)
{
    const struct constraint *k = l->constraint;

    for (*out_table = l->child; k->parent_id != 0;) {
        *out_table = partition_parent(c, *out_table);
        k = table_constraint_by_id(*out_table, k->parent_id);
    }
    return k;
}

const struct table *declaring_table(const struct catalog *c, const struct link *l)
{
    const struct table *t;

    (void)climb(c, l, &t);
    return t;
}

const struct constraint *declaring_constraint(const struct catalog *c, const struct link *l)
{
    const struct table *t;

    return climb(c, l, &t);
}

/* PT2: the referenced key has all columns of the partition key. */
static const struct partition *route(struct foreign *f, const struct link *l,
                                     const struct datum *key)
{
    const struct partitioning *p = l->parent->partitioning;
    struct datum values[CATALOG_KEY_PARTS_MAX];

    for (size_t i = 0; i < p->n_columns; i++) {
        size_t k = 0;

        while (k < l->n && l->parent->columns[l->parent_columns[k]].id != p->columns[i])
            k++;
        ASSERT(k < l->n);
        values[i] = key[k];
    }
    return partitioning_route(p, values, &f->key);
}

const struct link *link_for_key(struct foreign *f, const struct link *l, const struct datum *key)
{
    const struct partition *member;

    l = l->named;
    while (l->parent->partitioning != NULL && (member = route(f, l, key)) != NULL) {
        /* A partition that is being rewritten has the same keys as before, which are complete. */
        const struct table *t = table_of(f, member->table);

        if (t->partitioning == NULL && f->e.find_table == NULL)
            t = catalog_table_by_id(f->e.catalog, t->id);
        l = link_of(f, l->child, l->constraint, t);
    }
    return l;
}
