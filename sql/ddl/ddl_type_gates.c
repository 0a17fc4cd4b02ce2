/* The version gates of built-in types that release 0.1.0 cannot read in a descriptor. */
#include "placement/upgrade/cluster_rows.h"
#include "sql/bind/refs.h"
#include "sql/catalog/names.h"
#include "sql/catalog/row_type.h"
#include "sql/ddl/ddl_int.h"
#include "sql/types/range.h"
#include "txn/admin/version.h"

static enum status require_type(const struct change *c, enum sql_type type, struct err *err)
{
    enum sql_type t = type_is_array(type) ? type_item_of(type) : type;
    struct txn_patience how = ddl_patience(c->env);

    if (type_is_composite(t))
        return cluster_require(c->env->space, FEATURE_COMPOSITE_TYPES, &how, err);
    if (t == TYPE_LSN)
        return cluster_require(c->env->space, FEATURE_LOGICAL_REPLICATION, &how, err);
    if (t >= TYPE_CIDR && t <= TYPE_MACADDR8)
        return cluster_require(c->env->space, FEATURE_NETWORK_TYPES, &how, err);
    if (type_is_range(t))
        return cluster_require(c->env->space, FEATURE_RANGE_TYPES, &how, err);
    if (t == TYPE_XID)
        return cluster_require(c->env->space, FEATURE_ROW_STAMPS, &how, err);
    if (t == TYPE_CITEXT)
        return cluster_require(c->env->space, FEATURE_EXTENSIONS, &how, err);
    if (t >= TYPE_TSVECTOR && t <= TYPE_REGCONFIG)
        return cluster_require(c->env->space, FEATURE_TEXT_SEARCH, &how, err);
    return ST_OK;
}

/* Release 0.1.0 knows functions of a table's rows. */
static enum status require_function_type(const struct change *c, const struct function_type *t,
                                         struct err *err)
{
    return t->rows_of != 0 ? ST_OK : require_type(c, t->type, err);
}

static bool casts_to_row_type(const struct change *c, const struct object *o)
{
    struct refs all = refs_derive(c->catalog, o, c->mem);

    for (size_t i = 0; i < all.n; i++) {
        const struct object *type = all.items[i].form == REF_CAST
                                        ? catalog_object_by_id(c->catalog, all.items[i].id)
                                        : NULL;

        if (type != NULL && names_row_type_number(type) != TYPE_UNKNOWN)
            return true;
    }
    return false;
}

enum status ddl_require_types(const struct change *c, const struct object *o, struct err *err)
{
    const struct function_def *f = o->function;
    size_t n_columns;
    const struct column *columns = object_columns(o, &n_columns);
    struct txn_patience how = ddl_patience(c->env);
    enum status st = ST_OK;

    for (size_t i = 0; i < n_columns; i++)
        TRY(require_type(c, columns[i].type, err));
    for (size_t i = 0; o->table != NULL && i < o->table->n_indexes; i++) {
        if (index_is_inverted(&o->table->indexes[i]))
            TRY(cluster_require(c->env->space, FEATURE_INVERTED_INDEXES, &how, err));
    }
    if (object_is_type(o) && o->acl != NULL)
        TRY(cluster_require(c->env->space, FEATURE_TYPE_PRIVILEGES, &how, err));
    if (o->domain != NULL)
        TRY(require_type(c, o->domain->base, err));
    for (size_t i = 0; f != NULL && i < f->n_args; i++)
        TRY(require_function_type(c, &f->args[i].type, err));
    if (f != NULL)
        TRY(require_function_type(c, &f->result, err));
    if (f != NULL && f->aggregate != NULL)
        TRY(cluster_require(c->env->space, FEATURE_AGGREGATES, &how, err));
    if (!version_allows(txn_cluster_version(c->env->space), FEATURE_COMPOSITE_TYPES) &&
        (o->composite != NULL || casts_to_row_type(c, o)))
        TRY(cluster_require(c->env->space, FEATURE_COMPOSITE_TYPES, &how, err));
out:
    return st;
}
