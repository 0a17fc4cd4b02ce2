/*
 * table_set.h - the tables of one source, as they are defined at its applied position.
 *
 * Each source has its own, because a schema change reaches the shards at different times.
 * Thread: the owner's.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_TABLE_SET_H
#define MRD_TOOLS_IMPORT_FOLLOW_TABLE_SET_H

#include "tools/import/follow/record.h"

/* Lists the unique indexes that each source has. */
#define UNIQUE_INDEXES "meridian_import_indexes"

/* What the destination stores about a table. */
struct stored_table {
    const char *name;
    struct bytes sql;
    enum table_phase phase;
    const char *resume;
};

struct stored_tables {
    ARRAY_OF(struct stored_table)
};

struct table_set {
    struct import_plan plan;
    struct followed_table *items;
    size_t n;
};

/* Parses and translates the definitions. Sets *out also on failure. */
enum status table_set_new(const struct source *source, const struct stored_tables *stored,
                          struct table_set **out, struct err *err);
void table_set_free(struct table_set *set);
/* Reads the destination's column types, which records need, for the tables from a phase on. The
 * stored definition of a waiting table can be out of date. */
enum status table_set_describe(struct table_set *set, enum table_phase from, struct mrd_conn *c,
                               struct err *err);
/* Returns NULL if there is no such table. */
struct followed_table *table_set_find(const struct table_set *set, const char *name);
/* Returns whether the copy of any table has begun. */
bool table_set_has_begun(const struct table_set *set);
/* Appends the stored form of all tables, which points into the set. */
void table_set_list(const struct table_set *set, struct stored_tables *out);

/* Refuses tables whose changes cannot be followed exactly. */
enum status table_set_check(const struct table_set *set, struct err *err);
/* Refuses a column that is new since `old` unless its value in the existing rows is known. */
enum status table_set_check_new_columns(struct table_set *set, const struct table_set *old,
                                        struct err *err);
/* Adds the tables, columns, indexes and foreign keys that are new since `old` to the destination.
 * It can be repeated, also for another source. */
enum status table_set_create(struct table_set *set, const struct table_set *old, struct mrd_conn *c,
                             struct err *err);

#endif
