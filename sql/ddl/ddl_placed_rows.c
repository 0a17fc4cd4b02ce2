/* SET PLACEMENT ... WHERE column = value: rows by region. The column begins all indexes, so that a row and its entries are in one place. */
#include "sql/bind/bind.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/row.h"
#include "sql/catalog/wanted.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_int.h"
#include "sql/reject.h"

static enum status refuse_index(const struct table *t, const struct index *ix, const char *column,
                                struct err *err)
{
    if (ix->primary && table_has_row_id(t))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "table \"%s\" has no primary key that begins with placement column \"%s\"",
                       t->name, column);
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                  "index \"%s\" does not begin with placement column \"%s\" of table \"%s\"",
                  ix->name, column, t->name);
    return err_detail(err, "%s",
                      index_is_unique(ix)
                          ? "Each new key would have to be checked for uniqueness in all regions."
                          : "Its entries would not be stored with their rows.");
}

static enum status check_indexes(const struct table *t, const struct column *column,
                                 struct err *err)
{
    for (size_t i = 0; i < t->n_indexes; i++)
        if (t->columns[t->indexes[i].parts[0].column].id != column->id ||
            index_is_inverted(&t->indexes[i]) || index_collator(&t->indexes[i], 0) != 0)
            return refuse_index(t, &t->indexes[i], column->name, err);
    return ST_OK;
}

/* The primary key of an interleaved table begins as its parent's does. */
static enum status check_inner(const struct table *t, struct err *err)
{
    return check_indexes(t, &t->columns[t->indexes[0].parts[0].column], err);
}

/* Each is looked up, so that the change rests on it. */
static enum status check_family(const struct change *c, const struct table *root, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; root->has_inner && i < c->catalog->n_tables; i++) {
        const struct table *t = c->catalog->tables[i];

        if (t->n_levels > 0 && t->levels[0].table == root->id)
            TRY(check_inner(ddl_latest(c, catalog_table_by_id(c->catalog, t->id)), err));
    }
out:
    return st;
}

enum status ddl_check_new_keys(struct change *c, const struct table *t, struct err *err)
{
    const struct table *was = ddl_latest(c, catalog_table_by_id(c->catalog, t->id));
    bool has_rows;
    enum status st;

    if (c->truncates || was == NULL || !catalog_residencies_clash(c->catalog, was))
        return ST_OK;
    TRY(place_has_rows(c->txn, ddl_latest(c, place_root(c->catalog, was)), TXN_LOCK_SHARED,
                       &has_rows, err));
    if (!has_rows)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "rows of table \"%s\" have mutually exclusive residencies", t->name);
    (void)err_detail(
        err, "Rewritten rows start in a single tablet, so some rows would leave their residency.");
    st = err_hint(err,
                  "Create a new table with its indexes and policies, and copy the rows into it.");
out:
    return st;
}

enum status ddl_check_region(const struct change *c, const struct table *was, const struct table *t,
                             struct err *err)
{
    const struct placed_rows *rows =
        was == NULL && t->n_levels == 0 ? NULL : place_rows(c->catalog, t);
    const struct column *column;
    enum status st = ST_OK;

    if (rows == NULL)
        return ST_OK;
    if (t->n_levels > 0)
        return check_inner(t, err);
    column = &was->columns[table_column_of_id(was, rows->column)];
    TRY(check_indexes(t, column, err));
    if (t->columns[table_column_of_id(t, rows->column)].type != column->type) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot alter type of placement column \"%s\"", column->name);
        return err_hint(err, "Use ALTER TABLE ... RESET PLACEMENT WHERE %s = ... first.",
                        column->name);
    }
out:
    return st;
}

static enum status find_column(const struct change *c, const struct placement_stmt *s,
                               const struct table *t, const struct column **out, struct err *err)
{
    const struct placed_rows *rows = place_rows(c->catalog, t);
    int i = table_column(t, s->column.name);

    if (i < 0)
        return reject_no_column(s->column.name, s->column.pos, err);
    *out = &t->columns[i];
    if (rows != NULL && rows->column != (*out)->id)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "column \"%s\" is already the placement column of table \"%s\"",
                       t->columns[table_column_of_id(t, rows->column)].name, t->name);
    if (!row_key_exact((*out)->type))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "rows cannot be placed by a column of type %s", type_called((*out)->type).s);
    return ST_OK;
}

static enum status take_value(struct change *c, const struct placement_stmt *s,
                              const struct column *column, struct bytes *out, struct err *err)
{
    struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};
    struct eval ev = {.env = c->env->env, .mem = c->mem};
    struct buf key = {0};
    struct bx *bound;
    struct datum v;
    enum status st = ST_OK;

    TRY(bind_value(&opts, s->value, TYPE_UNKNOWN, -1, &bound, err));
    if (!row_key_exact(bound->type)) { /* 1.5 would be rounded, and place other rows */
        return reject_at(err, s->value->pos, SQLSTATE_DATATYPE_MISMATCH,
                         "column \"%s\" is of type %s but expression is of type %s", column->name,
                         type_called(column->type).s, type_called(bound->type).s);
    }
    /* A dump may have a value that was placed before the column was shortened. */
    TRY(bind_value(&opts, s->value, column->type, ddl_checks_bodies(c) ? column->typmod : -1,
                   &bound, err));
    TRY(bx_eval(bound, &ev, &v, err));
    if (v.null)
        return reject_at(err, s->value->pos, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                         "placement column \"%s\" cannot be NULL", column->name);
    row_put_part(&key, &v, KEY_ASC);
    *out = arena_copy(c->mem, buf_bytes(&key));
    buf_fini(&key);
out:
    return st;
}

enum status ddl_place_rows(struct change *c, const struct placement_stmt *s, const struct table *t,
                           const char *policy, struct err *err)
{
    const struct placed_rows none = {.n = 0}, *was = place_rows(c->catalog, t);
    struct placed_rows now = {.n = 0};
    struct placed_value *values;
    const struct column *column = NULL;
    struct bytes value;
    size_t i = 0;
    enum status st = ST_OK;

    TRY(find_column(c, s, t, &column, err));
    if (policy != NULL) {
        TRY(check_indexes(t, column, err));
        TRY(check_family(c, t, err));
    }
    TRY(take_value(c, s, column, &value, err));
    if (policy != NULL)
        TRY(ddl_check_reachable(
            c, &(struct place){.table = t, .value = &(struct placed_value){value, policy}},
            s->policy, err));
    was = was == NULL ? &none : was;
    values = arena_alloc(c->mem, (was->n + 1) * sizeof *values);
    for (; i < was->n && bytes_cmp(was->values[i].value, value) < 0; i++)
        values[now.n++] = was->values[i];
    if (policy != NULL)
        values[now.n++] = (struct placed_value){value, arena_strdup(c->mem, policy)};
    i += i < was->n && bytes_eq(was->values[i].value, value);
    for (; i < was->n; i++)
        values[now.n++] = was->values[i];
    if (now.n > CATALOG_PLACED_VALUES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "rows of a table can be placed by at most %d values",
                       CATALOG_PLACED_VALUES_MAX);
    now.column = column->id;
    now.values = values;
    st = ddl_put_in(
        c,
        (struct object){
            .kind = OBJECT_PLACED_ROWS, .schema = t->id, .name = PLACEMENT_OF_ROWS, .rows = &now},
        now.n > 0, err);
out:
    return st;
}

enum status ddl_copy_placed_rows(struct change *c, const struct table *from, const struct table *t,
                                 struct err *err)
{
    const struct placed_rows *rows = place_rows(c->catalog, from);
    const struct column *column = t->columns;
    struct placed_rows copy;
    enum status st;

    if (rows == NULL || t->n_levels > 0) /* an interleaved table goes with its parent */
        return ST_OK;
    while (strcmp(column->name, from->columns[from->indexes[0].parts[0].column].name) != 0)
        column++; /* LIKE has copied it */
    TRY(check_indexes(t, column, err));
    copy = *rows;
    copy.column = column->id;
    st = ddl_put_in(
        c,
        (struct object){
            .kind = OBJECT_PLACED_ROWS, .schema = t->id, .name = PLACEMENT_OF_ROWS, .rows = &copy},
        true, err);
out:
    return st;
}
