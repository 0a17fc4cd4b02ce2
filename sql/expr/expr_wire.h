/*
 * expr_wire.h - bound conditions as bytes, for another node, and back.
 *
 * Hides how they are written. What leaves must have the same value there: it depends on nothing but the row, and calls what is
 * immutable. All that stands still while rows are read (parameters, outer rows, now()) goes as the value that it has. Functions and
 * types go by their names and oids, which builds share; what another build does not know it refuses. Bytes are checked: a
 * condition that was read can be evaluated, whatever they were. Pure functions; no threads.
 */
#ifndef MRD_SQL_EXPR_WIRE_H
#define MRD_SQL_EXPR_WIRE_H

#include "sql/expr/expr.h"

enum {
    EXPR_WIRE_DEPTH_MAX = 64,  /* of nesting; what is deeper stays */
    EXPR_WIRE_BYTES_MAX = 8192 /* of all that is written; likewise */
};

struct expr_writer {
    struct buf *out;
    const struct eval *ev; /* for what stands still */
    /* Variables of the row: n from this slot on; column i is called names[i]. */
    unsigned slot;
    size_t n;
    const uint16_t *names;
    unsigned depth; /* 0 */
};
/* False: it cannot leave, and what was written of it is of no use. */
bool expr_put(struct expr_writer *w, const struct bx *e);

struct expr_reader {
    struct rd *in;
    struct arena *mem; /* of the expression */
    /* Variable i has this type, and will stand in slot i. */
    const enum sql_type *types;
    size_t n;
    unsigned depth;              /* 0 */
    const enum sql_type *tested; /* NULL: no CASE is around */
};
/* NULL: it is malformed, or not known here. */
struct bx *expr_get(struct expr_reader *r);

/* Are values of the two types kept in the same way? */
bool expr_alike(enum sql_type a, enum sql_type b);

/* Types and values by themselves. */
void expr_put_type(struct buf *out, enum sql_type t);
bool expr_get_type(struct rd *in, enum sql_type *out);
void expr_put_value(struct buf *out, const struct datum *v);
bool expr_get_value(struct rd *in, struct arena *mem, struct datum *out);

#endif
