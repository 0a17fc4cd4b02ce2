/*
 * Which changes of a partitioned table also need ownership of its partitions: as in PostgreSQL,
 * those of columns and checks. So do indexes that call a user's code, because index expressions run
 * as the partition's owner.
 */
#include "sql/bind/refs.h"
#include "sql/catalog/names.h"
#include "sql/ddl/ddl_partition.h"

enum status ddl_check_member_owner(const struct change *c, const struct table *t, struct err *err)
{
    struct object o = object_of_table(t);

    return ddl_is_free(c) ? ST_OK : ddl_check_owner(c, &o, err);
}

/* `x` is an action that the parent has passed on to `t`. */
static bool changes_column_or_check(const struct table *t, const struct alter_action *x)
{
    const struct constraint *k;

    if (x->kind == ALTER_ADD_COLUMN)
        return table_column(t, x->column->name.name) < 0;
    if (x->kind == ALTER_DROP_COLUMN)
        return table_column(t, x->name.name) >= 0;
    if (x->kind == ALTER_DROP_CONSTRAINT) {
        k = table_constraint(t, x->name.name);
        return k != NULL && k->kind == CONSTRAINT_CHECK;
    }
    /* The caller compares the NOT NULL columns. */
    return x->kind != ALTER_SET_NOT_NULL && x->kind != ALTER_VALIDATE_CONSTRAINT &&
           x->kind != ALTER_CONSTRAINT;
}

static bool index_calls_user_code(const struct change *c, const struct table *t, size_t i)
{
    const struct object o = object_of_table(t);

    return refs_run_code(c->catalog,
                         refs_of_part(refs_derive(c->catalog, &o, c->mem), PART_INDEX, i));
}

static bool needs_owner(const struct change *c, const struct table *t,
                        const struct alter_table_stmt *s, const struct table *parent,
                        uint32_t first)
{
    for (size_t i = 0; i < s->n_actions; i++) {
        if (changes_column_or_check(t, &s->actions[i]))
            return true;
    }
    for (size_t i = 0; i < parent->n_constraints; i++) {
        if (parent->constraints[i].kind == CONSTRAINT_CHECK && parent->constraints[i].id >= first)
            return true;
    }
    for (size_t i = 0; i < parent->n_indexes; i++) {
        if (parent->indexes[i].link >= first && index_calls_user_code(c, parent, i))
            return true;
    }
    return !ddl_has_not_nulls_of(t, parent);
}

enum status ddl_check_member_change(const struct change *c, const struct table *t,
                                    const struct alter_table_stmt *s, const struct table *parent,
                                    uint32_t first, struct err *err)
{
    if (ddl_check_member_owner(c, t, NULL) == ST_OK || !needs_owner(c, t, s, parent, first))
        return ST_OK;
    return ddl_check_member_owner(c, t, err);
}
