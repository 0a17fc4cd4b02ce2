/*
 * compiler.h - what the grammar's actions share.
 *
 * An action never fails by return value. The first error is kept in the compiler, which is then fed
 * no more tokens, and each builder returns a usable node. Tokens are named by their index.
 */
#ifndef MRD_SQL_PLPGSQL_COMPILER_H
#define MRD_SQL_PLPGSQL_COMPILER_H

#include "sql/plpgsql/program.h"

enum { NO_TOKEN = -1 };

struct pl_token {
    int kind;         /* PT_... of the grammar; 0 at the end */
    const char *text; /* a folded name, or the content of a string */
    bool is_name, quoted;
    uint32_t begin, end; /* in the source */
    int line;
};

/* The tokens from `first` up to, and without, `end`. */
struct span {
    int first, end;
};

struct spans {
    struct span *items;
    size_t n;
};

struct compiler {
    struct arena *mem;
    struct err *err;
    enum status st;
    const char *source;
    const struct function_def *def;
    struct {
        ARRAY_OF(struct pl_token)
    } tokens;
    int at; /* the token that is being fed */
    struct pl_program *program;
    const struct pl_name *scope;
};

/* The generated parser. */
void *pl_grammarAlloc(void *(*alloc)(size_t), struct compiler *c);
void pl_grammar(void *machine, int kind, int token);
void pl_grammarFree(void *machine, void (*release)(void *));

/* tokens.c */
enum status pl_tokenize(struct compiler *c) MRD_CHECKED;
void pl_fail(struct compiler *c, const char *sqlstate, const char *fmt, ...) MRD_PRINTF(3, 4);
void pl_syntax_error(struct compiler *c, int token);
static inline const struct pl_token *token_at(const struct compiler *c, int token)
{
    return &c->tokens.items[token];
}
static inline bool span_is_empty(struct span s)
{
    return s.first >= s.end;
}
/* Consumes the first token of the span if it is this unquoted word or sign. */
bool span_accept(const struct compiler *c, struct span *io, const char *word);
/* Consumes a name. After a syntax error it returns "". */
const char *span_name(struct compiler *c, struct span *io);
/* Reports a syntax error if tokens are left. */
void span_finish(struct compiler *c, struct span s);
/* Returns the first token of this kind outside parentheses and brackets, or s.end. */
int span_find(const struct compiler *c, struct span s, int kind);
const char *span_text(struct compiler *c, struct span s);
/* Returns an array in the arena with room for one more than its n items. */
void *pl_grow(struct compiler *c, void *items, size_t n, size_t size);
struct spans spans_append(struct compiler *c, struct spans list, struct span s);

/* scope.c */
void scope_open(struct compiler *c, const char *label, const struct pl_stmt *labelled);
/* Closes the scopes up to and including that of the statement, and checks its end label. */
void scope_close(struct compiler *c, const struct pl_stmt *s, int end_label);
void scope_declare(struct compiler *c, const char *name, unsigned slot);
struct pl_variable *declare_fixed(struct compiler *c, const char *name, enum sql_type type);
struct pl_variable *declare_typed(struct compiler *c, int name, struct span type);
void declare_initial(struct compiler *c, struct pl_variable *v, struct span value);
const struct qual_name *declare_collation(struct compiler *c, struct span name);
void declare_alias(struct compiler *c, int name, struct span of);
void declare_cursor(struct compiler *c, int name, enum cursor_scroll scroll, struct spans params,
                    struct span query);
/* Consumes [label.]variable[.field]. */
struct pl_target span_variable(struct compiler *c, struct span *io);
/* Likewise, of a variable that is not constant. */
struct pl_target span_target(struct compiler *c, struct span *io);
/* Consumes a list of targets. */
struct pl_targets span_targets(struct compiler *c, struct span *io);

/* build_sql.c */
struct pl_sql *sql_of_text(struct compiler *c, const char *text, const char *shown);
struct pl_sql *sql_statement(struct compiler *c, struct span s);
struct pl_sql *sql_expression(struct compiler *c, struct span s); /* NULL for an empty span */
struct pl_sql_list sql_expressions(struct compiler *c, struct spans list);
struct pl_query query_static(struct compiler *c, struct span s);
struct pl_query query_dynamic(struct compiler *c, struct span text, struct spans using);
struct pl_stmt *build_sql(struct compiler *c, struct span s);
struct pl_stmt *build_perform(struct compiler *c, int keyword, struct span query);
struct pl_stmt *build_assign(struct compiler *c, struct span s);
struct pl_stmt *build_execute(struct compiler *c, int keyword, struct span text, struct span into,
                              struct spans using);

/* build_control.c */
struct pl_stmt *stmt_at(struct compiler *c, enum pl_kind kind, int token, const char *what);
struct pl_list list_append(struct pl_list list, struct pl_stmt *s);
struct pl_branches branches_append(struct compiler *c, struct pl_branches list,
                                   struct pl_branch branch);
/* Begins a block or loop, and its scope. */
struct pl_stmt *build_scoped(struct compiler *c, enum pl_kind kind, int label, const char *what);
/* Declares SQLSTATE and SQLERRM, and returns the slot of the first. */
unsigned build_handler_scope(struct compiler *c);
struct pl_branch build_handler(struct compiler *c, struct span conditions, struct pl_list body);
struct pl_stmt *build_case(struct compiler *c, int keyword, struct span operand);
/* Compiles a WHEN condition of the innermost CASE. */
struct pl_sql *build_when(struct compiler *c, struct span condition);
struct pl_stmt *build_for_range(struct compiler *c, int label, struct span variable,
                                struct span lower, struct span upper, struct span step);
struct pl_stmt *build_for_query(struct compiler *c, int label, struct span targets,
                                struct pl_query query);
/* FOR over a query or a bound cursor. */
struct pl_stmt *build_for(struct compiler *c, int label, struct span targets, struct span source);
struct pl_stmt *build_foreach(struct compiler *c, int label, struct span targets, int slice,
                              struct span array);
struct pl_stmt *build_exit(struct compiler *c, int keyword, int label, struct span condition);
struct pl_stmt *build_return(struct compiler *c, int keyword, struct span value);
struct pl_stmt *build_return_next(struct compiler *c, int keyword, struct span value);
struct pl_stmt *build_return_query(struct compiler *c, int keyword, struct pl_query query);
struct pl_stmt *build_end_transaction(struct compiler *c, int keyword, struct span options);

/* build_cursor.c */
/* Consumes a bound cursor's name and arguments into s->slot and s->args. */
void span_bound_cursor(struct compiler *c, struct span cursor, struct pl_stmt *s);
/* query.sql is NULL for a bound cursor. */
struct pl_stmt *build_open(struct compiler *c, int keyword, struct span cursor,
                           struct pl_query query);
/* `into` is empty for MOVE. */
struct pl_stmt *build_fetch(struct compiler *c, int keyword, struct span cursor, struct span into);
struct pl_stmt *build_close(struct compiler *c, int keyword, struct span cursor);

/* build_errors.c */
struct pl_stmt *build_raise(struct compiler *c, int keyword, struct spans message,
                            struct spans options);
struct pl_stmt *build_assert(struct compiler *c, int keyword, struct spans args);
struct pl_stmt *build_diagnostics(struct compiler *c, int keyword, struct span area,
                                  struct spans items);
/* Consumes SQLSTATE 'code'. Returns NULL if the span does not begin with that word. */
const char *span_sqlstate(struct compiler *c, struct span *io);

/* compile.c: #variable_conflict and its like. */
void compile_option(struct compiler *c, int name, int value);

#endif
