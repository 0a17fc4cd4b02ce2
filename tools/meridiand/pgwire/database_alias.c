#include "tools/meridiand/pgwire/database_alias.h"

#include <ctype.h>
#include <string.h>

#include "sql/catalog/catalog.h"

/* Copies a name without the blanks around it. Returns false if it is not a valid one. */
static bool take_name(char *out, const char *text, size_t len)
{
    for (; len > 0 && isblank((unsigned char)*text); len--)
        text++;
    while (len > 0 && isblank((unsigned char)text[len - 1]))
        len--;
    if (len == 0 || len > DATABASE_ALIAS_BYTES_MAX)
        return false;
    memcpy(out, text, len);
    out[len] = '\0';
    return strpbrk(out, "=,") == NULL;
}

enum status database_aliases_add(struct database_aliases *set, const char *text, struct err *err)
{
    const char *equals = strchr(text, '=');
    const char *database = equals != NULL ? equals + 1 : CATALOG_DATABASE_NAME;
    struct database_alias alias;

    if (!take_name(alias.name, text, strcspn(text, "=")) ||
        !take_name(alias.database, database, strlen(database))) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "database-alias must be NAME or NAME=DATABASE, not \"%s\"", text);
        return err_hint(err, "A name has 1 to %d bytes. Repeat the flag for each alias.",
                        DATABASE_ALIAS_BYTES_MAX);
    }
    if (strcmp(alias.name, CATALOG_DATABASE_NAME) == 0 || strcmp(alias.name, "postgres") == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "database alias \"%s\" would hide the initial database", alias.name);
    for (size_t i = 0; i < set->n; i++) {
        if (strcmp(set->items[i].name, alias.name) != 0)
            continue;
        if (strcmp(set->items[i].database, alias.database) == 0)
            return ST_OK;
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "database alias \"%s\" is given for both \"%s\" and \"%s\"", alias.name,
                       set->items[i].database, alias.database);
    }
    if (set->n == DATABASE_ALIASES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                       "more than %d database aliases", DATABASE_ALIASES_MAX);
    set->items[set->n++] = alias;
    return ST_OK;
}

const char *database_aliases_resolve(const struct database_aliases *set, const char *name)
{
    for (size_t i = 0; set != NULL && i < set->n; i++)
        if (strcmp(set->items[i].name, name) == 0)
            return set->items[i].database;
    return name;
}
