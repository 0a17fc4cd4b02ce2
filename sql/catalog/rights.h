/*
 * rights.h - who may do what with an object.
 *
 * An object has an owner and a list of rights, as PostgreSQL's aclitem says them; without a list it has the default one. Pure functions over a
 * snapshot; no threads.
 */
#ifndef MRD_SQL_RIGHTS_H
#define MRD_SQL_RIGHTS_H

#include "sql/catalog/object_kinds.h"
#include "sql/catalog/roles.h"
#include "sql/parse/right_names.h"

enum { RIGHTS_DEFAULT_MAX = 2 };

/* Its list, or the default one in `room`. */
struct acl rights_list(const struct object *o, struct acl_item room[RIGHTS_DEFAULT_MAX]);
/* What the role has, by itself and by those that it is a member of. Superusers have all. grantable: what it may pass on. */
unsigned rights_held(const struct catalog *c, uint32_t role, const struct object *o,
                     bool grantable);
/* The object that has the rights on the column with this id; NULL: none were ever given. */
const struct object *rights_column(const struct catalog *c, const struct object *o, uint32_t id);
/* What it has on that column, apart from what it has on all of them. */
unsigned rights_on_column(const struct catalog *c, uint32_t role, const struct object *o,
                          uint32_t id);
/* Is it the owner, or as good as one? */
bool rights_owns(const struct catalog *c, uint32_t role, const struct object *o);
/* 42501 "permission denied for table t" unless the role has all of these. */
enum status rights_check(const struct catalog *c, uint32_t role, const struct object *o,
                         unsigned rights, struct err *err) MRD_CHECKED;
/* Where that is missing, rights on the columns that are used are enough. */
struct column_use {
    uint32_t id;
    unsigned rights; /* that are needed on it */
};
enum status rights_check_columns(const struct catalog *c, uint32_t role, const struct object *o,
                                 unsigned rights, const struct column_use *uses, size_t n,
                                 struct err *err) MRD_CHECKED;
enum status rights_deny(const struct object *o, struct err *err);

/* For what shows values without a plan: errors, statistics, keys. Has `user` one of these rights, "SELECT, USAGE", on the relation or (unless
 * NULL) on its column? By today's rights, whatever time is read; the session behind env knows them. */
bool rights_user_may(const struct func_env *env, const struct func_user *user, uint32_t relation,
                     const char *column, const char *rights);
/* Returns whether row-level security may hide rows of the table from `user`, likewise. */
bool rights_policies_apply(const struct func_env *env, const struct func_user *user,
                           uint32_t table);
/* May an error show values of the table's rows? It goes to whose statement it is, also while an owner acts. */
bool rights_error_shows_rows(const struct func_env *env, const struct table *t);
/* The same for the columns at these positions, for which column privileges are enough. */
bool rights_error_shows_key(const struct func_env *env, const struct table *t,
                            const uint16_t *columns, size_t n);

/* A kind of object that ALTER DEFAULT PRIVILEGES can name. */
struct default_kind {
    enum grant_on on;
    enum object_kind kind; /* OBJECT_TABLE stands for views too, OBJECT_ENUM for all types */
    char letter;           /* as pg_default_acl has it */
    const char *keyword, *plural;
};
/* Returns NULL after the last one. */
const struct default_kind *rights_default_kind(size_t i);
const struct default_kind *rights_kind_of_defaults(const struct object *defaults);

/* A schema, and the database, which need no row. */
struct object rights_schema(const struct catalog *c, uint32_t id);
struct object rights_database(const struct catalog *c);

/* "a=r*w/b" as PostgreSQL shows it. */
void rights_put_item(struct buf *out, const struct catalog *c, const struct func_user *user,
                     const struct acl_item *a);

#endif
