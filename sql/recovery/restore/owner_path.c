#include "sql/recovery/restore/owner_path.h"

#include <string.h>

#include "base/arena_array.h"
#include "base/text.h"
#include "sql/catalog/role_setting.h"
#include "sql/catalog/roles.h"
#include "sql/parse/deparse.h"
#include "sql/settings/setting_text.h"

static const char *default_of(const struct catalog *c, uint32_t database, uint32_t role)
{
    const char *own = role_default(c, database, role, "search_path");

    if (roles_is_superuser(c, role))
        return database_default(c, database, "search_path", CATALOG_SCHEMA);
    return own != NULL ? own
                       : database_default(c, database, "search_path", "\"$user\", " CATALOG_SCHEMA);
}

const struct search_path *owner_path(const struct catalog *c, uint32_t database, uint32_t role,
                                     struct arena *mem)
{
    const char *text = default_of(c, database, role), *user = roles_name(c, NULL, role);
    struct search_path *path = arena_zalloc(mem, sizeof *path);
    const char **schemas = NULL;
    char name[CATALOG_NAME_MAX + 1];

    while (setting_next_schema(&text, name, sizeof name)) {
        ARENA_EXTEND(mem, schemas, path->n);
        schemas[path->n++] =
            arena_strdup(mem, user != NULL && strcmp(name, "$user") == 0 ? user : name);
    }
    path->schemas = schemas;
    return path;
}

const char *owner_path_text(const struct catalog *c, uint32_t database, uint32_t role,
                            struct arena *mem)
{
    const struct search_path *path = owner_path(c, database, role, mem);
    struct buf out = {0};

    for (size_t i = 0; i < path->n; i++) {
        buf_put_str(&out, i > 0 ? ", " : "");
        deparse_ident(&out, path->schemas[i]);
    }
    return buf_finish(&out, mem);
}
