/* The checks of foreign and deferrable keys that wait for the end of the transaction. */
#include <stdlib.h>

#include "base/check.h"
#include "sql/exec/exec_foreign_int.h"
#include "sql/exec/exec_trigger.h"

static struct foreign *new_deferred(struct foreign_env env)
{
    env.deferred = NULL;
    env.run = NULL;
    env.freed = NULL; /* the statement's, and the transaction ends then */
    env.mem = run_pool_take(env.pool);
    env.note_mem = run_pool_take(env.pool);
    env.row_mem = run_pool_take(env.pool);
    return foreign_new(&env);
}

static enum status add_deferred(struct foreign *to, const struct event *e, struct err *err)
{
    struct link *l = (struct link *)(uintptr_t)e->link; /* It belongs to `to`. */

    l->defers_children |= e->kind == EVENT_CHILD;
    l->defers_parents |= e->kind == EVENT_PARENT;
    return event_add(to, e, err);
}

static enum status copy_event(struct foreign *to, const struct event *e, struct err *err)
{
    const struct link *l = e->link;
    struct event copy = *e;

    copy.link = e->kind == EVENT_KEY ? link_of_key(to, l->child, l->key)
                                     : link_of(to, l->child, l->constraint, l->parent);
    return add_deferred(to, &copy, err);
}

/* Whatever comes of the row in the meantime: it is looked at again when its turn comes. */
enum status defer_event(struct foreign *f, const struct event *e, struct err *err)
{
    struct deferred_checks *d = f->e.deferred;

    if (d->foreign == NULL)
        d->foreign = new_deferred(f->e);
    if (e->kind != EVENT_KEY)
        link_adopt(d->foreign, e->link);
    return copy_event(d->foreign, e, err);
}

static void free_deferred(struct foreign *f)
{
    struct foreign_env e = f->e;

    foreign_free(f);
    run_pool_give(e.pool, e.row_mem);
    run_pool_give(e.pool, e.note_mem);
    run_pool_give(e.pool, e.mem); /* the last one holds it */
}

void deferred_set(struct deferred_checks *d, const struct reference *one, bool wait)
{
    d->set = xrealloc(d->set, (d->n_set + 1) * sizeof *d->set);
    d->set_wait = xrealloc(d->set_wait, (d->n_set + 1) * sizeof *d->set_wait);
    d->set_wait[d->n_set] = wait;
    d->set[d->n_set++] = one != NULL ? *one : (struct reference){0};
}

static enum status defer_all(struct foreign *f, struct err *err)
{
    struct event e;
    enum status st = ST_OK;

    while (f->e.deferred->n_kept < f->events.n) {
        arena_reset(&f->event_mem);
        TRY(event_read(f, &f->e.deferred->n_kept, &f->event_mem, &e, err));
        TRY(defer_event(f, &e, err));
    }
out:
    return st;
}

/* What may wait on goes into a new list. */
enum status deferred_settle(struct deferred_checks *d, bool all, bool keep, struct err *err)
{
    struct foreign *f = d->foreign;
    enum status st;

    if (f == NULL)
        return ST_OK;
    d->foreign = NULL;
    f->e.deferred = all ? NULL : d;
    st = !all && keep ? defer_all(f, err) : ST_OK;
    if (st != ST_OK) { /* the old list stays, for ROLLBACK TO */
        if (d->foreign != NULL)
            free_deferred(d->foreign);
        d->foreign = f;
        d->n_kept = 0;
        return st;
    }
    st = foreign_settle(f, err);
    d->n_kept = 0;
    free_deferred(f);
    return st;
}

/* Returns whether a check refers to a partitioned table. The result is false if ROLLBACK TO has
 * taken away a table or key that one of them refers to. */
static bool can_route(const struct foreign *f, const struct catalog *now)
{
    bool has_partitions = false;

    for (const struct link *l = f->links; l != NULL; l = l->next) {
        const struct foreign_key *k = l->foreign;
        const struct table *parent = k != NULL ? catalog_table_by_id(now, k->parent) : NULL;

        if (k != NULL && (parent == NULL || table_key_of(parent, k->parent_columns, k->n) == NULL))
            return false;
        has_partitions |= parent != NULL && parent->partitioning != NULL;
    }
    return has_partitions;
}

static enum status route_event(struct foreign *to, struct event *e, struct err *err)
{
    const struct link *l = e->link;
    struct datum *child;
    enum status st;

    if (e->kind != EVENT_CHILD || e->mixed || l->named->parent->partitioning == NULL)
        return copy_event(to, e, err);
    arena_reset(to->e.row_mem);
    child = arena_zalloc(to->e.row_mem, l->child->n_columns * sizeof *child);
    for (size_t i = 0; i < l->n; i++)
        child[l->columns[i]] = e->values[i];
    e->link = link_of(to, l->child, l->constraint, NULL);
    TRY(set_parent_key(to, child, e, err));
    TRY(add_deferred(to, e, err));
out:
    return st;
}

enum status deferred_route(struct deferred_checks *d, const struct catalog *now, struct err *err)
{
    struct foreign *f = d->foreign, *routed;
    struct foreign_env env = f->e;
    struct event e;
    enum status st = ST_OK;

    if (env.catalog == now || !can_route(f, now))
        return ST_OK;
    env.catalog = now;
    routed = new_deferred(env);
    for (size_t at = 0; at < f->events.n;) {
        arena_reset(&f->event_mem);
        TRY(event_read(f, &at, &f->event_mem, &e, err));
        TRY(route_event(routed, &e, err));
    }
    d->foreign = routed;
out:
    free_deferred(st == ST_OK ? f : routed);
    return st;
}

bool deferred_looks_at(const struct deferred_checks *d, uint32_t table)
{
    /* The list of deferred checks has links for these alone. */
    for (const struct link *l = d->foreign == NULL ? NULL : d->foreign->links; l != NULL;
         l = l->next)
        if (l->child->id == table || l->parent->id == table)
            return true;
    return deferred_triggers_pending(d, table);
}

bool deferred_has_events(const struct deferred_checks *d, uint32_t table)
{
    for (const struct link *l = d->foreign == NULL ? NULL : d->foreign->links; l != NULL;
         l = l->next)
        if ((l->defers_children && l->child->id == table) ||
            (l->defers_parents && l->parent->id == table))
            return true;
    return deferred_triggers_pending(d, table);
}

void deferred_forget(struct deferred_checks *d)
{
    if (d->triggers != NULL)
        deferred_triggers_free(d);
    if (d->foreign != NULL)
        free_deferred(d->foreign);
    if (d->set != NULL) { /* free(NULL) takes the allocator's slow path, at every statement */
        free(d->set);
        free(d->set_wait);
    }
    *d = (struct deferred_checks){0};
}
