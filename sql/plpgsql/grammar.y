/*
 * grammar.y - the structure of a PL/pgSQL body.
 *
 * Embedded SQL is a `text`: a run of tokens with balanced brackets, which the SQL parser reads
 * later. Every keyword falls back to WORD where the grammar does not expect it, so a text ends at
 * exactly those keywords that may follow it. For that reason each rule uses `text` directly: a
 * wrapping nonterminal would merge the terminators of all its uses.
 */
%name pl_grammar
%token_prefix PT_
%token_type {int}
%extra_context {struct compiler *c}
%default_type {struct pl_stmt *}
%stack_size 1000
%include {
#include "sql/plpgsql/compiler.h"

#define YYNOERRORRECOVERY 1

static const struct span no_span;
static const struct spans no_spans;

static inline struct span tokens(int first, int last)
{
    return (struct span){first, last + 1};
}
}
%syntax_error { pl_syntax_error(c, c->at); }
%stack_overflow {
    pl_fail(c, SQLSTATE_STATEMENT_TOO_COMPLEX, "function body is nested too deeply");
}

/* TARGET is a name that begins an assignment: see tokens.c. */
%fallback WORD TARGET
  ALIAS ARRAY ASSERT BEGIN BY CASE CLOSE COLLATE COMMIT CONSTANT CONTINUE CURSOR DECLARE DEFAULT
  DIAGNOSTICS ELSE ELSIF END EXCEPTION EXECUTE EXIT FETCH FOR FOREACH GET IF IN INTO IS LOOP MOVE
  NEXT NO NOT NULL OPEN PERFORM QUERY RAISE RETURN REVERSE ROLLBACK SCROLL SLICE THEN USING WHEN
  WHILE.
%fallback OTHER ASSIGN COMMA HASH LABEL_BEGIN LABEL_END RANGE STRING.

%type program {int}
program ::= options block(B) opt_semicolon. {
    c->program->body = list_append(c->program->body, B);
}

%type options {int}
options ::= .
options ::= options HASH WORD(N) WORD(V). { compile_option(c, N, V); }

%type opt_semicolon {int}
opt_semicolon ::= .
opt_semicolon ::= SEMI.

/* Embedded SQL */

%type text {struct span}
text(A) ::= piece(A).
text(A) ::= text(A) piece(P). { A.end = P.end; }

%type piece {struct span}
piece(A) ::= WORD|OTHER(T). { A = tokens(T, T); }
piece(A) ::= LP(L) enclosed RP(R). { A = tokens(L, R); }
piece(A) ::= LB(L) enclosed RB(R). { A = tokens(L, R); }

%type enclosed {int}
enclosed ::= .
enclosed ::= enclosed piece.

%type rest {struct span}
rest(A) ::= SEMI(S). { A = (struct span){S, S}; }
rest(A) ::= text(A) SEMI.

%type texts {struct spans}
texts(A) ::= text(T). { A = spans_append(c, no_spans, T); }
texts(A) ::= texts(A) COMMA text(T). { A = spans_append(c, A, T); }

%type using {struct spans}
using(A) ::= . { A = no_spans; }
using(A) ::= USING texts(L). { A = L; }

/* Blocks */

%type label {int}
label(A) ::= . { A = NO_TOKEN; }
label(A) ::= LABEL_BEGIN WORD(N) LABEL_END. { A = N; }

%type opt_name {int}
opt_name(A) ::= . { A = NO_TOKEN; }
opt_name(A) ::= WORD(A).

block(A) ::= block_body(A) END opt_name(N). { scope_close(c, A, N); }
block(A) ::= block_body(A) exception(S) handlers(H) END opt_name(N). {
    A->slot = S;
    A->branches = H;
    scope_close(c, A, N);
}
block_body(A) ::= block_begin(A) statements(L). { A->body = L; }
block_begin(A) ::= block_label(A) opt_declarations BEGIN(B). {
    A->line = token_at(c, B)->line;
    A->declared.end = (unsigned)c->program->n_variables;
}
block_label(A) ::= label(L). {
    A = build_scoped(c, PL_BLOCK, L, "statement block");
    A->declared.first = (unsigned)c->program->n_variables;
}

%type exception {unsigned}
exception(A) ::= EXCEPTION. { A = build_handler_scope(c); }

%type handlers {struct pl_branches}
handlers(A) ::= WHEN text(C) THEN statements(L). {
    A = branches_append(c, (struct pl_branches){0}, build_handler(c, C, L));
}
handlers(A) ::= handlers(A) WHEN text(C) THEN statements(L). {
    A = branches_append(c, A, build_handler(c, C, L));
}

/* Declarations */

%type opt_declarations {int}
opt_declarations ::= .
opt_declarations ::= DECLARE declarations.

%type declarations {int}
declarations ::= .
declarations ::= declarations DECLARE.
declarations ::= declarations declaration.

%type declaration {int}
declaration ::= WORD(N) constant(K) text(T) collation(C) not_null(U) initial(I) SEMI. {
    struct pl_variable *v = declare_typed(c, N, T);

    v->constant = K;
    v->collation = C;
    v->not_null = U;
    declare_initial(c, v, I);
}
declaration ::= WORD(N) ALIAS FOR text(T) SEMI. { declare_alias(c, N, T); }
declaration ::= WORD(N) scroll(S) CURSOR cursor_params(P) FOR|IS text(Q) SEMI. {
    declare_cursor(c, N, S, P, Q);
}

%type constant {bool}
constant(A) ::= . { A = false; }
constant(A) ::= CONSTANT. { A = true; }

%type collation {const struct qual_name *}
collation(A) ::= . { A = NULL; }
collation(A) ::= COLLATE text(T). { A = declare_collation(c, T); }

%type not_null {bool}
not_null(A) ::= . { A = false; }
not_null(A) ::= NOT NULL. { A = true; }

%type initial {struct span}
initial(A) ::= . { A = no_span; }
initial(A) ::= ASSIGN|DEFAULT text(T). { A = T; }

%type scroll {enum cursor_scroll}
scroll(A) ::= . { A = CURSOR_SCROLL_UNSET; }
scroll(A) ::= SCROLL. { A = CURSOR_SCROLL; }
scroll(A) ::= NO SCROLL. { A = CURSOR_NO_SCROLL; }

%type cursor_params {struct spans}
cursor_params(A) ::= . { A = no_spans; }
cursor_params(A) ::= LP texts(L) RP. { A = L; }

/* Statements */

%type statements {struct pl_list}
statements(A) ::= . { A = (struct pl_list){0}; }
statements(A) ::= statements(A) statement(S). { A = list_append(A, S); }

statement(A) ::= block(A) SEMI.
statement(A) ::= NULL(K) SEMI. { A = stmt_at(c, PL_NULL, K, "NULL"); }
statement(A) ::= TARGET(T) text(R) SEMI. { A = build_assign(c, (struct span){T, R.end}); }
statement(A) ::= WORD(W) rest(R). { A = build_sql(c, (struct span){W, R.end}); }
statement(A) ::= PERFORM(K) rest(Q). { A = build_perform(c, K, Q); }
statement(A) ::= COMMIT|ROLLBACK(K) rest(R). { A = build_end_transaction(c, K, R); }

statement(A) ::= EXECUTE(K) text(T) using(U) SEMI. { A = build_execute(c, K, T, no_span, U); }
statement(A) ::= EXECUTE(K) text(T) INTO text(I) using(U) SEMI. {
    A = build_execute(c, K, T, I, U);
}
statement(A) ::= EXECUTE(K) text(T) USING texts(U) INTO text(I) SEMI. {
    A = build_execute(c, K, T, I, U);
}

/* Conditionals */

statement(A) ::= if_branches(A) otherwise(E) END IF SEMI. {
    if (E != NULL)
        A->branches = branches_append(c, A->branches, (struct pl_branch){.body = E->body});
}
if_branches(A) ::= IF(K) text(C) THEN statements(L). {
    A = stmt_at(c, PL_IF, K, "IF");
    A->branches = branches_append(
        c, A->branches, (struct pl_branch){.condition = sql_expression(c, C), .body = L});
}
if_branches(A) ::= if_branches(A) ELSIF text(C) THEN statements(L). {
    A->branches = branches_append(
        c, A->branches, (struct pl_branch){.condition = sql_expression(c, C), .body = L});
}

otherwise(A) ::= . { A = NULL; }
otherwise(A) ::= ELSE(K) statements(L). {
    A = stmt_at(c, PL_NULL, K, "ELSE");
    A->body = L;
}

statement(A) ::= case_head(A) case_branches(B) otherwise(E) END CASE SEMI. {
    A->branches = E == NULL ? B : branches_append(c, B, (struct pl_branch){.body = E->body});
    scope_close(c, A, NO_TOKEN);
}
case_head(A) ::= CASE(K). { A = build_case(c, K, no_span); }
case_head(A) ::= CASE(K) text(T). { A = build_case(c, K, T); }

%type case_branches {struct pl_branches}
case_branches(A) ::= WHEN text(C) THEN statements(L). {
    A = branches_append(c, (struct pl_branches){0},
                        (struct pl_branch){.condition = build_when(c, C), .body = L});
}
case_branches(A) ::= case_branches(A) WHEN text(C) THEN statements(L). {
    A = branches_append(c, A, (struct pl_branch){.condition = build_when(c, C), .body = L});
}

/* Loops */

statement(A) ::= loop_head(A) statements(L) END LOOP opt_name(N) SEMI. {
    A->body = L;
    scope_close(c, A, N);
}
loop_head(A) ::= label(L) LOOP(K). {
    A = build_scoped(c, PL_LOOP, L, "LOOP");
    A->line = token_at(c, K)->line;
}
loop_head(A) ::= label(L) WHILE(K) text(C) LOOP. {
    A = build_scoped(c, PL_LOOP, L, "WHILE");
    A->line = token_at(c, K)->line;
    A->expr = sql_expression(c, C);
}
loop_head(A) ::= label(L) FOR text(V) IN text(F) RANGE text(T) step(S) LOOP. {
    A = build_for_range(c, L, V, F, T, S);
}
loop_head(A) ::= label(L) FOR text(V) IN REVERSE text(F) RANGE text(T) step(S) LOOP. {
    A = build_for_range(c, L, V, F, T, S);
    A->reverse = true;
}
loop_head(A) ::= label(L) FOR text(V) IN text(Q) LOOP. { A = build_for(c, L, V, Q); }
loop_head(A) ::= label(L) FOR text(V) IN EXECUTE text(T) using(U) LOOP. {
    A = build_for_query(c, L, V, query_dynamic(c, T, U));
}
loop_head(A) ::= label(L) FOREACH text(V) slice(S) IN ARRAY text(E) LOOP. {
    A = build_foreach(c, L, V, S, E);
}

%type step {struct span}
step(A) ::= . { A = no_span; }
step(A) ::= BY text(T). { A = T; }

%type slice {int}
slice(A) ::= . { A = NO_TOKEN; }
slice(A) ::= SLICE OTHER(N). { A = N; }

statement(A) ::= EXIT|CONTINUE(K) opt_name(N) SEMI. { A = build_exit(c, K, N, no_span); }
statement(A) ::= EXIT|CONTINUE(K) opt_name(N) WHEN text(C) SEMI. { A = build_exit(c, K, N, C); }

/* Results */

statement(A) ::= RETURN(K) rest(V). { A = build_return(c, K, V); }
statement(A) ::= RETURN(K) NEXT rest(V). { A = build_return_next(c, K, V); }
statement(A) ::= RETURN(K) QUERY text(Q) SEMI. { A = build_return_query(c, K, query_static(c, Q)); }
statement(A) ::= RETURN(K) QUERY EXECUTE text(T) using(U) SEMI. {
    A = build_return_query(c, K, query_dynamic(c, T, U));
}

/* Errors and diagnostics */

statement(A) ::= RAISE(K) using(U) SEMI. { A = build_raise(c, K, no_spans, U); }
statement(A) ::= RAISE(K) texts(M) using(U) SEMI. { A = build_raise(c, K, M, U); }
statement(A) ::= ASSERT(K) texts(L) SEMI. { A = build_assert(c, K, L); }
statement(A) ::= GET(K) DIAGNOSTICS texts(L) SEMI. { A = build_diagnostics(c, K, no_span, L); }
statement(A) ::= GET(K) WORD(W) DIAGNOSTICS texts(L) SEMI. {
    A = build_diagnostics(c, K, tokens(W, W), L);
}

/* Cursors */

statement(A) ::= OPEN(K) text(C) SEMI. { A = build_open(c, K, C, (struct pl_query){0}); }
statement(A) ::= OPEN(K) text(C) FOR text(Q) SEMI. { A = build_open(c, K, C, query_static(c, Q)); }
statement(A) ::= OPEN(K) text(C) FOR EXECUTE text(T) using(U) SEMI. {
    A = build_open(c, K, C, query_dynamic(c, T, U));
}
statement(A) ::= FETCH(K) text(C) INTO text(I) SEMI. { A = build_fetch(c, K, C, I); }
statement(A) ::= MOVE(K) text(C) SEMI. { A = build_fetch(c, K, C, no_span); }
statement(A) ::= CLOSE(K) text(C) SEMI. { A = build_close(c, K, C); }
