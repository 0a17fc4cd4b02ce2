/*
 * expr_rule.h - bound expressions as PostgreSQL's pg_get_expr() writes them: with every cast that it would name, and its parentheses.
 *
 * For expressions that are bound as they are written (bind_options.as_written). Pure functions; no threads.
 */
#ifndef MRD_SQL_EXPR_RULE_H
#define MRD_SQL_EXPR_RULE_H

#include "sql/expr/expr.h"

/* Pairs a constant name with an argument, in a tree that is only printed. */
extern const struct func func_named_argument;

struct rule_text {
    struct buf *buf;
    const struct func_env *env; /* names of what constants stand for */
    bool pretty;                /* only the parentheses that are needed */
    bool implicit;              /* so are casts around the whole that nobody has written */
    /* The name before a column's; NULL: none is wanted. */
    const char *(*table)(void *arg, const struct bx *var);
    const char *word; /* stands for every column: of a domain there is but VALUE; or NULL */
    int indent;       /* of the lines that CASE begins */
    /* Prints the query of a subquery; NULL: there is none. */
    void (*subquery)(void *arg, const struct bx *e);
    void *arg;
    bool *failed; /* set where something has no text here; NULL: that cannot be */
};
void rule_print(const struct bx *e, const struct rule_text *out);
/* No line ends with blanks. */
void rule_trim(struct buf *out);
/* Is it written as a function's name and arguments? */
bool rule_is_call(const struct bx *e);

#endif
