/*
 * bind_assign.h - an assignment to a part of a column, in INSERT, UPDATE and MERGE.
 * Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_BIND_ASSIGN_H
#define MRD_SQL_BIND_BIND_ASSIGN_H

#include "sql/bind/bind_int.h"

struct assigned_part {
    const struct column *column;
    struct bx *whole;        /* the column's value so far */
    const struct expr *part; /* any mix of subscripts and fields */
    struct bx *value;
};

/* Returns the whole value, with the new one in the place of its part. */
enum status bind_assign(struct binder *b, struct block *k, struct assigned_part p, struct bx **out,
                        struct err *err) MRD_CHECKED;

#endif
