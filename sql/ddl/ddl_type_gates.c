/* The version gates of the built-in objects that earlier releases cannot use in a descriptor. */
#include <stdio.h>

#include "placement/upgrade/cluster_rows.h"
#include "sql/bind/refs.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/row_type.h"
#include "sql/ddl/ddl_int.h"
#include "sql/func/func_poly.h"
#include "sql/parse/find_word.h"
#include "sql/parse/newer_builtins.h"
#include "sql/types/multirange.h"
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
    if (type_is_multirange(t) || t == FUNC_NONARRAY ||
        (t >= FUNC_RANGE && t <= FUNC_COMPATIBLE_NONARRAY))
        return cluster_require(c->env->space, FEATURE_MULTIRANGES, &how, err);
    if (t == TYPE_HSTORE)
        return cluster_require(c->env->space, FEATURE_HSTORE, &how, err);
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

static bool mixes_domains_and_rows(const struct object *o)
{
    for (size_t i = 0; o->composite != NULL && i < o->composite->n_columns; i++) {
        if (o->composite->columns[i].domain != 0)
            return true;
    }
    return o->domain != NULL && type_is_record(o->domain->base);
}

/* A stored query has its keywords in capitals, and quotes a name that is this keyword. */
static bool samples(const struct view_def *query)
{
    return query != NULL && strstr(query->sql, " TABLESAMPLE ") != NULL &&
           sql_text_has_word(query->sql, "tablesample", NULL);
}

static bool stores_sample(const struct object *o)
{
    return samples(object_query(o)) ||
           (o->function != NULL && o->function->form != BODY_STRING &&
            samples(&o->function->body)) ||
           (o->policy != NULL && (samples(o->policy->using) || samples(o->policy->check)));
}

struct builtin_search {
    struct arena *mem;
    const char *found;
};

static void search_text(void *arg, const char *sql, const struct bind_uses *uses)
{
    struct builtin_search *s = arg;

    (void)uses;
    if (s->found == NULL)
        s->found = sql_find_newer_builtin(sql, s->mem);
}

/* The new built-in objects share the gate of multiranges, which are among them. */
static enum status require_builtins(const struct change *c, const struct object *o, struct err *err)
{
    const struct txn_patience how = ddl_patience(c->env);
    struct builtin_search search = {.mem = c->mem};
    enum status st;

    if (version_allows(txn_cluster_version(c->env->space), FEATURE_MULTIRANGES) ||
        catalog_is_temp(o->table != NULL ? o->table->id : o->id))
        return ST_OK;
    refs_each_text(c->catalog, o, search_text, &search);
    if (search.found == NULL)
        return ST_OK;
    st = cluster_require(c->env->space, FEATURE_MULTIRANGES, &how, err);
    if (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0)
        (void)snprintf(err->msg, sizeof err->msg,
                       "%.80s in a stored definition requires cluster version %u", search.found,
                       feature_version(FEATURE_MULTIRANGES));
    return st;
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
    if (mixes_domains_and_rows(o))
        TRY(cluster_require(c->env->space, FEATURE_COMPOSITE_DOMAINS, &how, err));
    if (stores_sample(o))
        TRY(cluster_require(c->env->space, FEATURE_TABLE_SAMPLES, &how, err));
    if (f != NULL && f->has_utility)
        TRY(cluster_require(c->env->space, FEATURE_UTILITY_FUNCTIONS, &how, err));
    if (f != NULL && f->aggregate != NULL)
        TRY(require_function_type(c, &f->aggregate->state, err));
    if (f != NULL && f->aggregate != NULL)
        TRY(cluster_require(c->env->space, FEATURE_AGGREGATES, &how, err));
    if (!version_allows(txn_cluster_version(c->env->space), FEATURE_COMPOSITE_TYPES) &&
        (o->composite != NULL || casts_to_row_type(c, o)))
        TRY(cluster_require(c->env->space, FEATURE_COMPOSITE_TYPES, &how, err));
    TRY(require_builtins(c, o, err));
out:
    return st;
}
