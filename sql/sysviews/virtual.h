/*
 * virtual.h - tables made up from the catalog: meridian.tables, .columns, .indexes, .constraints, .sequences, .views, .schemas,
 * .comments, .placement; and what is no part of the catalog: meridian.jobs, .nodes and others.
 *
 * A virtual table fills its rows at once from a snapshot; see struct virtual_table in sql/bind/bind.h.
 * Thread: the session's.
 */
#ifndef MRD_SQL_VIRTUAL_H
#define MRD_SQL_VIRTUAL_H

#include "sql/bind/bind.h"

struct txn_shown_lock; /* txn/admin/shown.h */
struct place;          /* sql/catalog/placement.h */

struct virtual_rows {
    struct arena *mem;
    size_t n_columns;
    struct datum **rows;
    size_t n, cap;
    const struct virtual_table *table; /* set by virtual_fill */
};

extern const struct virtual_table virtual_tables_view, virtual_columns_view, virtual_indexes_view,
    virtual_sequences_view, virtual_views_view, virtual_schemas_view, virtual_comments_view,
    virtual_constraints_view, virtual_jobs_view;

/* virtual_key.c: what a key is about, as far as it is known. */
struct virtual_key {
    uint64_t database, table_id, index_id;
    const struct table *table; /* NULL: none of a user */
    const struct index *index;
    struct rd rest; /* the parts */
};
struct virtual_key virtual_key_of(const struct catalog *c, struct bytes key);
/* As people name it: "t", "t(17)", "t@i(abc)"; what is no table's in numbers, or "schema". NULL: an empty key. */
const char *virtual_key_text(const struct virtual_source *from, struct bytes key,
                             struct arena *mem);
/* All keys from `start` on and below `end`: "t(3)..(17)", "t(3)..", "t". */
const char *virtual_range_text(const struct virtual_source *from, struct bytes start,
                               struct bytes end, struct arena *mem);

/* meridian.tablets: virtual_tablets.c */
enum { VIRTUAL_TABLETS_COLUMNS = 12 };
extern const struct virtual_column virtual_tablets_columns[VIRTUAL_TABLETS_COLUMNS];
enum status virtual_fill_tablets(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err) MRD_CHECKED;

/* virtual_nodes.c: meridian.nodes, .regions, .latencies, .replicas */
enum {
    VIRTUAL_NODES_COLUMNS = 15,
    VIRTUAL_REGIONS_COLUMNS = 8,
    VIRTUAL_LATENCIES_COLUMNS = 5,
    VIRTUAL_REPLICAS_COLUMNS = 7
};
extern const struct virtual_column virtual_nodes_columns[VIRTUAL_NODES_COLUMNS];
extern const struct virtual_column virtual_regions_columns[VIRTUAL_REGIONS_COLUMNS];
extern const struct virtual_column virtual_latencies_columns[VIRTUAL_LATENCIES_COLUMNS];
extern const struct virtual_column virtual_replicas_columns[VIRTUAL_REPLICAS_COLUMNS];
enum status virtual_fill_nodes(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err) MRD_CHECKED;
enum status virtual_fill_regions(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err) MRD_CHECKED;
enum status virtual_fill_latencies(const struct virtual_source *from, struct virtual_rows *out,
                                   struct err *err) MRD_CHECKED;

enum status virtual_fill_replicas(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err) MRD_CHECKED;

/* virtual_placement.c: meridian.placement */
enum { VIRTUAL_PLACEMENT_COLUMNS = 6, VIRTUAL_PLACEMENT_SOURCE = 5 };
extern const struct virtual_column virtual_placement_columns[VIRTUAL_PLACEMENT_COLUMNS];
enum status virtual_fill_placement(const struct virtual_source *from, struct virtual_rows *out,
                                   struct err *err) MRD_CHECKED;
void virtual_put_place(const struct virtual_source *from, const struct place *p,
                       struct virtual_rows *out); /* a table's rows with policies as well */

/* virtual_activity.c: meridian.sessions, .transactions, .locks */
enum {
    VIRTUAL_SESSIONS_COLUMNS = 11,
    VIRTUAL_TRANSACTIONS_COLUMNS = 10,
    VIRTUAL_LOCKS_COLUMNS = 9
};
extern const struct virtual_column virtual_sessions_columns[VIRTUAL_SESSIONS_COLUMNS];
extern const struct virtual_column virtual_transactions_columns[VIRTUAL_TRANSACTIONS_COLUMNS];
extern const struct virtual_column virtual_locks_columns[VIRTUAL_LOCKS_COLUMNS];
enum status virtual_fill_sessions(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err) MRD_CHECKED;
enum status virtual_fill_transactions(const struct virtual_source *from, struct virtual_rows *out,
                                      struct err *err) MRD_CHECKED;
enum status virtual_fill_locks(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err) MRD_CHECKED;
bool virtual_is_point(const struct txn_shown_lock *l); /* else a range of keys */
/* By current memberships, also in a read of the past. */
bool virtual_has_privileges_of(const struct virtual_source *from, uint32_t role);
/* What a session does is for itself, for who has the rights of its role, and for pg_read_all_stats. */
bool virtual_shows_session(const struct virtual_source *from, uint32_t role);

static inline struct datum virtual_text(const char *s) /* NULL is NULL */
{
    return s == NULL ? datum_null(TYPE_TEXT) : (struct datum){.type = TYPE_TEXT, .s = bytes_str(s)};
}

static inline struct datum virtual_number(int64_t v)
{
    return (struct datum){.type = TYPE_INT8, .i = v};
}

static inline struct datum virtual_flag(bool v)
{
    return (struct datum){.type = TYPE_BOOL, .b = v};
}

/* t->fill(); 57014 if the statement was cancelled meanwhile, which may have cut texts short. */
enum status virtual_fill(const struct virtual_table *t, const struct virtual_source *from,
                         struct virtual_rows *out, struct err *err) MRD_CHECKED;
/* Adds a row of n_columns datums, to be filled by the caller. */
struct datum *virtual_row(struct virtual_rows *out);

/* "CREATE UNIQUE INDEX i ON t (a, b DESC)". */
const char *index_definition(const struct table *t, const struct index *ix, struct arena *mem);
/* "a, b DESC" */
const char *index_column_list(const struct table *t, const struct index *ix, struct arena *mem);
/* "CHECK ((a > 0))", as it would stand in CREATE TABLE. */
const char *constraint_definition(const struct catalog *c, const struct table *t,
                                  const struct constraint *k, struct arena *mem);

#endif
