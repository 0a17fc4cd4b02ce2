/* The conditions that an inverted index can be searched for. */
#include "sql/catalog/terms.h"
#include "sql/plan/plan_int.h"
#include "sql/types/type_ops.h"

static const struct {
    const char *sign;
    int side; /* of the column */
    enum term_op op;
} operators[] = {
    {"@>", 0, TERM_CONTAINS},    {"<@", 1, TERM_CONTAINS},     {"<@", 0, TERM_CONTAINED},
    {"@>", 1, TERM_CONTAINED},   {"&&", 0, TERM_OVERLAPS},     {"&&", 1, TERM_OVERLAPS},
    {"=", 0, TERM_EQUALS},       {"=", 1, TERM_EQUALS},        {"?", 0, TERM_HAS_KEY},
    {"?|", 0, TERM_HAS_ANY_KEY}, {"?&", 0, TERM_HAS_ALL_KEYS}, {"~~", 0, TERM_LIKE},
    {"~~*", 0, TERM_LIKE},       {"%", 0, TERM_SIMILAR},       {"%", 1, TERM_SIMILAR},
    {"@@", 0, TERM_MATCHES},     {"@@", 1, TERM_MATCHES},      {"@@@", 0, TERM_MATCHES},
    {"@@@", 1, TERM_MATCHES}};

bool inverted_has_operator(const struct func *f)
{
    for (size_t i = 0; f->routine == NULL && i < sizeof operators / sizeof operators[0]; i++) {
        if (strcmp(f->name, operators[i].sign) == 0)
            return true;
    }
    return false;
}

static bool has_same_terms(enum sql_type a, enum sql_type b)
{
    return type_is_array(a) || type_is_array(b) ? a == b
                                                : type_ops(a)->key_class == type_ops(b)->key_class;
}

/* Returns the column whose terms of this class are those of `e`, or -1. */
static int indexed_column(const struct rte *r, const struct bx *e, enum term_class class)
{
    if (type_is_array(e->type))
        return access_column_at(r, e);
    if (class == TERMS_TRIGRAM && e->kind == BX_CAST && e->cast.cast->from == TYPE_CITEXT &&
        e->type == TYPE_TEXT)
        e = e->cast.arg;
    return access_column_of(r, e);
}

static bool match(const struct query *q, const struct rte *r, const struct index *ix, rel_set avail,
                  const struct bx *e, struct term_cond *out)
{
    if (e->kind != BX_FUNC || e->func.n != 2 || e->func.func->routine != NULL)
        return false;
    for (size_t i = 0; i < sizeof operators / sizeof operators[0]; i++) {
        struct bx *column = e->func.args[operators[i].side];
        struct bx *value = e->func.args[1 - operators[i].side];
        enum term_op op = operators[i].op;

        if (strcmp(e->func.func->name, operators[i].sign) != 0 ||
            (op < TERM_HAS_KEY && !has_same_terms(value->type, column->type)) ||
            bx_contains(value, BX_VOLATILE) || (plan_mask(q, value) & ~avail) != 0)
            continue;
        for (size_t k = 0; k < ix->n_parts; k++) {
            if (ix->parts[k].column == indexed_column(r, column, ix->classes[k]) &&
                term_class_supports(ix->classes[k], op)) {
                *out = (struct term_cond){k, op, value};
                return true;
            }
        }
    }
    return false;
}

/* A search that reads the entries of all rows is slower than a scan of the table. */
static bool narrows(struct planner *p, const struct index *ix, const struct term_cond *c)
{
    enum { TRIED_BYTES_MAX = 1024 }; /* a longer value nearly always has terms */

    return c->value->kind != BX_CONST || c->value->konst.null || c->op == TERM_EQUALS ||
           c->value->konst.s.len > TRIED_BYTES_MAX ||
           terms_of_search(ix, c->part, c->op, &c->value->konst, NULL, p->mem) != NULL;
}

bool inverted_serves(struct planner *p, const struct query *q, const struct bx *e)
{
    struct term_cond c;

    for (unsigned i = 0; e->kind == BX_FUNC && i < q->n_rtes; i++) {
        const struct rte *r = q->rtes[i];

        for (size_t k = 1; r->kind == RTE_TABLE && k < r->table->n_indexes; k++) {
            const struct index *ix = &r->table->indexes[k];

            if (index_is_inverted(ix) && match(q, r, ix, ~rel_bit(i), e, &c) && narrows(p, ix, &c))
                return true;
        }
    }
    return false;
}

bool inverted_access(struct planner *p, const struct query *q, unsigned rte,
                     const struct pool *pool, rel_set avail, const struct index *ix,
                     struct access *out)
{
    const struct rte *r = q->rtes[rte];

    *out = (struct access){.index = ix, .rows = plan_table_rows(p, r)};
    for (size_t i = 0; i < pool->n && out->n_terms < TERM_CONDS_MAX; i++) {
        const struct cond *c = &pool->items[i];
        const struct term_cond *found;

        /* The work of a search would tell what hidden rows contain (RS1). */
        if (c->used || (r->n_policies > 0 && !c->policy) ||
            !match(q, r, ix, avail & ~rel_bit(rte), c->e, &out->terms[out->n_terms]) ||
            !narrows(p, ix, &out->terms[out->n_terms]))
            continue;
        found = &out->terms[out->n_terms++];
        out->rows *= ix->classes[found->part] == TERMS_SCALAR
                         ? plan_share_equal(p, q, r, ix->parts[found->part].column, found->value)
                         : GUESS_TERM;
        out->used[out->n_used++] = (struct answered){.cond = i};
    }
    out->rows += 1;
    return out->n_terms > 0;
}
