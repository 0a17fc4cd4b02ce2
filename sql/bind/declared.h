/*
 * declared.h - PostgreSQL's rules for the domain and the collation of an expression (bx.decl).
 *
 * Whoever makes a node calls bx_declare() once its children are final; bx_fold() does so too.
 * Variables and constants take the declaration of what they stand for. Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_DECLARED_H
#define MRD_SQL_BIND_DECLARED_H

#include "sql/bind/bind.h"

struct binder;
struct named_type;

/* Sets e->decl by its children, and makes a call obey a basic collation of its arguments. Returns
 * the collation of the operands of a call or a comparison, for bind_collate_node(). */
struct type_decl bx_declare(struct binder *b, struct bx *e);
/* The same for the result of an aggregate or, if that is NULL, of a window function. */
void bx_declare_call(struct binder *b, struct bx *result, const struct agg *agg,
                     const struct func *f, struct bx *const *args, size_t n);
/* Returns the function as it is under the collation, and in the encoding of the database. */
const struct func *bind_variant(struct binder *b, const struct func *f, uint32_t collation);
/* Of a value that is one of these. */
struct type_decl decl_common(struct bx *const *items, size_t n);
/* Of column i of a set operation, for which a COLLATE in a branch is explicit. */
struct type_decl decl_of_branches(const struct query *left, const struct query *right, size_t i);
/* Of an array, whose type is given, of such values. */
struct type_decl decl_of_array(struct type_decl item, enum sql_type item_type);
/* Returns the collation that an operation on these values has. */
uint32_t collation_of_all(struct bx *const *items, size_t n);
/* Of a query's result: outside the query, its COLLATE is no longer explicit. */
struct type_decl decl_of_result(const struct bx *e);
struct type_decl decl_of_type(const struct named_type *t);
struct type_decl decl_of_column(const struct column *c);
struct type_decl decl_of_function_type(const struct catalog *c, const struct function_type *t);
/* Of column i of the rows that a function returns. */
struct type_decl decl_of_output(const struct bind_options *opts, const struct function_def *f,
                                size_t i);
/* Returns routine.decls for a call of f, or NULL if no polymorphic type stands for a domain. */
const struct type_decl *decls_of_call(struct binder *b, const struct function_def *f,
                                      struct bx *const *args, size_t n);
/* Of field i of a record whose shape is known. */
struct type_decl decl_of_record_field(struct binder *b, const struct bx *record, size_t i);
/* bind_record.c: if *io casts a composite value to record, makes it keep the declarations of its
 * fields, which a PL/pgSQL variable may need. */
enum status bx_declare_cast(struct binder *b, struct bx **io, struct err *err) MRD_CHECKED;
/* bind_shape.c: returns the same shape without declarations at any depth, or -1. */
int32_t shape_undeclared(struct binder *b, int32_t number);
/* bind_shape.c: as in PostgreSQL, the fields of a record are declared by the left branch. */
int32_t typmod_of_union(struct binder *b, const struct bx *left, const struct bx *right);
/* Of field i of a value that has the row type of a table, a view or a composite type. */
struct type_decl decl_of_field(const struct bind_options *opts, const struct object *relation,
                               size_t i);

/* For a call that returns its polymorphic type. If that type is a domain, the arguments that had
 * no type (`before`) get that domain, and are checked. */
enum status bind_untyped_as_domain(struct binder *b, const enum sql_type *before, struct bx *call,
                                   struct err *err) MRD_CHECKED;
/* If `*io` is a call of pg_typeof() or COLLATION FOR, makes it go by the declaration of `arg`. */
void bind_declaration_query(struct binder *b, const struct func *f, const struct expr *written,
                            const struct bx *arg, struct bx **io);

/* Gives the column its domain and collation. */
void column_declare(struct column *io, struct type_decl decl);
/* Returns a view's columns with their domains and collations, which the catalog does not keep.
 * If its query cannot be bound, they have none. */
const struct column *view_declared_columns(const struct bind_options *opts,
                                           const struct object *view);
/* Does the same for a query that need not be in the catalog. NULL if it cannot be bound. */
const struct column *view_bound_columns(const struct bind_options *opts, const struct view_def *v);
/* Like object_columns(), but a view's are those. */
const struct column *declared_columns(const struct bind_options *opts,
                                      const struct object *relation, size_t *out_n);

#endif
