/*
 * ddl_int.h - what the files of schema changes share.
 */
#ifndef MRD_SQL_DDL_INT_H
#define MRD_SQL_DDL_INT_H

#include "sql/bind/bind.h"
#include "sql/catalog/change.h"
#include "sql/ddl/ddl.h"
#include "txn/core/table_lock.h"

/* A role as a change has left it. */
struct changed_role {
    uint32_t id;
    struct role now;
    const struct changed_role *next;
};

/* One schema change inside its transaction. */
/* The rows of the catalog that one statement has locked, in all its runs; and what the present run has looked up. */
struct claims {
    struct uses shared, exclusive, seen;
    size_t n_seen_locked; /* the first so many of `seen` are locked */
    struct uses new_ids;  /* of the objects that it creates */
};

struct place; /* sql/catalog/placement.h */

struct change {
    const struct ddl_env *env; /* own_env */
    struct ddl_env own_env;    /* the caller's; its func_env is the next one */
    struct func_env func_env;  /* with the types of this catalog */
    struct txn *txn;
    struct catalog *catalog; /* as the transaction sees it */
    /* The same, without temporary objects where the change is the cluster's: what it may name. */
    struct catalog *named;
    struct arena *mem;
    uint32_t schema;         /* in which it makes names */
    uint32_t owner;          /* of what it makes: a role */
    struct touched *touched; /* tables that it has written so far */
    struct touched *latest;  /* the last entry of each, as a tree */
    struct uses index_names; /* of their indexes; owned */
    uint32_t tree; /* the table whose partitions it is going through (ddl_is_in_tree), or 0 */
    struct new_sequence *sequences; /* that it has made */
    struct altered_sequence *altered_sequences;
    const struct changed_role *roles; /* that it has written so far */
    /* The database's publications as it leaves them; NULL: as in the catalog. */
    const struct object **publications;
    size_t n_publications;
    uint64_t n_row_ids;            /* where no block counts them */
    struct watch *watch;           /* of its catalogs */
    struct claims *claims;         /* NULL: it is about temporary objects */
    struct catalog_writes earlier; /* what the transaction had written before this run */
    bool outdated;                 /* it has to run again, by a newer catalog */
    struct buf notices;            /* told once the run counts */
    bool authorized;               /* a privilege check has allowed it (ddl_rights.c) */
    bool cascading;                /* a drop is removing parts whose dependents it has found */
    bool defers_foreign_keys;      /* ATTACH PARTITION checks the inherited ones at its end */
    bool changed;
    bool places;                    /* it has written a placement policy */
    bool truncates;                 /* no row is written under the ids that it takes */
    uint32_t keeps_default_history; /* the table that has asked for HISTORY_DEFAULT, or 0 */
    uint64_t job;                   /* that does the rest; 0: nothing is left to be done */
};

/* ddl_claim.c. ST_ABORT with c->outdated: the catalog has changed meanwhile. */
void claims_init(struct claims *k);
void claims_fini(struct claims *k);
/* Forgets what the last run has looked up. */
void claims_restart(struct claims *k);
/* Before the rows of a table are read, which takes long, and means nothing if somebody else changes the table. */
enum status ddl_claim_table(struct change *c, const struct table *t, struct err *err) MRD_CHECKED;
/* Locks a name exclusively, against changes that have looked it up. */
enum status ddl_claim_name(struct change *c, uint32_t schema, const char *name,
                           struct err *err) MRD_CHECKED;
/* After the run; also before it writes many rows, which it would have to write again. */
enum status ddl_claim_all(struct change *c, struct err *err) MRD_CHECKED;

/* A search among all objects for those that depend on one looks up what they depend on besides. The change does not rest on that, and locks none of it:
 * until ddl_end_search(), which gets what this returns. */
static inline struct uses *ddl_begin_search(const struct change *c)
{
    return watch_into(c->watch, NULL);
}
static inline void ddl_end_search(const struct change *c, struct uses *before)
{
    watch_into(c->watch, before);
}

static inline struct txn_patience ddl_patience(const struct ddl_env *env)
{
    return (struct txn_patience){.cancel = env->cancel, .deadline_mono_ns = env->deadline_mono_ns};
}

typedef enum status (*change_fn)(struct change *c, const void *arg, struct err *err);

/* Runs fn as a schema change, again after every conflict, and commits what it wrote. *out_job may be NULL. */
enum status ddl_change(const struct ddl_env *env, change_fn fn, const void *arg, uint64_t *out_job,
                       tstamp *out_ts, struct err *err) MRD_CHECKED;
/* The same for a job on that table: it ends when the slice is to stop, and its errors are fit to be stored (place_hide_values). */
enum status ddl_change_in_job(const struct ddl_env *env, const struct job_slice *slice,
                              uint32_t table_id, change_fn fn, const void *arg,
                              struct err *err) MRD_CHECKED;

/* 55006 if writes to this table have queued deferred checks or triggers. */
enum status ddl_check_unused(const struct change *c, const struct table *t, const char *what,
                             struct err *err) MRD_CHECKED;
/* The same, but it ignores the checks of deferrable keys. */
enum status ddl_check_no_events(const struct change *c, const struct table *t, const char *what,
                                struct err *err) MRD_CHECKED;
/* For a row that is written into a table without a primary key: no other of this transaction has it. */
struct datum ddl_row_id(struct change *c, struct arena *mem);
void ddl_notice(const struct ddl_env *env, const char *sqlstate, const char *severity,
                const char *fmt, ...) MRD_PRINTF(4, 5);
/* Returns the database's catalog with what the change has written so far, as a reference. */
enum status ddl_catalog_so_far(const struct change *c, struct catalog **out,
                               struct err *err) MRD_CHECKED;
/* An object as the change's catalog has it. */
enum status ddl_put_object(struct change *c, const struct object *o, struct err *err) MRD_CHECKED;
/* For a new object. */
enum status ddl_take_id(struct change *c, uint32_t *out, struct err *err) MRD_CHECKED;
/* ddl_new_ids.c: n ids in a row for indexes of a table's copy. Rows under them are the transaction's own until it commits. */
enum status ddl_take_index_ids(struct change *c, struct table *t, size_t n, uint32_t *out_first,
                               struct err *err) MRD_CHECKED;
/* The same holds for all indexes of a table that is new. */
void ddl_own_indexes(struct change *c, const struct table *t);
/* Has this transaction made the table, or emptied it? */
bool ddl_rows_are_own(const struct change *c, const struct table *t);
/* ddl_abandoned.c: the job that drops such rows if the transaction does not commit. */
void ddl_register_abandoned(const struct ddl_env *env);
/* ddl_options.c: of the table's copy, which has its id. */
enum status ddl_set_options(struct change *c, struct table *t, const struct table_options *options,
                            bool resets, struct err *err) MRD_CHECKED;
/* Of ttl and ttl_column, once the table has its columns. */
enum status ddl_set_ttl(struct table *t, const struct table_options *options, bool resets,
                        struct err *err) MRD_CHECKED;
/* Checks the ttl of `t`, which replaces `was` (NULL: it is new): 55000, 42804. Ends its wait for
 * foreign keys once they are all there. */
enum status ddl_follow_ttl(struct change *c, const struct table *was, const struct table *t,
                           struct err *err) MRD_CHECKED;
/* Call it after a change: see sql/catalog/expiry_wait.h. */
enum status ddl_follow_expiry_waits(struct change *c, struct err *err) MRD_CHECKED;
/* Gives a table whose changes are being turned on a day of history, unless one is set. */
enum status ddl_follow_changes(struct change *c, const struct table *was, struct table *t,
                               struct err *err) MRD_CHECKED;
/* NULL: there is none. */
const struct object *ddl_find(const struct change *c, const struct qual_name *name);
/* Likewise, but raises 3F000, 42P01, or 42501 without USAGE on the schema. */
enum status ddl_find_existing(const struct change *c, const struct qual_name *name,
                              const struct object **out, struct err *err) MRD_CHECKED;

/* ddl_name.c: names that nobody gave, by PostgreSQL's rules. */
/* In the change's schema. self: a table as the change has left it so far, or NULL. */
bool name_taken(const struct change *c, const struct table *self, const char *name);
bool index_name_taken(const struct change *c, const struct table *self, const char *name);
/* Names of columns as they stand in that of their index or constraint: "a_b". */
const char *joined_names(struct arena *mem, const struct ident_list *names);
/* table_columns_label, with a number if it is taken; columns may be NULL. `self` (may be NULL) is the table as it is being
 * changed. */
const char *free_index_name(struct change *c, const struct table *self, const char *table,
                            const char *columns, const char *label);
const char *free_constraint_name(struct change *c, const struct table *self, const char *columns,
                                 const char *label);

/* A copy that may be changed; its column and index arrays have room for `more_indexes`. */
struct table *table_copy(struct change *c, const struct table *t, size_t more_indexes);
enum status put_table(struct change *c, struct table *t, struct err *err) MRD_CHECKED;
/* The table as this change has left it so far; NULL: dropped, or t is NULL. */
const struct table *ddl_latest(const struct change *c, const struct table *t);
/* Has the change given an index of this name to another table of its schema than `self`? */
bool ddl_made_index(const struct change *c, const struct table *self, const char *name);
enum status delete_table(struct change *c, const struct table *t, struct err *err) MRD_CHECKED;
/* ddl_delete.c: catalog_forget, of a table or an index as it was; rows that have a residency keep it. */
enum status ddl_forget(struct change *c, const struct table *t, uint32_t index_id,
                       struct err *err) MRD_CHECKED;
/* ddl_cut.c: indexes that t has and `was` (NULL: there was none) had not, if ddl_env.tablets says so. Comes before the first row there: a border takes
 * locks away. */
enum status ddl_cut_new(const struct change *c, const struct table *was, const struct table *t,
                        struct err *err) MRD_CHECKED;

/* May a relation of this name be made? 42P07, or *out_skip and a notice. */
enum status ddl_check_new(struct change *c, const struct qual_name *name, bool if_not_exists,
                          bool *out_skip, struct err *err) MRD_CHECKED;

/* ddl_drop.c, ddl_cascade.c */
enum status ddl_drop(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
/* The same for objects that have been found. */
enum status ddl_drop_objects(struct change *c, const struct object *const *objects, size_t n,
                             bool cascade, struct err *err) MRD_CHECKED;
/* With what rests on it: 2BP01 without CASCADE. */
enum status ddl_take_out_index(struct change *c, const struct table *t, const struct index *ix,
                               bool cascade, struct err *err) MRD_CHECKED;
/* The sequence of an identity column that stays as a plain one: 2BP01 if other columns take values from it. */
enum status ddl_drop_identity_sequence(struct change *c, const struct object *sequence,
                                       struct err *err) MRD_CHECKED;
/* ddl_alter_type.c: 0A000 if a stored query or a trigger uses the column. */
enum status ddl_refuse_view_column(const struct change *c, const struct table *t,
                                   const struct column *column, struct err *err) MRD_CHECKED;
/* ddl_composite.c: 0A000 if a stored query knows the column by name, as a field of a row type. */
enum status ddl_check_name_free(const struct change *c, uint32_t relation, uint32_t column,
                                struct err *err) MRD_CHECKED;

/* 42809 "... is not a view", and which DROP to use instead. */
enum status ddl_wrong_kind(enum drop_kind wanted, const char *name, const char *is,
                           struct err *err) MRD_CHECKED;
bool ddl_is_kind(enum drop_kind wanted, const struct object *o);

/* ddl_create_as.c */
enum status ddl_create_as(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;

/* ddl_comment.c */
enum status ddl_comment(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
/* An object that stands in another one, under a name: there shall be this one, or none. It keeps the id of the one before. */
enum status ddl_put_in(struct change *c, struct object o, bool there, struct err *err) MRD_CHECKED;
/* The same for a text, as comments, settings and policies are. NULL: there shall be none. */
enum status ddl_put_text(struct change *c, enum object_kind kind, uint32_t in, const char *name,
                         const char *text, struct err *err) MRD_CHECKED;
/* The name of what is said of an index: OBJECT_COMMENT, OBJECT_PLACEMENT. */
const char *ddl_index_key(struct change *c, enum object_kind kind, uint32_t index_id);
/* What is said of a table's indexes goes with them: some get new ids, or are no more. */
enum status ddl_follow_indexes(struct change *c, const struct table *was, const struct table *t,
                               struct err *err) MRD_CHECKED;

/* ddl_placed_rows.c */
/* Before the table's rows, or entries for them, are written under new ids. 0A000: some would leave their residency. */
enum status ddl_check_new_keys(struct change *c, const struct table *t,
                               struct err *err) MRD_CHECKED;
/* WHERE column = value. policy NULL: RESET */
enum status ddl_place_rows(struct change *c, const struct placement_stmt *s, const struct table *t,
                           const char *policy, struct err *err) MRD_CHECKED;
/* LIKE: the new table `t` gets the policies that `from` has by row. 42P16: its indexes do not allow that. */
enum status ddl_copy_placed_rows(struct change *c, const struct table *from, const struct table *t,
                                 struct err *err) MRD_CHECKED;
/* 42P16 if `t`, which is to take the place of `was` (NULL: it is new), has an index that does not begin with the column by which its rows are placed. */
enum status ddl_check_region(const struct change *c, const struct table *was, const struct table *t,
                             struct err *err) MRD_CHECKED;

/* ddl_placement.c */
/* The table (NULL: the database) gets another policy, and so perhaps another history. Either policy may be NULL. */
enum status ddl_keep_history(struct change *c, const struct table *t, const char *was,
                             const char *policy, struct err *err) MRD_CHECKED;
/* 53000: tablets with the keys of that place cannot come to be as the policy wants them. */
enum status ddl_check_reachable(struct change *c, const struct place *p,
                                const struct policy *policy, struct err *err) MRD_CHECKED;
/* Returns 53400 if policies would need more than ddl_env.tablets_max tablets after the run. */
enum status ddl_check_tablets(struct change *c, struct err *err) MRD_CHECKED;
enum status ddl_set_placement(const struct ddl_env *env, const struct placement_stmt *s,
                              tstamp *out_ts, struct err *err) MRD_CHECKED;

/* ddl_owner.c */
enum status ddl_owner(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
/* OWNER TO, of an object that has been found; o may be NULL. */
enum status ddl_hand_over(struct change *c, const struct object *o, const struct role_name *to,
                          struct err *err) MRD_CHECKED;

/* ddl_function.c; it asks for rights by itself. */
enum status ddl_function(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;

/* ddl_rights.c */
/* May the statement's role do it? 42501. What is not there is for the statement to say. */
enum status ddl_check_rights(struct change *c, const struct stmt *stmt,
                             struct err *err) MRD_CHECKED;
/* After the run: 42501 if it has changed anything that ddl_check_rights() did not authorize. */
enum status ddl_check_authorized(const struct change *c, const struct stmt *stmt,
                                 struct err *err) MRD_CHECKED;
/* 42501 unless `role` has CREATE on the schema; for pg_temp, TEMP on the database. */
enum status ddl_check_create_in(const struct change *c, uint32_t role, uint32_t schema,
                                struct err *err) MRD_CHECKED;
/* 42501 "must be owner of table t" */
enum status ddl_check_owner(const struct change *c, const struct object *o,
                            struct err *err) MRD_CHECKED;
/* 42501 unless the statement's role has these rights on a table that it does not name first. */
enum status ddl_check_table(const struct change *c, const struct table *t, unsigned rights,
                            struct err *err) MRD_CHECKED;
/* The same where it is enough to have them on the columns with these ids. */
enum status ddl_check_columns(const struct change *c, const struct table *t, unsigned rights,
                              const uint32_t *ids, size_t n, struct err *err) MRD_CHECKED;
/* 42501 without USAGE on the type, or on that of its items. */
enum status ddl_check_type_usage(const struct change *c, enum sql_type type,
                                 struct err *err) MRD_CHECKED;
enum status ddl_check_column_types(const struct change *c, const struct column *columns, size_t n,
                                   struct err *err) MRD_CHECKED;
/* 42501 "must be member of role": who gives something away must be able to take it back. */
enum status ddl_check_member(const struct change *c, const struct object *role,
                             struct err *err) MRD_CHECKED;
/* True for superusers and for the server's own changes, which need no privileges. */
bool ddl_is_free(const struct change *c);
/* ddl.c: the schema that a new object of this name goes into; 0 if there is none. */
uint32_t ddl_creation_schema(const struct change *c, const struct qual_name *name);
/* ddl_view.c: the relation that CREATE OR REPLACE VIEW would replace, or NULL. */
const struct object *ddl_view_to_replace(const struct change *c, const struct qual_name *name);

/* ddl_grant_column.c */
enum status ddl_grant_columns(struct change *c, const struct grant_stmt *s, const struct object *o,
                              struct err *err) MRD_CHECKED;
enum status ddl_revoke_columns(struct change *c, const struct grant_stmt *s, const struct object *o,
                               unsigned rights, struct err *err) MRD_CHECKED;
/* ddl_default.c */
enum status ddl_default_rights(struct change *c, const struct grant_stmt *s,
                               struct err *err) MRD_CHECKED;
/* Does it say what holds anyway? */
bool ddl_is_plain_default(struct change *c, const struct object *o);
/* For a new object of the change's owner; NULL: the default rights. */
const struct acl *ddl_new_acl(struct change *c, enum object_kind kind, uint32_t schema);
/* ddl_grant.c */
/* What the statement names of rights on whole objects, of which this is one. */
enum status ddl_read_rights(const struct grant_stmt *s, const struct object *o, unsigned *out,
                            struct err *err) MRD_CHECKED;
/* GRANT or REVOKE of these rights on one object. */
enum status ddl_change_rights(struct change *c, const struct grant_stmt *s, const struct object *o,
                              unsigned rights, struct err *err) MRD_CHECKED;
enum status ddl_grant(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
/* Another owner, for the sequences of its columns, too. */
enum status ddl_give_to(struct change *c, const struct object *o, uint32_t owner,
                        struct err *err) MRD_CHECKED;
/* 2BP01 if objects belong to the role, or name it in their rights. */
enum status ddl_check_role_unused(struct change *c, const struct object *role,
                                  struct err *err) MRD_CHECKED;

/* ddl_role.c */
enum status ddl_role(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
/* 42704 */
enum status ddl_find_role(const struct change *c, const struct role_name *name,
                          const struct object **out, struct err *err) MRD_CHECKED;

/* ddl_setting.c */
enum status ddl_set(struct change *c, const struct role_stmt *s, struct err *err) MRD_CHECKED;
enum status ddl_forget_settings(struct change *c, const struct object *role,
                                struct err *err) MRD_CHECKED; /* as it is dropped */

/* ddl_database.c */
/* For a change of it. "postgres" is the one that is always there, which can be changed from within alone (0A000). 3D000 */
enum status ddl_find_database(const struct change *c, const char *name, struct object *out,
                              struct err *err) MRD_CHECKED;
enum status ddl_database(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;

/* ddl_schema.c */
enum status ddl_create_schema(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
enum status ddl_rename_schema(struct change *c, const struct rename_stmt *s,
                              struct err *err) MRD_CHECKED;
/* public has no row of its own. */
struct object ddl_public_schema(void);

/* ddl_type.c */
enum status ddl_create_type(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
enum status ddl_alter_type(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
enum status ddl_rename_type(struct change *c, const struct rename_stmt *s,
                            struct err *err) MRD_CHECKED;
/* The schema for a new type, and whether the name is free in it: 42710. */
enum status ddl_check_new_type(struct change *c, const struct qual_name *name,
                               struct err *err) MRD_CHECKED;
/* Gives it an id, and the change's schema. */
enum status ddl_make_type(struct change *c, struct object *o, struct err *err) MRD_CHECKED;
enum status ddl_put_type(struct change *c, const struct object *old, struct object *o,
                         struct err *err) MRD_CHECKED;
/* ddl_domain.c */
enum status ddl_create_domain(struct change *c, const struct type_stmt *s,
                              struct err *err) MRD_CHECKED;
/* The domain loses each check i for which goes[i] is set. */
enum status ddl_drop_domain_checks(struct change *c, const struct object *domain, const bool *goes,
                                   struct err *err) MRD_CHECKED;
enum status ddl_alter_domain(struct change *c, const struct type_stmt *s,
                             struct err *err) MRD_CHECKED;
/* 42704; *out is NULL if it is none that a user has made. */
enum status ddl_find_type(const struct change *c, const struct qual_name *name,
                          enum sql_type *out_type, const struct object **out,
                          struct err *err) MRD_CHECKED;

/* ddl_alter_view.c */
/* ALTER VIEW, or ALTER TABLE of a view. */
enum status ddl_alter_view(struct change *c, const struct object *o,
                           const struct alter_table_stmt *s, struct err *err) MRD_CHECKED;
/* Those of CREATE VIEW, which may have said CHECK OPTION besides. 22023; 0A000 for a check option of a view that cannot be written through. */
enum status ddl_first_view_options(struct change *c, const struct table_options *options,
                                   struct view_def *io, struct err *err) MRD_CHECKED;

/* ddl_view.c */
struct column *ddl_own_view_columns(struct change *c,
                                    struct view_def *io); /* a copy that can be changed */
/* The next version of a view. */
enum status ddl_put_view(struct change *c, const struct object *old, const struct view_def *v,
                         struct err *err) MRD_CHECKED;
enum status ddl_create_view(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
enum status ddl_rename(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;

/* Is check_function_bodies on? */
bool ddl_checks_bodies(const struct change *c);
/* Returns the options for a definition that is bound only to be checked and stored. A dump or a
 * restore must bring back even a view that has become too large to run, and whatever needs it. */
struct bind_options ddl_storing_options(const struct change *c, const struct catalog *catalog);
/* ddl_sequence.c */
enum status ddl_delete_sequence_state(struct change *c, const struct object *o,
                                      struct err *err) MRD_CHECKED;
enum status ddl_create_sequence(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
enum status ddl_alter_sequence(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
enum status ddl_restart_sequence(struct change *c, const struct object *o,
                                 const struct sequence_options *how, struct err *err) MRD_CHECKED;
/* For rows that are there when a column gets a sequence of its own: an environment in which new sequences give values, the default that
 * takes them (NULL: the column has none of these), and how far they have got, to be written at the end. */
const struct func_env *ddl_env_with_sequences(struct change *c);
const char *ddl_new_default(const struct change *c, const struct column *column);
enum status ddl_put_sequences(struct change *c, struct err *err) MRD_CHECKED;
/* SERIAL and its like are an integer, and a sequence that goes with the column. */
bool ddl_serial_type(const struct type_name *name, enum sql_type *out);
/* 22023 */
enum status ddl_check_identity_type(const struct column *column, struct err *err) MRD_CHECKED;
/* Has the change made one of this name? */
bool ddl_made_sequence(const struct change *c, const char *name);
/* Makes that sequence, and the column's default. The table has its id. */
enum status ddl_own_sequence(struct change *c, const struct table *t, struct column *column,
                             const struct sequence_options *options, struct err *err) MRD_CHECKED;
/* ddl_constraint.c */
/* 42710 if a constraint of the table has the name. */
enum status ddl_constraint_name_free(const struct table *t, const char *name,
                                     struct err *err) MRD_CHECKED;
/* 0A000 for what this kind of constraint, UNIQUE or CHECK, cannot have. */
enum status ddl_check_options(const char *kind, const struct constraint_options *o,
                              struct err *err) MRD_CHECKED;
/* An expression over one row, as it is kept: without the table's name. */
const char *ddl_bare_sql(struct expr *e, struct arena *mem);
/* Into a table of one's own that has room for one more. */
enum status ddl_add_check(struct change *c, struct table *t, const char *name, struct expr *e,
                          bool not_valid, struct err *err) MRD_CHECKED;

/* The same for one that is made already; it gets its id here. */
enum status ddl_append_constraint(struct table *t, const struct constraint *k,
                                  struct err *err) MRD_CHECKED;

/* A table on its way into the catalog: its arrays are its own, and have room for what is added. Ids of indexes are given at
 * the end. */
struct building {
    struct change *c;
    struct table *t;
    struct column *columns; /* t's */
    struct index *indexes;  /* t's; room for CATALOG_INDEXES_MAX + 1 */
    bool has_pk;
    uint64_t placed_indexes; /* bit i: LIKE gives indexes[i] a placement policy */
    bool gets_partition_key; /* which t does not have yet */
};

/* ddl_computed.c: they change a table of one's own, whose indexes are its own as well. */
/* Gives it columns of its own, with room for more. */
void ddl_own_columns(struct change *c, struct table *t, size_t more);
/* An expression, or with `where` the condition, of an index. */
struct computed_part {
    const struct expr *expr;
    bool where;
    struct table_options options; /* of the index */
    size_t part;                  /* its position in the key; a condition comes after the last */
    bool partitions;              /* it is in a partition key instead */
};
/* Finds or adds the column that has it. */
enum status ddl_add_computed(struct change *c, struct table *t, struct computed_part what,
                             uint16_t *out, struct err *err) MRD_CHECKED;
/* What errors call them, after the names of today. */
void ddl_name_computed(struct change *c, struct table *t);
/* Out of the list; indexes count positions. */
void ddl_remove_column(struct change *c, struct table *t, size_t column);
/* Those that no index is over any more. */
void ddl_forget_computed(struct change *c, struct table *t);
/* A column that it looks at has got another type. */
enum status ddl_retype_computed(struct change *c, struct table *t, size_t column,
                                struct err *err) MRD_CHECKED;
/* Entries of indexes and generated columns hold what functions gave. 2BP01 if one of them reaches o, at least in this way. */
enum status ddl_check_not_stored(const struct change *c, const struct object *o,
                                 enum bind_reach how, struct err *err) MRD_CHECKED;
/* The change has made, altered or dropped a schema, type, collation or extension. 2BP01 if the body
 * of a function that they call now means something else. */
enum status ddl_check_meanings(const struct change *c, const struct object *changed,
                               struct err *err) MRD_CHECKED;

/* ddl_database.c: may the session's role give a database to this owner? It needs CREATEDB. */
enum status ddl_check_database_owner(const struct change *c, uint32_t owner,
                                     struct err *err) MRD_CHECKED;

/* ddl_foreign.c */
struct foreign_def {
    const char *name; /* or NULL */
    struct ident_list columns;
    const struct references *references;
    const struct constraint_options *options;
    int pos;
};
/* 42804 unless each column of the child can refer to its column of the parent. */
enum status ddl_check_foreign_types(const struct constraint *k, const struct table *child,
                                    const struct table *parent, struct arena *mem,
                                    struct err *err) MRD_CHECKED;
/* Only into the table that has it: see ddl_tell_parents(). */
enum status ddl_add_foreign_key(struct building *b, const struct foreign_def *def,
                                struct err *err) MRD_CHECKED;
/* Before a table is written: its parents learn of foreign keys that are new, and forget those that have gone. NULL: there was
 * no table, or will be none. */
enum status ddl_tell_parents(struct change *c, const struct table *was, struct table *is,
                             struct err *err) MRD_CHECKED;
/* Something goes on which foreign keys of other tables rest. */
struct dropping {
    const char *what;  /* "constraint k on table t" */
    const char *needs; /* as those who depend on it call it: "index k" */
    bool cascade;
};
/* 2BP01; list: what depends on it, a line each. */
enum status ddl_refuse_drop(const char *what, const char *list, struct err *err) MRD_CHECKED;
/* The child's constraint goes. */
enum status ddl_drop_reference(struct change *c, struct table *self, const struct reference *r,
                               struct err *err) MRD_CHECKED;
/* 2BP01, or these go, too. self: the parent, if it is being changed; its own constraints are in it. */
enum status ddl_drop_references(struct change *c, const struct dropping *d, struct table *self,
                                const struct reference *refs, size_t n,
                                struct err *err) MRD_CHECKED;
/* The same for those whose columns or unique index the changed parent has no more. */
enum status ddl_drop_unfounded(struct change *c, const struct dropping *d, struct table *t,
                               struct err *err) MRD_CHECKED;
/* Tables that refer to t must be in the list, or are added: 0A000 without CASCADE. */
enum status ddl_truncated_too(struct change *c, const struct table *t, const struct table **list,
                              size_t *io_n, bool cascade, struct err *err) MRD_CHECKED;

/* ddl_truncate.c. `arg` is the statement. */
enum status change_truncate(struct change *c, const void *arg, struct err *err) MRD_CHECKED;

/* ddl_like.c: CREATE TABLE (LIKE other ...) */
/* How many it may add, hidden columns included. */
enum status ddl_count_like(const struct change *c, const struct create_table_stmt *s,
                           size_t *out_columns, size_t *out_constraints,
                           struct err *err) MRD_CHECKED;
enum status ddl_like_columns(struct building *b, const struct table_like *like,
                             struct err *err) MRD_CHECKED;
/* Adds an index like `ix` of `from`, with the id 0. *out is NULL if there is nothing to copy. */
enum status ddl_copy_index(struct building *b, const struct table *from, const struct index *ix,
                           struct index **out, struct err *err) MRD_CHECKED;
/* What needs all columns. */
enum status ddl_like_rest(struct building *b, const struct table_like *like,
                          struct err *err) MRD_CHECKED;
enum status ddl_like_texts(struct change *c, const struct create_table_stmt *s,
                           const struct table *t, struct err *err) MRD_CHECKED;

/* ddl_create.c */
/* 42601 if what is said of the column contradicts itself. */
enum status ddl_check_column(const char *table, const struct column_def *def,
                             struct err *err) MRD_CHECKED;
/* Its type, modifier and domain. */
enum status ddl_column_type(const struct change *c, const struct type_name *name,
                            struct column *out, struct err *err) MRD_CHECKED;
/* With all its constraints but DEFAULT, CHECK, GENERATED and REFERENCES, which may need columns that come later. */
enum status ddl_add_column(struct building *b, const struct column_def *def,
                           struct err *err) MRD_CHECKED;
/* One of those constraints. */
enum status ddl_add_column_option(struct building *b, struct column *c,
                                  const struct column_constraint *k, struct err *err) MRD_CHECKED;
/* DEFAULT and GENERATED */
enum status ddl_add_values(struct building *b, const struct column_def *def,
                           struct err *err) MRD_CHECKED;
enum status ddl_add_column_checks(struct building *b, const struct column_def *def,
                                  struct err *err) MRD_CHECKED;
enum status ddl_add_column_references(struct building *b, const struct column_def *def,
                                      struct err *err) MRD_CHECKED;
enum status ddl_add_constraint(struct building *b, const struct table_constraint *k,
                               struct err *err) MRD_CHECKED;
/* PRIMARY KEY or UNIQUE as it is written, of a table or a column. */
struct key_def {
    bool primary;
    const char *name; /* or NULL */
    struct ident_list columns, include;
    const struct constraint_options *options;
    int pos;
};
enum status ddl_add_key(struct building *b, const struct key_def *def, struct err *err) MRD_CHECKED;
enum status ddl_set_default(struct building *b, struct column *c, struct expr *e,
                            struct err *err) MRD_CHECKED;
/* A table without a primary key is ordered by a hidden row id: time of insertion, and a number to make it unique. */
void ddl_add_row_id(struct building *b);
enum status ddl_create_table(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
/* ddl_build.c: the job that fills an index and makes it public, or takes it out again. replaced_id: the index that goes then; 0: none. */
enum status ddl_create_build(struct change *c, const struct table *t, const struct index *ix,
                             uint32_t replaced_id, struct err *err) MRD_CHECKED;
/* Returns whether a build has failed because its table was dropped. The statement then starts
 * again, as if it had waited for that: another table may have taken the name. */
bool ddl_has_lost_table(const struct ddl_env *env, uint32_t table, enum status st,
                        const struct err *err);
/* Waits for a job like ddl_wait(), but a cancel or timeout leaves the job running. */
enum status ddl_watch(const struct ddl_env *env, uint64_t job, struct err *err) MRD_CHECKED;
/* ddl_pending.c: creates that job, or in a transaction block leaves it to COMMIT. */
enum status ddl_start_build(struct change *c, const struct table *t, const struct index *ix,
                            uint32_t replaced_id, struct err *err) MRD_CHECKED;
/* Is the index public, or created earlier in this transaction block? */
bool ddl_index_counts(const struct change *c, const struct table *t, const struct index *ix);
/* For a change that writes all indexes of a table anew: completes the block's pending builds in
 * the copy. 55006 if another session is building an index. */
enum status ddl_absorb_builds(struct change *c, struct table *copy, struct err *err) MRD_CHECKED;
/* One slice of a job that fills a write-only index, or the table_rewrite whose first_index this is; and whether none is left. */
enum status ddl_fill_slice(const struct ddl_env *env, struct job_slice *s, uint32_t table_id,
                           uint32_t index_id, struct err *err) MRD_CHECKED;
bool ddl_is_filled(const struct job_slice *s);
/* Out of the list of a table_copy(). */
void ddl_remove_index(struct table *copy, const struct index *ix);
/* Makes all entries at once, in a block or if they depend on the session. *out: false if a job must. */
enum status ddl_fill_now(struct change *c, const struct table *t, const struct index *ix,
                         enum table_mode mode, bool *out, struct err *err) MRD_CHECKED;
/* All entries at once, however many rows there are. */
enum status ddl_fill_all(struct change *c, const struct table *t, const struct index *ix,
                         struct err *err) MRD_CHECKED;
void ddl_register_build(struct ddl_env *env);
struct write_env;
/* 23505 "could not create unique index", with the key. */
enum status ddl_duplicated(struct write_env *w, const struct index *ix, const struct datum *row,
                           struct err *err) MRD_CHECKED;
/* Checks a deferrable key (23505) or an exclusion constraint (23P01) for a row that has its entry. */
enum status ddl_check_key(struct write_env *w, const struct index *ix, const struct datum *row,
                          struct err *err) MRD_CHECKED;
/* ddl_rows.c: all rows of a table, which stay as they are until the change is committed. */
enum status ddl_open_rows(struct change *c, const struct table *t, enum table_mode mode,
                          struct txn_scan **out, struct err *err) MRD_CHECKED;
/* Sets *out if a snapshot of now shows at least that many rows. */
enum status ddl_has_rows(const struct ddl_env *env, const struct table *t, size_t n_rows, bool *out,
                         struct err *err) MRD_CHECKED;
/* ddl_reindex.c */
enum status ddl_reindex(const struct ddl_env *env, const struct alter_table_stmt *s, tstamp *out_ts,
                        struct err *err) MRD_CHECKED;
/* In a table_copy(): the old index gets the entries of the fresh one, which goes. */
enum status ddl_replace_index(struct change *c, struct table *copy, uint32_t old_id,
                              uint32_t fresh_id, struct err *err) MRD_CHECKED;
/* ddl_rewrite.c: the job that writes the rows of a large table anew. */
/* Makes one for the table of this name, if its rows go by a hidden id although it has a primary key, and a job can change that. */
enum status ddl_order_by_key(struct change *c, const void *name, struct err *err) MRD_CHECKED;
void ddl_register_rewrite(const struct ddl_env *env);
/* 55006 while it is at work on the table. */
enum status ddl_check_not_rewritten(const struct change *c, const struct table *t,
                                    struct err *err) MRD_CHECKED;
/* ddl_rename.c */
enum status ddl_alter_table(const struct ddl_env *env, const struct alter_table_stmt *s,
                            tstamp *out_ts, struct err *err) MRD_CHECKED;
/* Returns whether rows that share a key, or an expression that fails, can make a build fail. */
bool ddl_rows_may_refuse(const struct table *t, const struct index *ix);
/* ddl_delete.c: the job that looks after dropped ranges. */
void ddl_register_delete(const struct ddl_env *env);
/* ddl_interleave.c */
/* Of a new table whose own primary key is known. 42P16 */
enum status ddl_interleave(struct building *b, const struct create_table_stmt *s,
                           struct err *err) MRD_CHECKED;
/* 0A000 if other tables' rows lie where its own do, so that these cannot get new keys. */
enum status ddl_check_family(const struct change *c, const struct table *t,
                             struct err *err) MRD_CHECKED;
/* Its parents have been emptied, as it has: their primary keys have other ids now. */
enum status ddl_follow_parents(struct change *c, const struct table *t,
                               struct err *err) MRD_CHECKED;
/* Starts a job that deletes the keys of an interleaved index, and all that lies in them. */
enum status ddl_clear_rows(struct change *c, const struct table *t, const struct index *ix,
                           struct err *err) MRD_CHECKED;
void ddl_register_clear(const struct ddl_env *env);
/* ddl_verify.c: the job that asks the rows of a large table. */
/* False for a CHECK whose answer depends on the session, which a job does not have. */
bool ddl_job_can_verify(struct change *c, const struct table *t, const struct alter_action *x);
/* Makes the one action of the statement hold for writers, and a job that looks at what is there. */
enum status ddl_verify_action(struct change *c, const void *stmt, struct err *err) MRD_CHECKED;
void ddl_register_verify(const struct ddl_env *env);
/* ddl_index_method.c: 0A000 for an access method that is missing, or cannot do what is asked. */
enum status ddl_check_index_method(const struct create_index_stmt *s, struct err *err) MRD_CHECKED;
/* Checks the types of the parts, and sets their classes if the index is inverted. */
enum status ddl_choose_classes(const struct change *c, const struct create_index_stmt *s,
                               const struct table *t, struct index *io,
                               struct err *err) MRD_CHECKED;
/* ddl_domain_casts.c */
/* Returns whether a job, which has no session, can bind the expressions of the table's indexes. */
bool ddl_binds_in_job(const struct change *c, const struct catalog *catalog, const struct table *t,
                      struct err *why);
/* ddl_index.c: CREATE INDEX and ALTER TABLE ADD UNIQUE. */
/* 54000 if the table can have no other index. */
enum status ddl_check_room(const struct table *t, struct err *err) MRD_CHECKED;
/* A constraint, by ALTER TABLE, cannot be dropped as an index. */
enum index_role { INDEX_PLAIN, INDEX_UNIQUE, INDEX_PRIMARY, INDEX_EXCLUSION };
enum status ddl_create_index(const struct ddl_env *env, const struct create_index_stmt *s,
                             enum index_role role, tstamp *out_ts, struct err *err) MRD_CHECKED;

/* A job's expressions stop at the slice's deadline, so that other jobs and CANCEL JOB get their
 * turn. Turns that error into ST_RETRY. */
enum status ddl_retry_if_interrupted(enum status st, struct err *err) MRD_CHECKED;

/* ddl_long_keys.c: would a committed row have too long a key in this plain index? Reads a snapshot
 * of its own, without locks and without the transaction's writes. */
enum status ddl_has_long_keys(struct change *c, const struct table *t, const struct index *ix,
                              bool *out, struct err *err) MRD_CHECKED;
/* Fails with 54000 if a row has too long a key in this plain index. Locks the rows in c->txn, so
 * none is written before the commit makes all writers maintain the index. */
enum status ddl_exclude_long_keys(struct change *c, const struct table *t, const struct index *ix,
                                  struct err *err) MRD_CHECKED;

/* ddl_type_gates.c: 0A000 if the object has a type that the cluster version does not allow. */
enum status ddl_require_types(const struct change *c, const struct object *o,
                              struct err *err) MRD_CHECKED;

#endif
