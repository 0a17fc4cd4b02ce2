/*
 * role_setting.h - the settings of ALTER ROLE and ALTER DATABASE.
 *
 * Those of ALTER ROLE ... IN DATABASE stand in the role. Their prefix is SETTING_HERE for the
 * database meridian, and "db105:" for the database with id 105. Pure functions.
 */
#ifndef MRD_SQL_CATALOG_ROLE_SETTING_H
#define MRD_SQL_CATALOG_ROLE_SETTING_H

#include <stdbool.h>
#include <stdint.h>

struct catalog;

enum { ROLE_SETTING_PREFIX_MAX = 16 };

/* `database` is an id among all databases. The result may be `room`. */
const char *role_setting_prefix(uint32_t database, char room[static ROLE_SETTING_PREFIX_MAX]);
/* The database that a setting of this name is confined to; 0 for the other kinds of settings. */
uint32_t role_setting_database(const char *name);
/* May checks and the functions in indexes depend on it? Such a setting does not disturb the
 * statements of an operator. The name has no prefix. */
bool setting_affects_values(const char *name);

/* Returns what ALTER ROLE has set for the role in the database, or NULL. */
const char *role_default(const struct catalog *c, uint32_t database, uint32_t role,
                         const char *name);
/* Returns what ALTER DATABASE has set, or `otherwise`. */
const char *database_default(const struct catalog *c, uint32_t database, const char *name,
                             const char *otherwise);

#endif
