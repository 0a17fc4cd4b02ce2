#include "sql/bind/result_domain.h"

#include "sql/catalog/names.h"

/* Queries may share a WITH, or recur. A column that takes more steps has its base type. */
enum { STEPS_MAX = 1000 };

static const struct named_type no_domain;

static struct named_type domain_of_result(const struct query *q, size_t i, int *io_steps);
static struct named_type domain_of_expr(const struct query *q, const struct bx *e, int *io_steps);

/* As in PostgreSQL, alternatives have a domain only if it is the same for all. */
static struct named_type common(struct named_type a, struct named_type b)
{
    return a.domain == b.domain && a.domain_items == b.domain_items ? a : no_domain;
}

static struct named_type domain_of_all(const struct query *q, struct bx *const *items, size_t n,
                                       int *io_steps)
{
    struct named_type type = domain_of_expr(q, items[0], io_steps);

    for (size_t i = 1; i < n && type.domain != 0; i++)
        type = common(type, domain_of_expr(q, items[i], io_steps));
    return type;
}

static struct named_type domain_of_case(const struct query *q, const struct bx *e, int *io_steps)
{
    struct named_type type =
        e->kase.otherwise != NULL ? domain_of_expr(q, e->kase.otherwise, io_steps) : no_domain;

    for (size_t i = 0; i < e->kase.n && type.domain != 0; i++)
        type = common(type, domain_of_expr(q, e->kase.whens[i].then, io_steps));
    return type;
}

static struct named_type domain_of_slot(const struct query *q, unsigned slot, int *io_steps)
{
    for (size_t k = 0; k < q->n_rtes; k++) {
        const struct rte *r = q->rtes[k];
        const struct query *inner = r->kind == RTE_QUERY  ? r->query
                                    : r->kind == RTE_WITH ? r->with->query
                                                          : NULL;
        size_t column = slot - r->slot;

        if (slot < r->slot || column >= r->n_columns)
            continue;
        if (r->table != NULL)
            return (struct named_type){.domain = r->table->columns[column].domain,
                                       .domain_items = r->table->columns[column].domain_items};
        if (inner != NULL && column < inner->n_visible)
            return domain_of_result(inner, column, io_steps);
    }
    return no_domain;
}

static struct named_type domain_of_expr(const struct query *q, const struct bx *e, int *io_steps)
{
    if (e->kind == BX_TYPMOD && e->typmodded.domain != NULL)
        return (struct named_type){.domain = e->typmodded.domain->id,
                                   .domain_items = e->typmodded.domain->of_items};
    if (e->kind == BX_VAR && e->var.level == 0 && !e->var.plain)
        return domain_of_slot(q, e->var.slot, io_steps);
    if (e->kind == BX_SUBQUERY && e->subquery->kind == SUBQUERY_SCALAR)
        return domain_of_result(e->subquery->query, e->column, io_steps);
    if (e->kind == BX_COALESCE)
        return domain_of_all(q, e->list.items, e->list.n, io_steps);
    if (e->kind == BX_MINMAX)
        return domain_of_all(q, e->minmax.items, e->minmax.n, io_steps);
    return e->kind == BX_CASE ? domain_of_case(q, e, io_steps) : no_domain;
}

static struct named_type domain_of_result(const struct query *q, size_t i, int *io_steps)
{
    struct named_type left;

    if (++*io_steps > STEPS_MAX || q == NULL || q->kind == QUERY_VALUES)
        return no_domain;
    if (q->kind == QUERY_SELECT)
        return domain_of_expr(q, q->targets[i], io_steps);
    left = domain_of_result(q->left, i, io_steps);
    return left.domain != 0 ? common(left, domain_of_result(q->right, i, io_steps)) : no_domain;
}

enum sql_type result_declared_type(const struct query *q, size_t i)
{
    struct named_type type = domain_of_result(q, i, &(int){0});

    type.type = q->out_vars[i]->type;
    return named_type_declared(&type);
}
