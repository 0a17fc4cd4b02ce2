/*
 * spec.h - what a RESTORE TABLE, SCHEMA or DATABASE is to do, with all names resolved.
 *
 * It is stored as the arguments of the restore's job. Thread: plain values.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_SPEC_H
#define MRD_SQL_RECOVERY_RESTORE_SPEC_H

#include "sql/catalog/catalog.h"
#include "sql/recovery/dump/dump_own_rows.h"

enum restore_kind {
    RESTORE_DATABASE = 1,
    RESTORE_TABLES, /* as new tables, which may be those of a whole schema */
    RESTORE_REPLACE /* the rows of existing tables */
};

struct restore_table {
    uint32_t source;  /* its id at the source */
    uint32_t current; /* for RESTORE_REPLACE, the id of the table that gets the rows */
};

/* Strings are "" where they do not apply. */
struct restore_spec {
    enum restore_kind kind;
    const char *destination; /* "" means HISTORY */
    const char *cluster_id;  /* whose backups are read */
    tstamp ts;
    bool same_cluster; /* equal ids at the source and here mean the same object */
    bool latest;       /* WITH (latest) */
    bool partial;      /* WITH (latest, partial) */
    bool drop_placement;
    bool drop_foreign_keys;
    bool inert;      /* a copy under a new name, without WITH (live) */
    bool trial;      /* the database is created without rows, and dropped; it has no new name */
    bool skip_check; /* WITH (skip_check) */
    bool excludes_old_nodes; /* release 0.2.0 must not take the job */
    uint32_t source_database;
    uint32_t database;      /* the one that receives the tables */
    const char *new_schema; /* of AS schema.name, or the AS of a single schema */
    const char *new_name;   /* of AS name; set for a database, except in a trial */
    const char *regions;    /* where the job may run, as " eu us "; empty: anywhere */
    struct restore_table *tables;
    size_t n_tables;
    uint32_t *skipped; /* the source's ids of what a database is restored without */
    size_t n_skipped;
    uint32_t *skipped_indexes; /* pairs of the source's ids: a table, and its index */
    size_t n_skipped_index_ids;
    uint32_t *schemas; /* of RESTORE SCHEMA, the source's ids */
    size_t n_schemas;
    uint32_t role;     /* that asked for it, unless that is a superuser; else 0 */
    bool dependents;   /* WITH (dependents) */
    uint32_t *objects; /* the source's ids of what is restored besides tables and their sequences */
    size_t n_objects;
    const char *time_zone; /* of the session that asked for it */
    const char *requester; /* the user of that session */
    struct bytes warnings; /* lines: what the statement said before the job began */
};

void restore_spec_encode(struct buf *out, const struct restore_spec *r);
/* The result lives in mem. */
enum status restore_spec_decode(struct bytes in, struct arena *mem, struct restore_spec *out,
                                struct err *err) MRD_CHECKED;

/* Returns the role whose schemas the restored tables' code may use (sql/bind/load_usage.h). */
static inline uint32_t restore_lender(const struct restore_spec *r)
{
    return r->role != 0 ? r->role : CATALOG_SUPERUSER;
}

bool restore_skips(const struct restore_spec *r, uint32_t id);
/* Returns one bit for each position of a skipped index. `t` may be NULL. */
uint64_t restore_skipped_indexes(const struct restore_spec *r, const struct table *t);
bool restore_skips_index(const struct restore_spec *r, const struct table *t,
                         const struct index *ix);
/* Is the source's table with this id restored, or is it one of `objects`? */
bool restore_spec_has(const struct restore_spec *r, uint32_t table);
/* Does today's table with this id get the rows of one of `tables`? */
bool restore_replaces(const struct restore_spec *r, uint32_t current);
/* Is this table or sequence of the source's catalog `c` restored? */
bool restore_includes(const struct restore_spec *r, const struct catalog *c,
                      const struct object *o);
/* The same for an object of any kind, if tables or a schema are restored. */
bool restore_creates(const struct restore_spec *r, const struct catalog *c, const struct object *o);
/* Those of them that can be types or use them. The result borrows both arguments. */
struct copied_objects restore_copied_objects(const struct restore_spec *r, const struct catalog *c);
/* Adds an object of the source to `tables` or `objects`, which must have room. */
void restore_spec_add(struct restore_spec *r, const struct object *o);
/* Adds the partitions of its tables, at all levels and from any schema. */
void restore_spec_add_partitions(struct restore_spec *r, const struct catalog *c);
/* Is the source's schema with this id restored as a whole? */
bool restore_has_schema(const struct restore_spec *r, uint32_t schema);
/* Returns the name that such a schema of the source's catalog `c` gets. */
const char *restore_schema_name(const struct restore_spec *r, const struct catalog *c,
                                uint32_t schema);
/* Is the source's table a partition outside the restored schemas, which gives way to what has its
 * name today? */
static inline bool restore_is_outside_partition(const struct restore_spec *r, const struct table *t)
{
    return t->partition_of != 0 && !restore_has_schema(r, t->schema) &&
           (r->n_schemas > 0 || restore_spec_has(r, t->partition_of));
}

#endif
