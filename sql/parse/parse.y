/*
 * parse.y - the grammar: PostgreSQL's dialect, one statement at a time. The parts follow in parse_expr.y,
 * parse_query.y, parse_define.y, parse_object.y and parse_session.y, which the build appends in this order.
 *
 * One token of look-ahead, no conflicts; the lexer joins the few words that would need two. Words that the
 * grammar knows but PostgreSQL does not reserve fall back to identifiers. Actions only build nodes (see
 * parse_int.h); rules carry an explicit precedence mark wherever lemon's choice (the first token that has one)
 * is not the operator.
 */
%name sql_grammar
%token_prefix TK_
%token_type {struct token}
%extra_context {struct parser *p}
%default_type {int}
%stack_size 0
%include {
#include <string.h>

#include <stdlib.h>

#include "base/check.h"
#include "sql/parse/ast_explain.h"
#include "sql/parse/parse_int.h"

#define YYNOERRORRECOVERY 1

static const struct qual_name *collation_named(struct parser *p, struct ident_list dotted)
{
    struct qual_name *name = arena_alloc(p->mem, sizeof *name);

    *name = qual_of(p, dotted);
    return name;
}

/* A COLLATE around the whole expression belongs to the index, as one behind it does. */
static void index_column_collate(struct index_column *io, const struct qual_name *collation)
{
    for (; io->expr->kind == EXPR_COLLATE; io->expr = io->expr->collate.arg)
        collation = collation != NULL ? collation : &io->expr->collate.collation;
    io->collation = collation;
}

static inline struct ident_list one_ident(struct parser *p, struct ident id)
{
    return ident_add(p, (struct ident_list){NULL, 0}, id);
}

static inline struct stmt *channel_stmt_new(struct parser *p, enum stmt_kind kind,
                                            const char *channel)
{
    struct stmt *s = maintenance_new(p, kind, (struct qual_name_list){NULL, 0});

    s->maintenance->name = channel;
    s->maintenance->payload = "";
    return s;
}

static inline struct expr_list one_expr(struct parser *p, struct expr *e)
{
    return list_add(p, (struct expr_list){NULL, 0}, e);
}

static inline struct expr_list two_exprs(struct parser *p, struct expr *a, struct expr *b)
{
    return list_add(p, one_expr(p, a), b);
}
}
%syntax_error { parser_syntax_error(p, &TOKEN); }
%stack_overflow { parser_fail(p, SQLSTATE_STATEMENT_TOO_COMPLEX, 0, "statement is too complex"); }

%fallback ID ROWS_LA EXCLUDE_LA
  ABORT ACTION ADD AFTER ALTER ALWAYS AT AUTHORIZATION BEFORE BEGIN BY CACHE CASCADE CHAIN CHARACTERISTICS CHECKPOINT CLOSE
  COMMENT COMMIT COMMITTED CONCURRENTLY CONFLICT CONSTRAINTS CONTINUE COPY CURRENT CYCLE DATA DEALLOCATE DECLARE DEFERRED DELETE
  DISCARD DOMAIN DOUBLE DROP ENUM ESCAPE EXCLUDE EXECUTE EXPLAIN EXPRESSION FILTER FIRST FOLLOWING FORCE FREEZE GENERATED GROUPS IDENTITY IF ILIKE
  IMMEDIATE INCLUDE INCREMENT INDEX INHERIT INSERT INTERLEAVE INTERVAL_FIELD ISOLATION JOB_VERB KEY LAST LEFT LEVEL LOCAL
  LOCK LOCKED MATCH MATCHED MATERIALIZED MERGE MAXVALUE MINVALUE MOVE NAMES NEXT NO NORMALIZED NOTHING NOWAIT NULLS OF OPERATOR ORDINALITY OTHERS OVER
  OVERLAPS OVERRIDING OWNED PARTIAL PARTITION PLANS PRECEDING PREPARE RANGE READ REASSIGN RECURSIVE REINDEX RELEASE RENAME REPEATABLE REPLACE
  REFRESH RESET RESTART RESTRICT REVOKE RIGHT ROLE ROLLBACK ROWS SAVEPOINT SCHEMA SEARCH SEQUENCE SEQUENCES SERIALIZABLE SESSION SET
  SHARE SHOW SIMPLE SKIP START STORED SYSTEM TEMP TEMPORARY TIES TRANSACTION TRUNCATE TYPE UNBOUNDED UNCOMMITTED UNKNOWN
  UNLISTEN UNLOGGED UPDATE VACUUM VALID VALIDATE VALUE VARYING VERBOSE VIEW WITHIN WITHOUT WORK WRITE ZONE.

%nonassoc SET.
%left UNION EXCEPT.
%left INTERSECT.
%right NAMED.
%left OR.
%left AND.
%right NOT.
%nonassoc IS ISNULL NOTNULL.
%nonassoc LT GT EQ LE GE NE.
%nonassoc BETWEEN IN LIKE ILIKE SIMILAR NOT_LA.
%nonassoc ESCAPE.
%left OVERLAPS.
%nonassoc ID PARTITION.
%left OP OPERATOR.
%left PLUS MINUS.
%left STAR SLASH PERCENT.
%left CARET.
%left AT.
%left COLLATE.
%right UMINUS.
%left LB RB.
%left LP RP.
%left TYPECAST.
%left DOT.
%left JOIN CROSS LEFT FULL RIGHT INNER NATURAL.

/* Any word whatever, as a label after AS. */
%token_class anyword
  ID|ABORT|ACTION|ADD|AFTER|ALL|ALTER|ALWAYS|ANALYZE|AND|ANY|ARRAY|AS|ASC|ASYMMETRIC|AT|AUTHORIZATION|BEFORE|BEGIN|BETWEEN|BIT
  |BOTH|BY|CACHE|CASCADE|CASE|CAST|CHAIN|CHAR|CHARACTER|CHARACTERISTICS|CHECK|CHECKPOINT|CLOSE|COLLATE|COLUMN
  |COMMENT|COMMIT|COMMITTED|CONCURRENTLY|CONFLICT|CONSTRAINT|CONSTRAINTS|CONTINUE|COPY|CREATE|CROSS|CURRENT|CURRENT_CATALOG
  |CURRENT_DATE|CURRENT_ROLE|CURRENT_SCHEMA|CURRENT_TIME|CURRENT_TIMESTAMP|CURRENT_USER|CYCLE|DATA|DEALLOCATE|DECLARE
  |DEFAULT|DEFERRABLE|DEFERRED|DELETE|DESC|DISCARD|DISTINCT|DO|DOMAIN|DOUBLE|DROP|ELSE|END|ENUM|ESCAPE|EXCEPT|EXCLUDE|EXECUTE|EXISTS
  |EXPLAIN|EXPRESSION|EXTRACT|FALSE|FETCH|FILTER|FIRST|FOLLOWING|FOR|FORCE|FOREIGN|FREEZE|FROM|FULL|GENERATED|GRANT|GROUP|GROUPS|HAVING
  |IDENTITY|IF|ILIKE|IMMEDIATE|IN|INCLUDE|INCREMENT|INDEX|INHERIT|INITIALLY|INNER|INSERT|INTERSECT|INTERVAL|INTO
  |IS|ISNULL|ISOLATION|JOIN|KEY|LAST|LATERAL|LEADING|LEFT|LEVEL|LIKE|LIMIT|LOCAL|LOCALTIME|LOCALTIMESTAMP|LOCK|LOCKED
  |MATCH|MATCHED|MATERIALIZED|MERGE|MAXVALUE|MINVALUE|MOVE|NAMES|NATIONAL|NATURAL|NCHAR|NEXT|NO|NORMALIZED|NOT|NOTHING|NOTNULL|NOT_LA|NOWAIT
  |NULL|NULLS|OF|OFFSET|ON|ONLY|OPERATOR|OR|ORDER|ORDINALITY|OTHERS|OUTER|OVER|OVERLAPS|OVERLAY|OVERRIDING|OWNED
  |PARTIAL|PARTITION|PLACING|PLANS|POSITION|PRECEDING|PRECISION|PREPARE|PRIMARY|RANGE|READ|REASSIGN|RECURSIVE|REFERENCES|REINDEX|RELEASE|RENAME
  |REFRESH|REPEATABLE|REPLACE|RESERVED|RESET|RESTART|RESTRICT|RETURNING|REVOKE|RIGHT|ROLE|ROLLBACK|ROW|ROWS|SAVEPOINT|SCHEMA
  |SEARCH|SELECT|SEQUENCE|SEQUENCES|SERIALIZABLE|SESSION|SESSION_USER|SET|SETOF|SHARE|SHOW|SIMILAR|SIMPLE|SKIP|SOME
  |START|STORED|SUBSTRING|SYMMETRIC|SYSTEM|TABLE|TEMP|TEMPORARY|THEN|TIES|TIME|TIMESTAMP|TO|TRAILING|TRANSACTION
  |TRIM|TRUE|TRUNCATE|TYPE|UNBOUNDED|UNCOMMITTED|UNION|UNIQUE|UNKNOWN|UNLISTEN|UNLOGGED|UPDATE|USER|USING|VACUUM|VALID|VALIDATE
  |TABLESAMPLE|VALUE|VALUES|VARIADIC|VARYING|VERBOSE|VIEW|WHEN|WHERE|WINDOW|WITH|WITHIN|WITHOUT|WORK|WRITE|ZONE.

%start_symbol cmd
cmd ::= stmt(S). { p->result = S; }
cmd ::= WANT_EXPR expr(E). { p->expr_result = E; }

%type stmt {struct stmt *}
stmt(A) ::= dml(S). { A = select_into(p, S); }
stmt(A) ::= create_as(A).
stmt(A) ::= create_table(A).
stmt(A) ::= create_index(A).
stmt(A) ::= drop(A).
stmt(A) ::= truncate(A).
stmt(A) ::= alter_table(A).
stmt(A) ::= split(A).
stmt(A) ::= placement(A).
stmt(A) ::= sequence(A).
stmt(A) ::= view(A).
stmt(A) ::= schema(A).
stmt(A) ::= rename_object(A).
stmt(A) ::= owner(A).
stmt(A) ::= comment(A).
stmt(A) ::= user_type(A).
stmt(A) ::= role(A).
stmt(A) ::= alter_cluster(A).
stmt(A) ::= job(A).
stmt(A) ::= transaction(A).
stmt(A) ::= set(A).
stmt(A) ::= show(A).
stmt(A) ::= prepare(A).
stmt(A) ::= execute(A).
stmt(A) ::= deallocate(A).
stmt(A) ::= explain(A).
stmt(A) ::= maintenance(A).
stmt(A) ::= copy(A).
stmt(A) ::= declare(A).
stmt(A) ::= fetch(A).

/* What PREPARE, EXPLAIN and WITH may hold. */
%type dml {struct stmt *}
dml(A) ::= select(S). { A = stmt_new(p, STMT_SELECT, S); }
dml(A) ::= insert(A).
dml(A) ::= update(A).
dml(A) ::= delete(A).
dml(A) ::= merge(A).

/* ---- names ---- */

%type colid {struct ident}
colid(A) ::= ID(T). { A = ident_of(T); }
colid(A) ::= colword(T). { A = ident_of(T); }
%type colword {struct token}
colword(A) ::= BIT(A).
colword(A) ::= CHAR(A).
colword(A) ::= CHARACTER(A).
colword(A) ::= DOUBLE(A).
colword(A) ::= EXTRACT(A).
colword(A) ::= INTERVAL(A).
colword(A) ::= NATIONAL(A).
colword(A) ::= NCHAR(A).
colword(A) ::= OVERLAY(A).
colword(A) ::= POSITION(A).
colword(A) ::= PRECISION(A).
colword(A) ::= ROW(A).
colword(A) ::= SETOF(A).
colword(A) ::= SUBSTRING(A).
colword(A) ::= TIME(A).
colword(A) ::= TIMESTAMP(A).
colword(A) ::= TRIM(A).

%type label {struct ident}
label(A) ::= anyword(T). { A = ident_of(T); }

%type dotted {struct ident_list}
%type qdotted {struct ident_list}
dotted(A) ::= colid(N). { A = one_ident(p, N); }
dotted(A) ::= qdotted(A).
qdotted(A) ::= dotted(D) DOT ID(N). { A = ident_add(p, D, ident_of(N)); }

%type relation {struct qual_name}
relation(A) ::= dotted(D). { A = qual_of(p, D); }
%type relations {struct qual_name_list}
relations(A) ::= relation(R). { A = qual_add(p, (struct qual_name_list){NULL, 0}, R); }
relations(A) ::= relations(L) COMMA relation(R). { A = qual_add(p, L, R); }

%type names {struct ident_list}
names(A) ::= colid(N). { A = one_ident(p, N); }
names(A) ::= names(L) COMMA colid(N). { A = ident_add(p, L, N); }
%type opt_names {struct ident_list}
opt_names(A) ::= . { A = (struct ident_list){NULL, 0}; }
opt_names(A) ::= LP names(L) RP. { A = L; }
