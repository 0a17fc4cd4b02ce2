#include "sql/exec/exec_trigger.h"

#include "sql/exec/exec_foreign_int.h"
#include "sql/exec/exec_freed.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_write.h"
#include "sql/limits.h"
#include "sql/types/record.h"

enum { ROW_EVENTS = 3, EVENT_WIDTH = 3 /* a head, the old record and the new one */ };

/* In the order of BEFORE STATEMENT triggers. AFTER STATEMENT triggers fire in reverse. */
static const enum trigger_event row_events[ROW_EVENTS] = {TRIGGER_INSERT, TRIGGER_UPDATE,
                                                          TRIGGER_DELETE};

/* The state of one event on one relation. */
struct event_state {
    bool begun;
    bool closed;     /* a trigger has seen its transition tables, so later rows go to new ones */
    uint64_t n_ends; /* only the AFTER STATEMENT triggers of the last end fire */
    struct row_buffer old_rows, new_rows;
};

struct relation_state {
    const struct object *relation;
    struct event_state events[ROW_EVENTS];
    struct relation_state *next;
};

struct run_triggers {
    struct relation_state *relations;
    struct row_buffer queue;
    size_t n_taken;
    uint32_t open_table; /* of the row whose events end the queue, until its end is marked; or 0 */
    size_t open_row;     /* where they begin */
    bool is_firing;      /* one of the queue */
};

struct event_head {
    const struct object *trigger; /* NULL: it marks the end of a row's foreign key events */
    const struct object *relation;
    size_t row;     /* where the events of its row or statement begin in the queue */
    size_t foreign; /* the foreign_position() when it was queued */
    struct event_state *state;
    enum trigger_event event;
    uint64_t n_ends;
};

/* Calls */

enum status trigger_invoke(struct run_pool *pool, struct trigger_call *call, struct err *err)
{
    enum status st;

    call->outer = pool->trigger;
    pool->trigger = call;
    st = pool->fire(pool->session, call, err);
    pool->trigger = call->outer;
    return st;
}

bool trigger_is_enabled(const struct trigger *t, enum trigger_mode mode)
{
    if (mode == TRIGGERS_OFF)
        return false;
    return t->state == TRIGGER_ALWAYS ||
           t->state == (mode == TRIGGERS_REPLICA ? TRIGGER_ON_REPLICA : TRIGGER_ON_ORIGIN);
}

enum status trigger_transition_rows(const struct run_pool *pool, const struct datum *args,
                                    struct row_buffer *out, struct err *err)
{
    const struct trigger_call *call = pool->trigger;
    struct row_buffer *rows;
    const struct datum *row;
    struct arena mem;
    enum status st = ST_OK;

    while (call != NULL && call->trigger->id != args[0].i)
        call = call->outer;
    if (call == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "a transition table cannot be read after its trigger has returned");
    rows = args[1].b ? call->new_rows : call->old_rows;
    arena_init(&mem, 0);
    for (size_t i = 0; i < rows->n; i++) {
        arena_reset(&mem);
        TRY(buffer_read(rows, i, &mem, &row, err));
        TRY(buffer_add(out, row, err));
    }
out:
    arena_fini(&mem);
    return st;
}

static enum status fire(struct run *r, struct trigger_call *call, struct arena *mem,
                        struct datum *out, struct err *err)
{
    bool *was_firing = r->firing;
    struct row_buffer result;
    enum status st;

    buffer_init_apart(&result, NULL, mem, 1);
    call->catalog = r->o.catalog;
    call->caller = r;
    call->result = &result;
    r->firing = &r->trigger_changed_target;
    st = trigger_invoke(r->o.pool, call, err);
    r->firing = was_firing;
    call->result = NULL;
    *out = st == ST_OK ? *result.first.rows[0] : datum_null(TYPE_RECORD);
    return st;
}

/* Rows */

static enum status to_record(const struct trigger_target *t, const struct datum *row,
                             struct datum *out, struct err *err)
{
    const struct table *table = t->triggers->table;
    struct record_field *fields;
    size_t n = 0;

    *out = datum_null(TYPE_RECORD);
    if (row == NULL)
        return ST_OK;
    fields = arena_alloc(t->mem, (table->n_columns + 1) * sizeof *fields);
    for (size_t i = 0; i < table->n_columns; i++) {
        const struct column *c = &table->columns[i];

        if (c->hidden)
            continue;
        fields[n] = (struct record_field){
            bytes_str(c->name), c->typmod, row[i],
            .decl = {c->domain, c->collation, .domain_items = c->domain_items}};
        fields[n++].value.type = c->type;
    }
    return record_make(fields, n, t->run->o.env, t->mem, out, err);
}

/* The interpreter has given the record the table's columns. */
static void from_record(const struct trigger_target *t, const struct datum *record,
                        struct datum *row)
{
    const struct table *table = t->triggers->table;
    struct record_iter it;
    struct record_field field;

    record_open(record, &it);
    for (size_t i = 0; i < table->n_columns; i++) {
        if (!table->columns[i].hidden && record_next(&it, t->mem, &field))
            row[i] = field.value;
    }
}

enum status triggers_check_unchanged(struct write_env *w, uint64_t view, const struct datum *old,
                                     bool deletes, struct err *err)
{
    bool changed = false;
    enum status st = write_is_overtaken(w, view, old, &changed, err);

    if (st != ST_OK || !changed)
        return st;
    (void)err_set(err, ST_REJECT, SQLSTATE_TRIGGERED_DATA_CHANGE_VIOLATION,
                  "row to be %s was already modified by an operation triggered by the current "
                  "command",
                  deletes ? "deleted" : "updated");
    return err_hint(err, "Change other rows in an AFTER trigger instead of a BEFORE trigger.");
}

/* Which triggers fire */

struct occasion {
    enum trigger_timing timing;
    bool for_each_row;
    enum trigger_event event;
    const struct datum *old, *fresh;
};

static struct occasion row_occasion(enum trigger_timing timing, const struct datum *old,
                                    const struct datum *fresh)
{
    enum trigger_event event = old == NULL     ? TRIGGER_INSERT
                               : fresh == NULL ? TRIGGER_DELETE
                                               : TRIGGER_UPDATE;

    return (struct occasion){timing, true, event, old, fresh};
}

static bool assigns_column(const struct trigger_target *t, struct column_ids columns)
{
    for (size_t i = 0; i < columns.n; i++) {
        if (t->assigned[table_column_of_id(t->triggers->table, columns.items[i])])
            return true;
    }
    return columns.n == 0;
}

static enum status applies(const struct trigger_target *t, const struct bound_trigger *bound,
                           const struct occasion *o, bool *out, struct err *err)
{
    const struct trigger *trigger = bound->object->trigger;
    size_t n = t->triggers->table->n_columns;
    struct frame frame = {0};
    struct eval ev = {.frame = &frame, .env = t->run->o.env, .mem = t->mem};

    *out = trigger->timing == o->timing && trigger->for_each_row == o->for_each_row &&
           (trigger->events & o->event) != 0 &&
           trigger_is_enabled(trigger, t->run->o.trigger_mode) &&
           (o->event != TRIGGER_UPDATE || assigns_column(t, trigger->columns));
    if (!*out || bound->when == NULL)
        return ST_OK;
    /* Each row is followed by the slot of its mark. */
    frame.slots = arena_alloc(t->mem, 2 * (n + 1) * sizeof *frame.slots);
    if (o->old != NULL)
        memcpy(frame.slots, o->old, n * sizeof *o->old);
    if (o->fresh != NULL)
        memcpy(frame.slots + n + 1, o->fresh, n * sizeof *o->fresh);
    return bx_true(bound->when, &ev, out, err);
}

/* BEFORE and INSTEAD OF */

static enum status fire_now(const struct trigger_target *t, const struct bound_trigger *bound,
                            const struct occasion *o, struct trigger_call *call, struct datum *out,
                            struct err *err)
{
    enum status st;

    *call = (struct trigger_call){
        .trigger = bound->object, .relation = t->triggers->relation, .event = o->event};
    TRY(to_record(t, o->old, &call->old, err));
    TRY(to_record(t, o->fresh, &call->fresh, err));
    TRY(fire(t->run, call, t->mem, out, err));
out:
    return st;
}

static enum status fire_before_row(const struct trigger_target *t,
                                   const struct bound_trigger *bound, const struct occasion *o,
                                   struct datum *fresh, bool *out_proceed, struct err *err)
{
    struct trigger_call call;
    struct datum result;
    enum status st;

    TRY(fire_now(t, bound, o, &call, &result, err));
    *out_proceed = !result.null;
    if (fresh == NULL || result.null || bytes_eq(result.s, call.fresh.s))
        return ST_OK;
    from_record(t, &result, fresh);
    if (o->event == TRIGGER_INSERT && bound->object->trigger->inherited && t->check_changed != NULL)
        st = t->check_changed(t->arg, fresh, err);
out:
    return st;
}

static bool copy_omits(const struct copied *copied, uint16_t column)
{
    bool omits = copied != NULL && copied->n_columns > 0;

    for (size_t i = 0; omits && i < copied->n_columns; i++)
        omits = copied->columns[i].column != column;
    return omits;
}

/* A value obeys its domain before a trigger sees it, even if that discards the row. */
static enum status check_domains(const struct trigger_target *t, const struct datum *old,
                                 const struct datum *fresh, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < t->rules->n_domains; i++) {
        const struct row_domain *d = &t->rules->domains[i];
        size_t c = t->places != NULL ? 0 : d->column;

        while (t->places != NULL && t->places[c] != d->column)
            c++;
        /* As in PostgreSQL, COPY leaves such a column for a trigger to fill. */
        if (fresh[c].null && copy_omits(t->copied, d->column))
            continue;
        if (t->triggers->table->columns[c].generated_sql == NULL && (old == NULL || t->assigned[c]))
            st = domain_check(d->domain, &fresh[c], t->run->o.env, t->mem, err);
    }
    return st;
}

enum status triggers_before_row(const struct trigger_target *t, const struct datum *old,
                                struct datum *fresh, bool *out_proceed, struct err *err)
{
    const struct bound_triggers *all = t->triggers;
    struct occasion o =
        row_occasion(all->relation->view != NULL ? TRIGGER_INSTEAD : TRIGGER_BEFORE, old, fresh);
    enum status st = ST_OK;

    for (size_t i = 0; o.event == TRIGGER_UPDATE && i < all->table->n_columns; i++) {
        if (all->table->columns[i].generated_sql != NULL)
            fresh[i] = datum_null(all->table->columns[i].type);
    }
    if (fresh != NULL && t->rules != NULL)
        TRY(check_domains(t, old, fresh, err));
    *out_proceed = true;
    for (size_t i = 0; *out_proceed && i < all->n; i++) {
        const struct trigger *trigger = all->items[i].object->trigger;
        bool fires;

        TRY(applies(t, &all->items[i], &o, &fires, err));
        if (fires && trigger->function == 0)
            TRY(trigger_update_tsvector(t, trigger, old == NULL, fresh, err));
        else if (fires)
            TRY(fire_before_row(t, &all->items[i], &o, fresh, out_proceed, err));
    }
out:
    return st;
}

static struct event_state *state_of(const struct trigger_target *t, enum trigger_event event)
{
    struct run *r = t->run;
    struct relation_state *found = NULL;
    size_t i = 0;

    if (r->triggers == NULL) {
        r->triggers = arena_zalloc(r->mem, sizeof *r->triggers);
        buffer_init(&r->triggers->queue, r, run_take(r), EVENT_WIDTH);
    }
    while (row_events[i] != event)
        i++;
    for (struct relation_state *s = r->triggers->relations; s != NULL; s = s->next)
        if (s->relation->id == t->triggers->relation->id && !s->events[i].closed)
            found = s; /* the oldest */
    if (found == NULL) {
        found = arena_zalloc(r->mem, sizeof *found);
        found->relation = t->triggers->relation;
        found->next = r->triggers->relations;
        r->triggers->relations = found;
    }
    return &found->events[i];
}

enum status triggers_begin_statement(const struct trigger_target *t, unsigned events,
                                     struct err *err)
{
    enum status st = ST_OK;

    for (size_t e = 0; e < ROW_EVENTS; e++) {
        const struct occasion o = {.timing = TRIGGER_BEFORE, .event = row_events[e]};
        struct trigger_call call;
        struct datum ignored;
        bool fires;

        if ((events & o.event) == 0 || state_of(t, o.event)->begun)
            continue;
        state_of(t, o.event)->begun = true;
        for (size_t i = 0; i < t->triggers->n; i++) {
            TRY(applies(t, &t->triggers->items[i], &o, &fires, err));
            if (fires)
                TRY(fire_now(t, &t->triggers->items[i], &o, &call, &ignored, err));
        }
    }
out:
    return st;
}

/* AFTER */

static enum status enqueue(const struct trigger_target *t, const struct occasion *o,
                           struct err *err)
{
    struct event_head head = {.relation = t->triggers->relation, .event = o->event};
    struct datum event[EVENT_WIDTH] = {{.type = TYPE_BYTEA, .s = bytes_of(&head, sizeof head)}};
    enum status st = ST_OK;

    head.state = state_of(t, o->event);
    head.n_ends = head.state->n_ends;
    head.row = t->run->triggers->queue.n;
    head.foreign = t->run->foreign != NULL ? foreign_position(t->run->foreign) : 0;
    for (size_t i = 0; i < t->triggers->n; i++) {
        bool fires;

        TRY(applies(t, &t->triggers->items[i], o, &fires, err));
        if (!fires)
            continue;
        if (head.trigger == NULL) {
            TRY(to_record(t, o->old, &event[1], err));
            TRY(to_record(t, o->fresh, &event[2], err));
        }
        head.trigger = t->triggers->items[i].object;
        TRY(buffer_add(&t->run->triggers->queue, event, err));
        t->run->triggers->open_table = o->for_each_row ? head.relation->id : 0;
        t->run->triggers->open_row = head.row;
    }
out:
    return st;
}

enum status triggers_end_row(struct run *r, uint32_t table, struct err *err)
{
    struct run_triggers *all = r->triggers;
    const struct event_head head = {.row = all->open_row, .foreign = foreign_position(r->foreign)};
    const struct datum mark[EVENT_WIDTH] = {{.type = TYPE_BYTEA, .s = bytes_of(&head, sizeof head)},
                                            datum_null(TYPE_RECORD),
                                            datum_null(TYPE_RECORD)};
    bool is_open = all->open_table == table;

    all->open_table = 0;
    return is_open ? buffer_add(&all->queue, mark, err) : ST_OK;
}

bool triggers_are_queued(const struct run *r)
{
    return r->triggers != NULL && r->triggers->n_taken < r->triggers->queue.n;
}

static enum status collect(const struct trigger_target *t, const struct datum *row,
                           struct row_buffer *rows, struct err *err)
{
    struct datum record;
    enum status st = to_record(t, row, &record, err);

    if (rows->mem == NULL)
        buffer_init(rows, t->run, run_take(t->run), 1);
    return st == ST_OK ? buffer_add(rows, &record, err) : st;
}

enum status triggers_after_row(const struct trigger_target *t, const struct datum *old,
                               const struct datum *fresh, struct err *err)
{
    struct occasion o = row_occasion(TRIGGER_AFTER, old, fresh);
    enum status st;

    if ((t->triggers->old_tables & o.event) != 0)
        TRY(collect(t, old, &state_of(t, o.event)->old_rows, err));
    if ((t->triggers->new_tables & o.event) != 0)
        TRY(collect(t, fresh, &state_of(t, o.event)->new_rows, err));
    TRY(enqueue(t, &o, err));
out:
    return st;
}

enum status triggers_end_statement(const struct trigger_target *t, unsigned events, struct err *err)
{
    enum status st = ST_OK;

    for (size_t e = ROW_EVENTS; st == ST_OK && e-- > 0;) {
        if ((events & row_events[e]) == 0)
            continue;
        state_of(t, row_events[e])->n_ends++;
        st = enqueue(t, &(struct occasion){.timing = TRIGGER_AFTER, .event = row_events[e]}, err);
    }
    return st;
}

static enum status lock_freed_keys(struct run *r, struct err *err)
{
    enum status st = ST_OK;

    if (r->freed != NULL && r->freed->n > 0)
        TRY(freed_lock(r->freed, r->o.txn, err));
    if (r->kept != NULL && r->kept->n > 0)
        TRY(freed_lock(r->kept, r->o.txn, err));
out:
    return st;
}

static enum status settle_all(struct run *r, struct err *err)
{
    enum status st = r->foreign != NULL ? foreign_settle(r->foreign, err) : ST_OK;

    if (st == ST_OK)
        st = lock_freed_keys(r, err);
    r->settled = st == ST_OK;
    return st;
}

/* PostgreSQL fires a row's triggers in the order of their names, and these are those of its foreign
 * keys. Their numbers vary, so a name that begins like them counts as a later one. */
static bool follows_foreign_keys(const struct object *trigger)
{
    return strcmp(trigger_name(trigger), "RI_ConstraintTrigger") > 0;
}

/* Settles the foreign key events that precede the trigger event which was taken last. */
static enum status settle_before(struct run *r, const struct event_head *of, struct arena *mem,
                                 struct err *err)
{
    struct run_triggers *all = r->triggers;
    size_t end = of->foreign;
    enum status st = ST_OK;

    for (size_t i = all->n_taken; i < all->queue.n && follows_foreign_keys(of->trigger); i++) {
        const struct datum *event;
        struct event_head next;

        TRY(buffer_read(&all->queue, i, mem, &event, err));
        memcpy(&next, event[0].s.ptr, sizeof next);
        if (next.row != of->row)
            break;
        end = next.foreign;
    }
    st = foreign_settle_before(r->foreign, end, err);
out:
    return st;
}

static bool is_due(const struct event_head *head)
{
    return head->trigger != NULL &&
           (head->trigger->trigger->for_each_row || head->n_ends == head->state->n_ends);
}

static enum status fire_queued(struct run *r, const struct datum *event, struct arena *mem,
                               struct err *err)
{
    struct event_head head;
    struct trigger_call call;
    struct datum ignored;
    enum status st = ST_OK;

    memcpy(&head, event[0].s.ptr, sizeof head);
    if (!is_due(&head))
        return ST_OK;
    call = (struct trigger_call){.trigger = head.trigger,
                                 .relation = head.relation,
                                 .event = head.event,
                                 .old = event[1],
                                 .fresh = event[2],
                                 .old_rows = &head.state->old_rows,
                                 .new_rows = &head.state->new_rows};
    if (r->o.deferred != NULL && deferred_trigger_waits(r->o.deferred, head.trigger))
        return deferred_trigger_add(r, &call, err);
    if (r->foreign != NULL)
        TRY(settle_before(r, &head, mem, err));
    if (!is_due(&head)) /* an action has queued the statement's triggers again */
        return ST_OK;
    TRY(lock_freed_keys(r, err));
    head.state->closed |=
        head.trigger->trigger->old_table != NULL || head.trigger->trigger->new_table != NULL;
    r->triggers->is_firing = true;
    st = fire(r, &call, mem, &ignored, err);
    r->triggers->is_firing = false;
out:
    return st;
}

enum status triggers_finish(struct run *r, struct err *err)
{
    struct arena *mem = NULL;
    const struct datum *event;
    enum status st = ST_OK;

    for (;;) {
        if (r->foreign != NULL && !triggers_are_queued(r))
            TRY(foreign_settle_before(r->foreign, SIZE_MAX, err));
        if (!triggers_are_queued(r))
            break;
        mem = mem != NULL ? mem : run_take(r);
        arena_reset(mem);
        TRY(run_check(r, err));
        TRY(buffer_read(&r->triggers->queue, r->triggers->n_taken++, mem, &event, err));
        TRY(fire_queued(r, event, mem, err));
    }
    st = settle_all(r, err);
out:
    return st;
}

bool triggers_are_firing(const struct run *r)
{
    return r->triggers != NULL && r->triggers->is_firing;
}

bool triggers_precede_events(const struct run *r)
{
    return triggers_are_firing(r) && r->foreign != NULL && r->foreign->at < r->foreign->events.n;
}

enum status triggers_each_pending_table(const struct run *r,
                                        void (*fn)(void *arg, const struct object *table),
                                        void *arg, struct err *err)
{
    return triggers_precede_events(r) ? foreign_each_pending(r->foreign, fn, arg, err) : ST_OK;
}

void triggers_follow_schema(struct run *r, const struct catalog *now)
{
    r->o.catalog = now;
    foreign_follow(r->foreign, now);
}

bool run_has_written(const struct run *r)
{
    return r->settled || (triggers_are_firing(r) && !triggers_precede_events(r));
}

void run_each_triggered(const struct run *r, void (*fn)(void *arg, const struct object *relation),
                        void *arg)
{
    if (r->triggers == NULL)
        return;
    for (const struct relation_state *s = r->triggers->relations; s != NULL; s = s->next)
        fn(arg, s->relation);
}

void triggers_close(struct run *r)
{
    buffer_clear(&r->triggers->queue);
    for (struct relation_state *s = r->triggers->relations; s != NULL; s = s->next) {
        for (size_t e = 0; e < ROW_EVENTS; e++) {
            buffer_clear(&s->events[e].old_rows);
            buffer_clear(&s->events[e].new_rows);
        }
    }
}
