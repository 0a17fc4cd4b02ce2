#include "sql/changes/stream/stream_privileges.h"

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

enum status stream_check_table(const struct catalog *now, uint32_t role, uint32_t table,
                               const struct catalog *then, struct err *err)
{
    const struct object *o = catalog_object_by_id(now, table);
    enum status st = ST_OK;

    if (o != NULL) {
        struct object schema = rights_schema(now, o->schema);

        TRY(rights_check(now, role, &schema, RIGHT_USAGE, err));
    } else if (then != NULL) {
        o = catalog_object_by_id(then, table);
    }
    if (o == NULL)
        return ST_OK;
    TRY(rights_check(now, role, o, RIGHT_SELECT, err));
    st = row_security_refuse(now, role, o, "a change stream", err);
out:
    return st;
}
