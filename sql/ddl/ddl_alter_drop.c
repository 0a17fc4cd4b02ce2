/* ALTER TABLE ... DROP COLUMN, DROP CONSTRAINT: and what rests on them. */
#include "base/check.h"
#include "sql/catalog/names.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/protection.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/ddl/ddl_cascade.h"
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

enum status alter_mentions(struct alter *a, const char *sql, const char *column, bool *out,
                           struct err *err)
{
    struct expr *e;
    enum status st = sql_parse_kept_expr(sql, a->b.c->mem, &e, err);

    if (st == ST_OK)
        *out = expr_names_column(e, column);
    return st;
}

/* Drops a part's dependents. They may be in the table's copy, so positions in it change. */
static enum status drop_dependents(struct alter *a, struct dropped_part part, struct err *err)
{
    part.table = a->b.t;
    part.alter = a;
    return ddl_drop_dependents(a->b.c, &part, err);
}

/* The column, and its table's indexes and constraints on it. */
static enum status take_out(struct alter *a, const char *name, bool cascade, struct err *err)
{
    struct change *c = a->b.c;
    struct table *t = a->b.t;
    const struct object *o = catalog_object_by_id(c->catalog, t->id);
    const struct refs all = refs_of(c->catalog, o);
    uint32_t id = t->columns[table_column(t, name)].id;
    const char *what = arena_printf(c->mem, "column %s of table %s", name, ddl_show_name(c, o));
    enum status st;

    if (t->columns[table_column(t, name)].generated_sql == NULL)
        TRY(protection_check_table(c->catalog, a->old, "drop a column of", err));
    TRY(drop_dependents(a, (struct dropped_part){.column = id, .what = what, .cascade = cascade},
                        err));
    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];

        if (r->strength == REF_OWNER && r->column == id &&
            (r->part == PART_CONSTRAINT || r->part == PART_INDEX))
            TRY(alter_drop_part(a, r->part, ddl_part_name(o, r), err));
    }
    ddl_remove_column(c, t, table_column_of_id(t, id));
    TRY(ddl_drop_unfounded(c, &(struct dropping){what, what, cascade}, t, err));
out:
    return st;
}

enum status alter_drop_part(struct alter *a, enum ref_part part, const char *name, struct err *err)
{
    struct table *t = a->b.t;
    const struct constraint *k = table_constraint(t, name);
    const struct index *ix = table_index(t, name);
    int column = table_column(t, name);

    if (part == PART_CONSTRAINT && k != NULL) {
        drop_constraint_at(a, (size_t)(k - t->constraints));
    } else if (part == PART_INDEX && ix != NULL) {
        drop_index_at(a, (size_t)(ix - t->indexes));
        ddl_forget_computed(a->b.c, t);
    } else if (part == PART_DEFAULT && column >= 0) {
        a->b.columns[column].default_sql = NULL;
    } else if ((part == PART_COLUMN || part == PART_GENERATED) && column >= 0) {
        return take_out(a, name, true, err);
    }
    return ST_OK;
}

enum status alter_drop_column(struct alter *a, const struct alter_action *x, struct err *err)
{
    const struct table *t = a->b.t;

    if (table_column(t, x->name.name) < 0) {
        if (!x->if_exists)
            return alter_no_column(a, x->name.name, err);
        ddl_notice(a->b.c->env, SQLSTATE_OK, "NOTICE",
                   "column \"%s\" of relation \"%s\" does not exist, skipping", x->name.name,
                   t->name);
        return ST_OK;
    }
    return take_out(a, x->name.name, x->cascade, err);
}

enum status alter_no_constraint(const struct alter *a, const char *name, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                   "constraint \"%s\" of relation \"%s\" does not exist", name, a->b.t->name);
}

/* "pg_dump --clean" drops a table's constraints and then the table. Placement by row and
 * interleaving need the primary key until then. Dumps turn check_function_bodies off. */
static bool keeps_key_for_restore(const struct alter *a, const struct index *ix)
{
    return ix != NULL && ix->primary && a->b.has_pk && !ddl_checks_bodies(a->b.c) &&
           (place_rows(a->b.c->catalog, a->old) != NULL || a->old->n_levels > 0 ||
            a->old->has_inner);
}

static enum status check_parent_has_no_events(struct change *c, const struct foreign_key *k,
                                              struct err *err)
{
    const struct table *parent = catalog_table_by_id(c->catalog, k->parent);

    return parent != NULL ? ddl_check_no_events(c, parent, "ALTER TABLE", err) : ST_OK;
}

enum status alter_drop_constraint(struct alter *a, const struct alter_action *x, struct err *err)
{
    struct table *t = a->b.t;
    const struct constraint *k = table_constraint(t, x->name.name);
    const struct index *ix = table_index(t, x->name.name);
    bool interleaves = k != NULL && k->foreign != NULL && k->foreign->interleaved;
    struct dropping d = {.cascade = x->cascade};
    enum status st = ST_OK;

    if (interleaves && ddl_checks_bodies(a->b.c))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "table \"%s\" is interleaved and cannot be detached from its parent",
                       t->name);
    if (k != NULL && !interleaves) {
        if (k->foreign != NULL)
            TRY(check_parent_has_no_events(a->b.c, k->foreign, err));
        drop_constraint_at(a, (size_t)(k - t->constraints));
    } else if (interleaves || keeps_key_for_restore(a, ix)) {
        ddl_notice(a->b.c->env, SQLSTATE_OK, "NOTICE",
                   "constraint \"%s\" stays until table \"%s\" is dropped, because its rows are "
                   "placed by it",
                   x->name.name, t->name);
    } else if (ix != NULL && ix->constraint && (!ix->primary || a->b.has_pk)) {
        d.what = arena_printf(a->b.c->mem, "constraint %s on table %s", ix->name, t->name);
        d.needs = arena_printf(a->b.c->mem, "index %s", ix->name);
        TRY(drop_dependents(a,
                            (struct dropped_part){
                                .column = ix->primary || ix->declared_primary ? VIEW_NEEDS_KEY : 0,
                                .index = x->name.name,
                                .what = d.what,
                                .cascade = x->cascade},
                            err));
        TRY(alter_drop_part(a, PART_INDEX, x->name.name, err));
        return ddl_drop_unfounded(a->b.c, &d, t, err);
    } else if (x->if_exists) {
        ddl_notice(a->b.c->env, SQLSTATE_OK, "NOTICE",
                   "constraint \"%s\" of relation \"%s\" does not exist, skipping", x->name.name,
                   t->name);
    } else {
        return alter_no_constraint(a, x->name.name, err);
    }
out:
    return st;
}
