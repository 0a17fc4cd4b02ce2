/*
 * catalog.h - what has a name: objects, their rows, and snapshots of them all.
 *
 * An object is one ordinary row of a system table in database 0, of one form for all kinds: id, kind, schema, name,
 * version, and a body that its kind understands. So a read at t sees the catalog as of t. A struct catalog is an
 * immutable snapshot, shared by reference count; the cache keeps one per schema version, keyed by the `from` of the
 * schema lease. Versions share the objects that are the same in them. Lookups by name or id are noted for whoever watches (uses.h). Changing an object in place is only allowed to the schema change that made its private copy
 * (sql/ddl/ddl.c).
 *
 * Threads: snapshots and the cache are used from any thread; a snapshot never changes.
 */
#ifndef MRD_SQL_CATALOG_H
#define MRD_SQL_CATALOG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/keycodec.h"
#include "base/system_tables.h"
#include "sql/catalog/uses.h"
#include "sql/parse/ast.h"
#include "sql/types/datum.h"
#include "sql/types/type_enum.h"
#include "txn/txn.h"

enum {
    CATALOG_DATABASE = SYSTEM_DATABASE, /* database id of the system tables */
    CATALOG_USER_DATABASE = 1,
    CATALOG_LOCAL_DATABASE = 2, /* what belongs to one session, its part of the catalog included */
    CATALOG_PUBLIC = 1,         /* id of the schema public */
    CATALOG_ROLES = 2,          /* where roles have their names: a schema that is none */
    CATALOG_THE_DATABASE =
        3, /* id of the database that is always there, and where all have their names */
    CATALOG_TXN_NUMBERS = 4,  /* id of a sequence that is no object: see sequence.h */
    CATALOG_PUBLICATIONS = 5, /* the namespace of publications */
    CATALOG_EXTENSIONS = 7,   /* the namespace of installed extensions */
    CATALOG_SUPERUSER = 10,   /* id of the role that is there from the start */
    CATALOG_FIRST_ID = 100,   /* first id of a user's object */
    CATALOG_TEMP = 1 << 29,   /* id of the schema pg_temp; all above it are temporary objects */
    CATALOG_COLUMNS_MAX = 1600,
    CATALOG_INDEXES_MAX = 64,
    CATALOG_KEY_PARTS_MAX = 32,
    CATALOG_NEEDS_MAX = 1000, /* objects that a view looks at */
    CATALOG_CONSTRAINTS_MAX = 1000,
    CATALOG_MEMBERSHIPS_MAX = 1000,   /* roles that one is a member of */
    CATALOG_PLACED_VALUES_MAX = 1000, /* of a region column, with a policy each */
    CATALOG_NAME_MAX = 63,
    DOMAIN_DEPTH_MAX = 100 /* domains over domains */
};

/* The schema that is there from the start, without a row. One of id CATALOG_PUBLIC takes its place: it was renamed, or, without a
 * name, dropped. */
#define CATALOG_SCHEMA "public"

#define CATALOG_DATABASE_NAME "meridian"

/* Where temporary objects are. There is such a schema as soon as the session has a local store. */
#define CATALOG_TEMP_SCHEMA "pg_temp"
static inline bool catalog_is_temp(uint32_t id)
{
    return id >= CATALOG_TEMP;
}

/* GENERATED ... AS IDENTITY: the default takes a value from a sequence of the column's own. */
enum column_identity { IDENTITY_NONE, IDENTITY_ALWAYS, IDENTITY_BY_DEFAULT };

struct column {
    uint32_t id; /* 1.., never reused within its table */
    const char *name;
    enum sql_type type;
    int32_t typmod; /* as type_typmod has it; -1 none */
    /* Whose rules its values obey, or the items of its arrays; type and typmod are what lies below it. 0: none */
    uint32_t domain;
    bool domain_items;
    uint32_t collation; /* its own or its domain's (sql/types/type_decl.h); 0: that of its type */
    bool not_null;
    bool no_new_null; /* writers obey NOT NULL already; the rows that are there are being asked */
    bool hidden;      /* the row id of a table without a primary key */
    const char *default_sql; /* text of the default expression, NULL none */
    enum column_identity identity;
    const char *
        generated_sql; /* GENERATED ALWAYS AS (...) STORED, with the columns' bare names; NULL: it is none */
    /* What an index is over that is no column: an expression over the row's others, with their bare names, or the condition of a
     * partial index. The column is hidden, stands in no row, and its name is what errors call it. NULL: it is one like others. */
    const char *computed_sql;
    const struct zone *zone; /* in which computed_sql is evaluated; NULL: each writer's own */
    /* Of a column that was added later: what rows show that versions of the table before `since` have written. NULL: NULL. */
    const struct datum *missing;
    uint32_t since;
    uint32_t n_conversions; /* how often ALTER COLUMN TYPE ... USING has computed new values */
};

struct index_part {
    uint16_t column; /* position in table.columns */
    enum key_dir dir;
};

/* The operator class of a part of an inverted index: see terms.h. Descriptors store these numbers. */
enum term_class {
    TERMS_NONE = 0,
    TERMS_ARRAY = 1,
    TERMS_JSONB = 2,
    TERMS_JSONB_PATH = 3,
    TERMS_TSVECTOR = 4,
    TERMS_TRIGRAM = 5,
    TERMS_SCALAR = 6, /* the classes of btree_gin */
    TERMS_HASH = 7,   /* the only part of a hash index */
    TERMS_HSTORE = 8
};

/* A write-only index is maintained by every writer and read by none. */
enum index_state { INDEX_WRITE_ONLY = 1, INDEX_PUBLIC = 2 };

struct index {
    uint32_t id; /* 1.., never reused within its table */
    const char *name;
    bool unique; /* never two entries with one key */
    /* A constraint that is checked later: until then rows may share a key, so `unique` is false. */
    bool deferrable;
    bool deferred;   /* INITIALLY DEFERRED */
    bool nulls_same; /* NULLS NOT DISTINCT: NULL is a value like others */
    bool primary;
    bool
        declared_primary; /* PRIMARY KEY of a table whose rows go by a hidden id: it came when they were many */
    bool constraint;       /* made by UNIQUE in CREATE TABLE */
    bool replica_identity; /* named by REPLICA IDENTITY USING INDEX */
    enum index_state state;
    const struct index_part *parts;
    size_t n_parts;
    const uint16_t *included; /* INCLUDE: columns that entries hold besides */
    size_t n_included;
    bool partial; /* only rows whose computed column `where` is true have an entry */
    uint16_t where;
    uint8_t classes[CATALOG_KEY_PARTS_MAX];    /* enum term_class of each part */
    const struct declared_options *declared;   /* see declared_options.h; or NULL */
    const struct index_collations *collations; /* see index_collations.h; NULL: it has none */
    /* Of a partitioned table: its first id. The indexes of partitions name it in `parent_link`. */
    uint32_t link;
    uint32_t parent_link;              /* 0: it is not attached */
    const struct exclusion *exclusion; /* it is an exclusion constraint (exclusion.h); or NULL */
    /* Of a secondary index: how many of the table's `levels` its entries lie in. 0: it has a range
     * of its own. */
    size_t n_levels;
};

enum constraint_kind { CONSTRAINT_CHECK = 1, CONSTRAINT_FOREIGN_KEY = 2 };

/* Columns are named by their ids: positions change. */
struct foreign_key {
    uint32_t parent; /* the table that it refers to */
    size_t n;
    const uint32_t *columns;        /* n of the table that has the constraint */
    const uint32_t *parent_columns; /* n, with a unique index over just these */
    enum fk_match match;
    bool deferrable,
        deferred; /* may its checks wait for the end of the transaction; do they, if nobody says otherwise */
    enum fk_action on_delete, on_update;
    const uint32_t *set_columns; /* what ON DELETE SET NULL or SET DEFAULT sets; none: all */
    size_t n_set;
    bool interleaved; /* INTERLEAVE IN PARENT */
};

struct acl;
struct view_def;

/* What holds for every row. Unique constraints are indexes. */
struct constraint {
    uint32_t id; /* from the same counter as those of indexes */
    const char *name;
    enum constraint_kind kind;
    bool not_valid; /* rows that were there before it may break it */
    bool
        is_tentative; /* with not_valid: a foreign key with an action that its job may yet remove */
    const char *check_sql;             /* CHECK: the condition, with the columns' bare names */
    const struct foreign_key *foreign; /* FOREIGN_KEY */
    uint32_t parent_id; /* of the constraint that a partition has inherited it from; or 0 */
};

/* A foreign key of which this table is the parent: who changes its rows must know. */
struct reference {
    uint32_t child, constraint; /* ids */
    bool inherited;             /* it refers to a partitioned table above this one */
};

/* INTERLEAVE IN PARENT: the table's rows lie behind those of its parent, whose parent may lie so itself. */
struct key_level {
    uint32_t table, index; /* ids of a table and its primary key */
    size_t n_parts;        /* of that key; those of the next level begin with the same */
};

/*
 * The rows are being written anew while others write (sql/ddl/ddl_rewrite.c): the indexes that hold a column, the primary one among them, are
 * written a second time under new ids. The column is getting another type, and the copy has a computed column's value in its place; or it
 * is the hidden row id, and the copy goes by the declared primary key instead.
 */
struct table_rewrite {
    uint32_t column;      /* id; 0: none is */
    uint32_t converted;   /* id of the computed column; or the row id's */
    uint32_t first_index; /* indexes[i] will have the id first_index + i */
};

struct table {
    uint32_t owner; /* as object has them */
    const struct acl *acl;
    uint32_t id;
    uint32_t version;        /* of this descriptor; stands in every row it writes */
    uint32_t schema;         /* id */
    const char *schema_name; /* in a catalog */
    const char *name;
    const struct column *columns;
    size_t n_columns;
    const struct index *indexes; /* the first one is the primary key */
    size_t n_indexes;
    const struct constraint *constraints; /* in the order in which they were made */
    size_t n_constraints;
    const struct reference *references; /* in the order in which they were made */
    size_t n_references;
    uint32_t missing_until; /* the last `since` of a column that has a missing value; 0: none has */
    uint32_t next_column_id;
    uint32_t next_index_id; /* also of constraints */
    int64_t history_ns;     /* how long its old versions can be read; 0: as the nodes were told */
    uint32_t ttl_column;    /* id: a row goes by itself ttl_us after what this says; 0: none does */
    int64_t ttl_us;
    const struct key_level *levels; /* its parents, from the outermost on */
    size_t n_levels;                /* 0: its rows lie in a range of their own */
    bool has_inner;                 /* rows of others lie between its own, or did */
    bool changes;                   /* writes of its rows are tracked for change streams */
    int64_t cache_lease_ns;         /* for which clients may cache its rows; 0: they may not */
    bool changes_implied;           /* `changes` is on only because the table is published */
    uint32_t n_truncations;         /* how often it was truncated with changes on */
    bool unlogged;                  /* published only by name; its rows are as durable as any */
    enum replica_identity replica_identity;
    const struct declared_options *declared; /* see declared_options.h; or NULL */
    bool row_security;                       /* its policies apply: see sql/catalog/policy.h */
    bool force_row_security;                 /* ... to its owner, too */
    bool foreign_keys_off; /* DISABLE TRIGGER ALL: its writes start no checks or actions */
    /* The keys from and to it that existed at that time. If none is recorded, all are off. */
    const struct reference *disabled_keys;
    size_t n_disabled_keys;
    struct table_rewrite rewrite;
    const struct view_def *query;            /* it is a materialized view of this query; or NULL */
    bool unpopulated;                        /* such a view cannot be read before it is refreshed */
    const struct partitioning *partitioning; /* see partition.h; NULL: it holds rows itself */
    uint32_t partition_of;                   /* id; 0: it is no partition */
    uint32_t n_bound_changes;                /* how often its partition constraint got stricter */
    /* Only of an image (partition_image.h). Column i of `original` stands at places[i]. The places
     * of the other columns follow. */
    const struct table *original;
    const uint16_t *places;
    bool reordered; /* the ids of its columns do not grow with their places */
};

/* Position of a visible column; -1 if there is none. */
int table_column(const struct table *t, const char *name);
const struct index *table_index(const struct table *t, const char *name);
/* NULL: it has none, or there is no table. */
const struct index *table_index_by_id(const struct table *t, uint32_t id);
const struct constraint *table_constraint(const struct table *t, const char *name);
const struct constraint *table_constraint_by_id(const struct table *t, uint32_t id);
/* True if something is checked once a statement has written all of its rows: foreign keys, where the table is either side, and
 * deferrable keys. */
bool table_has_late_checks(const struct table *t);
/* Position of a column that is there. */
uint16_t table_column_of_id(const struct table *t, uint32_t id);
/* The unique index that a foreign key to these columns goes by; NULL: there is none. */
const struct index *table_key_of(const struct table *t, const uint32_t *columns, size_t n);
/* Is there one that cannot be referred to, because it is deferrable? */
bool table_has_deferrable_key(const struct table *t, const uint32_t *columns, size_t n);
/* What was declared PRIMARY KEY; NULL: nothing was. */
const struct index *table_primary_key(const struct table *t);
/* The same if it finds one row at any time: a deferrable one does not. */
const struct index *table_finding_key(const struct table *t);
/* The hidden column by which rows are stored where no primary key does that; -1: there is none. */
int table_row_id(const struct table *t);
/* " DESC", " NULLS FIRST" ...: as CREATE INDEX has it behind a column. */
const char *index_order_text(enum key_dir dir);
/* As it was declared, whenever it is checked. */
static inline bool index_is_unique(const struct index *ix)
{
    return ix->unique || (ix->deferrable && ix->exclusion == NULL);
}
/* An inverted index has no order, and any number of entries for a row. */
static inline bool index_is_inverted(const struct index *ix)
{
    return ix->classes[0] != TERMS_NONE;
}
/* A hash index is an inverted index with one term for a row. So the entries of a value are a span,
 * which may also hold those of other values. */
static inline bool index_is_hash(const struct index *ix)
{
    return ix->classes[0] == TERMS_HASH;
}
/* Returns the number of ancestors in whose rows the keys of the index lie. */
static inline size_t index_n_levels(const struct table *t, const struct index *ix)
{
    return ix->primary ? t->n_levels : ix->n_levels;
}
/* Returns the number of leading parts that are the key of the nearest of those ancestors. */
static inline size_t index_n_shared_parts(const struct table *t, const struct index *ix)
{
    return index_n_levels(t, ix) == 0 ? 0 : t->levels[index_n_levels(t, ix) - 1].n_parts;
}
bool index_has_part(const struct index *ix, uint16_t column);
bool index_includes(const struct index *ix, uint16_t column);
/* Number i of its columns, from 0 on: those of INCLUDE stand behind its parts. */
static inline uint16_t index_column(const struct index *ix, size_t i)
{
    return i < ix->n_parts ? ix->parts[i].column : ix->included[i - ix->n_parts];
}
/* Has the row an entry? Its computed columns are there. */
static inline bool index_takes(const struct index *ix, const struct datum *row)
{
    return !ix->partial || (!row[ix->where].null && row[ix->where].b);
}
bool table_has_computed(const struct table *t);
/* Rows go by an id that nobody sees. */
static inline bool table_has_row_id(const struct table *t)
{
    return t->columns[t->indexes[0].parts[0].column].hidden;
}
/* True if the column is a part of the key that rows go by. */
bool table_column_in_pk(const struct table *t, uint16_t column);

/* What CREATE SEQUENCE said. How far it has got is a row of its own: see sql/catalog/sequence.h. */
struct sequence {
    enum sql_type type; /* INT2, INT4, INT8 */
    int64_t start, increment, min, max;
    int64_t cache; /* values that a node takes at once; 1: as many as it needs */
    bool cycle;
    bool
        reversed; /* gives the bits of its counter in reverse order, so that neighbours stand far apart */
    bool identity;         /* the owner is an identity column */
    uint32_t owner;        /* table that it is dropped with; 0 none */
    uint32_t owner_column; /* id */
};

/* What a view looks at: it cannot be dropped without the view. */
/* Among the columns: GROUP BY rests on the table's primary key. */
#define VIEW_NEEDS_KEY UINT32_MAX
/* Likewise: the columns must keep their names. */
#define VIEW_NEEDS_NAMES (UINT32_MAX - 1)
struct view_need {
    uint32_t object;
    uint32_t *columns; /* ids; of a view or sequence the place, from 1 on */
    size_t n_columns;
};

struct view_def {
    const char *sql; /* the query, as sql/bind/kept.h keeps it */
    const struct column *columns;
    size_t n_columns;
    const struct view_need *needs;
    size_t n_needs;
    enum view_check check;
    bool barrier; /* security_barrier: no condition of its readers learns of rows that it hides */
    bool invoker; /* security_invoker: it looks with the rights of its reader, not of its owner */
};

/* Of a function's parameter or result. `type` may be polymorphic (FUNC_ELEMENT and its like). */
struct function_type {
    enum sql_type type;
    uint32_t domain; /* as a column has them */
    bool domain_items;
    uint32_t rows_of; /* a record with the columns of this table or view; 0: no */
};

struct function_arg {
    const char *name; /* or NULL */
    enum function_mode mode;
    struct function_type type;
    const char *default_sql; /* or NULL */
};

/* A function that an aggregate calls. */
struct aggregate_call {
    uint32_t id;         /* of a user's function; or 0 */
    const char *builtin; /* else the name of a built-in one; NULL: there is none */
};

struct aggregate_def {
    struct function_type state;
    const char *initial; /* the text of the first state; NULL: it is NULL */
    struct aggregate_call step, final;
};

/* See sql/catalog/function.h. */
struct function_def {
    const struct function_arg *args; /* those that come in and those that go out, as written */
    size_t n_args;
    struct function_type result; /* a record, where several go out */
    bool gives_rows, returns_void, returns_trigger;
    bool procedure;
    bool has_utility; /* its SQL body has a statement without a plan, such as DROP TABLE */
    const struct aggregate_def *aggregate; /* it is one, and its body is empty; or NULL */
    enum function_language language;
    const struct function_setting *settings; /* in effect during a call; each has a value */
    size_t n_settings;
    struct function_options options; /* none of them is 0 */
    enum function_form form;
    /* A string stays as it was written, and needs nothing. The other forms are one query, kept as that of a view is. */
    struct view_def body;
};

/* What a CHECK of a domain calls the value. */
#define DOMAIN_VALUE "value"
struct domain_check {
    const char *name;
    const char *sql;
    bool not_valid; /* values that were there before it may break it */
};

struct domain {
    enum sql_type base; /* no domain */
    int32_t typmod;
    uint32_t over;           /* the domain that it was made of, whose rules hold as well; 0: none */
    const char *default_sql; /* for columns without one of their own; or NULL */
    bool not_null;
    const struct domain_check *checks;
    size_t n_checks;
    uint32_t collation; /* as a column has it */
};

/* CREATE TYPE ... AS (...). See sql/catalog/row_type.h. */
struct composite {
    const struct column *columns; /* ids, names, types and typmods only */
    size_t n_columns;
};

/* Policies of rows, by their value in the column that begins the table's primary key and all of its indexes: its region column. */
struct placed_value {
    struct bytes value; /* as a part of an ascending key */
    const char *policy;
};
struct placed_rows {
    uint32_t column; /* id */
    const struct placed_value *values;
    size_t n; /* in order of value */
};

/* What one role may do with an object, and who says so. */
struct acl_item {
    uint32_t grantee; /* ACL_PUBLIC: everybody */
    uint32_t grantor;
    unsigned rights, options; /* enum right; and which of them it may pass on */
};
enum { ACL_PUBLIC = 0, ACL_ITEMS_MAX = 1000 };
struct acl {
    const struct acl_item *items;
    size_t n;
};

struct role_membership {
    uint32_t role; /* that it is a member of */
    uint32_t grantor;
    bool admin; /* it may let others in */
};

/* See sql/catalog/roles.h. */
struct role {
    unsigned attributes; /* enum role_attribute */
    int32_t connections; /* at once, to one node; -1: any number */
    bool expires;
    int64_t valid_until_us; /* so long its password is good */
    const char *verifier;   /* what is kept of it (base/scram.h); NULL: it has none */
    const struct role_membership *of;
    size_t n_of;
};

enum object_kind {
    OBJECT_TABLE = 1,
    OBJECT_SEQUENCE = 2,
    OBJECT_VIEW = 3,
    OBJECT_SCHEMA = 4,
    OBJECT_COMMENT = 5,
    OBJECT_ENUM = 6,
    OBJECT_DOMAIN = 7,
    OBJECT_ROLE = 8,
    OBJECT_DATABASE = 9,
    OBJECT_SETTING = 10,
    OBJECT_DEFAULTS = 12,  /* rights that new objects of a role come with: stands in the role */
    OBJECT_COLUMN = 11,    /* rights on a column: stands in its table, and its name tells the id */
    OBJECT_PLACEMENT = 13, /* a policy: stands in the database or a table */
    OBJECT_FUNCTION = 15,
    OBJECT_PUBLICATION = 16,
    OBJECT_EXTENSION = 17,
    OBJECT_COMPOSITE = 19,
    OBJECT_TRIGGER = 20,
    OBJECT_POLICY = 24, /* of row-level security */
    OBJECT_COLLATION = 25,
    OBJECT_PLACED_ROWS = 14 /* those of a table's rows, by a column */
};
#define COLUMN_OBJECT "c%u"
/* Its name: the kind of new objects that it is for ('r', 'S', 'n'), and where they are made: a schema, another database than the first one, or 0 for that. */
#define DEFAULTS_OBJECT "%c:%u"

/* What is said of an index stands in its table, under a name that tells the index's id. */
#define COMMENT_OF_INDEX      "i%u"
#define COMMENT_OF_CONSTRAINT "k%u" /* also one that is an index */
#define PLACEMENT_OF_INDEX    "p%u"
#define PLACEMENT_OF_WHOLE    "p" /* the database, or a table */
#define PLACEMENT_OF_ROWS     "r"

/* A setting that sessions begin with stands in a role or in the database. Its name is that of the setting behind one of these,
 * its value the `comment`. The later ones go before the earlier. */
#define SETTING_FOR_ALL "all:" /* ALTER ROLE ALL, in the database */
#define SETTING_PLAIN   "any:"
#define SETTING_HERE    "db:" /* ALTER ROLE ... IN DATABASE */

/* The part that all kinds have, and the rest as its kind has it. */
struct object {
    enum object_kind kind;
    uint32_t id;
    uint32_t version;
    uint32_t
        schema; /* id; of a comment, what it is about; of a schema, its database, or 0: CATALOG_THE_DATABASE */
    uint32_t owner;    /* role; 0: whom such an object belongs to if nobody says anything */
    uint32_t row_size; /* of the stored descriptor; only for an object of a snapshot */
    const char *name;
    bool stores_bytes;         /* a database in SQL_ASCII: see sql/types/charset.h */
    bool after_builtin;        /* see sql/catalog/later_builtins.h */
    const struct acl *acl;     /* see sql/catalog/rights.h; NULL: the default rights */
    const struct table *table; /* of them one is not NULL, but of a schema */
    const struct sequence *sequence;
    const struct view_def *view;
    const struct enum_def *labels; /* of an enum */
    const struct domain *domain;
    const struct composite *composite;
    const struct function_def *function;
    const struct role *role;
    const struct placed_rows *rows;
    const struct installation *extension;  /* see sql/catalog/extension.h */
    const struct publication *publication; /* see sql/catalog/publication.h */
    const struct trigger *trigger;         /* see sql/catalog/trigger.h */
    const struct collation *collation;     /* see sql/catalog/collations.h */
    const struct row_policy *policy;       /* see sql/catalog/policy.h */
    const char *
        comment; /* or the value of a setting, or a policy. A comment's name is the id of a column, "i" and that of an index, or empty */
    struct memo *refs; /* see sql/bind/refs.h; only for an object of a snapshot */
};

struct catalog {
    tstamp
        from; /* the schema change that made it; 0 the empty catalog. Of a session's own: below 0 */
    tstamp version;                      /* the schema change that it rests on */
    const struct object *objects;        /* in order of id */
    const struct object *const *by_name; /* the same, in order of schema and name; functions last */
    size_t n_objects;
    size_t n_functions;                /* of them */
    const struct table *const *tables; /* in order of name */
    size_t n_tables;
    struct enum_defs enums;
    struct watch *watch;              /* catalog_watched(); NULL */
    const struct system_views *views; /* sql/bind/bind.h; inherited by what is made of it */
    bool stores_bytes;                /* it is the catalog of a database in SQL_ASCII */
    bool has_byte_databases;          /* the cluster has such a database */
};

/* As people know the column's type. */
enum sql_type column_declared_type(const struct column *c);
/* Of a table, the hidden ones too, or of a view or composite type; other objects have none. */
const struct column *object_columns(const struct object *o, size_t *out_n);
/* Its default, or that of its domain; NULL: neither has one. */
const char *column_default_sql(const struct catalog *c, const struct column *column);

struct catalog *catalog_ref(struct catalog *c);
void catalog_unref(struct catalog *c); /* NULL is fine */
/* The same snapshot for one owner, whose lookups in it are noted as the watch says; so are those in what catalog_with_temp() makes of it. Takes the
 * reference, and returns one. The watch outlives it. */
struct catalog *catalog_watched(struct catalog *c, struct watch *w);
/* Whoever asks may walk over all objects. */
void catalog_note_all(const struct catalog *c);
/* Never a function: they have names of their own, and several may share one. */
const struct object *catalog_object(const struct catalog *c, uint32_t schema, const char *name);
/* In the catalog of all databases, a database's schemas share their names with its placement and
 * its settings. */
const struct object *catalog_object_of_kind(const struct catalog *c, enum object_kind kind,
                                            uint32_t schema, const char *name);
const struct object *const *catalog_functions(const struct catalog *c, uint32_t schema,
                                              const char *name, size_t *out_n);
/* Returns the objects in `parent` whose names begin with the prefix, in order of name. */
const struct object *const *catalog_children(const struct catalog *c, uint32_t parent,
                                             const char *prefix, size_t *out_n);
const struct object *catalog_object_by_id(const struct catalog *c, uint32_t id);
/* 0: there is none. */
uint32_t catalog_schema(const struct catalog *c, const char *name);
const char *catalog_schema_name(const struct catalog *c, uint32_t id);
/* In the schema public. */
const struct table *catalog_table(const struct catalog *c, const char *name);
const struct table *catalog_table_by_id(const struct catalog *c, uint32_t id);
/* The sequence that goes with a column; NULL if there is none. */
const struct object *catalog_sequence_of(const struct catalog *c, uint32_t table, uint32_t column);
/* The table that has an index of this name; *out_index. NULL if there is none. */
const struct table *catalog_index(const struct catalog *c, uint32_t schema, const char *name,
                                  const struct index **out_index);

/* The `from` of the catalog that the transaction sees. */
enum status catalog_version(struct txn *t, tstamp *out_from, struct err *err) MRD_CHECKED;
/* Reads every object that the transaction sees. A reference is returned. */
enum status catalog_load(struct txn *t, enum txn_lock lock, const struct system_views *views,
                         struct catalog **out, struct err *err) MRD_CHECKED;

/* The catalog with the temporary objects of a session; those that `base` may have do not count. `from` is the caller's to choose. A
 * reference is returned. */
enum status catalog_with_temp(struct catalog *base, const struct txn_local *local, tstamp from,
                              struct catalog **out, struct err *err) MRD_CHECKED;

/*
 * The catalog as sessions of a database see it: that has the id CATALOG_THE_DATABASE, whatever its own is; of schemas there are its own, whose
 * `schema` is 0, of objects those in them, and what all databases share. `all` may be one that this has given. 0: all there is. A reference is
 * returned; that to `all` stays the caller's.
 */
struct catalog *catalog_of_database(struct catalog *all, uint32_t database);
/* The database that an object stands in; 0: all share it. */
uint32_t catalog_home(const struct catalog *all, const struct object *o);
/* Returns whether the schema's database is in SQL_ASCII. `c` may hold all databases. */
bool catalog_stores_bytes(const struct catalog *c, uint32_t schema);
/* The number in the name of OBJECT_DEFAULTS; and the schema that this is, or 0 if they hold in a whole database. */
uint32_t catalog_defaults_scope(const struct object *defaults);
uint32_t catalog_defaults_schema(const struct catalog *c, const struct object *defaults);
/* 0: there is none of this name. */
uint32_t catalog_database(const struct catalog *c, const char *name);

/* Snapshots by version. */
struct catalog_cache;
/* Versions are charged to `memory`, which is borrowed and may be NULL. */
struct catalog_cache *catalog_cache_new(struct txn_space *space, struct memory_pool *memory,
                                        const struct system_views *views);
void catalog_cache_free(struct catalog_cache *c);
/* Frees the earlier versions that nobody uses any more. */
void catalog_cache_sweep(struct catalog_cache *c);
/* The catalog under the lease that holds now, and that lease. A reference is returned. */
enum status catalog_cache_current(struct catalog_cache *c, const struct txn_patience *how,
                                  struct txn_schema_lease *out_lease, struct catalog **out,
                                  struct err *err) MRD_CHECKED;
/* Likewise, under a lease that is good for these rows at least (txn_schema_lease). */
enum status catalog_cache_for(struct catalog_cache *c, const struct txn_patience *how,
                              const struct schema_scope *uses, struct txn_schema_lease *out_lease,
                              struct catalog **out, struct err *err) MRD_CHECKED;
/* The snapshot of a version if the cache has it, else NULL. A reference is returned. */
struct catalog *catalog_cache_find(struct catalog_cache *c, tstamp from);
/* The newest that the cache has, whether or not it still holds; NULL: it has none. A reference is returned. */
struct catalog *catalog_cache_last(struct catalog_cache *c);
/* The catalog as of t. A reference is returned. */
enum status catalog_cache_as_of(struct catalog_cache *c, tstamp t, const struct txn_patience *how,
                                struct catalog **out, struct err *err) MRD_CHECKED;

/* A snapshot of now, and the catalog that holds at its timestamp. A reference is returned. */
enum status catalog_cache_snapshot(struct catalog_cache *c, const struct txn_patience *how,
                                   struct txn **out_txn, struct catalog **out,
                                   struct err *err) MRD_CHECKED;

/* Inside a schema change (sql/catalog/change.h). */
enum status catalog_put_table(struct txn *t, const struct table *table,
                              struct err *err) MRD_CHECKED;
enum status catalog_put_object(struct txn *t, const struct object *o, struct err *err) MRD_CHECKED;
enum status catalog_delete(struct txn *t, uint32_t id, struct err *err) MRD_CHECKED;
/* The keys of an index are of no use from now on. index_id 0: of the whole table. */
enum status catalog_forget(struct txn *t, uint32_t table_id, uint32_t index_id,
                           struct err *err) MRD_CHECKED;
/* Old versions of the table's rows can be read for so long, and the catalog of then with them; 0: as those of table 0, which stands for all, or else as the nodes were told. */
enum status catalog_keep(struct txn *t, uint32_t table_id, int64_t history_ns,
                         struct err *err) MRD_CHECKED;
/* Does so for the first of the ids that earlier versions noted. ST_NOTFOUND: there is none. Under TXN_LOCK_NONE it only
 * looks. */
enum status catalog_forget_old(struct txn *t, enum txn_lock lock, struct err *err) MRD_CHECKED;

/* What the keys of a system table begin with (CATALOG_TABLE_...). */
void catalog_system_prefix(struct buf *key, unsigned table);

/* Codec of rows; decoding checks. The result lives in mem. */
void object_encode(struct buf *out, const struct object *o);
enum status object_decode(struct bytes in, struct arena *mem, struct object *out,
                          struct err *err) MRD_CHECKED;
struct object object_of_table(const struct table *t);

#endif
