#include "sql/services/quota/quota_setting.h"

#include <stddef.h>
#include <strings.h>

#include "base/units.h"

const char *quota_name(enum quota_kind kind)
{
    static const char *const names[QUOTA_KINDS] = {
        "quota.cpu_percent", "quota.statements_per_second", "quota.storage", "quota.connections"};

    return names[kind];
}

enum quota_kind quota_kind_of(const char *setting)
{
    enum quota_kind kind = 0;

    while (kind < QUOTA_KINDS && strcasecmp(setting, quota_name(kind)) != 0)
        kind++;
    return kind;
}

enum status quota_parse(enum quota_kind kind, const char *value, int64_t *out, struct err *err)
{
    if (kind == QUOTA_STORAGE)
        return units_size(value, out, err);
    return units_number(quota_name(kind), value, kind == QUOTA_CONNECTIONS ? 0 : 1,
                        kind == QUOTA_CPU ? 100 : INT32_MAX, out, err);
}

enum status quota_misplaced(const char *setting, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "parameter \"%s\" can only be set for one role or one database", setting);
    return err == NULL ? ST_REJECT
                       : err_hint(err, "Use ALTER ROLE name SET or ALTER DATABASE name SET.");
}

bool quota_is_unknown(const char *setting)
{
    static const char prefix[] = "quota.";

    return strncasecmp(setting, prefix, sizeof prefix - 1) == 0 &&
           quota_kind_of(setting) == QUOTA_KINDS;
}
