/*
 * index_settings.h - the settings under which an index's entries are computed without a client.
 *
 * A function that is declared IMMUTABLE may read a setting all the same. PostgreSQL builds an index
 * in the session that asks for it, but here a job or a restore does. So that session records its
 * values of the settings that the index's functions name, and those paths compute with them.
 * Writers use their own, as in PostgreSQL. Thread: the caller's.
 */
#ifndef MRD_SQL_DDL_INDEX_SETTINGS_H
#define MRD_SQL_DDL_INDEX_SETTINGS_H

#include "sql/catalog/catalog.h"

struct change;
struct guest;

/* A hidden comment on the table, followed by the id of a computed column. It holds a record: for
 * each setting "NAME=LENGTH:VALUE", or "NAME=-" if the session had the database's or none. */
#define INDEX_SETTINGS_OBJECT "k0settings"
/* A restore defines this setting. Its value is recorded in place of the session's own. */
#define INDEX_SETTINGS_OF_SOURCE "restore.index_settings"

/* Records the session's settings for an index that is about to be built. */
enum status index_settings_record(struct change *c, const struct table *t, const struct index *ix,
                                  const char **out_record, struct err *err) MRD_CHECKED;
/* Records them for the computed columns that the table has gained, and deletes the records of those
 * that it has lost. `was` is NULL for a new table. */
enum status index_settings_follow(struct change *c, const struct table *was, const struct table *t,
                                  struct err *err) MRD_CHECKED;

/* Returns the record of an index, which is empty if it has none. */
const char *index_settings_of(const struct catalog *c, const struct table *t,
                              const struct index *ix, struct arena *mem);

struct index_setting {
    const char *name, *value;
};
struct index_settings {
    struct index_setting *items;
    size_t n;
};
/* Returns the settings of all the table's indexes, since a row's expressions are computed together.
 * Where they disagree, the record `first` wins, and then the oldest expression. */
struct index_settings index_settings_of_table(const struct catalog *c, const struct table *t,
                                              const char *first, struct arena *mem);
/* Gives them to a guest session, which may be NULL. */
void index_settings_apply(struct index_settings all, const struct guest *guest);

#endif
