/*
 * setting_text.h - reads and prints the values of settings.
 *
 * Each `room` has ZONE_NAME_MAX bytes. Pure functions.
 */
#ifndef MRD_SQL_SETTINGS_SETTING_TEXT_H
#define MRD_SQL_SETTINGS_SETTING_TEXT_H

#include "sql/types/env.h"
#include "sql/types/zone.h"

/* Rounds "250", "250ms", "1.5s", "1min" or "2h" to milliseconds. Returns -1 for other text. */
int64_t setting_parse_ms(const char *v);
/* The same in nanoseconds. Returns INT64_MAX for "-1", and for what does not fit. */
int64_t setting_limit_ns(const char *v);
/* Prints a duration in the largest unit that holds it whole. */
const char *setting_put_ms(int64_t ms, char *room);

/* Return whether the text is an integer within the bounds; a number from 0 to 1. */
bool setting_in_range(const char *v, long least, long most);
bool setting_is_fraction(const char *v);

/* Returns "on", "off" or NULL. */
const char *setting_parse_bool(const char *v);

/* Returns the position of the word among the `n` words, or -1. Case does not matter. */
int setting_word_among(const char *word, const char *const *words, int n);

/* Changes the form, the order or both. Returns false if a word is unknown, or if two contradict
 * each other. */
bool setting_read_date_style(const char *v, struct text_style *io);
/* Prints `style` as `v` changes it. Returns NULL if `v` is not valid. */
const char *setting_put_date_style(const char *v, struct text_style style, char *room);

/* Prints the full name of a text search configuration. Returns NULL if there is none. */
const char *setting_put_search_config(const char *v, char *room);

/* Reads the next name of a list, folded unless it is quoted. Returns false at the end. */
bool setting_next_schema(const char **at, char *out, size_t size);
/* Returns the list as SET would store it. pg_dump does not fold the names of any other form. */
const char *setting_canonical_path(const char *path, struct arena *mem);
/* Other roles see application_name, so invalid bytes and control characters become '?'. */
void setting_make_printable(char *name);
bool setting_in_range(const char *v, long least, long most);
bool setting_is_fraction(const char *v);
/* Return the rank of a level of messages, and its usual name; -1 and NULL for an unknown one. */
int setting_level_of(const char *name);
const char *setting_level_name(const char *name);

#endif
