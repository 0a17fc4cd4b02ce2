#include "sql/plan/plan_virtual.h"

#include "sql/plan/plan_int.h"
#include "sql/sysviews/virtual_scope.h"
#include "sql/types/type_ops.h"

static bool is_number(enum sql_type t)
{
    return t == TYPE_INT2 || t == TYPE_INT4 || t == TYPE_INT8 || t == TYPE_OID ||
           t == TYPE_REGCLASS || t == TYPE_REGTYPE;
}

static bool is_text(enum sql_type t)
{
    return t == TYPE_NAME || t == TYPE_TEXT || t == TYPE_VARCHAR;
}

static bool same_family(enum sql_type a, enum sql_type b)
{
    return (is_number(a) && is_number(b)) || (is_text(a) && is_text(b));
}

/* Returns the view's column that e is, behind casts that keep its value; or -1. */
static int column_of(const struct rte *r, const struct bx *e)
{
    while (e->kind == BX_CAST && same_family(e->type, e->cast.arg->type) && e->type != TYPE_INT2 &&
           e->type != TYPE_NAME)
        e = e->cast.arg;
    return is_number(e->type) || is_text(e->type) ? access_column_at(r, e) : -1;
}

struct inputs {
    const struct rte *view;
    bool own, others; /* columns of the view; of other relations or blocks */
};

static void note_input(void *arg, const struct bx *e, unsigned level)
{
    struct inputs *in = arg;
    bool own;

    if (e->kind != BX_VAR || e->var.level < level)
        return;
    own = e->var.level == level && e->var.slot >= in->view->slot &&
          e->var.slot < in->view->slot + in->view->n_columns;
    in->own |= own;
    in->others |= !own;
}

static struct inputs inputs_of(const struct rte *r, const struct bx *e)
{
    struct inputs in = {.view = r};

    bx_walk(e, note_input, &in);
    return in;
}

/* Returns whether e can be computed before the view has a row, and once for all of its rows. */
static bool is_known(const struct rte *r, const struct bx *e)
{
    if (e->kind == BX_SUBQUERY)
        return !e->subquery->correlated && e->subquery->n_left == 0;
    return access_is_steady(e) && !inputs_of(r, e).own;
}

static bool is_list(const struct rte *r, const struct bx *e)
{
    if (e->kind == BX_ANY)
        return !e->any.all && e->any.op->cmp == CMP_EQ && type_is_array(e->any.array->type) &&
               same_family(e->any.arg->type, type_item_of(e->any.array->type)) &&
               is_known(r, e->any.array);
    for (size_t i = 0; i < e->in.n; i++) {
        if (!same_family(e->in.arg->type, e->in.items[i]->type) || !is_known(r, e->in.items[i]))
            return false;
    }
    return !e->in.negated;
}

/* Returns the expression that the condition limits, or NULL. */
static const struct bx *limited_by(struct planner *p, const struct rte *r, const struct bx *e,
                                   struct view_probe *out)
{
    struct prefix_range range;

    if (e->kind == BX_IN || e->kind == BX_ANY)
        return !is_list(r, e) ? NULL : e->kind == BX_IN ? e->in.arg : e->any.arg;
    if (e->kind == BX_SUBQUERY) {
        const struct subquery *s = out->subquery = e->subquery;
        bool usable = (s->kind == SUBQUERY_IN || s->kind == SUBQUERY_ANY) && s->hashable &&
                      !s->negated && !s->correlated && s->n_left == 1 &&
                      same_family(s->left[0]->type, s->right[0]->type);

        return usable ? s->left[0] : NULL;
    }
    if (e->kind == BX_FUNC && e->func.func->cmp == CMP_EQ && e->func.n == 2) {
        size_t side = column_of(r, e->func.args[0]) >= 0 ? 0 : 1;
        const struct bx *column = e->func.args[side];

        out->value = e->func.args[1 - side];
        return same_family(column->type, out->value->type) && is_known(r, out->value) ? column
                                                                                      : NULL;
    }
    if (!plan_prefix_range(p, e, &range) || !is_text(range.text->type))
        return NULL;
    out->prefix = range.low->konst.s;
    return range.text;
}

static struct view_probe probe_of(struct planner *p, const struct rte *r, const struct bx *cond)
{
    struct view_probe probe = {.cond = cond};
    const struct bx *limited = limited_by(p, r, cond, &probe);
    int column = limited != NULL ? column_of(r, limited) : -1;

    if (column < 0)
        return (struct view_probe){0};
    probe.column = (size_t)column;
    probe.key_flags = virtual_key_flags(r->virt, probe.column);
    probe.is_number = is_number(limited->type);
    return probe;
}

/* Higher is better; 0: it is not on a key. */
static int rank(const struct view_probe *probe)
{
    if (probe->key_flags == 0)
        return 0;
    if (probe->prefix.len > 0)
        return 1;
    return 2 + 4 * probe->is_number + 2 * ((probe->key_flags & KEY_REFERENCED) == 0) +
           (probe->value != NULL);
}

bool view_has_keys(const struct query *q, const struct jtree *j)
{
    const struct rte *r = j->kind == JTREE_RTE ? q->rtes[j->rte] : NULL;

    return r != NULL && r->kind == RTE_VIRTUAL && virtual_has_keys(r->virt);
}

bool view_is_key(const struct rte *r, const struct bx *e)
{
    int column = r->kind == RTE_VIRTUAL ? column_of(r, e) : -1;

    return column >= 0 && virtual_key_flags(r->virt, (size_t)column) != 0;
}

bool view_can_look_up(struct planner *p, const struct query *q, unsigned rte,
                      const struct pool *pool, rel_set avail)
{
    rel_set self = rel_bit(rte);

    for (size_t i = 0; i < pool->n; i++) {
        const struct cond *c = &pool->items[i];

        if (!c->used && (c->mask & self) != 0 && (c->mask & ~(avail | self)) == 0 &&
            probe_of(p, q->rtes[rte], c->e).key_flags != 0)
            return true;
    }
    return false;
}

void view_plan_access(struct planner *p, struct plan *n)
{
    const struct rte *r = n->rel.rte;
    struct view_access *a = arena_zalloc(p->mem, sizeof *a);

    for (size_t i = 0; i < n->n_filter; i++) {
        struct view_probe probe = probe_of(p, r, n->filter[i]);

        if (rank(&probe) > rank(&a->key))
            a->key = probe;
        if (probe.value != NULL && inputs_of(r, probe.value).others &&
            (a->hashed.cond == NULL || rank(&probe) > rank(&a->hashed)))
            a->hashed = probe;
    }
    n->rel.access = a;
    if (a->key.cond != NULL) {
        n->rows = GUESS_VIEW_LOOKUP_ROWS;
        n->cost = COST_VIEW_LOOKUP;
    } else if (virtual_has_keys(r->virt)) {
        n->cost = COST_VIEW_SCAN;
    }
}
