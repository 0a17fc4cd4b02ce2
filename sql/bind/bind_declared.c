/* The declared types of expressions. A value has only the base type of its domain, and NEW or OLD
 * is an anonymous record, but overloads and pg_typeof() go by the declaration. */
#include "sql/bind/bind_int.h"
#include "sql/bind/result_domain.h"
#include "sql/bind/routine.h"
#include "sql/catalog/function.h"
#include "sql/catalog/names.h"

/* A query's column whose domain is not known may still have one. */
static bool of_query_column(const struct query *q, size_t i, struct named_type *out)
{
    enum sql_type declared;

    if (i >= q->n_visible || (declared = result_declared_type(q, i)) == q->out_vars[i]->type)
        return false;
    out->domain = type_user_id(declared);
    out->domain_items = type_is_array(declared);
    return true;
}

static bool of_column(const struct block *k, const struct bx *var, struct named_type *out)
{
    for (unsigned up = 0; k != NULL && up < var->var.level; up++)
        k = k->outer;
    for (size_t i = 0; k != NULL && i < k->query->n_rtes; i++) {
        const struct rte *r = k->query->rtes[i];
        size_t column = var->var.slot - r->slot;

        if (!rte_has_slot(r, var->var.slot) || column >= r->n_columns)
            continue;
        if (r->table != NULL) {
            out->domain = r->table->columns[column].domain;
            out->domain_items = r->table->columns[column].domain_items;
            return true;
        }
        if (r->kind == RTE_QUERY || r->kind == RTE_WITH)
            return of_query_column(r->kind == RTE_QUERY ? r->query : r->with->query, column, out);
    }
    return false;
}

bool declared_type_of(struct binder *b, const struct block *k, const struct expr *e,
                      const struct bx *bound, struct named_type *out)
{
    if (e->kind == EXPR_CAST && bind_type(b, &e->cast.type, out, NULL) == ST_OK)
        return true;
    *out = (struct named_type){.type = bound->type, .typmod = bound->typmod};
    if (e->kind == EXPR_COLUMN && bound->kind == BX_VAR)
        return of_column(k, bound, out);
    if (e->kind == EXPR_COLUMN || e->kind == EXPR_PARAM)
        return variable_declared_type(b, e, out);
    return e->kind == EXPR_CONST;
}

/* Overloads do not go by this, since an index may have been built with the base type's choice. */
static void of_result(const struct bx *call, struct named_type *io)
{
    const struct routine *r = call->kind == BX_FUNC ? call->func.func->routine : NULL;

    if (r == NULL)
        return;
    io->domain = r->object->function->result.domain;
    io->domain_items = r->object->function->result.domain_items;
}

void bind_declared_typeof(struct binder *b, const struct block *k, const struct expr *arg,
                          const struct bx *bound, struct bx *call)
{
    struct named_type type;
    struct datum oid = {.type = TYPE_REGTYPE};

    if (!declared_type_of(b, k, arg, bound, &type))
        of_result(bound, &type);
    if (b->opts->as_written || (type.domain == 0 && !type_is_composite(type.type)))
        return;
    oid.i = type_oid(named_type_declared(&type));
    if (call->kind == BX_CONST)
        call->konst = oid;
    else /* there is room for one more */
        call->func.args[call->func.n++] = bx_const(b, oid, call->pos);
}
