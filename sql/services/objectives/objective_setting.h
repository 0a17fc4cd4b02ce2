/*
 * objective_setting.h - the settings that hold objectives: ALTER ROLE or ALTER DATABASE ... SET
 * objective.NAME.
 *
 * They are stored like other settings of roles and databases, so dumps and backups carry them, and
 * a release without objectives treats them as custom parameters. Pure functions.
 */
#ifndef MRD_SQL_OBJECTIVE_SETTING_H
#define MRD_SQL_OBJECTIVE_SETTING_H

#include "base/array.h"
#include "sql/catalog/catalog.h"

enum { OBJECTIVES_MAX = 256, OBJECTIVE_NAME_SIZE = 64 };

#define OBJECTIVE_SETTING_NAMES \
    "objective.availability_percent, objective.latency and objective.latency_percent"

/* The id and the threshold identify an objective. So its counts survive a rename and a change of
 * the target, but not a RESET or a change of what is counted. */
struct objective_spec {
    uint32_t id;          /* of the setting's catalog object */
    int64_t threshold_ns; /* of a latency objective; 0 for an availability objective */
    uint32_t allowed_ppm; /* bad statements that are allowed in a million */
    uint32_t tenant;      /* the role or database */
    bool is_role;
    char name[OBJECTIVE_NAME_SIZE]; /* of the tenant */
};

struct objective_specs {
    ARRAY_OF(struct objective_spec)
};

/* Returns "availability" or "latency". */
const char *objective_kind_name(const struct objective_spec *spec);
/* Returns "role" or "database". */
const char *objective_tenant_kind(const struct objective_spec *spec);

/* Appends the catalog's objectives. It ignores invalid values, which an older release may store. */
void objective_specs_read(const struct catalog *c, struct objective_specs *out);

bool objective_is_setting(const char *name);
/* Returns whether the name has the prefix of these settings, but is none of them. */
bool objective_is_unknown(const char *name);
/* Returns 22023 for an invalid value. The name must be one of these settings. */
enum status objective_check_value(const char *name, const char *value, struct err *err) MRD_CHECKED;
/* Returns 54000 if the setting would add an objective to a catalog that has OBJECTIVES_MAX. */
enum status objective_check_room(const struct catalog *c, uint32_t tenant, const char *name,
                                 struct err *err) MRD_CHECKED;

#endif
