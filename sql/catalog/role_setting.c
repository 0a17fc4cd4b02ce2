#include "sql/catalog/role_setting.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "sql/catalog/catalog.h"

const char *role_setting_prefix(uint32_t database, char room[static ROLE_SETTING_PREFIX_MAX])
{
    if (database == CATALOG_THE_DATABASE)
        return SETTING_HERE;
    (void)snprintf(room, ROLE_SETTING_PREFIX_MAX, "db%u:", database);
    return room;
}

uint32_t role_setting_database(const char *name)
{
    if (strncmp(name, "db", 2) != 0)
        return 0;
    return name[2] == ':' ? CATALOG_THE_DATABASE : (uint32_t)strtoul(name + 2, NULL, 10);
}

bool setting_affects_values(const char *name)
{
    if (strchr(name, '.') != NULL)
        return strncasecmp(name, "quota.", strlen("quota.")) != 0 &&
               strncasecmp(name, "objective.", strlen("objective.")) != 0;
    return strcasecmp(name, "default_text_search_config") == 0 ||
           strcasecmp(name, "timezone") == 0 || strcasecmp(name, "datestyle") == 0;
}

const char *role_default(const struct catalog *c, uint32_t database, uint32_t role,
                         const char *name)
{
    char here[ROLE_SETTING_PREFIX_MAX], key[ROLE_SETTING_PREFIX_MAX + CATALOG_NAME_MAX];
    const char *const prefixes[] = {role_setting_prefix(database, here), SETTING_PLAIN};

    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        const struct object *setting;

        (void)snprintf(key, sizeof key, "%s%s", prefixes[i], name);
        setting = catalog_object(c, role, key);
        if (setting != NULL)
            return setting->comment;
    }
    return NULL;
}

const char *database_default(const struct catalog *c, uint32_t database, const char *name,
                             const char *otherwise)
{
    size_t n;
    const struct object *const *all = catalog_children(c, database, SETTING_PLAIN, &n);

    for (size_t i = 0; i < n; i++) {
        if (all[i]->kind == OBJECT_SETTING &&
            strcasecmp(all[i]->name + strlen(SETTING_PLAIN), name) == 0)
            return all[i]->comment;
    }
    return otherwise;
}
