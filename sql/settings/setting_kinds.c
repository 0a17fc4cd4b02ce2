#include "sql/settings/setting_kinds.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "sql/settings/inert.h"
#include "sql/settings/setting_text.h"
#include "sql/settings/settings.h"
#include "sql/types/charset.h"

static const char *const interval_styles[] = {[INTERVAL_POSTGRES] = "postgres",
                                              [INTERVAL_VERBOSE] = "postgres_verbose",
                                              [INTERVAL_STANDARD] = "sql_standard",
                                              [INTERVAL_ISO] = "iso_8601"};

int setting_interval_style(const char *name)
{
    for (int i = 0; i <= INTERVAL_ISO; i++) {
        if (strcasecmp(name, interval_styles[i]) == 0)
            return i;
    }
    return -1;
}

static const char *const log_classes[] = {"none", "ddl", "mod", "all"};

int setting_log_class(const char *name)
{
    return setting_word_among(name, log_classes, LOG_STATEMENTS_ALL + 1);
}

static const char *const delegation_modes[] = {"off", "automatic", "forced"};

int setting_delegation_mode(const char *name)
{
    return setting_word_among(name, delegation_modes, DELEGATION_FORCED + 1);
}

/* A size is shown in the largest unit that divides it. */
static const char *normalize_kb(const char *v, char *room)
{
    static const char *const units[] = {"kB", "MB", "GB", "TB"};
    size_t unit = 0;
    long long n;

    if (!setting_in_unit(v, "kB", &n) || n < -1)
        return NULL;
    for (; n > 0 && n % 1024 == 0 && unit + 1 < sizeof units / sizeof units[0]; n /= 1024)
        unit++;
    (void)snprintf(room, ZONE_NAME_MAX, "%lld%s", n, n > 0 ? units[unit] : "");
    return room;
}

const char *setting_normalize(const struct setting_def *d, const char *v,
                              const struct text_style *style, char *room)
{
    struct zone zone;
    char *end;

    switch (d->kind) {
    case SET_BOOL:
        return setting_parse_bool(v);
    case SET_INT:
        (void)strtoll(v, &end, 10);
        return end != v && *end == 0 ? v : NULL;
    case SET_FLOAT_DIGITS:
        return setting_in_range(v, -15, 3) ? v : NULL;
    case SET_TIME:
        return setting_parse_ms(v) >= 0 ? setting_put_ms(setting_parse_ms(v), room)
               : strcmp(v, "-1") == 0   ? v
                                        : NULL;
    case SET_KB:
        return normalize_kb(v, room);
    case SET_ZONE:
        if (!zone_load(v, &zone))
            return NULL;
        memcpy(room, zone.name, sizeof zone.name);
        zone_fini(&zone);
        return room;
    case SET_ENCODING:
        return encoding_find(bytes_str(v)) != NULL ? encoding_find(bytes_str(v))->name : NULL;
    case SET_BYTEA:
        return strcasecmp(v, "hex") == 0 ? "hex" : strcasecmp(v, "escape") == 0 ? "escape" : NULL;
    case SET_DATES:
        return setting_put_date_style(v, *style, room);
    case SET_INTERVALS:
        return setting_interval_style(v) >= 0 ? interval_styles[setting_interval_style(v)] : NULL;
    case SET_ISOLATION:
        return isolation_of_name(v) != ISOLATION_UNSET ? isolation_name(isolation_of_name(v))
                                                       : NULL;
    case SET_LEVEL:
        return setting_level_name(v);
    case SET_LOG_STATEMENT:
        return setting_log_class(v) >= 0 ? log_classes[setting_log_class(v)] : NULL;
    case SET_DELEGATION:
        return setting_delegation_mode(v) >= 0 ? delegation_modes[setting_delegation_mode(v)]
                                               : NULL;
    case SET_TEXT_SEARCH:
        return setting_put_search_config(v, room);
    case SET_SIMILARITY:
    case SET_FRACTION:
        return setting_is_fraction(v) ? v : NULL;
    case SET_PATH:
    case SET_STRING:
    case SET_ROLE:
    case SET_FIXED:
        break;
    }
    return v;
}

enum status setting_check_supported(const struct setting_def *d, const char *v, struct err *err)
{
    if (d->kind == SET_ENCODING)
        return charset_load(encoding_find(bytes_str(v)), &(struct charset){0}, err);
    if (strcmp(d->name, "standard_conforming_strings") == 0 && strcmp(v, "on") != 0)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "standard_conforming_strings = off is not supported");
    if (strcmp(d->name, "default_with_oids") == 0 && strcmp(v, "off") != 0)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "tables declared WITH OIDS are not supported");
    return ST_OK;
}
