#include "sql/settings/unheeded.h"

#include <stddef.h>
#include <string.h>
#include <strings.h>

#include "sql/types/env.h"

static const struct {
    const char *name, *instead;
    const char *obeyed[18]; /* the beginnings of values, up to a NULL */
} settings[] = {
    {"lc_monetary", "L in a number format fails", {"C.", "POSIX"}},
    {"lc_numeric",
     "D and G in a number format fail",
     {"C.", "POSIX", "en_US", "en_GB", "en_AU", "en_CA", "en_IE", "en_IN", "en_NZ",
      "English_United", "ja_", "ko_", "zh_", "th_", "he_", "es_MX"}},
    {"lc_time", "TM in a date format fails", {"C.", "POSIX", "en_", "English_"}},
    {"plpgsql.extra_warnings", "use plpgsql.extra_errors", {"none"}},
    {"plpgsql.variable_conflict", "write #variable_conflict in the routine", {"error"}},
    {"quote_all_identifiers",
     "the server quotes only the names that need it",
     {"of", "f", "n", "0"}},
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

bool setting_note_in_style(const char *name, const char *value, struct text_style *io)
{
    if (strcmp(name, "array_nulls") == 0)
        io->no_array_nulls = strcmp(value, "off") == 0;
    else if (strcmp(name, "lc_time") == 0)
        io->foreign_lc_time = setting_unheeded(name, value) != NULL;
    else if (strcmp(name, "lc_numeric") == 0)
        io->foreign_lc_numeric = setting_unheeded(name, value) != NULL;
    else if (strcmp(name, "lc_monetary") == 0)
        io->foreign_lc_monetary = setting_unheeded(name, value) != NULL;
    return strcmp(name, "array_nulls") == 0;
}
