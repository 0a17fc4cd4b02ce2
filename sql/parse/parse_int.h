/*
 * parse_int.h - the parser's inside: what the grammar's actions and the files that serve them share.
 *
 * An action never fails by return value: the first error is kept in the parser, which then is fed no further
 * token. Builders always return a usable node, so that the rest of a reduction can go on. They keep the height
 * of what they build below SQL_NESTING_MAX.
 */
#ifndef MRD_SQL_PARSE_INT_H
#define MRD_SQL_PARSE_INT_H

#include "base/arena.h"
#include "base/arena_array.h"
#include "base/status.h"
#include "sql/parse/ast.h"
#include "sql/parse/ast_partition.h"
#include "sql/parse/ast_sample.h"
#include "sql/parse/fingerprint.h"
#include "sql/parse/lex.h"
#include "sql/parse/parse.h"

struct parser {
    struct arena *mem;
    struct err *err;
    enum status st; /* the first error */
    struct bytes text;
    struct stmt *result;      /* of the statement being parsed */
    struct expr *expr_result; /* of sql_parse_expr() */
    int max_param;
    bool locks;
    bool wants_expr;                /* the text is an expression */
    bool kept;                      /* see sql_parse_kept() */
    uint32_t begin;                 /* where the statement that is fed stands in the text */
    struct fingerprint fingerprint; /* of that statement */
};

/* The generated parser. */
void *sql_grammarAlloc(void *(*alloc)(size_t), struct parser *p);
void sql_grammar(void *machine, int kind, struct token token);
void sql_grammarFree(void *machine, void (*release)(void *));

/* Counts open brackets in *nesting, to bound the grammar's stack before any node is built. */
void parser_check_nesting(struct parser *p, const struct token *t, int *nesting);
/* Returns where that count starts for a statement. */
int parser_initial_nesting(const struct token *first);

/* Keeps the first error. */
void parser_fail(struct parser *p, const char *sqlstate, int pos, const char *fmt, ...)
    MRD_PRINTF(4, 5);
void parser_syntax_error(struct parser *p, const struct token *t);
/* parse_later.c: the grammar stopped at t, in a statement or clause of PostgreSQL that is not here yet: says so with 0A000. */
bool parser_refuse_later(struct parser *p, const struct token *t);

/* What UPDATE and DELETE are about: a condition, or the row at which a cursor is. */
struct dml_where {
    struct expr *where;
    const char *cursor;
};

struct token_list {
    struct token *items;
    size_t n;
};
struct token_list token_add(struct parser *p, struct token_list l, struct token t); /* words.c */
/* parse_cluster.c: ALTER what words. */
struct stmt *split_stmt_new(struct parser *p, struct qual_name of, struct token word,
                            const struct select_stmt *at);
struct stmt *default_rights_new(struct parser *p, struct token what, struct token_list words);
struct stmt *alter_database_new(struct parser *p, struct token_list words);
/* CREATE or DROP what: a database, or something that is always there, or never. */
struct stmt *database_new(struct parser *p, struct token what, bool drops, struct token_list words);
struct stmt *alter_cluster_new(struct parser *p, struct token what, struct token_list words);
/* parse_cursor.c: DECLARE and FETCH, whose words are names as well. `query` is the token before the query. */
struct stmt *declare_new(struct parser *p, struct ident name, struct token_list words,
                         struct token before_query, struct select_stmt *select);
struct stmt *fetch_new(struct parser *p, struct token_list words, bool move);
/* CANCEL, PAUSE and RESUME are words of ours, not PostgreSQL's: keywords as the first one of a statement only. */
bool is_job_verb(const struct token *t);
/* YEAR, MONTH ... behind INTERVAL, its literal, or TO; before: kinds of the last token and the one before that. */
bool is_interval_field(const struct token *t, const int before[2]);
/* parse_placement.c: SET PLACEMENT (...), of which `how` is what stands in the parentheses, or RESET and that word. */
struct stmt *placement_new(struct parser *p, enum placed_kind kind, struct qual_name name,
                           bool if_exists, struct token how);
struct stmt *show_create_new(struct parser *p, struct token kind, struct ident_list name);
struct stmt *show_placement_new(struct parser *p, struct token topic, struct token word,
                                struct token kind, struct qual_name name);
struct stmt *job_stmt_new(struct parser *p, struct token verb, struct token what, struct token id);

/* parse_role.c: {CREATE | ALTER | DROP} {ROLE | USER | GROUP} words, {GRANT | REVOKE} words. */
struct stmt *role_stmt_new(struct parser *p, enum role_act act, struct token what,
                           struct token_list words);
/* parse_backup.c: the statements of ast_backup.h. `first` has been read, and lx is after it. */
bool backup_stmt_begins(struct parser *p, const struct token *first, struct lexer lx);
enum status backup_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                             struct token *out_last, bool *out_more) MRD_CHECKED;
/* parse_collation.c: likewise, the statements of ast_collation.h. */
bool collation_stmt_begins(const struct token *first, struct lexer lx);
enum status collation_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                                struct token *out_last, bool *out_more);
/* parse_extension.c: likewise, the statements of ast_extension.h. */
bool extension_stmt_begins(const struct token *first, struct lexer lx);
enum status extension_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                                struct token *out_last, bool *out_more);

/* parse_publication.c: likewise, the statements of ast_publication.h. */
bool publication_stmt_begins(const struct token *first, struct lexer lx);
enum status publication_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                                  struct token *out_last, bool *out_more) MRD_CHECKED;
/* parse_trigger.c: likewise, the statements of ast_trigger.h. */
bool trigger_stmt_begins(const struct token *first, struct lexer lx);
enum status trigger_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                              struct token *out_last, bool *out_more) MRD_CHECKED;
/* parse_policy.c: likewise, the statements of ast_policy.h. */
bool policy_stmt_begins(const struct token *first, struct lexer lx);
enum status policy_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                             struct token *out_last, bool *out_more) MRD_CHECKED;
/* {ENABLE | DISABLE | [NO] FORCE} ROW LEVEL SECURITY. `no` may be NULL. */
struct alter_action *alter_row_security_new(struct parser *p, const struct token *no,
                                            struct token verb, struct token last);
/* {ENABLE | DISABLE} [mode] TRIGGER name. mode and name may be NULL. */
struct alter_action *alter_triggers_new(struct parser *p, struct token verb,
                                        const struct token *mode, struct token noun,
                                        const char *name);
/* Returns the timestamp of SET TRANSACTION SNAPSHOT 'name', as AS OF SYSTEM TIME takes it. */
struct expr *snapshot_time(struct parser *p, struct token word, struct token name);
struct replica_clause {
    enum replica_identity kind;
    const char *index;
};
/* parse_function.c: statements about functions, which the grammar never sees. `first` has been read; lx stands behind it. */
bool function_stmt_begins(struct parser *p, const struct token *first, struct lexer lx);
/* Up to a semicolon (*out_more) or the end, into p->result. */
enum status function_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                               struct token *out_last, bool *out_more) MRD_CHECKED;
/* parse_call.c: DO and CALL, likewise. */
bool call_stmt_begins(const struct parser *p, const struct token *first);
enum status call_stmt_read(struct parser *p, struct lexer *lx, struct token first,
                           struct token *out_last, bool *out_more) MRD_CHECKED;
struct stmt *grant_new(struct parser *p, bool revoke, struct token_list words);
const struct role_name *role_copy(struct parser *p, struct role_name name);
/* parse_grant.c: {GRANT | REVOKE} ... ON ..., {REASSIGN | DROP} OWNED BY words. */
struct stmt *grant_on_new(struct parser *p, bool revoke, struct token_list words);
struct stmt *owned_new(struct parser *p, enum grant_act act, struct token_list words);

/* Appends to an array of `n` items of `size` bytes that grows by doubling in the arena; returns the array, with
 * room for one more. */
void *vec_grow(struct parser *p, void *items, size_t n, size_t size);

/* ---- names and lists ---- */
struct ident ident_of(struct token t);
struct ident_list ident_add(struct parser *p, struct ident_list l, struct ident id);
/* qualifier.c: fails unless the first part is the session's database. */
void check_database(struct parser *p, struct ident_list parts);
/* a.b.c to a qualified name; 42601 if there are too many parts. */
struct qual_name qual_of(struct parser *p, struct ident_list parts);
struct qual_name_list qual_add(struct parser *p, struct qual_name_list l, struct qual_name q);
struct expr_list list_add(struct parser *p, struct expr_list l, struct expr *e);
struct target_list target_add(struct parser *p, struct target_list l, struct target t);
struct sort_list sort_add(struct parser *p, struct sort_list l, struct sort_item s);
/* ORDER BY (a, b): a, b. */
struct sort_list sort_spread(struct parser *p, struct sort_list l, struct sort_item s);
struct from_list from_add(struct parser *p, struct from_list l, struct from_item *f);
struct set_list set_add(struct parser *p, struct set_list l, struct set_item s);
struct ident part_column(const struct expr *part); /* a of a[1][2] */
struct set_list set_concat(struct parser *p, struct set_list a, struct set_list b);

/* ---- expressions ---- */
struct expr *expr_new(struct parser *p, enum expr_kind kind, int pos);
/* e's height counts this child; NULL is fine. */
void expr_grow(struct parser *p, struct expr *e, const struct expr *child);
void expr_grow_list(struct parser *p, struct expr *e, struct expr_list children);
struct expr *expr_int(struct parser *p, int64_t v, int pos);
struct expr *expr_number(struct parser *p, struct token t);
struct expr *expr_string(struct parser *p, const char *s, int pos);
struct expr *expr_bits(struct parser *p, const char *s, int pos); /* b0101, or x5 */
struct expr *expr_bool(struct parser *p, bool v, int pos);
struct expr *expr_null(struct parser *p, int pos);
struct expr *expr_param(struct parser *p, struct token t);
struct expr *expr_column(struct parser *p, struct ident_list names);
struct expr *expr_star(struct parser *p, struct ident_list names, int pos);
struct expr *expr_op(struct parser *p, const char *op, struct expr *left, struct expr *right,
                     int pos);
/* Operators that do not chain: 42601 at `t` if `left` is one of the level and not in parentheses. The grammar
 * cannot refuse it itself: lemon drops the error of a %nonassoc where it keeps every look-ahead apart. */
enum nonassoc { NONASSOC_NONE, NONASSOC_COMPARE, NONASSOC_IS, NONASSOC_LIKE };
void expr_single(struct parser *p, const struct expr *left, enum nonassoc level,
                 const struct token *t);
struct expr *expr_compare(struct parser *p, struct token op, struct expr *left, struct expr *right);
struct expr *expr_negate(struct parser *p, struct expr *arg, int pos);
struct expr *expr_logic(struct parser *p, enum expr_kind kind, struct expr *left,
                        struct expr *right, int pos);
/* x IS [NOT] [form] NORMALIZED; form may be NULL. */
struct expr *expr_is_normalized(struct parser *p, struct expr *x, const struct token *form,
                                bool negated, struct token is);
/* In normalize(x, NFD) the second argument is a word, not a column. */
void func_take_normal_form(struct parser *p, struct expr *func);
struct expr *expr_unary(struct parser *p, enum expr_kind kind, struct expr *arg, int pos);
struct expr *expr_test(struct parser *p, struct expr *arg, enum test_kind test, bool negated,
                       int pos);
struct expr *expr_distinct(struct parser *p, struct expr *left, struct expr *right, bool negated,
                           int pos);
struct expr *expr_between(struct parser *p, struct expr *arg, struct expr *low, struct expr *high,
                          int pos);
struct expr *expr_like(struct parser *p, enum like_kind like, struct expr *arg,
                       struct expr *pattern, struct expr *escape, int pos);
/* The operator that x LIKE ANY (...) compares with; 0A000 for SIMILAR. */
const char *like_sign(struct parser *p, const struct token *word, bool negated);
struct expr *expr_negated(struct expr *e); /* NOT LIKE, NOT IN, NOT BETWEEN: sets `negated` */
struct expr *expr_grouping_sets(struct parser *p, struct expr_list sets, int pos);
struct expr *expr_of_list(struct parser *p, enum expr_kind kind, struct expr_list list, int pos);
struct expr *expr_in_list(struct parser *p, struct expr_list list, int pos);
/* The `IN (...)` half gets its left side. */
struct expr *expr_in(struct parser *p, struct expr *left, struct expr *in, int pos);
struct expr *expr_subquery(struct parser *p, enum subquery_kind kind, struct select_stmt *select,
                           int pos);
struct expr *expr_quantified(struct parser *p, struct expr *left, const char *op, bool all,
                             struct select_stmt *select, int pos);
struct expr *expr_any_array(struct parser *p, struct expr *left, const char *op, bool all,
                            struct expr *array, int pos);
struct expr *expr_case_when(struct parser *p, struct expr *kase, struct expr *when,
                            struct expr *then);
struct expr *expr_cast(struct parser *p, struct expr *arg, struct type_name *type, int pos);
struct expr *expr_subscript(struct parser *p, struct expr *arg, struct expr *low, struct expr *high,
                            int pos);
/* parse_composite.c. `s` may be NULL in attribute_add(). */
struct type_stmt *attribute_add(struct parser *p, struct type_stmt *s,
                                const struct alter_action *x);
struct stmt *attributes_stmt(struct parser *p, enum stmt_kind kind, struct qual_name name,
                             struct type_stmt *s);
void attribute_word(struct parser *p, struct token word);

struct expr *expr_field(struct parser *p, struct expr *arg, const char *name, int pos);
struct expr *expr_collate(struct parser *p, struct expr *arg, struct qual_name collation, int pos);
struct call_name {
    struct ident_list parts;
    bool is_word; /* It has neither quotes nor a schema, so it may be a keyword. */
};
/* name(args); COALESCE and its like become their own kinds. `end` is the closing parenthesis. */
struct expr *expr_func(struct parser *p, struct call_name name, struct expr_list args,
                       struct token end);
struct expr *expr_func_form(struct parser *p, const char *name, enum func_form form,
                            struct expr_list args, int pos);
/* Marks that the order to come stands in WITHIN GROUP; 42601 where the call has an order or DISTINCT. */
void func_within(struct parser *p, struct expr *func);
struct expr *func_modify(struct parser *p, struct expr *func, struct sort_list within,
                         struct expr *filter, struct window_def *over);

/* parse_window.c */
/* 42P20 if no frame can begin and end there. */
struct frame_clause *frame_new(struct parser *p, struct frame_bound start, struct frame_bound end);
/* ROWS start: to the current row. */
struct frame_clause *frame_to_current(struct parser *p, struct frame_bound start);
struct window_def *window_new(struct parser *p, struct window_def def);
/* Calls fn for each expression in it. */
void window_each_expr(const struct window_def *w, void (*fn)(void *arg, struct expr *e), void *arg);

/* ---- types ---- */
struct type_name *type_new(struct parser *p, const char *name, int pos);
struct type_name *type_generic(struct parser *p, struct ident_list names, struct expr_list mods);
/* YEAR, or YEAR TO MONTH, as modifiers: (fields, digits of seconds). */
struct expr_list interval_mods(struct parser *p, struct token first, struct token last,
                               const struct token *digits);
struct type_name *type_bits(struct parser *p, bool varying, struct expr_list mods, int pos);
struct type_name *type_char(struct parser *p, bool varying, struct expr_list mods, int pos);

/* ---- queries ---- */
struct select_stmt *select_new(struct parser *p, enum select_kind kind, int pos);
/* To be called when all parts of a SELECT_PLAIN or SELECT_VALUES stand. */
struct select_stmt *select_done(struct parser *p, struct select_stmt *s);
struct select_stmt *select_values_add(struct parser *p, struct select_stmt *s, struct expr_list row,
                                      int pos);
struct select_stmt *select_setop(struct parser *p, enum setop_kind op, bool all,
                                 struct select_stmt *left, struct select_stmt *right, int pos);

/* ORDER BY, LIMIT and locking as they follow a query, each at most once. */
struct select_tail {
    struct sort_list order_by;
    struct expr *limit;
    struct expr *offset;
    bool has_limit;
    bool has_offset;
    bool with_ties;
    struct locking_list locking;
};
struct select_tail *tail_new(struct parser *p);
struct select_stmt *select_add_tail(struct parser *p, struct select_stmt *s,
                                    const struct select_tail *tail, const struct with_clause *with);
struct locking_list locking_add(struct parser *p, struct locking_list l, struct locking k);

struct from_item *from_new(struct parser *p, enum from_kind kind, int pos);
struct from_item *from_alias(struct from_item *f, const struct alias *a);
struct from_item *from_subquery(struct parser *p, struct select_stmt *s, bool lateral, int pos);
/* One more call for f, which may be NULL; so may `columns`. */
struct from_item *from_func(struct parser *p, struct from_item *f, struct expr *call,
                            const struct alias *columns);
/* One more column with its type for a, which may be NULL. */
struct alias *alias_add_typed(struct parser *p, struct alias *a, struct ident name,
                              const struct type_name *type);
struct from_item *from_join(struct parser *p, enum join_kind kind, struct from_item *left,
                            struct from_item *right, int pos);
void from_grow(struct parser *p, struct from_item *f, int depth);
struct alias *alias_new(struct parser *p, struct ident name, struct ident_list columns);
struct with_clause *with_add(struct parser *p, struct with_clause *w, struct cte c);

/* ---- statements ---- */
struct stmt *stmt_new(struct parser *p, enum stmt_kind kind, void *body);
/* To be called when all parts of an INSERT, UPDATE or DELETE stand. */
struct stmt *dml_done(struct parser *p, struct stmt *s);
/* parse_merge.c */
struct merge_when *merge_action(struct parser *p, enum merge_act act);
struct merge_when *merge_inserts(struct parser *p, const struct insert_stmt *row, int pos);
struct merge_stmt *merge_add(struct parser *p, struct merge_stmt *m, const struct merge_when *w);
struct set_list set_row(struct parser *p, struct ident_list columns, struct expr *value, int pos);

/* One item of CREATE TABLE's list: one of them. */
struct table_element {
    struct column_def *column;
    struct table_constraint *constraint;
    struct table_like *like;
};
/* One more INCLUDING part or EXCLUDING part. */
unsigned like_parts(struct parser *p, unsigned parts, struct token word, struct token part);
/* The `_add` of statement parts make the statement with the first part. */
struct create_table_stmt *table_element(struct parser *p, struct create_table_stmt *t,
                                        const struct table_element *e);
struct column_constraint *constraint_new(struct parser *p, enum column_constraint_kind kind,
                                         int pos);
struct column_def *column_add(struct parser *p, struct column_def *d,
                              const struct column_constraint *c);
/* What may stand behind a constraint: kinds of a token. */
enum constraint_attr {
    ATTR_DEFERRABLE,
    ATTR_NOT_DEFERRABLE,
    ATTR_DEFERRED,
    ATTR_IMMEDIATE,
    ATTR_NOT_VALID,
    ATTR_NO_INHERIT
};
/* Of the column's last constraint. */
struct column_def *column_attribute(struct parser *p, struct column_def *d, struct token attr);
struct table_constraint *constraint_attributes(struct parser *p, struct table_constraint *c,
                                               struct token_list attrs);
/* Of a table's or a column's storage, where the word is one of those: nothing changes. */
struct alter_action *alter_storage(struct parser *p, struct token word, const char *const *words,
                                   int pos);
struct alter_action *action_new(struct parser *p, enum alter_kind kind, struct ident name, int pos);
/* ALTER COLUMN ... SET (...) and RESET (...): hints for PostgreSQL's planner, which are ignored. */
struct alter_action *alter_column_options(struct parser *p, struct ident column,
                                          struct table_options options, int pos);
struct stmt *reindex_all_new(struct parser *p, enum reindex_scope scope, struct ident name,
                             int pos);
struct create_index_stmt *index_add(struct parser *p, struct create_index_stmt *x,
                                    const struct index_column *c);
struct alter_table_stmt *alter_add(struct parser *p, struct alter_table_stmt *a,
                                   const struct alter_action *action);
/* What CREATE SCHEMA makes besides; its name gets the schema's. */
void schema_add(struct parser *p, struct schema_stmt *s, struct stmt *element);
/* 22023 for an option that no index of PostgreSQL has, or no B-tree if `method` is NULL. */
void check_index_options(struct parser *p, const char *method, struct table_options options);
bool is_created_with_table(struct table_options index_options);
enum { OPTIONS_MAX = 1000 }; /* of a list, in which each is compared with all others */
/* Fails the parse and returns false if the list is full. */
bool option_fits(struct parser *p, size_t n_before, int pos);
struct table_options option_add(struct parser *p, struct table_options l, struct table_option o);
struct sequence_options sequence_add(struct parser *p, struct sequence_options l,
                                     struct sequence_option o);
struct sequence_option sequence_number(enum sequence_option_kind kind, const struct expr *value,
                                       int pos);
struct sequence_option sequence_word(enum sequence_option_kind kind, bool on, int pos);
/* SEQUENCE NAME name */
struct sequence_option sequence_name(struct parser *p, struct token t, struct token word,
                                     struct qual_name name);
/* One that ALTER COLUMN ... SET may have: 42601. */
struct sequence_option identity_option(struct parser *p, struct sequence_option o);
/* SECURITY LABEL FOR meridian ON SEQUENCE, as the ALTER SEQUENCE that it stands for. */
struct stmt *sequence_label_new(struct parser *p, struct token word, struct token provider,
                                struct qual_name name, struct token label);
/* The label of another object, as the DO that it stands for. `words` follow the object's kind. */
struct stmt *block_label_new(struct parser *p, struct token word, struct token provider,
                             struct token_list words);
/* An option that is ours alone, and no keyword. */
struct sequence_option sequence_own_word(struct parser *p, struct token t);
/* CREATE RECURSIVE VIEW: WITH RECURSIVE name (columns) AS (select) SELECT columns FROM name */
struct select_stmt *view_recursion(struct parser *p, struct qual_name name,
                                   struct ident_list columns, struct select_stmt *select);
/* WITH [how] CHECK option; how may be NULL. */
enum view_check view_check_of(struct parser *p, const struct token *how, struct token option);
struct stmt *view_new(struct parser *p, struct qual_name name, struct ident_list columns,
                      struct select_stmt *select);
struct stmt *rename_new(struct parser *p, enum drop_kind kind, struct qual_name name,
                        const char *to, bool if_exists);
/* ALTER kind name `word` TO a role; 42601 if the word is not OWNER. */
struct stmt *owner_new(struct parser *p, enum drop_kind kind, struct token word,
                       struct qual_name name, bool if_exists, struct role_name to);
struct stmt *type_stmt_new(struct parser *p, enum stmt_kind kind, struct qual_name name,
                           struct ident_list labels);
struct stmt *schema_new(struct parser *p, struct ident name, bool if_not_exists);
struct stmt *create_as_new(struct parser *p, struct qual_name name, struct ident_list columns,
                           const struct stmt *query);
/* SELECT ... INTO as a statement is CREATE TABLE AS. */
/* select_stmt.into points to the name in one of these. */
struct into_clause {
    struct qual_name name;
    bool unlogged;
};
struct qual_name *into_new(struct parser *p, struct qual_name name, enum persistence persistence);
struct stmt *select_into(struct parser *p, struct stmt *s);
struct stmt *comment_new(struct parser *p, struct token kind, struct ident_list name,
                         const char *text);
struct stmt *txn_new(struct parser *p, enum txn_kind kind, struct txn_modes modes);
/* What b says wins over a. */
struct txn_modes modes_merge(struct parser *p, struct txn_modes a, struct txn_modes b);
struct stmt *set_new(struct parser *p, enum set_kind kind, const char *name,
                     struct expr_list values);
struct expr *set_word(struct parser *p, struct token t);
struct stmt *show_new(struct parser *p, const char *name, const char *arg);
struct prepare_stmt *prepare_type(struct parser *p, struct prepare_stmt *s,
                                  const struct type_name *t);
/* words.str is what follows IN: "row exclusive mode". */
enum table_lock_mode lock_mode_named(struct parser *p, struct token words);
struct explain_stmt *explain_option(struct parser *p, struct explain_stmt *x, struct token name,
                                    const char *value);
struct stmt *explain_new(struct parser *p, struct explain_stmt *options, struct stmt *target);
/* Counts the tokens between EXPLAIN, which the lexer has just read, and its statement. */
size_t explain_count_options(struct lexer ahead);
/* Returns whether this is EXPLAIN of a statement that begins as a schema change does. */
bool explain_change_begins(const struct token *first, struct lexer ahead);
struct analyzed_list analyzed_add(struct parser *p, struct analyzed_list l, struct qual_name table,
                                  struct ident_list columns);
struct stmt *analyze_new(struct parser *p, enum stmt_kind kind, struct analyzed_list tables);
struct stmt *maintenance_new(struct parser *p, enum stmt_kind kind, struct qual_name_list tables);
/* parse_copy.c */
struct copy_end {
    struct token word; /* STDIN, STDOUT, PROGRAM */
    const char *file;  /* or NULL */
};
struct copy_list {
    struct copy_option *items;
    size_t n;
};
struct copy_list copy_add(struct parser *p, struct copy_list l, struct copy_option o);
/* Of the spelling without parentheses: a word alone, one with a value, FORCE QUOTE. */
struct copy_option copy_old_word(struct parser *p, struct token name);
struct copy_option copy_old_value(struct parser *p, struct token name, struct token value);
struct copy_option copy_old_force(struct parser *p, struct token force, struct token what,
                                  struct ident_list columns);
struct stmt *copy_new(struct parser *p, struct token way, struct copy_end end,
                      struct copy_list options);
const char *dotted_text(struct parser *p, struct ident_list names);

/* parse_partition.c */
const struct partition_by *partition_by_new(struct parser *p, struct ident strategy,
                                            const struct create_index_stmt *key);
struct partition_for *partition_for_new(struct parser *p, enum partition_strategy strategy,
                                        int pos);
void partition_hash_option(struct parser *p, struct partition_for *f, struct token name,
                           struct token value);
struct stmt *alter_partition_new(struct parser *p, enum alter_kind kind, struct token verb,
                                 struct qual_name parent, struct qual_name partition);

/* parse_insert.c: `s` is NULL for the first item, and `part` for a whole column. */
struct insert_stmt *insert_add_column(struct parser *p, struct insert_stmt *s, struct ident name,
                                      const struct expr *part);
/* parse_sample.c */
struct from_item *from_sample(struct parser *p, struct from_item *table,
                              struct table_sample sample);

#endif
