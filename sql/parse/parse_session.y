/*
 * parse_session.y - transactions, settings, prepared statements, EXPLAIN, maintenance. Part of the grammar: see
 * parse.y.
 */

/* ---- transactions ---- */

%type transaction {struct stmt *}
transaction(A) ::= BEGIN opt_work opt_modes(M). { A = txn_new(p, TXN_BEGIN, M); }
transaction(A) ::= START TRANSACTION opt_modes(M). { A = txn_new(p, TXN_START, M); }
transaction(A) ::= COMMIT opt_work opt_chain(C). {
    A = txn_new(p, TXN_COMMIT, (struct txn_modes){0});
    A->txn->chain = C != 0;
}
transaction(A) ::= END opt_work opt_chain(C). {
    A = txn_new(p, TXN_COMMIT, (struct txn_modes){0});
    A->txn->chain = C != 0;
}
transaction(A) ::= ROLLBACK opt_work opt_chain(C). {
    A = txn_new(p, TXN_ROLLBACK, (struct txn_modes){0});
    A->txn->chain = C != 0;
}
transaction(A) ::= ABORT opt_work opt_chain(C). {
    A = txn_new(p, TXN_ROLLBACK, (struct txn_modes){0});
    A->txn->chain = C != 0;
}
transaction(A) ::= SAVEPOINT colid(N). {
    A = txn_new(p, TXN_SAVEPOINT, (struct txn_modes){0});
    A->txn->savepoint = N.name;
}
transaction(A) ::= RELEASE opt_savepoint colid(N). {
    A = txn_new(p, TXN_RELEASE, (struct txn_modes){0});
    A->txn->savepoint = N.name;
}
transaction(A) ::= ROLLBACK opt_work TO opt_savepoint colid(N). {
    A = txn_new(p, TXN_ROLLBACK_TO, (struct txn_modes){0});
    A->txn->savepoint = N.name;
}
opt_work ::= .
opt_work ::= WORK.
opt_work ::= TRANSACTION.
opt_savepoint ::= .
opt_savepoint ::= SAVEPOINT.
opt_chain(A) ::= . { A = 0; }
opt_chain(A) ::= AND CHAIN. { A = 1; }
opt_chain(A) ::= AND NO CHAIN. { A = 0; }

%type opt_modes {struct txn_modes}
opt_modes(A) ::= . { A = (struct txn_modes){0}; }
opt_modes(A) ::= modes(A).
%type modes {struct txn_modes}
modes(A) ::= mode(A).
modes(A) ::= modes(L) mode(M). { A = modes_merge(p, L, M); }
modes(A) ::= modes(L) COMMA mode(M). { A = modes_merge(p, L, M); }
%type mode {struct txn_modes}
mode(A) ::= ISOLATION LEVEL isolation(I). { A = (struct txn_modes){.isolation = (enum isolation)I}; }
mode(A) ::= READ ONLY. { A = (struct txn_modes){.access = ACCESS_READ_ONLY}; }
mode(A) ::= READ WRITE. { A = (struct txn_modes){.access = ACCESS_READ_WRITE}; }
mode(A) ::= DEFERRABLE. { A = (struct txn_modes){.deferrable = DEFERRABLE_YES}; }
mode(A) ::= NOT DEFERRABLE. { A = (struct txn_modes){.deferrable = DEFERRABLE_NO}; }
mode(A) ::= as_of(E). { A = (struct txn_modes){.as_of = E}; }
isolation(A) ::= READ UNCOMMITTED. { A = ISOLATION_READ_UNCOMMITTED; }
isolation(A) ::= READ COMMITTED. { A = ISOLATION_READ_COMMITTED; }
isolation(A) ::= REPEATABLE READ. { A = ISOLATION_REPEATABLE_READ; }
isolation(A) ::= SERIALIZABLE. { A = ISOLATION_SERIALIZABLE; }

/* ---- session ---- */

%type set {struct stmt *}
set(A) ::= SET set_rest(S). { A = S; }
set(A) ::= SET LOCAL set_rest(S). { A = S; A->set->scope = SET_LOCAL; }
set(A) ::= SET SESSION set_rest(S). { A = S; }
set(A) ::= SET TRANSACTION modes(M). {
    A = set_new(p, SET_TRANSACTION, "transaction", (struct expr_list){NULL, 0});
    A->set->modes = M;
}
set(A) ::= SET TRANSACTION ID(W) SCONST(N). {
    A = set_new(p, SET_TRANSACTION, "transaction", (struct expr_list){NULL, 0});
    A->set->modes.as_of = snapshot_time(p, W, N);
}
set(A) ::= SET CONSTRAINTS constraint_names(L) DEFERRED. {
    A = set_new(p, SET_CONSTRAINTS_DEFERRED, "constraints", (struct expr_list){NULL, 0});
    A->set->constraints = L;
}
set(A) ::= SET CONSTRAINTS constraint_names(L) IMMEDIATE. {
    A = set_new(p, SET_CONSTRAINTS_IMMEDIATE, "constraints", (struct expr_list){NULL, 0});
    A->set->constraints = L;
}
%type constraint_names {struct qual_name_list}
constraint_names(A) ::= ALL. { A = (struct qual_name_list){NULL, 0}; }
constraint_names(A) ::= relations(A).
set(A) ::= SET SESSION CHARACTERISTICS AS TRANSACTION modes(M). {
    A = set_new(p, SET_CHARACTERISTICS, "transaction", (struct expr_list){NULL, 0});
    A->set->modes = M;
}
set(A) ::= RESET reset_name(N). {
    A = set_new(p, SET_DEFAULT, N, (struct expr_list){NULL, 0});
    A->set->reset = true;
}
set(A) ::= RESET ALL. { A = set_new(p, SET_RESET_ALL, "all", (struct expr_list){NULL, 0}); }
%type set_rest {struct stmt *}
set_rest(A) ::= var_name(N) TO set_values(V). { A = set_new(p, SET_VALUE, dotted_text(p, N), V); }
set_rest(A) ::= var_name(N) EQ set_values(V). { A = set_new(p, SET_VALUE, dotted_text(p, N), V); }
set_rest(A) ::= var_name(N) TO DEFAULT. {
    A = set_new(p, SET_DEFAULT, dotted_text(p, N), (struct expr_list){NULL, 0});
}
set_rest(A) ::= var_name(N) EQ DEFAULT. {
    A = set_new(p, SET_DEFAULT, dotted_text(p, N), (struct expr_list){NULL, 0});
}
set_rest(A) ::= TIME ZONE zone_value(V). {
    A = set_new(p, V == NULL ? SET_DEFAULT : SET_VALUE, "timezone",
                V == NULL ? (struct expr_list){NULL, 0} : one_expr(p, V));
}
set_rest(A) ::= SCHEMA SCONST(T). {
    A = set_new(p, SET_VALUE, "search_path", one_expr(p, expr_string(p, T.str, T.pos)));
}
set_rest(A) ::= NAMES SCONST(T). {
    A = set_new(p, SET_VALUE, "client_encoding", one_expr(p, expr_string(p, T.str, T.pos)));
}
set_rest(A) ::= NAMES. { A = set_new(p, SET_DEFAULT, "client_encoding", (struct expr_list){NULL, 0}); }
set_rest(A) ::= ROLE TO|EQ set_values(V). { A = set_new(p, SET_VALUE, "role", V); }
set_rest(A) ::= ROLE TO|EQ DEFAULT. { A = set_new(p, SET_DEFAULT, "role", (struct expr_list){NULL, 0}); }
set_rest(A) ::= ROLE ID(T). { A = set_new(p, SET_VALUE, "role", one_expr(p, set_word(p, T))); }
set_rest(A) ::= ROLE SCONST(T). { A = set_new(p, SET_VALUE, "role", one_expr(p, set_word(p, T))); }
set_rest(A) ::= SESSION AUTHORIZATION ID(T). {
    A = set_new(p, SET_VALUE, "session_authorization", one_expr(p, set_word(p, T)));
}
set_rest(A) ::= SESSION AUTHORIZATION SCONST(T). {
    A = set_new(p, SET_VALUE, "session_authorization", one_expr(p, set_word(p, T)));
}
set_rest(A) ::= SESSION AUTHORIZATION DEFAULT. {
    A = set_new(p, SET_DEFAULT, "session_authorization", (struct expr_list){NULL, 0});
}
%type reset_name {const char *}
reset_name(A) ::= var_name(N). { A = dotted_text(p, N); }
reset_name(A) ::= TIME ZONE. { A = "timezone"; }
reset_name(A) ::= TRANSACTION ISOLATION LEVEL. { A = "transaction_isolation"; }
reset_name(A) ::= SESSION AUTHORIZATION. { A = "session_authorization"; }
%type var_name {struct ident_list}
var_name(A) ::= ID(N). { A = one_ident(p, ident_of(N)); }
var_name(A) ::= var_name(L) DOT ID(N). { A = ident_add(p, L, ident_of(N)); }
%type set_values {struct expr_list}
set_values(A) ::= set_value(E). { A = one_expr(p, E); }
set_values(A) ::= set_values(L) COMMA set_value(E). { A = list_add(p, L, E); }
%type set_value {struct expr *}
set_value(A) ::= ID(T). { A = set_word(p, T); }
set_value(A) ::= SCONST(T). { A = set_word(p, T); }
set_value(A) ::= TRUE(T). { A = set_word(p, T); }
set_value(A) ::= FALSE(T). { A = set_word(p, T); }
set_value(A) ::= ON(T). { A = set_word(p, T); }
set_value(A) ::= number(A).
%type number {struct expr *}
number(A) ::= ICONST(T). { A = expr_number(p, T); }
number(A) ::= FCONST(T). { A = expr_number(p, T); }
number(A) ::= PLUS ICONST(T). { A = expr_number(p, T); }
number(A) ::= PLUS FCONST(T). { A = expr_number(p, T); }
number(A) ::= MINUS(M) ICONST(T). { A = expr_negate(p, expr_number(p, T), M.pos); }
number(A) ::= MINUS(M) FCONST(T). { A = expr_negate(p, expr_number(p, T), M.pos); }
%type zone_value {struct expr *}
zone_value(A) ::= ID(T). { A = set_word(p, T); }
zone_value(A) ::= SCONST(T). { A = set_word(p, T); }
zone_value(A) ::= number(A).
zone_value(A) ::= INTERVAL SCONST(T) zone_fields. {
    A = expr_string(p, arena_printf(p->mem, "interval %s", T.str), T.pos);
}
zone_value(A) ::= DEFAULT. { A = NULL; }
zone_value(A) ::= LOCAL. { A = NULL; }

zone_fields ::= .
zone_fields ::= ID.
zone_fields ::= ID TO ID.

%type show {struct stmt *}
show(A) ::= SHOW reset_name(N). { A = show_new(p, N, NULL); }
show(A) ::= SHOW ALL. { A = show_new(p, "all", NULL); }
show(A) ::= SHOW ID(N) ID(X). { A = show_new(p, N.str, X.str); }
show(A) ::= SHOW ID(N) GROUP. { A = show_new(p, N.str, "group"); }
show(A) ::= SHOW ID(N) TIME. { A = show_new(p, N.str, "time"); }
show(A) ::= SHOW ID(N) FROM dotted(X). {
    A = show_new(p, N.str, dotted_text(p, X));
    A->show->of = qual_of(p, X);
}
show(A) ::= SHOW ID(N) ID(X) FROM(F) SCONST(S) history_end(T). {
    if (strcmp(N.str, "history") != 0)
        parser_syntax_error(p, &F);
    A = show_new(p, N.str, X.str);
    A->show->of = (struct qual_name){.schema = S.str, .name = T}; /* see session_history.h */
}
%type history_end {const char *}
history_end(A) ::= . { A = NULL; }
history_end(A) ::= TO SCONST(T). { A = T.str; }

show(A) ::= SHOW CREATE anyword(K) dotted(X). { A = show_create_new(p, K, X); }
show(A) ::= SHOW ID(N) FOR(F) anyword(K) dotted(X). { A = show_placement_new(p, N, F, K, qual_of(p, X)); }

%type alter_cluster {struct stmt *}
alter_cluster(A) ::= ALTER ID(C) role_words(L). { A = alter_cluster_new(p, C, L); }

%type split {struct stmt *}
split(A) ::= ALTER TABLE opt_if_exists(E) dml_relation(R) ID(W) AT values(V). {
    A = split_stmt_new(p, R, W, V);
    A->split->if_exists = E != 0;
}
split(A) ::= ALTER INDEX opt_if_exists(E) relation(R) ID(W) AT values(V). {
    A = split_stmt_new(p, R, W, V);
    A->split->if_exists = E != 0;
    A->split->index = true;
}
split(A) ::= ALTER TABLE opt_if_exists(E) dml_relation(R) ID(W). {
    A = split_stmt_new(p, R, W, NULL);
    A->split->if_exists = E != 0;
}
split(A) ::= ALTER INDEX opt_if_exists(E) relation(R) ID(W). {
    A = split_stmt_new(p, R, W, NULL);
    A->split->if_exists = E != 0;
    A->split->index = true;
}

/* The lexer makes one token of the policy between its parentheses. */
%type placement {struct stmt *}
placement(A) ::= ALTER TABLE opt_if_exists(E) dml_relation(R) placed_how(T). {
    A = placement_new(p, PLACED_TABLE, R, E != 0, T);
}
placement(A) ::= ALTER TABLE opt_if_exists(E) dml_relation(R) placed_how(T) WHERE colid(C) EQ expr(V). {
    A = placement_new(p, PLACED_TABLE, R, E != 0, T);
    A->placement->column = C;
    A->placement->value = V;
}
placement(A) ::= ALTER INDEX opt_if_exists(E) relation(R) placed_how(T). {
    A = placement_new(p, PLACED_INDEX, R, E != 0, T);
}
%type placed_how {struct token}
placed_how(A) ::= SET ID POLICY(T). { A = T; }
placed_how(A) ::= RESET ID(T). { A = T; }

%type job {struct stmt *}
job(A) ::= JOB_VERB(V) ID(W) ICONST(N). { A = job_stmt_new(p, V, W, N); }

%type prepare {struct stmt *}
prepare(A) ::= PREPARE colid(N) opt_types(T) AS dml(S). {
    T->name = N;
    T->stmt = S;
    A = stmt_new(p, STMT_PREPARE, T);
}
%type opt_types {struct prepare_stmt *}
opt_types(A) ::= . { A = arena_zalloc(p->mem, sizeof *A); }
opt_types(A) ::= LP types(L) RP. { A = L; }
%type types {struct prepare_stmt *}
types(A) ::= typename(T). { A = prepare_type(p, NULL, T); }
types(A) ::= types(L) COMMA typename(T). { A = prepare_type(p, L, T); }

%type execute {struct stmt *}
execute(A) ::= EXECUTE colid(N) execute_args(L). {
    struct execute_stmt *x = arena_zalloc(p->mem, sizeof *x);

    *x = (struct execute_stmt){N, L};
    A = stmt_new(p, STMT_EXECUTE, x);
}
%type execute_args {struct expr_list}
execute_args(A) ::= . { A = (struct expr_list){NULL, 0}; }
execute_args(A) ::= LP exprs(L) RP. { A = L; }

%type deallocate {struct stmt *}
deallocate(A) ::= DEALLOCATE opt_prepare colid(N). {
    A = stmt_new(p, STMT_DEALLOCATE, NULL);
    A->deallocate = N;
}
deallocate(A) ::= DEALLOCATE opt_prepare ALL(T). {
    A = stmt_new(p, STMT_DEALLOCATE, NULL);
    A->deallocate = (struct ident){NULL, T.pos};
}
opt_prepare ::= .
opt_prepare ::= PREPARE.

%type explain {struct stmt *}
explain(A) ::= EXPLAIN explain_target(S). { A = explain_new(p, NULL, S); }
explain(A) ::= EXPLAIN ANALYZE opt_verbose(V) explain_target(S). {
    A = explain_new(p, NULL, S);
    A->explain->analyze = true;
    A->explain->verbose = V != 0;
}
explain(A) ::= EXPLAIN VERBOSE explain_target(S). {
    A = explain_new(p, NULL, S);
    A->explain->verbose = true;
}
explain(A) ::= EXPLAIN LP explain_options(X) RP explain_target(S). { A = explain_new(p, X, S); }
%type explain_target {struct stmt *}
explain_target(A) ::= dml(A).
explain_target(A) ::= execute(A).
explain_target(A) ::= CHANGE_FOLLOWS. { A = NULL; } /* see explain_change_read() */
explain_target(A) ::= declare(D). { A = stmt_new(p, STMT_SELECT, D->declare->select); }
opt_verbose(A) ::= . { A = 0; }
opt_verbose(A) ::= VERBOSE. { A = 1; }
%type explain_options {struct explain_stmt *}
explain_options(A) ::= explain_word(N). { A = explain_option(p, NULL, N, NULL); }
explain_options(A) ::= explain_word(N) option_value(V). { A = explain_option(p, NULL, N, V.str); }
explain_options(A) ::= explain_options(X) COMMA explain_word(N). { A = explain_option(p, X, N, NULL); }
explain_options(A) ::= explain_options(X) COMMA explain_word(N) option_value(V). {
    A = explain_option(p, X, N, V.str);
}
%type explain_word {struct token}
explain_word(A) ::= ID(A).
explain_word(A) ::= ANALYZE(A).
explain_word(A) ::= VERBOSE(A).
%type option_value {struct token}
option_value(A) ::= ID(A).
option_value(A) ::= SCONST(A).
option_value(A) ::= ICONST(A).
option_value(A) ::= TRUE(A).
option_value(A) ::= FALSE(A).
option_value(A) ::= ON(A).

%type maintenance {struct stmt *}
maintenance(A) ::= VACUUM opt_full opt_freeze opt_verbose opt_analyze(Z) opt_vacuum_tables(L). {
    A = analyze_new(p, STMT_VACUUM, L);
    A->maintenance->analyze = Z != 0;
}
maintenance(A) ::= VACUUM LP vacuum_options(Z) RP opt_vacuum_tables(L). {
    A = analyze_new(p, STMT_VACUUM, L);
    A->maintenance->analyze = Z != 0;
}
maintenance(A) ::= ANALYZE opt_verbose opt_vacuum_tables(L). {
    A = analyze_new(p, STMT_ANALYZE, L);
}
maintenance(A) ::= CHECKPOINT. {
    A = maintenance_new(p, STMT_CHECKPOINT, (struct qual_name_list){NULL, 0});
}
maintenance(A) ::= LOCK opt_table dml_relations(L) lock_mode(M) opt_nowait(N). {
    A = maintenance_new(p, STMT_LOCK, L);
    A->maintenance->mode = M;
    A->maintenance->nowait = N != 0;
}
%type lock_mode {enum table_lock_mode}
lock_mode(A) ::= . { A = LOCK_ACCESS_EXCLUSIVE; }
lock_mode(A) ::= IN lock_words(W). { A = lock_mode_named(p, W); }
%type lock_words {struct token}
lock_words(A) ::= ID|ROW|SHARE(W). { A = W; }
lock_words(A) ::= lock_words(W) ID|ROW|SHARE|UPDATE(N). {
    A = W;
    A.str = arena_printf(p->mem, "%.40s %s", W.str, N.str);
}
%type opt_nowait {int}
opt_nowait(A) ::= . { A = 0; }
opt_nowait(A) ::= NOWAIT. { A = 1; }
maintenance(A) ::= CHECK TABLE relations(L). { A = maintenance_new(p, STMT_CHECK_TABLE, L); }
maintenance(A) ::= DISCARD discard_what(T). {
    A = maintenance_new(p, STMT_DISCARD, (struct qual_name_list){NULL, 0});
    A->maintenance->name = T.str;
}
maintenance(A) ::= CLOSE ALL. {
    A = maintenance_new(p, STMT_CLOSE, (struct qual_name_list){NULL, 0});
}
maintenance(A) ::= CLOSE colid(N). {
    A = maintenance_new(p, STMT_CLOSE, (struct qual_name_list){NULL, 0});
    A->maintenance->name = N.name;
}
maintenance(A) ::= LISTEN colid(N). { A = channel_stmt_new(p, STMT_LISTEN, N.name); }
maintenance(A) ::= UNLISTEN STAR. { A = channel_stmt_new(p, STMT_UNLISTEN, NULL); }
maintenance(A) ::= UNLISTEN colid(N). { A = channel_stmt_new(p, STMT_UNLISTEN, N.name); }
maintenance(A) ::= NOTIFY colid(N). { A = channel_stmt_new(p, STMT_NOTIFY, N.name); }
maintenance(A) ::= NOTIFY colid(N) COMMA SCONST(T). {
    A = channel_stmt_new(p, STMT_NOTIFY, N.name);
    A->maintenance->payload = T.str;
}
maintenance(A) ::= WATCH colid(N) ON relation(R) opt_where(X) watch_after(T). {
    A = channel_stmt_new(p, STMT_WATCH, N.name);
    A->maintenance->tables = qual_add(p, (struct qual_name_list){NULL, 0}, R);
    A->maintenance->where = X;
    A->maintenance->after = T;
}
maintenance(A) ::= UNWATCH STAR. { A = channel_stmt_new(p, STMT_UNWATCH, NULL); }
maintenance(A) ::= UNWATCH colid(N). { A = channel_stmt_new(p, STMT_UNWATCH, N.name); }
%type watch_after {struct expr *}
watch_after(A) ::= . { A = NULL; }
watch_after(A) ::= AFTER expr(X). { A = X; }
%type discard_what {struct token}
discard_what(A) ::= ALL(A).
discard_what(A) ::= TEMP(A).
discard_what(A) ::= TEMPORARY(A).
discard_what(A) ::= PLANS(A).
discard_what(A) ::= SEQUENCES(A).
opt_full ::= .
opt_full ::= FULL.
opt_freeze ::= .
opt_freeze ::= FREEZE.
opt_analyze(A) ::= . { A = 0; }
opt_analyze(A) ::= ANALYZE. { A = 1; }
vacuum_options(A) ::= vacuum_option(A).
vacuum_options(A) ::= vacuum_options(Y) COMMA vacuum_option(Z). { A = Y != 0 || Z != 0; }
vacuum_option(A) ::= vacuum_word(A).
vacuum_option(A) ::= vacuum_word(Y) option_value(V). {
    A = Y != 0 && strcasecmp(V.str, "false") != 0 && strcasecmp(V.str, "off") != 0 &&
        strcmp(V.str, "0") != 0;
}
vacuum_word(A) ::= ID. { A = 0; }
vacuum_word(A) ::= ANALYZE. { A = 1; }
vacuum_word(A) ::= VERBOSE. { A = 0; }
vacuum_word(A) ::= FULL. { A = 0; }
vacuum_word(A) ::= FREEZE. { A = 0; }
%type opt_vacuum_tables {struct analyzed_list}
opt_vacuum_tables(A) ::= . { A = (struct analyzed_list){NULL, 0}; }
opt_vacuum_tables(A) ::= vacuum_tables(A).
%type vacuum_tables {struct analyzed_list}
vacuum_tables(A) ::= relation(R) opt_names(N). {
    A = analyzed_add(p, (struct analyzed_list){NULL, 0}, R, N);
}
vacuum_tables(A) ::= vacuum_tables(L) COMMA relation(R) opt_names(N). {
    A = analyzed_add(p, L, R, N);
}

/* ---- cursors ---- */

%type declare {struct stmt *}
declare(A) ::= DECLARE colid(N) cursor_words(L) FOR(F) select(S). { A = declare_new(p, N, L, F, S); }
%type cursor_words {struct token_list}
cursor_words(A) ::= cursor_word(T). { A = token_add(p, (struct token_list){NULL, 0}, T); }
cursor_words(A) ::= cursor_words(L) cursor_word(T). { A = token_add(p, L, T); }
%type cursor_word {struct token}
cursor_word(A) ::= ID(A).
cursor_word(A) ::= WITH(A).

%type fetch {struct stmt *}
fetch(A) ::= FETCH fetch_words(L). { A = fetch_new(p, L, false); }
fetch(A) ::= MOVE fetch_words(L). { A = fetch_new(p, L, true); }
%type fetch_words {struct token_list}
fetch_words(A) ::= fetch_word(T). { A = token_add(p, (struct token_list){NULL, 0}, T); }
fetch_words(A) ::= fetch_words(L) fetch_word(T). { A = token_add(p, L, T); }
%type fetch_word {struct token}
fetch_word(A) ::= anyword(A).
fetch_word(A) ::= ICONST(A).
fetch_word(A) ::= PLUS(A).
fetch_word(A) ::= MINUS(A).

/* ---- COPY ---- */

%type copy {struct stmt *}
copy(A) ::= COPY relation(R) opt_names(C) copy_way(W) copy_end(E) copy_options(O) opt_where(X). {
    A = copy_new(p, W, E, O);
    A->copy->table = R;
    A->copy->columns = C;
    A->copy->where = X;
    if (X != NULL && W.kind == TK_TO)
        parser_fail(p, SQLSTATE_SYNTAX_ERROR, X->pos, "WHERE clause not allowed with COPY TO");
}
copy(A) ::= COPY LP dml(S) RP TO(W) copy_end(E) copy_options(O). {
    A = copy_new(p, W, E, O);
    A->copy->query = S;
}
%type copy_way {struct token}
copy_way(A) ::= FROM(A).
copy_way(A) ::= TO(A).
%type copy_end {struct copy_end}
copy_end(A) ::= ID(T). { A = (struct copy_end){.word = T}; }
copy_end(A) ::= SCONST(T). { A = (struct copy_end){.file = T.str}; }
copy_end(A) ::= ID(T) SCONST(F). { A = (struct copy_end){.word = T, .file = F.str}; }

%type copy_options {struct copy_list}
copy_options(A) ::= opt_with_word copy_words(L). { A = L; }
copy_options(A) ::= opt_with_word LP copy_list(L) RP. { A = L; }
%type copy_list {struct copy_list}
copy_list(A) ::= copy_option(O). { A = copy_add(p, (struct copy_list){NULL, 0}, O); }
copy_list(A) ::= copy_list(L) COMMA copy_option(O). { A = copy_add(p, L, O); }
%type copy_option {struct copy_option}
copy_option(A) ::= anyword(N). { A = (struct copy_option){.name = N.str, .pos = N.pos}; }
copy_option(A) ::= anyword(N) option_value(V). {
    A = (struct copy_option){.name = N.str, .pos = N.pos, .value = V.str};
}
copy_option(A) ::= anyword(N) STAR. { A = (struct copy_option){.name = N.str, .pos = N.pos, .all = true}; }
copy_option(A) ::= anyword(N) LP names(L) RP. {
    A = (struct copy_option){.name = N.str, .pos = N.pos, .columns = L};
}

/* As it was written before there were parentheses. */
%type copy_words {struct copy_list}
copy_words(A) ::= . { A = (struct copy_list){NULL, 0}; }
copy_words(A) ::= copy_words(L) copy_word(O). { A = copy_add(p, L, O); }
%type copy_word {struct copy_option}
copy_word(A) ::= ID(N). { A = copy_old_word(p, N); }
copy_word(A) ::= ID(N) opt_as SCONST(V). { A = copy_old_value(p, N, V); }
copy_word(A) ::= NULL(N) opt_as SCONST(V). { A = copy_old_value(p, N, V); }
copy_word(A) ::= FORCE(F) ID(N) names(L). { A = copy_old_force(p, F, N, L); }
copy_word(A) ::= FORCE(F) ID(N) STAR. { A = copy_old_force(p, F, N, (struct ident_list){NULL, 0}); }
copy_word(A) ::= FORCE(F) NULL names(L). {
    A = (struct copy_option){.name = "force_null", .pos = F.pos, .columns = L};
}
copy_word(A) ::= FORCE(F) NOT NULL names(L). {
    A = (struct copy_option){.name = "force_not_null", .pos = F.pos, .columns = L};
}
opt_as ::= .
opt_as ::= AS.
