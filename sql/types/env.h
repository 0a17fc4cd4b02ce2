/*
 * env.h - what conversions and functions know of the statement that calls them: its settings, its
 * limits, and the callbacks through which they reach the session.
 *
 * Thread: that of the statement.
 */
#ifndef MRD_SQL_TYPES_ENV_H
#define MRD_SQL_TYPES_ENV_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/rng.h"
#include "base/status.h"
#include "sql/types/datum.h"

struct object; /* sql/catalog/catalog.h */
struct zone;
struct enum_defs;
struct search_path;     /* sql/catalog/names.h */
struct activities;      /* sql/services/activity/activity.h */
struct statement_stats; /* sql/services/activity/statement_stats.h */
struct objectives;      /* sql/services/objectives/objectives.h */
struct quotas;          /* sql/services/quota/quotas.h */
struct status_server;   /* sql/sysviews/status_tables.h */
struct topology_source; /* placement/core/topology.h */
struct run_pool;        /* sql/exec/exec.h */
struct rows_state;      /* sql/func/func_rows.h */
struct func_cache_call; /* func_cache.h */
struct func_stream;     /* func_stream.h */
struct executor;        /* sql/expr/routine_call.h */

struct func_replication; /* func_replication.h */
struct usage_recorder;   /* sql/services/activity/usage.h */
struct row_numbers;      /* func_ctid.h */

enum interval_style { INTERVAL_POSTGRES, INTERVAL_VERBOSE, INTERVAL_STANDARD, INTERVAL_ISO };

/* How values are written. Zeroed: as they are by default. */
struct text_style {
    bool bytea_escape; /* bytea_output */
    enum interval_style interval;
    enum date_form date_form;
    enum date_order date_order;
    /* 0: floats are exact; n: with n - 1 digits fewer than are sure (extra_float_digits) */
    int float_cut;
    const struct charset *charset; /* client_encoding (sql/types/charset.h); NULL: UTF-8 */
    bool no_array_nulls;           /* array_nulls is off */
    bool is_exact;                 /* see datum_output_exact() */
    /* These settings name a locale whose formats Meridian does not have. */
    bool foreign_lc_time, foreign_lc_numeric, foreign_lc_monetary;
};

/* The settings of searches in texts. */
struct search_settings {
    uint32_t config;   /* default_text_search_config */
    double similarity; /* pg_trgm.similarity_threshold */
};

/* Sequences by their oids. Each call is carried out at once, and for good. */
struct func_sequences {
    /* The one that goes with a column; ST_NOTFOUND without an error: there is none. */
    enum status (*of_column)(void *arg, struct bytes table, struct bytes column, struct arena *mem,
                             struct bytes *out_name, struct err *err);
    /* 42501 unless the current role may take values of it. `next` does not ask: an identity column
     * takes them for anybody. */
    enum status (*check_next)(void *arg, int64_t oid, struct err *err);
    enum status (*next)(void *next_arg, int64_t oid, int64_t *out, struct err *err);
    /* The same, with a value that follows all that any node has taken. */
    enum status (*next_uncached)(void *arg, int64_t oid, int64_t *out, struct err *err);
    /* What this session got last; oid 0: from any. 55000 */
    enum status (*current)(void *arg, int64_t oid, int64_t *out, struct err *err);
    enum status (*set)(void *arg, int64_t oid, int64_t value, bool called, struct err *err);
    enum status (*read)(void *arg, int64_t oid, int64_t *out_last, bool *out_called,
                        struct err *err);
    /* Number i of the schemas on search_path that exist, or NULL. */
    const char *(*schema)(void *arg, size_t i);
    void *arg;
    void *next_arg; /* a schema change gives values of sequences that nobody sees yet */
};

/* A lock whose meaning applications make up. */
struct func_lock {
    int64_t key;
    bool pair; /* of two integers: another lock than that of the one number */
    bool shared;
    bool of_slot; /* the lock of a replication slot, which applications cannot take */
};
struct func_locks {
    /* for_txn: until the transaction ends, else until it is released as often as taken. *out_got is
     * false only if `wait` is. */
    enum status (*take)(void *arg, const struct func_lock *lock, bool for_txn, bool wait,
                        bool *out_got, struct err *err);
    /* *out_held false: the session does not have it. */
    enum status (*release)(void *arg, const struct func_lock *lock, bool *out_held,
                           struct err *err);
    enum status (*release_all)(void *arg, struct err *err);
    void *arg;
};

/* About an object by its oid; `about` is what the last lines say, else empty. */
enum func_fact {
    FACT_INDEX,      /* definition; part: of that column alone */
    FACT_CONSTRAINT, /* definition */
    FACT_VIEW,       /* its query */
    FACT_TRIGGER,    /* definition */
    FACT_PARTITION_KEY,
    FACT_PARTITION_CONSTRAINT,
    FACT_ROW_SECURITY, /* do the table's policies apply to role `part` (0: the current one) */
    FACT_VISIBLE,      /* is the relation found without its schema: "t" or "f" */
    FACT_ARGUMENTS,    /* of a function */
    FACT_IDENTITY,     /* the same without their defaults */
    FACT_RESULT,
    FACT_FUNCTION, /* its definition */
    FACT_BODY,     /* RETURN ..., or BEGIN ATOMIC ... END */
    FACT_FUNCTION_VISIBLE,
    FACT_TYPE_VISIBLE,
    FACT_COLLATION_VISIBLE,
    FACT_COLLATION_VERSION, /* that this node has */
    FACT_INDEX_HAS, /* about: a property of the index, or of its column `part`: "t" or "f" */
    FACT_QUERY,     /* the text that the session runs; of no object */
    FACT_DATABASES, /* in a tablespace: their oids, as the text of an array */
    FACT_RESET,     /* about: a setting; does RESET ALL reset it: "t" or "f" */
    FACT_UPDATABLE, /* is the relation automatically updatable, or its column `part` */
    FACT_INSTEAD,   /* has the view INSTEAD OF triggers for the event `part`: "t" or "f" */
    /* part: number of a column; about: "pg_class" or another table that has the object */
    FACT_COMMENT,
    FACT_EXPR /* about: an expression over a row of the relation, wanted in the other form */
};
struct func_question {
    enum func_fact fact;
    int64_t oid, part;
    struct bytes about;
    bool pretty; /* with no more parentheses and schemas than are needed */
};

struct func_partition {
    uint32_t oid, parent;
    bool is_leaf;
    int level;
};
struct func_partitions {
    const struct func_partition *items;
    size_t n;
};

/* May a role do one of these things with an object? */
enum func_claim_on {
    CLAIM_TABLE,
    CLAIM_COLUMN,     /* of a table: by a right on either */
    CLAIM_ANY_COLUMN, /* likewise */
    CLAIM_SEQUENCE,
    CLAIM_SCHEMA,
    CLAIM_DATABASE,
    CLAIM_FUNCTION,
    CLAIM_TYPE,
    CLAIM_LANGUAGE,
    CLAIM_TABLESPACE,
    CLAIM_SERVER,
    CLAIM_WRAPPER,   /* of foreign data */
    CLAIM_PARAMETER, /* the rights are SET and ALTER SYSTEM */
    CLAIM_ROLE       /* the rights are MEMBER and USAGE */
};
struct func_named {
    struct bytes name; /* ptr NULL: it has this number */
    int64_t oid;
};
struct func_claim {
    enum func_claim_on on;
    struct func_named object, column;
    bool other; /* than the current role: */
    struct func_named role;
    struct bytes rights; /* "SELECT, INSERT" */
};

/* An object as pg_depend names it: the table of pg_catalog that has it, its oid there, and the
 * number of a column or 0. */
struct func_address {
    int64_t class, oid, part;
};
struct func_names {
    const char **items;
    size_t n;
};
/* The same in words. Of an object that is not there only `type` is known. */
struct func_identity {
    const char *type;              /* "table column" */
    const char *description;       /* "column a of table t" */
    const char *schema, *name;     /* quoted; NULL: it has none, or is not told apart by it */
    const char *identity;          /* "public.t.a" */
    struct func_names names, args; /* {public,t,a}; the types that a function takes */
};

/* As pg_cursors shows it. */
struct func_cursor {
    const char *name, *statement;
    bool hold, binary, scroll;
    int64_t made_us;
};

/* As pg_prepared_statements shows it. */
struct func_prepared {
    const char *name, *statement;
    const enum sql_type *types; /* of its parameters */
    size_t n_types;
    bool from_sql;
    int64_t made_us;
};

/* Another session, or its statement, shall end. */
struct func_stop {
    int64_t pid;
    bool session;    /* not just what it runs */
    int64_t wait_ms; /* until it has ended; 0: nobody waits */
};

/* What pg_table_size() and its relatives measure. */
enum func_size { SIZE_OF_RELATION, SIZE_OF_INDEXES, SIZE_OF_ALL, SIZE_OF_DATABASE };

struct func_columns; /* sql/func/func.h */
struct func_view_rows {
    struct datum **items;
    size_t n;
};

struct func_user;
struct job; /* txn/jobs/jobs.h */

/* The catalog, settings and cursors, as the functions and tables of pg_catalog ask for them. */
struct func_catalog {
    /* Of TYPE_REGCLASS and its like: the oid that a text means, and the text for an oid
     * (ST_NOTFOUND: there is none). */
    enum status (*oid_of)(void *arg, enum sql_type reg, struct bytes text, int64_t *out,
                          struct err *err);
    enum status (*name_of)(void *arg, enum sql_type reg, int64_t oid, struct arena *mem,
                           struct bytes *out);
    /* ST_NOTFOUND: there is none. */
    enum status (*tell)(void *arg, const struct func_question *q, struct arena *mem,
                        struct bytes *out);
    /* ST_NOTFOUND: no object has the number. */
    enum status (*may)(void *arg, const struct func_claim *q, bool *out, struct err *err);
    enum status (*identify)(void *arg, const struct func_address *at, struct arena *mem,
                            struct func_identity *out, struct err *err);
    /* By type, names and args. */
    enum status (*locate)(void *arg, const struct func_identity *what, struct arena *mem,
                          struct func_address *out, struct err *err);
    /* A number that no other transaction gets. ST_NOTFOUND unless `assign`: it has none yet, and
     * has written nothing. */
    enum status (*txn_number)(void *arg, bool assign, int64_t *out, struct err *err);
    /* The text with the names of the users' types in it: see names_show_types(). */
    const char *(*show_types)(void *arg, const char *text, struct arena *mem);
    const char *(*setting)(void *arg, const char *name); /* NULL: unknown */
    void (*each_setting)(void *arg,
                         void (*fn)(void *fn_arg, const char *name, const char *value,
                                    const char *what),
                         void *fn_arg);
    void (*each_cursor)(void *arg, void (*fn)(void *fn_arg, const struct func_cursor *c),
                        void *fn_arg);
    void (*each_prepared)(void *arg, void (*fn)(void *fn_arg, const struct func_prepared *p),
                          void *fn_arg);
    enum status (*set)(void *arg, const char *name, const char *value, bool local, struct err *err);
    /* False, with a warning: there is no such session, or it has not ended in time. 42501 */
    enum status (*stop)(void *arg, const struct func_stop *what, bool *out, struct err *err);
    void (*warn)(void *arg, const char *text); /* the client hears of it */
    /* The session's func_env.user from now on; borrowed until another one is. Returns the last. */
    const struct func_user *(*act_as)(void *arg, const struct func_user *user);
    /* Has the open block created this index, and left its backfill to its COMMIT? */
    bool (*builds_at_commit)(void *arg, uint32_t table, uint32_t index);
    /* For the audit log: pg_stats is about to show values of this column, by ids. */
    void (*audit_statistics)(void *arg, uint32_t table, uint32_t column);
    /* Measures stored bytes. Returns ST_NOTFOUND if no object has the oid. */
    enum status (*size)(void *arg, enum func_size what, const struct func_named *of,
                        int64_t *out_bytes, struct err *err);
    /* Returns 53400 if the table's owner or its database has no storage left. */
    enum status (*check_storage)(void *arg, uint32_t table, struct err *err);
    /* Counts bytes written into a private range of a table of `owner`. 53400 above a quota. */
    enum status (*charge_load)(void *arg, uint32_t owner, size_t bytes, struct err *err);
    /* Discards statement statistics on all nodes. An argument of 0 matches everything. */
    enum status (*reset_statements)(void *arg, int64_t role_oid, int64_t database_oid,
                                    int64_t fingerprint, struct err *err);
    /* Discards the usage counts of the current database on all nodes. */
    enum status (*reset_usage)(void *arg, struct err *err);
    /* The cluster's id, as IDENTIFY_SYSTEM reports it. */
    enum status (*system_identifier)(void *arg, int64_t *out, struct err *err);
    /* Fills `columns` with the next row of meridian.changes(); ST_NOTFOUND after the last. */
    enum status (*next_change)(void *arg, struct rows_state *call, struct arena *mem,
                               struct datum *columns, struct err *err);
    /* meridian.cache_*() */
    enum status (*cache_call)(void *arg, const struct func_cache_call *call, struct arena *mem,
                              struct datum *out, struct err *err);
    /* pg_notify(): queues a notification in the current transaction. */
    enum status (*notify)(void *arg, struct bytes channel, struct bytes payload, struct err *err);
    /* The session's channel number i, in the order of LISTEN; NULL after the last. */
    const char *(*listening)(void *arg, size_t i);
    /* The rows of meridian.streams. */
    void (*each_stream)(void *arg, void (*fn)(void *fn_arg, const struct func_stream *s),
                        void *fn_arg);
    /* Is this a job that backs up the session's database, or restores tables in it? */
    bool (*is_own_job)(void *arg, const char *kind, struct bytes args);
    /* The warnings of a restore that is done, a line each, or NULL. Unless the session's role has
     * asked for it or is a superuser, they are only counted: they can quote rows. */
    const char *(*job_warnings)(void *arg, const struct job *job, struct arena *mem);
    const struct func_replication *replication; /* its calls take `arg` too */
    /* A table or index that is partitioned or a partition, and then all those below it level by
     * level, or else all those above it. Empty for other relations. */
    struct func_partitions (*partitions)(void *arg, int64_t oid, bool below, struct arena *mem);
    /* Appends, as items of an array, the sessions for which session `pid` waits. Returns their
     * number. */
    size_t (*blockers)(void *arg, int64_t pid, struct buf *out);
    /* Reads some columns of a view of pg_catalog. They are named in the view's order. */
    enum status (*view_rows)(void *arg, const char *view, const struct func_columns *columns,
                             struct arena *mem, struct func_view_rows *out, struct err *err);
    void (*note_call)(void *arg, const struct object *routine); /* may be NULL */
    void *arg;
    bool *seeded; /* setseed() sets it; may be NULL */
};

/* Who runs the statement. */
struct func_user {
    const char *current; /* current_user */
    const char *session; /* session_user */
    const char
        *superuser_name; /* what the catalog's first role is called here; NULL: by its own name */
    uint32_t role;       /* the current one's id */
    bool superuser;      /* it is one */
    bool is_job;         /* no client has asked for the statement */
    /* The owner of the innermost interpreted function, if that computes a stored value; or 0. */
    uint32_t stored_author;
    uint32_t author; /* the same, whatever that function is called for */
    uint32_t lender; /* see load_usage.h; 0: the session's settings tell */
    const struct func_user *
        /* an owner acts in this one's statement, and errors go there; NULL: nobody does */
        on_behalf;
};

/* The table that a statement is creating. Its own expressions may name it as a regclass. */
struct func_new_table {
    int64_t oid;
    bool (*is_named)(void *arg, struct bytes text);
    void *arg;
};

/* What a function may know of the statement that calls it. Zeroed memory is a valid environment:
 * epoch times, UTC, no names, random() refuses. Strings are borrowed for as long as the environment
 * is used. */
struct func_env {
    int64_t txn_us;  /* now(): start of the transaction, microseconds since the Unix epoch */
    int64_t stmt_us; /* statement_timestamp() */
    int64_t (*clock_us)(void *arg); /* clock_timestamp(); NULL: stmt_us */
    void *clock_arg;
    bool *clock_read;        /* set when a conversion uses txn_us, as for 'today'; may be NULL */
    int64_t node_start_us;   /* pg_postmaster_start_time() */
    const struct zone *zone; /* the session's; NULL is UTC */
    const struct text_style *style;       /* NULL: the default */
    const struct search_settings *search; /* NULL: the defaults */
    const struct func_user *user;         /* NULL: nobody, who may do all */
    const char *database;
    const char *client, *server;    /* the connection's ends: "HOST:PORT", if they have ports */
    int32_t pid;                    /* pg_backend_pid() */
    int32_t trigger_depth;          /* pg_trigger_depth() */
    const struct search_path *path; /* NULL: public alone */
    const char *version;            /* version(); NULL: a plain name */
    struct rng *rng;                /* random() */
    const struct enum_defs *enums;  /* sql/types/type_enum.h; NULL: there are none */
    const struct func_sequences *sequences; /* NULL: there are none */
    const struct func_locks *locks;         /* NULL: there are none */
    const struct func_catalog *catalog;     /* NULL: it is not known */
    const struct func_new_table *new_table; /* NULL: none */
    struct activities *activities;          /* what sessions do; NULL: there are none */
    struct statement_stats *statements;     /* NULL: none are collected */
    struct usage_recorder *usage;           /* NULL: nothing is counted */
    struct row_numbers *row_numbers;        /* for ctid; NULL outside a session */
    struct quotas *quotas;                  /* NULL: none are enforced */
    struct objectives *objectives;          /* NULL: none are tracked */
    const struct topology_source *topology; /* which nodes there are; NULL: nobody knows */
    const struct status_server *status;     /* the rows of SHOW CLUSTER */
    struct run_pool *runs;                  /* knows the statement that runs; NULL: none does */
    const struct executor *executor;        /* NULL: subqueries and routines cannot run */
    struct item_offsets **offsets; /* those of the innermost routine; either pointer may be NULL */
    struct func_regex *regex;      /* the session's last pattern; NULL: made anew each time */
    size_t result_max; /* bytes that one text value may have; 0: LIMIT_VALUE_BYTES; more is 54000 */
    const bool *cancel;       /* the statement shall end; NULL: nobody asks */
    int64_t deadline_mono_ns; /* statement_timeout; 0 none */
    uint32_t collation;       /* of the call in progress: see func.collation */
    /* Constant calls of users' functions are not computed ahead. Even an expression of built-ins
     * can be made slow for just the operator who lists, drops or restores a definition. */
    bool defers_calls;
};

static inline struct item_offsets *func_item_offsets(const struct func_env *env)
{
    return env != NULL && env->offsets != NULL ? *env->offsets : NULL;
}

/* For work without a session: the check of a domain may read the clock in any expression. */
static inline void func_env_set_time(struct func_env *env, int64_t now_ns)
{
    env->txn_us = env->stmt_us = now_ns / 1000;
}

#endif
