/*
 * unheeded.h - values of settings that are accepted, but would change results in PostgreSQL.
 *
 * Dumps and clients set them without relying on them, so they get a warning rather than an error.
 * Pure functions.
 */
#ifndef MRD_SQL_SETTINGS_UNHEEDED_H
#define MRD_SQL_SETTINGS_UNHEEDED_H

#include <stdbool.h>

struct text_style;

/* Returns what Meridian does instead, or NULL if the value is obeyed or changes no result. */
const char *setting_unheeded(const char *name, const char *value);

/* Records array_nulls, or a locale whose formats are missing. Returns whether it is array_nulls,
 * on which plans depend. */
bool setting_note_in_style(const char *name, const char *value, struct text_style *io);

#endif
