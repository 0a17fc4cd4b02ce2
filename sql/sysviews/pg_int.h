/*
 * pg_int.h - what the files share that fill the tables of pg_catalog.
 */
#ifndef MRD_SQL_PG_INT_H
#define MRD_SQL_PG_INT_H

#include "sql/sysviews/pg_columns.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/sysviews/virtual_scope.h"

struct pg_table {
    uint32_t oid;
    char kind; /* pg_class.relkind */
    struct virtual_table table;
    const struct pg_derived *query; /* pg_derived.h: instead of table.fill; or NULL */
};
struct pg_tables {
    const struct pg_table *items;
    size_t n;
};
extern const struct pg_tables pg_relations;     /* pg_relations.c: what users define */
extern const struct pg_tables pg_details;       /* pg_details.c: what hangs on it */
extern const struct pg_tables pg_dependencies;  /* pg_depend.c */
extern const struct pg_tables pg_triggers;      /* pg_trigger.c */
extern const struct pg_tables pg_row_policies;  /* pg_policy.c */
extern const struct pg_tables pg_partitioning;  /* pg_partition.c */
extern const struct pg_tables pg_fixed;         /* pg_fixed.c: what is always the same */
extern const struct pg_tables pg_who;           /* pg_role.c: roles */
extern const struct pg_tables pg_procs;         /* pg_proc.c */
extern const struct pg_tables pg_types;         /* pg_type.c */
extern const struct pg_tables info_schema;      /* info_schema.c */
extern const struct pg_tables info_usage;       /* info_usage.c */
extern const struct pg_tables pg_shown;         /* pg_shown.c: the views for people */
extern const struct pg_tables pg_stats;         /* pg_stats.c */
extern const struct pg_tables pg_activity;      /* pg_activity.c: what sessions do */
extern const struct pg_tables pg_monitoring;    /* pg_monitoring.c */
extern const struct pg_tables pg_extensions;    /* pg_extension.c */
extern const struct pg_tables pg_opclasses;     /* pg_opclass.c */
extern const struct pg_tables pg_usage;         /* pg_usage.c */
extern const struct pg_tables pg_replication;   /* pg_replication.c */
extern const struct pg_tables pg_statements;    /* virtual_statements.c */
extern const struct pg_tables pg_setting_views; /* pg_settings.c */
extern const struct pg_tables pg_derived;       /* pg_derived.c */
extern const struct pg_tables pg_login_files;   /* pg_login.c */
extern const struct pg_tables pg_absent;        /* pg_absent.c */
extern const struct pg_tables info_derived;     /* info_derived.c */

/* The argument of callbacks that add rows about these tables. */
struct system_rows {
    const struct virtual_source *from;
    struct virtual_rows *out;
};
void pg_each_table(void (*fn)(void *arg, const struct pg_table *t), void *arg);
/* The oids of its schema and of its row type. */
uint32_t pg_table_schema(const struct pg_table *t);
uint32_t pg_table_row_type(const struct pg_table *t);

enum { PG_DATABASE = 5 }; /* oid of the one that there is */

#define PG_ENTRY(number, relkind, name, fill) PG_ENTRY_ABOUT(number, relkind, name, fill, 0)
/* column: + 1, of the relation's oid; `fill` asks pg_wants(). */
#define PG_ENTRY_ABOUT(number, relkind, name, fill, column) \
    PG_ENTRY_IN(number, relkind, "pg_catalog", "pg_" #name, name##_columns, fill, column)
#define PG_ENTRY_IN(number, relkind, schema, name, columns, fill, column)                         \
    {                                                                                             \
        number, relkind, {schema, name, columns, sizeof columns / sizeof *columns, fill, column}, \
            NULL                                                                                  \
    }
static inline bool pg_wants(const struct virtual_source *from, uint32_t oid)
{
    return from->only == 0 || from->only == oid;
}

/* Of tables that are always empty. */
enum status pg_fill_nothing(const struct virtual_source *from, struct virtual_rows *out,
                            struct err *err);

/* A new row: numbers 0, flags false, names empty; what else there is, is NULL. */
struct datum *pg_row(struct virtual_rows *out, const struct virtual_column *columns);
#define PG_ROW(out, name) pg_row(out, name##_columns)

static inline void pg_put_text(struct datum *cell, const char *s) /* NULL stays NULL */
{
    cell->null = s == NULL;
    cell->s = bytes_str(s == NULL ? "" : s);
}

static inline void pg_put_number(struct datum *cell, int64_t v)
{
    cell->null = false;
    cell->i = v;
}

static inline struct bytes pg_letter(struct arena *mem, char c)
{
    return arena_copy(mem, bytes_of(&c, 1));
}

/* An object's rights; NULL: the default ones. */
void pg_put_acl(struct datum *cell, const struct virtual_source *from, const struct object *o,
                struct arena *mem);

/* An array, or a vector, of whole numbers. */
void pg_put_numbers(struct datum *cell, const int64_t *items, size_t n, struct arena *mem);

/* pg_options.c: the reloptions of a table or view, and those of an index, which a restore may create
 * with its table. */
void pg_put_options(struct datum *cell, const struct virtual_source *from, const struct object *o,
                    struct arena *mem);
void pg_put_index_options(struct datum *cell, const struct virtual_source *from,
                          const struct index *ix, bool is_created_with_table, struct arena *mem);
/* Returns whether a dump creates `ix`, one of t->indexes, with the table. If that holds for any
 * index of a table that is not partitioned, it holds for the first. */
bool pg_creates_index(const struct catalog *c, const struct func_env *env, const struct table *t,
                      const struct index *ix);
/* Returns whether a dump needs the index that `r` names, or the key that it groups by, before it
 * loads rows. pg_dump cannot put a default or a column after an index, so the index is then created
 * with its table. */
struct ref;
bool pg_needs_index_early(const struct catalog *c, const struct func_env *env,
                          const struct object *from, const struct ref *r);
/* Returns whether a dump creates the table's primary key with the table, for an interleaving. */
bool pg_creates_key(const struct catalog *c, const struct func_env *env, const struct table *t);
/* Returns the table of t's reference at this position if it is interleaved by it, else NULL. */
const struct table *pg_interleaved_child(const struct catalog *c, const struct table *t, size_t at);
/* Returns "placement=..." for the database's policy, or NULL. */
const char *pg_placement_setting(const struct virtual_source *from, uint32_t database,
                                 struct arena *mem);

/* pg_opclass.c: the operator class that orders index keys of this type; 0 if there is none. */
uint32_t pg_opclass_of(enum sql_type type);
/* The oid in pg_am of the index's method. */
uint32_t pg_method_of(const struct index *ix);
/* The class of part i of an index. */
uint32_t pg_opclass_of_part(const struct table *t, const struct index *ix, size_t i);
/* Calls fn with the oid of each class of an installed extension; its family has the same. */
void pg_each_extension_class(const struct catalog *c,
                             void (*fn)(void *arg, uint32_t oid, const struct object *installed),
                             void *arg);

/* pg_function.c: the row of pg_proc of a function that is written in SQL. */
void pg_put_function(const struct virtual_source *from, struct virtual_rows *out,
                     const struct object *o);

/* The tables of users that have anything to show; the hidden id of rows without a primary key is no index that anybody made. */
size_t pg_first_index(const struct table *t);

/* The object's table; of a view one in `room` that has its columns and nothing else; else NULL. */
const struct table *pg_as_table(const struct object *o, struct table *room);
/* DEFAULT NULL is none. */
bool pg_has_default(const struct column *c);

/* How a type's values lie in PostgreSQL's rows. */
struct pg_layout {
    int16_t len;
    char align, storage;
    uint32_t collation;
};
struct pg_layout pg_layout(enum sql_type t);

/* pg_fixed.c: fills the cells for its database, schema and name, unless it is the default one. */
void pg_put_collation_names(const struct virtual_source *from, struct datum *cells, uint32_t id);

static inline uint32_t pg_column_collation(const struct column *c)
{
    return c->collation != COLLATION_NONE && c->collation != COLLATION_CONFLICT
               ? c->collation
               : pg_layout(c->type).collation;
}

/* pg_extension.c: the oid of the schema that an extension is installed in. */
uint32_t pg_extension_schema(const struct object *installed);
/* The casts and parentheses that printing adds may take a definition beyond the parser's limit,
 * and the digits of numbers such as 1e100000 beyond that of the catalog. `kept` is its stored text. */
bool pg_text_is_unloadable(const char *text, const char *kept, bool is_query, struct arena *mem);

#endif
