/*
 * load_usage.h - lets a table's code find its functions and types while a dump is loaded.
 *
 * That code runs as the table's owner, but a dump grants USAGE on schemas after the rows and
 * indexes. So during a load it may name functions and types in the schemas that the loading role
 * may use. That opens nothing: they run as the owner, who can read their definitions and could copy
 * them. Relations stay closed, and so does all that leads to a sequence or a SECURITY DEFINER
 * function.
 * Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_LOAD_USAGE_H
#define MRD_SQL_BIND_LOAD_USAGE_H

#include "sql/catalog/catalog.h"
#include "sql/types/env.h"

/* How a table's checks and domains run while a superuser loads a dump. */
struct load_checker {
    struct func_user owner;
    bool has_warned;
};

/* May names be looked up in the schema because of a load? What is found must still be checked. */
bool load_lends_schema(const struct catalog *c, const struct func_env *env, uint32_t schema);
/* May the object be named because of a load? */
bool load_lends_object(const struct catalog *c, const struct func_env *env, const struct object *o);
/* Refuses (42501) a type of a lent schema that is not lent itself. `o` may be NULL. */
enum status load_check_type(const struct catalog *c, const struct func_env *env,
                            const struct object *o, struct err *err) MRD_CHECKED;

/* Returns the role whose schemas a build of the table's indexes may need, or 0. A job cannot borrow
 * them, since it does not know who has started it. */
uint32_t load_lender_for_build(const struct catalog *c, const struct func_env *env,
                               const struct table *t, struct arena *mem);

#endif
