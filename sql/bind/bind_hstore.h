/*
 * bind_hstore.h - the operators of the extension hstore. Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_BIND_HSTORE_H
#define MRD_SQL_BIND_BIND_HSTORE_H

#include "sql/bind/bind_int.h"

/* `left` is NULL for a prefix operator. */
static inline bool means_hstore_operator(const char *op, const struct bx *left,
                                         const struct bx *right)
{
    return right->type == TYPE_HSTORE ||
           (left != NULL && (left->type == TYPE_HSTORE || (op[0] == '#' && op[1] == '=')));
}

/* Dumps name these operators by the extension's schema, which may be renamed after the text is
 * stored. So the schema is ignored. */
enum status bind_hstore_operator(struct binder *b, const char *op, struct bx *left,
                                 struct bx *right, int pos, struct bx **out,
                                 struct err *err) MRD_CHECKED;

#endif
