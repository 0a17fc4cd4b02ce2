/*
 * bind_in.h - BETWEEN and IN with a list, which compare one value with several. Rows are compared
 * in bind_row.c. Thread: the binder's.
 */
#ifndef MRD_SQL_BIND_BIND_IN_H
#define MRD_SQL_BIND_BIND_IN_H

#include "sql/bind/bind_int.h"

enum status bind_between(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                         struct err *err) MRD_CHECKED;
enum status bind_in(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                    struct err *err) MRD_CHECKED;

#endif
