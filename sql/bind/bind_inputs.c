#include "sql/bind/bind_inputs.h"

struct bind_input {
    const struct rte *relation;
    const struct bx *call;
    struct bind_input *next;
};

void bind_inputs_add(const struct bind_options *opts, const struct rte *relation,
                     const struct bx *call)
{
    struct bind_input *input = arena_alloc(opts->mem, sizeof *input);

    *input = (struct bind_input){relation, call, opts->inputs->first};
    opts->inputs->first = input;
}

/* A user's function is not trusted to be as immutable as it is declared. A node has no function if
 * its binding was abandoned. */
static bool is_repeatable(const struct bx *call)
{
    return (call->kind == BX_ANY ? call->any.op : call->func.func) == NULL ||
           !bx_has(call, BX_VOLATILE | BX_STABLE | BX_ROUTINE);
}

int64_t bind_inputs_cache_lease_ns(const struct bind_inputs *inputs, const struct bound *b)
{
    int64_t shortest = INT64_MAX;

    if (b->query == NULL || b->with_writes || b->locks || b->impure || b->as_of != NULL ||
        b->routines != NULL)
        return 0;
    for (const struct bind_input *i = inputs->first; i != NULL; i = i->next) {
        const struct rte *r = i->relation;

        if (r == NULL ? !is_repeatable(i->call) : r->kind == RTE_VIRTUAL)
            return 0;
        if (r != NULL && r->table != NULL && r->table->row_security)
            return 0;
        if (r != NULL && r->table != NULL && r->table->cache_lease_ns < shortest)
            shortest = r->table->cache_lease_ns;
    }
    return shortest == INT64_MAX ? 0 : shortest;
}
