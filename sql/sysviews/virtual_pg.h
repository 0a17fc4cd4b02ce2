/*
 * virtual_pg.h - tables of pg_catalog, made up from the catalog.
 */
#ifndef MRD_SQL_VIRTUAL_PG_H
#define MRD_SQL_VIRTUAL_PG_H

#include "sql/bind/bind.h"
#include "sql/catalog/oids.h"

extern const struct system_views system_views;
extern const struct virtual_table virtual_sequence; /* SELECT * FROM a sequence */
const struct virtual_table *virtual_table_find(const char *schema, const char *name);

/* Of pg_catalog, unless another schema is named, or information_schema; NULL: there is none. */
const struct virtual_table *virtual_pg_find(const char *schema, const char *name);
/* The same by its oid, and the oid by its name; 0: there is none. */
const struct virtual_table *virtual_pg_by_oid(int64_t oid);
uint32_t virtual_pg_oid(const char *schema, const char *name);
/* Returns whether only superusers may read the table. */
bool virtual_pg_is_secret(const struct virtual_table *t);
/* The row type of such a table by its name, and the reverse; 0 and NULL: there is none. */
uint32_t virtual_pg_row_type(const char *schema, const char *name);
const struct virtual_table *virtual_pg_by_row_type(int64_t oid);
/* Returns the query of a view that has no `fill` function. */
const char *virtual_pg_query(const struct virtual_table *v, struct arena *mem);
/* For func_catalog.view_rows. */
enum status virtual_pg_rows(const struct virtual_source *from, const char *name,
                            const struct func_columns *columns, struct arena *mem,
                            struct func_view_rows *out, struct err *err) MRD_CHECKED;

/* What pg_class has under an oid: an object, an index, or a table of pg_catalog. */
struct pg_relation {
    const char *kind; /* "table", "index" ... */
    const char *schema, *name;
    bool visible; /* without its schema */
};
bool pg_relation(const struct catalog *c, const struct search_path *path, int64_t oid,
                 struct pg_relation *out);

/* pg_text.c: definitions as PostgreSQL writes them. `pretty`: without what nobody needs in order to read them. */
struct pg_text_source {
    const struct catalog *catalog;
    const struct func_env *env;
    struct arena *mem;
    bool pretty;
};
/* What a column gets by itself. */
const char *pg_default_text(const struct pg_text_source *from, const struct table *t,
                            const struct column *c);
/* An expression over a row of t, as the catalog keeps it. */
const char *pg_expr_text(const struct pg_text_source *from, const struct table *t, const char *sql);
/* What one of these two has given, once more in the form that is wanted now. */
struct bytes pg_expr_text_again(const struct pg_text_source *from, const struct table *t,
                                struct bytes shown);
/* FOREIGN KEY (...) REFERENCES ...; parent_name as it is to be read. */
void pg_put_foreign_key(struct buf *out, const struct table *t, const struct foreign_key *f,
                        const struct table *parent, const char *parent_name);
/* "CHECK ((a > 0))" */
const char *pg_constraint_text(const struct pg_text_source *from, const struct table *t,
                               const struct constraint *k);
/* NULL: it has none. */
const char *pg_domain_default_text(const struct pg_text_source *from, const struct domain *d);
/* Check number i of a domain. */
const char *pg_domain_check_text(const struct pg_text_source *from, const struct domain *d,
                                 size_t i);
/* "EXCLUDE USING gist (a WITH =)". `options` is " WITH (...)" or empty. */
const char *pg_exclusion_text(const struct pg_text_source *from, const struct table *t,
                              const struct index *ix, const char *options);
/* "PRIMARY KEY (a, b)", or the text of any other constraint that is an index. */
const char *pg_key_text(const struct pg_text_source *from, const struct table *t,
                        const struct index *ix);
/* The same with its storage options, for a dump. */
const char *pg_key_text_with_options(const struct pg_text_source *from, const struct table *t,
                                     const struct index *ix);
/* pg_opclass.c: the name of the type's default class; empty if it has none. */
const char *pg_opclass_name(enum sql_type type);
/* pg_trigger.c: "CREATE TRIGGER ..." */
const char *pg_trigger_text(const struct pg_text_source *from, const struct object *o);
/* pg_policy.c: "CREATE POLICY ..." */
const char *pg_policy_text(const struct pg_text_source *from, const struct object *o);
/* pg_query.c: a condition of a policy of the table. */
const char *pg_policy_condition_text(const struct pg_text_source *from, const struct table *t,
                                     const struct view_def *condition);
/* " SELECT ...;" */
const char *pg_view_text(const struct pg_text_source *from, const struct view_def *v);
/* "CREATE INDEX i ON public.t USING btree (a)"; part: that column alone, from 1 on. */
const char *pg_index_text(const struct pg_text_source *from, const struct table *t,
                          const struct index *ix, size_t part);

/* A column as a part of an index: "a", "lower(b)", "((a + 1))". */
const char *pg_column_text(const struct pg_text_source *from, const struct table *t,
                           uint16_t column);
/* Of a partial index; NULL: it is none. */
const char *pg_condition_text(const struct pg_text_source *from, const struct table *t,
                              const struct index *ix);
/* What PostgreSQL calls the index's own columns, those of INCLUDE behind its parts. */
const char **pg_index_columns(const struct table *t, const struct index *ix, struct arena *mem);

/* What a comment is about, as pg_description says it. */
struct pg_place {
    uint32_t class, oid;
    int64_t position; /* of a column; 0: the whole */
};
/* Object i of the scope as a comment, and the one that is there from the start as the last; NULL: it is none. */
const char *pg_comment(const struct virtual_source *from, size_t i, struct pg_place *out);

/* What statements can write of a relation. */
struct pg_updatable {
    bool rows;           /* DELETE */
    bool any_column;     /* INSERT and UPDATE */
    const bool *columns; /* for each of object_columns(); NULL unless `rows` */
};
struct pg_updatable pg_updatable(const struct pg_text_source *from, const struct object *o);

/* Columns as clients count them. */
int64_t pg_position(const struct table *t, uint16_t column);
/* The internal name of a type: "int4", "_int4"; NULL: it has none. */
const char *pg_type_name(enum sql_type t, struct arena *mem);

/* pg_proc.c: functions. Those that read and write the values of a type are there by name alone. */
enum pg_io { PG_INPUT, PG_OUTPUT, PG_RECEIVE, PG_SEND };
uint32_t pg_io_oid(enum sql_type t, enum pg_io io);
/* A function or an operator that is built in; NULL: the oid is none of one. */
const struct func *pg_builtin(int64_t oid, bool oper);
/* 0, NULL: there is none. Of several functions of one name the first. */
uint32_t pg_proc_named(struct bytes name);
const char *pg_proc_name(int64_t oid, struct arena *mem);
/* A function or an operator by its name and what it takes. A prefix operator has nothing (0, "") before its argument. */
struct pg_signature {
    struct bytes name;
    bool oper;
    size_t n;
    struct pg_arg {
        uint32_t oid; /* 0: no type that values have, as "any" */
        struct bytes name;
    } args[FUNC_USER_ARGS_MAX];
};
uint32_t pg_signature_oid(const struct pg_signature *s); /* 0: there is none */
/* "lower(text)", "-(NONE,integer)"; NULL: there is no such thing. */
const char *pg_signature_text(int64_t oid, bool oper, struct arena *mem);
/* *out_n: how many operators have the name; the last one is told. */
uint32_t pg_oper_named(struct bytes name, size_t *out_n);
const char *pg_oper_name(int64_t oid); /* NULL: there is none */
/* "integer, text"; NULL: there is no such function. */
const char *pg_proc_arguments(int64_t oid, struct arena *mem);
const char *pg_proc_result(int64_t oid);

/* pg_address.c: objects of any kind, by the table of pg_catalog that has them. See func_catalog. */
enum status pg_identify(const struct pg_text_source *from, const struct func_address *at,
                        struct func_identity *out, struct err *err) MRD_CHECKED;
enum status pg_locate(const struct pg_text_source *from, const struct func_identity *what,
                      struct func_address *out, struct err *err) MRD_CHECKED;
/* In a table whose rows begin with an oid and a name, as pg_collation's do. NULL, 0: there is none. */
const char *pg_name_in(const struct pg_text_source *from, int64_t class, int64_t oid);
int64_t pg_oid_in(const struct pg_text_source *from, int64_t class, const char *name);
const char *pg_oids_in(const struct pg_text_source *from, int64_t class); /* all: "{5,16400}" */

/* pg_function.c: those that are written in SQL. */
/* What pg_get_functiondef() and its like say, also of built-in functions; NULL: nothing. */
const char *pg_function_text(const struct pg_text_source *from, enum func_fact fact, int64_t oid);
/* 0: there is none. sig NULL: the first of this name. */
uint32_t pg_function_named(const struct catalog *c, const struct search_path *path,
                           const struct qual_name *name, const struct pg_signature *sig);
/* Returns whether the name alone stands for several of the users' functions. */
bool pg_function_is_overloaded(const struct catalog *c, const struct search_path *path,
                               const struct qual_name *name);

void pg_put_included(struct buf *out, const struct table *t, const struct index *ix);

/* A stored policy has one clause per line. */
const char *placement_on_one_line(const char *policy, struct arena *mem);

#endif
