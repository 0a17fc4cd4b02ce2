/*
 * setting_kinds.h - the kinds of settings, and the values that each accepts. Pure functions.
 */
#ifndef MRD_SQL_SETTINGS_SETTING_KINDS_H
#define MRD_SQL_SETTINGS_SETTING_KINDS_H

#include "sql/types/env.h"

enum setting_kind {
    SET_STRING,
    SET_BOOL,
    SET_INT,
    SET_FLOAT_DIGITS,
    SET_TIME,
    SET_KB,
    SET_ZONE,
    SET_ENCODING,
    SET_BYTEA,
    SET_DATES,
    SET_INTERVALS,
    SET_PATH,
    SET_LEVEL,
    SET_LOG_STATEMENT,
    SET_DELEGATION,
    SET_ISOLATION,
    SET_ROLE,
    SET_TEXT_SEARCH,
    SET_SIMILARITY,
    SET_FRACTION,
    SET_FIXED
};

struct setting_def {
    const char *name;
    const char *value; /* default */
    enum setting_kind kind;
    bool report;
    const char *what; /* NULL: it is not listed */
};

/* Returns the value as it is kept, or NULL if it is not valid. `room` has ZONE_NAME_MAX bytes. */
const char *setting_normalize(const struct setting_def *d, const char *v,
                              const struct text_style *style, char *room);
/* Refuses a value that PostgreSQL accepts, but that would not be obeyed here. */
enum status setting_check_supported(const struct setting_def *d, const char *v,
                                    struct err *err) MRD_CHECKED;

/* These return the number of a name, or -1 for an unknown one. */
int setting_interval_style(const char *name);
int setting_log_class(const char *name);
int setting_delegation_mode(const char *name);

#endif
