/* merged.h - the columns that USING and NATURAL merge. Pure. */
#ifndef MRD_SQL_BIND_MERGED_H
#define MRD_SQL_BIND_MERGED_H

#include "sql/expr/expr.h"

/* Returns whether `e` is the column of one side without the domain that only this side has. Its
 * qualified name would bring the domain back. `stands_for` is then that column. */
static inline bool merged_lacks_domain(const struct bx *e)
{
    return e->kind == BX_VAR && e->stands_for != NULL;
}

#endif
