/*
 * bind_sample.h - TABLESAMPLE, as a condition on each row of the table. Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_BIND_SAMPLE_H
#define MRD_SQL_BIND_BIND_SAMPLE_H

#include "sql/bind/bind_int.h"

/* Wraps *io, the leaf of relation r, in a join that has the condition. 0A000, 42704, 2202H */
enum status bind_sample(struct binder *b, struct block *k, const struct from_item *item,
                        struct rte *r, struct jtree **io, struct err *err) MRD_CHECKED;

#endif
