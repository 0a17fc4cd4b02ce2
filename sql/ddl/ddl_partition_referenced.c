/* Foreign keys that refer to a partitioned table: its partitions know them too (PT4). */
#include "sql/ddl/ddl_ask.h"
#include "sql/ddl/ddl_partition.h"

static const struct table *table_now(const struct change *c, uint32_t id)
{
    return ddl_latest(c, catalog_table_by_id(c->catalog, id));
}

/* Returns NULL if the change has dropped it. */
static const struct constraint *constraint_of(const struct change *c, const struct reference *r)
{
    const struct table *child = table_now(c, r->child);

    return child != NULL ? table_constraint_by_id(child, r->constraint) : NULL;
}

void ddl_inherit_references(struct change *c, struct table *t)
{
    const struct table *parent = ddl_latest(c, partition_parent(c->catalog, t));
    size_t n_inherited = parent != NULL ? parent->n_references : 0, n = 0;
    struct reference *all = arena_alloc(c->mem, (t->n_references + n_inherited + 1) * sizeof *all);

    for (size_t i = 0; i < t->n_references; i++) {
        if (!t->references[i].inherited)
            all[n++] = t->references[i];
    }
    for (size_t i = 0; i < n_inherited; i++) {
        all[n] = parent->references[i];
        all[n++].inherited = true;
    }
    t->references = all;
    t->n_references = n;
}

static bool has_references_of(const struct table *t, const struct table *parent)
{
    size_t n = 0;

    for (const struct reference *r = t->references; r != t->references + t->n_references; r++) {
        if (!r->inherited)
            continue;
        if (n == parent->n_references || r->child != parent->references[n].child ||
            r->constraint != parent->references[n].constraint)
            return false;
        n++;
    }
    return n == parent->n_references;
}

enum status ddl_pass_references_down(struct change *c, const struct table *t, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < t->partitioning->n; i++) {
        const struct table *member = ddl_member(c, t, i); /* NULL: just created, or dropped */

        if (member != NULL && !has_references_of(member, t))
            st = put_table(c, table_copy(c, member, 0), err);
    }
    return st;
}

/* Keys */

static bool is_in_all_partitions(const struct change *c, const struct table *t,
                                 const struct index *ix)
{
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++) {
        const struct table *member = ddl_member(c, t, i);
        const struct index *own = partition_index(member, ix);

        if (own == NULL || own->state != INDEX_PUBLIC || !is_in_all_partitions(c, member, own))
            return false;
    }
    return true;
}

bool ddl_has_referenced_key(const struct change *c, const struct table *t,
                            const struct foreign_key *f)
{
    const struct index *key = table_key_of(t, f->parent_columns, f->n);

    return key != NULL && is_in_all_partitions(c, t, key);
}

enum status ddl_check_referenced_keys(const struct change *c, const struct table *parent,
                                      struct err *err)
{
    for (size_t i = 0; i < parent->n_references; i++) {
        const struct constraint *k = constraint_of(c, &parent->references[i]);

        if (k != NULL && !ddl_has_referenced_key(c, table_now(c, k->foreign->parent), k->foreign))
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_FOREIGN_KEY,
                           "a partition lacks the unique key that foreign key \"%s\" references",
                           k->name);
    }
    return ST_OK;
}

enum status ddl_check_not_referenced(const struct change *c, const struct table *t,
                                     const char *column, struct err *err)
{
    int at = table_column(t, column);

    for (size_t i = 0; at >= 0 && i < t->n_references; i++) {
        const struct constraint *k = constraint_of(c, &t->references[i]);

        for (size_t j = 0; k != NULL && !t->references[i].inherited && j < k->foreign->n; j++) {
            if (k->foreign->parent_columns[j] != t->columns[at].id)
                continue;
            (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                          "cannot alter the type of a referenced column of a partitioned table");
            return err_hint(err, "Drop foreign key \"%s\" first, and add it again afterwards.",
                            k->name);
        }
    }
    return ST_OK;
}

/* DETACH */

static enum status still_referenced(void *name, const struct constraint *k, struct bytes row_key,
                                    struct err *err)
{
    (void)row_key;
    return err_set(err, ST_REJECT, SQLSTATE_FOREIGN_KEY_VIOLATION,
                   "removing partition \"%s\" violates foreign key constraint \"%s\"",
                   (const char *)name, k->name);
}

enum status ddl_check_detached(struct change *c, const struct table *parent,
                               const struct table *detached, struct err *err)
{
    const struct ask_options how = {.altered = ddl_latest(c, parent),
                                    .broken = still_referenced,
                                    .arg = arena_strdup(c->mem, detached->name)};
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < parent->n_references; i++) {
        const struct table *child = catalog_table_by_id(c->catalog, parent->references[i].child);
        struct constraint k = *table_constraint_by_id(child, parent->references[i].constraint);

        k.not_valid = false; /* rows that were written since it was added rely on it */
        if (child->partitioning == NULL)
            st = ddl_ask_children(c, child, &k, how, err);
    }
    return st;
}
