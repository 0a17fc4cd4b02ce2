/*
 * ALTER TABLE in a tree of partitions (PT1). A partitioned table is altered first. Each partition
 * then gets the actions on columns and existing constraints, and inherits what is new.
 */
#include "sql/bind/refs.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/ddl/ddl_partition.h"

#define INHERITS_NOTHING UINT32_MAX

/* What cannot be done to a partition alone */

static bool is_inherited(const struct table *t, const char *constraint)
{
    const struct constraint *k = table_constraint(t, constraint);
    const struct index *ix = table_index(t, constraint);

    return k != NULL ? k->parent_id != 0 : ix != NULL && ix->constraint && ix->parent_link != 0;
}

static enum status check_partition_action(const struct table *t, const struct table *parent,
                                          const struct alter_action *x, struct err *err)
{
    const char *name = x->name.name;
    int column = name != NULL ? table_column(parent, name) : -1;
    const char *refused = NULL;

    if (x->kind == ALTER_ADD_COLUMN)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "cannot add column to a partition");
    if (column >= 0 && x->kind == ALTER_DROP_COLUMN)
        refused = "drop inherited column";
    if (column >= 0 && (x->kind == ALTER_TYPE || x->kind == ALTER_DROP_EXPRESSION))
        refused = "alter inherited column";
    if (column >= 0 && x->kind == ALTER_DROP_NOT_NULL && parent->columns[column].not_null)
        refused = "drop the inherited NOT NULL of column";
    if (x->kind == ALTER_DROP_CONSTRAINT && is_inherited(t, name))
        refused = "drop inherited constraint";
    if (x->kind == ALTER_CONSTRAINT && is_inherited(t, name))
        refused = "alter inherited constraint";
    if (refused == NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                   "cannot %s \"%s\" of relation \"%s\"", refused, name, t->name);
}

/* What cannot be done to a partitioned table */

static enum status check_not_in_key(struct change *c, const struct table *t,
                                    const struct alter_action *x, struct err *err)
{
    const struct refs all = refs_of(c->catalog, catalog_object_by_id(c->catalog, t->id));
    int column = table_column(t, x->name.name);

    if (column < 0 || !refs_include(refs_of_part(all, PART_KEY, 0), t->id, t->columns[column].id))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                   "cannot %s column \"%s\" because it is part of the partition key of relation "
                   "\"%s\"",
                   x->kind == ALTER_TYPE ? "alter" : "drop", x->name.name, t->name);
}

static bool needs_sequence(const struct column_def *def)
{
    enum sql_type type;
    bool needs = ddl_serial_type(&def->type, &type);

    for (size_t i = 0; i < def->n_constraints; i++)
        needs |= def->constraints[i].kind == COLUMN_IDENTITY;
    return needs;
}

static enum status check_parent_action(struct change *c, const struct table *t,
                                       const struct alter_action *x, struct err *err)
{
    if (x->kind == ALTER_DROP_COLUMN || x->kind == ALTER_TYPE) {
        enum status st = check_not_in_key(c, t, x, err);

        return st == ST_OK && x->kind == ALTER_TYPE
                   ? ddl_check_not_referenced(c, t, x->name.name, err)
                   : st;
    }
    if (x->kind == ALTER_USE_INDEX)
        return partitioned_refuse(t, "ADD CONSTRAINT ... USING INDEX", err);
    if (x->kind == ALTER_ADD_CONSTRAINT && x->constraint.kind == TABLE_FOREIGN_KEY &&
        x->constraint.options.not_valid)
        return partitioned_refuse(t, "a NOT VALID foreign key", err);
    if (x->kind == ALTER_ADD_COLUMN && t->partitioning->n > 0 && needs_sequence(x->column)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot add a serial or identity column to a table that has partitions");
        return err_hint(err, "Create a sequence, and add the column with DEFAULT nextval(...).");
    }
    return ST_OK;
}

/* Returns whether the table and its partitions must get the action together. */
static bool needs_all(const struct table *t, const struct alter_action *x)
{
    const struct constraint *k;

    if (x->kind == ALTER_ADD_CONSTRAINT)
        return x->constraint.kind == TABLE_CHECK || x->constraint.kind == TABLE_FOREIGN_KEY;
    if (x->kind == ALTER_DROP_CONSTRAINT || x->kind == ALTER_VALIDATE_CONSTRAINT) {
        k = table_constraint(t, x->name.name);
        return k != NULL && k->kind == CONSTRAINT_CHECK;
    }
    return x->kind == ALTER_ADD_COLUMN || x->kind == ALTER_DROP_COLUMN || x->kind == ALTER_TYPE ||
           x->kind == ALTER_DROP_NOT_NULL || x->kind == ALTER_DROP_EXPRESSION;
}

static enum status refuse_only(const struct table *t, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                  "this change of table \"%s\" must be made in its partitions too", t->name);
    return err_hint(err, "Do not specify the ONLY keyword.");
}

/* Passing actions on */

/* The column's keys, checks and references are inherited afterwards, under the parent's names. */
static struct column_def *without_constraints(struct change *c, const struct column_def *def)
{
    struct column_def *copy = arena_alloc(c->mem, sizeof *copy);

    *copy = *def;
    copy->constraints = arena_alloc(c->mem, (def->n_constraints + 1) * sizeof *copy->constraints);
    copy->n_constraints = 0;
    for (size_t i = 0; i < def->n_constraints; i++) {
        enum column_constraint_kind kind = def->constraints[i].kind;

        if (kind == COLUMN_NOT_NULL || kind == COLUMN_DEFAULT || kind == COLUMN_GENERATED)
            copy->constraints[copy->n_constraints++] = def->constraints[i];
    }
    return copy;
}

/* Returns the partition's name for a constraint of the parent, or NULL. */
static const char *name_in(const struct table *t, const struct table *parent, const char *name)
{
    const struct constraint *k = table_constraint(parent, name);
    const struct index *ix = table_index(parent, name);

    if (k != NULL)
        k = partition_constraint(t, k);
    else if (ix != NULL && ix->constraint)
        ix = partition_index(t, ix);
    else
        return NULL;
    return k != NULL ? k->name : ix != NULL ? ix->name : NULL;
}

/* Turns an action of the parent, as it was before, into that of `t`. False: there is none. */
static bool pass_on(struct change *c, const struct table *parent, const struct table *t, bool only,
                    struct alter_action *io)
{
    enum alter_kind kind = io->kind;

    if (kind == ALTER_DROP_CONSTRAINT || kind == ALTER_VALIDATE_CONSTRAINT ||
        kind == ALTER_CONSTRAINT) {
        io->name.name = name_in(t, parent, io->name.name);
        return io->name.name != NULL;
    }
    if (kind == ALTER_ADD_COLUMN)
        io->column = without_constraints(c, io->column);
    return !only &&
           (kind == ALTER_ADD_COLUMN || kind == ALTER_DROP_COLUMN || kind == ALTER_TYPE ||
            kind == ALTER_SET_DEFAULT || kind == ALTER_DROP_DEFAULT || kind == ALTER_SET_NOT_NULL ||
            kind == ALTER_DROP_NOT_NULL || kind == ALTER_DROP_EXPRESSION);
}

static enum status alter_level(struct change *c, const struct table *t,
                               const struct alter_table_stmt *s, struct inheritance from,
                               struct err *err);

/* `was` is the partitioned table before the statement. */
static enum status alter_members(struct change *c, const struct table *was,
                                 const struct alter_table_stmt *s, struct err *err)
{
    const struct table *now = ddl_latest(c, was);
    const struct inheritance from = {now, s->table.only ? INHERITS_NOTHING : was->next_index_id};
    bool has_news = now->next_index_id > from.first;
    uint32_t outer = c->tree;
    enum status st = ST_OK;

    c->tree = outer != 0 ? outer : now->id;
    for (size_t i = 0; i < now->partitioning->n; i++) {
        const struct table *t = ddl_member(c, now, i);
        struct alter_table_stmt own = {
            .actions = arena_alloc(c->mem, (s->n_actions + 1) * sizeof *own.actions)};

        if (s->table.only && !ddl_has_not_nulls_of(t, now))
            TRY(refuse_only(now, err));
        for (size_t k = 0; k < s->n_actions; k++) {
            own.actions[own.n_actions] = s->actions[k];
            own.n_actions += pass_on(c, was, t, s->table.only, &own.actions[own.n_actions]);
        }
        if (own.n_actions > 0 || has_news)
            TRY(alter_level(c, t, &own, from, err));
    }
out:
    c->tree = outer;
    return st;
}

static enum status alter_level(struct change *c, const struct table *t,
                               const struct alter_table_stmt *s, struct inheritance from,
                               struct err *err)
{
    enum status st = ST_OK;

    if (from.parent != NULL)
        TRY(ddl_check_member_change(c, t, s, from.parent, from.first, err));
    for (size_t i = 0; t->partitioning != NULL && i < s->n_actions; i++) {
        TRY(check_parent_action(c, t, &s->actions[i], err));
        if (s->table.only && t->partitioning->n > 0 && needs_all(t, &s->actions[i]))
            return refuse_only(t, err);
    }
    c->schema = t->schema;
    TRY(ddl_alter_inheriting(c, t, s, from, err));
    if (t->partitioning != NULL)
        TRY(alter_members(c, t, s, err));
out:
    return st;
}

enum status ddl_alter_tree(struct change *c, const struct table *t,
                           const struct alter_table_stmt *s, size_t *io_rows_left, struct err *err)
{
    const struct table *parent = partition_parent(c->catalog, t);
    enum status st = ST_OK;

    for (size_t i = 0; parent != NULL && i < s->n_actions; i++)
        TRY(check_partition_action(t, parent, &s->actions[i], err));
    st = t->partitioning != NULL ? alter_level(c, t, s, (struct inheritance){0}, err)
                                 : ddl_alter_actions(c, t, s, io_rows_left, err);
out:
    return st;
}

enum status ddl_inherit_tree(struct change *c, const struct table *t, const struct table *parent,
                             uint32_t first, struct err *err)
{
    return alter_level(c, t, &(struct alter_table_stmt){0}, (struct inheritance){parent, first},
                       err);
}

enum status ddl_inherit_members(struct change *c, const struct table *t, uint32_t first,
                                struct err *err)
{
    enum status st = ST_OK;

    c->tree = t->id;
    for (size_t i = 0; i < t->partitioning->n && st == ST_OK; i++)
        st = ddl_inherit_tree(c, ddl_member(c, t, i), t, first, err);
    c->tree = 0;
    return st;
}

bool ddl_is_in_tree(const struct change *c, const struct table *t)
{
    while (c->tree != 0 && t != NULL && t->partition_of != c->tree)
        t = partition_parent(c->catalog, t);
    return c->tree != 0 && t != NULL;
}

static enum status refuse_attached_key(const struct index *above, const struct table *member,
                                       const struct index *key, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                  "cannot drop index %s because other objects depend on it", above->name);
    (void)err_detail(err, "constraint %s on table %s depends on index %s", key->name, member->name,
                     above->name);
    return err_hint(err, "Use DROP ... CASCADE to drop the dependent objects too.");
}

/* The partition's rows are stored by that key, so it cannot go with the index above it. */
static enum status detach_primary_key(struct change *c, const struct table *member, struct err *err)
{
    struct table *copy = table_copy(c, ddl_latest(c, member), 0);
    struct index *key = (struct index *)(uintptr_t)copy->indexes; /* our own copy */

    ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "table %s keeps its primary key %s", member->name,
               key->name);
    key->parent_link = 0;
    return put_table(c, copy, err);
}

enum status ddl_drop_attached(struct change *c, const struct table *t, const struct index *ix,
                              bool cascade, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++) {
        const struct table *member = ddl_member(c, t, i);
        const struct index *own = partition_index(member, ix);

        if (own == NULL)
            continue;
        if (!cascade && (own->primary || own->constraint))
            return refuse_attached_key(ix, member, own, err);
        TRY(ddl_drop_attached(c, member, own, cascade, err));
        TRY(own->primary ? detach_primary_key(c, member, err)
                         : ddl_take_out_index(c, member, own, cascade, err));
    }
out:
    return st;
}
