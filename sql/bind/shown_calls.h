/* shown_calls.h - keeps a printed call from meaning another overload when it is read again. Pure. */
#ifndef MRD_SQL_BIND_SHOWN_CALLS_H
#define MRD_SQL_BIND_SHOWN_CALLS_H

#include "sql/bind/bind_int.h"

/* Another function of the name may fit the arguments better by now. Edits the call's syntax tree,
 * so that casts say which one it means. */
void show_call(const struct catalog *c, const struct search_path *path,
               const struct bind_type_use *u, struct arena *mem);
/* Returns the argument as "name => arg", for printing only. `name` may be NULL. */
struct bx *bx_with_name(struct binder *b, const char *name, struct bx *arg);

#endif
