/* The types, collations, relations and extensions that a stored value reaches by their names. A
 * function's body that is a string has no references, so only binding it can tell. */
#ifndef MRD_SQL_BIND_NAMED_H
#define MRD_SQL_BIND_NAMED_H

#include "sql/bind/bind.h"

struct bind_named {
    const struct object *object;
    const struct bind_named *next;
};

struct binder;

/* `id` may be that of an extension, or 0 for something that is built in. */
void bind_note_named(struct binder *b, uint32_t id);
/* Lists those in the bodies that a computed or generated column calls, perhaps several times. */
const struct bind_named *bind_column_names(const struct bind_options *opts, const struct table *t,
                                           const struct column *c);
/* Does routine_check(), and lists the functions that this has bound: `o`, and what it calls. */
struct routine;
enum status bind_body_routines(const struct bind_options *opts, const struct object *o,
                               const struct routine **out, struct err *err) MRD_CHECKED;

#endif
