#include "sql/plan/plan_fallible.h"

#include <string.h>

#include "base/arena_array.h"
#include "base/mutant.h"
#include "sql/bind/triggers.h"

struct search {
    struct fallible found;
    struct arena *mem;
};

static bool is_number(enum sql_type t)
{
    return t >= TYPE_INT2 && t <= TYPE_NUMERIC;
}

/* Overflow does not count, so that a hot counter is locked with one request. */
static enum walk_step stop_at_error(void *arg, const struct bx *e, unsigned level)
{
    bool can_fail = false;

    (void)arg;
    (void)level;
    if (e->kind == BX_FUNC)
        can_fail = e->func.func->n_args > 0 && strcmp(e->func.func->name, "+") != 0 &&
                   strcmp(e->func.func->name, "-") != 0;
    else if (e->kind == BX_CAST)
        can_fail = !is_number(e->type) || !is_number(e->cast.arg->type);
    else if (e->kind == BX_TYPMOD)
        can_fail = !is_number(e->type) || e->typmodded.domain != NULL;
    return can_fail ? WALK_STOP : WALK_ON;
}

static bool is_required(const struct table *t, size_t column)
{
    return column < t->n_columns && (t->columns[column].not_null || t->columns[column].no_new_null);
}

static enum walk_step stop_at_null(void *arg, const struct bx *e, unsigned level)
{
    struct search *s = arg;
    const struct dml *d = s->found.update;
    struct bx_list *params = &s->found.params;

    (void)level;
    if (e->kind == BX_PARAM) {
        ARENA_EXTEND(s->mem, params->items, params->n);
        params->items[params->n++] = ARENA_COPY(s->mem, e, 1, 0);
    }
    if (e->kind == BX_VAR)
        return is_required(d->table, e->var.slot - d->query->rtes[0]->slot) ? WALK_ON : WALK_STOP;
    return (e->kind == BX_CONST && e->konst.null) || e->kind == BX_NULLIF ? WALK_STOP : WALK_ON;
}

/* In a check, slot i is column i. */
static enum walk_step stop_at_assigned(void *arg, const struct bx *e, unsigned level)
{
    const struct dml *d = ((const struct search *)arg)->found.update;

    (void)level;
    return e->kind == BX_VAR && e->var.slot < d->table->n_columns && d->values[e->var.slot] != NULL
               ? WALK_STOP
               : WALK_ON;
}

/* PostgreSQL locks the row for a BEFORE trigger, and applies policies before the constraints. */
static bool can_check_row(const struct dml *d)
{
    if ((d->triggers != NULL && (d->triggers->before_row & TRIGGER_UPDATE) != 0) ||
        d->policies != NULL || d->rules.n_generated > 0 || MUTATED(violating_update_waits))
        return false;
    for (size_t c = 0; c < d->table->n_columns; c++)
        if (d->values[c] != NULL && bx_contains(d->values[c], BX_EFFECTS))
            return false;
    for (size_t i = 0; i < d->rules.n_checks; i++)
        if (bx_contains(d->rules.checks[i].cond, BX_EFFECTS))
            return false;
    return true;
}

const struct fallible *plan_fallible(const struct dml *update, struct arena *mem)
{
    struct search s = {{.update = update, .checks_row = can_check_row(update)}, mem};
    struct fallible *f = &s.found;

    for (size_t c = 0; c < update->table->n_columns && !f->always; c++) {
        const struct bx *value = update->values[c];

        if (value == NULL || bx_contains(value, BX_EFFECTS))
            continue;
        f->always =
            bx_visit(value, stop_at_error, NULL) ||
            (f->checks_row && is_required(update->table, c) && bx_visit(value, stop_at_null, &s));
    }
    for (size_t i = 0; f->checks_row && i < update->rules.n_checks && !f->always; i++)
        f->always = bx_visit(update->rules.checks[i].cond, stop_at_assigned, &s);
    return f->always || f->params.n > 0 ? ARENA_COPY(mem, f, 1, 0) : NULL;
}
