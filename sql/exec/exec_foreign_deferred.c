/*
 * The checks of foreign and deferrable keys that wait for the end of the transaction.
 *
 * Events stay in the queue as they were noted, since ROLLBACK TO may bring back their schema, or
 * undo what has satisfied them (G4). event_renew() adapts them whenever they are read.
 */
#include <stdlib.h>

#include "base/check.h"
#include "sql/exec/exec_foreign_int.h"
#include "sql/exec/exec_trigger.h"

/* Stands for the events of one kind and constraint, which become due together. */
struct deferred_link {
    struct link link; /* is always outdated, and only names the constraint */
    enum event_kind kind;
    size_t first; /* the position of its first event */
    struct deferred_link *next;
};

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

static const struct link *waiting_link(struct foreign *queue, const struct catalog *catalog,
                                       const struct event *e)
{
    const struct link *l = e->link;
    struct deferred_link *w;

    for (w = queue->waiting; w != NULL; w = w->next) {
        if (w->kind == e->kind && w->link.id == l->id && w->link.child == l->child &&
            w->link.parent == l->parent && w->link.outdated == catalog)
            return &w->link;
    }
    w = arena_alloc(queue->e.mem, sizeof *w);
    *w = (struct deferred_link){.link = {.id = l->id,
                                         .deferrable = l->deferrable,
                                         .deferred = l->deferred,
                                         .constraint = l->constraint,
                                         .child = l->child,
                                         .parent = l->parent,
                                         .n = l->n,
                                         .outdated = catalog},
                                .kind = e->kind,
                                .first = queue->events.n,
                                .next = queue->waiting};
    queue->waiting = w;
    return &w->link;
}

/* Whatever comes of the row in the meantime: it is looked at again when its turn comes. */
enum status defer_event(struct foreign *f, const struct event *e, struct err *err)
{
    struct deferred_checks *d = f->e.deferred;
    struct event copy = *e;

    if (d->foreign == NULL)
        d->foreign = new_deferred(f->e);
    copy.link = waiting_link(d->foreign, f->e.catalog, e);
    return event_add(d->foreign, &copy, err);
}

static void free_deferred(struct deferred_checks *d)
{
    struct foreign_env e = d->foreign->e;

    foreign_free(d->foreign);
    d->foreign = NULL;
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

static void move_link(struct deferred_link **from, struct deferred_link **to)
{
    struct deferred_link *w = *from;

    *from = w->next;
    w->next = *to;
    *to = w;
}

enum status deferred_settle(struct deferred_checks *d, const struct catalog *now, bool all,
                            bool keep, struct err *err)
{
    struct foreign *f = d->foreign;
    enum status st;

    TRY(events_check_whole(f, err));
    if (f->e.catalog != now)
        foreign_follow(f, now);
    f->at = f->events.n;
    for (struct deferred_link *w = f->waiting; w != NULL; w = w->next) {
        w->link.is_skipped = !all && link_is_deferred(d, &w->link);
        if (!w->link.is_skipped && w->first < f->at)
            f->at = w->first;
    }
    TRY(foreign_settle_before(f, f->events.n, err));
    for (struct deferred_link **w = &f->waiting; *w != NULL;) {
        if ((*w)->link.is_skipped) {
            w = &(*w)->next;
            continue;
        }
        (*w)->link.is_skipped = true;
        move_link(w, &f->settled);
        f->n_settled++;
    }
    if (all || (f->waiting == NULL && !keep))
        free_deferred(d);
out:
    return st;
}

struct deferred_mark deferred_mark(const struct deferred_checks *d)
{
    const struct foreign *f = d->foreign;

    return f == NULL ? (struct deferred_mark){.n_set = d->n_set}
                     : (struct deferred_mark){d->n_set, f->events.n, f->n_settled};
}

void deferred_go_back(struct deferred_checks *d, struct deferred_mark mark)
{
    struct foreign *f = d->foreign;

    if (d->n_set > mark.n_set)
        d->n_set = mark.n_set;
    if (d->n_opening > d->n_set)
        d->n_opening = d->n_set;
    if (f == NULL || f->torn)
        return;
    for (; f->n_settled > mark.n_settled; f->n_settled--)
        move_link(&f->settled, &f->waiting);
    for (struct deferred_link **w = &f->waiting; *w != NULL;) {
        if ((*w)->first >= mark.position)
            *w = (*w)->next;
        else
            w = &(*w)->next;
    }
    if (mark.position == 0)
        free_deferred(d);
    else
        buffer_truncate(&f->events, mark.position);
}

static bool has_waiting(const struct deferred_checks *d, enum event_kind kind, uint32_t table)
{
    for (const struct deferred_link *w = d->foreign == NULL ? NULL : d->foreign->waiting; w != NULL;
         w = w->next)
        if (w->kind == kind && (kind == EVENT_PARENT ? w->link.parent : w->link.child)->id == table)
            return true;
    return false;
}

bool deferred_looks_at(const struct deferred_checks *d, uint32_t table)
{
    return has_waiting(d, EVENT_KEY, table) || deferred_has_events(d, table);
}

bool deferred_has_events(const struct deferred_checks *d, uint32_t table)
{
    return has_waiting(d, EVENT_CHILD, table) || has_waiting(d, EVENT_PARENT, table) ||
           deferred_triggers_pending(d, table);
}

void deferred_forget(struct deferred_checks *d)
{
    if (d->triggers != NULL)
        deferred_triggers_free(d);
    if (d->foreign != NULL)
        free_deferred(d);
    if (d->n_opening > 0) {
        *d = (struct deferred_checks){d->set, d->set_wait, d->n_opening, .n_opening = d->n_opening};
        return;
    }
    if (d->set != NULL) { /* free(NULL) takes the allocator's slow path, at every statement */
        free(d->set);
        free(d->set_wait);
    }
    *d = (struct deferred_checks){0};
}

void deferred_end_block(struct deferred_checks *d)
{
    if (d->n_opening == 0)
        return;
    d->n_opening = 0;
    deferred_forget(d);
}
