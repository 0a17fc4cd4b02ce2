/*
 * stored_settings.h - index expressions whose value depends on the session's settings.
 *
 * A function that is declared immutable may read the time zone or a style all the same. Keys are
 * computed in the writer's time zone, as in PostgreSQL, but always in the default styles.
 * Pure functions.
 */
#ifndef MRD_SQL_BIND_STORED_SETTINGS_H
#define MRD_SQL_BIND_STORED_SETTINGS_H

#include "sql/bind/bind.h"

/* Returns whether a query in this style may get another value than an index holds. */
bool stored_differs_in_style(const struct bx *e, const struct text_style *style);
/* Returns whether the value may depend on TimeZone, DateStyle or IntervalStyle. */
bool stored_reads_time_settings(const struct bx *e);
/* Returns whether the keys or the condition of the index may differ between the zone of opts->env
 * and UTC, in which jobs compute them. */
bool stored_differs_in_zone(const struct bind_options *opts, const struct table *t,
                            const struct index *ix);

#endif
