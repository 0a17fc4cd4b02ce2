/*
 * unheeded.h - values of settings that are accepted, but would change results in PostgreSQL.
 *
 * Dumps and clients set them without relying on them, so they get a warning rather than an error.
 * Pure functions.
 */
#ifndef MRD_SQL_SETTINGS_UNHEEDED_H
#define MRD_SQL_SETTINGS_UNHEEDED_H

/* Returns what Meridian does instead, or NULL if the value is obeyed or changes no result. */
const char *setting_unheeded(const char *name, const char *value);

#endif
