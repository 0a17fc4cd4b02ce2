/*
 * stored_settings.h - index expressions whose value depends on the session's settings.
 *
 * A function that is declared immutable may read the time zone or a style all the same. Every
 * writer must find the same entries, so keys are computed in the default styles and in the zone
 * that their column has recorded. A column from before FEATURE_INDEX_ZONES uses each writer's zone.
 * Pure functions.
 */
#ifndef MRD_SQL_BIND_STORED_SETTINGS_H
#define MRD_SQL_BIND_STORED_SETTINGS_H

#include "sql/bind/bind.h"

struct binder;
struct routine;

/* Returns the styles and the zone, if they change the literal's meaning, as bits of routine.styles.
 * Each session reads the literals of a quoted body anew. */
unsigned stored_literal_settings(enum sql_type type, int32_t typmod, struct bytes text,
                                 const struct func_env *env, struct arena *mem);
/* Returns the same bits for what the casts and built-in calls of a body may read. */
unsigned stored_body_settings(struct binder *b, const struct bx *e);
/* The same for a body that is not one expression, before it is planned. */
unsigned stored_statements_settings(struct binder *b, const struct routine *r);
/* Returns whether a new computed column records the zone. That holds for every call of a user's
 * function, so that the entries match the rows whatever its body does. */
bool stored_needs_zone(const struct bx *e);
/* Returns whether the value may depend on TimeZone. */
bool stored_reads_zone(const struct bx *e);
/* The same, but also true if it calls a function whose body is not one expression. */
bool stored_may_read_zone(const struct bx *e);
/* Returns the value of OPTION_TIME_ZONE for an index, or NULL if no zone matters. */
const char *stored_zone_option(const struct bind_options *opts, const struct table *t,
                               const struct index *ix);
/* Returns the zone in which the table's partition key was created, or NULL if no zone matters. A
 * key stores nothing, so each session still computes it in its own zone. */
const char *stored_partition_zone(const struct bind_options *opts, const struct table *t);
/* Returns whether a query may get another value for `e` than the computed column has. */
bool stored_differs_in_query(const struct column *c, const struct bx *e,
                             const struct func_env *env);
/* Returns whether the value may differ between `style`, which may be NULL, and the defaults. */
bool stored_differs_in_style(const struct bx *e, const struct text_style *style);
/* Returns whether the value may depend on TimeZone, DateStyle or IntervalStyle. */
bool stored_reads_time_settings(const struct bx *e);
/* Returns whether a generated value may depend on any setting of the session that has written it.
 * Interpreted functions are trusted. */
bool stored_may_depend_on_writer(const struct bx *e);
/* Returns whether the keys or the condition of the index may differ between the zone of opts->env
 * and UTC, in which jobs compute the columns that have no zone. */
bool stored_differs_in_zone(const struct bind_options *opts, const struct table *t,
                            const struct index *ix);

#endif
