/*
 * func_rows.h - functions that give rows (func.next): what one call keeps between them.
 *
 * Whoever calls fills in the first part and zeroes the rest, then asks for rows until ST_NOTFOUND, counting them. Unless the function is
 * lax, no argument is NULL. A row of several columns is a record. Thread: a state belongs to one.
 */
#ifndef MRD_SQL_FUNC_ROWS_H
#define MRD_SQL_FUNC_ROWS_H

#include "sql/func/func.h"
#include "sql/types/array.h"
#include "sql/types/json.h"

struct rows_state {
    const struct func *func;
    const struct func_env *env;
    const struct datum *args; /* stay until the end */
    size_t n_args;
    struct arena *keep; /* likewise */
    uint64_t n_rows;    /* so far; 0: the function has to set up what follows */
    /* What the function holds outside `keep`. Unless `release` is NULL, the caller calls it once
     * when it abandons the state, whether or not all rows were read. */
    void *held;
    void (*release)(void *held);
    union {
        struct datum last;
        struct json_iter json;
        struct array_iter array;
        size_t at;
        struct func_partitions partitions;
        struct {
            struct array_iter list;
            struct datum item; /* the one at hand, */
            unsigned left;     /* and its rights that are still to come */
        } acl;
    };
};

/* The signature of func.next. */
#define ROWS_ARGS struct rows_state *s, struct arena *mem, struct datum *out, struct err *err

/* Calls s->func->next under the memory budget of `mem`. */
enum status rows_next(ROWS_ARGS) MRD_CHECKED;

/* For a function that gives the items of an array that it has made at its start. */
enum status rows_next_item(ROWS_ARGS) MRD_CHECKED;

#endif
