/*
 * names.h - which object a name means.
 *
 * Tables, indexes, sequences, views and types of a schema share one set of names, nearly as in PostgreSQL. An index has no object of its own: it
 * is found through its table. A name without a schema is looked for along the session's search_path. Pure functions over a snapshot;
 * no threads.
 */
#ifndef MRD_SQL_NAMES_H
#define MRD_SQL_NAMES_H

#include "sql/catalog/catalog.h"
#include "sql/catalog/object_kinds.h"
#include "sql/parse/ast.h"
#include "sql/parse/internal_names.h"

/* The name under which stored SQL refers to a relation and these columns of it. */
struct qual_name names_by_id(const struct object *o, const uint32_t *columns, size_t n,
                             struct arena *mem);
/* Can a column be seen through such a name? True for all through any other. */
bool names_shows_column(const struct qual_name *name, uint32_t column);

/* Names of schemas; those that do not exist, or may not be used, are passed over. NULL instead of a path: public alone. */
struct search_path {
    const char *const *schemas;
    size_t n;
    bool (*usable)(void *arg, uint32_t schema); /* NULL: all are */
    void *usable_arg;
    uint32_t database; /* of its schemas, in the catalog of all databases; 0: the catalog's own */
};
/* catalog_schema() in the path's database. path may be NULL. */
uint32_t names_schema(const struct catalog *c, const struct search_path *path, const char *name);
/* Number i of the schemas on the path that count; NULL: it has no more. */
const char *names_path_schema(const struct catalog *c, const struct search_path *path, size_t i);
/* 42501 if a name has this schema written in it (which may be NULL), and the path would pass that over. */
enum status names_check_usage(const struct catalog *c, const struct search_path *path,
                              const char *schema, struct err *err) MRD_CHECKED;
/* Where new objects go that are named without a schema; 0: nowhere. */
uint32_t names_creation_schema(const struct catalog *c, const struct search_path *path);

/* NULL: there is none; a type is none of these. */
const struct object *names_find(const struct catalog *c, const struct search_path *path,
                                const struct qual_name *name);
/* Returns whether names_find() would find the table, which is not in the catalog yet. */
bool names_would_find(const struct catalog *c, const struct search_path *path,
                      const struct qual_name *name, const struct table *t);
const struct object *names_find_type(const struct catalog *c, const struct search_path *path,
                                     const struct qual_name *name);
const struct object *names_find_composite(const struct catalog *c, const struct search_path *path,
                                          const struct qual_name *name);
const struct table *names_find_index(const struct catalog *c, const struct search_path *path,
                                     const struct qual_name *name, const struct index **out);
/* What PostgreSQL's regclass reads: 'a."B"', or a number, which is an id. 42602, 3F000, 42P01. pos: of the text, 0 unknown. */
enum status names_find_text(const struct catalog *c, const struct search_path *path,
                            struct bytes text, int pos, const struct object **out,
                            struct err *err) MRD_CHECKED;
/* The same without a look at the catalog. */
enum status names_split(struct bytes text, struct arena *mem, struct qual_name *out,
                        struct err *err) MRD_CHECKED;
/* Appends the suffix. The name is shortened so that the result is still a valid identifier. */
const char *names_with_suffix(const char *name, const char *suffix, struct arena *mem);
/* 42P01 "relation ... does not exist" */
enum status names_missing(const struct qual_name *name, struct err *err);
/* The name as it is written to find the object: quoted where it must be, and with its schema where that is needed; of a function
 * with what it takes. */
const char *names_show(const struct catalog *c, const struct search_path *path,
                       const struct object *o, struct arena *mem);
/* The same in parts. */
struct qual_name names_shown(const struct catalog *c, const struct search_path *path,
                             const struct object *o);
/* Always with its schema. */
const char *names_show_full(const struct catalog *c, const struct object *o, struct arena *mem);
/* An index with its schema. */
const char *names_show_index(const struct table *t, const struct index *ix, struct arena *mem);
/* names_type.c */
struct named_type {
    enum sql_type type;
    int32_t typmod;
    uint32_t domain;    /* id; type and typmod are what lies below it. 0: it is none */
    bool domain_items;  /* it is an array of the domain */
    uint32_t collation; /* as a column has it */
};
/* As people know it. */
enum sql_type named_type_declared(const struct named_type *t);
/* A type as written, the users' among them: 42704, 3F000 and what type_name_resolve() says. */
enum status names_type(const struct catalog *c, const struct search_path *path,
                       const struct type_name *name, struct named_type *out,
                       struct err *err) MRD_CHECKED;
/* The table or view whose rows the name means as a type; NULL: there is none. */
const struct object *names_row_type(const struct catalog *c, const struct search_path *path,
                                    const struct type_name *name);
/* The composite type that the object is, or that its rows have. TYPE_UNKNOWN: none; the rows of a temporary table are plain records. */
enum sql_type names_row_type_number(const struct object *o);
/* The type that an enum, a domain, a composite type or a relation stands for. */
static inline enum sql_type object_type(const struct object *o)
{
    return o->labels != NULL || o->domain != NULL ? type_user(TYPE_ENUM, o->id)
                                                  : names_row_type_number(o);
}
/* 42P16 if no column can be of this type. */
enum status names_check_column_type(const char *column, enum sql_type type,
                                    struct err *err) MRD_CHECKED;
/* Deparsed SQL in which users' types are called by id (see type_called()), with their names and labels of today. */
const char *names_show_types(const struct catalog *c, const struct search_path *path,
                             const char *text, struct arena *mem);
/* The same for an error on its way out. */
void names_show_error(const struct catalog *c, const struct search_path *path, struct err *err);
/* Writes the qualifier of a user-defined function in stored SQL (NAMES_FUNCTION). */
void names_put_function(struct buf *out, uint32_t id); /* up to the last dot */

/* Is it the database that is always there? "postgres" means it, too. 3D000 */
enum status names_check_database(const char *name, struct err *err) MRD_CHECKED;

#endif
