/*
 * parse_partition.y - partitioned tables. Part of the grammar: see parse.y.
 */

%type partition_by {const struct partition_by *}
partition_by(A) ::= . { A = NULL; }
partition_by(A) ::= PARTITION BY colid(S) LP index_columns(L) RP. { A = partition_by_new(p, S, L); }

create_table(A) ::= CREATE opt_temp(T) TABLE opt_if_not_exists(E) relation(R) PARTITION OF
                    relation(P) opt_partition_elements(L) partition_for(F) partition_by(B)
                    opt_storage(O) on_commit(C). {
    L->table = R;
    L->parent = P;
    L->bound = F;
    L->partition_by = B;
    L->options = O;
    L->temporary = T == PERSISTENCE_TEMPORARY;
    L->unlogged = T == PERSISTENCE_UNLOGGED;
    L->if_not_exists = E != 0;
    L->on_commit = (enum on_commit)C;
    A = stmt_new(p, STMT_CREATE_TABLE, L);
}
%type opt_partition_elements {struct create_table_stmt *}
opt_partition_elements(A) ::= . { A = arena_zalloc(p->mem, sizeof *A); }
opt_partition_elements(A) ::= LP partition_elements(L) RP. { A = L; }
%type partition_elements {struct create_table_stmt *}
partition_elements(A) ::= partition_element(E). { A = table_element(p, NULL, E); }
partition_elements(A) ::= partition_elements(L) COMMA partition_element(E). {
    A = table_element(p, L, E);
}
%type partition_element {struct table_element *}
partition_element(A) ::= table_constraint(C). {
    A = arena_zalloc(p->mem, sizeof *A);
    A->constraint = C;
}
partition_element(A) ::= colid(N) with_options column_quals(Q). {
    A = arena_zalloc(p->mem, sizeof *A);
    A->column = Q;
    Q->name = N;
    Q->type.name = "";
}
with_options ::= .
with_options ::= WITH ID(W). {
    if (strcmp(W.str, "options") != 0)
        parser_syntax_error(p, &W);
}

%type partition_for {struct partition_for *}
partition_for(A) ::= DEFAULT(T). {
    A = partition_for_new(p, PARTITION_LIST, T.pos);
    A->is_default = true;
}
partition_for(A) ::= FOR VALUES IN(T) LP exprs(L) RP. {
    A = partition_for_new(p, PARTITION_LIST, T.pos);
    A->values = L;
}
partition_for(A) ::= FOR VALUES FROM(T) LP exprs(L) RP TO LP exprs(U) RP. {
    A = partition_for_new(p, PARTITION_RANGE, T.pos);
    A->values = L;
    A->to = U;
}
partition_for(A) ::= FOR VALUES WITH(T) LP ID(N) ICONST(V) COMMA ID(M) ICONST(W) RP. {
    A = partition_for_new(p, PARTITION_HASH, T.pos);
    partition_hash_option(p, A, N, V);
    partition_hash_option(p, A, M, W);
}

alter_table(A) ::= ALTER TABLE opt_if_exists(E) dml_relation(R) ID(V) PARTITION relation(P)
                   partition_for(F). {
    A = alter_partition_new(p, ALTER_ATTACH_PARTITION, V, R, P);
    A->alter_table->if_exists = E != 0;
    A->alter_table->actions[0].bound = F;
}
/* DETACH reads no rows, so CONCURRENTLY makes no difference. */
alter_table(A) ::= ALTER TABLE opt_if_exists(E) dml_relation(R) ID(V) PARTITION relation(P)
                   opt_concurrently. {
    A = alter_partition_new(p, ALTER_DETACH_PARTITION, V, R, P);
    A->alter_table->if_exists = E != 0;
}
alter_table(A) ::= ALTER INDEX opt_if_exists(E) relation(R) ID(V) PARTITION relation(P). {
    A = alter_partition_new(p, ALTER_ATTACH_INDEX, V, R, P);
    A->alter_table->if_exists = E != 0;
}
