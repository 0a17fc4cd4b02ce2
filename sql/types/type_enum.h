/*
 * type_enum.h - enums: a value is a code, whose label and place stand in the catalog.
 *
 * Codes are in the order of the labels, and a label keeps its own for good: rows and keys hold codes. Whoever reads or writes an
 * enum as text or for a client has the definitions in its func_env. Pure functions over constant data; no threads.
 */
#ifndef MRD_SQL_TYPE_ENUM_H
#define MRD_SQL_TYPE_ENUM_H

#include "sql/types/datum.h"

struct func_env;
struct object;
struct record_field;

enum { ENUM_LABELS_MAX = 10000 };

struct enum_label {
    int64_t code;
    uint32_t id; /* 1.., in the order in which they were made */
    const char *name;
};

struct enum_def {
    uint32_t id;                     /* of the object; see type_user() */
    const struct enum_label *labels; /* in order */
    size_t n_labels;
};

/* All of a catalog, in order of id. */
struct enum_defs {
    const struct enum_def *items;
    size_t n;
    /* The same catalog's composite types: see composite.h. */
    const struct object *objects;
    size_t n_objects;
    struct record_field *(*fields_of)(const struct enum_defs *all, uint32_t id, struct arena *mem,
                                      size_t *out_n);
};

struct func_env;
/* The user-defined types that a statement sees. `env` and the result may be NULL. */
const struct enum_defs *enum_defs_of(const struct func_env *env);
/* NULL: there is none; `type` may be an array of it. */
const struct enum_def *enum_find(const struct enum_defs *all, enum sql_type type);
const struct enum_label *enum_label(const struct enum_def *e, struct bytes name);
const struct enum_label *enum_label_of(const struct enum_def *e, int64_t code); /* e may be NULL */
/* *out: a code for a new label before labels[at], or behind the last; `after`: it was asked for behind labels[at - 1]. False: no
 * number is left between the two. */
bool enum_new_code(const struct enum_def *e, size_t at, bool after, int64_t *out);

#endif
