#include "sql/sysviews/pg_recursion.h"

#include "sql/bind/refs.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/uses.h"

/* Adds the functions that the body of `o` names, from the id `first` on. */
static void add_callees(const struct catalog *c, const struct object *o, uint32_t first,
                        struct uses *io)
{
    const struct refs body = refs_of_part(refs_of(c, o), PART_QUERY, 0);

    for (size_t i = 0; i < body.n; i++) {
        const struct object *callee = ref_target(c, o, &body.items[i]);

        if (callee != NULL && callee->function != NULL && callee->id >= first)
            uses_add(io, callee->id);
    }
}

/* Every cycle has a function that names itself or a newer one, so only those need a search. */
bool pg_breaks_recursion_at(const struct catalog *c, const struct func_env *env,
                            const struct object *o)
{
    struct uses reached = {.lists = true};
    bool is_recursive;

    if (o->function == NULL || o->function->form == BODY_STRING || !dump_is_reading(env))
        return false;
    add_callees(c, o, o->id, &reached);
    for (size_t at = 0; at < reached.n && !uses_has(&reached, o->id); at++)
        add_callees(c, catalog_object_by_id(c, (uint32_t)reached.rows[at]), 0, &reached);
    is_recursive = uses_has(&reached, o->id);
    uses_fini(&reached);
    return is_recursive;
}
