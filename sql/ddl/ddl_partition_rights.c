/*
 * Which changes of a partitioned table also need ownership of its partitions: as in PostgreSQL,
 * those of columns and checks. So do indexes that call a user's code, because index expressions run
 * as the partition's owner.
 */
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

/* A cast to a domain runs the domain's checks. */
static bool calls_user_code(const struct catalog *c, const struct column *column)
{
    for (size_t i = 0; column->computed_sql != NULL && i < c->n_objects; i++) {
        const struct object *o = &c->objects[i];

        if ((o->kind == OBJECT_FUNCTION || o->kind == OBJECT_DOMAIN) &&
            names_mention_type(column->computed_sql, object_mark_id(o)))
            return true;
    }
    return false;
}

static bool index_calls_user_code(const struct catalog *c, const struct table *t,
                                  const struct index *ix)
{
    bool calls = ix->partial && calls_user_code(c, &t->columns[ix->where]);

    for (size_t i = 0; !calls && i < ix->n_parts; i++)
        calls = calls_user_code(c, &t->columns[ix->parts[i].column]);
    return calls;
}

static bool needs_owner(const struct catalog *c, const struct table *t,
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
        const struct index *ix = &parent->indexes[i];

        if (ix->link >= first && index_calls_user_code(c, parent, ix))
            return true;
    }
    return !ddl_has_not_nulls_of(t, parent);
}

enum status ddl_check_member_change(const struct change *c, const struct table *t,
                                    const struct alter_table_stmt *s, const struct table *parent,
                                    uint32_t first, struct err *err)
{
    if (ddl_check_member_owner(c, t, NULL) == ST_OK ||
        !needs_owner(c->catalog, t, s, parent, first))
        return ST_OK;
    return ddl_check_member_owner(c, t, err);
}
