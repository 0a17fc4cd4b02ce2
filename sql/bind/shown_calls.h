/* shown_calls.h - keeps a printed call from meaning another overload when it is read. Pure. */
#ifndef MRD_SQL_BIND_SHOWN_CALLS_H
#define MRD_SQL_BIND_SHOWN_CALLS_H

#include "sql/bind/bind_int.h"
#include "sql/catalog/function.h"

/* Another function of the name may fit the arguments better by now. Edits the call's syntax tree,
 * so that casts say which one it means. */
void show_call(const struct catalog *c, const struct search_path *path,
               const struct bind_type_use *u, struct arena *mem);
/* Returns the argument as it is printed: with its name unless that is NULL, and without a domain
 * that the parameter lacks. */
struct bx *shown_argument(struct binder *b, const struct function_arg *parameter, const char *name,
                          struct bx *arg);
/* Takes the value out of its domain. It stays as it is, but a printed definition shows the cast. */
void bind_relabel(struct binder *b, int32_t typmod, struct bx **io);

#endif
