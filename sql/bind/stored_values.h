/*
 * stored_values.h - what a table computes from its rows and stores, and what that depends on.
 *
 * Results live in the arena of the options, and refer to their catalog. Pure functions.
 */
#ifndef MRD_SQL_BIND_STORED_VALUES_H
#define MRD_SQL_BIND_STORED_VALUES_H

#include "sql/bind/bind.h"

/* Like bind_rules(), but only the generated and computed columns and the partition constraint. */
enum status bind_stored_values(const struct bind_options *opts, const struct table *t,
                               struct table_rules *out, struct err *err) MRD_CHECKED;

/* Returns whether values of the type may compare or be encoded by the text rules. */
bool type_follows_text_rules(const struct catalog *c, enum sql_type type);
/* Returns whether the table's keys, generated columns or choice of a partition may depend on the
 * text rules (sql/types/text_rules.h). In doubt they do. */
bool table_follows_text_rules(const struct bind_options *opts, const struct table *t);

#endif
