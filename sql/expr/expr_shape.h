/*
 * expr_shape.h - which form a printed expression takes. Pure functions.
 */
#ifndef MRD_SQL_EXPR_EXPR_SHAPE_H
#define MRD_SQL_EXPR_EXPR_SHAPE_H

#include "sql/expr/expr_rule.h"

/* What an expression looks like to the one around it. */
enum shape {
    SHAPE_CLOSED, /* a name, a constant, a call: nothing can be misread */
    SHAPE_CAST,
    SHAPE_OPERATOR,
    SHAPE_TEST,  /* IS NULL and its like, subqueries */
    SHAPE_ARRAY, /* = ANY (...) */
    SHAPE_LOGIC
};

bool name_is_sign(const char *name);
/* `e` is a BX_FUNC. */
bool bx_is_subscript(const struct bx *e);
/* Is the BX_FUNC a word of the grammar? Most of these are written without parentheses. */
bool bx_is_keyword_call(const struct bx *e);
/* Does the BX_FUNC call a built-in function of the schema "meridian"? */
bool bx_is_meridians_call(const struct bx *e, struct arena *mem);
/* Returns the operand without an implicit cast that PostgreSQL would not need. */
const struct bx *bx_shown_operand(const struct bx *e);
enum shape bx_shape(const struct bx *e);
/* Returns whether `e` can stand inside `around` without parentheses. */
bool bx_stands_alone(const struct bx *e, const struct bx *around);
/* Returns sort key i. Under DISTINCT it must be an argument as printed, with its implicit cast. */
const struct bx *agg_shown_key(const struct bx_agg *a, size_t i);
/* Does the BX_IN mean the same as "= ANY (ARRAY[...])"? */
bool in_list_is_like_array(const struct bx *e);
/* Are its argument and all its items cast from one type, so that the array can be cast instead? */
bool in_list_is_cast_whole(const struct bx *e);
bool bx_is_cast_to_record(const struct bx *e);
const struct bx *bx_without_record_casts(const struct bx *e);
/* Returns whether it is printed as ROW(...) without a cast. */
bool bx_is_bare_row(const struct bx *e);
/* Returns the type of those constant operands that are printed without it, or TYPE_UNKNOWN. */
enum sql_type bx_untyped_operand(const struct bx *e);
/* Returns whether it is printed as t.*. */
bool bx_is_whole_row(const struct bx *e);
/* Returns the id of the extension that has the operator with this left operand, or 0. */
uint32_t extension_of_sign(enum sql_type left, const char *sign);

#endif
