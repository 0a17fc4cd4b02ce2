/* ATTACH PARTITION, of tables and of indexes, and DETACH PARTITION. */
#include "sql/bind/refs.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/protection.h"
#include "sql/ddl/ddl_ask.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/ddl/ddl_trigger.h"
#include "sql/reject.h"

static enum status mismatch(const char *format, const char *name, const struct table *t,
                            struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH, "table \"%s\" %s \"%s\"", t->name,
                   format, name);
}

static enum status check_column(const struct change *c, const struct table *t,
                                const struct column *wanted, struct err *err)
{
    int at = table_column(t, wanted->name);
    const struct column *own = at >= 0 ? &t->columns[at] : NULL;

    if (own == NULL)
        return mismatch("is missing column", wanted->name, t, err);
    if (own->type != wanted->type || own->typmod != wanted->typmod ||
        own->domain != wanted->domain || own->domain_items != wanted->domain_items)
        return mismatch("has a different type for column", wanted->name, t, err);
    if (own->collation != wanted->collation &&
        !(collation_is_basic(own->collation) && collation_is_basic(wanted->collation)))
        return err_set(err, ST_REJECT, SQLSTATE_COLLATION_MISMATCH,
                       "child table \"%s\" has different collation for column \"%s\"", t->name,
                       wanted->name);
    /* Release 0.2.0 kept no collations, so one of the two may have lost its own. */
    if (collation_is_ascii(own->collation) != collation_is_ascii(wanted->collation) &&
        (table_has_computed(t) || t->n_constraints > 0))
        return mismatch("has a different collation for column", wanted->name, t, err);
    if (wanted->not_null && !own->not_null)
        return mismatch("must have NOT NULL for column", wanted->name, t, err);
    if (!ddl_same_expr(c, t, own->generated_sql, wanted->generated_sql, own->type, own->typmod))
        return mismatch("has a different generation expression for column", wanted->name, t, err);
    return ST_OK;
}

/* PT1. The definitions of checks are compared when they are inherited. */
static enum status check_shape(const struct change *change, const struct table *parent,
                               const struct table *t, struct err *err)
{
    enum status st = ST_OK;

    for (const struct column *c = t->columns; c < t->columns + t->n_columns; c++) {
        if (!c->hidden && table_column(parent, c->name) < 0)
            return mismatch("has a column that its parent lacks:", c->name, t, err);
    }
    for (size_t i = 0; i < parent->n_columns; i++) {
        if (!parent->columns[i].hidden)
            TRY(check_column(change, t, &parent->columns[i], err));
    }
    for (size_t i = 0; i < parent->n_constraints; i++) {
        const struct constraint *k = &parent->constraints[i];

        if (k->kind == CONSTRAINT_CHECK && table_constraint(t, k->name) == NULL)
            return mismatch("is missing constraint", k->name, t, err);
    }
out:
    return st;
}

/* Do the rows of a new partition refer to a table that they become a part of? */
static bool refers_to_own_tree(const struct catalog *c, const struct table *parent)
{
    for (size_t i = 0; i < parent->n_constraints; i++) {
        const struct foreign_key *fk = parent->constraints[i].foreign;

        for (const struct table *up = parent; fk != NULL && up != NULL;
             up = partition_parent(c, up)) {
            if (up->id == fk->parent)
                return true;
        }
    }
    return false;
}

/* Checks the foreign keys that `was` and its partitions have gained. Their depth is bounded. */
static enum status check_new_foreign_keys(struct change *c, const struct table *was,
                                          struct err *err)
{
    const struct table *t = ddl_latest(c, was);
    enum status st = ST_OK;

    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++)
        TRY(check_new_foreign_keys(
            c, catalog_table_by_id(c->catalog, t->partitioning->items[i].table), err));
    for (size_t i = 0; t->partitioning == NULL && i < t->n_constraints; i++) {
        const struct constraint *k = &t->constraints[i];

        if (k->foreign != NULL && table_constraint_by_id(was, k->id) == NULL)
            TRY(ddl_ask_children(c, t, k, (struct ask_options){.change = c}, err));
    }
out:
    return st;
}

static enum status check_owner_below(const struct change *c, const struct table *t, struct err *err)
{
    enum status st = ddl_check_member_owner(c, t, err);

    for (size_t i = 0; st == ST_OK && t->partitioning != NULL && i < t->partitioning->n; i++)
        st = check_owner_below(c, catalog_table_by_id(c->catalog, t->partitioning->items[i].table),
                               err);
    return st;
}

/* It is computed as the owner of each partition below. */
static bool key_runs_code(const struct catalog *c, const struct table *t)
{
    return refs_run_code(c, refs_of_part(refs_of(c, catalog_object_by_id(c, t->id)), PART_KEY, 0));
}

static enum status attach(struct change *c, const struct table *parent, const struct object *o,
                          const struct partition_for *bound, struct err *err)
{
    const struct table *t = o->table;
    enum status st;

    if (!ddl_is_free(c))
        TRY(ddl_check_owner(c, o, err));
    if (t->partition_of != 0)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is already a partition",
                       t->name);
    for (const struct table *up = parent; up != NULL; up = partition_parent(c->catalog, up)) {
        if (up->id == t->id)
            return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_TABLE,
                           "circular inheritance not allowed");
        if (key_runs_code(c->catalog, up))
            TRY(check_owner_below(c, t, err));
    }
    TRY(check_shape(c, parent, t, err));
    TRY(ddl_add_member(c, parent, t, bound, err));
    c->defers_foreign_keys = refers_to_own_tree(c->catalog, parent);
    TRY(ddl_inherit_tree(c, ddl_latest(c, t), ddl_latest(c, parent), 0, err));
    TRY(ddl_inherit_triggers(c, parent, t, err));
    TRY(ddl_check_referenced_keys(c, parent, err));
    if (c->defers_foreign_keys)
        TRY(check_new_foreign_keys(c, t, err));
out:
    return st;
}

static enum status detach(struct change *c, const struct table *parent, const struct table *t,
                          struct err *err)
{
    struct table *copy = table_copy(c, t, 0);
    struct index *indexes = (struct index *)(uintptr_t)copy->indexes; /* our own copy */
    struct constraint *constraints =
        arena_alloc(c->mem, (t->n_constraints + 1) * sizeof *constraints);
    enum status st;

    if (t->partition_of != parent->id)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                       "relation \"%s\" is not a partition of relation \"%s\"", t->name,
                       parent->name);
    TRY(protection_check_table(c->catalog, parent, "detach a partition from", err));
    for (size_t i = 0; i < t->n_indexes; i++)
        indexes[i].parent_link = 0;
    for (size_t i = 0; i < t->n_constraints; i++) {
        constraints[i] = t->constraints[i];
        constraints[i].parent_id = 0;
    }
    copy->constraints = constraints;
    copy->partition_of = 0;
    ddl_inherit_references(c, copy);
    TRY(put_table(c, copy, err));
    TRY(ddl_remove_member(c, t, err));
    TRY(ddl_drop_inherited_triggers(c, t, err));
    TRY(ddl_check_detached(c, parent, t, err));
out:
    return st;
}

enum status ddl_attach_or_detach(struct change *c, const struct table *parent,
                                 const struct alter_action *x, struct err *err)
{
    const struct object *o = ddl_find(c, &x->partition);
    enum status st;

    if (parent->partitioning == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                       "table \"%s\" is not partitioned", parent->name);
    TRY(ddl_check_schema(c->catalog, &x->partition, err));
    TRY(names_check_usage(c->catalog, c->env->env->path, x->partition.schema, err));
    if (o == NULL)
        return names_missing(&x->partition, err);
    if (o->table == NULL || object_is_matview(o))
        return reject_not_a_table(o->name, 0, err);
    st = x->kind == ALTER_ATTACH_PARTITION ? attach(c, parent, o, x->bound, err)
                                           : detach(c, parent, o->table, err);
out:
    return st;
}

/* Indexes */

struct named_index {
    const struct table *table;
    const struct index *index;
};

static enum status find_index(const struct change *c, const struct qual_name *name,
                              struct named_index *out, struct err *err)
{
    enum status st;

    TRY(ddl_check_schema(c->catalog, name, err));
    TRY(names_check_usage(c->catalog, c->env->env->path, name->schema, err));
    out->table = names_find_index(c->named, c->env->env->path, name, &out->index);
    if (out->table == NULL && ddl_find(c, name) != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION, "\"%s\" is not an index",
                       name->name);
    if (out->table == NULL)
        return names_missing(name, err);
out:
    return st;
}

static enum status cannot_attach(const char *sqlstate, const struct named_index *parent,
                                 const struct named_index *own, const char *why, struct err *err)
{
    (void)err_set(err, ST_REJECT, sqlstate,
                  "cannot attach index \"%s\" as a partition of index \"%s\"", own->index->name,
                  parent->index->name);
    return err_detail(err, "%s", why);
}

static enum status link_index(struct change *c, const struct named_index *parent,
                              const struct named_index *own, struct err *err)
{
    const char *state = SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE;
    struct table *copy = table_copy(c, own->table, 0);
    struct index *indexes = (struct index *)(uintptr_t)copy->indexes; /* our own copy */

    if (own->table->partition_of != parent->table->id)
        return cannot_attach(state, parent, own, "Its table is not a partition of that one.", err);
    if (own->index->parent_link == parent->index->link)
        return ST_OK;
    if (own->index->parent_link != 0 || partition_index(own->table, parent->index) != NULL)
        return cannot_attach(state, parent, own, "One of them has such a partner already.", err);
    if (!ddl_index_counts(c, own->table, own->index))
        return cannot_attach(state, parent, own, "It is still being built.", err);
    if (!ddl_index_matches(c, own->table, own->index, parent->table, parent->index))
        return cannot_attach(SQLSTATE_INVALID_OBJECT_DEFINITION, parent, own,
                             "The index definitions do not match.", err);
    indexes[own->index - own->table->indexes].parent_link = parent->index->link;
    return put_table(c, copy, err);
}

/* A restore says which index is attached. If ATTACH PARTITION has chosen an equal one, the two
 * change places, unless an index of the parent would then lack a partner. */
static enum status exchange_index(struct change *c, const struct named_index *parent,
                                  const struct qual_name *name, struct err *err)
{
    const struct index *own, *chosen, *former;
    const struct table *t = names_find_index(c->named, c->env->env->path, name, &own);
    struct table *copy;
    struct index *indexes;

    if (t == NULL || t->partition_of != parent->table->id) /* the restore has left it out */
        return ST_OK;
    chosen = partition_index(t, parent->index);
    former = partition_parent_index(parent->table, own);
    if (chosen == own || !ddl_index_matches(c, t, own, parent->table, parent->index) ||
        (former != NULL &&
         (chosen == NULL || !ddl_index_matches(c, t, chosen, parent->table, former))))
        return ST_OK;
    copy = table_copy(c, t, 0);
    indexes = (struct index *)(uintptr_t)copy->indexes; /* our own copy */
    if (chosen != NULL)
        indexes[chosen - t->indexes].parent_link = own->parent_link;
    indexes[own - t->indexes].parent_link = parent->index->link;
    return put_table(c, copy, err);
}

enum status ddl_attach_index(struct change *c, const struct alter_table_stmt *s, struct err *err)
{
    struct named_index parent = {0}, own = {0};
    enum status st = find_index(c, &s->table, &parent, err);

    if (st != ST_OK && s->if_exists && parent.table == NULL) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "relation \"%s\" does not exist, skipping",
                   s->table.name);
        return ST_OK;
    }
    TRY(st);
    if (parent.index->link == 0)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "\"%s\" is not a partitioned index", parent.index->name);
    if (c->env->guard != NULL || schema_is_staged(c->catalog, parent.table->schema))
        return exchange_index(c, &parent, &s->actions[0].partition, err);
    TRY(find_index(c, &s->actions[0].partition, &own, err));
    TRY(link_index(c, &parent, &own, err));
out:
    return st;
}
