#include "sql/bind/bind_size.h"

enum { NODES_MAX = 4000000, DEPTH_MAX = 2000, NESTED_CITEXT_NODES_MAX = 5000 };

struct tree_size {
    size_t n_nodes, depth;
    bool has_citext;
};

static bool count_nodes(void *arg, struct bx **child)
{
    struct tree_size *size = arg;
    bool fits;

    size->n_nodes += 1 + ((*child)->kind == BX_SUBQUERY ? (*child)->subquery->n_nodes : 0);
    size->has_citext |= (*child)->type == TYPE_CITEXT;
    fits = ++size->depth <= DEPTH_MAX && size->n_nodes <= NODES_MAX &&
           bx_each(*child, count_nodes, size);
    size->depth--;
    return fits;
}

enum status bind_limit_nodes(struct binder *b, const struct expr *e, struct bx *bound,
                             struct err *err)
{
    struct tree_size size = {0};

    if (e->depth < 3 || (e->kind != EXPR_BETWEEN && e->kind != EXPR_IN && e->kind != EXPR_CASE &&
                         !compares_rows(e)))
        return ST_OK;
    if (count_nodes(&size, &bound)) {
        /* A dump has to spell such comparisons of citext out, to name their operators. */
        if (size.has_citext && e->kind != EXPR_CASE && b->opts->uses != NULL &&
            !b->opts->as_written && b->n_nodes > NESTED_CITEXT_NODES_MAX)
            return err_set(err, ST_REJECT, SQLSTATE_STATEMENT_TOO_COMPLEX,
                           "comparisons of citext are nested too deeply for a stored definition");
        b->n_nodes = size.n_nodes > b->n_nodes ? size.n_nodes : b->n_nodes;
        return ST_OK;
    }
    return err_set(err, ST_REJECT, SQLSTATE_STATEMENT_TOO_COMPLEX,
                   "the expression has more than %d %s when it is expanded",
                   size.n_nodes > NODES_MAX ? NODES_MAX : DEPTH_MAX,
                   size.n_nodes > NODES_MAX ? "parts" : "levels");
}
