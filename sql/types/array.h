/*
 * array.h - an array as one string of bytes: how to walk it, and how to make one.
 *
 * Its bytes are the datum's, and those of a field in a row: a format, the dimensions, then the items in row-major order,
 * each with its length. Arrays of all types that are kept as text have the same bytes. What comes from a disk is checked by
 * array_check() before anybody else sees it. Pure functions; no threads.
 */
#ifndef MRD_SQL_ARRAY_H
#define MRD_SQL_ARRAY_H

#include "sql/types/datum.h"

struct func_env;
struct item_offsets;

enum { ARRAY_DIMS_MAX = 6, ARRAY_ITEMS_MAX = 134217727 };

struct array_shape {
    int n_dims; /* 0: the array is empty */
    int32_t len[ARRAY_DIMS_MAX];
    int32_t lower[ARRAY_DIMS_MAX]; /* the first subscript */
};

struct array_iter {
    struct array_shape shape;
    enum sql_type item;
    size_t n, at; /* items, and how many of them are behind us */
    struct rd rest;
};

/* One dimension from 1 on; none if there are no items. */
struct array_shape array_shape_of(size_t n_items);
/* Items that the shape has room for. 54000 if they are too many, or a subscript is too large. */
enum status array_count(const struct array_shape *s, size_t *out, struct err *err) MRD_CHECKED;
/* Is item `at` of the whole in the part? Both have as many dimensions. */
bool array_in_part(const struct array_shape *all, const struct array_shape *part, size_t at);
/* Of how many dimensions does item `at` begin a part? All that are inside one begin with it. */
int array_dims_begun(const struct array_shape *s, size_t at);
int array_shape_cmp(const struct array_shape *a, const struct array_shape *b); /* as PostgreSQL */

/* `array` is not NULL, and stays until the end. */
void array_open(const struct datum *array, struct array_iter *out);
/* False behind the last. Text points into the array, numbers into mem. */
bool array_next(struct array_iter *it, struct arena *mem, struct datum *out);
/* Does an item behind the iterator have just the value's bytes? Then they are equal; for types with exact keys not otherwise.
 * *out_null: a NULL was met. */
bool array_find(struct array_iter *it, const struct datum *value, bool *out_null);
/* The next one's bytes as array_put() wrote them, to be appended to the items of another array of this type. */
struct bytes array_next_raw(struct array_iter *it);
/* Moves a new iterator to the item at this position, which must exist. `offsets` may be NULL. */
void array_seek(struct array_iter *it, size_t at, struct item_offsets *offsets);

/* Items are put into a buffer one after another; array_make() puts the shape before them, and takes the buffer. `type` is
 * that of the array. 54000, 53200. */
void array_put(struct buf *items, const struct datum *item);
/* Reads what array_put() wrote; *io has its type. False: these are not the bytes of such a value. */
bool array_take(struct rd *r, struct arena *mem, struct datum *io);
enum status array_make(enum sql_type type, const struct array_shape *shape, struct buf *items_take,
                       const struct func_env *env, struct arena *mem, struct datum *out,
                       struct err *err) MRD_CHECKED;
/* Without items. */
struct datum array_empty(enum sql_type type);

/* XX001 if these are not the bytes of an array of this type. */
enum status array_check(enum sql_type type, struct bytes in, struct arena *mem,
                        struct err *err) MRD_CHECKED;

#endif
