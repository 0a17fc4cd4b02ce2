/*
 * ddl_cycles.h - refuses definitions that lead back to themselves or nest too deeply, so that no
 * script could create them again. Thread: the change's.
 */
#ifndef MRD_SQL_DDL_DDL_CYCLES_H
#define MRD_SQL_DDL_DDL_CYCLES_H

#include "sql/ddl/ddl_int.h"

/* Does the generated column need something that can be created only after its table? */
bool generated_needs_own_table(const struct catalog *c, const struct table *t, size_t column,
                               struct arena *mem);
/* Call it before the change stores a new version of an object. 42P17 if that would make a
 * generated column need its own table. */
enum status ddl_check_generated_cycle(const struct change *c, const struct object *o,
                                      struct err *err) MRD_CHECKED;
/* Call it once the change has stored the domain or function. 42P17 if binding its checks, or the
 * defaults of its parameters, would never end. */
enum status ddl_check_binding_cycle(const struct change *c, const struct object *o,
                                    struct err *err) MRD_CHECKED;
/* Call it before the change stores a new version of an object. 42P17 if that would make a domain's
 * default need the domain, since pg_dump cannot add such a default later. */
enum status ddl_check_default_cycle(const struct change *c, const struct object *o,
                                    struct err *err) MRD_CHECKED;
/* Call it once the change has replaced the view. 54001 if that nests another view too deeply. */
enum status ddl_check_view_depth(const struct change *c, const struct object *view,
                                 struct err *err) MRD_CHECKED;

#endif
