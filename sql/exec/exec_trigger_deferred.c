/*
 * The transaction's queue of deferred constraint triggers. Events name objects by id, so they
 * outlive their catalog. They are never removed, since ROLLBACK TO may make them fire again.
 */
#include "sql/exec/exec_foreign.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_trigger.h"
#include "sql/limits.h"

enum { EVENT_ROWS = 2, FIRST_CAPACITY = 16 };

struct deferred_event {
    uint32_t trigger, relation, role;
    enum trigger_event event;
    size_t rows;  /* the number of its old and new record in `records` */
    size_t fired; /* the value of n_fired after it fired; 0 while it is pending */
};

struct deferred_triggers {
    struct run_pool *pool;
    struct arena *mem; /* holds this struct and the events */
    struct row_buffer records;
    struct deferred_event *events;
    size_t n, capacity, n_fired;
};

bool deferred_trigger_waits(const struct deferred_checks *d, const struct object *trigger)
{
    bool waits = trigger->trigger->deferred;

    for (size_t i = 0; i < d->n_set; i++) {
        if (d->set[i].child == 0 || d->set[i].child == trigger->id)
            waits = d->set_wait[i];
    }
    return waits && trigger->trigger->deferrable;
}

static struct deferred_triggers *queue_of(struct run *r)
{
    struct deferred_triggers *q = r->o.deferred->triggers;
    struct arena *mem;

    if (q != NULL)
        return q;
    mem = run_pool_take(r->o.pool);
    q = arena_alloc(mem, sizeof *q);
    *q = (struct deferred_triggers){.pool = r->o.pool, .mem = mem};
    buffer_init_apart(&q->records, r->o.spill, run_pool_take(q->pool), EVENT_ROWS);
    return r->o.deferred->triggers = q;
}

enum status deferred_trigger_add(struct run *r, const struct trigger_call *call, struct err *err)
{
    struct deferred_triggers *q = queue_of(r);
    const struct func_user *user = r->o.env->user;
    enum status st;

    if (q->n == q->capacity) {
        const struct deferred_event *old = q->events;

        q->capacity = q->n == 0 ? FIRST_CAPACITY : 2 * q->n;
        q->events = arena_alloc(q->mem, q->capacity * sizeof *q->events);
        if (q->n > 0)
            memcpy(q->events, old, q->n * sizeof *old);
    }
    TRY(limit_memory(q->mem, err));
    TRY(buffer_add(&q->records, (struct datum[]){call->old, call->fresh}, err));
    q->events[q->n++] = (struct deferred_event){.trigger = call->trigger->id,
                                                .relation = call->relation->id,
                                                .role = user != NULL ? user->role : 0,
                                                .event = call->event,
                                                .rows = q->records.n - 1};
out:
    return st;
}

static enum status fire_event(struct deferred_triggers *q, size_t i, struct catalog *c,
                              struct arena *mem, struct err *err)
{
    struct deferred_event *e = &q->events[i];
    struct row_buffer result;
    struct trigger_call call = {.catalog = catalog_ref(c),
                                .trigger = catalog_object_by_id(c, e->trigger),
                                .relation = catalog_object_by_id(c, e->relation),
                                .event = e->event,
                                .role = e->role,
                                .result = &result};
    const struct datum *rows;
    enum status st = ST_OK;

    e->fired = ++q->n_fired;
    if (call.trigger == NULL) /* the transaction has dropped it */
        goto out;
    TRY(buffer_read(&q->records, e->rows, mem, &rows, err));
    call.old = rows[0];
    call.fresh = rows[1];
    buffer_init_apart(&result, NULL, mem, 1);
    TRY(trigger_invoke(q->pool, &call, err));
out:
    catalog_unref(c);
    return st;
}

enum status deferred_triggers_fire(struct deferred_checks *d, struct catalog *const *catalog,
                                   bool all, struct err *err)
{
    struct deferred_triggers *q = d->triggers;
    struct arena *mem = run_pool_take(q->pool);
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < q->n; i++) {
        const struct object *trigger = catalog_object_by_id(*catalog, q->events[i].trigger);

        if (q->events[i].fired != 0 ||
            (!all && trigger != NULL && deferred_trigger_waits(d, trigger)))
            continue;
        arena_reset(mem);
        st = fire_event(q, i, *catalog, mem, err);
    }
    run_pool_give(q->pool, mem);
    return st;
}

bool deferred_triggers_pending(const struct deferred_checks *d, uint32_t table)
{
    for (size_t i = 0; d->triggers != NULL && i < d->triggers->n; i++) {
        if (d->triggers->events[i].fired == 0 && d->triggers->events[i].relation == table)
            return true;
    }
    return false;
}

struct trigger_mark deferred_triggers_mark(const struct deferred_checks *d)
{
    const struct deferred_triggers *q = d->triggers;

    return q == NULL ? (struct trigger_mark){0} : (struct trigger_mark){q->n, q->n_fired};
}

void deferred_triggers_go_back(struct deferred_checks *d, struct trigger_mark mark)
{
    struct deferred_triggers *q = d->triggers;

    if (q == NULL)
        return;
    q->n = mark.n_events;
    for (size_t i = 0; q->n_fired != mark.n_fired && i < q->n; i++) {
        if (q->events[i].fired > mark.n_fired)
            q->events[i].fired = 0;
    }
    q->n_fired = mark.n_fired;
}

void deferred_triggers_free(struct deferred_checks *d)
{
    struct deferred_triggers *q = d->triggers;

    buffer_clear(&q->records);
    run_pool_give(q->pool, q->records.mem);
    run_pool_give(q->pool, q->mem);
}
