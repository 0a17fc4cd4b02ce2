/*
 * parse_object.y - what has a name beside tables and indexes: sequences, views, schemas and types. Part of the grammar: see parse.y.
 */

%type sequence {struct stmt *}
sequence(A) ::= create_sequence(A).
%type create_sequence {struct stmt *}
create_sequence(A) ::= CREATE opt_temp(T) SEQUENCE opt_if_not_exists(E) relation(R) opt_options(L). {
    struct sequence_stmt *s = arena_zalloc(p->mem, sizeof *s);

    *s = (struct sequence_stmt){.name = R, .if_exists = E != 0, .options = L};
    s->temporary = T == PERSISTENCE_TEMPORARY;
    A = stmt_new(p, STMT_CREATE_SEQUENCE, s);
}
sequence(A) ::= ALTER SEQUENCE opt_if_exists(E) relation(R) sequence_options(L). {
    struct sequence_stmt *s = arena_zalloc(p->mem, sizeof *s);

    *s = (struct sequence_stmt){.name = R, .if_exists = E != 0, .options = L};
    A = stmt_new(p, STMT_ALTER_SEQUENCE, s);
}
/* Every sequence is durable, and none is published, so this changes nothing. */
sequence(A) ::= ALTER SEQUENCE opt_if_exists(E) relation(R) SET logging. {
    struct sequence_stmt *s = arena_zalloc(p->mem, sizeof *s);

    *s = (struct sequence_stmt){.name = R, .if_exists = E != 0};
    A = stmt_new(p, STMT_ALTER_SEQUENCE, s);
}
logging ::= UNLOGGED.
logging ::= ID(W). {
    if (strcmp(W.str, "logged") != 0)
        parser_syntax_error(p, &W);
}
sequence(A) ::= SECURITY ID(W) FOR ID(P) ON SEQUENCE relation(R) IS SCONST(L). {
    A = sequence_label_new(p, W, P, R, L);
}
sequence(A) ::= SECURITY ID(W) FOR ID(P) ON ID|TABLE|VIEW|MATERIALIZED|TYPE|DOMAIN
                role_words(L). {
    A = block_label_new(p, W, P, L);
}

%type view {struct stmt *}
view(A) ::= CREATE opt_temp(T) view_body(V). {
    A = V;
    A->view->temporary = T == PERSISTENCE_TEMPORARY;
}
view(A) ::= CREATE OR REPLACE opt_temp(T) view_body(V). {
    A = V;
    A->view->temporary = T == PERSISTENCE_TEMPORARY;
    A->view->replace = true;
}
%type view_body {struct stmt *}
view_body(A) ::= VIEW relation(R) opt_names(N) view_options(O) AS select(S) view_check(K). {
    A = view_new(p, R, N, S);
    A->view->check = K;
    A->view->options = O;
}
view_body(A) ::= RECURSIVE(T) VIEW relation(R) LP names(N) RP view_options(O) AS select(S) view_check(K). {
    A = view_new(p, R, N, view_recursion(p, R, N, S));
    A->view->check = K;
    A->view->options = O;
    if (A->view->check != VIEW_CHECK_NONE)
        parser_fail(p, SQLSTATE_FEATURE_NOT_SUPPORTED, T.pos,
                    "WITH CHECK OPTION not supported on recursive views");
}
%type view_options {struct table_options}
view_options(A) ::= . { A = (struct table_options){NULL, 0}; }
view_options(A) ::= WITH LP storages(L) RP. { A = L; }
%type view_check {enum view_check}
view_check(A) ::= . { A = VIEW_CHECK_NONE; }
view_check(A) ::= WITH CHECK ID(O). { A = view_check_of(p, NULL, O); }
view_check(A) ::= WITH LOCAL(W) CHECK ID(O). { A = view_check_of(p, &W, O); }
view_check(A) ::= WITH ID(W) CHECK ID(O). { A = view_check_of(p, &W, O); }

create_as(A) ::= CREATE MATERIALIZED VIEW opt_if_not_exists(E) relation(R) opt_names(N)
                 view_options(O) AS select(S) opt_data(D). {
    A = create_as_new(p, R, N, stmt_new(p, STMT_SELECT, S));
    A->create_as->kind = CREATE_AS_MATVIEW;
    A->create_as->options = O;
    A->create_as->if_not_exists = E != 0;
    A->create_as->no_data = D != 0;
}
create_as(A) ::= REFRESH MATERIALIZED VIEW opt_concurrently(C) relation(R) opt_data(D). {
    A = create_as_new(p, R, (struct ident_list){NULL, 0}, NULL);
    A->create_as->kind = CREATE_AS_REFRESH;
    A->create_as->concurrently = C != 0;
    A->create_as->no_data = D != 0;
}
alter_table(A) ::= ALTER MATERIALIZED VIEW opt_if_exists(E) relation(R) matview_actions(L). {
    L->table = R;
    L->if_exists = E != 0;
    L->matview = true;
    A = stmt_new(p, STMT_ALTER_TABLE, L);
}
%type matview_actions {struct alter_table_stmt *}
matview_actions(A) ::= alter_actions(A).
matview_actions(A) ::= rename(X). { A = alter_add(p, NULL, X); }
rename_object(A) ::= ALTER MATERIALIZED VIEW opt_if_exists(E) relation(R) SET SCHEMA colid(N). {
    A = rename_new(p, DROP_MATVIEW, R, N.name, E != 0);
    A->rename->to_schema = true;
}
owner(A) ::= ALTER MATERIALIZED VIEW opt_if_exists(E) relation(R) ID(W) TO owner_role(O). {
    A = owner_new(p, DROP_MATVIEW, W, R, E != 0, O);
}
comment(A) ::= COMMENT ON anyword(K) colid(W) dotted(N) IS comment_text(T). {
    K.str = arena_printf(p->mem, "%s %s", K.str, W.name);
    A = comment_new(p, K, N, T.str);
}

%type schema {struct stmt *}
schema(A) ::= CREATE SCHEMA opt_if_not_exists(E) colid(N). { A = schema_new(p, N, E != 0); }
schema(A) ::= CREATE SCHEMA opt_if_not_exists(E) colid(N) AUTHORIZATION owner_role(O). {
    A = schema_new(p, N, E != 0);
    A->schema->owner = role_copy(p, O);
}
schema(A) ::= CREATE SCHEMA opt_if_not_exists(E) AUTHORIZATION owner_role(O). {
    A = schema_new(p, (struct ident){O.name, O.pos}, E != 0);
    A->schema->owner = role_copy(p, O);
}
schema(A) ::= schema(A) schema_element(E). { schema_add(p, A->schema, E); }
%type schema_element {struct stmt *}
schema_element(A) ::= create_table(A).
schema_element(A) ::= create_index(A).
schema_element(A) ::= create_sequence(A).
schema_element(A) ::= view(A).

%type comment {struct stmt *}
comment(A) ::= COMMENT ON anyword(K) dotted(N) IS SCONST(T). { A = comment_new(p, K, N, T.str); }
comment(A) ::= COMMENT ON anyword(K) dotted(N) IS NULL. { A = comment_new(p, K, N, NULL); }
comment(A) ::= COMMENT ON anyword(K) colid(C) ON dotted(N) IS comment_text(T). {
    K.str = strcmp(K.str, "constraint") == 0 ? "table" : ""; /* a trigger, a rule */
    A = comment_new(p, K, N, T.str);
    A->comment->constraint = C.name;
}
%type comment_text {struct token}
comment_text(A) ::= SCONST(A).
comment_text(A) ::= NULL(T). { A = T; A.str = NULL; }

%type rename_object {struct stmt *}
rename_object(A) ::= ALTER SCHEMA colid(O) RENAME TO colid(N). {
    A = rename_new(p, DROP_SCHEMA, (struct qual_name){.name = O.name, .pos = O.pos}, N.name, false);
}
rename_object(A) ::= ALTER SEQUENCE opt_if_exists(E) relation(R) RENAME TO colid(N). {
    A = rename_new(p, DROP_SEQUENCE, R, N.name, E != 0);
}
rename_object(A) ::= ALTER VIEW opt_if_exists(E) relation(R) RENAME TO colid(N). {
    A = rename_new(p, DROP_VIEW, R, N.name, E != 0);
}
rename_object(A) ::= ALTER VIEW opt_if_exists(E) relation(R) RENAME opt_column colid(O) TO colid(N). {
    A = rename_new(p, DROP_VIEW, R, N.name, E != 0);
    A->rename->column = O.name;
}
rename_object(A) ::= ALTER TABLE opt_if_exists(E) dml_relation(R) SET SCHEMA colid(N). {
    A = rename_new(p, DROP_TABLE, R, N.name, E != 0);
    A->rename->to_schema = true;
}
rename_object(A) ::= ALTER SEQUENCE opt_if_exists(E) relation(R) SET SCHEMA colid(N). {
    A = rename_new(p, DROP_SEQUENCE, R, N.name, E != 0);
    A->rename->to_schema = true;
}
rename_object(A) ::= ALTER VIEW opt_if_exists(E) relation(R) SET SCHEMA colid(N). {
    A = rename_new(p, DROP_VIEW, R, N.name, E != 0);
    A->rename->to_schema = true;
}

rename_object(A) ::= ALTER TYPE relation(R) RENAME TO colid(N). {
    A = rename_new(p, DROP_TYPE, R, N.name, false);
}
rename_object(A) ::= ALTER TYPE relation(R) SET SCHEMA colid(N). {
    A = rename_new(p, DROP_TYPE, R, N.name, false);
    A->rename->to_schema = true;
}

rename_object(A) ::= ALTER DOMAIN relation(R) RENAME TO colid(N). {
    A = rename_new(p, DROP_DOMAIN, R, N.name, false);
}
rename_object(A) ::= ALTER DOMAIN relation(R) SET SCHEMA colid(N). {
    A = rename_new(p, DROP_DOMAIN, R, N.name, false);
    A->rename->to_schema = true;
}

%type owner {struct stmt *}
owner(A) ::= ALTER TABLE opt_if_exists(E) dml_relation(R) ID(W) TO owner_role(O). {
    A = owner_new(p, DROP_TABLE, W, R, E != 0, O);
}
owner(A) ::= ALTER INDEX opt_if_exists(E) relation(R) ID(W) TO owner_role(O). {
    A = owner_new(p, DROP_INDEX, W, R, E != 0, O);
}
owner(A) ::= ALTER SEQUENCE opt_if_exists(E) relation(R) ID(W) TO owner_role(O). {
    A = owner_new(p, DROP_SEQUENCE, W, R, E != 0, O);
}
owner(A) ::= ALTER VIEW opt_if_exists(E) relation(R) ID(W) TO owner_role(O). {
    A = owner_new(p, DROP_VIEW, W, R, E != 0, O);
}
owner(A) ::= ALTER TYPE relation(R) ID(W) TO owner_role(O). {
    A = owner_new(p, DROP_TYPE, W, R, false, O);
}
owner(A) ::= ALTER DOMAIN relation(R) ID(W) TO owner_role(O). {
    A = owner_new(p, DROP_DOMAIN, W, R, false, O);
}
owner(A) ::= ALTER SCHEMA colid(N) ID(W) TO owner_role(O). {
    A = owner_new(p, DROP_SCHEMA, W, (struct qual_name){.name = N.name, .pos = N.pos}, false, O);
}
%type owner_role {struct role_name}
owner_role(A) ::= colid(N). { A = (struct role_name){ROLE_NAMED, N.name, N.pos}; }
owner_role(A) ::= CURRENT_ROLE(T). { A = (struct role_name){ROLE_CURRENT, T.str, T.pos}; }
owner_role(A) ::= CURRENT_USER(T). { A = (struct role_name){ROLE_CURRENT, T.str, T.pos}; }
owner_role(A) ::= SESSION_USER(T). { A = (struct role_name){ROLE_SESSION, T.str, T.pos}; }

/* Word by word: parse_role.c. */
%type role {struct stmt *}
role(A) ::= CREATE role_kind(K) role_words(L). { A = role_stmt_new(p, ROLE_CREATE, K, L); }
role(A) ::= CREATE ID(W) role_words(L). { A = database_new(p, W, false, L); }
role(A) ::= DROP ID(W) role_words(L). { A = database_new(p, W, true, L); }
role(A) ::= DROP CAST|FOREIGN(W) role_words(L). { A = database_new(p, W, true, L); }
role(A) ::= ALTER role_kind(K) role_words(L). { A = role_stmt_new(p, ROLE_ALTER, K, L); }
role(A) ::= DROP role_kind(K) role_words(L). { A = role_stmt_new(p, ROLE_DROP, K, L); }
role(A) ::= GRANT role_words(L). { A = grant_new(p, false, L); }
role(A) ::= REVOKE role_words(L). { A = grant_new(p, true, L); }
role(A) ::= ALTER DEFAULT ID(W) role_words(L). { A = default_rights_new(p, W, L); }
role(A) ::= REASSIGN OWNED BY role_words(L). { A = owned_new(p, OWNED_REASSIGN, L); }
role(A) ::= DROP OWNED BY role_words(L). { A = owned_new(p, OWNED_DROP, L); }
%type role_kind {struct token}
role_kind(A) ::= ROLE(A).
role_kind(A) ::= USER(A).
role_kind(A) ::= GROUP(A).
%type role_words {struct token_list}
role_words(A) ::= role_word(T). { A = token_add(p, (struct token_list){NULL, 0}, T); }
role_words(A) ::= role_words(L) role_word(T). { A = token_add(p, L, T); }
%type role_word {struct token}
role_word(A) ::= anyword(A).
role_word(A) ::= SCONST(A).
role_word(A) ::= ICONST(A).
role_word(A) ::= FCONST(A).
role_word(A) ::= EQ(A).
role_word(A) ::= MINUS(A).
role_word(A) ::= PLUS|STAR|OP|LB|RB|WITH_LA(T). { A = T; }
role_word(A) ::= COMMA(A).
role_word(A) ::= DOT(A).
role_word(A) ::= LP(A).
role_word(A) ::= RP(A).
role_word(A) ::= POLICY(A).

%type user_type {struct stmt *}
user_type(A) ::= CREATE DOMAIN relation(R) opt_as_word typename(T) column_quals(Q). {
    Q->name = (struct ident){R.name, R.pos};
    Q->type = *T;
    A = type_stmt_new(p, STMT_CREATE_TYPE, R, (struct ident_list){NULL, 0});
    A->type->domain = Q;
}
user_type(A) ::= ALTER DOMAIN relation(R) domain_action(X). {
    A = type_stmt_new(p, STMT_ALTER_TYPE, R, (struct ident_list){NULL, 0});
    A->type->action = X;
}
opt_as_word ::= .
opt_as_word ::= AS.
%type domain_action {struct alter_action *}
domain_action(A) ::= SET(T) DEFAULT expr(E). {
    A = action_new(p, ALTER_SET_DEFAULT, (struct ident){NULL, 0}, T.pos);
    A->expr = E;
}
domain_action(A) ::= DROP(T) DEFAULT. {
    A = action_new(p, ALTER_DROP_DEFAULT, (struct ident){NULL, 0}, T.pos);
}
domain_action(A) ::= SET(T) NOT NULL. {
    A = action_new(p, ALTER_SET_NOT_NULL, (struct ident){NULL, 0}, T.pos);
}
domain_action(A) ::= DROP(T) NOT NULL. {
    A = action_new(p, ALTER_DROP_NOT_NULL, (struct ident){NULL, 0}, T.pos);
}
domain_action(A) ::= ADD(T) table_constraint(C). {
    A = action_new(p, ALTER_ADD_CONSTRAINT, (struct ident){C->name, C->pos}, T.pos);
    A->constraint = *C;
}
domain_action(A) ::= DROP(T) CONSTRAINT opt_if_exists(E) colid(N) drop_behavior(B). {
    A = action_new(p, ALTER_DROP_CONSTRAINT, N, T.pos);
    A->if_exists = E != 0;
    A->cascade = B != 0;
}
domain_action(A) ::= VALIDATE(T) CONSTRAINT colid(N). {
    A = action_new(p, ALTER_VALIDATE_CONSTRAINT, N, T.pos);
}
domain_action(A) ::= RENAME(T) CONSTRAINT colid(O) TO colid(N). {
    A = action_new(p, ALTER_RENAME_CONSTRAINT, O, T.pos);
    A->new_name = N.name;
}
user_type(A) ::= CREATE TYPE relation(R) AS ENUM LP opt_labels(L) RP. {
    A = type_stmt_new(p, STMT_CREATE_TYPE, R, L);
}
user_type(A) ::= ALTER TYPE relation(R) ADD VALUE opt_if_not_exists(E) SCONST(T) label_place(L). {
    A = type_stmt_new(p, STMT_ALTER_TYPE, R, one_ident(p, ident_of(T)));
    A->type->if_not_exists = E != 0;
    A->type->neighbour = L.str;
    A->type->after = L.kind == TK_AFTER;
}
user_type(A) ::= ALTER TYPE relation(R) RENAME VALUE SCONST(O) TO SCONST(N). {
    A = type_stmt_new(p, STMT_ALTER_TYPE, R, ident_add(p, one_ident(p, ident_of(O)), ident_of(N)));
    A->type->change = TYPE_RENAME_VALUE;
}
user_type(A) ::= CREATE TYPE relation(R) AS LP opt_attributes(L) RP. {
    A = attributes_stmt(p, STMT_CREATE_TYPE, R, L);
}
user_type(A) ::= ALTER TYPE relation(R) attribute_actions(L). {
    A = attributes_stmt(p, STMT_ALTER_TYPE, R, L);
}
user_type(A) ::= ALTER TYPE relation(R) RENAME(T) attribute_word colid(O) TO colid(N) drop_behavior. {
    struct alter_action *x = action_new(p, ALTER_RENAME_COLUMN, O, T.pos);

    x->new_name = N.name;
    A = attributes_stmt(p, STMT_ALTER_TYPE, R, attribute_add(p, NULL, x));
}
%type opt_attributes {struct type_stmt *}
opt_attributes(A) ::= . { A = arena_zalloc(p->mem, sizeof *A); }
opt_attributes(A) ::= attributes(A).
%type attributes {struct type_stmt *}
attributes(A) ::= attribute(X). { A = attribute_add(p, NULL, X); }
attributes(A) ::= attributes(L) COMMA attribute(X). { A = attribute_add(p, L, X); }
%type attribute {struct alter_action *}
attribute(A) ::= colid(N) typename(T) opt_collate(C). {
    A = action_new(p, ALTER_ADD_COLUMN, N, N.pos);
    A->collation = C;
    A->type = T;
}
%type attribute_actions {struct type_stmt *}
attribute_actions(A) ::= attribute_action(X) drop_behavior. { A = attribute_add(p, NULL, X); }
attribute_actions(A) ::= attribute_actions(L) COMMA attribute_action(X) drop_behavior. {
    A = attribute_add(p, L, X);
}
%type attribute_action {struct alter_action *}
attribute_action(A) ::= ADD attribute_word attribute(X). { A = X; }
attribute_action(A) ::= DROP(T) attribute_word opt_if_exists(E) colid(N). {
    A = action_new(p, ALTER_DROP_COLUMN, N, T.pos);
    A->if_exists = E != 0;
}
attribute_action(A) ::= ALTER(T) attribute_word colid(N) opt_set_data TYPE typename(Y) opt_collate(C). {
    A = action_new(p, ALTER_TYPE, N, T.pos);
    A->collation = C;
    A->type = Y;
}
attribute_word ::= ID(W). { attribute_word(p, W); }
%type opt_labels {struct ident_list}
opt_labels(A) ::= . { A = (struct ident_list){NULL, 0}; }
opt_labels(A) ::= labels(A).
%type labels {struct ident_list}
labels(A) ::= SCONST(T). { A = one_ident(p, ident_of(T)); }
labels(A) ::= labels(L) COMMA SCONST(T). { A = ident_add(p, L, ident_of(T)); }
%type label_place {struct token}
label_place(A) ::= . { A = (struct token){.str = NULL}; }
label_place(A) ::= BEFORE SCONST(T). { A = T; A.kind = TK_BEFORE; }
label_place(A) ::= AFTER SCONST(T). { A = T; A.kind = TK_AFTER; }

%type opt_options {struct sequence_options}
opt_options(A) ::= . { A = (struct sequence_options){NULL, 0}; }
opt_options(A) ::= sequence_options(A).
%type sequence_options {struct sequence_options}
sequence_options(A) ::= sequence_option(O). {
    A = sequence_add(p, (struct sequence_options){NULL, 0}, O);
}
sequence_options(A) ::= sequence_options(L) sequence_option(O). { A = sequence_add(p, L, O); }

%type sequence_option {struct sequence_option}
sequence_option(A) ::= AS(T) typename(N). {
    A = (struct sequence_option){.kind = SEQUENCE_AS, .type = N, .pos = T.pos};
}
sequence_option(A) ::= CACHE(T) number(V). { A = sequence_number(SEQUENCE_CACHE, V, T.pos); }
sequence_option(A) ::= CYCLE(T). { A = sequence_word(SEQUENCE_CYCLE, true, T.pos); }
sequence_option(A) ::= NO(T) CYCLE. { A = sequence_word(SEQUENCE_CYCLE, false, T.pos); }
sequence_option(A) ::= INCREMENT(T) opt_by number(V). {
    A = sequence_number(SEQUENCE_INCREMENT, V, T.pos);
}
sequence_option(A) ::= MAXVALUE(T) number(V). { A = sequence_number(SEQUENCE_MAX, V, T.pos); }
sequence_option(A) ::= MINVALUE(T) number(V). { A = sequence_number(SEQUENCE_MIN, V, T.pos); }
sequence_option(A) ::= NO(T) MAXVALUE. { A = sequence_number(SEQUENCE_MAX, NULL, T.pos); }
sequence_option(A) ::= NO(T) MINVALUE. { A = sequence_number(SEQUENCE_MIN, NULL, T.pos); }
sequence_option(A) ::= OWNED(T) BY dotted(N). {
    A = (struct sequence_option){.kind = SEQUENCE_OWNED, .owner = N, .pos = T.pos};
}
sequence_option(A) ::= START(T) opt_with_word number(V). {
    A = sequence_number(SEQUENCE_START, V, T.pos);
}
sequence_option(A) ::= RESTART(T). { A = sequence_number(SEQUENCE_RESTART, NULL, T.pos); }
sequence_option(A) ::= RESTART(T) opt_with_word number(V). {
    A = sequence_number(SEQUENCE_RESTART, V, T.pos);
}
sequence_option(A) ::= SEQUENCE(T) ID(W) relation(R). { A = sequence_name(p, T, W, R); }
sequence_option(A) ::= ID(T). { A = sequence_own_word(p, T); }
opt_by ::= .
opt_by ::= BY.
opt_with_word ::= .
opt_with_word ::= WITH.
