/*
 * split_literal.h - a literal on the left of BETWEEN or IN in a definition that is to be stored.
 *
 * Each comparison may read it as another type, but a stored literal is rewritten to the text of
 * one value. So each comparison gets a copy, and the definition keeps the comparisons instead.
 * Thread: the binder's.
 */
#ifndef MRD_SQL_BIND_SPLIT_LITERAL_H
#define MRD_SQL_BIND_SPLIT_LITERAL_H

#include "sql/bind/bind_int.h"

struct literal_split {
    struct binder *b;
    struct bx *arg;
    bool is_needed;
    const struct bind_literal *before; /* the last one that was noted before the comparisons */
};

struct literal_split split_begin(struct binder *b, struct bx *arg);
/* Returns the left operand for one comparison. */
struct bx *split_operand(const struct literal_split *s);

/* These three return a part of the tree that is kept, or NULL if the split is not needed. */
struct expr *split_comparison(const struct literal_split *s, const struct bx *operand,
                              const char *op, struct expr *right);
struct expr *split_list(const struct literal_split *s, const struct bx *operand,
                        struct expr_list items);
/* `kind` is EXPR_AND, EXPR_OR or EXPR_NOT. */
struct expr *split_logic(const struct literal_split *s, enum expr_kind kind, struct expr **parts,
                         size_t n);

/* Has kept_settle() replace `whole` with `parts` if a copy of the literal is to be rewritten. */
void split_end(const struct literal_split *s, const struct expr *whole, const struct expr *parts);

/* The fields of a row are not copied. Raises 42P18 if one was read as two types since `before`. */
enum status split_check_row(const struct binder *b, const struct expr *row,
                            const struct bind_literal *before, struct err *err) MRD_CHECKED;

#endif
