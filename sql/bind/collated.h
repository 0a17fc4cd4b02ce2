/*
 * collated.h - makes what compares text follow its collation.
 *
 * bind_declared.c derives the collation of each expression. The functions here act on it: they cast
 * each operand to a type with the collator (sql/types/collator.h), or refuse. They leave the basic
 * collations alone, and equality under a deterministic one, since bytes decide both. Nothing is
 * changed in a tree that is bound to be printed. Errors: 42P21, 42P22, 0A000.
 * Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_COLLATED_H
#define MRD_SQL_BIND_COLLATED_H

#include "sql/bind/bind.h"
#include "sql/types/collator.h"

struct binder;

enum comparison { FOR_EQUALITY, FOR_ORDER };

/* A call or a comparison, whose operands have this collation, which is not a basic one. */
enum status bind_collate_node(struct binder *b, struct bx *e, struct type_decl operands,
                              struct err *err) MRD_CHECKED;
/* A key by which rows are sorted, grouped or partitioned. */
enum status bind_collate_key(struct binder *b, enum comparison use, struct bx **io,
                             struct err *err) MRD_CHECKED;
/* Both sides of a comparison with a subquery, and its operator. */
enum status bind_collate_pair(struct binder *b, const struct func **io_op, struct bx **io_left,
                              struct bx **io_right, struct err *err) MRD_CHECKED;
/* The arguments and the order of an aggregate. */
enum status bind_collate_aggregate(struct binder *b, struct bx_agg *a, struct err *err) MRD_CHECKED;
/* Takes the collator from the result of an aggregate, which may be one of its inputs. */
struct bx *bind_collate_result(struct binder *b, const struct bx_agg *a, struct bx *result);
/* GROUP BY, DISTINCT, ORDER BY and the set operation of a block that has its outputs. */
enum status bind_collate_query(struct binder *b, struct query *q, struct err *err) MRD_CHECKED;
/* 0A000 if the values are not compared as bytes, for those who cannot follow a collator. */
enum status bind_refuse_collator(struct binder *b, enum comparison use, const struct bx *e,
                                 const char *what, struct err *err) MRD_CHECKED;
/* 0A000 if the value is a row, or an array of rows, with a field that needs a collator. */
enum status bind_check_fields(struct binder *b, enum comparison use, const struct bx *e,
                              struct err *err) MRD_CHECKED;
/* The same for the operands of a function, if it compares them. Call it before they are cast to
 * plain records, whose fields have no declarations. */
enum status bind_check_row_operands(struct binder *b, const struct func *op,
                                    struct bx *const *operands, size_t n,
                                    struct err *err) MRD_CHECKED;

/* 42P21 or 42P22, as the conflict is one of explicit collations or not. */
enum status bind_refuse_conflict(struct type_decl decl, int pos, struct err *err);

/* Returns whether two expressions that are otherwise the same are also ordered alike. */
static inline bool bx_same_collation(const struct bx *a, const struct bx *b)
{
    return a->decl.collation == b->decl.collation ||
           (collation_is_basic(a->decl.collation) && collation_is_basic(b->decl.collation));
}

/* Returns the collator that the node compares or maps case by, or 0. */
unsigned bx_collator(const struct bx *e);

#endif
