#include "sql/sysviews/pg_recursion.h"

#include "sql/bind/refs.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/uses.h"

bool pg_may_recur(const struct object *o)
{
    return o != NULL && (o->function != NULL || object_is_matview(o));
}

/* Adds those that `o` names in this part, from the id `first` on. Returns whether one of them is
 * not older than `o`. */
static bool add_needs(const struct catalog *c, const struct object *o, enum ref_part part,
                      uint32_t first, struct uses *io)
{
    const struct refs all = refs_of(c, o);
    bool names_newer = false;

    for (size_t i = 0; i < all.n; i++) {
        const struct object *needed =
            all.items[i].part == part ? ref_target(c, o, &all.items[i]) : NULL;

        if (!pg_may_recur(needed) || needed->id < first)
            continue;
        uses_add(io, needed->id);
        names_newer |= needed->id >= o->id;
    }
    return names_newer;
}

/* Does the body of `o` lead back to it, by way of what it names from the id `first` on?
 * *out_by_default: on the way, a parameter's default names something that is not older. */
static bool leads_back(const struct catalog *c, const struct object *o, uint32_t first,
                       bool *out_by_default)
{
    struct uses reached = {.lists = true};
    bool is_reached;

    *out_by_default = false;
    (void)add_needs(c, o, PART_QUERY, first, &reached); /* only defaults are asked about */
    for (size_t at = 0; at < reached.n; at++) {
        const struct object *next = catalog_object_by_id(c, (uint32_t)reached.rows[at]);

        if (next != o)
            (void)add_needs(c, next, PART_QUERY, 0, &reached); /* likewise */
        *out_by_default |= add_needs(c, next, PART_OBJECT, 0, &reached);
    }
    is_reached = uses_has(&reached, o->id);
    uses_fini(&reached);
    return is_reached;
}

/* Every cycle has a function that names itself or something newer, and is broken there. If only a
 * default does that, it is broken at each of its bodies. */
bool pg_breaks_recursion_at(const struct catalog *c, const struct func_env *env,
                            const struct object *o)
{
    bool by_default;

    if (o->function == NULL || o->function->form == BODY_STRING || !dump_is_reading(env))
        return false;
    return leads_back(c, o, o->id, &by_default) ||
           (refs_to(c, o->id) != NULL && leads_back(c, o, 0, &by_default) && by_default);
}
