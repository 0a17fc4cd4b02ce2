/* ALTER TABLE ... DROP COLUMN, DROP CONSTRAINT: and what rests on them. */
#include "base/check.h"
#include "sql/catalog/placement.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/parse/ast_walk.h"
#include "sql/parse/parse.h"

static void drop_constraint_at(struct alter *a, size_t i)
{
    struct table *t = a->b.t;
    struct constraint *all = (struct constraint *)(uintptr_t)t->constraints; /* our own */

    memmove(&all[i], &all[i + 1], (t->n_constraints - i - 1) * sizeof *all);
    t->n_constraints--;
}

static void drop_index_at(struct alter *a, size_t i)
{
    struct table *t = a->b.t;

    if (i == 0) { /* rows are ordered by something else from now on */
        a->b.indexes[0] = (struct index){.name = "", .primary = true};
        a->b.has_pk = false;
        a->rewrite = true;
        return;
    }
    memmove(&a->b.indexes[i], &a->b.indexes[i + 1], (t->n_indexes - i - 1) * sizeof *a->b.indexes);
    t->n_indexes--;
}

struct mention {
    const char *name;
    bool found;
};

static void note_mention(void *arg, struct expr_column *c)
{
    struct mention *m = arg;

    m->found |= strcmp(c->names[c->n_names - 1], m->name) == 0;
}

enum status alter_mentions(struct alter *a, const char *sql, const char *column, bool *out,
                           struct err *err)
{
    struct mention m = {.name = column};
    struct expr *e;
    enum status st = sql_parse_kept_expr(sql, a->b.c->mem, &e, err);

    if (st == ST_OK) {
        expr_each_column(e, note_mention, &m);
        *out = m.found;
    }
    return st;
}

static enum status constraint_needs(struct alter *a, const struct constraint *k,
                                    const struct column *c, bool *out, struct err *err)
{
    *out = false;
    for (size_t i = 0; k->kind == CONSTRAINT_FOREIGN_KEY && i < k->foreign->n; i++)
        *out |= k->foreign->columns[i] == c->id;
    if (k->kind == CONSTRAINT_FOREIGN_KEY)
        return ST_OK;
    return alter_mentions(a, k->check_sql, c->name, out, err);
}

/* The column is in its key, in INCLUDE, or in an expression. */
static enum status index_needs(struct alter *a, const struct index *ix, uint16_t column, bool *out,
                               struct err *err)
{
    const struct table *t = a->b.t;
    bool mentions;
    enum status st = ST_OK;

    *out = index_has_part(ix, column) || index_includes(ix, column);
    for (uint16_t i = 0; i < t->n_columns && !*out; i++) {
        if (t->columns[i].computed_sql == NULL ||
            !(index_has_part(ix, i) || (ix->partial && ix->where == i)))
            continue;
        TRY(alter_mentions(a, t->columns[i].computed_sql, t->columns[column].name, &mentions, err));
        *out = mentions;
    }
out:
    return st;
}

/* The column, and all in its own table that rests on it. */
static enum status take_out(struct alter *a, const char *name, bool cascade, struct err *err)
{
    struct table *t = a->b.t;
    int column = table_column(t, name);
    const char *what;
    bool mentions;
    enum status st = ST_OK;

    TRY(ddl_drop_column_users(a->b.c, t, t->columns[column].id, cascade, err));
    for (size_t i = t->n_constraints; i-- > 0;) {
        TRY(constraint_needs(a, &t->constraints[i], &t->columns[column], &mentions, err));
        if (mentions)
            drop_constraint_at(a, i);
    }
    for (size_t i = t->n_indexes; i-- > 0;) {
        TRY(index_needs(a, &t->indexes[i], (uint16_t)column, &mentions, err));
        if (mentions)
            drop_index_at(a, i);
    }
    ddl_remove_column(a->b.c, t, (size_t)column);
    ddl_forget_computed(a->b.c, t);
    what = arena_printf(a->b.c->mem, "column %s of table %s", name, t->name);
    TRY(ddl_drop_unfounded(a->b.c, &(struct dropping){what, what, cascade}, t, err));
out:
    return st;
}

/* Columns that are generated from this one go with it, or keep it. */
static enum status drop_generated(struct alter *a, const char *name, bool cascade, struct err *err)
{
    struct arena *mem = a->b.c->mem;
    struct table *t = a->b.t;
    const char **from = arena_alloc(mem, t->n_columns * sizeof *from);
    const char *list = "";
    size_t n = 0;
    bool mentions;
    enum status st = ST_OK;

    for (size_t i = 0; i < t->n_columns; i++) {
        const struct column *c = &t->columns[i];

        if (c->generated_sql == NULL)
            continue;
        TRY(alter_mentions(a, c->generated_sql, name, &mentions, err));
        if (!mentions)
            continue;
        list = arena_printf(mem, "%s%scolumn %s of table %s depends on column %s of table %s", list,
                            n > 0 ? "\n" : "", c->name, t->name, name, t->name);
        from[n++] = c->name;
    }
    if (n > 0 && !cascade)
        return ddl_refuse_drop(arena_printf(mem, "column %s of table %s", name, t->name), list,
                               err);
    if (n == 1)
        ddl_notice(a->b.c->env, SQLSTATE_OK, "NOTICE", "drop cascades to column %s of table %s",
                   from[0], t->name);
    else if (n > 0)
        ddl_notice(a->b.c->env, SQLSTATE_OK, "NOTICE", "drop cascades to %zu other objects", n);
    for (size_t i = 0; i < n; i++)
        TRY(take_out(a, from[i], cascade, err));
out:
    return st;
}

enum status alter_drop_column(struct alter *a, const struct alter_action *x, struct err *err)
{
    const struct table *t = a->b.t;
    enum status st = ST_OK;

    if (table_column(t, x->name.name) < 0) {
        if (!x->if_exists)
            return alter_no_column(a, x->name.name, err);
        ddl_notice(a->b.c->env, SQLSTATE_OK, "NOTICE",
                   "column \"%s\" of relation \"%s\" does not exist, skipping", x->name.name,
                   t->name);
        return ST_OK;
    }
    TRY(drop_generated(a, x->name.name, x->cascade, err));
    TRY(take_out(a, x->name.name, x->cascade, err));
out:
    return st;
}

enum status alter_no_constraint(const struct alter *a, const char *name, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                   "constraint \"%s\" of relation \"%s\" does not exist", name, a->b.t->name);
}

/* "pg_dump --clean" drops a table's constraints and then the table. Placement by row needs the
 * primary key until then. Dumps turn check_function_bodies off. */
static bool keeps_key_for_restore(const struct alter *a, const struct index *ix)
{
    return ix != NULL && ix->primary && a->b.has_pk && !ddl_checks_bodies(a->b.c) &&
           place_rows(a->b.c->catalog, a->old) != NULL;
}

enum status alter_drop_constraint(struct alter *a, const struct alter_action *x, struct err *err)
{
    struct table *t = a->b.t;
    const struct constraint *k = table_constraint(t, x->name.name);
    const struct index *ix = table_index(t, x->name.name);
    struct dropping d = {.cascade = x->cascade};
    enum status st;

    if (k != NULL && k->foreign != NULL && k->foreign->interleaved)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "table \"%s\" is interleaved and cannot be detached from its parent",
                       t->name);
    if (k != NULL) {
        drop_constraint_at(a, (size_t)(k - t->constraints));
    } else if (keeps_key_for_restore(a, ix)) {
        ddl_notice(a->b.c->env, SQLSTATE_OK, "NOTICE",
                   "constraint \"%s\" stays until table \"%s\" is dropped, because its rows are "
                   "placed by it",
                   ix->name, t->name);
    } else if (ix != NULL && ix->constraint && (!ix->primary || a->b.has_pk)) {
        d.what = arena_printf(a->b.c->mem, "constraint %s on table %s", ix->name, t->name);
        d.needs = arena_printf(a->b.c->mem, "index %s", ix->name);
        st =
            ix->primary ? ddl_drop_column_users(a->b.c, t, VIEW_NEEDS_KEY, x->cascade, err) : ST_OK;
        if (st != ST_OK)
            return st;
        drop_index_at(a, (size_t)(ix - t->indexes));
        ddl_forget_computed(a->b.c, t);
        return ddl_drop_unfounded(a->b.c, &d, t, err);
    } else if (x->if_exists) {
        ddl_notice(a->b.c->env, SQLSTATE_OK, "NOTICE",
                   "constraint \"%s\" of relation \"%s\" does not exist, skipping", x->name.name,
                   t->name);
    } else {
        return alter_no_constraint(a, x->name.name, err);
    }
    return ST_OK;
}
