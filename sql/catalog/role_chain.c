#include "sql/catalog/role_chain.h"

#include "sql/catalog/roles.h"

bool role_chain_holds(const struct catalog *c, struct role_chain chain)
{
    if (chain.session != chain.login && !roles_is_superuser(c, chain.login))
        return false;
    if (roles_by_id(c, chain.current) == NULL) /* it has been dropped */
        return false;
    return chain.current == chain.session || roles_is_superuser(c, chain.session) ||
           roles_is_member(c, chain.session, chain.current);
}
