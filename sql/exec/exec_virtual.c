/*
 * System views. A run fills the view for the objects that its key condition selects. When many runs
 * have cost as much as the whole view would, it is filled once and hashed.
 */
#include "base/check.h"
#include "sql/exec/exec_int.h"
#include "sql/plan/plan_virtual.h"
#include "sql/sysviews/virtual.h"
#include "sql/sysviews/virtual_scope.h"
#include "sql/types/array.h"

/* Work is counted in rows that are filled. */
enum {
    WORK_FIXED = 200,   /* of the whole view, besides a row for each object */
    OBJECTS_PER_ROW = 8 /* that are examined for dependencies in the time of one row */
};

static struct datum comparable(const struct view_probe *probe, const struct datum *v)
{
    if (v->null)
        return datum_null(TYPE_UNKNOWN);
    return probe->is_number ? virtual_number(v->i) : (struct datum){.type = TYPE_TEXT, .s = v->s};
}

/* The wanted values of a key */

struct values {
    struct virtual_wanted *to;
    size_t cap;
    struct arena *mem;
};

static void add_value(struct values *list, const struct datum *v)
{
    struct virtual_wanted *w = list->to;

    if (v->null)
        return;
    if (w->n_values == list->cap) {
        struct datum *old = w->values;

        list->cap = list->cap == 0 ? 1 : 2 * list->cap;
        w->values = arena_alloc(list->mem, list->cap * sizeof *w->values);
        if (old != NULL)
            memcpy(w->values, old, w->n_values * sizeof *old);
    }
    w->values[w->n_values++] = datum_copy(v, list->mem);
}

/* Returns false if a value cannot be computed. The filter raises the error, if a row reaches it. */
static bool add_expressions(struct node *n, const struct view_probe *probe, struct values *list)
{
    const struct bx *cond = probe->cond;
    struct eval ev = node_eval(n);
    struct array_iter items;
    struct datum v, item;

    if (cond->kind == BX_IN) {
        for (size_t i = 0; i < cond->in.n; i++) {
            if (bx_eval(cond->in.items[i], &ev, &v, NULL) != ST_OK)
                return false;
            add_value(list, &v);
        }
        return true;
    }
    if (bx_eval(cond->kind == BX_ANY ? cond->any.array : probe->value, &ev, &v, NULL) != ST_OK)
        return false;
    if (cond->kind != BX_ANY || v.null) {
        add_value(list, &v);
        return true;
    }
    for (array_open(&v, &items); array_next(&items, ev.mem, &item);)
        add_value(list, &item);
    return true;
}

static enum status add_subquery(struct node *n, const struct subquery *s, struct values *list,
                                struct err *err)
{
    struct eval ev = node_eval(n);
    struct row_map *set;
    struct hash_entry *e;
    enum status st = ST_OK;

    TRY(subquery_set(n->run, s, &ev, &set, err));
    for (size_t i = 0; i < set->n; i++) {
        TRY(row_map_at(set, i, &e, err));
        add_value(list, &e->key[0]);
    }
out:
    return st;
}

/* Tests a name against the pattern of the key condition. */
static bool matches(void *arg, struct bytes name)
{
    struct node *n = arg;
    const struct rte *r = n->plan->rel.rte;
    const struct view_probe *probe = &n->plan->rel.access->key;
    struct eval ev = node_eval(n);
    bool pass;

    arena_reset(n->row_mem);
    n->frame->slots[r->slot + probe->column] =
        (struct datum){.type = r->types[probe->column], .s = name};
    return bx_true(probe->cond, &ev, &pass, NULL) != ST_OK || pass;
}

/* Limits the source to the objects that the key condition selects, where that is possible. */
static enum status narrow(struct node *n, struct virtual_source *io, struct err *err)
{
    const struct view_probe *probe = &n->plan->rel.access->key;
    struct virtual_wanted wanted = {.flags = probe->key_flags};
    struct values list = {.to = &wanted, .mem = node_keep(n)};
    enum status st = ST_OK;

    if (probe->prefix.len > 0) {
        wanted.prefix = probe->prefix;
        wanted.matches = matches;
        wanted.arg = n;
    } else if (probe->subquery != NULL) {
        TRY(add_subquery(n, probe->subquery, &list, err));
    } else if (!add_expressions(n, probe, &list)) {
        return ST_OK;
    }
    io->scope = virtual_scope_of(io->catalog, &wanted, list.mem);
    if (wanted.n_values == 1 && n->plan->rel.rte->virt->about == probe->column + 1)
        io->only = wanted.values[0].i;
out:
    return st;
}

/* Filling */

static struct virtual_source source_of(const struct node *n)
{
    return (struct virtual_source){.catalog = n->run->o.catalog,
                                   .space = n->run->o.space,
                                   .env = n->run->o.env,
                                   .object = n->plan->rel.rte->object,
                                   .stats = n->run->o.statistics};
}

static enum status fill(struct node *n, const struct virtual_source *from, struct virtual_rows *out,
                        struct err *err)
{
    enum status st;

    if (from->space == NULL && n->run->caller != NULL) /* see rules_apply_alone() */
        return err_set(
            err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "a function cannot read a system view or a sequence while an index is built");
    st = virtual_fill(n->plan->rel.rte->virt, from, out, err);
    if (n->run->o.stats != NULL)
        n->run->o.stats[n->plan->id].n_generated += out->n;
    return st;
}

static enum status fill_for_run(struct node *n, struct err *err)
{
    const struct rte *r = n->plan->rel.rte;
    const struct view_probe *key = &n->plan->rel.access->key;
    struct virtual_source from = source_of(n);
    struct virtual_rows rows = {.mem = node_keep(n), .n_columns = r->n_columns};
    enum status st = ST_OK;

    if (key->cond != NULL)
        TRY(narrow(n, &from, err));
    TRY(fill(n, &from, &rows, err));
    n->virt.rows = (struct row_store){rows.rows, rows.n, rows.cap};
    n->virt.work += 1 + rows.n;
    if (from.scope == NULL)
        n->virt.work += from.catalog->n_objects + WORK_FIXED / 2;
    else if ((key->key_flags & KEY_DEPENDED_ON) != 0)
        n->virt.work += from.catalog->n_objects / OBJECTS_PER_ROW;
out:
    return st;
}

static enum status fill_cache(struct node *n, struct err *err)
{
    const struct rte *r = n->plan->rel.rte;
    const struct view_probe *probe = &n->plan->rel.access->hashed;
    struct virtual_source from = source_of(n);
    struct virtual_rows rows = {.mem = run_take(n->run), .n_columns = r->n_columns};
    struct hash_table *cache = hash_new(rows.mem, 1);
    enum status st = ST_OK;

    TRY(fill(n, &from, &rows, err));
    for (size_t i = 0; i < rows.n; i++) {
        struct datum *key = arena_alloc(rows.mem, sizeof *key);

        *key = comparable(probe, &rows.rows[i][probe->column]);
        if (!key->null)
            hash_add(cache, key, row_hash(key, 1))->payload = rows.rows[i];
    }
    TRY(check_budget(rows.mem, err));
    n->virt.cache = cache;
out:
    return st;
}

/* Returns false if the value cannot be computed. */
static bool find_in_cache(struct node *n)
{
    const struct view_probe *probe = &n->plan->rel.access->hashed;
    struct eval ev = node_eval(n);
    struct datum v, key;
    struct hash_entry *e;
    size_t pos = 0;

    if (bx_eval(probe->value, &ev, &v, NULL) != ST_OK)
        return false;
    key = comparable(probe, &v);
    n->virt.rows = (struct row_store){0};
    while (!key.null && (e = hash_find(n->virt.cache, &key, row_hash(&key, 1), &pos)) != NULL)
        store_add(&n->virt.rows, node_keep(n), e->payload);
    return true;
}

static enum status start(struct node *n, struct err *err)
{
    enum status st = ST_OK;

    arena_reset(n->row_mem);
    TRY(run_check(n->run, err));
    if (n->virt.cache == NULL && n->plan->rel.access->hashed.cond != NULL &&
        n->virt.work > n->run->o.catalog->n_objects + WORK_FIXED)
        TRY(fill_cache(n, err));
    if (n->virt.cache == NULL || !find_in_cache(n))
        TRY(fill_for_run(n, err));
    n->virt.at = 0;
    n->started = true;
out:
    return st;
}

enum status virtual_next(struct node *n, struct err *err)
{
    const struct rte *r = n->plan->rel.rte;
    struct eval ev = node_eval(n);
    bool pass = false;
    enum status st = ST_OK;

    if (!n->started)
        TRY(start(n, err));
    while (!pass) {
        if (n->virt.at == n->virt.rows.n)
            return ST_NOTFOUND;
        arena_reset(n->row_mem);
        TRY(run_check(n->run, err));
        memcpy(n->frame->slots + r->slot, n->virt.rows.rows[n->virt.at++],
               r->n_columns * sizeof *n->frame->slots);
        TRY(bx_all_true(n->plan->filter, n->plan->n_filter, &ev, &pass, err));
    }
out:
    return st;
}
