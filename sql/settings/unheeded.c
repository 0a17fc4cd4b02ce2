#include "sql/settings/unheeded.h"

#include <stddef.h>
#include <string.h>
#include <strings.h>

static const struct {
    const char *name, *instead;
    const char *obeyed[7]; /* the beginnings of values, up to a NULL */
} settings[] = {
    {"array_nulls", "NULL in an array literal is a null value", {"on", "t", "y", "1"}},
    {"lc_monetary", "money is formatted as in the locale C", {"C.", "POSIX"}},
    {"lc_numeric", "numbers are formatted as in the locale C", {"C.", "POSIX", "en_US"}},
    {"lc_time", "days and months have English names", {"C.", "POSIX", "en_"}},
    {"plpgsql.extra_errors", "PL/pgSQL makes no extra checks", {"none"}},
    {"plpgsql.extra_warnings", "PL/pgSQL makes no extra checks", {"none"}},
    {"plpgsql.variable_conflict", "write #variable_conflict in the routine", {"error"}},
};

const char *setting_unheeded(const char *name, const char *value)
{
    if (value == NULL || value[0] == '\0' || strcasecmp(value, "C") == 0)
        return NULL;
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
        if (strcasecmp(name, settings[i].name) != 0)
            continue;
        for (const char *const *v = settings[i].obeyed; *v != NULL; v++) {
            if (strncasecmp(value, *v, strlen(*v)) == 0)
                return NULL;
        }
        return settings[i].instead;
    }
    return NULL;
}
