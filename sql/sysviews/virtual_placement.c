/* meridian.placement: the policy that is in force for the database, each table and each index. */
#include "sql/catalog/placement.h"
#include "sql/sysviews/virtual.h"

const struct virtual_column virtual_placement_columns[VIRTUAL_PLACEMENT_COLUMNS] = {
    {"kind", TYPE_TEXT}, /* database, table, index, rows */
    {"schema_name", TYPE_TEXT}, {"object_name", TYPE_TEXT},
    {"rows_where", TYPE_TEXT}, /* home = 'eu': which rows of a table; NULL: all others */
    {"policy", TYPE_TEXT},     /* a clause a line; NULL: there is none */
    {"source", TYPE_TEXT},     /* own, inherited from table t, inherited from database d, none */
};

static const char *source_text(const struct virtual_source *from, const struct place *p,
                               const struct place *whose, struct arena *mem)
{
    const struct catalog *c = from->catalog;

    if (place_same(p, whose))
        return "own";
    if (whose->table == NULL)
        return arena_printf(mem, "inherited from database %s", place_database_name(c, whose));
    return arena_printf(
        mem, "inherited from table %s",
        names_show(c, from->env->path, catalog_object_by_id(c, whose->table->id), mem));
}

static void put_place(const struct virtual_source *from, const struct place *p,
                      const char *rows_where, struct virtual_rows *out)
{
    struct place whose;
    const char *policy = place_policy(from->catalog, p, &whose);
    struct datum *row = virtual_row(out);

    *row++ = virtual_text(p->value != NULL   ? "rows"
                          : p->index != NULL ? "index"
                          : p->table != NULL ? "table"
                                             : "database");
    *row++ = virtual_text(p->table != NULL ? p->table->schema_name : NULL);
    *row++ = virtual_text(p->index != NULL   ? p->index->name
                          : p->table != NULL ? p->table->name
                                             : place_database_name(from->catalog, p));
    *row++ = virtual_text(rows_where);
    *row++ = virtual_text(policy);
    *row = virtual_text(policy == NULL ? "none" : source_text(from, p, &whose, out->mem));
}

/* The policies of rows hold for their entries in all indexes, too. */
void virtual_put_place(const struct virtual_source *from, const struct place *p,
                       struct virtual_rows *out)
{
    const struct placed_rows *rows = p->table != NULL ? place_rows(from->catalog, p->table) : NULL;

    put_place(from, p, NULL, out);
    for (size_t i = 0; rows != NULL && i < rows->n; i++)
        put_place(from, &(struct place){.table = p->table, .value = &rows->values[i]},
                  place_rows_text(p->table, &rows->values[i], from->env, out->mem), out);
}

enum status virtual_fill_placement(const struct virtual_source *from, struct virtual_rows *out,
                                   struct err *err)
{
    const struct catalog *c = from->catalog;
    const struct place here = place_of_catalog(c);

    (void)err;
    virtual_put_place(from, &(struct place){.table = NULL}, out);
    if (!place_is_top(&here))
        virtual_put_place(from, &here, out);
    for (size_t i = 0; i < c->n_tables; i++) {
        const struct table *t = c->tables[i];

        if (catalog_is_temp(t->id))
            continue;
        virtual_put_place(from, &(struct place){.table = t}, out);
        for (size_t k = table_has_row_id(t) ? 1 : 0; k < t->n_indexes; k++)
            put_place(from, &(struct place){.table = t, .index = &t->indexes[k]}, NULL, out);
    }
    return ST_OK;
}
