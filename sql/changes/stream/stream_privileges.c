#include "sql/changes/stream/stream_privileges.h"

#include "sql/catalog/lost_rows.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"

enum status stream_check_role(const struct catalog *now, struct role_chain chain, uint32_t role,
                              struct err *err)
{
    if (role_chain_holds(now, chain) && roles_by_id(now, role) != NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "permission denied: the role no longer exists or is no longer granted to you");
}

static enum status check_usage(const struct catalog *c, uint32_t role, uint32_t schema,
                               struct err *err)
{
    const struct object o = rights_schema(c, schema);

    return rights_check(c, role, &o, RIGHT_USAGE, err);
}

enum status stream_check_table(const struct catalog *now, uint32_t role, uint32_t table,
                               const struct catalog *then, struct err *err)
{
    const struct object *o = catalog_object_by_id(now, table);
    enum status st = ST_OK;

    if (o != NULL)
        TRY(check_usage(now, role, o->schema, err));
    else if (then != NULL)
        o = catalog_object_by_id(then, table);
    if (o == NULL)
        return ST_OK;
    TRY(rights_check(now, role, o, RIGHT_SELECT, err));
    st = row_security_refuse(now, role, o, "a change stream", err);
out:
    return st;
}

enum status stream_last_catalog(struct last_catalog_search search, struct last_catalogs *io_found,
                                const struct catalog **out, struct err *err)
{
    enum { KEPT_MAX = 16 }; /* a reader can outlive any number of tables */
    struct catalog *last = last_catalogs_get(io_found, search.relation);
    enum status st = ST_OK;

    if (last == NULL) {
        if (io_found->n == KEPT_MAX)
            last_catalogs_clear(io_found);
        TRY(last_catalog_find(search, &last, err));
        if (last != NULL)
            *ARRAY_PUSH(io_found) = (struct last_catalog){search.relation, last};
    }
    *out = last;
out:
    return st;
}

/* Returns whether the table has come from a schema that is gone, or closed to the role. */
static bool was_out_of_reach(const struct catalog *now, uint32_t role, const struct table *then,
                             const struct object *is)
{
    return then->schema != is->schema && (catalog_object_by_id(now, then->schema) == NULL ||
                                          check_usage(now, role, then->schema, NULL) != ST_OK);
}

enum status stream_check_history(const struct catalog *now, uint32_t database, uint32_t role,
                                 const struct stream_event *e, struct catalog **io_past,
                                 struct err *err)
{
    const struct object *o =
        now->from == e->catalog->from ? NULL : catalog_object_by_id(now, e->table->id);

    if (o == NULL ||
        (!table_showed_more(e->table, o->table) && !was_out_of_reach(now, role, e->table, o)) ||
        (rights_owns(now, role, o) &&
         rights_owns(now, role, catalog_object_by_id(e->catalog, o->id))))
        return ST_OK;
    if (*io_past == NULL || (*io_past)->from != e->catalog->from) {
        catalog_unref(*io_past);
        /* Only its reference count changes. */
        *io_past = catalog_of_database((struct catalog *)(uintptr_t)e->catalog, database);
    }
    if (stream_check_table(*io_past, role, o->id, NULL, err) == ST_OK)
        return ST_OK;
    return err_hint(err, "The table has lost a column, or was rewritten or moved, since this "
                         "change. Start from a new snapshot.");
}
