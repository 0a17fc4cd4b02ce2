#include "sql/services/objectives/objective_setting.h"

#include <math.h>
#include <stdio.h>
#include <strings.h>

#include "base/clock.h"
#include "base/units.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"

enum setting { AVAILABILITY_PERCENT, LATENCY, LATENCY_PERCENT, N_SETTINGS };
enum { PPM_PER_PERCENT = 10000, DEFAULT_SLOW_PPM = 10000, THRESHOLD_MAX_S = 3600 };

static const char *const names[N_SETTINGS] = {"objective.availability_percent", "objective.latency",
                                              "objective.latency_percent"};

const char *objective_kind_name(const struct objective_spec *spec)
{
    return spec->threshold_ns == 0 ? "availability" : "latency";
}

const char *objective_tenant_kind(const struct objective_spec *spec)
{
    return spec->is_role ? "role" : "database";
}

static enum setting setting_of(const char *name)
{
    enum setting setting = 0;

    while (setting < N_SETTINGS && strcasecmp(name, names[setting]) != 0)
        setting++;
    return setting;
}

static bool defines_objective(enum setting setting)
{
    return setting == AVAILABILITY_PERCENT || setting == LATENCY;
}

bool objective_is_setting(const char *name)
{
    return setting_of(name) != N_SETTINGS;
}

bool objective_is_unknown(const char *name)
{
    static const char prefix[] = "objective.";

    return strncasecmp(name, prefix, sizeof prefix - 1) == 0 && !objective_is_setting(name);
}

static enum status invalid(enum setting setting, const char *value, const char *hint,
                           struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "invalid value for parameter \"%s\": \"%s\"", names[setting], value);
    return err == NULL ? ST_REJECT : err_hint(err, "%s", hint);
}

/* Returns a threshold in ns, or the bad statements in a million that a percentage allows. */
static enum status parse(enum setting setting, const char *value, int64_t *out, struct err *err)
{
    char *end;
    double percent;

    if (setting == LATENCY) {
        if (units_duration(value, NS_PER_MS, out, NULL) != ST_OK || *out < NS_PER_US ||
            *out > THRESHOLD_MAX_S * (int64_t)NS_PER_S)
            return invalid(setting, value, "Give a duration from 1us to 1h, such as '50ms'.", err);
        return ST_OK;
    }
    percent = strtod(value, &end);
    if (*end != '\0' || !(percent >= 50 && percent <= 99.9999))
        return invalid(setting, value, "Give a number from 50 to 99.9999.", err);
    *out = llround((100 - percent) * PPM_PER_PERCENT);
    return ST_OK;
}

enum status objective_check_value(const char *name, const char *value, struct err *err)
{
    int64_t parsed;

    return parse(setting_of(name), value, &parsed, err);
}

/* Returns the tenant's setting and its value, or NULL if it has no valid one. */
static const struct object *find(const struct catalog *c, uint32_t tenant, enum setting setting,
                                 int64_t *out_value)
{
    size_t n;
    const struct object *const *all = catalog_children(c, tenant, SETTING_PLAIN, &n);

    for (size_t i = 0; i < n; i++)
        if (all[i]->kind == OBJECT_SETTING &&
            setting_of(all[i]->name + strlen(SETTING_PLAIN)) == setting &&
            parse(setting, all[i]->comment, out_value, NULL) == ST_OK)
            return all[i];
    return NULL;
}

/* Returns false if the tenant does not exist. */
static bool name_tenant(const struct catalog *c, struct objective_spec *io)
{
    const struct object first = rights_database(c), *o = roles_by_id(c, io->tenant);

    io->is_role = o != NULL;
    if (o == NULL)
        o = io->tenant == CATALOG_THE_DATABASE ? &first : catalog_object_by_id(c, io->tenant);
    if (o != NULL)
        (void)snprintf(io->name, sizeof io->name, "%s", o->name);
    return o != NULL;
}

static bool read_spec(const struct catalog *c, const struct object *o, struct objective_spec *out)
{
    enum setting setting;
    int64_t value;

    if (o->kind != OBJECT_SETTING || strncmp(o->name, SETTING_PLAIN, strlen(SETTING_PLAIN)) != 0)
        return false;
    setting = setting_of(o->name + strlen(SETTING_PLAIN));
    if (!defines_objective(setting) ||
        find(c, o->schema, setting, &value) != o) /* quoted names can differ only in case */
        return false;
    *out = (struct objective_spec){.id = o->id, .tenant = o->schema};
    if (setting == LATENCY) {
        out->threshold_ns = value;
        if (find(c, o->schema, LATENCY_PERCENT, &value) == NULL)
            value = DEFAULT_SLOW_PPM;
    }
    out->allowed_ppm = (uint32_t)value;
    return name_tenant(c, out);
}

void objective_specs_read(const struct catalog *c, struct objective_specs *out)
{
    struct objective_spec spec;

    for (size_t i = 0; i < c->n_objects; i++)
        if (read_spec(c, &c->objects[i], &spec))
            *ARRAY_PUSH(out) = spec;
}

enum status objective_check_room(const struct catalog *c, uint32_t tenant, const char *name,
                                 struct err *err)
{
    enum setting setting = setting_of(name);
    struct objective_specs specs = {0};
    int64_t value;
    bool is_full;

    if (!defines_objective(setting) || find(c, tenant, setting, &value) != NULL)
        return ST_OK;
    objective_specs_read(c, &specs);
    is_full = specs.n >= OBJECTIVES_MAX;
    ARRAY_FINI(&specs);
    if (!is_full)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                  "a cluster can have at most %d objectives", OBJECTIVES_MAX);
    return err_hint(err, "Remove another one with RESET. See SHOW OBJECTIVES.");
}
