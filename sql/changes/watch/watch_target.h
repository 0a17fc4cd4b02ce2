/*
 * watch_target.h - the rows that a watch covers: a table with its interleaved children, and values
 * of its leading primary key columns. Pure functions.
 */
#ifndef MRD_SQL_CHANGES_WATCH_WATCH_TARGET_H
#define MRD_SQL_CHANGES_WATCH_WATCH_TARGET_H

#include "sql/catalog/catalog.h"

struct watch_target {
    uint32_t table, root; /* ids; the root is the outermost parent, or the table itself */
    struct bytes values;  /* made by watch_target_put_value() */
};

/* Appends the value of part i of the table's primary key. */
void watch_target_put_value(struct buf *values, const struct table *t, size_t i,
                            const struct datum *v, const struct enum_defs *enums);
/* Makes the prefix of the target's keys under catalog `c`. 55000 if the table is missing there, has
 * changes off, has other key columns, or if an enum label of the target names another value. */
enum status watch_target_prefix(const struct watch_target *target, const struct catalog *c,
                                struct buf *out, struct err *err) MRD_CHECKED;
/* Returns whether `t` is the target's table or is interleaved in it. */
bool watch_target_has(const struct watch_target *target, const struct table *t);
uint32_t watch_root_of(const struct table *t);

#endif
