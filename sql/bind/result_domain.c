#include "sql/bind/result_domain.h"

#include "sql/catalog/names.h"

static struct named_type domain_of_result(const struct query *q, size_t i)
{
    const struct bx *e = q->kind == QUERY_SELECT ? q->targets[i] : NULL;

    if (e != NULL && e->kind == BX_TYPMOD && e->typmodded.domain != NULL)
        return (struct named_type){.domain = e->typmodded.domain->id,
                                   .domain_items = e->typmodded.domain->of_items};
    if (e == NULL || e->kind != BX_VAR || e->var.level != 0 || e->var.plain)
        return (struct named_type){0};
    for (size_t k = 0; k < q->n_rtes; k++) {
        const struct rte *r = q->rtes[k];
        const struct query *inner = r->kind == RTE_QUERY  ? r->query
                                    : r->kind == RTE_WITH ? r->with->query
                                                          : NULL;
        size_t column = e->var.slot - r->slot;

        if (e->var.slot < r->slot || column >= r->n_columns)
            continue;
        if (r->table != NULL)
            return (struct named_type){.domain = r->table->columns[column].domain,
                                       .domain_items = r->table->columns[column].domain_items};
        if (inner != NULL && column < inner->n_visible)
            return domain_of_result(inner, column);
    }
    return (struct named_type){0};
}

enum sql_type result_declared_type(const struct query *q, size_t i)
{
    struct named_type type = domain_of_result(q, i);

    type.type = q->out_vars[i]->type;
    return named_type_declared(&type);
}
