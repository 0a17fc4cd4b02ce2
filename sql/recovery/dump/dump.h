/*
 * dump.h - prints objects of a catalog snapshot as the SQL statements that create them.
 *
 * The statements come in an order in which they can run. SHOW CREATE returns them, RESTORE runs
 * them, and a full backup stores them. Unfinished schema changes are left out: an index that is
 * being built, or a NOT NULL that is being validated.
 *
 * Thread: any; pure functions over a snapshot.
 */
#ifndef MRD_SQL_DUMP_H
#define MRD_SQL_DUMP_H

#include "sql/bind/refs.h"
#include "sql/catalog/catalog.h"
#include "sql/func/func.h"

enum dump_part {
    DUMP_DEFINITION,  /* everything that is not listed below */
    DUMP_FOREIGN_KEY, /* adds `constraint` to `table`, or comments on it */
    DUMP_LATE_INDEX,  /* with `rows_follow`: of an `index` whose functions may read tables */
    DUMP_AFTER_INDEX, /* its `needs` include such an index */
    DUMP_EXPIRY,      /* sets a table's ttl */
    DUMP_DATABASE     /* the database's own privileges, settings and publications */
};

struct dump_statement {
    const char *sql; /* without a semicolon */
    enum dump_part part;
    const struct table *table; /* always set with one of the next two */
    const struct constraint *constraint;
    const struct index *index;
    const struct object *of;     /* what it creates or completes; may be NULL for other parts */
    const struct object *policy; /* the one that it creates; or NULL */
    /* The references of the default, check, trigger or policy of `of` that it is about. For the
     * attachment of an index, that to the partition's. */
    struct refs needs;
    bool is_detail; /* it is about a trigger, default or check, without which the rows can exist */
    bool is_stand_in; /* a later CREATE OR REPLACE gives the function or view its query */
};

/* Returns whether the statement creates its `index`, rather than adding to it. */
bool dump_creates_index(const struct dump_statement *s);

struct dump_options {
    const struct catalog *catalog; /* of one database */
    /* Must resolve names in `catalog`. With an empty search path, all names are qualified. */
    const struct func_env *env;
    struct arena *mem; /* holds the statements */
    void (*emit)(void *arg, const struct dump_statement *statement);
    void *arg;
    /* A table that has its residency from the cluster's policy keeps it wherever it is created. */
    bool carry_residency;
    bool omit_placement;
    /* Prints INTERLEAVE IN for indexes. Without it they follow the default wherever they land. */
    bool names_index_parents;
    bool omit_privileges; /* objects keep those of a new one */
    bool states_grantors; /* with GRANTED BY; otherwise each grantor runs its GRANT */
    /* A partition whose partitioned table is not printed becomes an ordinary table. */
    bool detach_partitions;
    bool attaches_later; /* so all foreign keys to its partitioned table are left out until then */
    /* Attaches each index of a partition by its name, which only a restore can run. */
    bool states_attached_indexes;
    /* Otherwise a domain's default and checks are added later only if the order of ids asks it. */
    bool postpones_domain_parts;
    bool postpones_table_parts; /* likewise for a table's defaults and checks */
    bool rows_follow;           /* a populated materialized view is created empty, but readable */
    bool distrusts_code;        /* every index that runs a user's code is a DUMP_LATE_INDEX */
    /* So is one with a function that its table's owner may not run. Gets `arg`; may be NULL. */
    bool (*may_execute)(void *arg, uint32_t role, const struct object *function);
    /* The name by which an expiry waits for a guard of that table. Gets `arg`; may be NULL. */
    const char *(*guard_name)(void *arg, const struct table *t);
    /* Leaves out foreign keys to tables that are not printed, and interleaving in such tables. */
    bool omit_outside_parents;
    /* Ids of objects that are left out, with the foreign keys to them. Nothing may need them. */
    const uint32_t *skipped;
    size_t n_skipped;
};

/* Prints schemas, types, sequences, functions, tables and views, with their comments, owners and
 * privileges. A table brings its indexes, constraints, policies and sequences. */
void dump_objects(const struct dump_options *o, const struct object *const *objects, size_t n);

/* Prints the comment, owner, privileges and default privileges of a schema that exists. */
void dump_schema_properties(const struct dump_options *o, const struct object *schema);

/* Returns the clause of CREATE DATABASE for the catalog's encoding, which may be empty. */
const char *dump_encoding(const struct catalog *c);
/* Prints CREATE DATABASE for the catalog's database, under this name. */
void dump_create_database(const struct dump_options *o, const char *name);
/* Prints the privileges and settings of that database. `id` is its id among all databases. */
void dump_database_properties(const struct dump_options *o, uint32_t id, const char *name);
/* Prints its own placement policy, if it has one. */
void dump_database_placement(const struct dump_options *o, uint32_t id, const char *name);
/* Prints everything in the database, to be run in a new one. */
void dump_database_contents(const struct dump_options *o);
/* Does that print the object? It leaves out what is temporary, or staged by a restore. */
bool dump_is_content(const struct catalog *c, const struct object *o);

typedef void (*dump_need_fn)(void *arg, const struct object *needed);
/* Reports the types, functions and relations that the statements of an object name, apart from the
 * parents of its foreign keys. An object may be reported more than once. */
void dump_each_need(const struct dump_options *o, const struct object *of, dump_need_fn fn,
                    void *arg);
/* The same without the needs of some indexes, given as one bit for each position. */
void dump_each_need_but(const struct dump_options *o, const struct object *of,
                        uint64_t omitted_indexes, dump_need_fn fn, void *arg);
/* Reports the roles that own the object, or that its privileges or policies name. */
void dump_each_role(const struct catalog *c, const struct object *of, dump_need_fn fn, void *arg);
void dump_each_role_but_grantees(const struct catalog *c, const struct object *of, dump_need_fn fn,
                                 void *arg);

/* Is no job building the index, or one that is attached to it? */
bool dump_index_is_built(const struct catalog *c, const struct table *t, const struct index *ix);
/* Lists the parent's indexes to which one of the partition is attached, and returns their number.
 * Keys come first, because an index that a key gives up can serve any equal index. */
size_t dump_attached_indexes(const struct table *parent, const struct table *partition,
                             const struct index *out[CATALOG_INDEXES_MAX]);

/* Returns the ALTER TABLE that gives the trigger of this name on `table` the state of `trigger`. */
const char *dump_trigger_state(const struct catalog *c, const struct object *table,
                               const struct object *trigger, struct arena *mem);
/* The action alone, such as "DISABLE TRIGGER name". */
const char *dump_trigger_action(const struct object *trigger, struct arena *mem);

/* Return an identifier, quoted where it must be, and a string literal. */
const char *dump_ident(const char *name, struct arena *mem);
const char *dump_literal(const char *text, struct arena *mem);
/* Returns the quoted name. Release 0.2.0 could drop a role that a database still names; the first
 * superuser stands in for it, which gains nothing by that. */
const char *dump_role_name(const struct catalog *c, uint32_t id, struct arena *mem);

/* Returns a stored setting's value as SET takes it. */
const char *dump_setting_value(const char *name, const char *stored, struct arena *mem);

#endif
