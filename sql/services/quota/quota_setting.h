/*
 * quota_setting.h - the settings that hold quotas: ALTER ROLE or ALTER DATABASE ... SET quota.NAME.
 *
 * They are stored like other settings of roles and databases, so dumps and backups carry them, and
 * a release without quotas treats them as custom parameters. Pure functions.
 */
#ifndef MRD_SQL_QUOTA_SETTING_H
#define MRD_SQL_QUOTA_SETTING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

/* The order is part of the message format between nodes. */
enum quota_kind { QUOTA_CPU, QUOTA_STATEMENTS, QUOTA_STORAGE, QUOTA_CONNECTIONS, QUOTA_KINDS };
enum { QUOTA_UNLIMITED = -1 };

/* Returns the name of the setting, such as "quota.storage". */
const char *quota_name(enum quota_kind kind);
/* Returns QUOTA_KINDS if the setting is not a quota. */
enum quota_kind quota_kind_of(const char *setting);
/* Returns 22023 for an invalid value. */
enum status quota_parse(enum quota_kind kind, const char *value, int64_t *out,
                        struct err *err) MRD_CHECKED;
/* Raises 0A000 for a quota or objective that is not set on one role or one database. */
enum status quota_misplaced(const char *setting, struct err *err);
/* Returns whether the setting has the prefix of quotas, but is none of them. */
bool quota_is_unknown(const char *setting);

#endif
