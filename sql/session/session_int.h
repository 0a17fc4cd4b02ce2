/*
 * session_int.h - what the files of a session share.
 */
#ifndef MRD_SQL_SESSION_INT_H
#define MRD_SQL_SESSION_INT_H

#include "sql/catalog/change.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/sequence_blocks.h"
#include "sql/catalog/sequence_own.h"
#include "sql/ddl/ddl.h"
#include "sql/ddl/ddl_pending.h"
#include "sql/exec/exec_buffer.h"
#include "sql/exec/exec_foreign.h"
#include "sql/exec/exec_moved.h"
#include "sql/exec/exec_trigger.h"
#include "sql/parse/parse.h"
#include "sql/services/activity/activity.h"
#include "sql/services/locks/conflict_throttle.h"
#include "sql/services/quota/quotas.h"
#include "sql/services/stats/stats_cache.h"
#include "sql/session/batch.h"
#include "sql/session/catch_up.h"
#include "sql/session/overlap.h"
#include "sql/session/plan_choice.h"
#include "sql/session/routines.h"
#include "sql/session/session.h"
#include "sql/session/session_quota.h"
#include "sql/session/session_role.h"
#include "sql/session/session_state.h"
#include "sql/session/session_stats.h"
#include "sql/session/used_tables.h"
#include "sql/settings/settings.h"
#include "sql/types/text_rules.h"

enum {
    AUTOCOMMIT_TRIES = 50,
    /* What a named statement or portal counts for its struct and its partly used arena pages. */
    SESSION_OBJECT_BYTES = 8 * 1024,
    SESSION_RECENT_STATEMENTS = 64,
    LEASE_TRIES = 100,        /* of a lease of the schema that holds for a moment */
    RESULT_COLUMNS_MAX = 1664 /* as in PostgreSQL; a row description counts in 16 bits */
};

/* Without a registry they are NULL. */
struct replication_metrics {
    struct metric *slots, *lost, *lag, *senders, *bytes;
};

struct sql_database {
    struct sql_database_options opts;
    const struct session_hooks *hooks;
    struct catalog_cache *cache;
    struct sequence_blocks *sequences;
    struct advisory *advisory;
    struct stats_cache *stats;
    struct activities *activities;
    struct statement_stats *statement_stats;
    struct usage *usage;
    struct quotas *quotas;
    struct objectives *objectives;
    struct conflict_throttle *throttle;
    struct cpu_load *cpu_load;
    struct watch_hub *watches;
    struct dump_protection *dumps;
    struct cluster_restore *restore; /* owned; NULL in a server without backups */
    bool fence_pending;              /* atomic; see struct cluster_restore_options */
    struct ddl_env job_env;          /* of jobs, which belong to no session */
    struct metric *statements, *errors, *retries, *plans;
    struct replication_metrics replication;
    struct hist *latency;        /* of statements; NULL without metrics */
    struct slow_rows *slow_rows; /* expired rows that take long to delete; owned */
    bool lacks_audit_role;       /* it has been logged; any thread, by __atomic */
};

/* The parameters of the running statement, for AS OF and for the query in EXPLAIN or CREATE TABLE AS. */
struct given_params {
    enum sql_type *types, *declared;
    const struct datum *values;
    size_t n;
    const struct bind_variables *variables; /* as in struct prepared */
};

/* A statement with its plan, which is made anew when its catalog or settings have changed. */
struct prepared {
    struct prepared *next;
    const char *name, *text; /* in ast_mem */
    const char *written;     /* its PREPARE, in ast_mem; NULL: Parse made it */
    int64_t made_us;
    uint64_t made; /* its number in the session */
    int refs;      /* the session's list, and portals */
    struct arena ast_mem;
    const struct stmt *stmt; /* NULL: empty */
    enum sql_type *declared; /* as resolved, but with the domains that the client gave; or NULL */
    enum sql_type *types;    /* as resolved */
    size_t n_params;
    /* Resolves the variables of a function while one of its statements is planned; else NULL. */
    const struct bind_variables *variables;
    uint64_t text_shape;             /* see shape_of(); 0 until it is needed */
    bool pins_literals;              /* its later plans read literals as the first one did */
    bool needs_no_rights;            /* it is planned only for the columns of its result */
    struct literal_pin *literal_pin; /* owned; NULL while it has no such literal */

    struct arena plan_mem;
    bool planned;
    bool is_unportable;      /* see sql/bind/portable.h */
    uint8_t guards;          /* under which it was bound */
    struct catalog *catalog; /* a reference */
    uint64_t settings_version, stats_version;
    struct uses uses;       /* what the plan rests on */
    tstamp rights_from;     /* of the catalog that said what its role may do */
    tstamp dropped_since;   /* who.dropped.since, when it was planned */
    int64_t cache_lease_ns; /* for which a client cache may keep its result; 0: it may not */
    const char *audited;    /* what the log shall say when it runs; or NULL */
    struct bound bound;
    struct statement_plan plan;
    struct plan_tables tables;
    struct plan_choice choice;
    bool wants_hints;            /* see session_route.h */
    struct route_key *route_key; /* owned; NULL if it gets none */
    int64_t planning_ns;         /* spent when it was prepared, and not counted yet */
    const struct datum *values;  /* of the parameters, while it is planned for them; or NULL */
    struct past_query *past;     /* owned: the source of an INSERT that reads AS OF; or NULL */
    const struct bind_targets *inserted_into; /* while such a source is being planned; or NULL */
    struct column_desc *cols;
    size_t n_cols;
    size_t n_hidden;            /* columns behind those, which nobody is shown */
    enum sql_type *shown_types; /* of the columns that the client was told of; NULL: not told */
    size_t n_shown;
};

struct portal {
    struct portal *next;
    char *name;
    struct prepared *prepared; /* a reference */
    struct arena mem;
    struct datum *params;
    uint64_t made;   /* its number in the session; 0: it stays when transactions end */
    struct run *run; /* suspended: more rows may come */
    uint64_t view;   /* own writes that a query sees: those of before Bind; 0 all */
    tstamp snapshot; /* READ COMMITTED: of when it was run first; 0: it was not */
    bool ended;      /* its transaction is over: there is no such portal */
    bool done;       /* no rows are left */
    bool failed;     /* it cannot go on, even if its block can */
    bool active;     /* it is producing a row, so the functions that it calls must not use it */
    bool pinned;     /* a FOR loop reads it, and closes it */
    bool batches;    /* that loop reads rows ahead */
    bool begun;      /* its run, whose rows come bit by bit; or all of them wait here */

    /* Rows, counted from 1. */
    uint64_t at;     /* the one at hand; 0: before the first, n_read + 1: behind the last */
    uint64_t n_read; /* have come from the run */
    uint64_t n_lost; /* of these so many, the first ones, are not kept */
    bool keeps;      /* those that come stay in `rows` */
    struct row_buffer rows;
    struct arena rows_mem, read_mem; /* of these, and of the one that was last read from disk */
    size_t row_width;
    size_t suspended_bytes;   /* what it holds outside arenas' counts; part of session.in_portals */
    const struct datum *hand; /* the row at hand, where it is not kept */
    size_t n_moved;           /* moved_rows.n, when its view was opened */
    char tag[64];

    const char *declared; /* text of its DECLARE; NULL: Bind made it */
    int64_t made_us;
    bool scroll, binary;
    bool hold; /* WITH HOLD: at COMMIT its rows are read, and `made` is 0 from then on */
};

struct savepoint {
    char *name;
    uint64_t n_made_portals; /* those made later end with it */
    size_t settings;         /* settings_mark() */
    struct deferred_mark checks;
    struct trigger_mark triggers;
    size_t n_moved; /* moved_rows.n */
    struct used_mark used;
    size_t n_notifies;   /* session_mark_actions() */
    bool no_writes;      /* as the session's */
    bool changed_schema; /* the block had, when it was set */
    tstamp catalog_from; /* of the session's catalog then */
    bool first;          /* nothing of the transaction comes before it */
};

struct session {
    struct given_params given;
    struct sql_database *db;
    uint32_t database;                         /* id, and name */
    char *database_name;                       /* that the client has connected to */
    char database_today[CATALOG_NAME_MAX + 1]; /* differs after a rename */
    bool awaits_database;  /* atomic: it ends when a database gets the name of its user */
    bool database_missing; /* the client named another one, and has not been warned yet */
    char *user;
    char *client, *server; /* addresses */
    struct activity *activity;
    struct settings *settings;
    struct run_pool pool;
    struct spill_space spill;
    struct rng *rng;
    bool cancel; /* any thread sets it, by __atomic */
    bool left;   /* likewise, and for good, before cancel */

    enum session_state state;
    struct batch batch;
    uint64_t n_made; /* statements prepared so far */
    uint64_t
        again_from; /* the batch that failed can run again without those made since this one; 0: it cannot */
    int tries;       /* it has run so many times, */
    tstamp age;      /* and keeps the age of its first attempt; 0 none */
    struct txn *txn; /* of the block, or of the statement that runs */
    enum txn_mode mode;
    enum isolation isolation; /* that txn was asked for, or what comes next; UNSET: the default */
    bool aged;                /* txn runs again what has failed: it keeps an age */
    unsigned n_running;       /* statements that have been authorized and have not ended */
    bool touched;             /* a statement has run in the block */
    struct used *used;        /* by the statements of txn */
    size_t n_used, cap_used;
    struct uses uses;   /* the rows of the catalog that txn rests on */
    struct uses called; /* called_routines.h */
    struct watch watch; /* of all its catalogs */
    bool uncovered;     /* the plan that was asked for last rests on rows that `lease` lacks */
    /* The owner of its database must not be able to break it, by a default, by using up memory or by a short history. */
    bool is_operators_dump;
    bool is_gathering;   /* the query that runs is that of CREATE TABLE AS or REFRESH */
    tstamp protected_ts; /* of such a dump; otherwise 0 */
    bool serves_client;  /* session_resume() has been called */
    bool no_writes;      /* what is open, or comes next, was declared READ ONLY late */
    bool never_writes;   /* the open transaction was READ ONLY from its start, and stays so */
    bool named;          /* the client knows the id of txn, and may ask how it ended */
    int64_t txn_number;  /* txid_current(); 0: nobody has asked */
    struct savepoint *savepoints; /* of the block; number i of txn is [i - 1] */
    size_t n_savepoints, cap_savepoints;
    struct deferred_checks deferred; /* of txn */
    struct moved_rows moved;         /* likewise */
    struct catalog *catalog;         /* of txn; a reference */
    struct catalog
        *committed; /* the one that others have, while txn changes the schema; else NULL */
    struct replaced {
        struct catalog *catalog;
        bool has_run; /* a statement, under it */
    } * replaced;     /* what txn had before: deferred checks and cursors still use them */
    tstamp run_from;  /* of the catalog of the last statement that ran */
    size_t n_replaced;
    tstamp n_own_catalogs; /* that it has read from its transactions so far */
    struct txn_schema_lease lease;
    enum cluster_mode_kind cluster_mode; /* of the last current catalog that it has taken */
    struct catalog *
        snapped; /* REPEATABLE READ: that of its snapshot, if there is a newer one; a reference, or NULL */
    struct catch_up catch_up;
    const struct table *expiring; /* the version that row expiry wrote its statements for */
    uint64_t write_mark;          /* txn_write_mark() before the client's statement */
    bool replans;                 /* the attempt has ended only because its plan was outdated */
    bool unsnapped;               /* the statement at hand uses what is not the same there */
    tstamp as_of;                 /* 0: none */
    int64_t txn_mono_ns;
    bool has_early_time;      /* env.txn_us was set before the transaction that it is meant for */
    bool clock_read;          /* env.clock_read, since the last ReadyForQuery */
    int64_t deadline_mono_ns; /* of the statement that runs; 0 none */
    uint64_t row_seq;
    const struct charset *result_charset; /* client_encoding, or the ENCODING of a COPY TO */
    struct err encoding_error;            /* see session_row_is_encodable() */
    struct func_env env;
    struct session_sequences *sequences;
    struct own_sequences own_sequences;
    struct pending_builds pending_builds; /* of txn */
    struct session_locks *locks;
    struct loaded_tables *loaded; /* owned; or NULL */

    /* Temporary objects and their rows; NULL: there never was one. */
    struct txn_local *local;
    enum text_rules temp_rules;      /* under which the rows in `local` are stored */
    struct temp_fields *temp_fields; /* made with the first `local` */
    uint32_t next_temp_id;
    bool temp_changed;       /* since the catalog that holds outside transactions was made */
    bool shared_change;      /* the open transaction has changed the schema of the cluster */
    bool has_altered;        /* it has run a schema change, with or without an effect */
    struct buf redo_changes; /* its statements, while redo_changes.h can repeat them */
    struct on_commit_table {
        uint32_t id;
        bool drop; /* else its rows are deleted */
    } * on_commit;
    size_t n_on_commit;
    struct func_catalog facts;

    struct session_roles who;
    struct sql_login stale_login; /* valid while .stale is set: see login_confirm() */

    bool has_committed_part; /* see session_has_committed_part() */
    bool last; /* nothing but Sync follows in this call: its commit may be left to itself */
    struct left_commit left_commit;
    struct overlap *overlap; /* owned; NULL until commits first overlap */
    tstamp last_commit;
    tstamp last_age;
    struct wants wants;     /* of txn, and of those before it while there is contention */
    int contended;          /* so many transactions more begin with what the last ones wanted */
    bool gave_way;          /* the last attempt has, and the next one has not read yet */
    uint64_t first_shape;   /* of the first statement of the last block, or repetition */
    unsigned n_repetitions; /* in a row, that one included */
    tstamp failed_age;      /* of the last transaction, if it ended with 40001; 0: it did not */
    int64_t failed_mono_ns;
    struct throttle_turn turn; /* of txn, or of the last one */
    struct session_state_report state_report;
    struct prepared *statements;
    /* By the hash of their names: drivers keep hundreds, and every message names one. */
    struct prepared *recent_statements[SESSION_RECENT_STATEMENTS];
    size_t n_sql_prepared; /* those of them that PREPARE made */
    size_t kept; /* bytes of their trees and plans together: not more than one statement may use */
    const char *text;       /* what session_run runs; borrowed for that call */
    struct prepared simple; /* the statement of session_run() at hand */
    struct arena text_mem;  /* its text's trees */
    struct portal *portals;
    uint64_t n_made_portals;
    size_t in_portals; /* bytes of their rows together: not more than one statement may use */
    struct portal *running;
    struct row_feed *feed;         /* of the COPY FROM that runs; NULL */
    const struct sql_sink *sink;   /* of the call that runs, for notices */
    struct session_cache *cache;   /* owned; NULL unless it belongs to a client cache */
    struct session_route *route;   /* owned; NULL until a statement wants routing hints */
    struct delegation *delegation; /* owned; NULL until the first batch that may be delegated */
    struct session_routines routines;
    struct audit_session *audit; /* owned; NULL without an audit stream */
    struct session_stats stats;
    struct tenancy tenancy;
    bool replication;        /* session_options.replication */
    struct held_slot *slots; /* the replication slots that it has locked; owned */
    struct outbox *(*open_outbox)(void *outbox_arg); /* as in session_options */
    void *outbox_arg;
    struct subscriber *subscriber;   /* owned; NULL until the first WATCH or LISTEN */
    struct notify_actions *notifies; /* owned; NULL unless the transaction has such actions */
};

/* Where the rows of a statement go. */
struct row_out {
    bool (*row)(void *arg, const struct datum *values, size_t n); /* false: stop */
    void *arg;
};

/* What env knows of types is the catalog's. Takes the reference; that to the one before is the caller's again. */
void session_use_catalog(struct session *s, struct catalog *c);

/* login.c: the catalog as it is, or, if no leader says that, as the node knew it last. */
enum status login_take_catalog(struct sql_database *db, const struct txn_patience *how,
                               struct catalog **out, struct err *err) MRD_CHECKED;
/* Checks a login that was decided on a stale catalog against the current one. 28000 if the role's
 * password or its permission to log in has changed. */
enum status login_confirm(struct session *s, const struct stmt *stmt, struct err *err) MRD_CHECKED;

/* What the session's database has of it takes the catalog's place. */
static inline void session_see_database(struct session *s, struct catalog **io)
{
    struct catalog *all = *io;

    *io = catalog_watched(catalog_of_database(all, s->database), &s->watch);
    catalog_unref(all);
}

/* session_role.c */
/* Whose rights the session uses, after a setting or the catalog has changed. */
void session_know_roles(struct session *s);
static inline void session_follow_roles(struct session *s)
{
    if (s->who.version != settings_role_version(s->settings))
        session_know_roles(s);
}
void session_forget_roles(struct session *s); /* as it closes */
/* Loads the current roles and privileges, for statements that run without the current catalog. */
enum status session_refresh_roles(struct session *s, struct err *err) MRD_CHECKED;
/* session_set() for a value that the catalog has kept: whoever put it there was asked for the right. */
enum status session_start_value(struct session *s, const char *name, const char *value,
                                struct err *err) MRD_CHECKED;
/* settings_set(), for who may; and what the two settings ask and do that name roles: 22023, 42501. */
enum status session_set_value(struct session *s, const char *name, const char *value, bool local,
                              struct err *err) MRD_CHECKED;
/* set_config(): like session_set_value(), but the calling statement is always a transaction. */
enum status session_set_config(struct session *s, const char *name, const char *value, bool local,
                               struct err *err) MRD_CHECKED;
void session_warn_unheeded(struct session *s, const char *name, const char *value);

/* session_isolation.c */
enum isolation session_isolation(const struct session *s); /* never UNSET */
/* At which a transaction that begins now is run: with the guarantees asked for, or more. age: as in txn_options. */
enum txn_isolation session_txn_isolation(const struct session *s, tstamp age);
/* Before the first query of the open transaction, which keeps the id that its client may know. */
void session_change_isolation(struct session *s, enum isolation level);
/* Does the open transaction stay with the catalog of its snapshot, whatever changes later? */
bool session_keeps_catalog(const struct session *s);
/* A statement begins in the open transaction: what its plain reads see. writes: it writes, or locks rows. */
enum status session_take_snapshot(struct session *s, const struct prepared *p, bool writes,
                                  struct err *err) MRD_CHECKED;
/* The transaction has failed with st: whoever runs it again is as old. */
void session_keep_age(struct session *s, enum status st);
/* Lets the next throttled transaction start: this one is committing, or over. */
void session_end_turn(struct session *s);
void session_forget_contention(struct session *s); /* the next transaction repeats none */
tstamp session_kept_age(const struct session *s);  /* 0: none */

/* session_set.c */
/* What ALTER ROLE and ALTER DATABASE ... SET say of a new session. The client's own name (or NULL) stays. */
void session_begin_settings(struct session *s, const char *application_name);
/* 42704, 22023: would a session be told so at its begin? */
enum status session_check_setting(struct session *s, const struct set_stmt *t,
                                  struct err *err) MRD_CHECKED;

/* session_txn.c */
/* The catalog of the lease, with the session's temporary objects. */
enum status session_read_catalog(struct session *s, struct txn_schema_lease *out_lease,
                                 struct catalog **out, struct err *err) MRD_CHECKED;
/* For txn_schema_lease(). Own changes need all of it: temporary objects may refer to new ones. */
static inline const struct schema_scope *session_uses(const struct session *s)
{
    return s->committed != NULL || (s->temp_changed && s->local) ? NULL : uses_scope(&s->uses);
}
/* Is the session's lease good for these rows, too? */
static inline bool session_covers(const struct session *s, const struct uses *u)
{
    return s->lease.rest == 0 ||
           (!u->all && txn_schema_covers(s->db->opts.space, &s->lease, &u->scope));
}
/* Makes the catalog of a past timestamp the session's. */
enum status session_take_catalog_as_of(struct session *s, tstamp t, struct err *err) MRD_CHECKED;
/* Makes the current one the session's. */
enum status session_take_catalog(struct session *s, struct err *err) MRD_CHECKED;
enum status session_begin(struct session *s, enum txn_mode mode, tstamp read_ts, tstamp age,
                          struct err *err) MRD_CHECKED;
enum status session_commit(struct session *s, struct err *err) MRD_CHECKED;
void session_rollback(struct session *s);
/* The transaction of one statement, which may be one of several: what they SET stays open. */
enum status session_commit_own(struct session *s, struct err *err) MRD_CHECKED;
void session_rollback_own(struct session *s);
/* The text is through, or Sync has come: commits unless a block is open. Portals go with the transaction. */
enum status session_end_batch(struct session *s, struct err *err) MRD_CHECKED;
/* Likewise, after an error: whatever was open has been rolled back. */
void session_drop_batch(struct session *s);
/* Constraint checks that wait for the end of the transaction: all, or those that must not any more. */
enum status session_settle_deferred(struct session *s, bool all, struct err *err) MRD_CHECKED;
/* 25001 in a block, and for one statement of several. */
enum status session_check_alone(const struct session *s, const char *what,
                                struct err *err) MRD_CHECKED;
/* A fresh plan rests on the tables that foreign keys may lead it to as well. */
void prepared_note_reach(struct prepared *p);
/* The schema has changed: the block goes on under *io, the lease that holds now. 40001 if it has used what was changed. */
enum status session_follow(struct session *s, struct txn_schema_lease *io,
                           struct err *err) MRD_CHECKED;
/* Before a statement in a block: the schema lease is carried on. 40001 as session_follow() says. */
enum status session_renew(struct session *s, struct err *err) MRD_CHECKED;
/* A block that has done nothing yet: nobody has seen which transaction it is. */
bool session_may_begin_again(const struct session *s);
/* The block goes on in a new transaction, as old as the one that it gives up. */
enum status session_begin_again(struct session *s, struct err *err) MRD_CHECKED;
enum status session_txn_stmt(struct session *s, const struct txn_stmt *t, const char **out_tag,
                             struct err *err) MRD_CHECKED;
/* AS OF SYSTEM TIME's value as a timestamp. What can be read without a journey depends on what the query reads; NULL: not known yet. */
enum status session_as_of(struct session *s, const struct expr *e, const struct select_stmt *q,
                          tstamp *out, struct err *err) MRD_CHECKED;
enum status session_as_of_value(struct session *s, const struct datum *v, tstamp *out,
                                struct err *err) MRD_CHECKED;
/* To the client, if it wants to hear of it. The session is a void * as ddl_env.notice has it. */
void session_pass_notice(void *session, const struct err *note, const char *severity);
void session_notice(struct session *s, const char *sqlstate, const char *severity, const char *fmt,
                    ...) MRD_PRINTF(4, 5);
bool session_in_block(const struct session *s);
/* A statement begins: statement_timeout counts from here. */
void session_start_clock(struct session *s);
/* A guest's transaction and statement began when its host's did. Its clock_timestamp() runs on. */
void session_adopt_times(struct session *s, const struct func_env *host);
/* Outside a transaction, sets the time that a value such as 'now' is read with. Once one has been
 * read, that time stays, and becomes now() of the next transaction. */
void session_set_early_time(struct session *s);
/* 57P03 if such a value was read while the node did not know the time. */
enum status session_check_early_time(const struct session *s, struct err *err) MRD_CHECKED;
int64_t session_deadline(const struct session *s);     /* of the statement; 0 none */
int64_t session_lock_timeout(const struct session *s); /* 0 none */
/* The same for waits outside it. */
struct txn_patience session_patience(const struct session *s);
/* The open transaction waits no longer than the statement and lock_timeout allow. */
void session_limit_waits(struct session *s);
/* A wait that the statement's deadline ended, for a lock say, was ended by its timeout: 57014. Any other st comes back. */
enum status session_check_timeout(const struct session *s, enum status st,
                                  struct err *err) MRD_CHECKED;

/* session_rights.c */
/* func_catalog.may */
enum status session_may(void *session, const struct func_claim *q, bool *out,
                        struct err *err) MRD_CHECKED;
/* search_path.usable: has the current role USAGE on it, by the rights of today? */
bool session_may_use_schema(void *session, uint32_t id);
/* names_split(); 42501 if the text names a schema on which it has not. */
enum status session_split_name(const struct session *s, struct bytes text, struct arena *mem,
                               struct qual_name *out, struct err *err) MRD_CHECKED;
/* 42501; for what has no plan. */
enum status session_check_right(const struct session *s, const struct object *o, unsigned rights,
                                struct err *err) MRD_CHECKED;
/* 42501 if policies apply to the session on this table, which `reader` would ignore. */
enum status session_refuse_policies(const struct session *s, const struct object *table,
                                    const char *reader, struct err *err) MRD_CHECKED;
enum status session_check_owner(const struct session *s, const struct object *o,
                                struct err *err) MRD_CHECKED;
enum status session_check_superuser(struct session *s, const char *what,
                                    struct err *err) MRD_CHECKED;

/* session_activity.c: 42501 unless the role may cancel the other session, or terminate it. */
enum status session_check_signal(const struct session *s, const struct activity_session *other,
                                 bool terminate, struct err *err) MRD_CHECKED;

/* session_authorize.c: 42501 unless the role may run this kind of statement without a plan. */
enum status session_authorize(struct session *s, const struct stmt *stmt,
                              struct err *err) MRD_CHECKED;

/* session_outcome.c: the commit timestamp, or 0: it is not committed and never will be. */
enum status session_transaction_outcome(struct session *s, const char *id_text, tstamp *out_ts,
                                        struct err *err) MRD_CHECKED;

/* session_audit.c */
void session_note_audit(const struct session *s, struct prepared *p); /* a new plan */
void session_audit(const struct session *s, const char *what);
void session_audit_statistics(void *session, uint32_t table, uint32_t column);
void session_audit_change(const struct session *s, const struct stmt *stmt);
void session_log_denied(const struct session *s, const struct err *err); /* if it says 42501 */

/* session_facts.c: pg_get_indexdef and its like */
void session_open_facts(struct session *s);
/* session_signature.c: what regtype reads; and regprocedure, regoper and regoperator, which also show it so. 22P02, 42704, 42883, 42725 */
enum status session_type_named(const struct session *s, struct bytes text, struct arena *mem,
                               int64_t *out, struct err *err) MRD_CHECKED;
enum status session_signature(const struct session *s, enum sql_type reg, struct bytes text,
                              struct arena *mem, int64_t *out, struct err *err) MRD_CHECKED;
/* An error leaves: users' types get their names. */
void session_name_types(struct session *s, struct err *err);

/* session_activity.c: what others see of the session, and what it may do to them */
void session_open_activity(struct session *s, const struct session_options *opts);
void session_rests(struct session *s); /* it is the client's turn, or soon will be */
/* pg_cancel_backend() and its like: func_catalog.stop */
enum status session_stop_other(void *session, const struct func_stop *what, bool *out,
                               struct err *err) MRD_CHECKED;
/* CANCEL SESSION, CANCEL QUERY. 42704: there is no such session */
enum status session_cancel_stmt(struct session *s, const struct job_stmt *t,
                                struct err *err) MRD_CHECKED;
/* An error that tells of a lock names its table, its key, and the session that had it. */
void session_name_conflict(struct session *s, struct err *err);
/* 72000: from when on the table can be read that has the key. */
void session_name_horizon(struct session *s, struct bytes key, tstamp horizon, struct err *err);
/* The same for a query AS OF a time of which not even the catalog is known. */
void session_name_past(struct session *s, const struct select_stmt *q, struct err *err);

/* session_ddl.c */
enum status session_ddl(struct session *s, const struct stmt *stmt, char *tag, size_t size,
                        struct err *err) MRD_CHECKED;
/* Opens the read-write transaction that the statements of a text or batch share, if necessary. */
enum status session_join_batch(struct session *s, struct err *err) MRD_CHECKED;
/* The block has gone back to a savepoint; changed: it had changed the schema before that. */
enum status session_own_catalog(struct session *s, struct err *err) MRD_CHECKED;
enum status session_schema_back(struct session *s, bool changed, struct err *err) MRD_CHECKED;
void session_forget_own_catalog(struct session *s); /* with its transaction */

/* What the transaction has had until now: deferred checks use it until it ends. */
void session_keep_catalog(struct session *s, struct catalog *take);
/* Between statements: those that were kept go, but for those into which checks that wait, or a cursor, may still point. */
void session_thin_catalogs(struct session *s);
/* The transaction shows another catalog from now on. Takes the reference. */
void session_replace_catalog(struct session *s, struct catalog *own);

/* session_temp.c: temporary tables, views and sequences */
/* Is the statement about such objects alone? 0A000 if it is about others as well; 42P16 ON COMMIT for others. */
enum status session_is_temp(struct session *s, const struct stmt *stmt, bool *out,
                            struct err *err) MRD_CHECKED;
/* May the session's temporary objects depend on what the statement takes away from others, or their rows break what it adds? */
bool session_asks_temp(const struct session *s, const struct stmt *stmt);
/* DROP ... IF EXISTS of relations none of which is there. */
enum status session_drops_nothing(struct session *s, const struct stmt *stmt, bool *out,
                                  struct err *err) MRD_CHECKED;
/* Carries it out, in the open transaction or in one of its own. */
enum status session_change_temp(struct session *s, struct ddl_env *env, const struct stmt *stmt,
                                struct err *err) MRD_CHECKED;
/* What ON COMMIT says. */
enum status session_end_temp(struct session *s, struct err *err) MRD_CHECKED;
enum status session_discard_temp(struct session *s, struct err *err) MRD_CHECKED;

/* session_savepoint.c: SAVEPOINT, RELEASE, ROLLBACK TO */
enum status session_savepoint_stmt(struct session *s, const struct txn_stmt *t,
                                   const char **out_tag, struct err *err) MRD_CHECKED;
/* A savepoint without a name, for a PL/pgSQL block with exception handlers. The other two calls
 * end the newest one. */
enum status session_begin_subtxn(struct session *s, struct err *err) MRD_CHECKED;
void session_release_subtxn(struct session *s);
enum status session_rollback_subtxn(struct session *s, struct err *err) MRD_CHECKED;
/* The block has failed. True if it may go on from a savepoint: its transaction is kept, unless it is lost. */
bool session_keep_savepoints(struct session *s, enum status st);
void session_forget_savepoints(struct session *s);

/* session_sequence.c */
/* func_catalog.txn_number */
enum status session_txn_number(void *session, bool assign, int64_t *out,
                               struct err *err) MRD_CHECKED;
void session_open_sequences(struct session *s);
void session_reset_sequence_demand(struct session *s); /* when a statement begins */
void session_close_sequences(struct session *s);

/* session.c */
void session_start_call(struct session *s, const struct sql_sink *sink);

/* session_cursor.c: portals that are read bit by bit; DECLARE, FETCH, MOVE, CLOSE */
/* It only reads: rows come as they are wanted, and the transaction stays open until Sync or the end of the block. */
bool portal_reads(const struct portal *p);
enum status portal_start(struct session *s, struct portal *p, struct err *err) MRD_CHECKED;
/* One more row, of n values, waits in the portal. */
enum status portal_keep_row(struct portal *p, const struct datum *values, size_t n,
                            struct err *err) MRD_CHECKED;
/* The row behind the one at hand, good until the next call. ST_NOTFOUND: that was the last one. */
enum status portal_next(struct session *s, struct portal *p, const struct datum **out,
                        struct err *err) MRD_CHECKED;
/* Around whatever reads or runs it: its view of the transaction, and the times of the statement at hand. */
void portal_enter(struct session *s, struct portal *p);
/* Copies the values of its parameters. 53200 if the session's portals hold too much with them. */
enum status portal_keep_params(struct portal *p, const struct datum *params, size_t n,
                               struct err *err) MRD_CHECKED;
/* Updates the portal's share of the budget after its run was suspended or closed. */
void portal_count_memory(struct session *s, struct portal *p);
void portal_leave(struct session *s, struct portal *p, enum status st);
enum status session_declare(struct session *s, const struct prepared *by,
                            const struct datum *params, struct err *err) MRD_CHECKED;
enum status session_fetch(struct session *s, const struct fetch_stmt *t, const struct row_out *out,
                          char *tag, size_t size, struct err *err) MRD_CHECKED;
enum status portal_missing(const char *name, struct err *err); /* 34000 */
/* A row that is not lost. It is valid until the next one is asked for. */
enum status portal_kept_row(struct portal *p, uint64_t number, const struct datum **out,
                            struct err *err) MRD_CHECKED;
/* Its caller will take so many rows, so its run may lock them together. */
void portal_expect_rows(struct portal *p, uint64_t rows);
/* Drops the kept rows, which must all have been taken, and reads up to so many more. */
enum status portal_read_ahead(struct session *s, struct portal *p, uint64_t rows,
                              struct err *err) MRD_CHECKED;
enum status session_close_cursor(struct session *s, const char *name, struct err *err) MRD_CHECKED;
/* Sets how a planned cursor may move. */
void portal_set_scroll(struct portal *p, enum cursor_scroll scroll);
/* Reads the remaining rows into the portal, so that it can outlive its transaction. */
enum status portal_hold(struct session *s, struct portal *p, struct err *err) MRD_CHECKED;
/* Before COMMIT: the rows of cursors WITH HOLD are read; and behind it. */
enum status session_hold_cursors(struct session *s, struct err *err) MRD_CHECKED;
void session_keep_cursors(struct session *s);
/* 55006 if the schema change has dropped, emptied or altered a table that an open portal reads. */
enum status session_check_unused(struct session *s, const struct stmt *by,
                                 struct err *err) MRD_CHECKED;
void session_each_cursor(void *session, void (*fn)(void *fn_arg, const struct func_cursor *c),
                         void *fn_arg);

/* session_extended.c */
/* NULL: there is none, or its transaction is over. */
struct portal *portal_find(struct session *s, const char *name);
/* A portal of this name, made or (the unnamed one) used again. 42P03 */
enum status portal_open(struct session *s, const char *name, struct portal **out,
                        struct err *err) MRD_CHECKED;
void portal_close(struct session *s, struct portal *p);
/* Of those that were made after so many, all but the one that runs. */
void session_end_portals(struct session *s, uint64_t after);
void session_free_portals(struct session *s);
void session_drop_made_since(struct session *s, uint64_t from); /* prepared statements */

/* session_encoding.c */
/* 22P05 if a value has a character that s->result_charset lacks. */
enum status session_check_encoding(struct session *s, const struct datum *values, size_t n,
                                   struct err *err) MRD_CHECKED;
/* The same for row callbacks, which cannot return an error. After false, the statement's status
 * must pass through session_encoding_outcome(), which replaces it with that error. */
bool session_row_is_encodable(struct session *s, const struct datum *values, size_t n);
enum status session_encoding_outcome(struct session *s, enum status st,
                                     struct err *err) MRD_CHECKED;

/* session_restore.c: as session_ddl(), for the statements in which a dump carries placement. */
bool session_is_restore_ddl(const struct stmt *stmt);
enum status session_restore_ddl(struct session *s, const struct stmt *stmt,
                                struct err *err) MRD_CHECKED;

/* session_schema.c: runs fn, whose schema changes form one transaction even outside a block. */
enum status session_atomic_ddl(struct session *s,
                               enum status (*fn)(struct session *s, const void *arg,
                                                 struct err *err),
                               const void *arg, struct err *err) MRD_CHECKED;
/* session_schema.c: as session_ddl(), and then what the statement puts into the schema. */
enum status session_create_schema(struct session *s, const struct stmt *stmt, char *tag,
                                  size_t size, struct err *err) MRD_CHECKED;

/* session_prepared.c */
void session_each_prepared(void *session, void (*fn)(void *fn_arg, const struct func_prepared *p),
                           void *fn_arg);
/* From text that holds one statement or none (42601 otherwise). */
enum status prepared_new(struct session *s, const char *name, const char *text,
                         const enum sql_type *types, size_t n_types, struct prepared **out,
                         struct err *err) MRD_CHECKED;
/* Likewise, without a name or a plan. */
enum status prepared_parse(struct session *s, const char *text, struct prepared **out,
                           struct err *err) MRD_CHECKED;
void prepared_unref(struct prepared *p);
/* `held` counts the memory of trees and plans: the statement's (pool.held), or that of all that are kept (kept). */
void prepared_init(struct session *s, struct prepared *p, const struct stmt *stmt, size_t *held);
/* For a query inside the running statement, whose parameters it shares. */
void prepared_init_inner(struct session *s, struct prepared *p, const struct stmt *stmt);
void prepared_fini(struct prepared *p);
/* Before *io is run. A run may plan it anew, which frees the plan that a suspended portal still
 * reads by: if there is such a portal, the caller's reference is exchanged for one to a copy. */
enum status prepared_unshare(struct session *s, struct prepared **io, struct err *err) MRD_CHECKED;
struct prepared *prepared_find(struct session *s, const char *name);
/* A plan for this catalog; nothing to do if the plan at hand fits. */
enum status prepared_plan(struct session *s, struct prepared *p, struct catalog *catalog,
                          struct err *err) MRD_CHECKED;
/* Returns whether the plan is valid for this catalog and the session's settings and role. */
bool prepared_is_current(const struct session *s, const struct prepared *p,
                         const struct catalog *catalog);
/* Like prepared_plan() for a current plan, which it never replaces. */
enum status prepared_reuse(struct session *s, struct prepared *p, struct err *err) MRD_CHECKED;
/* Maybe none, and maybe without columns. A planned statement must have its plan. */
bool prepared_returns_rows(const struct session *s, const struct prepared *p);
/* How errors name a planned statement that writes or locks rows; NULL if it does neither. */
const char *prepared_write_tag(const struct prepared *p);
enum status session_add_prepared(struct session *s, struct prepared *p,
                                 struct err *err) MRD_CHECKED;
/* ST_NOTFOUND if there is none. */
enum status session_drop_prepared(struct session *s, const char *name, struct err *err);

/* session_exec.c */
struct stats_room {
    struct node_stats *items;
    size_t cap;
};
/* Runs a planned statement to its end, in the open transaction or in one of its own (then retried after 40001,
 * and rows of a writing one leave only after the commit). `stats` may be NULL. */
enum status session_run_planned(struct session *s, struct prepared *p, const struct datum *params,
                                const struct row_out *out, const struct stats_room *stats,
                                uint64_t *out_count, struct err *err) MRD_CHECKED;
/* session_utility(), which also fails if `out` has refused a row: SHOW and EXPLAIN only stop. */
enum status session_run_utility(struct session *s, struct prepared *p, const struct datum *params,
                                const struct row_out *out, char *tag, size_t tag_size,
                                struct err *err) MRD_CHECKED;
/* After a conflict: waits longer each time. */
void session_back_off(struct session *s, int attempt);
void planned_tag(const struct stmt *stmt, uint64_t count, char *out, size_t size);
/* A transaction for the statement if none is open (*out_own), and a plan for its catalog. */
enum status session_enter(struct session *s, struct prepared *p, const struct datum *params,
                          tstamp age, bool *out_own, struct err *err) MRD_CHECKED;
enum status session_open_run(struct session *s, struct prepared *p, const struct datum *params,
                             const struct stats_room *stats, struct run **out,
                             struct err *err) MRD_CHECKED;
/* run_next() for a run of p. A row that it waited for may be newer than the privileges that were
 * checked, so it follows schema changes before it returns an error, and if `renews` in any case. */
enum status session_next_row(struct session *s, const struct prepared *p, struct run *run,
                             bool renews, const struct datum **out, struct err *err) MRD_CHECKED;
/* Checks that the session may run the planned statement now: 25006, storage quotas, restores. */
enum status session_check_plan(struct session *s, const struct prepared *p,
                               struct err *err) MRD_CHECKED;
/* Returns the number of rows that a finished run has changed, and counts them for statistics. */
uint64_t session_count_writes(struct session *s, const struct prepared *p, const struct run *run);
/* Returns whether the first statement of a block may be retried after it failed with ST_ABORT. */
bool session_block_may_retry(const struct session *s, const struct err *why);
/* An error tells what was read, as rows do: it leaves when they could. Returns st, or why it must not leave at all. */
enum status session_answer_error(struct session *s, enum status st, struct err *err) MRD_CHECKED;
/* The statement has failed: an open block is over but for its ROLLBACK. */
void session_statement_failed(struct session *s, enum status st);
/* Catalog for planning without a transaction: that of the block, or the present one. */
enum status session_catalog(struct session *s, struct err *err) MRD_CHECKED;
/* 25P02 unless the statement ends the block; the errors of login_confirm(). */
enum status session_check_state(struct session *s, const struct stmt *stmt,
                                struct err *err) MRD_CHECKED;

/* session_set.c */
enum status session_set_stmt(struct session *s, const struct set_stmt *t, char *tag, size_t size,
                             struct err *err) MRD_CHECKED;

/* session_utility.c: everything without a plan. Rows (SHOW, EXPLAIN, EXECUTE) go to out; tag is filled. */
/* session_copy.c: COPY */
enum status session_copy(struct session *s, const struct copy_stmt *t, char *tag, size_t tag_size,
                         struct err *err) MRD_CHECKED;
/* NULL: all that have a policy of their own */
enum status session_show_placement(struct session *s, const struct placed_name *of,
                                   const struct row_out *out, struct err *err) MRD_CHECKED;
enum status session_split(struct session *s, const struct split_stmt *t,
                          struct err *err) MRD_CHECKED;
/* The statement that EXECUTE names, with a reference for the caller, and the values of its parameters. */
enum status session_executed(struct session *s, const struct execute_stmt *t, struct arena *mem,
                             struct prepared **out, struct datum **out_params,
                             struct err *err) MRD_CHECKED;
enum status session_utility(struct session *s, struct prepared *p, const struct datum *params,
                            const struct row_out *out, char *tag, size_t tag_size,
                            struct err *err) MRD_CHECKED;
/* Result columns of a utility statement; false if it has none. Into mem. */
enum status utility_columns(struct session *s, const struct stmt *stmt, struct arena *mem,
                            struct column_desc **out, size_t *out_n, struct err *err) MRD_CHECKED;

/* session_isolation.c: run_pool.snapshot */
enum status session_snapshot_step(void *session, const struct run_options *step,
                                  struct err *err) MRD_CHECKED;
/* Follows schema changes in the middle of a statement, which may have waited for a lock. */
enum status session_renew_running(struct session *s, struct err *err) MRD_CHECKED;

#endif
