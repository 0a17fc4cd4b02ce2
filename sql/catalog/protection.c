#include "sql/catalog/protection.h"

#include "sql/catalog/declared_options.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/rights.h"

bool table_is_protected(const struct table *t)
{
    for (size_t i = 0; t->declared != NULL && i < t->declared->n; i++) {
        if (strcmp(t->declared->items[i].name, OPTION_PROTECTED) == 0)
            return true;
    }
    return false;
}

bool protection_is_set_by(const struct role_stmt *s)
{
    return s->act == ROLE_SETTING && s->of == SETTING_OF_DATABASE &&
           s->setting->set != SET_RESET_ALL && strcmp(s->setting->name, OPTION_PROTECTED) == 0;
}

static bool has_setting(const struct catalog *c, uint32_t database)
{
    return catalog_object_of_kind(c, OBJECT_SETTING, database, PROTECTION_SETTING) != NULL;
}

/* The catalog of a database shows it under the id of the first one, but not so its settings. */
static uint32_t database_of(struct catalog *c, const struct table *t)
{
    struct catalog *all = catalog_of_database(c, 0);
    const struct object table = object_of_table(t);
    uint32_t id = catalog_home(all, &table);

    catalog_unref(all);
    return id;
}

static bool is_staged(const struct catalog *c, const struct table *t)
{
    return is_staging_database_name(rights_database(c).name) ||
           is_staging_name(catalog_schema_name(c, t->schema));
}

static enum status hint_database(struct err *err)
{
    return err_hint(err, "Its owner can run ALTER DATABASE ... RESET protected.");
}

enum status protection_check_table(struct catalog *c, const struct table *t, const char *action,
                                   struct err *err)
{
    const struct table *holder = t;

    if (catalog_is_temp(t->id) || t->query != NULL)
        return ST_OK;
    while (holder != NULL && !table_is_protected(holder))
        holder = partition_parent(c, holder);
    if ((holder == NULL && !has_setting(c, database_of(c, t))) || is_staged(c, t))
        return ST_OK;
    if (holder == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "cannot %s table \"%s\" because its database is protected", action, t->name);
        return hint_database(err);
    }
    if (holder == t)
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "cannot %s table \"%s\" because it is protected", action, t->name);
    else
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "cannot %s table \"%s\" because it is a partition of protected table \"%s\"",
                      action, t->name, holder->name);
    return err_hint(err, "Its owner can run ALTER TABLE ... RESET (protected).");
}

enum status protection_check_database(const struct catalog *c, const struct object *database,
                                      struct err *err)
{
    if (!has_setting(c, database->id) || is_staging_database_name(database->name))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cannot drop database \"%s\" because it is protected", database->name);
    return hint_database(err);
}
