/*
 * placement.h - whose placement policy is in force for what.
 *
 * A database, a table and an index may each have a policy (placement/core/policy.h) of its own: an object that stands in the database or in the table. An index
 * without one goes with its table, an interleaved table with the outermost one, a table with its database, and that with the database meridian, as does all that is no table's: the catalog, sequences, statistics. Rows with certain values
 * in a column that begins all indexes can have one, too, with their entries in all of them, and with what is interleaved in them. Temporary tables have none. Pure functions over a snapshot; no threads.
 */
#ifndef MRD_SQL_PLACEMENT_H
#define MRD_SQL_PLACEMENT_H

#include "sql/catalog/names.h"
#include "txn/txn.h"

struct place {
    const struct table *table; /* NULL: a database */
    const struct index *index; /* NULL: the table */
    const struct placed_value
        *value;        /* NULL: all rows that have no policy by their region column */
    uint32_t database; /* its id among all databases; 0 for meridian, and with a table */
};

/* The place of the database with this id among all databases. */
struct place place_of_database(uint32_t id);
/* The place of the database that `c` shows. */
struct place place_of_catalog(const struct catalog *c);
/* Is it the database meridian, which inherits from nothing? */
bool place_is_top(const struct place *p);
const char *place_database_name(const struct catalog *c, const struct place *p);

/* 3D000, 42P01, 42809 */
enum status place_find(const struct catalog *c, const struct search_path *path,
                       const struct placed_name *name, struct place *out,
                       struct err *err) MRD_CHECKED;
/* In which object its policy stands, and under which name. */
enum { PLACE_KEY_MAX = 16 };
uint32_t place_stands_in(const struct place *p);
void place_key(const struct place *p, char out[static PLACE_KEY_MAX]);
/* The policy of its own, as text; NULL: it has none. */
const char *place_own(const struct catalog *c, const struct place *p);
/* The policy in force, and whose it is; NULL: there is none, and *out_whose is the top. */
const char *place_policy(const struct catalog *c, const struct place *p, struct place *out_whose);
/* The place is an index of a table with a residency, and that policy has none, or one that allows other regions. It does not count then: the entries go with the table. */
bool place_drops_residency(const struct catalog *c, const struct place *p, const char *policy);
/* Whose policy it has if it has none of its own. Not for the top. */
struct place place_above(const struct catalog *c, const struct place *p);
/* The outermost table that it is interleaved in; or itself. */
const struct table *place_root(const struct catalog *c, const struct table *t);
bool place_same(const struct place *a, const struct place *b);

/* What a policy says of the history; 0: nothing, or it is NULL. */
int64_t place_history_ns(const char *policy);
/* The table's own, by its option or else by its policy; 0: it has none. */
int64_t place_own_history_ns(const struct catalog *c, const struct table *t);
/* Returns the history that is in force for the table; `of_nodes` if nothing sets one. */
int64_t place_table_history_ns(const struct catalog *c, const struct table *t, int64_t of_nodes);

/* The error of a job's step that is refused (st) is stored in the catalog, and logged: if the table has a residency, takes out of it what could be values of rows. Its SQLSTATE stays. */
void place_hide_values(const struct catalog *c, uint32_t table_id, enum status st, struct err *err);

/* Of the table, one of its indexes, or some of its rows. */
bool place_has_residency(const struct catalog *c, const struct table *t);
bool place_has_any_residency(const struct catalog *c);
/* Returns whether the message of an error of this class shows no values of rows. */
bool place_message_is_plain(const struct err *err);
/* Whether a catalog object holds a policy with a residency. */
bool place_sets_residency(const struct object *o);
/* Whether the region is inside every residency of the database that `c` shows. */
bool place_all_admit(const struct catalog *c, const char *region);
/* Is anything under the table's own keys: a row, or, if it is interleaved, an entry of an index? */
enum status place_has_rows(struct txn *txn, const struct table *t, enum txn_lock lock, bool *out,
                           struct err *err) MRD_CHECKED;

/* NULL: its rows have no policies by their region column. Those of an interleaved table are the root's, and so is the column. */
const struct placed_rows *place_rows(const struct catalog *c, const struct table *t);
/* "home = 'eu'" */
const char *place_rows_text(const struct table *t, const struct placed_value *value,
                            const struct func_env *env, struct arena *mem);

#endif
