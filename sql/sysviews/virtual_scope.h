/*
 * virtual_scope.h - fills a system view for a few objects instead of the whole catalog.
 *
 * Some columns of a view are keys: their value identifies the objects that a row can come from. A
 * scope lists those objects for the wanted values. It may list more, so the rows are still
 * filtered. Oids and names are found by binary search.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SYSVIEWS_VIRTUAL_SCOPE_H
#define MRD_SQL_SYSVIEWS_VIRTUAL_SCOPE_H

#include "sql/bind/bind.h"

enum virtual_key_flag {
    KEY_OID = 1 << 0,         /* the oid of an object, of one of its parts or of its type */
    KEY_NAME = 1 << 1,        /* the name of an object */
    KEY_PART_NAME = 1 << 2,   /* the name of one of its indexes or constraints */
    KEY_NOT_NULL = 1 << 3,    /* or the generated name of a NOT NULL constraint */
    KEY_MAY_BE_ZERO = 1 << 4, /* the rows of any object may have the oid 0 */
    KEY_REFERENCED = 1 << 5,  /* rows also come from the tables whose foreign keys refer to it */
    KEY_COMMENTED = 1 << 6,   /* rows come from the comments on it */
    KEY_DEPENDED_ON = 1 << 7, /* rows come from the objects that depend on it */
    KEY_ARRAY_NAME = 1 << 8   /* the name may be that of its array type */
};
/* Returns the flags of a column, or 0 if it is not a key. */
unsigned virtual_key_flags(const struct virtual_table *t, size_t column);
bool virtual_has_keys(const struct virtual_table *t);

/* The values that are wanted of one key. */
struct virtual_wanted {
    unsigned flags;
    struct datum *values; /* none is NULL; they are reordered */
    size_t n_values;
    /* Instead of values: the names that have this prefix, and that `matches` accepts. */
    struct bytes prefix;
    bool (*matches)(void *arg, struct bytes name);
    void *arg;
};

struct virtual_scope {
    struct virtual_wanted wanted;
    const struct object **objects; /* in order of schema and name */
    size_t n_objects;
    const struct table **tables; /* those among them */
    size_t n_tables;
};
/* Returns NULL if the whole catalog is needed. The result lives in mem, and borrows the values. */
const struct virtual_scope *
virtual_scope_of(const struct catalog *c, const struct virtual_wanted *wanted, struct arena *mem);

/* Returns the objects with this parent, in order of name: a schema's relations and types, a
 * relation's comments, or the schemas, roles and databases under 0. Functions are left out. */
const struct object *const *virtual_objects_in(const struct catalog *c, uint32_t parent,
                                               size_t *out_n);

/* For fill functions: what they must produce rows for. */

static inline size_t scope_n_objects(const struct virtual_source *from)
{
    return from->scope != NULL ? from->scope->n_objects : from->catalog->n_objects;
}

static inline const struct object *scope_object(const struct virtual_source *from, size_t i)
{
    return from->scope != NULL ? from->scope->objects[i] : from->catalog->by_name[i];
}

/* As scope_object(), but the whole catalog comes in order of id. */
static inline const struct object *scope_object_by_id(const struct virtual_source *from, size_t i)
{
    return from->scope != NULL ? from->scope->objects[i] : &from->catalog->objects[i];
}

static inline size_t scope_n_tables(const struct virtual_source *from)
{
    return from->scope != NULL ? from->scope->n_tables : from->catalog->n_tables;
}

static inline const struct table *scope_table(const struct virtual_source *from, size_t i)
{
    return from->scope != NULL ? from->scope->tables[i] : from->catalog->tables[i];
}

/* Returns whether a built-in relation or type is wanted. */
bool scope_has_builtin(const struct virtual_source *from, uint32_t oid, const char *name);

#endif
