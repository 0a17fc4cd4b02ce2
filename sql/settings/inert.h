/*
 * inert.h - PostgreSQL's settings that change nothing in Meridian, and facts about all settings.
 *
 * A session has no copy of such a setting until it sets one. It then keeps the value like that of a
 * custom setting. Constant; any thread.
 */
#ifndef MRD_SQL_SETTINGS_INERT_H
#define MRD_SQL_SETTINGS_INERT_H

#include <stdbool.h>
#include <stddef.h>

#include "base/status.h"

enum inert_type {
    INERT_BOOL,
    INERT_INTEGER,
    INERT_REAL,
    INERT_ENUM,
    INERT_STRING,
    INERT_KB, /* this and the next two are integers with a unit */
    INERT_PAGES,
    INERT_MS
};

enum inert_access {
    INERT_ANYONE,
    INERT_SUPERUSER,
    INERT_DEFAULT_ONLY, /* another value would change results in PostgreSQL */
    INERT_FIXED
};

struct inert_setting {
    const char *name;
    const char *value; /* NULL: the row only describes a setting of settings.def */
    enum inert_type type;
    enum inert_access access;
};

/* Returns NULL after the last one. */
const struct inert_setting *inert_at(size_t i);
/* Returns NULL unless the name is that of an inert setting. */
const struct inert_setting *inert_named(const char *name);
/* Checks a new value, and replaces *io_value by the form that is kept. 22023, 55P02, 0A000 */
enum status inert_check(const struct inert_setting *s, const char **io_value,
                        struct err *err) MRD_CHECKED;

/* What pg_settings shows beside the value. */
struct setting_facts {
    const char *type, *unit, *context, *boot_value; /* `unit` may be NULL */
};
/* Corrects the facts of a setting that has a row in inert.def. */
void inert_describe(const char *name, struct setting_facts *io);
/* Converts a value such as "4MB" or "5min" to a number of `unit`. Returns false for other text. */
bool setting_in_unit(const char *value, const char *unit, long long *out);

#endif
