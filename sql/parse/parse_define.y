/*
 * parse_define.y - tables and indexes. Part of the grammar: see parse.y.
 */

/* ---- definition ---- */

%type create_table {struct stmt *}
create_table(A) ::= CREATE opt_temp(T) TABLE opt_if_not_exists(E) relation(R) LP opt_elements(L) RP partition_by(B) opt_storage(O) on_commit(C) opt_interleave(I). {
    L->partition_by = B;
    L->table = R;
    L->interleave = I;
    L->options = O;
    L->temporary = T == PERSISTENCE_TEMPORARY;
    L->unlogged = T == PERSISTENCE_UNLOGGED;
    L->if_not_exists = E != 0;
    L->on_commit = (enum on_commit)C;
    A = stmt_new(p, STMT_CREATE_TABLE, L);
}
/* As Spanner has it, with and without the comma. */
%type opt_interleave {struct references *}
opt_interleave(A) ::= . { A = NULL; }
opt_interleave(A) ::= interleave(A).
opt_interleave(A) ::= COMMA interleave(I). { A = I; }
%type interleave {struct references *}
interleave(A) ::= INTERLEAVE IN ID(P) relation(R) on_delete(K). {
    if (strcmp(P.str, "parent") != 0)
        parser_syntax_error(p, &P);
    A = arena_zalloc(p->mem, sizeof *A);
    A->table = R;
    A->on_delete = (enum fk_action)K;
}
on_delete(A) ::= . { A = FK_NO_ACTION; }
on_delete(A) ::= ON DELETE CASCADE. { A = FK_CASCADE; }
on_delete(A) ::= ON DELETE NO ACTION. { A = FK_NO_ACTION; }
%type table_source {struct stmt *}
table_source(A) ::= select(S). { A = stmt_new(p, STMT_SELECT, S); }
table_source(A) ::= execute(A).
%type create_as {struct stmt *}
create_as(A) ::= CREATE opt_temp(T) TABLE opt_if_not_exists(E) relation(R) opt_names(N) opt_storage(O) on_commit(C) AS table_source(S) opt_data(D). {
    A = create_as_new(p, R, N, S);
    A->create_as->options = O;
    A->create_as->temporary = T == PERSISTENCE_TEMPORARY;
    A->create_as->unlogged = T == PERSISTENCE_UNLOGGED;
    A->create_as->if_not_exists = E != 0;
    A->create_as->no_data = D != 0;
    A->create_as->on_commit = (enum on_commit)C;
}
on_commit(A) ::= . { A = ON_COMMIT_UNSET; }
on_commit(A) ::= ON COMMIT DROP. { A = ON_COMMIT_DROP; }
on_commit(A) ::= ON COMMIT DELETE ROWS. { A = ON_COMMIT_DELETE; }
on_commit(A) ::= ON COMMIT ID(T) ROWS. {
    A = ON_COMMIT_PRESERVE;
    if (strcmp(T.str, "preserve") != 0)
        parser_syntax_error(p, &T);
}
opt_data(A) ::= . { A = 0; }
opt_data(A) ::= WITH DATA. { A = 0; }
opt_data(A) ::= WITH NO DATA. { A = 1; }
opt_temp(A) ::= . { A = PERSISTENCE_LOGGED; }
opt_temp(A) ::= UNLOGGED. { A = PERSISTENCE_UNLOGGED; }
opt_temp(A) ::= TEMP. { A = PERSISTENCE_TEMPORARY; }
opt_temp(A) ::= TEMPORARY. { A = PERSISTENCE_TEMPORARY; }
opt_if_not_exists(A) ::= . { A = 0; }
opt_if_not_exists(A) ::= IF NOT EXISTS. { A = 1; }
opt_if_exists(A) ::= . { A = 0; }
opt_if_exists(A) ::= IF EXISTS. { A = 1; }
%type opt_storage {struct table_options}
opt_storage(A) ::= . { A = (struct table_options){NULL, 0}; }
opt_storage(A) ::= WITH LP storages(L) RP. { A = L; }
opt_storage(A) ::= WITHOUT ID. { A = (struct table_options){NULL, 0}; }
%type storages {struct table_options}
storages(A) ::= storage(O). { A = option_add(p, (struct table_options){NULL, 0}, O); }
storages(A) ::= storages(L) COMMA storage(O). { A = option_add(p, L, O); }
%type storage {struct table_option}
storage(A) ::= label(N). { A = (struct table_option){N, NULL}; }
storage(A) ::= label(N) EQ bexpr(E). { A = (struct table_option){N, E}; }
storage(A) ::= label(N) EQ ON(T). { A = (struct table_option){N, expr_string(p, T.str, T.pos)}; }
storage(A) ::= label(N) DOT label. { A = (struct table_option){{"", N.pos}, NULL}; }
storage(A) ::= label(N) DOT label EQ bexpr. { A = (struct table_option){{"", N.pos}, NULL}; }

%type opt_elements {struct create_table_stmt *}
opt_elements(A) ::= . { A = arena_zalloc(p->mem, sizeof *A); }
opt_elements(A) ::= elements(A).
%type elements {struct create_table_stmt *}
elements(A) ::= element(E). { A = table_element(p, NULL, E); }
elements(A) ::= elements(L) COMMA element(E). { A = table_element(p, L, E); }
%type element {struct table_element *}
element(A) ::= column_def(C). { A = arena_zalloc(p->mem, sizeof *A); A->column = C; }
element(A) ::= table_constraint(C). { A = arena_zalloc(p->mem, sizeof *A); A->constraint = C; }

element(A) ::= LIKE relation(R) like_parts(L). {
    A = arena_zalloc(p->mem, sizeof *A);
    A->like = arena_zalloc(p->mem, sizeof *A->like);
    A->like->table = R;
    A->like->parts = L;
}
%type like_parts {unsigned}
like_parts(A) ::= . { A = 0; }
like_parts(A) ::= like_parts(L) ID(W) anyword(T). { A = like_parts(p, L, W, T); }

%type column_def {struct column_def *}
column_def(A) ::= colid(N) typename(T) column_quals(Q). {
    A = Q;
    A->name = N;
    A->type = *T;
}
%type column_quals {struct column_def *}
column_quals(A) ::= . { A = arena_zalloc(p->mem, sizeof *A); }
column_quals(A) ::= column_quals(D) column_constraint(C). { A = column_add(p, D, C); }
column_quals(A) ::= column_quals(D) CONSTRAINT colid(N) column_constraint(C). {
    C->name = N.name;
    A = column_add(p, D, C);
}
column_quals(A) ::= column_quals(D) constraint_attr(X). { A = column_attribute(p, D, X); }
column_quals(A) ::= column_quals(D) COLLATE dotted(N). {
    A = D;
    A->collation = collation_named(p, N);
}
%type column_constraint {struct column_constraint *}
column_constraint(A) ::= NOT(T) NULL. { A = constraint_new(p, COLUMN_NOT_NULL, T.pos); }
column_constraint(A) ::= NULL(T). { A = constraint_new(p, COLUMN_NULL, T.pos); }
column_constraint(A) ::= UNIQUE(T) nulls_distinct(N) opt_definition(O). {
    A = constraint_new(p, COLUMN_UNIQUE, T.pos);
    A->options.storage = ARENA_COPY(p->mem, &O, 1, 0);
    A->options.nulls_same = N != 0;
}
column_constraint(A) ::= PRIMARY(T) KEY opt_definition(O). {
    A = constraint_new(p, COLUMN_PRIMARY_KEY, T.pos);
    A->options.storage = ARENA_COPY(p->mem, &O, 1, 0);
}
%type opt_no_inherit {int}
opt_no_inherit(A) ::= . { A = 0; }
opt_no_inherit(A) ::= NO INHERIT. { A = 1; }
column_constraint(A) ::= CHECK(T) LP expr(E) RP opt_no_inherit(N). {
    A = constraint_new(p, COLUMN_CHECK, T.pos);
    A->options.no_inherit = N != 0;
    A->expr = E;
}
column_constraint(A) ::= DEFAULT(T) bexpr(E). {
    A = constraint_new(p, COLUMN_DEFAULT, T.pos);
    A->expr = E;
}
column_constraint(A) ::= GENERATED(T) ALWAYS AS LP expr(E) RP STORED. {
    A = constraint_new(p, COLUMN_GENERATED, T.pos);
    A->expr = E;
}
column_constraint(A) ::= REFERENCES(T) references(R). {
    A = constraint_new(p, COLUMN_REFERENCES, T.pos);
    A->references = R;
}
column_constraint(A) ::= identity_clause(A).
%type identity_clause {struct column_constraint *}
identity_clause(A) ::= GENERATED(T) ALWAYS AS IDENTITY opt_sequence_options(L). {
    A = constraint_new(p, COLUMN_IDENTITY, T.pos);
    A->always = true;
    A->sequence = L;
}
identity_clause(A) ::= GENERATED(T) BY DEFAULT AS IDENTITY opt_sequence_options(L). {
    A = constraint_new(p, COLUMN_IDENTITY, T.pos);
    A->sequence = L;
}
%type opt_sequence_options {struct sequence_options}
opt_sequence_options(A) ::= . [OP] { A = (struct sequence_options){NULL, 0}; }
opt_sequence_options(A) ::= LP sequence_options(L) RP. { A = L; }
%type opt_definition {struct table_options}
opt_definition(A) ::= . [OP] { A = (struct table_options){NULL, 0}; }
opt_definition(A) ::= WITH LP storages(L) RP. {
    check_index_options(p, NULL, L);
    A = L;
}

%type table_constraint {struct table_constraint *}
table_constraint(A) ::= constraint_elem(C) constraint_attrs(X). {
    A = constraint_attributes(p, C, X);
}
table_constraint(A) ::= CONSTRAINT colid(N) constraint_elem(C) constraint_attrs(X). {
    A = constraint_attributes(p, C, X);
    A->name = N.name;
}
%type constraint_attr {struct token}
constraint_attr(A) ::= DEFERRABLE(T). { A = T; A.kind = ATTR_DEFERRABLE; }
constraint_attr(A) ::= NOT(T) DEFERRABLE. { A = T; A.kind = ATTR_NOT_DEFERRABLE; }
constraint_attr(A) ::= INITIALLY(T) DEFERRED. { A = T; A.kind = ATTR_DEFERRED; }
constraint_attr(A) ::= INITIALLY(T) IMMEDIATE. { A = T; A.kind = ATTR_IMMEDIATE; }
%type constraint_attrs {struct token_list}
constraint_attrs(A) ::= . { A = (struct token_list){NULL, 0}; }
constraint_attrs(A) ::= constraint_attrs(L) constraint_attr(X). { A = token_add(p, L, X); }
constraint_attrs(A) ::= constraint_attrs(L) NOT(T) VALID. {
    T.kind = ATTR_NOT_VALID;
    A = token_add(p, L, T);
}
constraint_attrs(A) ::= constraint_attrs(L) NO(T) INHERIT. {
    T.kind = ATTR_NO_INHERIT;
    A = token_add(p, L, T);
}
%type references {struct references *}
references(A) ::= relation(R) opt_names(L) match(M) fk_actions(X). {
    A = X;
    A->table = R;
    A->columns = L;
    A->match = (enum fk_match)M;
}
match(A) ::= . { A = MATCH_SIMPLE; }
match(A) ::= MATCH FULL. { A = MATCH_FULL; }
match(A) ::= MATCH PARTIAL. { A = MATCH_PARTIAL; }
match(A) ::= MATCH SIMPLE. { A = MATCH_SIMPLE; }
%type fk_actions {struct references *}
fk_actions(A) ::= . { A = arena_zalloc(p->mem, sizeof *A); }
fk_actions(A) ::= fk_actions(X) ON DELETE fk_action(K) opt_names(L). {
    A = X;
    A->on_delete = (enum fk_action)K;
    A->set_columns = L;
}
fk_actions(A) ::= fk_actions(X) ON UPDATE fk_action(K). {
    A = X;
    A->on_update = (enum fk_action)K;
}
fk_action(A) ::= NO ACTION. { A = FK_NO_ACTION; }
fk_action(A) ::= RESTRICT. { A = FK_RESTRICT; }
fk_action(A) ::= CASCADE. { A = FK_CASCADE; }
fk_action(A) ::= SET NULL. { A = FK_SET_NULL; }
fk_action(A) ::= SET DEFAULT. { A = FK_SET_DEFAULT; }
%type constraint_elem {struct table_constraint *}
constraint_elem(A) ::= PRIMARY(T) KEY LP names(L) RP opt_include(I) opt_definition(O). {
    A = arena_zalloc(p->mem, sizeof *A);
    A->options.created_with_table = is_created_with_table(O);
    A->options.storage = ARENA_COPY(p->mem, &O, 1, 0);
    A->kind = TABLE_PRIMARY_KEY;
    A->columns = L;
    A->include = I;
    A->pos = T.pos;
}
constraint_elem(A) ::= UNIQUE(T) nulls_distinct(N) LP names(L) RP opt_include(I) opt_definition(O). {
    A = arena_zalloc(p->mem, sizeof *A);
    A->options.created_with_table = is_created_with_table(O);
    A->options.storage = ARENA_COPY(p->mem, &O, 1, 0);
    A->kind = TABLE_UNIQUE;
    A->columns = L;
    A->include = I;
    A->options.nulls_same = N != 0;
    A->pos = T.pos;
}
constraint_elem(A) ::= EXCLUDE_LA(T) opt_method(M) LP excluded_columns(L) RP opt_include(I) opt_definition(O) excluded_where(W). {
    A = arena_zalloc(p->mem, sizeof *A);
    A->options.created_with_table = is_created_with_table(O);
    A->kind = TABLE_EXCLUDE;
    A->exclusion = L;
    A->pos = L->pos = T.pos;
    check_index_options(p, M, O);
    L->method = M;
    L->include = I;
    L->storage = O;
    L->where = W;
}
%type excluded_columns {struct create_index_stmt *}
excluded_columns(A) ::= excluded_column(C). { A = index_add(p, NULL, C); }
excluded_columns(A) ::= excluded_columns(L) COMMA excluded_column(C). { A = index_add(p, L, C); }
%type excluded_column {struct index_column *}
excluded_column(A) ::= index_column(C) WITH any_op(O). { A = C; A->op = O; }
%type excluded_where {struct expr *}
excluded_where(A) ::= . { A = NULL; }
excluded_where(A) ::= WHERE LP expr(E) RP. { A = E; }
constraint_elem(A) ::= CHECK(T) LP expr(E) RP. {
    A = arena_zalloc(p->mem, sizeof *A);
    A->kind = TABLE_CHECK;
    A->expr = E;
    A->pos = T.pos;
}
constraint_elem(A) ::= FOREIGN(T) KEY LP names(L) RP REFERENCES references(R). {
    A = arena_zalloc(p->mem, sizeof *A);
    A->kind = TABLE_FOREIGN_KEY;
    A->columns = L;
    A->references = R;
    A->pos = T.pos;
}

%type create_index {struct stmt *}
create_index(A) ::= CREATE(T) opt_unique(U) INDEX opt_concurrently(C) index_name(N) ON dml_relation(R)
                    opt_method(M) LP index_columns(L) RP opt_include(I) nulls_distinct(D) opt_storage(O)
                    index_parent(P) opt_where(W). {
    L->interleave = P;
    L->options.nulls_same = D != 0;
    L->unique = U != 0;
    L->concurrently = C != 0;
    L->if_not_exists = N->if_not_exists;
    L->options.created_with_table = is_created_with_table(O);
    L->storage = O;
    L->name = N->name;
    L->pos = N->pos != 0 ? N->pos : T.pos;
    L->table = R;
    L->method = M;
    check_index_options(p, M, O);
    L->include = I;
    L->where = W;
    A = stmt_new(p, STMT_CREATE_INDEX, L);
}
%type index_parent {struct qual_name}
index_parent(A) ::= . { A = (struct qual_name){0}; }
index_parent(A) ::= INTERLEAVE IN relation(R). { A = R; }
index_parent(A) ::= COMMA INTERLEAVE IN relation(R). { A = R; }
nulls_distinct(A) ::= . { A = 0; }
nulls_distinct(A) ::= NULLS DISTINCT. { A = 0; }
nulls_distinct(A) ::= NULLS NOT DISTINCT. { A = 1; }
opt_unique(A) ::= . { A = 0; }
opt_unique(A) ::= UNIQUE. { A = 1; }
opt_concurrently(A) ::= . { A = 0; }
opt_concurrently(A) ::= CONCURRENTLY. { A = 1; }
%type index_name {struct create_index_stmt *}
index_name(A) ::= . { A = arena_zalloc(p->mem, sizeof *A); }
index_name(A) ::= colid(N). { A = arena_zalloc(p->mem, sizeof *A); A->name = N.name; A->pos = N.pos; }
index_name(A) ::= IF NOT EXISTS colid(N). {
    A = arena_zalloc(p->mem, sizeof *A);
    A->name = N.name;
    A->pos = N.pos;
    A->if_not_exists = true;
}
%type opt_method {const char *}
opt_method(A) ::= . { A = NULL; }
opt_method(A) ::= USING colid(N). { A = N.name; }
%type opt_include {struct ident_list}
opt_include(A) ::= . { A = (struct ident_list){NULL, 0}; }
opt_include(A) ::= INCLUDE LP names(L) RP. { A = L; }
%type index_columns {struct create_index_stmt *}
index_columns(A) ::= index_column(C). { A = index_add(p, NULL, C); }
index_columns(A) ::= index_columns(L) COMMA index_column(C). { A = index_add(p, L, C); }
%type index_column {struct index_column *}
index_column(A) ::= index_key(E) opt_collate(L) opt_opclass(C) asc_desc(D) nulls(N). {
    A = arena_zalloc(p->mem, sizeof *A);
    *A = (struct index_column){E, D != 0, (enum sort_nulls)N, E->pos, C, NULL, NULL};
    index_column_collate(A, L);
}
%type index_key {struct expr *}
index_key(A) ::= colid(N). { A = expr_column(p, one_ident(p, N)); }
index_key(A) ::= call(A).
index_key(A) ::= func_word(A).
index_key(A) ::= LP expr(E) RP. { A = E; }
%type opt_collate {const struct qual_name *}
opt_collate(A) ::= . { A = NULL; }
opt_collate(A) ::= COLLATE dotted(N). { A = collation_named(p, N); }
%type opt_opclass {const char *}
opt_opclass(A) ::= . { A = NULL; }
opt_opclass(A) ::= dotted(L). { A = L.items[L.n - 1].name; }
opt_opclass(A) ::= dotted(L) LP storages RP. { A = L.items[L.n - 1].name; }

%type drop {struct stmt *}
drop(A) ::= DROP drop_kind(K) opt_if_exists(E) relations(L) drop_behavior(B). {
    struct drop_stmt *d = arena_zalloc(p->mem, sizeof *d);

    *d = (struct drop_stmt){(enum drop_kind)K, E != 0, B != 0, L, false};
    A = stmt_new(p, STMT_DROP, d);
}
drop(A) ::= DROP INDEX opt_concurrently(C) opt_if_exists(E) relations(L) drop_behavior(B). {
    struct drop_stmt *d = arena_zalloc(p->mem, sizeof *d);

    *d = (struct drop_stmt){DROP_INDEX, E != 0, B != 0, L, C != 0};
    A = stmt_new(p, STMT_DROP, d);
}
drop_kind(A) ::= TABLE. { A = DROP_TABLE; }
drop_kind(A) ::= VIEW. { A = DROP_VIEW; }
drop_kind(A) ::= MATERIALIZED VIEW. { A = DROP_MATVIEW; }
drop_kind(A) ::= SEQUENCE. { A = DROP_SEQUENCE; }
drop_kind(A) ::= SCHEMA. { A = DROP_SCHEMA; }
drop_kind(A) ::= TYPE. { A = DROP_TYPE; }
drop_kind(A) ::= DOMAIN. { A = DROP_DOMAIN; }
drop_behavior(A) ::= . { A = 0; }
drop_behavior(A) ::= CASCADE. { A = 1; }
drop_behavior(A) ::= RESTRICT. { A = 0; }

%type truncate {struct stmt *}
truncate(A) ::= TRUNCATE opt_table dml_relations(L) identity(I) drop_behavior(B). {
    struct truncate_stmt *t = arena_zalloc(p->mem, sizeof *t);

    *t = (struct truncate_stmt){L, B != 0, I != 0};
    A = stmt_new(p, STMT_TRUNCATE, t);
}
opt_table ::= .
opt_table ::= TABLE.
identity(A) ::= . { A = 0; }
identity(A) ::= CONTINUE IDENTITY. { A = 0; }
identity(A) ::= RESTART IDENTITY. { A = 1; }

%type alter_table {struct stmt *}
alter_table(A) ::= ALTER TABLE opt_if_exists(E) dml_relation(R) alter_actions(L). {
    L->table = R;
    L->if_exists = E != 0;
    A = stmt_new(p, STMT_ALTER_TABLE, L);
}
alter_table(A) ::= ALTER TABLE opt_if_exists(E) dml_relation(R) rename(X). {
    struct alter_table_stmt *a = alter_add(p, NULL, X);

    a->table = R;
    a->if_exists = E != 0;
    A = stmt_new(p, STMT_ALTER_TABLE, a);
}
alter_table(A) ::= ALTER VIEW opt_if_exists(E) relation(R) alter_actions(L). {
    L->table = R;
    L->if_exists = E != 0;
    L->view = true;
    A = stmt_new(p, STMT_ALTER_TABLE, L);
}
alter_table(A) ::= REINDEX(T) reindexed(K) opt_concurrently(C) relation(R). {
    struct alter_action x = {.kind = ALTER_REINDEX, .pos = T.pos};
    struct alter_table_stmt *a = alter_add(p, NULL, &x);

    (void)C; /* outside a block it always is */
    a->table = R;
    a->index = K == DROP_INDEX;
    A = stmt_new(p, STMT_ALTER_TABLE, a);
}
alter_table(A) ::= REINDEX(T) SCHEMA opt_concurrently colid(N). {
    A = reindex_all_new(p, REINDEX_SCHEMA, N, T.pos);
}
alter_table(A) ::= REINDEX(T) ID(W) opt_concurrently colid(N). {
    if (strcmp(W.str, "database") != 0)
        parser_syntax_error(p, &W);
    A = reindex_all_new(p, REINDEX_DATABASE, N, T.pos);
}
%type reindexed {enum drop_kind}
reindexed(A) ::= TABLE. { A = DROP_TABLE; }
reindexed(A) ::= INDEX. { A = DROP_INDEX; }
alter_table(A) ::= ALTER INDEX opt_if_exists(E) relation(R) alter_options(X). {
    struct alter_table_stmt *a = alter_add(p, NULL, X);

    a->table = R;
    a->if_exists = E != 0;
    a->index = true;
    A = stmt_new(p, STMT_ALTER_TABLE, a);
}
alter_table(A) ::= ALTER INDEX opt_if_exists(E) relation(R) RENAME(T) TO colid(N). {
    struct alter_action x = {.kind = ALTER_RENAME, .new_name = N.name, .pos = T.pos};
    struct alter_table_stmt *a = alter_add(p, NULL, &x);

    a->table = R;
    a->if_exists = E != 0;
    a->index = true;
    A = stmt_new(p, STMT_ALTER_TABLE, a);
}
%type rename {struct alter_action *}
rename(A) ::= RENAME(T) TO colid(N). {
    A = action_new(p, ALTER_RENAME, (struct ident){NULL, 0}, T.pos);
    A->new_name = N.name;
}
rename(A) ::= RENAME(T) opt_column colid(O) TO colid(N). {
    A = action_new(p, ALTER_RENAME_COLUMN, O, T.pos);
    A->new_name = N.name;
}
rename(A) ::= RENAME(T) CONSTRAINT colid(O) TO colid(N). {
    A = action_new(p, ALTER_RENAME_CONSTRAINT, O, T.pos);
    A->new_name = N.name;
}
opt_column ::= .
opt_column ::= COLUMN.
%type alter_actions {struct alter_table_stmt *}
alter_actions(A) ::= alter_action(X). { A = alter_add(p, NULL, X); }
alter_actions(A) ::= alter_actions(L) COMMA alter_action(X). { A = alter_add(p, L, X); }
%type alter_action {struct alter_action *}
alter_action(A) ::= ADD(T) table_constraint(C). {
    A = action_new(p, ALTER_ADD_CONSTRAINT, (struct ident){C->name, C->pos}, T.pos);
    A->constraint = *C;
}
alter_action(A) ::= ADD(T) UNIQUE USING INDEX colid(I). {
    A = action_new(p, ALTER_USE_INDEX, (struct ident){I.name, I.pos}, T.pos);
    A->new_name = I.name;
    A->constraint.kind = TABLE_UNIQUE;
}
alter_action(A) ::= ADD(T) CONSTRAINT colid(N) UNIQUE USING INDEX colid(I). {
    A = action_new(p, ALTER_USE_INDEX, N, T.pos);
    A->new_name = I.name;
    A->constraint.kind = TABLE_UNIQUE;
}
alter_action(A) ::= ADD(T) PRIMARY KEY USING INDEX colid(I). {
    A = action_new(p, ALTER_USE_INDEX, (struct ident){I.name, I.pos}, T.pos);
    A->new_name = I.name;
    A->constraint.kind = TABLE_PRIMARY_KEY;
}
alter_action(A) ::= ADD(T) CONSTRAINT colid(N) PRIMARY KEY USING INDEX colid(I). {
    A = action_new(p, ALTER_USE_INDEX, N, T.pos);
    A->new_name = I.name;
    A->constraint.kind = TABLE_PRIMARY_KEY;
}
alter_action(A) ::= ALTER(T) CONSTRAINT colid(N) constraint_attrs(X). {
    A = action_new(p, ALTER_CONSTRAINT, N, T.pos);
    (void)constraint_attributes(p, &A->constraint, X);
}
alter_action(A) ::= ADD(T) opt_column opt_if_not_exists(E) column_def(C). {
    A = action_new(p, ALTER_ADD_COLUMN, C->name, T.pos);
    A->if_exists = E != 0;
    A->column = C;
}
alter_action(A) ::= DROP(T) opt_column opt_if_exists(E) colid(N) drop_behavior(B). {
    A = action_new(p, ALTER_DROP_COLUMN, N, T.pos);
    A->if_exists = E != 0;
    A->cascade = B != 0;
}
alter_action(A) ::= DROP(T) CONSTRAINT opt_if_exists(E) colid(N) drop_behavior(B). {
    A = action_new(p, ALTER_DROP_CONSTRAINT, N, T.pos);
    A->if_exists = E != 0;
    A->cascade = B != 0;
}
alter_action(A) ::= VALIDATE(T) CONSTRAINT colid(N). {
    A = action_new(p, ALTER_VALIDATE_CONSTRAINT, N, T.pos);
}
alter_action(A) ::= ALTER(T) opt_column colid(N) SET DEFAULT expr(E). {
    A = action_new(p, ALTER_SET_DEFAULT, N, T.pos);
    A->expr = E;
}
alter_action(A) ::= ALTER(T) opt_column colid(N) DROP DEFAULT. {
    A = action_new(p, ALTER_DROP_DEFAULT, N, T.pos);
}
alter_action(A) ::= ALTER(T) opt_column colid(N) SET NOT NULL. {
    A = action_new(p, ALTER_SET_NOT_NULL, N, T.pos);
}
alter_action(A) ::= ALTER(T) opt_column colid(N) DROP NOT NULL. {
    A = action_new(p, ALTER_DROP_NOT_NULL, N, T.pos);
}
alter_action(A) ::= ALTER(T) opt_column colid(N) DROP EXPRESSION opt_if_exists(E). {
    A = action_new(p, ALTER_DROP_EXPRESSION, N, T.pos);
    A->if_exists = E != 0;
}
alter_action(A) ::= ALTER(T) opt_column colid(N) ADD identity_clause(C). {
    A = action_new(p, ALTER_ADD_IDENTITY, N, T.pos);
    A->identity = sequence_add(p, C->sequence, sequence_word(SEQUENCE_GENERATED, C->always, C->pos));
}
alter_action(A) ::= ALTER(T) opt_column colid(N) identity_settings(L). {
    A = action_new(p, ALTER_SET_IDENTITY, N, T.pos);
    A->identity = L;
}
alter_action(A) ::= ALTER(T) opt_column colid(N) DROP IDENTITY opt_if_exists(E). {
    A = action_new(p, ALTER_DROP_IDENTITY, N, T.pos);
    A->if_exists = E != 0;
}
alter_action(A) ::= ALTER(T) opt_column colid(N) opt_set_data TYPE typename(Y) opt_collate(C) type_using(E). {
    A = action_new(p, ALTER_TYPE, N, T.pos);
    A->collation = C;
    A->type = Y;
    A->expr = E;
}
alter_action(A) ::= alter_options(A).
%type alter_options {struct alter_action *}
alter_options(A) ::= SET(T) LP storages(L) RP. {
    A = action_new(p, ALTER_SET_OPTIONS, (struct ident){NULL, 0}, T.pos);
    A->options = L;
}
alter_options(A) ::= RESET(T) LP storages(L) RP. {
    A = action_new(p, ALTER_SET_OPTIONS, (struct ident){NULL, 0}, T.pos);
    A->options = L;
    A->resets = true;
}
/* How PostgreSQL stores it. */
alter_action(A) ::= ALTER(T) opt_column colid(N) SET ID(W) storage_value. {
    A = alter_storage(p, W, (const char *const[]){"statistics", "storage", "compression", NULL}, T.pos);
    A->name = N;
}
alter_action(A) ::= ALTER(T) opt_column colid(N) SET LP storages(L) RP. {
    A = alter_column_options(p, N, L, T.pos);
}
alter_action(A) ::= ALTER(T) opt_column colid(N) RESET LP storages(L) RP. {
    A = alter_column_options(p, N, L, T.pos);
}
alter_action(A) ::= SET(T) ID(W). {
    A = alter_storage(p, W, (const char *const[]){"logged", NULL}, T.pos);
    A->sets_logging = true;
}
alter_action(A) ::= SET(T) UNLOGGED. {
    A = action_new(p, ALTER_SET_OPTIONS, (struct ident){NULL, 0}, T.pos);
    A->sets_logging = A->unlogged = true;
}
alter_action(A) ::= SET(T) WITHOUT ID(W). {
    A = alter_storage(p, W, (const char *const[]){"cluster", "oids", NULL}, T.pos);
}
alter_action(A) ::= ID(W) ON colid(N). {
    A = alter_storage(p, W, (const char *const[]){"cluster", NULL}, W.pos);
    A->new_name = N.name;
}
alter_action(A) ::= ID(W) IDENTITY replica_identity(N). {
    A = alter_storage(p, W, (const char *const[]){"replica", NULL}, W.pos);
    A->sets_replica_identity = true;
    A->replica_identity = N.kind;
    A->new_name = N.index;
}
alter_action(A) ::= ID(V) ID(T) colid(N). { A = alter_triggers_new(p, V, NULL, T, N.name); }
alter_action(A) ::= ID(V) ID(T) USER. { A = alter_triggers_new(p, V, NULL, T, NULL); }
alter_action(A) ::= ID(V) ID(T) ALL. {
    A = alter_triggers_new(p, V, NULL, T, NULL);
    A->all_triggers = true;
}
alter_action(A) ::= ID(V) ID(M) ID(T) colid(N). { A = alter_triggers_new(p, V, &M, T, N.name); }
alter_action(A) ::= ID(V) ALWAYS(M) ID(T) colid(N). { A = alter_triggers_new(p, V, &M, T, N.name); }
alter_action(A) ::= ID(V) ROW LEVEL ID(S). { A = alter_row_security_new(p, NULL, V, S); }
alter_action(A) ::= FORCE(V) ROW LEVEL ID(S). { A = alter_row_security_new(p, NULL, V, S); }
alter_action(A) ::= NO(N) FORCE(V) ROW LEVEL ID(S). { A = alter_row_security_new(p, &N, V, S); }
storage_value ::= ICONST.
storage_value ::= MINUS ICONST.
storage_value ::= ID.
storage_value ::= DEFAULT.
%type replica_identity {struct replica_clause}
replica_identity(A) ::= FULL. { A = (struct replica_clause){REPLICA_FULL, NULL}; }
replica_identity(A) ::= DEFAULT. { A = (struct replica_clause){REPLICA_DEFAULT, NULL}; }
replica_identity(A) ::= NOTHING. { A = (struct replica_clause){REPLICA_NOTHING, NULL}; }
replica_identity(A) ::= USING INDEX colid(N). {
    A = (struct replica_clause){REPLICA_INDEX, N.name};
}
replica_identity(A) ::= USING INDEX NULL. { A = (struct replica_clause){REPLICA_INDEX, NULL}; }
opt_set_data ::= .
opt_set_data ::= SET DATA.
%type identity_settings {struct sequence_options}
identity_settings(A) ::= identity_setting(O). {
    A = sequence_add(p, (struct sequence_options){NULL, 0}, O);
}
identity_settings(A) ::= identity_settings(L) identity_setting(O). { A = sequence_add(p, L, O); }
%type identity_setting {struct sequence_option}
identity_setting(A) ::= RESTART(T). { A = sequence_number(SEQUENCE_RESTART, NULL, T.pos); }
identity_setting(A) ::= RESTART(T) opt_with_word number(V). {
    A = sequence_number(SEQUENCE_RESTART, V, T.pos);
}
identity_setting(A) ::= SET sequence_option(O). { A = identity_option(p, O); }
identity_setting(A) ::= SET GENERATED(T) ALWAYS. {
    A = sequence_word(SEQUENCE_GENERATED, true, T.pos);
}
identity_setting(A) ::= SET GENERATED(T) BY DEFAULT. {
    A = sequence_word(SEQUENCE_GENERATED, false, T.pos);
}
%type type_using {struct expr *}
type_using(A) ::= . { A = NULL; }
type_using(A) ::= USING expr(E). { A = E; }
