/*
 * ast.h - a statement as it was written: the tree that the parser makes and the binder reads.
 *
 * Nothing here is resolved: names are names, a literal is what was spelled. Nodes live in the
 * statement's arena and are not changed after parsing; whoever keeps one past that arena keeps its text
 * (sql/parse/deparse.h) instead. Every node has `pos`, the 1-based character position in the whole text that was
 * given to sql_parse(), for error messages; 0 is unknown. Names are folded to lower case and zero-terminated.
 * Lists are arrays: `items` and `n`; an absent list has n 0. Pure values; no threads.
 */
#ifndef MRD_SQL_AST_H
#define MRD_SQL_AST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "sql/types/datum.h"

struct expr;
struct select_stmt;
struct from_item;
struct backup_stmt;  /* ast_backup.h */
struct explain_stmt; /* ast_explain.h */

/* A name and where it stood. */
struct ident {
    const char *name;
    int pos;
};

struct ident_list {
    struct ident *items;
    size_t n;
};

struct expr_list {
    struct expr **items;
    size_t n;
};

/* schema.name; schema is NULL when not written. For a database before it, see qualifier.h. */
struct qual_name {
    const char *schema;
    const char *name;
    int pos;
    bool only; /* ONLY, except in FROM: without the table's partitions */
};

struct qual_name_list {
    struct qual_name *items;
    size_t n;
};

/* A type as written. SQL's spellings of several words are one name here: "double precision" is "float8",
 * "character varying" "varchar", "char" "bpchar" (with modifier 1 if none is written), "timestamp with time zone"
 * "timestamptz". See type_name_resolve() in sql/parse/parse.h. */
struct type_name {
    const char *schema; /* NULL, or "pg_catalog" */
    const char *name;
    struct expr_list mods; /* numeric(10,2): two integer literals */
    int array_dims;        /* int[] : 1 */
    bool setof;
    int pos;
};

/* ---- expressions ---- */

enum expr_kind {
    EXPR_CONST,     /* konst */
    EXPR_PARAM,     /* param: $n */
    EXPR_COLUMN,    /* column: a, t.a, s.t.a */
    EXPR_STAR,      /* column with n_names leading names: *, t.*, s.t.*; only in target lists */
    EXPR_OP,        /* op: left is NULL for a prefix operator */
    EXPR_AND,       /* list: two or more, flattened */
    EXPR_OR,        /* list */
    EXPR_NOT,       /* unary */
    EXPR_TEST,      /* test: IS [NOT] NULL | TRUE | FALSE | UNKNOWN */
    EXPR_DISTINCT,  /* binary: IS DISTINCT FROM; negated: IS NOT DISTINCT FROM */
    EXPR_BETWEEN,   /* between */
    EXPR_IN,        /* in: a list of expressions. IN (subquery) is EXPR_SUBQUERY */
    EXPR_LIKE,      /* like: LIKE, ILIKE, SIMILAR TO */
    EXPR_SUBQUERY,  /* subquery: scalar, EXISTS, IN, op ANY, op ALL, ARRAY */
    EXPR_ANY_ARRAY, /* any_array: x op ANY | ALL (array expression) */
    EXPR_CASE,      /* kase */
    EXPR_CAST,      /* cast: CAST(x AS t), x::t, t 'literal' */
    EXPR_FUNC,      /* func */
    EXPR_COALESCE,  /* list */
    EXPR_NULLIF,    /* list of two */
    EXPR_GREATEST,  /* list */
    EXPR_LEAST,     /* list */
    EXPR_ROW,       /* list: ROW(..) or (a, b) */
    EXPR_ARRAY,     /* list: ARRAY[..] */
    EXPR_SUBSCRIPT, /* subscript: x[i], x[i:j] */
    EXPR_FIELD,     /* field: (x).name; name NULL is (x).* */
    EXPR_COLLATE,   /* collate */
    EXPR_DEFAULT    /* the word DEFAULT: only in INSERT's VALUES and UPDATE's SET */
};

/* A literal as a datum: INT4 if it fits, then INT8, then NUMERIC; BOOL; UNKNOWN for strings and for NULL. */
struct expr_const {
    struct datum value;
    bool stored; /* it comes from the catalog */
};

enum { EXPR_COLUMN_NAMES_MAX = 4 };
struct expr_column {
    int n_names;
    const char *names[EXPR_COLUMN_NAMES_MAX]; /* outermost qualifier first, the column last */
    bool stored; /* it comes from the catalog, so it never names a PL/pgSQL variable */
};

struct expr_op {
    const char *schema; /* OPERATOR(pg_catalog.+): "pg_catalog"; else NULL */
    const char *name;   /* "=", "<>" (also for !=), "<=", "||", "+", "~" ... */
    struct expr *left;
    struct expr *right;
};

enum test_kind { TEST_NULL, TEST_TRUE, TEST_FALSE, TEST_UNKNOWN };

enum like_kind { LIKE_LIKE, LIKE_ILIKE, LIKE_SIMILAR };

enum subquery_kind {
    SUBQUERY_SCALAR,
    SUBQUERY_EXISTS,
    SUBQUERY_IN,  /* left [NOT] IN (select) */
    SUBQUERY_ANY, /* left op ANY (select) */
    SUBQUERY_ALL, /* left op ALL (select) */
    SUBQUERY_ARRAY
};

struct case_when {
    struct expr *when;
    struct expr *then;
};

enum func_form {
    FUNC_PLAIN, /* name(args) */
    FUNC_WORD,  /* CURRENT_TIMESTAMP, CURRENT_USER ...: no parentheses; args may hold a precision */
    FUNC_PROCEDURE, /* the call in a CALL statement */
    FUNC_SET_ITEM,  /* PL/pgSQL's a[i] := x, with these two arguments; returns the new array */
    FUNC_SQL /* EXTRACT(f FROM x), SUBSTRING(x FROM a), POSITION(a IN b), TRIM(...): special syntax, plain meaning */
};

struct sort_item; /* below */
struct sort_list {
    struct sort_item *items;
    size_t n;
};

enum frame_mode { FRAME_RANGE, FRAME_ROWS, FRAME_GROUPS };
enum frame_edge {
    EDGE_FIRST, /* UNBOUNDED PRECEDING */
    EDGE_PRECEDING,
    EDGE_CURRENT,
    EDGE_FOLLOWING,
    EDGE_LAST /* UNBOUNDED FOLLOWING */
};
enum frame_exclude { EXCLUDE_NOTHING, EXCLUDE_CURRENT, EXCLUDE_GROUP, EXCLUDE_TIES };

struct frame_bound {
    enum frame_edge edge;
    struct expr *offset; /* of PRECEDING and FOLLOWING; else NULL */
    int pos;
};

/* ROWS BETWEEN start AND end EXCLUDE ... */
struct frame_clause {
    enum frame_mode mode;
    struct frame_bound start, end;
    enum frame_exclude exclude;
};

/* OVER (...) or OVER name. */
struct window_def {
    const char *name; /* the window referred to, or NULL */
    bool copies;      /* (name ...): a new window that begins like that one */
    struct expr_list partition_by;
    struct sort_list order_by;
    const struct frame_clause *frame; /* NULL: none was written */
    int pos;
};

/* EXTRACT(year FROM x) is func "extract" of ('year', x); SUBSTRING(x FROM a FOR b) "substring" of (x, a, b);
 * POSITION(a IN b) "position" of (b, a); TRIM(BOTH a FROM b) "btrim" of (b, a), "ltrim", "rtrim"; OVERLAY likewise. */
/* GROUPING SETS (...) in GROUP BY: a call of this name, which nobody can write. Its sets are rows. */
#define EXPR_GROUPING_SETS "grouping sets"

struct expr_func {
    const char *schema; /* NULL or as written */
    const char *name;
    struct expr_list args;
    enum func_form form;
    bool builtin;  /* it means none of the users' functions, whatever the path has */
    bool renamed;  /* the function has another name by now; `name` still names the result */
    bool star;     /* count(*) */
    bool distinct; /* count(DISTINCT x) */
    bool variadic; /* the last argument is VARIADIC */
    struct sort_list order_by; /* string_agg(x, y ORDER BY z) */
    bool within_group;         /* order_by came from WITHIN GROUP (ORDER BY ..) */
    struct expr *filter;       /* FILTER (WHERE ..), or NULL */
    struct window_def *over;   /* or NULL */
};

struct expr {
    enum expr_kind kind;
    int pos; /* where an error about the whole expression points to, as PostgreSQL: an operator's is its sign */
    int depth;      /* height of this tree; the parser bounds it, so that recursion on it is safe */
    bool in_parens; /* it stood in parentheses of its own: (a, b) is a row, ((a)) is a */
    bool bare_row;  /* (a, b) or (), without the word ROW: to GROUP BY these are lists of keys */
    union {
        struct expr_const konst;
        int param;
        struct expr_column column;
        struct expr_op op;
        struct expr_list list;
        struct expr *unary;
        struct {
            struct expr *arg;
            enum test_kind test;
            bool negated;
        } test;
        struct {
            struct expr *left;
            struct expr *right;
            bool negated;
        } binary;
        struct {
            struct expr *arg;
            struct expr *low;
            struct expr *high;
            bool negated;
            bool symmetric;
        } between;
        struct {
            struct expr *arg;
            struct expr_list list;
            bool negated;
        } in;
        struct {
            enum like_kind like;
            struct expr *arg;
            struct expr *pattern;
            struct expr *escape; /* or NULL */
            bool negated;
        } like;
        struct {
            enum subquery_kind sub;
            struct expr *left; /* IN, ANY, ALL; may be a row; else NULL */
            const char *op;    /* ANY, ALL: "=" ...; else NULL */
            bool negated;      /* NOT IN */
            struct select_stmt *select;
        } subquery;
        struct {
            struct expr *left;
            const char *op;
            bool all; /* ALL, else ANY */
            struct expr *array;
        } any_array;
        struct {
            struct expr *arg; /* CASE arg WHEN ..., or NULL */
            struct case_when *whens;
            size_t n_whens;
            struct expr *otherwise; /* or NULL */
        } kase;
        struct {
            struct expr *arg;
            struct type_name type;
        } cast;
        struct expr_func func;
        struct {
            struct expr *arg;
            struct expr *low; /* x[i]: low is i; x[i:j]: either may be NULL */
            struct expr *high;
            bool slice;
        } subscript;
        struct {
            struct expr *arg;
            const char *name;
        } field;
        struct {
            struct expr *arg;
            struct qual_name collation;
            bool stored; /* read from a stored definition */
        } collate;
    };
};

/* ---- queries ---- */

/* A result column, or a RETURNING item. */
struct target {
    struct expr *expr; /* may be EXPR_STAR */
    const char *
        alias; /* NULL if none was written; see target_name() in sql/parse/deparse.h for the name shown */
    int pos;
};

struct target_list {
    struct target *items;
    size_t n;
};

enum sort_nulls { NULLS_DEFAULT, NULLS_FIRST, NULLS_LAST };

struct sort_item {
    struct expr *expr; /* an integer literal is an ordinal */
    bool desc;
    enum sort_nulls nulls;
    const char *using_op; /* ORDER BY x USING <, or NULL */
};

/* alias(c1, c2) */
struct alias {
    const char *name; /* NULL if none */
    struct ident_list columns;
    int pos;
    const struct type_name *types; /* of a function in FROM: one for each column; or NULL */
};

/* One of ROWS FROM (f(x) AS (a int), ...). */
struct from_call {
    struct expr *call;
    struct alias columns; /* without a name */
};

enum from_kind { FROM_TABLE, FROM_SUBQUERY, FROM_FUNC, FROM_JOIN };

enum join_kind { JOIN_INNER, JOIN_LEFT, JOIN_RIGHT, JOIN_FULL, JOIN_CROSS };

struct from_item {
    enum from_kind kind;
    int pos;
    int depth;
    struct alias alias;
    union {
        struct {
            struct qual_name name;
            bool only;
            const struct table_sample *sample; /* ast_sample.h; or NULL */
        } table;
        struct {
            struct select_stmt *select; /* also VALUES */
            bool lateral;
        } subquery;
        struct {
            struct from_call *calls; /* one, unless it is ROWS FROM */
            size_t n_calls;
            const char *fields; /* of a stored query: see field_list.h; or NULL */
            bool rows_from, lateral, ordinality;
        } func;
        struct {
            enum join_kind join;
            bool natural;
            struct from_item *left;
            struct from_item *right;
            struct expr *on; /* or NULL */
            struct ident_list using;
            const char *using_alias; /* USING (...) AS name; or NULL */
        } join;
    };
};

struct from_list {
    struct from_item **items;
    size_t n;
};

enum lock_strength { LOCK_KEY_SHARE, LOCK_SHARE, LOCK_NO_KEY_UPDATE, LOCK_UPDATE };
enum lock_wait { LOCK_BLOCK, LOCK_NOWAIT, LOCK_SKIP };

struct locking {
    enum lock_strength strength;
    enum lock_wait wait;
    struct qual_name_list of;
    int pos;
};

struct locking_list {
    struct locking *items;
    size_t n;
};

struct stmt; /* below */

/* SEARCH DEPTH | BREADTH FIRST BY columns SET sequence */
struct cte_search {
    bool breadth;
    struct ident_list columns;
    struct ident sequence;
};

/* CYCLE columns SET mark [TO found DEFAULT otherwise] USING path */
struct cte_cycle {
    struct ident_list columns;
    struct ident mark, path;
    struct expr *found, *otherwise; /* literals */
};

struct cte {
    struct ident name;
    struct ident_list columns;
    struct stmt *stmt; /* SELECT, INSERT, UPDATE or DELETE */
    enum { CTE_DEFAULT, CTE_MATERIALIZED, CTE_NOT_MATERIALIZED } materialized;
    struct cte_search *search; /* or NULL */
    struct cte_cycle *cycle;   /* or NULL */
};

struct with_clause {
    bool recursive;
    struct cte *items;
    size_t n; /* 0: no WITH */
    int pos;
};

enum select_kind { SELECT_PLAIN, SELECT_VALUES, SELECT_SETOP };
enum setop_kind { SETOP_UNION, SETOP_INTERSECT, SETOP_EXCEPT };
enum distinct_kind { DISTINCT_NO, DISTINCT_YES, DISTINCT_ON };

struct named_window {
    struct ident name;
    struct window_def *def;
};

/* AS OF SYSTEM TIME f(x), where f says how near it may come: with_max_staleness, with_min_timestamp. */
bool as_of_is_bound(const struct expr *e);

struct select_stmt {
    enum select_kind kind;
    int pos;
    int depth;
    struct with_clause with;

    /* SELECT_PLAIN */
    enum distinct_kind distinct;
    struct expr_list distinct_on;
    struct target_list targets; /* may be empty: SELECT FROM t */
    struct qual_name *into;     /* SELECT INTO, or NULL: see struct create_as_stmt */
    struct from_list from;
    struct expr *as_of; /* AS OF SYSTEM TIME, or NULL */
    struct expr *where;
    bool group_distinct;
    struct expr_list group_by; /* integer literals are ordinals; see EXPR_GROUPING_SETS */
    struct expr *having;
    struct named_window *windows;
    size_t n_windows;

    /* SELECT_VALUES: n_rows lists, each checked to have the same length */
    struct expr_list *rows;
    size_t n_rows;

    /* SELECT_SETOP */
    enum setop_kind setop;
    bool setop_all;
    bool regrouped; /* consecutive branches of a long UNION, written without parentheses */
    struct select_stmt *left;
    struct select_stmt *right;

    /* all kinds */
    struct sort_list order_by;
    struct expr *limit; /* NULL: none, or LIMIT ALL */
    struct expr *offset;
    bool with_ties; /* FETCH FIRST n ROWS WITH TIES */
    struct locking_list locking;
};

/* ---- data ---- */

/* SET a = expr; SET (a, b) = row: one item a column, with `row_index` into the shared source. */
struct set_item {
    struct ident column;
    struct expr *
        value; /* may be EXPR_DEFAULT; with row_width > 1: the EXPR_SUBQUERY that its neighbours share */
    int row_index;           /* which field of the shared source; 0 otherwise */
    int row_width;           /* 1: value belongs to this column alone */
    const struct expr *part; /* column[i] or column[i:j], which alone gets the value; or NULL */
};

struct set_list {
    struct set_item *items;
    size_t n;
};

enum conflict_action { CONFLICT_NONE, CONFLICT_NOTHING, CONFLICT_UPDATE };

struct on_conflict {
    enum conflict_action action;
    struct expr_list target; /* inferred from columns: EXPR_COLUMN each; n 0: not written */
    const char *constraint;  /* ON CONSTRAINT name, or NULL */
    struct expr *target_where;
    struct set_list set;
    struct expr *where;
    int pos;
};

/* Whose values identity columns get: those given, or new ones. */
enum overriding { OVERRIDING_NONE, OVERRIDING_USER, OVERRIDING_SYSTEM };

struct insert_stmt {
    struct with_clause with;
    struct qual_name table;
    const char *alias; /* INSERT INTO t AS alias, or NULL */
    struct ident_list columns;
    const struct expr **parts; /* for each column, as set_item.part; NULL: none has one */
    enum overriding overriding;
    struct select_stmt *source;   /* NULL: DEFAULT VALUES. Its VALUES may hold EXPR_DEFAULT */
    const struct copy_stmt *copy; /* or the client sends the rows: COPY FROM */
    struct on_conflict conflict;
    struct target_list returning;
};

struct update_stmt {
    struct with_clause with;
    struct qual_name table;
    const char *alias; /* or NULL */
    struct set_list set;
    struct from_list from;
    struct expr *where;
    const char *cursor; /* WHERE CURRENT OF; or NULL */
    struct target_list returning;
};

struct delete_stmt {
    struct with_clause with;
    struct qual_name table;
    const char *alias; /* or NULL */
    struct from_list using;
    struct expr *where;
    const char *cursor; /* WHERE CURRENT OF; or NULL */
    struct target_list returning;
};

enum merge_act { MERGE_NOTHING, MERGE_UPDATE, MERGE_DELETE, MERGE_INSERT };

/* WHEN [NOT] MATCHED AND cond THEN ... */
struct merge_when {
    bool matched;
    struct expr *cond; /* or NULL */
    enum merge_act act;
    struct set_list set;              /* UPDATE */
    const struct insert_stmt *insert; /* columns, and one row of VALUES, or none */
    int pos;
};

struct merge_stmt {
    struct with_clause with;
    struct qual_name table;
    const char *alias; /* or NULL */
    struct from_item *source;
    struct expr *on;
    struct merge_when *whens;
    size_t n_whens;
};

/* ---- definition ---- */

enum sequence_option_kind {
    SEQUENCE_AS,
    SEQUENCE_CACHE,
    SEQUENCE_CYCLE,
    SEQUENCE_INCREMENT,
    SEQUENCE_MAX,
    SEQUENCE_MIN,
    SEQUENCE_OWNED,
    SEQUENCE_START,
    SEQUENCE_RESTART,
    SEQUENCE_REVERSED,  /* BIT_REVERSED_POSITIVE: ours, as Spanner's */
    SEQUENCE_NAME,      /* of an identity column alone, as is the next */
    SEQUENCE_GENERATED, /* ALTER TABLE: on is ALWAYS, else BY DEFAULT */
    SEQUENCE_OPTIONS
};

struct sequence_option {
    enum sequence_option_kind kind;
    bool on;                      /* CYCLE, REVERSED, GENERATED */
    const struct expr *value;     /* a number; NULL: NO MAXVALUE, NO MINVALUE, RESTART alone */
    const struct type_name *type; /* AS */
    struct ident_list owner;      /* OWNED BY t.a, or NONE */
    struct qual_name name;        /* SEQUENCE NAME */
    int pos;
};

struct sequence_options {
    struct sequence_option *items;
    size_t n;
};

enum column_constraint_kind {
    COLUMN_NOT_NULL,
    COLUMN_NULL,
    COLUMN_DEFAULT,
    COLUMN_IDENTITY,
    COLUMN_PRIMARY_KEY,
    COLUMN_UNIQUE,
    COLUMN_CHECK,
    COLUMN_REFERENCES,
    COLUMN_GENERATED
};

enum fk_action { FK_NO_ACTION, FK_RESTRICT, FK_CASCADE, FK_SET_NULL, FK_SET_DEFAULT };
enum fk_match { MATCH_SIMPLE, MATCH_FULL, MATCH_PARTIAL };

/* REFERENCES table (columns) MATCH ... ON DELETE ... ON UPDATE ... */
struct references {
    struct qual_name table;
    struct ident_list columns; /* n 0: the primary key */
    enum fk_match match;
    enum fk_action on_delete, on_update;
    struct ident_list set_columns; /* ON DELETE SET NULL (columns) */
};

/* What may stand behind a constraint. */
struct constraint_options {
    bool deferrable;
    bool fixed;    /* NOT DEFERRABLE */
    bool deferred; /* INITIALLY DEFERRED */
    bool not_valid, no_inherit;
    bool nulls_same;                     /* UNIQUE NULLS NOT DISTINCT */
    bool created_with_table;             /* see sql/catalog/dump_options.h */
    const struct table_options *storage; /* WITH (...) of a key; or NULL */
    int pos;                             /* of the first of them; 0: none */
};

struct column_constraint {
    enum column_constraint_kind kind;
    const char *name;                 /* CONSTRAINT name, or NULL */
    struct expr *expr;                /* DEFAULT, CHECK, GENERATED */
    struct references *references;    /* REFERENCES */
    bool always;                      /* IDENTITY: else BY DEFAULT */
    struct sequence_options sequence; /* IDENTITY */
    struct constraint_options options;
    int pos;
};

struct column_def {
    struct ident name;
    struct type_name type;
    const struct qual_name *collation; /* or NULL */
    struct column_constraint *constraints;
    size_t n_constraints;
};

enum table_constraint_kind {
    TABLE_PRIMARY_KEY,
    TABLE_UNIQUE,
    TABLE_CHECK,
    TABLE_FOREIGN_KEY,
    TABLE_EXCLUDE
};

struct table_constraint {
    enum table_constraint_kind kind;
    const char *name;                    /* or NULL */
    struct ident_list columns, include;  /* INCLUDE: of a key */
    struct expr *expr;                   /* CHECK */
    struct references *references;       /* FOREIGN KEY */
    struct create_index_stmt *exclusion; /* EXCLUDE: its index, without a name and a table */
    struct constraint_options options;
    int pos;
};

enum persistence { PERSISTENCE_LOGGED, PERSISTENCE_UNLOGGED, PERSISTENCE_TEMPORARY };

/* What becomes of a temporary table at each COMMIT. */
enum on_commit { ON_COMMIT_UNSET, ON_COMMIT_PRESERVE, ON_COMMIT_DELETE, ON_COMMIT_DROP };

/* LIKE table INCLUDING ... */
enum like_part {
    LIKE_DEFAULTS = 1,
    LIKE_CONSTRAINTS = 2,
    LIKE_INDEXES = 4,
    LIKE_IDENTITY = 8,
    LIKE_GENERATED = 16,
    LIKE_COMMENTS = 32,
    LIKE_STORAGE = 64
};
struct table_like {
    struct qual_name table;
    unsigned parts;   /* enum like_part */
    size_t n_columns; /* written before it */
};

/* Of WITH (...), SET (...) and RESET (...). What nobody here knows is checked for its form and forgotten. */
struct table_option {
    struct ident name;
    const struct expr *value; /* NULL: none, or RESET */
};
struct table_options {
    struct table_option *items;
    size_t n;
};

struct create_table_stmt {
    struct qual_name table;
    bool if_not_exists;
    bool temporary, unlogged;
    enum on_commit on_commit;
    struct column_def *columns;
    size_t n_columns;
    struct table_constraint *constraints;
    size_t n_constraints;
    struct table_like *likes;
    size_t n_likes;
    struct table_options options;
    struct references *interleave;           /* INTERLEAVE IN PARENT; or NULL */
    const struct partition_by *partition_by; /* ast_partition.h; or NULL */
    const struct partition_for *bound;       /* with PARTITION OF; its columns then have no types */
    struct qual_name parent;
};

struct index_column {
    struct expr *expr; /* EXPR_COLUMN, or an expression */
    bool desc;
    enum sort_nulls nulls;
    int pos;
    const char *opclass;               /* without its schema; or NULL */
    const struct qual_name *collation; /* or NULL */
    const struct qual_name *op;        /* EXCLUDE: the operator after WITH; otherwise NULL */
};

struct create_index_stmt {
    bool unique;
    bool concurrently;
    bool if_not_exists;
    const char *name; /* NULL: to be chosen */
    struct qual_name table;
    const char *method; /* USING btree, or NULL */
    struct index_column *columns;
    size_t n_columns;
    struct ident_list include;
    struct expr *where;                /* partial index, or NULL */
    struct constraint_options options; /* of the constraint that asks for it */
    int pos;                           /* of the name, or of the statement */
    struct table_options storage;      /* WITH (...) */
    struct qual_name interleave;       /* INTERLEAVE IN; without a name if there is none */
};

/* CREATE SEQUENCE, ALTER SEQUENCE */
struct sequence_stmt {
    struct qual_name name;
    bool temporary;
    bool if_exists; /* CREATE: IF NOT EXISTS */
    struct sequence_options options;
};

/* ---- who ---- */

/* What a role may, and is. A catalog has them as these bits. */
enum role_attribute {
    ROLE_SUPERUSER = 1,
    ROLE_INHERIT = 2,
    ROLE_CREATEROLE = 4,
    ROLE_CREATEDB = 8,
    ROLE_LOGIN = 16,
    ROLE_REPLICATION = 32,
    ROLE_BYPASSRLS = 64
};

/* What may be done with an object: PostgreSQL's bits. A catalog has them as well. */
enum right {
    RIGHT_INSERT = 1,
    RIGHT_SELECT = 2,
    RIGHT_UPDATE = 4,
    RIGHT_DELETE = 8,
    RIGHT_TRUNCATE = 16,
    RIGHT_REFERENCES = 32,
    RIGHT_TRIGGER = 64,
    RIGHT_EXECUTE = 128,
    RIGHT_USAGE = 256,
    RIGHT_CREATE = 512,
    RIGHT_TEMP = 1024,
    RIGHT_CONNECT = 2048
};

enum role_word { ROLE_NAMED, ROLE_CURRENT, ROLE_SESSION, ROLE_PUBLIC };
struct role_name {
    enum role_word word; /* CURRENT_USER, SESSION_USER, PUBLIC; or it has a name */
    const char *name;
    int pos;
};
struct role_names {
    struct role_name *items;
    size_t n;
};

enum drop_kind {
    DROP_TABLE,
    DROP_INDEX,
    DROP_VIEW,
    DROP_MATVIEW,
    DROP_SEQUENCE,
    DROP_SCHEMA,
    DROP_TYPE,
    DROP_DOMAIN
};

struct drop_stmt {
    enum drop_kind drop;
    bool if_exists;
    bool cascade;
    struct qual_name_list names;
    bool concurrently;
};

enum create_as_kind { CREATE_AS_TABLE, CREATE_AS_MATVIEW, CREATE_AS_REFRESH };

/* Stores the rows of a query: CREATE TABLE name AS, SELECT ... INTO name where it is the statement,
 * and CREATE or REFRESH MATERIALIZED VIEW. A REFRESH has no `query`. */
struct create_as_stmt {
    enum create_as_kind kind;
    bool concurrently; /* REFRESH */
    struct qual_name name;
    struct ident_list columns;
    const struct stmt *query; /* STMT_SELECT or STMT_EXECUTE */
    bool if_not_exists;
    bool temporary, unlogged;
    enum on_commit on_commit;
    bool no_data;
    struct table_options options;
};

/* WITH CHECK OPTION: which conditions a row must meet that is written through the view. LOCAL: its own; CASCADED: those of the views below it, too. */
enum view_check { VIEW_CHECK_NONE, VIEW_CHECK_LOCAL, VIEW_CHECK_CASCADED };

struct view_stmt {
    enum view_check check;
    struct table_options options; /* WITH (...) */
    struct qual_name name;
    struct ident_list columns;
    struct select_stmt *select;
    bool replace;
    bool temporary;
};

struct schema_stmt {
    struct ident name;
    bool if_not_exists;
    const struct role_name *owner; /* AUTHORIZATION; or NULL */
    struct stmt **elements;        /* CREATE TABLE, INDEX, SEQUENCE and VIEW, with names in it */
    size_t n_elements;
};

enum database_act { DATABASE_CREATE, DATABASE_DROP, DATABASE_OWNER, DATABASE_RENAME };
struct database_stmt {
    enum database_act act;
    struct ident name;
    struct ident to; /* RENAME */
    bool if_exists, force;
    const struct role_name *owner; /* or NULL */
    const char *locale;            /* that somebody wants; NULL: the one that there is */
    bool stores_bytes;             /* ENCODING 'SQL_ASCII' */
};

/* COMMENT ON kind name IS text */
struct comment_stmt {
    enum drop_kind kind;
    bool column; /* of name, which is a table or a view */
    struct qual_name name;
    const char *column_name;
    const char *constraint; /* of name, which is a table; NULL: it is about something else */
    const char *text;       /* NULL: there shall be none */
};

/* ALTER SEQUENCE, VIEW, SCHEMA or TYPE name RENAME TO */
struct rename_stmt {
    const char *column; /* of a view, which gets the new name instead; NULL */
    enum drop_kind kind;
    bool if_exists;
    bool to_schema; /* SET SCHEMA */
    struct qual_name name;
    const char *to;
};

/* ALTER kind name OWNER TO */
struct owner_stmt {
    enum drop_kind kind;
    bool if_exists;
    struct qual_name name;
    struct role_name to;
};

enum role_act {
    ROLE_CREATE,
    ROLE_ALTER,
    ROLE_RENAME,
    ROLE_DROP,
    ROLE_GRANT,
    ROLE_REVOKE,
    ROLE_SETTING
};
enum setting_of { SETTING_OF_ROLE, SETTING_OF_ALL, SETTING_OF_DATABASE };

/* CREATE, ALTER and DROP ROLE, ALTER DATABASE ... SET; GRANT roles TO members, REVOKE roles FROM members */
struct role_stmt {
    enum role_act act;
    struct role_names roles;
    bool if_exists;
    const char *to;       /* RENAME TO */
    unsigned set, on;     /* attributes that are mentioned, and those of them that it shall have */
    bool has_password;    /* NULL: it shall have none */
    const char *password; /* as given: a password, or what is kept of one */
    bool has_connections;
    int32_t connections;            /* CONNECTION LIMIT */
    const char *valid_until;        /* or NULL */
    struct role_names in;           /* IN ROLE */
    struct role_names members;      /* ROLE; and behind TO, FROM */
    struct role_names admins;       /* ADMIN */
    bool admin;                     /* WITH ADMIN OPTION, ADMIN OPTION FOR */
    bool altered;                   /* ALTER GROUP says so */
    struct role_name *grantor;      /* GRANTED BY, or NULL */
    const struct set_stmt *setting; /* ROLE_SETTING: SET or RESET */
    enum setting_of of;
    const char *database; /* IN DATABASE, or whose setting it is; or NULL */
};

enum grant_act { GRANT_GIVE, GRANT_TAKE, OWNED_REASSIGN, OWNED_DROP };
enum grant_on {
    GRANT_ON_TABLE,
    GRANT_ON_SEQUENCE,
    GRANT_ON_SCHEMA,
    GRANT_ON_DATABASE,
    GRANT_ON_FUNCTION,
    GRANT_ON_TYPE,
    GRANT_ON_DOMAIN
};

/* GRANT rights ON objects TO roles, REVOKE; REASSIGN OWNED BY roles TO heir, DROP OWNED BY roles */
struct grant_stmt {
    enum grant_act act;
    enum grant_on on;
    bool no_functions, no_procedures; /* ON ALL PROCEDURES; ON ALL FUNCTIONS */
    struct ident_list rights;         /* as written; n 0: ALL */
    struct ident_list *columns;       /* of right i; n 0: the whole object */
    bool defaults; /* ALTER DEFAULT PRIVILEGES FOR ROLE `of` IN SCHEMA `objects` */
    struct role_names of;
    bool in_schema; /* ALL TABLES, SEQUENCES or FUNCTIONS IN SCHEMA: `objects` are schemas */
    struct qual_name_list objects;
    struct role_names roles;
    struct role_name heir;
    const struct role_name *grantor; /* GRANTED BY, or NULL */
    bool option;                     /* WITH GRANT OPTION, GRANT OPTION FOR */
    bool cascade;
};

enum function_mode { MODE_IN, MODE_OUT, MODE_INOUT, MODE_VARIADIC, MODE_TABLE };

struct function_param {
    const char *name; /* or NULL */
    enum function_mode mode;
    struct type_name type;
    struct ident_list like;      /* table.column%TYPE instead of `type`; n 0: no */
    const struct expr *fallback; /* DEFAULT; or NULL */
};

/* f(int, text), or f alone. */
struct function_name {
    struct qual_name name;
    bool has_params;
    struct function_param *params;
    size_t n_params;
};

enum function_act {
    FUNCTION_CREATE,
    FUNCTION_DROP,
    FUNCTION_ALTER, /* its options */
    FUNCTION_RENAME,
    FUNCTION_MOVE, /* SET SCHEMA */
    FUNCTION_OWNER,
    FUNCTION_COMMENT,
    FUNCTION_GRANT
};

/* As a string; or as the standard has it: RETURN x, BEGIN ATOMIC ... END. */
enum function_form { BODY_STRING, BODY_RETURN, BODY_ATOMIC };

/* Letters are those of pg_proc; 0: nothing was said. */
struct function_options {
    char volatility, parallel;
    char strict, leakproof; /* 't', 'f' */
    char definer;           /* 't': SECURITY DEFINER; 'f': SECURITY INVOKER */
    double cost, rows;
};

enum function_language { LANGUAGE_SQL, LANGUAGE_PLPGSQL };

/* A SET or RESET clause of a function. */
struct function_setting {
    const char *name;  /* NULL: RESET ALL */
    const char *value; /* NULL: RESET, or FROM CURRENT */
    bool from_current;
};

/* The options of CREATE AGGREGATE. A function that is not given has no name. */
struct aggregate_options {
    struct qual_name step, final;
    struct function_param state;
    const char *initial; /* or NULL */
    const char *ignored; /* one of the options that only help PostgreSQL's planner; or NULL */
};

/* Whatever is said about functions, procedures and aggregates. */
struct function_stmt {
    enum function_act act;
    struct function_name *names; /* one, but for DROP and GRANT */
    size_t n_names;
    bool routine;   /* they are called ROUTINE */
    bool procedure; /* they are called PROCEDURE */
    bool aggregate; /* they are called AGGREGATE */
    struct aggregate_options definition;
    enum function_language language;
    struct function_setting *settings;
    size_t n_settings;
    bool replace, if_exists, cascade;
    const struct function_param *result; /* RETURNS, unless it is a TABLE; or NULL */
    bool gives_rows;
    struct function_options options;
    enum function_form form;
    const char *text; /* the body, a comment (or NULL), a new name or schema */
    struct role_name owner;
    const struct grant_stmt *grant; /* without objects */
};

/* DO or CALL. */
struct call_stmt {
    const char *body;         /* of DO; NULL for CALL */
    const struct stmt *query; /* of CALL: a SELECT of one call, whose form is FUNC_PROCEDURE */
};

enum type_change { TYPE_ADD_VALUE, TYPE_RENAME_VALUE, TYPE_ATTRIBUTES };

/* CREATE TYPE name AS ENUM (labels), ALTER TYPE name ADD VALUE label, RENAME VALUE label TO label;
 * CREATE DOMAIN name AS domain, ALTER DOMAIN name action */
struct type_stmt {
    struct qual_name name;
    const struct column_def *domain;
    const struct alter_action *action;
    /* TYPE_ATTRIBUTES: ALTER TYPE name ... ATTRIBUTE; CREATE TYPE name AS (...) adds each one. */
    struct alter_action *attributes;
    size_t n_attributes;
    struct ident_list labels;
    enum type_change change;
    bool if_not_exists;
    const char *neighbour; /* BEFORE, AFTER; NULL: behind the last */
    bool after;
};

struct truncate_stmt {
    struct qual_name_list tables;
    bool cascade;
    bool restart_identity;
};

enum alter_kind {
    ALTER_ADD_COLUMN,
    ALTER_DROP_COLUMN,
    ALTER_ADD_CONSTRAINT,
    ALTER_DROP_CONSTRAINT,
    ALTER_VALIDATE_CONSTRAINT,
    ALTER_CONSTRAINT, /* when it is checked */
    ALTER_SET_DEFAULT,
    ALTER_DROP_DEFAULT,
    ALTER_SET_NOT_NULL,
    ALTER_DROP_NOT_NULL,
    ALTER_DROP_EXPRESSION,
    ALTER_ADD_IDENTITY,
    ALTER_SET_IDENTITY,
    ALTER_DROP_IDENTITY,
    ALTER_TYPE,
    ALTER_SET_OPTIONS,
    ALTER_ROW_SECURITY,
    ALTER_TRIGGERS,  /* ENABLE or DISABLE TRIGGER; without a name, ALL or USER */
    ALTER_USE_INDEX, /* ADD CONSTRAINT name UNIQUE USING INDEX new_name */
    ALTER_REINDEX,   /* REINDEX of the table, or the index: always alone, as the next three */
    ALTER_RENAME,
    ALTER_RENAME_COLUMN,
    ALTER_RENAME_CONSTRAINT,
    ALTER_ATTACH_PARTITION, /* these three are always alone, too */
    ALTER_DETACH_PARTITION,
    ALTER_ATTACH_INDEX
};

/* Which columns of an old row logical replication sends. The numbers are stored. */
enum replica_identity { REPLICA_DEFAULT, REPLICA_NOTHING, REPLICA_FULL, REPLICA_INDEX };

/* Under which session_replication_role a trigger fires. The numbers are stored. */
enum trigger_state { TRIGGER_ON_ORIGIN, TRIGGER_DISABLED, TRIGGER_ON_REPLICA, TRIGGER_ALWAYS };

enum row_security_change {
    ROW_SECURITY_ENABLE,
    ROW_SECURITY_DISABLE,
    ROW_SECURITY_FORCE,
    ROW_SECURITY_NO_FORCE
};

/* ALTER TABLE t action, ... */
struct alter_action {
    enum alter_kind kind;
    struct ident name;                  /* of the column or the constraint */
    const char *new_name;               /* RENAME; of storage: an index, or NULL */
    struct column_def *column;          /* ADD COLUMN */
    struct table_constraint constraint; /* ADD CONSTRAINT */
    struct type_name *type;             /* TYPE */
    const struct qual_name *collation;  /* TYPE; or NULL */
    struct expr *expr;                  /* SET DEFAULT; TYPE ... USING, or NULL */
    struct sequence_options identity;   /* ADD GENERATED AS IDENTITY, SET ... */
    struct table_options options;       /* SET (...), RESET (...) */
    bool resets;
    bool sets_logging, unlogged; /* SET LOGGED, SET UNLOGGED */
    bool sets_replica_identity;  /* REPLICA IDENTITY; its index is new_name */
    enum replica_identity replica_identity;
    enum trigger_state trigger_state;
    bool all_triggers;
    enum row_security_change row_security;
    struct qual_name partition;        /* ATTACH, DETACH */
    const struct partition_for *bound; /* ATTACH of a table */
    bool if_exists;                    /* ADD COLUMN: IF NOT EXISTS */
    bool cascade;
    int pos;
};

enum reindex_scope { REINDEX_RELATION, REINDEX_SCHEMA, REINDEX_DATABASE };

struct alter_table_stmt {
    struct qual_name table;
    enum reindex_scope reindexes; /* of a schema or database, the action has the name */
    bool if_exists;
    bool index; /* ALTER INDEX */
    bool view;  /* ALTER VIEW */
    bool matview;
    struct alter_action *actions;
    size_t n_actions;
};

/* ---- session ---- */

enum txn_kind {
    TXN_BEGIN,
    TXN_START,
    TXN_COMMIT,
    TXN_ROLLBACK,
    TXN_SAVEPOINT,
    TXN_RELEASE,
    TXN_ROLLBACK_TO
};

enum isolation {
    ISOLATION_UNSET,
    ISOLATION_READ_UNCOMMITTED,
    ISOLATION_READ_COMMITTED,
    ISOLATION_REPEATABLE_READ,
    ISOLATION_SERIALIZABLE
};
enum txn_access { ACCESS_UNSET, ACCESS_READ_ONLY, ACCESS_READ_WRITE };
enum txn_deferrable { DEFERRABLE_UNSET, DEFERRABLE_YES, DEFERRABLE_NO };

struct txn_modes {
    enum isolation isolation;
    enum txn_access access;
    enum txn_deferrable deferrable;
    struct expr *as_of; /* AS OF SYSTEM TIME expr, or NULL */
};

struct txn_stmt {
    enum txn_kind txn;
    struct txn_modes modes;
    const char *savepoint;
    bool chain; /* AND CHAIN */
};

enum set_scope { SET_SESSION, SET_LOCAL };
enum set_kind {
    SET_VALUE,                /* name = value, ... */
    SET_DEFAULT,              /* name = DEFAULT, RESET name */
    SET_RESET_ALL,            /* RESET ALL */
    SET_TRANSACTION,          /* SET TRANSACTION modes */
    SET_CONSTRAINTS_DEFERRED, /* SET CONSTRAINTS ... */
    SET_CONSTRAINTS_IMMEDIATE,
    SET_CHARACTERISTICS, /* SET SESSION CHARACTERISTICS AS TRANSACTION modes */
};

/* SET TIME ZONE x is SET timezone = x; SET NAMES x is client_encoding; SET SESSION AUTHORIZATION,
 * SET ROLE, SET SCHEMA likewise ("session_authorization", "role", "search_path"). */
struct set_stmt {
    enum set_kind set;
    enum set_scope scope;
    bool reset;              /* SET_DEFAULT, written as RESET */
    const char *name;        /* "timezone", "a.b" */
    struct expr_list values; /* EXPR_CONST each; a word is an UNKNOWN string, as in PostgreSQL */
    struct txn_modes modes;
    struct qual_name_list constraints; /* SET CONSTRAINTS; n 0: ALL */
};

/* What can have a placement policy. */
enum placed_kind { PLACED_DATABASE, PLACED_TABLE, PLACED_INDEX };
struct placed_name {
    enum placed_kind kind;
    struct qual_name name;
};

/* ALTER {DATABASE | TABLE | INDEX} name {SET PLACEMENT (policy) | RESET PLACEMENT}; of a table also WHERE column = value */
struct placement_stmt {
    struct placed_name of;
    bool if_exists;
    const struct policy *policy; /* its positions are the statement's; NULL: RESET */
    /* WHERE column = value: of these rows alone. NULL: of all that have no other policy. */
    const struct expr *value;
    struct ident column;
};

struct show_stmt {
    const char *name;    /* "timezone", "all", "tables", "cluster", "transaction_isolation" ... */
    const char *arg;     /* SHOW CLUSTER members: "members"; SHOW COLUMNS FROM t: "t"; else NULL */
    struct qual_name of; /* FROM */
    const struct placed_name *placed; /* SHOW PLACEMENT FOR; else NULL */
};

/* ALTER CLUSTER: which nodes hold the data, and which one leads. SQL knows no nodes: the server carries it out. */
enum cluster_change {
    CLUSTER_ADD,          /* nodes[0], as parts[0] */
    CLUSTER_REMOVE,       /* nodes[0] */
    CLUSTER_REPLACE,      /* nodes[0] with nodes[1] */
    CLUSTER_MOVE,         /* to these alone, as `parts` */
    CLUSTER_PREFER,       /* nodes[0] should lead; none: nobody in particular */
    CLUSTER_LEADER,       /* nodes[0] leads now */
    CLUSTER_DRAIN,        /* nodes[0] is emptied, and leaves */
    CLUSTER_DRILL,        /* nodes are cut off for a while, as `drill` says */
    CLUSTER_PAUSE,        /* policies are not kept ... */
    CLUSTER_RESUME,       /* ... until then */
    CLUSTER_RESET,        /* what was placed by hand may move again */
    CLUSTER_PURGE,        /* dropped rows are removed now */
    CLUSTER_SET_VERSION,  /* finalizes an upgrade to `version` */
    CLUSTER_RESET_VERSION /* abandons a finalization that has not committed */
};
enum cluster_part { CLUSTER_VOTER, CLUSTER_LEARNER, CLUSTER_WITNESS };
enum { CLUSTER_NODES_MAX = 24 };

struct alter_cluster_stmt {
    enum cluster_change change;
    uint64_t group; /* 0: all of them */
    uint32_t nodes[CLUSTER_NODES_MAX];
    size_t n_nodes;
    enum cluster_part parts[CLUSTER_NODES_MAX];
    struct {
        const char *kill, *length, *abort_if; /* for placement/core/drill.h; the last may be NULL */
    } drill;
    uint32_t version;
};

/* CANCEL JOB, PAUSE JOB, RESUME JOB; CANCEL SESSION, CANCEL QUERY */
enum job_verb { JOB_STMT_CANCEL, JOB_STMT_PAUSE, JOB_STMT_RESUME };
enum job_of { JOB_STMT_OF_JOB, JOB_STMT_OF_SESSION, JOB_STMT_OF_QUERY };
struct job_stmt {
    enum job_verb verb;
    enum job_of of;
    uint64_t id;
};

/* ALTER TABLE t, ALTER INDEX i SPLIT AT VALUES (...), ...: new borders between tablets; UNSPLIT AT: fewer; MERGE: none. */
struct split_stmt {
    struct qual_name of;
    bool unsplit;
    bool if_exists;
    bool index;
    const struct select_stmt
        *at; /* SELECT_VALUES; a row may have fewer values than the key has parts. NULL: MERGE */
};

struct prepare_stmt {
    struct bytes text; /* of the whole statement */
    struct ident name;
    struct type_name *types;
    size_t n_types;
    struct stmt *stmt;
};

struct execute_stmt {
    struct ident name;
    struct expr_list args;
};

/* FORMAT csv, NULL '', FORCE_QUOTE (a, b): as written, or as the old spelling means it. */
struct copy_option {
    const char *name;
    int pos;
    const char *value; /* NULL: none */
    bool all;          /* the value is a star */
    struct ident_list columns;
};

struct copy_stmt {
    bool from; /* else TO */
    struct qual_name table;
    struct ident_list columns;
    struct stmt *query; /* COPY (query) TO: instead of a table */
    const char *file;   /* NULL: from or to the client */
    bool program;
    struct copy_option *options;
    size_t n_options;
    struct expr *where; /* or NULL */
};

/* DECLARE c CURSOR FOR query */
enum cursor_scroll { CURSOR_SCROLL_UNSET, CURSOR_SCROLL, CURSOR_NO_SCROLL };

struct declare_stmt {
    const char *name;
    enum cursor_scroll scroll;
    bool insensitive, binary, hold;
    struct select_stmt *select;
    struct bytes text; /* of all that was parsed; borrowed, as the parser's text is */
    size_t query_at;   /* where the query begins in it, */
    int query_pos;     /* and at which character */
};

/* FETCH, MOVE. The count is of rows; where it is absolute, from the first one or (below 0) from the last one. */
enum fetch_way { FETCH_FORWARD, FETCH_BACKWARD, FETCH_ABSOLUTE, FETCH_RELATIVE };
#define FETCH_ALL INT64_MAX

struct fetch_stmt {
    const char *name;
    enum fetch_way way;
    int64_t count;
    bool move;
};

/* VACUUM, ANALYZE, CHECKPOINT: accepted for the sake of clients. */
/* ANALYZE table (columns) */
struct analyzed {
    struct qual_name table;
    struct ident_list columns; /* n 0: all */
};

struct analyzed_list {
    struct analyzed *items;
    size_t n;
};

enum table_lock_mode {
    LOCK_ACCESS_SHARE,
    LOCK_ROW_SHARE,
    LOCK_ROW_EXCLUSIVE,
    LOCK_SHARE_UPDATE_EXCLUSIVE,
    LOCK_SHARE_TABLE,
    LOCK_SHARE_ROW_EXCLUSIVE,
    LOCK_EXCLUSIVE_TABLE,
    LOCK_ACCESS_EXCLUSIVE
};

struct maintenance_stmt {
    bool analyze;                  /* VACUUM ANALYZE */
    const char *sqlstate;          /* ABSENT: of its error; NULL: IF EXISTS */
    struct analyzed_list analyzed; /* VACUUM, ANALYZE; n 0: all tables */
    struct qual_name_list tables;  /* of the others */
    /* DROP_ABSENT: "RULE"; DISCARD: "all", "plans", "sequences", "temp"; CLOSE: the cursor;
     * LISTEN, NOTIFY, WATCH and their opposites: the channel. NULL is ALL or *. */
    const char *name;
    const char *payload;        /* NOTIFY */
    struct expr *where, *after; /* WATCH; each may be NULL */
    enum table_lock_mode mode;  /* LOCK */
    bool nowait;                /* LOCK */
};

enum stmt_kind {
#define PLANNED(kind, ...) kind,
#define SCHEMA_CHANGE      PLANNED
#define UTILITY            PLANNED
#define DELEGATED          PLANNED
#include "sql/parse/stmt_kinds.def"
};

struct stmt {
    enum stmt_kind kind;
    int pos;      /* of its first token */
    size_t begin; /* byte range in the parsed text, without surrounding blanks and the semicolon */
    size_t len;
    int max_param;        /* highest $n that occurs, 0 if none */
    bool locks;           /* FOR UPDATE or the like stands somewhere in it */
    uint64_t fingerprint; /* see fingerprint.h; set in top-level statements only */
    union {
        struct select_stmt *select;
        struct insert_stmt *insert;
        struct update_stmt *update;
        struct delete_stmt *delete;
        struct merge_stmt *merge;
        struct create_table_stmt *create_table;
        struct create_index_stmt *create_index;
        struct drop_stmt *drop;
        struct truncate_stmt *truncate;
        struct alter_table_stmt *alter_table;
        struct sequence_stmt *sequence;
        struct view_stmt *view;
        struct rename_stmt *rename;
        struct owner_stmt *owner;
        struct schema_stmt *schema;
        struct database_stmt *database;
        struct create_as_stmt *create_as;
        struct comment_stmt *comment;
        struct type_stmt *type;
        struct function_stmt *function;
        struct role_stmt *role;
        struct grant_stmt *grant;
        struct alter_cluster_stmt *alter_cluster;
        struct split_stmt *split;
        struct placement_stmt *placement;
        struct job_stmt *job;
        struct backup_stmt *backup;
        struct extension_stmt *extension;
        struct collation_stmt *collation;
        struct publication_stmt *publication;
        struct trigger_stmt *trigger;
        struct policy_stmt *policy;
        struct txn_stmt *txn;
        struct set_stmt *set;
        struct show_stmt *show;
        struct prepare_stmt *prepare;
        struct execute_stmt *execute;
        struct ident deallocate; /* name NULL: ALL */
        struct explain_stmt *explain;
        struct maintenance_stmt *maintenance;
        struct copy_stmt *copy;
        struct call_stmt *call;
        struct declare_stmt *declare;
        struct fetch_stmt *fetch;
    };
};

struct stmt_list {
    struct stmt **items;
    size_t n;
};

#endif
