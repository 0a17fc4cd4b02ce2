#include "sql/exec/exec_rewrite.h"

#include <string.h>

#include "sql/catalog/row_copy.h"

/* The declared primary key takes the place of the index over the row id. */
static void lead_with_key(struct index *indexes, size_t *io_n)
{
    size_t key = 1;

    while (!indexes[key].declared_primary)
        key++;
    indexes[0] = indexes[key];
    indexes[0].primary = true;
    indexes[0].declared_primary = false;
    memmove(&indexes[key], &indexes[key + 1], (--*io_n - key) * sizeof *indexes);
}

struct table rewrite_target(const struct table *t, struct arena *mem)
{
    uint16_t at = table_column_of_id(t, t->rewrite.column);
    const struct column *converted = &t->columns[table_column_of_id(t, t->rewrite.converted)];
    struct column *columns = arena_alloc(mem, t->n_columns * sizeof *columns);
    struct index *indexes = arena_alloc(mem, t->n_indexes * sizeof *indexes);
    struct table target = *t;

    memcpy(columns, t->columns, t->n_columns * sizeof *columns);
    columns[at].type = converted->type;
    columns[at].typmod = converted->typmod;
    target.columns = columns;
    target.indexes = indexes;
    target.n_indexes = 0;
    target.changes = false; /* no stream reads the copy before it becomes the table */
    target.rewrite = (struct table_rewrite){0};
    for (uint32_t i = 0; i < t->n_indexes; i++) {
        if (!row_index_covers(t, &t->indexes[i], at) && !index_copies_rows(t, &t->indexes[i]))
            continue;
        indexes[target.n_indexes] = t->indexes[i];
        indexes[target.n_indexes++].id = t->rewrite.first_index + i;
    }
    if (columns[at].hidden) {
        columns[at].computed_sql = ""; /* so no row has it */
        lead_with_key(indexes, &target.n_indexes);
    }
    return target;
}

static const struct datum *converted_row(const struct write_env *w, const struct datum *row)
{
    const struct table *t = w->table;
    struct datum *copy = arena_alloc(w->mem, t->n_columns * sizeof *copy);

    memcpy(copy, row, t->n_columns * sizeof *copy);
    copy[table_column_of_id(t, t->rewrite.column)] =
        row[table_column_of_id(t, t->rewrite.converted)];
    return copy;
}

static enum status check_not_null(const struct table *t, const struct datum *row, struct err *err)
{
    const struct column *c = &t->columns[table_column_of_id(t, t->rewrite.column)];

    if (!c->not_null || !row[table_column_of_id(t, t->rewrite.converted)].null)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_NOT_NULL_VIOLATION,
                  "column \"%s\" of relation \"%s\" contains null values", c->name, t->name);
    return err_table(err, t->schema_name, t->name, c->name, NULL);
}

enum status rewrite_row(const struct write_env *w, const struct datum *old,
                        const struct datum *fresh, struct err *err)
{
    struct table target = rewrite_target(w->table, w->mem);
    struct write_env to = {.txn = w->txn,
                           .pool = w->pool,
                           .mem = w->mem,
                           .table = &target,
                           .env = w->env,
                           .is_copy = true};
    enum status st = ST_OK;

    if (old != NULL)
        TRY(write_delete(&to, converted_row(w, old), err));
    if (fresh != NULL) {
        TRY(check_not_null(w->table, fresh, err));
        TRY(write_insert(&to, converted_row(w, fresh), err));
    }
out:
    return st;
}
