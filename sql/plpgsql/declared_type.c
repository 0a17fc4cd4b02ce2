/* Looks up the declared types of variables in the catalog. */
#include "sql/bind/bind.h"
#include "sql/bind/declared.h"
#include "sql/plpgsql/program.h"
#include "sql/reject.h"
#include "sql/sysviews/virtual_pg.h"

static enum status no_column(const struct pl_variable *v, struct err *err)
{
    return reject_no_column_of(v->column, v->written.name, 0, err);
}

/* A system view has no row type, so its %ROWTYPE is a plain record. */
static enum status type_in_system_view(const struct virtual_table *view,
                                       const struct pl_variable *v, struct pl_type *out,
                                       struct err *err)
{
    if (v->source != TYPE_OF_COLUMN)
        return ST_OK;
    for (size_t i = 0; i < view->n_columns; i++) {
        if (strcmp(view->columns[i].name, v->column) == 0) {
            out->base.type = view->columns[i].type;
            return ST_OK;
        }
    }
    return no_column(v, err);
}

static enum status type_of_column(const struct catalog *catalog, const struct object *relation,
                                  const struct pl_variable *v, struct pl_type *out, struct err *err)
{
    const struct func_env env = {.enums = &catalog->enums};
    size_t n;
    const struct column *c;
    struct arena mem;

    arena_init(&mem, 0);
    c = declared_columns(&(struct bind_options){.catalog = catalog, .env = &env, .mem = &mem},
                         relation, &n);
    for (; n > 0 && (c->hidden || strcmp(c->name, v->column) != 0); n--)
        c++;
    if (n > 0)
        out->base =
            (struct named_type){c->type, c->typmod, c->domain, c->domain_items, c->collation};
    arena_fini(&mem);
    return n > 0 ? ST_OK : no_column(v, err);
}

enum status pl_resolve_type(const struct catalog *c, const struct search_path *path,
                            const struct pl_variable *v, struct pl_type *out, struct err *err)
{
    const struct type_name *name = &v->written;
    const struct object *relation;
    const struct virtual_table *view;

    *out = (struct pl_type){0};
    if (v->source == TYPE_BY_NAME && names_type(c, path, name, &out->base, err) == ST_OK)
        return ST_OK;
    out->base = (struct named_type){.type = TYPE_RECORD, .typmod = -1};
    relation = names_row_type(c, path, name);
    if (relation == NULL)
        relation = names_find_composite(
            c, path, &(struct qual_name){.schema = name->schema, .name = name->name});
    if (relation != NULL && v->source == TYPE_OF_COLUMN)
        return type_of_column(c, relation, v, out, err);
    if (relation != NULL) {
        if (names_row_type_number(relation) != TYPE_UNKNOWN)
            out->base.type = names_row_type_number(relation);
        out->rows_of = relation->id;
        return ST_OK;
    }
    if (name->array_dims > 0 &&
        names_row_type(c, path, &(struct type_name){.schema = name->schema, .name = name->name})) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "an array of the row type of temporary table \"%s\" is not supported",
                      name->name);
        return err_hint(err, "Create a composite type with the same columns.");
    }
    view = virtual_table_find(name->schema != NULL ? name->schema : "pg_catalog", name->name);
    if (view != NULL && name->array_dims == 0)
        return type_in_system_view(view, v, out, err);
    if (v->source == TYPE_BY_NAME)
        return ST_REJECT; /* names_type() has said why */
    if (names_check_usage(c, path, name->schema, err) != ST_OK)
        return ST_REJECT;
    return names_missing(&(struct qual_name){.schema = name->schema, .name = name->name}, err);
}
