#include "sql/settings/inert.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "sql/settings/setting_text.h"

static const struct inert_setting all[] = {
#define ROW(name, value, type, access) {#name, value, INERT_##type, INERT_##access},
#include "sql/settings/inert.def"
#undef ROW
};
enum { N_ROWS = sizeof all / sizeof all[0] };

static const struct {
    const char *name, *unit;
} types[] = {[INERT_BOOL] = {"bool", NULL},      [INERT_INTEGER] = {"integer", NULL},
             [INERT_REAL] = {"real", NULL},      [INERT_ENUM] = {"enum", NULL},
             [INERT_STRING] = {"string", NULL},  [INERT_KB] = {"integer", "kB"},
             [INERT_PAGES] = {"integer", "8kB"}, [INERT_MS] = {"integer", "ms"}};

const struct inert_setting *inert_at(size_t i)
{
    return i < N_ROWS ? &all[i] : NULL;
}

/* Applications set names with a dot for each request, and no row has one. */
static const struct inert_setting *row_named(const char *name)
{
    for (size_t i = strchr(name, '.') != NULL ? N_ROWS : 0; i < N_ROWS; i++) {
        if (strcasecmp(all[i].name, name) == 0)
            return &all[i];
    }
    return NULL;
}

const struct inert_setting *inert_named(const char *name)
{
    const struct inert_setting *s = row_named(name);

    return s != NULL && s->value != NULL ? s : NULL;
}

void inert_describe(const char *name, struct setting_facts *io)
{
    const struct inert_setting *s = row_named(name);

    if (s == NULL)
        return;
    io->type = types[s->type].name;
    io->unit = types[s->type].unit;
    if (s->value == NULL)
        return;
    io->boot_value = s->value;
    io->context = s->access == INERT_FIXED       ? "internal"
                  : s->access == INERT_SUPERUSER ? "superuser"
                                                 : "user";
}

bool setting_in_unit(const char *value, const char *unit, long long *out)
{
    static const char *const sizes[] = {"B", "kB", "MB", "GB", "TB"};
    char *end;
    double n = strtod(value, &end);

    if (end == value)
        return false;
    end += strspn(end, " ");
    if (*end != '\0' && strcmp(unit, "ms") == 0) {
        *out = setting_parse_ms(value);
        return *out >= 0;
    }
    for (size_t i = 0; i < sizeof sizes / sizeof sizes[0]; i++) {
        if (strcmp(end, sizes[i]) == 0) {
            n = ldexp(n, 10 * (int)i) / (unit[0] == '8' ? 8192 : 1024);
            end += strlen(end);
        }
    }
    if (*end != '\0' || !(fabs(n) <= INT32_MAX))
        return false;
    *out = llrint(n);
    return true;
}

static bool is_valid(const struct inert_setting *s, const char *value)
{
    long long n;
    char *end;

    if (types[s->type].unit != NULL)
        return setting_in_unit(value, types[s->type].unit, &n);
    if (s->type != INERT_INTEGER && s->type != INERT_REAL)
        return true;
    return isfinite(strtod(value, &end)) && end != value && *end == '\0';
}

enum status inert_check(const struct inert_setting *s, const char **io_value, struct err *err)
{
    const char *value = *io_value;

    if (s->access == INERT_FIXED)
        return err_set(err, ST_REJECT, SQLSTATE_CANT_CHANGE_RUNTIME_PARAM,
                       "parameter \"%s\" cannot be changed", s->name);
    if (value == NULL)
        return ST_OK;
    if (s->type == INERT_BOOL)
        value = setting_parse_bool(value);
    if (value == NULL || !is_valid(s, value))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "invalid value for parameter \"%s\": \"%s\"", s->name, *io_value);
    if (s->access == INERT_DEFAULT_ONLY && strcasecmp(value, s->value) != 0)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "parameter \"%s\" supports only the value \"%s\"", s->name, s->value);
    *io_value = value;
    return ST_OK;
}
