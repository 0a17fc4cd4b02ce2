#include "sql/sysviews/info_visible.h"

#include "sql/catalog/rights.h"
#include "sql/catalog/shared_names.h"
#include "sql/sysviews/pg_int.h"

static bool holds(const struct virtual_source *from, const struct object *o, unsigned rights)
{
    const struct func_user *user = from->env->user;

    return user == NULL || user->superuser || rights_owns(from->catalog, user->role, o) ||
           (rights_held(from->catalog, user->role, o, false) & rights) != 0;
}

bool info_shows_column(const struct virtual_source *from, const struct object *o, uint32_t column)
{
    return holds(from, o, rights_of_kind(OBJECT_COLUMN)) ||
           rights_on_column(from->catalog, from->env->user->role, o, column) != 0;
}

bool info_shows(const struct virtual_source *from, const struct object *o)
{
    const struct column *columns;
    size_t n;

    if (holds(from, o, ~0u))
        return true;
    columns = object_columns(o, &n);
    for (size_t i = 0; i < n; i++) {
        if (info_shows_column(from, o, columns[i].id))
            return true;
    }
    return false;
}

void info_put_role(const struct virtual_source *from, struct virtual_rows *out, struct datum *cell,
                   uint32_t role)
{
    pg_put_text(cell, role == ACL_PUBLIC
                          ? "PUBLIC"
                          : shared_role_shown(from->catalog, from->env->user, role, out->mem));
}
