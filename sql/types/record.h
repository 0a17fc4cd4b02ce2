/*
 * record.h - a row as one value: ROW(a, b), a relation's name in an expression, the result of a function with several columns.
 *
 * A record describes itself: its bytes are a format, how deeply it is nested, and each field with its name, type and value. Only
 * values of composite types (composite.h) are stored. An anonymous record also has the domain and
 * the collation of each field, which a composite value leaves to its type. Pure functions; no threads.
 */
#ifndef MRD_SQL_RECORD_H
#define MRD_SQL_RECORD_H

#include "sql/types/datum.h"
#include "sql/types/type_decl.h"

struct func_env;

enum { RECORD_FIELDS_MAX = 1664, RECORD_DEPTH_MAX = 16 };

struct record_field {
    struct bytes name;
    int32_t typmod;
    struct datum value;    /* has its type even if it is NULL */
    struct type_decl decl; /* a record keeps its domain and its collation */
};

struct record_iter {
    size_t n, at; /* fields, and how many of them have been read */
    struct rd rest;
};

/* A field that is about to be replaced. It points into its record. */
struct record_place {
    struct record_field field; /* record_find_field() leaves its value NULL */
    size_t number;
    struct bytes before, after; /* the record's bytes around the value */
};

/* 54000 if it is nested too deeply, or if its text might be too long for a value; 53200. env may be NULL. */
enum status record_make(const struct record_field *fields, size_t n, const struct func_env *env,
                        struct arena *mem, struct datum *out, struct err *err) MRD_CHECKED;
/* `record` is not NULL, and stays until the end. */
void record_open(const struct datum *record, struct record_iter *out);
/* False behind the last. Text points into the record, numbers into mem. */
bool record_next(struct record_iter *it, struct arena *mem, struct record_field *out);
/* Passes over up to n fields without decoding them. */
void record_skip(struct record_iter *it, size_t n);
/* Finds the first field of this name, without decoding any value. */
bool record_find_field(const struct datum *record, struct bytes name, struct record_place *out);
/* Makes a copy of the record with place->field.value, which must have the field's type. Fails as
 * record_make() does. `out` may be `record`. */
enum status record_replace_field(const struct datum *record, const struct record_place *place,
                                 const struct func_env *env, struct arena *mem, struct datum *out,
                                 struct err *err) MRD_CHECKED;
/* Returns whether two records have fields of the same names, types, typmods and declarations. */
bool record_same_shape(const struct datum *a, const struct datum *b);
/* All fields at once, in mem. */
struct record_field *record_fields(const struct datum *record, struct arena *mem, size_t *out_n);
/* Are these the bytes of a record? For what comes from a disk. */
bool record_is_sound(struct bytes in, struct arena *mem);
/* PostgreSQL's binary form. */
void record_send(const struct datum *d, const struct func_env *env, struct buf *out);

#endif
