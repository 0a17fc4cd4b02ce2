/*
 * May the statement look at, and change, what it names? Asked when all is bound, as only then it is known whether a target is read as well. What a
 * view looks at, it looks at for its owner.
 */
#include "sql/bind/bind_int.h"
#include "sql/bind/routine.h"
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"

struct bind_access {
    const struct object *object;
    const struct rte *rte;
    const struct bind_rights *whose;
    unsigned rights;
    bool target;
    struct bind_access *next;
    const struct shown_row *row; /* the object is a view, and rte the table below it; or NULL */
};

/* As it is today: rights that were given or taken since a past that is read count. NULL: it is gone. */
static const struct object *today(const struct bind_rights *whose, const struct object *o)
{
    return catalog_is_temp(o->id) || whose->catalog == whose->bound
               ? o
               : catalog_object_by_id(whose->catalog, o->id);
}

enum status bind_note_access(struct binder *b, const struct object *o, const struct rte *r,
                             unsigned rights, int pos, struct err *err)
{
    const struct bind_rights *whose = b->opts->rights;
    struct bind_access *a;
    struct object schema;

    if (whose == NULL || catalog_is_temp(o->id))
        return ST_OK;
    if (!whose->all) {
        schema = rights_schema(whose->catalog, o->schema);
        if (rights_check(whose->catalog, whose->role, &schema, RIGHT_USAGE, err) != ST_OK)
            return err_position(err, pos);
    }
    a = arena_alloc(b->mem, sizeof *a);
    *a = (struct bind_access){o, r, whose, rights, rights != RIGHT_SELECT, b->accesses, NULL};
    b->accesses = a;
    return ST_OK;
}

enum status bind_note_change(struct binder *b, const struct object *o, const struct rte *r,
                             const struct shown_row *row, int pos, struct err *err)
{
    const struct bind_access *before = b->accesses;
    enum status st = bind_note_access(b, o, r, b->changes, pos, err);

    if (b->accesses != before && o->view != NULL)
        b->accesses->row = row;
    return st;
}

const struct bind_rights *bind_rights_of_view(struct binder *b, const struct object *view)
{
    const struct bind_rights *asks = b->opts->rights;
    const struct object *now = asks == NULL ? NULL : today(asks, view);
    struct bind_rights *own;

    if (now == NULL)
        return asks;
    own = arena_alloc(b->mem, sizeof *own);
    *own = (struct bind_rights){asks->catalog, asks->bound, now->owner,
                                roles_is_superuser(asks->catalog, now->owner)};
    return own;
}

/* Whether a target is read as well shows when all is bound. */
static unsigned rights_of(const struct bind_access *a)
{
    if (a->target)
        return a->rights | (a->rte->asked ? RIGHT_SELECT : 0);
    return a->rights | (a->rte->lock != TXN_LOCK_NONE ? RIGHT_UPDATE : 0);
}

static struct column_use use_of(const struct bind_access *a, size_t i)
{
    const struct shown_column *c = a->row != NULL ? &a->row->columns[i] : NULL;

    if (c == NULL)
        return (struct column_use){rte_column_id(a->rte, i), a->rte->uses[i]};
    return (struct column_use){(uint32_t)i + 1, c->expr == NULL ? a->rte->uses[c->column]
                                                : *c->read      ? RIGHT_SELECT
                                                                : 0};
}

static enum status check_one(const struct binder *b, const struct bind_access *a,
                             const struct object *now, struct err *err)
{
    size_t n = a->row != NULL ? a->row->n : a->rte->n_columns;
    struct column_use *uses = arena_alloc(b->mem, (n + 1) * sizeof *uses);

    for (size_t i = 0; i < n; i++)
        uses[i] = use_of(a, i);
    return rights_check_columns(a->whose->catalog, a->whose->role, now, rights_of(a), uses, n, err);
}

enum status bind_check_rights(const struct binder *b, struct err *err)
{
    b->out->accesses = b->accesses;
    for (const struct bind_access *a = b->accesses; a != NULL; a = a->next) {
        const struct object *now = a->whose->all ? NULL : today(a->whose, a->object);
        enum status st = ST_OK;

        if (!a->whose->all)
            st = now == NULL ? rights_deny(a->object, err) : check_one(b, a, now, err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

void bind_each_access(const struct bound *b,
                      void (*fn)(void *arg, const struct object *o, unsigned rights), void *arg)
{
    for (const struct bind_access *a = b->accesses; a != NULL; a = a->next)
        fn(arg, a->object, rights_of(a));
    for (const struct routine *r = b->routines; r != NULL; r = r->next) {
        for (size_t i = 0; i < r->n_steps; i++)
            bind_each_access(&r->steps[i].bound, fn, arg);
    }
}
