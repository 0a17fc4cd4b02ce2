/*
 * func.h - scalar functions and operators: what exists, which one a call means, how to run it.
 *
 * Hides the tables of overloads and PostgreSQL's rules for choosing among them (exact match, then implicit
 * casts, preferred types, unknown literals). The binder resolves a call, coerces every argument to
 * func->args[i] with sql/types/cast.h, and keeps the `struct func` pointer; the executor calls it. COALESCE,
 * NULLIF, GREATEST, LEAST, CASE, AND, OR, NOT, IN and BETWEEN are the binder's own forms; see type_common()
 * in sql/types/cast.h for their types and func_eq() for the comparisons in them.
 *
 * Thread: the tables are constant; calls touch only their arguments.
 */
#ifndef MRD_SQL_FUNC_H
#define MRD_SQL_FUNC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/rng.h"
#include "base/status.h"
#include "sql/types/datum.h"

struct zone;
struct enum_defs;
struct search_path;     /* sql/catalog/names.h */
struct activities;      /* sql/services/activity/activity.h */
struct statement_stats; /* sql/services/activity/statement_stats.h */
struct quotas;          /* sql/services/quota/quotas.h */
struct status_server;   /* sql/sysviews/status_tables.h */
struct topology_source; /* placement/core/topology.h */
struct run_pool;        /* sql/exec/exec.h */
struct rows_state;      /* sql/func/func_rows.h */
struct func_cache_call; /* func_cache.h */
struct func_stream;     /* func_stream.h */
struct routine;         /* sql/bind/routine.h */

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
    int float_cut; /* 0: floats are exact; n: with n - 1 digits fewer than are sure (extra_float_digits) */
    const struct charset *charset; /* client_encoding (sql/types/charset.h); NULL: UTF-8 */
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
    /* 42501 unless the current role may take values of it. `next` does not ask: an identity column takes them for anybody. */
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
    /* for_txn: until the transaction ends, else until it is released as often as taken. *out_got is false only if `wait` is. */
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
    FACT_INDEX_HAS, /* about: a property of the index, or of its column `part`: "t" or "f" */
    FACT_QUERY,     /* the text that the session runs; of no object */
    FACT_DATABASES, /* in a tablespace: their oids, as the text of an array */
    FACT_RESET,     /* about: a setting; does RESET ALL reset it: "t" or "f" */
    FACT_UPDATABLE, /* is the relation automatically updatable, or its column `part` */
    FACT_COMMENT, /* part: number of a column; about: "pg_class" or another table that has the object */
    FACT_EXPR     /* about: an expression over a row of the relation, wanted in the other form */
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

/* An object as pg_depend names it: the table of pg_catalog that has it, its oid there, and the number of a column or 0. */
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

struct func_user;

/* The catalog, settings and cursors, as the functions and tables of pg_catalog ask for them. */
struct func_catalog {
    /* Of TYPE_REGCLASS and its like: the oid that a text means, and the text for an oid (ST_NOTFOUND: there is none). */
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
    /* A number that no other transaction gets. ST_NOTFOUND unless `assign`: it has none yet, and has written nothing. */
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
    /* The session's func_env.user from now on; borrowed until another one is. */
    void (*act_as)(void *arg, const struct func_user *user);
    /* For the audit log: pg_stats is about to show values of this column, by ids. */
    void (*audit_statistics)(void *arg, uint32_t table, uint32_t column);
    /* Measures stored bytes. Returns ST_NOTFOUND if no object has the oid. */
    enum status (*size)(void *arg, enum func_size what, const struct func_named *of,
                        int64_t *out_bytes, struct err *err);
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
    const struct func_replication *replication; /* its calls take `arg` too */
    /* A table or index that is partitioned or a partition, and then all those below it level by
     * level, or else all those above it. Empty for other relations. */
    struct func_partitions (*partitions)(void *arg, int64_t oid, bool below, struct arena *mem);
    void *arg;
};

/* Who runs the statement. */
struct func_user {
    const char *current; /* current_user */
    const char *session; /* session_user */
    const char
        *superuser_name; /* what the catalog's first role is called here; NULL: by its own name */
    uint32_t role;       /* the current one's id */
    bool superuser;      /* it is one */
    const struct func_user *
        on_behalf; /* an owner acts in this one's statement, and errors go there; NULL: nobody does */
};

/* What a function may know of the statement that calls it. Zeroed memory is a valid environment: epoch
 * times, UTC, no names, random() refuses. Strings are borrowed for as long as the environment is used. */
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
    struct activities *activities;          /* what sessions do; NULL: there are none */
    struct statement_stats *statements;     /* NULL: none are collected */
    struct usage_recorder *usage;           /* NULL: nothing is counted */
    struct row_numbers *row_numbers;        /* for ctid; NULL outside a session */
    struct quotas *quotas;                  /* NULL: none are enforced */
    const struct topology_source *topology; /* which nodes there are; NULL: nobody knows */
    const struct status_server *status;     /* the rows of SHOW CLUSTER */
    struct run_pool *runs;                  /* knows the statement that runs; NULL: none does */
    struct item_offsets **offsets; /* those of the innermost routine; either pointer may be NULL */
    struct func_regex *regex;      /* the session's last pattern; NULL: made anew each time */
    size_t result_max; /* bytes that one text value may have; 0: LIMIT_VALUE_BYTES; more is 54000 */
    const bool *cancel;       /* the statement shall end; NULL: nobody asks */
    int64_t deadline_mono_ns; /* statement_timeout; 0 none */
};

static inline struct item_offsets *func_item_offsets(const struct func_env *env)
{
    return env != NULL && env->offsets != NULL ? *env->offsets : NULL;
}

/* env may be NULL. */
struct search_settings func_search_settings(const struct func_env *env);

struct func_regex *func_regex_new(void);
void func_regex_free(struct func_regex *r); /* NULL is fine */

enum {
    FUNC_ARGS_MAX = 7,        /* that a built-in function is declared with */
    FUNC_USER_ARGS_MAX = 100, /* likewise, one that is written in SQL */
    FUNC_COLUMNS_MAX = 18,    /* of the result of a built-in function */
    FUNC_OVERLOADS_MAX = 64   /* of those, with one name, that a call may mean */
};

/* In func.args and agg.args: takes any type as it is. */
#define FUNC_ANY TYPE_UNKNOWN
/* PostgreSQL's polymorphic types, in func.args and func.result: func_settle() says what they stand for in a call. All
 * arrays and elements of a call are of one type; the compatible ones are cast to one that they share. */
#define FUNC_NONARRAY         ((enum sql_type)(TYPE_COUNT + 0)) /* otherwise as FUNC_ANY */
#define FUNC_ARRAY            ((enum sql_type)(TYPE_COUNT + 1))
#define FUNC_ELEMENT          ((enum sql_type)(TYPE_COUNT + 2))
#define FUNC_COMPATIBLE_ARRAY ((enum sql_type)(TYPE_COUNT + 3))
#define FUNC_COMPATIBLE       ((enum sql_type)(TYPE_COUNT + 4))

enum func_volatility { FUNC_IMMUTABLE, FUNC_STABLE, FUNC_VOLATILE };

/* Which comparison an operator is, for planners. */
enum cmp_op { CMP_NONE, CMP_EQ, CMP_NE, CMP_LT, CMP_LE, CMP_GT, CMP_GE };
/* a OP b is b swap(OP) a; NOT (a OP b) is a negate(OP) b. */
enum cmp_op cmp_swap(enum cmp_op op);
enum cmp_op cmp_negate(enum cmp_op op);

/* What a function means that stands before OVER. The executor knows; they have no `call`. */
enum func_window {
    WINDOW_NONE,
    WINDOW_ROW_NUMBER,
    WINDOW_RANK,
    WINDOW_DENSE_RANK,
    WINDOW_PERCENT_RANK,
    WINDOW_CUME_DIST,
    WINDOW_NTILE,
    WINDOW_LAG,
    WINDOW_LEAD,
    WINDOW_FIRST_VALUE,
    WINDOW_LAST_VALUE,
    WINDOW_NTH_VALUE
};

/* The columns of a result that has names for them. One column is a plain value, more are a record. */
struct func_columns {
    size_t n;
    const char *names[FUNC_COLUMNS_MAX];
    enum sql_type types[FUNC_COLUMNS_MAX];
};

struct func {
    const char *name; /* "substr", or an operator's sign */
    int n_args;       /* those in `args`; a variadic function takes n_args - 1 or more */
    enum sql_type args[FUNC_ARGS_MAX];
    const enum sql_type *user_args; /* instead of `args`; NULL: it is built in */
    enum sql_type result;
    const struct func_columns *columns; /* or NULL */
    struct routine *routine;            /* written in SQL: its body, instead of `call` and `next` */
    uint32_t id;                        /* and its object in the catalog */
    bool gives_rows;                    /* any number of results */
    /* Gives records whose fields the query names. They come as one more argument: a record of NULLs. */
    bool shaped;
    bool lax; /* sees NULL arguments; otherwise the caller answers NULL if any argument is NULL */
    bool sees_unknown; /* a literal without a type stays one, where it takes any */
    bool variadic;     /* the last of `args` may occur any number of times */
    enum func_volatility volatility;
    enum cmp_op cmp; /* operators only */
    enum func_window window;
    /* Writes *out on ST_OK only, of type `result`, possibly NULL. Results may point into args or `mem`. Unless
     * `lax`, no argument is NULL: see func_call(). */
    enum status (*call)(const struct func_env *env, const struct datum *args, size_t n,
                        struct arena *mem, struct datum *out, struct err *err);
    /* Instead of `call` where it gives rows: the next one, into mem. ST_NOTFOUND behind the last. */
    enum status (*next)(struct rows_state *s, struct arena *mem, struct datum *out,
                        struct err *err);
};

/* Calls f->call under the memory budget of `mem` (base/memory_guard.h): 53200 at the allocation
 * that would exceed it. */
enum status func_call_guarded(const struct func *f, const struct func_env *env,
                              const struct datum *args, size_t n, struct arena *mem,
                              struct datum *out, struct err *err) MRD_CHECKED;

/* Comparisons and arithmetic on integers and floats allocate next to nothing, and need no guard. */
static inline bool func_is_plain(const struct func *f)
{
    return f->cmp != CMP_NONE || (f->result <= TYPE_FLOAT8 && f->args[0] != FUNC_ANY &&
                                  f->args[0] <= TYPE_FLOAT8 && f->args[1] <= TYPE_FLOAT8);
}

/* Runs it, with NULL in giving NULL out for strict functions. */
static inline MRD_CHECKED enum status func_call(const struct func *f, const struct func_env *env,
                                                const struct datum *args, size_t n,
                                                struct arena *mem, struct datum *out,
                                                struct err *err)
{
    if (!f->lax) {
        for (size_t i = 0; i < n; i++) {
            if (args[i].null) {
                *out = datum_null(f->result);
                return ST_OK;
            }
        }
    }
    if (func_is_plain(f))
        return f->call(env, args, n, mem, out, err);
    return func_call_guarded(f, env, args, n, mem, out, err);
}

/* The type that argument i must have when f is called. FUNC_ANY: whatever it is (an UNKNOWN becomes text). */
static inline enum sql_type func_arg_type(const struct func *f, size_t i)
{
    if (f->user_args != NULL)
        return f->user_args[i];
    return f->args[(int)i < f->n_args ? i : (size_t)f->n_args - 1];
}

/* What the polymorphic types of a function stand for in one call. */
struct func_types {
    enum sql_type element;    /* of FUNC_ARRAY; UNKNOWN: no argument says it */
    enum sql_type compatible; /* of FUNC_COMPATIBLE_ARRAY */
};
/* Does it tell of objects that its arguments name, as pg_get_viewdef() and has_table_privilege() do? */
bool func_asks_catalog(const struct func *f);
/* Function number i, not of operators; NULL behind the last. They are the same in all nodes of one version. */
const struct func *func_at(size_t i);
/* Likewise of operators; those that have one argument stand before it. Arrays of each type have comparisons that are not among them. */
const struct func *oper_at(size_t i);
/* A type as functions are declared with it: what PostgreSQL has for it. */
struct func_declared {
    enum sql_type type;
    uint32_t oid;
    const char *name;
};
struct func_declared func_declared(enum sql_type t);
/* A function or an operator as bytes for another node: its name and what it takes, which mean the same in every build that has it. False:
 * it has no such name. */
bool func_put(struct buf *out, const struct func *f);
const struct func *func_get(struct rd *in); /* NULL: there is none here */
/* False if the arguments do not go together. */
bool func_settle(const struct func *f, const enum sql_type *args, size_t n, struct func_types *out);
/* A type out of f->args, or f->result, as it is in that call. */
enum sql_type func_type_in(const struct func_types *t, enum sql_type declared);
/* What the two sides of an operator must be that was chosen for these. */
void oper_sides(const struct func *op, enum sql_type left, enum sql_type right,
                enum sql_type out[2]);
/* 42804 if the call does not say what the function's types are. */
enum status func_check_types(const struct func *f, const struct func_types *t,
                             struct err *err) MRD_CHECKED;

/* True if there is a scalar function (of any arguments) of this name. schema: NULL or "pg_catalog". */
bool func_exists(const char *schema, const char *name);

/* The function that name(args) means; TYPE_UNKNOWN for untyped literals and parameters. 42883, 42725;
 * `pos` goes into the error. */
enum status func_resolve(const char *schema, const char *name, const enum sql_type *args, size_t n,
                         int pos, const struct func **out, struct err *err) MRD_CHECKED;

/* The same, with the users' functions of this name as further candidates; each of them takes just n arguments, and no two the same ones.
 * A built-in function goes before one of theirs that takes the same. */
struct func_choice {
    const char *schema, *name;
    const struct func *const *users;
    size_t n_users;
    bool users_only;
    int pos;
};
enum status func_choose(const struct func_choice *among, const enum sql_type *args, size_t n,
                        const struct func **out, struct err *err) MRD_CHECKED;

/* The operator that "left OP right" means; prefix operators have no left: see oper_prefix_resolve(). */
enum status oper_resolve(const char *schema, const char *op, enum sql_type left,
                         enum sql_type right, int pos, const struct func **out,
                         struct err *err) MRD_CHECKED;
enum status oper_prefix_resolve(const char *schema, const char *op, enum sql_type right, int pos,
                                const struct func **out, struct err *err) MRD_CHECKED;

/* The comparison `cmp` of two values of one type, e.g. for NULLIF or USING; never NULL for a type that has an
 * order (all but UNKNOWN, JSON and its arrays). */
const struct func *oper_same_type(enum cmp_op cmp, enum sql_type type);

/* LIKE and ILIKE as functions of (text, pattern) and (text, pattern, escape); NOT is the binder's.
 * Their arguments are resolved as those of a function. */
const struct func *func_like(bool ilike, bool with_escape);
extern const struct func func_bytes_like_escaped; /* the latter, of bytea */

/* j[k]... = v as a function of (j, what stands for a NULL j, v, k...). */
extern const struct func func_jsonb_assign;
/* Is it one of pg_trgm's operators? */
bool oper_is_trigram(const struct func *f);

/* nextval() as the default of an identity column. */
extern const struct func func_next_identity;
/* setval(s, nextval(s) + n) reserves n values only if nextval() bypasses the node's block. Returns
 * the function that takes the place of `f` in the arguments of setval(). */
const struct func *func_below_setval(const struct func *f);
bool func_is_setval(const struct func *f);

/* Three-valued logic. A bool datum, or NULL. */
static inline struct datum datum_bool(bool b)
{
    return (struct datum){.type = TYPE_BOOL, .b = b};
}
static inline bool datum_is_true(const struct datum *d)
{
    return !d->null && d->b;
}
static inline bool datum_is_false(const struct datum *d)
{
    return !d->null && !d->b;
}
static inline struct datum logic_not(struct datum a)
{
    a.b = !a.b && !a.null;
    return a;
}
static inline struct datum logic_and(struct datum a, struct datum b)
{
    if (datum_is_false(&a) || datum_is_false(&b))
        return datum_bool(false);
    return a.null || b.null ? datum_null(TYPE_BOOL) : datum_bool(true);
}
static inline struct datum logic_or(struct datum a, struct datum b)
{
    if (datum_is_true(&a) || datum_is_true(&b))
        return datum_bool(true);
    return a.null || b.null ? datum_null(TYPE_BOOL) : datum_bool(false);
}

#endif
